/** Where each group began to read each partition, and which offsets it has skipped. */
import type { Offset } from '../../base/ids';
import type { Log } from '../../storage/log/log';
import { partitionKey } from '../state/broker-time';

/** Beyond this number, the group that began first is forgotten. */
const MAX_GROUPS = 10_000;

/** `to` is the first offset after the range. */
export interface OffsetRange {
  readonly from: Offset;
  readonly to: Offset;
}

export interface PartitionProgress extends Pick<Log, 'topicId' | 'partition'> {
  /** The offset of the group's first Fetch. Undefined until a member has certainly fetched. */
  start: Offset | undefined;
  /** The group may have received the records below this offset. */
  receivedUpTo: Offset;
  skipped: readonly OffsetRange[];
}

/** By group id. */
export type SavedProgress = readonly (readonly [string, readonly Readonly<PartitionProgress>[]])[];

export class Progress {
  readonly #groups = new Map<string, Map<string, PartitionProgress>>();

  of(groupId: string): Readonly<PartitionProgress>[] {
    return Array.from(this.#groups.get(groupId)?.values() ?? [], (entry) => ({ ...entry }));
  }

  /** Creates the entry if there is none. */
  entry(groupId: string, at: Pick<Log, 'topicId' | 'partition'>): PartitionProgress {
    const key = partitionKey(at);
    const partitions = this.#groups.get(groupId) ?? new Map<string, PartitionProgress>();
    const entry = partitions.get(key) ?? {
      topicId: at.topicId,
      partition: at.partition,
      start: undefined,
      receivedUpTo: 0,
      skipped: [],
    };
    const [oldest = ''] = this.#groups.set(groupId, partitions.set(key, entry)).keys();
    if (this.#groups.size > MAX_GROUPS) this.#groups.delete(oldest);
    return entry;
  }

  forget(groupId: string): void {
    this.#groups.delete(groupId);
  }

  save(): SavedProgress {
    return Array.from(this.#groups.keys(), (groupId) => [groupId, this.of(groupId)]);
  }

  /** Restores only the skipped offsets. The rest follows from the next fetches of the members. */
  restore(saved: SavedProgress): void {
    this.#groups.clear();
    for (const [groupId, entries] of saved) {
      for (const entry of entries) this.entry(groupId, entry).skipped = entry.skipped;
    }
  }
}

/** The parts of the ranges that are below the offset. */
export const below = (ranges: readonly OffsetRange[], offset: Offset): OffsetRange[] =>
  ranges
    .filter(({ from }) => from < offset)
    .map(({ from, to }) => ({ from, to: Math.min(to, offset) }));
