/** Sets of partitions: as lists by topic in messages and records, and as keys in maps. */
import { addTo } from '../../base/group-by';
import type { Uuid } from '../../base/ids';
import type { MetadataImage } from '../../metadata/image/image';

export type PartitionList = readonly {
  readonly topicId: Uuid;
  readonly partitions: readonly number[];
}[];

/** The topic id, a colon and the number of the partition. */
export type PartitionKey = string;

export const partitionKey = (topicId: Uuid, partition: number): PartitionKey =>
  `${topicId}:${partition}`;

export const topicIdOf = (key: PartitionKey): Uuid => key.slice(0, key.indexOf(':'));

export const keysOf = (list: PartitionList): PartitionKey[] =>
  list.flatMap(({ topicId, partitions }) => partitions.map((one) => partitionKey(topicId, one)));

export const hasAny = (
  list: PartitionList,
  test: (topicId: Uuid, partition: number) => boolean,
): boolean => list.some(({ topicId, partitions }) => partitions.some((one) => test(topicId, one)));

/** The partitions of each topic are in ascending order. */
export function listOf(keys: Iterable<PartitionKey>): PartitionList {
  const byTopic = new Map<Uuid, number[]>();
  for (const key of keys) {
    const topicId = topicIdOf(key);
    addTo(byTopic, topicId, Number(key.slice(topicId.length + 1)));
  }
  return Array.from(byTopic, ([topicId, partitions]) => ({
    topicId,
    partitions: partitions.sort((a, b) => a - b),
  }));
}

/** Ignores the order and duplicates. */
export function areSame(one: Iterable<string>, other: Iterable<string>): boolean {
  const [first, second] = [new Set(one), new Set(other)];
  return first.size === second.size && [...first].every((item) => second.has(item));
}

/** Omits topics that were deleted. */
export const withNames = (list: PartitionList, image: MetadataImage) =>
  list.flatMap(({ topicId, partitions }) => {
    const topicName = image.topicById(topicId)?.name;
    return topicName === undefined ? [] : [{ topicId, topicName, partitions }];
  });
