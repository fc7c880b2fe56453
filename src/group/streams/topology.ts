/** The topology of an application: which topics each of its subtopologies reads and writes. */
import { inHashMapOrder, javaHash, tableSize } from '../../base/java-hash-map';
import type { Element } from '../../protocol/schema';
import { hashOf } from '../epochs/target-assignment';
import type { TopologyValue } from './record';

export type Subtopology = Element<TopologyValue['subtopologies']>;
/** A changelog or repartition topic. The number 0 means that the broker decides. */
export type InternalTopic = Element<Subtopology['stateChangelogTopics']>;

type TopicsOfSubtopology = Omit<Subtopology, 'copartitionGroups' | 'sourceTopicRegex'>;

/** The topics that the tasks of the subtopology read. */
export const inputsOf = (subtopology: TopicsOfSubtopology): string[] => [
  ...subtopology.sourceTopics,
  ...subtopology.repartitionSourceTopics.map(({ name }) => name),
];

export const internalTopicsOf = (subtopology: TopicsOfSubtopology): InternalTopic[] => [
  ...subtopology.repartitionSourceTopics,
  ...subtopology.stateChangelogTopics,
];

/** All topics that the subtopologies name, each once. */
export function topicsOf(subtopologies: Iterable<TopicsOfSubtopology>): string[] {
  const names = new Set<string>();
  for (const one of subtopologies) {
    for (const name of one.sourceTopics) names.add(name);
    for (const name of one.repartitionSinkTopics) names.add(name);
    for (const { name } of internalTopicsOf(one)) names.add(name);
  }
  return [...names];
}

/** Kafka keeps subtopologies and topics in hash maps, and their order shows in its results. */
export const inKafkaOrder = <T>(items: readonly T[], keyOf: (item: T) => string): readonly T[] =>
  inHashMapOrder(items, (item) => javaHash(keyOf(item)), tableSize(items.length, 16));

/** Immutable. */
export class Topology {
  readonly epoch: number;
  /** By id, and in the order of the ids. */
  readonly subtopologies: ReadonlyMap<string, Subtopology>;
  /** For each source and repartition topic, the id of the subtopology that reads it. */
  readonly readers = new Map<string, string>();
  /** All topics that it names, each once. */
  readonly topics: readonly string[];
  #hash: bigint | undefined;

  constructor({ epoch, subtopologies }: TopologyValue) {
    this.epoch = epoch;
    const sorted = [...subtopologies].sort((a, b) => (a.subtopologyId < b.subtopologyId ? -1 : 1));
    this.subtopologies = new Map(sorted.map((one) => [one.subtopologyId, one]));
    this.topics = topicsOf(sorted);
    for (const one of sorted) {
      for (const name of inputsOf(one)) this.readers.set(name, one.subtopologyId);
    }
  }

  /** Equal topologies have the same hash. */
  hash(): bigint {
    this.#hash ??= hashOf([this.epoch, ...this.subtopologies.values()]);
    return this.#hash;
  }
}

const topologies = new WeakMap<TopologyValue, Topology>();

/**
 * Returns the same Topology for the same value. So the request, the draft of the group and the
 * group itself compute its hash and its layout only once.
 */
export function topologyFrom(value: TopologyValue): Topology {
  const topology = topologies.get(value) ?? new Topology(value);
  topologies.set(value, topology);
  return topology;
}

/** The topology of a group before its first record. */
export const NO_TOPOLOGY = new Topology({ epoch: -1, subtopologies: [] });
