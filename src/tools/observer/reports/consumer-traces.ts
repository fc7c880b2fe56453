/**
 * The arguments and the result of the query `consumers`, which `explain` sends to learn what the
 * connections of consumers have done on one broker. Times are ages in milliseconds, so that reports
 * from brokers with different clocks are comparable.
 */
import type { Offset, TopicPartition } from '../../../base/ids';

/** Client ids and member ids are truncated to this length, in queries and in results. */
export const MAX_TRACED_ID = 200;

/** A client that disconnected longer ago than this is no longer relevant. */
export const RECENT_MS = 10 * 60_000;

/** Selects connections. Those with a rejected request are included whatever their group is. */
export interface TracesQuery {
  /** Adds the connections that have named this group. */
  readonly group: string | null;
  /** Adds the connections with these client ids that have used one of the `topics`, if any. */
  readonly clientIds: readonly string[];
  readonly topics: readonly string[];
}

/** The selected connections of one broker, the most recently opened first. */
export interface Traces {
  /** The broker's time, in milliseconds since 1970. */
  readonly nowMs: number;
  readonly traces: readonly Trace[];
  /** False if a limit has left something out. Then a missing fetch proves nothing. */
  readonly isComplete: boolean;
}

/**
 * What one connection has done. A consumer usually has several traces: most clients fetch on a
 * separate connection, and a Fetch names no group.
 */
export interface Trace {
  readonly clientId: string;
  readonly host: string;
  /** For example `User:alice`. */
  readonly principal: string;
  /** The time since its first request as a consumer. */
  readonly ageMs: number;
  /** Null while it is open. */
  readonly closedAgoMs: number | null;
  /** The last group that it tried to join, or else whose coordinator it looked up. */
  readonly group: string | null;
  /** Like `group`, but it can also be a group whose offsets it has only read or committed. */
  readonly namedGroup: string | null;
  /** Null if it has never tried to join. Empty until it has an id. */
  readonly memberId: string | null;
  /** The operations that the broker denied and that the ACLs still do not allow. */
  readonly denials: readonly Denial[];
  /** The broker denied it access to the group, but the ACLs have changed since then. */
  readonly isAllowedNow: boolean;
  /** The topics that it failed to look up and that still do not exist. */
  readonly missingTopics: readonly string[];
  /** The topics that the same lookup did find. */
  readonly foundTopics: readonly string[];
  /** Whether it fetches with `read_committed`. */
  readonly isReadCommitted: boolean;
  /** Whether its fetches are throttled, or were a moment ago. */
  readonly isThrottled: boolean;
  readonly hasCommitted: boolean;
  /** It requested the committed offset of this partition, which its topic does not have. */
  readonly missingPartition: TopicPartition | null;
  /** The settings of the Fetch that the broker has not responded to yet. */
  readonly waitingFetch: { readonly minBytes: number; readonly maxWaitMs: number } | null;
  /** The last injected fault that affected it, unless that fault is over. */
  readonly fault: { readonly name: string; readonly api: string } | null;
  /** Whether a ShareFetch has given it records. */
  readonly hasAcquired: boolean;
  /** The latest statuses that the coordinator sent to a streams group member (KIP-1071). */
  readonly statuses: readonly { readonly code: number; readonly detail: string }[];
  readonly partitions: readonly PartitionTrace[];
}

/** An operation on a group or a topic that the ACLs did not allow. */
export interface Denial {
  readonly operation: 'read' | 'describe';
  readonly type: 'group' | 'topic';
  readonly name: string;
}

/** The offsets that a connection has looked up and fetched in one partition. */
export interface PartitionTrace extends TopicPartition {
  /** When a member first requested the committed offset, and whether there was none. */
  readonly offsetRequestedAgoMs: number | null;
  readonly hadNoOffset: boolean;
  /** The result of its first request for the latest offset. */
  readonly latest: Offset | null;
  /** The first offset that it got from OffsetFetch or ListOffsets. */
  readonly lookedUp: Offset | null;
  /** Null if it has not fetched the partition. */
  readonly fetch: FetchTrace | null;
}

/** How a connection has fetched one partition. */
export interface FetchTrace {
  /** Where and when it started to fetch. `first` restarts after a rewind or OFFSET_OUT_OF_RANGE. */
  readonly first: Offset;
  readonly firstAgoMs: number;
  /** The offset of its latest Fetch. */
  readonly offset: Offset;
  /** False if the connection has gone on to fetch only other partitions. */
  readonly isInLatestFetch: boolean;
  /** The time since it last fetched the partition. 0 while a Fetch waits for records. */
  readonly idleMs: number;
  /** Whether it has received any batch since `first`. */
  readonly hasReceived: boolean;
  /** It has received no record at or after this offset. */
  readonly receivedUpTo: Offset;
  /** The last offset from which it received records more than once. */
  readonly repeated: { readonly offset: Offset; readonly count: number } | null;
  /** The offset of its latest Fetch beyond the records that it had received, as after a seek. */
  readonly jumpedTo: Offset | null;
  /** The last offset for which it got OFFSET_OUT_OF_RANGE. */
  readonly outOfRangeOffset: Offset | null;
}
