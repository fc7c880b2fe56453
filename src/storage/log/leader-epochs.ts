/** At which offset each leader epoch starts (KIP-101, KIP-279), and `leader-epoch-checkpoint`. */
import type { LeaderEpoch, Offset } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { decodeCheckpoint, encodeCheckpoint, parseNumber } from '../files/checkpoint-file';
import { baseOffset, leaderEpoch, sizeInBytes } from '../segment/batch-header';

export const EPOCH_FILE = 'leader-epoch-checkpoint';

export interface EpochEntry {
  readonly epoch: LeaderEpoch;
  readonly startOffset: Offset;
}

/** Kafka's LeaderEpochFileCache. Both epochs and offsets increase from entry to entry. */
export class LeaderEpochCache {
  #entries: EpochEntry[] = [];
  /** The checkpoint is up to date for the offsets below this one. */
  #firstUnsavedOffset = Number.POSITIVE_INFINITY;

  constructor(entries: Iterable<EpochEntry> = []) {
    for (const { epoch, startOffset } of entries) this.assign(epoch, startOffset);
    this.markSaved();
  }

  get entries(): readonly EpochEntry[] {
    return this.#entries;
  }

  get hasUnsavedChanges(): boolean {
    return this.hasUnsavedChangesBelow(Number.POSITIVE_INFINITY);
  }

  hasUnsavedChangesBelow(offset: Offset): boolean {
    return this.#firstUnsavedOffset < offset;
  }

  /** The current `entries` are being written to the checkpoint. */
  markSaved(): void {
    this.#firstUnsavedOffset = Number.POSITIVE_INFINITY;
  }

  /** The checkpoint could not be written. */
  markUnsaved(): void {
    this.#firstUnsavedOffset = -1;
  }

  get latestEpoch(): LeaderEpoch | undefined {
    return this.#entries[this.#entries.length - 1]?.epoch;
  }

  /**
   * `epoch` starts at `startOffset`. Removes the entries that contradict this. Does nothing if
   * `epoch` is already the latest one and starts there or earlier.
   */
  assign(epoch: LeaderEpoch, startOffset: Offset): void {
    invariant(epoch >= 0 && startOffset >= 0, 'a leader epoch and its start are not negative');
    const latest = this.#entries[this.#entries.length - 1];
    if (latest !== undefined && latest.epoch === epoch && startOffset >= latest.startOffset) return;
    this.#replace(
      this.#entries.filter((entry) => entry.epoch < epoch && entry.startOffset < startOffset),
    );
    this.#entries.push({ epoch, startOffset });
    this.#firstUnsavedOffset = Math.min(this.#firstUnsavedOffset, startOffset);
  }

  /** Takes the epochs from fetched batches, which the follower has just appended. */
  assignFromBatches(batches: Buffer): void {
    for (let at = 0; at < batches.length; at += sizeInBytes(batches, at)) {
      const epoch = leaderEpoch(batches, at);
      if (epoch >= 0) this.assign(epoch, baseOffset(batches, at));
    }
  }

  /**
   * Recovery found a batch of `epoch` at `offset`. The batch is right if the checkpoint says
   * something else: the checkpoint may be older than a truncation.
   */
  assignFromRecovery(epoch: LeaderEpoch, offset: Offset): void {
    if (this.epochForOffset(offset) === epoch) return;
    this.#replace(
      this.#entries.filter((entry) => entry.epoch <= epoch && entry.startOffset <= offset),
    );
    this.assign(epoch, offset);
  }

  /**
   * Where `epoch` ends, for OffsetForLeaderEpoch. If it has no entry, the result is the next lower
   * epoch that has one. Below the first entry, `epoch` ends where the first entry starts. Undefined
   * if `epoch` is -1 or higher than the latest.
   */
  endOffsetFor(
    epoch: LeaderEpoch,
    logEndOffset: Offset,
  ): { readonly epoch: LeaderEpoch; readonly endOffset: Offset } | undefined {
    if (epoch < 0) return undefined;
    if (epoch === this.latestEpoch) return { epoch, endOffset: logEndOffset };
    const above = this.#entries.findIndex((entry) => entry.epoch > epoch);
    const higher = this.#entries[above];
    if (higher === undefined) return undefined;
    const floor = this.#entries[above - 1];
    return { epoch: floor?.epoch ?? epoch, endOffset: higher.startOffset };
  }

  /** Undefined below the first entry. */
  epochForOffset(offset: Offset): LeaderEpoch | undefined {
    let found: LeaderEpoch | undefined;
    for (const entry of this.#entries) {
      if (entry.startOffset > offset) break;
      found = entry.epoch;
    }
    return found;
  }

  /** Removes the epochs that start at or after the new end of the log. */
  truncateFromEnd(endOffset: Offset): void {
    // A clean stop must not leave epochs in the file that start after the end of the log.
    if ((this.#entries.at(-1)?.startOffset ?? 0) > endOffset) this.markUnsaved();
    this.#replace(this.#entries.filter((entry) => entry.startOffset < endOffset));
  }

  /** The epoch of the new start offset now starts there. Removes all earlier epochs. */
  truncateFromStart(startOffset: Offset): void {
    const kept = this.#entries.filter((entry) => entry.startOffset > startOffset);
    const last = this.#entries[this.#entries.length - kept.length - 1];
    if (last === undefined) return;
    const isUnchanged =
      last.startOffset === startOffset && kept.length + 1 === this.#entries.length;
    if (isUnchanged) return;
    this.#entries = [{ epoch: last.epoch, startOffset }, ...kept];
    this.markUnsaved();
  }

  clear(): void {
    this.#replace([]);
  }

  /** `entries` are the current ones without the last few. */
  #replace(entries: EpochEntry[]): void {
    const firstRemoved = this.#entries[entries.length];
    if (firstRemoved === undefined) return;
    this.#entries = entries;
    this.#firstUnsavedOffset = Math.min(this.#firstUnsavedOffset, firstRemoved.startOffset);
  }
}

/** One line for each entry: `epoch startOffset`. */
export function encodeEpochs(entries: readonly EpochEntry[]): Buffer {
  return encodeCheckpoint(entries.map(({ epoch, startOffset }) => `${epoch} ${startOffset}`));
}

export function decodeEpochs(bytes: Buffer): EpochEntry[] {
  return decodeCheckpoint(bytes, 2).map(([epoch, startOffset]) => ({
    epoch: parseNumber(epoch),
    startOffset: parseNumber(startOffset),
  }));
}
