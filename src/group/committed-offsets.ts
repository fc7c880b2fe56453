/**
 * The offsets that groups have committed, and the pending ones of open transactions. Part of the
 * hard state: only replay changes it.
 */
import type { Offset, ProducerId, Uuid } from '../base/ids';
import type { Outcome } from '../state-machine/machine';

export interface CommittedOffset {
  /** As sent by the client; may be negative. */
  readonly offset: bigint;
  /** -1 if unknown. */
  readonly leaderEpoch: number;
  readonly metadata: string;
  /** In wall time. */
  readonly commitTimestampMs: number;
  /** In wall time; -1 if `offsets.retention.minutes` applies. */
  readonly expireTimestampMs: bigint;
  /** The id that the topic had at the time of the commit; all zeros if unknown. */
  readonly topicId: Uuid;
  /** Where the log has this commit. The newest commit wins. */
  readonly recordOffset: Offset;
}

export type OffsetsByPartition = ReadonlyMap<number, CommittedOffset>;
export type OffsetsByTopic = ReadonlyMap<string, OffsetsByPartition>;

export class CommittedOffsets {
  readonly #committed = new OffsetTable();
  readonly #pending = new Map<ProducerId, OffsetTable>();
  /** The producers whose open transactions have offsets for each partition of a group. */
  readonly #openByGroup = new Map<string, Map<string, Map<number, Set<ProducerId>>>>();

  /** The committed offsets of a group, by topic. */
  ofGroup(groupId: string): OffsetsByTopic {
    return this.#committed.ofGroup(groupId);
  }

  /** The number of partitions for which the group has a committed offset. */
  countOf(groupId: string): number {
    let count = 0;
    for (const partitions of this.ofGroup(groupId).values()) count += partitions.size;
    return count;
  }

  get(groupId: string, topic: string, partition: number): CommittedOffset | undefined {
    return this.ofGroup(groupId).get(topic)?.get(partition);
  }

  /** Whether an open transaction has an offset for the partition. */
  isPending(groupId: string, topic: string, partition: number): boolean {
    return this.#openByGroup.get(groupId)?.get(topic)?.has(partition) ?? false;
  }

  hasPending(groupId: string): boolean {
    return this.#openByGroup.has(groupId);
  }

  /** The offsets of open transactions. A partition can have several. */
  *#pendingOfGroup(
    groupId: string,
  ): Generator<readonly [topic: string, partition: number, offset: CommittedOffset]> {
    for (const [topic, partitions] of this.#openByGroup.get(groupId) ?? []) {
      for (const [partition, producers] of partitions) {
        for (const producerId of producers) {
          const offset = this.#pendingOf(producerId, groupId, topic, partition);
          if (offset !== undefined) yield [topic, partition, offset];
        }
      }
    }
  }

  /** The committed offsets of a group, then the pending ones. */
  *committedAndPendingOf(
    groupId: string,
  ): Generator<readonly [topic: string, partition: number, offset: CommittedOffset]> {
    for (const [topic, partitions] of this.ofGroup(groupId)) {
      for (const [partition, offset] of partitions) yield [topic, partition, offset];
    }
    yield* this.#pendingOfGroup(groupId);
  }

  /** The groups that have committed or pending offsets for one of these topics. */
  *groupsWithOffsetsOf(isIncluded: (topic: string) => boolean): Generator<string> {
    for (const [groupId, topics] of this.#committed.groups()) {
      if (some(topics.keys(), isIncluded) || some(this.#openTopics(groupId), isIncluded))
        yield groupId;
    }
    for (const [groupId, topics] of this.#openByGroup) {
      if (this.ofGroup(groupId).size === 0 && some(topics.keys(), isIncluded)) yield groupId;
    }
  }

  #pendingOf(
    producerId: ProducerId,
    groupId: string,
    topic: string,
    partition: number,
  ): CommittedOffset | undefined {
    return this.#pending.get(producerId)?.ofGroup(groupId).get(topic)?.get(partition);
  }

  put(groupId: string, topic: string, partition: number, offset: CommittedOffset): void {
    this.#committed.put(groupId, topic, partition, offset);
  }

  putPending(
    producerId: ProducerId,
    groupId: string,
    topic: string,
    partition: number,
    offset: CommittedOffset,
  ): void {
    const table = entry(this.#pending, producerId, () => new OffsetTable());
    table.put(groupId, topic, partition, offset);
    const topics = entry(this.#openByGroup, groupId, () => new Map());
    const partitions = entry(topics, topic, () => new Map<number, Set<ProducerId>>());
    entry(partitions, partition, () => new Set<ProducerId>()).add(producerId);
  }

  /** Removes the committed offset and the pending ones, as a tombstone does. */
  remove(groupId: string, topic: string, partition: number): void {
    this.#committed.remove(groupId, topic, partition);
    const producers = this.#openByGroup.get(groupId)?.get(topic)?.get(partition) ?? [];
    for (const producerId of producers) {
      this.#pending.get(producerId)?.remove(groupId, topic, partition);
    }
    this.#removeOpen(groupId, topic, partition);
  }

  /** Returns the groups whose offsets were pending. */
  endTransaction(producerId: ProducerId, outcome: Outcome): readonly string[] {
    const table = this.#pending.get(producerId);
    if (table === undefined) return [];
    this.#pending.delete(producerId);
    const groups: string[] = [];
    for (const [groupId, topics] of table.groups()) {
      groups.push(groupId);
      for (const [topic, partitions] of topics) {
        for (const [partition, offset] of partitions) {
          this.#close(producerId, groupId, topic, partition);
          if (outcome === 'commit') this.#putIfNewer(groupId, topic, partition, offset);
        }
      }
    }
    return groups;
  }

  #openTopics(groupId: string): Iterable<string> {
    return this.#openByGroup.get(groupId)?.keys() ?? [];
  }

  /** Compaction keeps only the newest record, so the newest record must win here as well. */
  #putIfNewer(groupId: string, topic: string, partition: number, offset: CommittedOffset): void {
    const known = this.get(groupId, topic, partition);
    if (known === undefined || known.recordOffset < offset.recordOffset) {
      this.put(groupId, topic, partition, offset);
    }
  }

  #close(producerId: ProducerId, groupId: string, topic: string, partition: number): void {
    const producers = this.#openByGroup.get(groupId)?.get(topic)?.get(partition);
    if (producers === undefined) return;
    producers.delete(producerId);
    if (producers.size === 0) this.#removeOpen(groupId, topic, partition);
  }

  #removeOpen(groupId: string, topic: string, partition: number): void {
    const topics = this.#openByGroup.get(groupId);
    const partitions = topics?.get(topic);
    if (topics === undefined || partitions === undefined) return;
    partitions.delete(partition);
    if (partitions.size === 0) topics.delete(topic);
    if (topics.size === 0) this.#openByGroup.delete(groupId);
  }
}

/** Offsets by group, topic and partition. Contains no empty maps. */
class OffsetTable {
  readonly #groups = new Map<string, Map<string, Map<number, CommittedOffset>>>();

  ofGroup(groupId: string): OffsetsByTopic {
    return this.#groups.get(groupId) ?? NONE;
  }

  groups(): Iterable<readonly [string, OffsetsByTopic]> {
    return this.#groups;
  }

  put(groupId: string, topic: string, partition: number, offset: CommittedOffset): void {
    const topics = entry(this.#groups, groupId, () => new Map());
    entry(topics, topic, () => new Map<number, CommittedOffset>()).set(partition, offset);
  }

  remove(groupId: string, topic: string, partition: number): void {
    const topics = this.#groups.get(groupId);
    const partitions = topics?.get(topic);
    if (topics === undefined || partitions === undefined) return;
    partitions.delete(partition);
    if (partitions.size === 0) topics.delete(topic);
    if (topics.size === 0) this.#groups.delete(groupId);
  }
}

const NONE: OffsetsByTopic = new Map();

function some(topics: Iterable<string>, isIncluded: (topic: string) => boolean): boolean {
  for (const topic of topics) if (isIncluded(topic)) return true;
  return false;
}

function entry<K, V>(map: Map<K, V>, key: K, make: () => V): V {
  let value = map.get(key);
  if (value === undefined) {
    value = make();
    map.set(key, value);
  }
  return value;
}
