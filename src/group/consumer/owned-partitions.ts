/**
 * The partitions that a member owns. Each new epoch writes and replays those of all members,
 * although few of them change. So they stay in the form that records have, and each function here
 * returns its argument, or the same entries, wherever nothing changes.
 */
import type { Uuid } from '../../base/ids';
import type { PartitionList } from '../epochs/partitions';

/** Has each topic at most once, and none without partitions. */
export type OwnedPartitions = readonly OwnedOfTopic[];

interface OwnedOfTopic {
  readonly topicId: Uuid;
  readonly partitions: readonly number[];
  /** For each partition, the member epoch in which the member got it (KIP-1251). */
  readonly assignmentEpochs: readonly number[];
}

export const NO_PARTITIONS: OwnedPartitions = [];

export const withEpoch = (list: PartitionList, epoch: number): OwnedPartitions =>
  list
    .filter(({ partitions }) => partitions.length > 0)
    .map(({ topicId, partitions }) => ({
      topicId,
      partitions,
      assignmentEpochs: partitions.map(() => epoch),
    }));

export function select(
  owned: OwnedPartitions,
  isKept: (topicId: Uuid, partition: number) => boolean,
): OwnedPartitions {
  return change(owned, (entry) => filter(entry, (one) => isKept(entry.topicId, one)));
}

/** `other` must have each topic at most once. */
export function without(owned: OwnedPartitions, other: PartitionList): OwnedPartitions {
  if (owned.length === 0 || other.length === 0) return owned;
  if (owned === other) return NO_PARTITIONS;
  // Successive lists of a member differ in few topics, so most entries cancel each other out.
  const most = Math.min(owned.length, other.length);
  let [start, end] = [0, 0];
  while (start < most && isShared(owned[start], other[start])) start++;
  while (start + end < most && isShared(owned.at(-1 - end), other.at(-1 - end))) end++;
  const middle = <T>(list: readonly T[]) =>
    start + end === 0 ? list : list.slice(start, list.length - end);
  const byTopic = new Map<Uuid, readonly number[]>();
  for (const { topicId, partitions } of middle(other)) byTopic.set(topicId, partitions);
  return change(middle(owned), (entry) => {
    const removed = byTopic.get(entry.topicId);
    if (removed === undefined) return entry;
    if (areEqual(entry.partitions, removed)) return undefined;
    const set = new Set(removed);
    return filter(entry, (one) => !set.has(one));
  });
}

/** The two must have no partition in common. */
export function union(one: OwnedPartitions, other: OwnedPartitions): OwnedPartitions {
  if (other.length === 0) return one;
  if (one.length === 0) return other;
  const byTopic = new Map(one.map((entry) => [entry.topicId, entry]));
  for (const entry of other) {
    const known = byTopic.get(entry.topicId);
    byTopic.set(entry.topicId, known === undefined ? entry : merge(known, entry));
  }
  return [...byTopic.values()];
}

/** The lists are immutable, so an index is never out of date. */
const indexes = new WeakMap<OwnedPartitions, ReadonlyMap<Uuid, ReadonlyMap<number, number>>>();

/** The epoch in which the member got the partition; undefined if the list does not have it. */
export function epochOf(
  owned: OwnedPartitions,
  topicId: Uuid,
  partition: number,
): number | undefined {
  let index = indexes.get(owned);
  if (index === undefined) {
    index = new Map(owned.map((entry) => [entry.topicId, new Map(pairsOf(entry))]));
    indexes.set(owned, index);
  }
  return index.get(topicId)?.get(partition);
}

/** Undefined removes an entry. */
function change(
  owned: OwnedPartitions,
  next: (entry: OwnedOfTopic) => OwnedOfTopic | undefined,
): OwnedPartitions {
  const result: OwnedOfTopic[] = [];
  let isSame = true;
  for (const entry of owned) {
    const changed = next(entry);
    if (changed !== entry) isSame = false;
    if (changed !== undefined) result.push(changed);
  }
  return isSame ? owned : result;
}

function filter(entry: OwnedOfTopic, isKept: (partition: number) => boolean) {
  const { topicId, partitions, assignmentEpochs } = entry;
  const flags = partitions.map(isKept);
  if (!flags.includes(false)) return entry;
  if (!flags.includes(true)) return undefined;
  return {
    topicId,
    partitions: partitions.filter((_, at) => flags[at]),
    assignmentEpochs: assignmentEpochs.filter((_, at) => flags[at]),
  };
}

function merge(one: OwnedOfTopic, other: OwnedOfTopic): OwnedOfTopic {
  const pairs = [...pairsOf(one), ...pairsOf(other)].sort((a, b) => a[0] - b[0]);
  return {
    topicId: one.topicId,
    partitions: pairs.map(([partition]) => partition),
    assignmentEpochs: pairs.map(([, epoch]) => epoch),
  };
}

const isShared = (one?: PartitionList[number], other?: PartitionList[number]): boolean =>
  one?.partitions === other?.partitions && one?.topicId === other?.topicId;

const pairsOf = ({ partitions, assignmentEpochs }: OwnedOfTopic) =>
  partitions.map((partition, at) => [partition, assignmentEpochs[at] as number] as const);

const areEqual = (one: readonly number[], other: readonly number[]): boolean =>
  one === other || (one.length === other.length && one.every((item, at) => item === other[at]));
