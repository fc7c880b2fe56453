/** Computes the tasks of a topology, and the partition counts of its internal topics. */
import { addTo } from '../../base/group-by';
import type { MetadataImage } from '../../metadata/image/image';
import { ApiError, Errors } from '../../protocol/errors';
import { hashOf } from '../epochs/target-assignment';
import { type Status, statusOf, summarizeList } from './status';
import {
  type InternalTopic,
  inKafkaOrder,
  inputsOf,
  internalTopicsOf,
  type Subtopology,
  type Topology,
} from './topology';

/** The group is ready if there is no `problem`. */
export interface TopologyLayout {
  /** An ApiError if the topology can never work, or a status if changing topics would fix it. */
  readonly problem: Status | ApiError | undefined;
  /** By subtopology id. Empty unless the group is ready. */
  readonly taskCounts: ReadonlyMap<string, number>;
  /** The internal topics that must be created, each with its number of partitions. */
  readonly missingTopics: readonly InternalTopic[];
}

/**
 * A few bytes of a topology can ask for billions of tasks. Each task counts once for each of its
 * inputs, because the list of endpoints names them all.
 */
export const MAX_INPUT_PARTITIONS = 25_000;

/** The number of partitions of a topic; undefined if it does not exist. */
export type PartitionCountOf = (topic: string) => number | undefined;
type Sizes = Map<string, number>;

export interface CurrentLayout extends TopologyLayout {
  /** A hash of the ids and sizes of the topology's topics. The layout depends on nothing else. */
  readonly topicsHash: bigint;
}

/** Each heartbeat needs the layout. Most changes, such as a new leader, do not affect it. */
const byImage = new WeakMap<MetadataImage['topicsById'], WeakMap<Topology, CurrentLayout>>();
const newest = new WeakMap<Topology, CurrentLayout>();

export function layoutIn(image: MetadataImage, topology: Topology): CurrentLayout {
  const layouts = byImage.get(image.topicsById) ?? new WeakMap<Topology, CurrentLayout>();
  const layout = layouts.get(topology) ?? updatedLayout(image, topology);
  byImage.set(image.topicsById, layouts.set(topology, layout));
  newest.set(topology, layout);
  return layout;
}

function updatedLayout(image: MetadataImage, topology: Topology): CurrentLayout {
  const topics = topology.topics.map((name) => image.topicByName(name));
  const topicsHash = hashOf(topics.map((topic) => topic && [topic.id, topic.partitions.length]));
  const previous = newest.get(topology);
  if (previous?.topicsHash === topicsHash) return previous;
  const sizeOf = (name: string) => image.topicByName(name)?.partitions.length;
  return { ...layoutOf(topology, sizeOf), topicsHash };
}

export function layoutOf(topology: Topology, existing: PartitionCountOf): TopologyLayout {
  const all = inKafkaOrder([...topology.subtopologies.values()], (one) => one.subtopologyId);
  const sources = new Set(all.flatMap(({ sourceTopics }) => sourceTopics));
  const missing = [...sources].filter((name) => existing(name) === undefined).sort();
  if (missing.length > 0) {
    // Kafka's StreamsGroupHeartbeatRequestTest compares this text.
    const detail = `Source topics ${summarizeList(missing, 'additional topics')} are missing.`;
    return notReady(statusOf('missingSourceTopics', detail));
  }
  try {
    return withSources(all, existing);
  } catch (error) {
    if (error instanceof ApiError) return notReady(error);
    if (!(error instanceof PartitionCountMismatch)) throw error;
    return notReady(statusOf('incorrectlyPartitionedTopics', error.message));
  }
}

/** Becomes the status `incorrectlyPartitionedTopics`. It never leaves this file. */
class PartitionCountMismatch extends Error {}

const invalid = (message: string) => new ApiError(Errors.STREAMS_INVALID_TOPOLOGY, message);

const notReady = (problem: Status | ApiError): TopologyLayout => ({
  problem,
  taskCounts: new Map(),
  missingTopics: [],
});

/** The layout if all source topics exist. Throws ApiError or PartitionCountMismatch. */
function withSources(all: readonly Subtopology[], existing: PartitionCountOf): TopologyLayout {
  const repartitions = all.flatMap((one) => one.repartitionSourceTopics);
  const fixed: Sizes = new Map(
    repartitions.flatMap(({ name, partitions }) => (partitions === 0 ? [] : [[name, partitions]])),
  );
  const wanted = repartitionSizes(all, fixed, existing);
  const names = new Set(repartitions.map(({ name }) => name));
  for (const { subtopologyId: id, repartitionSourceTopics } of all) {
    if (repartitionSourceTopics.every(({ name }) => wanted.has(name))) continue;
    throw invalid(`Subtopology ${id} reads a repartition topic to which no subtopology writes.`);
  }
  const sizeOf = (name: string): number => existing(name) ?? wanted.get(name) ?? 0;
  for (const group of all.flatMap(copartitionGroupsOf)) {
    const size = commonSize(group, names, fixed, sizeOf);
    for (const name of group) if (names.has(name)) wanted.set(name, size);
  }

  const taskCounts: Sizes = new Map();
  let inputPartitions = 0;
  for (const one of all) {
    const inputs = inputsOf(one);
    if (inputs.length === 0) {
      throw invalid(`Subtopology ${one.subtopologyId} must read at least one topic.`);
    }
    const count = Math.max(...inputs.map(sizeOf));
    taskCounts.set(one.subtopologyId, count);
    inputPartitions += count * inputs.length;
    for (const { name } of one.stateChangelogTopics) wanted.set(name, count);
  }
  if (inputPartitions > MAX_INPUT_PARTITIONS) {
    throw new PartitionCountMismatch(
      `The tasks would read ${inputPartitions} partitions; the limit is ${MAX_INPUT_PARTITIONS}.`,
    );
  }

  const missingTopics = missingOf(all, wanted, existing);
  if (missingTopics.length === 0) return { problem: undefined, taskCounts, missingTopics };
  const listed = summarizeList(
    missingTopics.map(({ name }) => name),
    'additional topics',
  );
  // Kafka's AuthorizerIntegrationTest compares this text.
  const status = statusOf('missingInternalTopics', `Internal topics are missing: ${listed}`);
  return { ...notReady(status), missingTopics };
}

/**
 * A repartition topic gets the size of the largest input of the subtopology that writes to it.
 * Kafka loops over the subtopologies, and counts only the inputs whose size it knows by then. The
 * order here is the same, so that each broker accepts the topics that the other has created.
 */
function repartitionSizes(
  all: readonly Subtopology[],
  fixed: Sizes,
  existing: PartitionCountOf,
): Sizes {
  const sizes = new Map(fixed);
  const readers = new Map<string, number[]>();
  all.forEach(({ repartitionSourceTopics }, index) => {
    for (const { name } of repartitionSourceTopics) addTo(readers, name, index);
  });
  const largestInput = ({ sourceTopics, repartitionSourceTopics }: Subtopology): number =>
    Math.max(
      0,
      ...sourceTopics.map((name) => existing(name) ?? 0),
      ...repartitionSourceTopics.map(({ name }) => sizes.get(name) ?? 0),
    );
  // A subtopology is due once the size of any of its inputs is known.
  const steps = all.map((one): 'waiting' | 'due' | 'done' =>
    largestInput(one) > 0 ? 'due' : 'waiting',
  );
  for (let at = steps.indexOf('due'); at >= 0; ) {
    const writer = all[at] as Subtopology;
    const size = largestInput(writer);
    steps[at] = 'done';
    for (const name of writer.repartitionSinkTopics) {
      if (sizes.has(name)) continue;
      sizes.set(name, size);
      for (const index of readers.get(name) ?? []) {
        if (steps[index] === 'waiting') steps[index] = 'due';
      }
    }
    const next = steps.indexOf('due', at);
    at = next >= 0 ? next : steps.indexOf('due');
  }
  const stuck = all.find((one) => one.repartitionSinkTopics.some((name) => !sizes.has(name)));
  if (stuck === undefined) return sizes;
  throw invalid(
    `No input of subtopology ${stuck.subtopologyId} has a known partition count, so its ` +
      'repartition topics get none. Check the topology for a cycle.',
  );
}

/**
 * The names of the topics that the subtopology joins. A request names these topics only by their
 * positions in the subtopology's lists of topics.
 */
const copartitionGroupsOf = (one: Subtopology): string[][] =>
  one.copartitionGroups.map((group) => [
    ...group.sourceTopics.flatMap((index) => one.sourceTopics[index] ?? []),
    ...group.repartitionSourceTopics.flatMap((at) => one.repartitionSourceTopics[at]?.name ?? []),
  ]);

/** Uses the size of the source topics, else a fixed repartition size, else the largest size. */
function commonSize(
  group: readonly string[],
  repartitions: ReadonlySet<string>,
  fixed: Sizes,
  sizeOf: (name: string) => number,
): number {
  const sources = group.filter((name) => !repartitions.has(name));
  const withFixedSize = group.filter((name) => fixed.has(name));
  const deciding = sources.length > 0 ? sources : withFixedSize;
  if (deciding.length === 0) return Math.max(...group.map(sizeOf));
  const size = sizeOf(deciding[0] as string);
  if (deciding.some((name) => sizeOf(name) !== size)) {
    const names = [...new Set(sources.length > 0 ? sources : group)].sort().slice(0, 100);
    const sizes = names.map((name) => `${name}=${sizeOf(name)}`).join(', ');
    throw new PartitionCountMismatch(
      `The co-partitioned topics need equal partition counts, not ${sizes}.`,
    );
  }
  const other = withFixedSize.find((name) => sizeOf(name) !== size);
  if (other === undefined) return size;
  throw new PartitionCountMismatch(
    `The topology gives the repartition topic ${other} ${sizeOf(other)} partitions, but it ` +
      `needs ${size}, like the source topics with which it is joined.`,
  );
}

const MAX_ORDERED_TOPICS = 1_000;

/** A topic that exists is never resized, because its keys would move to other partitions. */
function missingOf(
  all: readonly Subtopology[],
  wanted: Sizes,
  existing: PartitionCountOf,
): readonly InternalTopic[] {
  const missing = new Map<string, InternalTopic>();
  for (const topic of all.flatMap(internalTopicsOf)) {
    const { name, replicationFactor, topicConfigs } = topic;
    const [partitions, found] = [topic.partitions || (wanted.get(name) ?? 0), existing(name)];
    if (found === undefined)
      missing.set(name, { name, partitions, replicationFactor, topicConfigs });
    else if (found !== partitions) {
      throw new PartitionCountMismatch(
        `The internal topic ${name} has ${found} partitions, but the topology needs ` +
          `${partitions}. Reset the application, or use another application.id.`,
      );
    }
  }
  const topics = [...missing.values()];
  // The order shows only in the status message, and hashing thousands of names takes long.
  return topics.length > MAX_ORDERED_TOPICS ? topics : inKafkaOrder(topics, ({ name }) => name);
}
