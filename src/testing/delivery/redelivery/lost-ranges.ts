/**
 * The records whose commit was lost, and which a consumer group must therefore process again. All
 * parts of a redelivery share this state. `lost-commits.ts` explains how they work together.
 */
import type { Offset, TopicPartition } from '../../../base/ids';
import { invariant } from '../../../base/invariant';
import type { Clock } from '../../../platform/platform';
import { toPartitionName } from '../../../tools/admin/cluster-client';
import { countPartitionMessages } from '../../../tools/admin/unread-messages';
import type { MemberIds } from '../../../tools/observer/consumer-connection';
import type { Nodes } from '../../helpers/nodes';
import { NotReadyError } from '../../helpers/wait';

/** Old versions of TxnOffsetCommit name no member, and a rewound partition may have no owner. */
export const UNKNOWN_MEMBER_ID = '';

export interface OffsetRange extends TopicPartition {
  readonly from: Offset;
  /** The first offset after the range. */
  readonly to: Offset;
}

/** The records of a partition that a group has processed once, and that must be redelivered. */
export interface LostRange extends OffsetRange {
  /** Advances as the group commits the records a second time. */
  from: Offset;
  /** Advances as further commits are lost. */
  to: Offset;
  /**
   * The states in order. A service that seeks back by itself skips those in the middle.
   * - `lost`, after the commit: the member has not noticed anything.
   * - `sessionEnded`, after a heartbeat: it has to rejoin.
   * - `offsetFetched`, after OffsetFetch: it has received the earlier offset.
   * - `refetched`, after a Fetch at that offset. The commit of the last record removes the range.
   */
  state: 'lost' | 'sessionEnded' | 'offsetFetched' | 'refetched';
  /** The member that committed, or `UNKNOWN_MEMBER_ID`. */
  readonly memberId: string;
  /** The generation or member epoch of the commit. Undefined for a rewound range. */
  readonly generation: number | undefined;
  /** When the commit was lost, on the monotonic clock. */
  readonly lostAtMs: number;
  /** How many transactions with these records were rejected. 0 for a plain commit. */
  readonly rejections: number;
  /** Whether `redeliver()` has rolled back a commit that was made before the call. */
  readonly isRewound: boolean;
  /** When the group first fetched a later offset than `from` after its session had ended. */
  skippedAtMs: number | undefined;
}

/** The fields of a commit request that identify its sender. */
export interface Committer extends MemberIds {
  readonly generationIdOrMemberEpoch?: number;
}

/** Holds at most one range for each group and partition. */
export class LostRanges {
  /** By group id and `toPartitionName`. A group without ranges has no entry. */
  readonly #groups = new Map<string, Map<string, LostRange>>();

  constructor(private readonly clock: Clock) {}

  get groupIds(): string[] {
    return [...this.#groups.keys()];
  }

  hasGroup(groupId: string): boolean {
    return this.#groups.has(groupId);
  }

  list(groupId: string): LostRange[] {
    return [...(this.#groups.get(groupId)?.values() ?? [])];
  }

  find(groupId: string, partition: TopicPartition): LostRange | undefined {
    return this.#groups.get(groupId)?.get(toPartitionName(partition));
  }

  /** Marks the commit of these records as lost. Replaces an earlier range of the partition. */
  add(
    committer: Committer,
    { topic, partition, from, to }: OffsetRange,
    { rejections = 0, isRewound = false } = {},
  ): void {
    const range: LostRange = {
      topic,
      partition,
      from,
      to,
      state: 'lost',
      memberId: committer.memberId,
      generation: committer.generationIdOrMemberEpoch,
      lostAtMs: this.clock.monotonicMs(),
      rejections,
      isRewound,
      skippedAtMs: undefined,
    };
    const ranges = this.#groups.get(committer.groupId) ?? new Map<string, LostRange>();
    ranges.set(toPartitionName(range), range);
    this.#groups.set(committer.groupId, ranges);
  }

  /** Ends the redelivery of a partition, so that the group's real offset applies again. */
  remove(groupId: string, partition: TopicPartition): void {
    const ranges = this.#groups.get(groupId);
    if (ranges === undefined) return;
    invariant(ranges.size > 0, 'a group without lost ranges has no entry');
    ranges.delete(toPartitionName(partition));
    if (ranges.size === 0) this.#groups.delete(groupId);
  }

  clear(): void {
    this.#groups.clear();
  }
}

/** Whether the range comes from a rejected transaction, whose offsets were never stored. */
export function wasRejected({ rejections }: LostRange): boolean {
  return rejections > 0;
}

/**
 * Counts the records of a range that are in the log, without transaction markers and aborted
 * records. Returns 0 while the partition is unavailable.
 */
export async function countRecordsInRange(
  nodes: Nodes,
  { topic, partition, from, to }: OffsetRange,
): Promise<number> {
  if (from >= to) return 0;
  try {
    return await nodes.attempt(async (client) => {
      const { log } = nodes.getLeader(topic, partition);
      if (log === undefined) return 0;
      const range = { from: Math.max(from, log.startOffset), to: Math.min(to, log.endOffset) };
      if (range.from >= range.to) return 0;
      return await countPartitionMessages(
        client,
        { topic, partition },
        { ...range, logEnd: log.endOffset },
      );
    });
  } catch (error) {
    // A client's commit or heartbeat must not fail because a leader of its input is down.
    if (error instanceof NotReadyError) return 0;
    throw error;
  }
}
