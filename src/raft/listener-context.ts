/**
 * Delivers updates to the listener: the leader, the latest snapshot, then every
 * committed batch once and in order. It delivers the log in slices, so that other work can run in
 * between.
 */
import type { LeaderEpoch, NodeId, Offset } from '../base/ids';
import { type WallMs, wallMs } from '../base/times';
import { lastOffset } from '../protocol/records/batch';
import type { OffsetAndEpoch } from './core/log-view';
import type { Raft } from './core/raft';
import type { CommittedBatch, LeaderAndEpoch } from './listener';
import { eachBatch, readBatch } from './log/batches';
import type { MetadataLog } from './log/metadata-log';
import type { RaftClientOptions } from './options';

/** How much of the log is read and delivered at a time. */
const SLICE_BYTES = 1024 * 1024;

/** The end of the delivered records, in the form of a snapshot id. */
export interface Delivered {
  readonly end: OffsetAndEpoch;
  readonly lastTimestampMs: WallMs;
}

export class ListenerContext<R> {
  readonly #options: RaftClientOptions<R>;
  readonly #log: MetadataLog;
  readonly #raft: Raft;
  #leader: LeaderAndEpoch = { leaderId: undefined, epoch: -1, isSelf: false };
  #highWatermark: Offset = 0;
  #isCaughtUp = false;
  /** Batches that this node appended as the leader, so that they need not be read back. */
  #ownBatches: CommittedBatch<R>[] = [];
  #nextOffset: Offset = 0;
  #lastEpoch: LeaderEpoch = 0;
  #lastTimestampMs = wallMs(-1);
  /** Size of the records delivered since the last snapshot. */
  bytesSinceSnapshot = 0;

  constructor(options: RaftClientOptions<R>, log: MetadataLog, raft: Raft) {
    this.#options = options;
    this.#log = log;
    this.#raft = raft;
  }

  /** The leader that the listener knows. */
  get leader(): LeaderAndEpoch {
    return this.#leader;
  }

  get delivered(): Delivered {
    const end = { offset: this.#nextOffset, epoch: this.#lastEpoch };
    return { end, lastTimestampMs: this.#lastTimestampMs };
  }

  /** Whether there is anything to deliver to the listener. */
  get hasUpdates(): boolean {
    const highWatermark = this.#raft.highWatermark ?? 0;
    return (
      this.#nextOffset < highWatermark ||
      this.#highWatermark < highWatermark ||
      this.#isCaughtUp !== this.#raft.isCaughtUp ||
      !isSameLeader(this.#leader, this.#currentLeader())
    );
  }

  appended(batch: CommittedBatch<R>): void {
    this.#ownBatches.push(batch);
  }

  /** `mayRead`: false while the log is being replaced. Returns whether there is more to deliver. */
  update(mayRead: boolean): boolean {
    this.#updateLeader(this.#currentLeader());
    const hasMore = mayRead && this.#deliverSlice();
    // Only after all records of earlier epochs does the listener learn that this node leads.
    this.#updateLeader(this.#currentLeader());
    return hasMore;
  }

  /** This node no longer takes part in the quorum. */
  fail(error: Error): void {
    this.#updateLeader({ leaderId: undefined, epoch: this.#leader.epoch, isSelf: false });
    this.#options.listener.handleFailure(error);
  }

  #currentLeader(): LeaderAndEpoch {
    const { state, epoch } = this.#raft;
    if (state.kind === 'leader') {
      const isSelf = this.#nextOffset > state.epochStartOffset;
      return { leaderId: isSelf ? this.#options.nodeId : undefined, epoch, isSelf };
    }
    const leaderId: NodeId | undefined =
      state.kind === 'resigned' ? undefined : this.#raft.leaderId;
    return { leaderId, epoch, isSelf: false };
  }

  #updateLeader(leader: LeaderAndEpoch): void {
    if (isSameLeader(leader, this.#leader)) return;
    // Appends of a former leader may never be committed.
    if (this.#leader.isSelf) this.#ownBatches = [];
    this.#leader = leader;
    this.#options.listener.handleLeaderChange(leader);
  }

  #deliverSlice(): boolean {
    const { log } = this.#raft;
    const { latestSnapshot } = log;
    const isNew =
      this.#nextOffset === 0 && latestSnapshot !== undefined && latestSnapshot.offset > 0;
    if (latestSnapshot !== undefined && (isNew || this.#nextOffset < log.startOffset)) {
      this.#loadSnapshot(latestSnapshot);
    }
    const highWatermark = this.#raft.highWatermark ?? 0;
    this.#log.log.setHighWatermark(highWatermark);
    const hasMore = this.#deliverBatches(highWatermark);
    const reached = Math.min(highWatermark, this.#nextOffset);
    if (reached > this.#highWatermark) {
      this.#highWatermark = reached;
      this.#options.listener.handleHighWatermark(reached);
    }
    if (this.#raft.isCaughtUp && !this.#isCaughtUp && !hasMore) {
      this.#isCaughtUp = true;
      this.#options.listener.handleCaughtUp();
    }
    return hasMore;
  }

  #loadSnapshot(id: OffsetAndEpoch): void {
    this.#ownBatches = [];
    const reader = this.#log.openSnapshot(id);
    try {
      const { lastContainedLogTimestampMs } = reader.head;
      this.#nextOffset = id.offset;
      this.#lastEpoch = id.epoch;
      this.#lastTimestampMs = lastContainedLogTimestampMs;
      this.bytesSinceSnapshot = 0;
      this.#options.listener.handleLoadSnapshot({
        endOffset: id.offset,
        epoch: id.epoch,
        lastContainedLogTimestampMs,
        batches: reader.batches(this.#options.serde),
      });
    } finally {
      reader.close();
    }
  }

  /** Delivers one slice of the log below the high watermark. Returns whether there is more. */
  #deliverBatches(highWatermark: Offset): boolean {
    if (this.#nextOffset >= highWatermark) return false;
    const batches = this.#takeOwnBatches(highWatermark) ?? this.#readBatches(highWatermark);
    for (const { sizeBytes, records } of batches) {
      if (records.length > 0) this.bytesSinceSnapshot += sizeBytes;
    }
    const last = batches.at(-1);
    if (last === undefined) return false;
    this.#nextOffset = last.lastOffset + 1;
    this.#lastEpoch = last.epoch;
    this.#lastTimestampMs = last.appendTimestampMs;
    this.#options.listener.handleCommit(batches);
    return this.#nextOffset < highWatermark;
  }

  #takeOwnBatches(highWatermark: Offset): CommittedBatch<R>[] | undefined {
    const own = this.#ownBatches;
    while ((own[0]?.lastOffset ?? this.#nextOffset) < this.#nextOffset) own.shift();
    if (own[0]?.baseOffset !== this.#nextOffset) return undefined;
    let count = 0;
    let next = this.#nextOffset;
    for (const batch of own) {
      if (batch.baseOffset !== next || batch.lastOffset >= highWatermark) break;
      next = batch.lastOffset + 1;
      count++;
    }
    return count > 0 ? own.splice(0, count) : undefined;
  }

  #readBatches(highWatermark: Offset): CommittedBatch<R>[] {
    const read = this.#log.log.readBytes(this.#nextOffset, {
      maxBytes: SLICE_BYTES,
      until: highWatermark,
      atLeastOneBatch: true,
    });
    const batches: CommittedBatch<R>[] = [];
    if (read === undefined) return batches;
    eachBatch(read.bytes, (position, size) => {
      // The first batch can begin before the offset, if that is where the last snapshot ends.
      if (lastOffset(read.bytes, position) < this.#nextOffset) return;
      batches.push(readBatch(read.bytes, position, size, this.#options.serde));
    });
    return batches;
  }
}

const isSameLeader = (one: LeaderAndEpoch, other: LeaderAndEpoch): boolean =>
  one.leaderId === other.leaderId && one.epoch === other.epoch && one.isSelf === other.isSelf;
