/**
 * The arguments and the result of the query `consumers`, which `explain` sends to learn what the
 * connections of consumers have done on one broker. Times are ages in milliseconds, so that reports
 * from brokers with different clocks are comparable.
 */
import type { Offset, TopicPartition } from '../../../base/ids';
import type { ClientName } from './evidence';

/** Client ids and member ids are truncated to this length, in queries and in results. */
export const MAX_TRACED_ID_LENGTH = 200;

/** Explanations leave out older incidents, and the clients that disconnected longer ago. */
export const RECENT_MS = 10 * 60_000;

/**
 * Selects connections by group and by client id. The result also has some connections that met an
 * ACL denial, a missing topic or an injected fault, whatever their group is.
 */
export interface TracesQuery {
  /** Selects the connections with this `requestedGroup`. Null selects none by group. */
  readonly group: string | null;
  /** Selects the connections with these client ids that have used one of the `topics`. */
  readonly clientIds: readonly string[];
  /** The topics whose partitions the traces list. An empty list means all topics. */
  readonly topics: readonly string[];
}

/** The selected connections of one broker, the most recently opened first. */
export interface TracesReport {
  /** The broker's time, in milliseconds since 1970. */
  readonly nowMs: number;
  readonly traces: readonly Trace[];
  /** False if connections or partitions did not fit. Then a missing fetch proves nothing. */
  readonly isComplete: boolean;
}

/**
 * What one connection has done. A consumer usually has several traces: most clients fetch on a
 * separate connection, and a Fetch names no group.
 */
export interface Trace extends ClientName {
  /** The time since its first request as a consumer. */
  readonly ageMs: number;
  /** Null while it is open. */
  readonly closedAgoMs: number | null;
  /**
   * The last group that the connection tried to join, or else named in a request. Null if there is
   * no such group.
   */
  readonly requestedGroup: string | null;
  /**
   * The same group, but null if the connection has used offsets or described groups without
   * joining, as tools and `assign()` do.
   */
  readonly consumerGroup: string | null;
  /** Null if the connection has never tried to join. Empty until the coordinator assigns an id. */
  readonly memberId: string | null;
  /** The first few operations that the broker denied and that the ACLs still do not allow. */
  readonly denials: readonly ConsumerDenial[];
  /** The broker denied it access to the group, but the ACLs have changed since then. */
  readonly isGroupDenialLifted: boolean;
  /** The topics that it failed to look up and that still do not exist. */
  readonly missingTopics: readonly string[];
  /** The topics that did resolve in the request that failed for the `missingTopics`. */
  readonly foundTopics: readonly string[];
  /** Whether it fetches with `read_committed`. */
  readonly isReadCommitted: boolean;
  /** Whether its fetches are throttled, or were a moment ago. */
  readonly isThrottled: boolean;
  /** Whether the connection has sent an OffsetCommit, successful or not. */
  readonly hasCommitted: boolean;
  /** A nonexistent partition whose committed offset the connection requested, or else null. */
  readonly missingPartition: TopicPartition | null;
  /** The settings of the Fetch that still waits for its response. Null if no Fetch waits. */
  readonly waitingFetch: { readonly minBytes: number; readonly maxWaitMs: number } | null;
  /** The last fault that a test injected into the connection. Null unless it is still active. */
  readonly fault: { readonly name: string; readonly api: string } | null;
  /** Whether a ShareFetch has given it records. */
  readonly hasAcquiredRecords: boolean;
  /**
   * The latest statuses that the coordinator sent to a streams group member (KIP-1071). Empty
   * unless the caller may see the names of all topics.
   */
  readonly streamsStatuses: readonly StreamsStatus[];
  readonly partitions: readonly PartitionTrace[];
}

/** A problem that the coordinator reports in a StreamsGroupHeartbeat, such as a missing topic. */
export interface StreamsStatus {
  readonly code: number;
  readonly detail: string;
}

/** An operation on a group or a topic that the ACLs did not allow. */
export interface ConsumerDenial {
  readonly operation: 'read' | 'describe';
  readonly type: 'group' | 'topic';
  readonly name: string;
}

/** The offsets that a connection has looked up and fetched in one partition. */
export interface PartitionTrace extends TopicPartition {
  /** The time since the first OffsetFetch as a member. Null if there was no such request. */
  readonly offsetRequestedAgoMs: number | null;
  /** Whether an OffsetFetch response said that the group has no committed offset. */
  readonly hadNoOffset: boolean;
  /** The result of the first ListOffsets for the end of the log. Null without such a request. */
  readonly listedEndOffset: Offset | null;
  /** The first offset that OffsetFetch or ListOffsets returned. Null if neither returned one. */
  readonly lookedUpOffset: Offset | null;
  /** Null if it has not fetched the partition. */
  readonly fetch: FetchTrace | null;
}

/** How a connection has fetched one partition. */
export interface FetchTrace {
  /** The offset of the first Fetch since the latest rewind or OFFSET_OUT_OF_RANGE. */
  readonly firstOffset: Offset;
  /** The time since the very first Fetch. A rewind does not reset it. */
  readonly firstFetchAgoMs: number;
  /** The offset of its latest Fetch. */
  readonly offset: Offset;
  /** False if the connection has gone on to fetch only other partitions. */
  readonly isInLatestFetch: boolean;
  /** The time since it last fetched the partition. 0 while a Fetch waits for records. */
  readonly idleMs: number;
  /** Whether it has received any batch since `firstOffset`. */
  readonly hasReceived: boolean;
  /** It has received no record at or after this offset. */
  readonly receivedUpTo: Offset;
  /** The last offset whose records arrived more than once, and how often. Null if none did. */
  readonly redelivery: { readonly offset: Offset; readonly count: number } | null;
  /**
   * Where a Fetch last jumped beyond the received records. Null if none did since `firstOffset`.
   */
  readonly seekOffset: Offset | null;
  /** The last offset that got OFFSET_OUT_OF_RANGE. Null if none did, or if it was negative. */
  readonly outOfRangeOffset: Offset | null;
}
