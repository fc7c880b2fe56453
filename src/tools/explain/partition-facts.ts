/** Collects, for each partition of a group, its offsets, who reads it, and how far they are. */
import type { Offset, TopicPartition } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { toPartitionName } from '../admin/cluster-client';
import type { GroupDescription, Member } from '../admin/groups';
import {
  fetchLogEndOffsets,
  fetchOffsetRanges,
  LATEST,
  listOffsets,
  type PartitionState,
} from '../admin/partitions';
import type { Trace } from '../observer/reports/consumer-traces';
import type { PartitionCommit } from '../observer/reports/evidence';
import type { ClientFacts } from './client-facts';
import { type MemberFetch, MemberFetches } from './member-fetches';

/** How many members are matched with their fetches before the event loop gets a turn. */
const MEMBERS_PER_TURN = 20;

/** Kafka's value for a partition in which a group has not committed. */
export const NO_COMMITTED_OFFSET = -1;

/** A group's committed offsets, by the name of the partition. */
export type GroupOffsets = ReadonlyMap<
  string,
  { readonly topic: string; readonly offset: Offset; readonly lag?: number | null }
>;

/** One partition, from the point of view of one group. */
export interface PartitionFacts extends PartitionState {
  /** The member to which the partition is assigned. */
  readonly member: Member | undefined;
  /** The connection of that member, or of a consumer that uses `assign()`, to the coordinator. */
  readonly coordinatorTrace: Trace | undefined;
  /** Undefined if the member does not fetch the partition, or if that is unknown. */
  readonly fetch: MemberFetch | undefined;
  /** Whether a missing `fetch` proves that the member does not fetch. */
  readonly areFetchesKnown: boolean;
  /** Undefined if the group has not committed. For a share group, this is its start offset. */
  readonly committedOffset: Offset | undefined;
  /** How many offsets a share group has not finished. Null for other groups, or if unknown. */
  readonly shareLag: number | null;
  /** The latest commit that the coordinator has observed. Only ottla reports it. */
  readonly lastCommit: PartitionCommit | undefined;
  readonly startOffset: Offset;
  /** The last stable offset, at which the first open transaction starts. */
  readonly stableOffset: Offset;
  readonly highWatermark: Offset;
  /**
   * The end of the leader's log, or undefined if unknown. It is read first, so a concurrent write
   * can leave it below `highWatermark`.
   */
  readonly logEndOffset: Offset | undefined;
}

type Reader = Pick<PartitionFacts, 'member' | 'coordinatorTrace' | 'fetch'>;

/**
 * Returns the facts about those of the partitions whose leaders report offsets. Rejects with an
 * ApiError or a ChannelError if a leader fails.
 */
export async function collectPartitionFacts(
  clientFacts: ClientFacts,
  description: GroupDescription,
  states: readonly PartitionState[],
  offsets: GroupOffsets,
): Promise<PartitionFacts[]> {
  const { client, connections, commits } = clientFacts;
  // The high watermark is read last. Otherwise, a concurrent write could look unreplicated, or put
  // the last stable offset above it.
  const logEnds = await fetchLogEndOffsets(client, states);
  const stableRanges = await fetchOffsetRanges(client, states, { isReadCommitted: true });
  const highWatermarks = await listOffsets(client, states, LATEST, 'uncommitted');
  const readers = await findReaders(clientFacts, description, states, offsets);
  const lastCommits = new Map(
    commits?.partitions.map((commit) => [toPartitionName(commit), commit]),
  );

  const partitions: PartitionFacts[] = [];
  for (const state of states) {
    const name = toPartitionName(state);
    const stableRange = stableRanges.get(name);
    const highWatermark = highWatermarks.get(name);
    if (stableRange === undefined || highWatermark === undefined) continue;

    const { member, coordinatorTrace, fetch } = readers.get(name) ?? {};
    const isConclusive = fetch === undefined ? connections.isComplete : !fetch.isAmbiguous;
    partitions.push({
      ...state,
      member,
      coordinatorTrace,
      // A Fetch that may come from another consumer proves nothing.
      fetch: fetch?.isAmbiguous ? undefined : fetch,
      areFetchesKnown: coordinatorTrace !== undefined && isConclusive,
      committedOffset: offsets.get(name)?.offset,
      shareLag: offsets.get(name)?.lag ?? null,
      lastCommit: lastCommits.get(name),
      startOffset: stableRange.start,
      stableOffset: stableRange.end,
      highWatermark,
      logEndOffset: logEnds.get(name),
    });
  }
  return partitions;
}

/** Finds who reads each of the partitions. The keys of the result are their names. */
async function findReaders(
  { client, connections }: ClientFacts,
  { group, type, members }: GroupDescription,
  states: readonly PartitionState[],
  offsets: GroupOffsets,
): Promise<Map<string, Reader>> {
  const wantedNames = new Set(states.map(toPartitionName));
  const readers = new Map<string, Reader>();

  function addReader(
    assignment: readonly TopicPartition[],
    coordinatorTrace: Trace | undefined,
    member?: Member,
  ): void {
    const fetches = coordinatorTrace && new MemberFetches(connections, coordinatorTrace);
    for (const partition of assignment) {
      const name = toPartitionName(partition);
      if (!wantedNames.has(name)) continue;
      const fetch = fetches?.find(partition, { hasCommitted: offsets.has(name) });
      readers.set(name, { member, coordinatorTrace, fetch });
    }
  }

  for (const [index, member] of members.entries()) {
    if (index % MEMBERS_PER_TURN === 0) await nextTurn(client.platform.clock);
    // The members of a share group have no fetch positions.
    const trace = type === 'share' ? undefined : connections.findCoordinatorTrace(member);
    addReader(member.assignment, trace, member);
  }
  if (members.length === 0) {
    const consumer = connections.findManualConsumer(group);
    if (consumer !== undefined) addReader(consumer.fetchedPartitions, consumer.coordinatorTrace);
  }
  return readers;
}

/** Returns the first offset that the group has not finished, as far as the broker can tell. */
export function getFirstUnfinishedOffset(partition: PartitionFacts): Offset {
  const { startOffset, committedOffset, fetch } = partition;
  const resumeOffset = committedOffset ?? fetch?.firstOffset ?? startOffset;
  // A member that has skipped ahead with a seek does not want the records before that.
  const seekOffset = fetch?.seekOffset ?? startOffset;
  return Math.max(startOffset, resumeOffset, seekOffset);
}

/** Returns the offset of the member's latest Fetch, or else the one at which it would start. */
export function getPosition({ fetch, committedOffset, startOffset }: PartitionFacts): Offset {
  return fetch?.offset ?? committedOffset ?? startOffset;
}

/**
 * Returns the group's committed offset at the time when the member got the partition. That is
 * NO_COMMITTED_OFFSET if there was none, and null if it is unknown.
 */
export function getOffsetAtAssignment(partition: PartitionFacts): Offset | null {
  const { lastCommit, member, committedOffset } = partition;
  const hasMemberCommitted = lastCommit !== undefined && lastCommit.memberId === member?.memberId;
  return hasMemberCommitted ? lastCommit.previousOffset : (committedOffset ?? NO_COMMITTED_OFFSET);
}

/** Returns an upper bound for the number of unfinished records, because it counts offsets. */
export function getLag(partition: PartitionFacts): number {
  const { shareLag, highWatermark } = partition;
  return shareLag ?? Math.max(0, highWatermark - getFirstUnfinishedOffset(partition));
}

/** Whether offsets that the member's isolation level lets it read are left after its position. */
export function isBehind(partition: PartitionFacts): boolean {
  const { fetch, stableOffset, highWatermark } = partition;
  const readableEnd = fetch?.trace.isReadCommitted ? stableOffset : highWatermark;
  return getPosition(partition) < readableEnd;
}

/** Whether the partition has no offset that a consumer could read. */
export function isEmpty({ startOffset, highWatermark }: PartitionFacts): boolean {
  return startOffset === highWatermark;
}

/** Whether the member is known to have received a batch from the partition. */
export function hasReceivedRecords({ fetch }: PartitionFacts): boolean {
  return fetch?.hasReceived === true;
}
