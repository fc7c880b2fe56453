/**
 * Queries about the internal state of an ottla broker, and their results. Both travel as JSON in a
 * tagged field of DescribeCluster, so they can contain no bigint and no Map.
 * See docs/decisions/last-rebalance-field.md.
 */
import type { Offset, TopicPartition } from '../../../base/ids';
import { sumBy } from '../../../base/sum';
import type { RebalanceTimeline } from '../../../protocol/rebalances';
import type { ClientsReport, ConnectionSummary, LoggedRequest } from './client-activity';
import type { TracesQuery, TracesReport } from './consumer-traces';
import type { Evidence, EvidenceQuery } from './evidence';

/** The most locks that one result of `recordLocks` lists. */
export const MAX_LOCKS = 2000;

/** The most positions that one `recordAges` query may have. Each costs a few small reads. */
export const MAX_AGE_POSITIONS = 100;

type NoArguments = Record<never, never>;

/** Each kind of query: its arguments, and the result from one broker. */
export interface Inspections {
  /** What the connections of consumers have requested and received. */
  consumers: { query: TracesQuery; result: TracesReport };
  /** The recent errors, writes and commits that concern a group or its topics. */
  evidence: { query: EvidenceQuery; result: Evidence };
  /** The recent rebalances of a group. Send it to the group's coordinator. */
  rebalances: { query: { readonly groupId: string }; result: RebalanceTimeline };
  /**
   * For each position, the age of the next batch of records below the high watermark: 0 if there is
   * none, null if it is unknown. Send it to the leader.
   */
  recordAges: {
    query: { readonly positions: readonly LogPosition[] };
    result: { readonly agesMs: readonly (number | null)[] };
  };
  /** The locks of a share group in the partitions that the broker leads, up to `MAX_LOCKS`. */
  recordLocks: {
    query: { readonly groupId: string };
    result: { readonly locks: readonly ShareLock[]; readonly archived: readonly ArchivedRecords[] };
  };
  /** The records and bytes that went into and out of each topic. */
  rates: { query: NoArguments; result: TrafficReport };
  /**
   * The broker's connections, ACL denials and rejected clients. Like `requests`, it needs ALTER on
   * the cluster, and starts the request log if that is not running yet.
   */
  clients: { query: NoArguments; result: ClientsReport };
  /** The connections and the latest requests of one client id. */
  requests: {
    /** `connectionId` limits the requests, but not the list of connections. */
    query: { readonly clientId: string; readonly connectionId?: number | undefined };
    result: {
      readonly connections: readonly ConnectionSummary[];
      readonly requests: readonly LoggedRequest[];
    };
  };
}

export type InspectionKind = keyof Inspections;
/** The JSON that a tool sends. */
export type Query<Kind extends InspectionKind> = { kind: Kind } & Inspections[Kind]['query'];
/** The JSON with which a broker responds. */
export type QueryResult<Kind extends InspectionKind> = Inspections[Kind]['result'];

export interface LogPosition extends TopicPartition {
  readonly offset: Offset;
}

/** Offsets that a member of a share group has acquired and not yet acknowledged. */
export interface ShareLock extends TopicPartition {
  readonly memberId: string;
  readonly firstOffset: Offset;
  /** The range includes this offset. */
  readonly lastOffset: Offset;
  readonly deliveryCount: number;
  /** The time until the lock expires. */
  readonly remainingMs: number;
  /** The time since the member acquired or last renewed the lock. */
  readonly heldMs: number;
  /** The group gets no new records from the partition until `firstOffset` is finished. */
  readonly isBlocking: boolean;
}

/** The records of a partition that were rejected or out of attempts while this broker led it. */
export interface ArchivedRecords extends TopicPartition {
  readonly count: number;
  /** The offset of the most recently archived record. */
  readonly lastOffset: Offset;
}

export const countLockedOffsets = (locks: readonly ShareLock[]): number =>
  sumBy(locks, ({ firstOffset, lastOffset }) => lastOffset - firstOffset + 1);

/** What one topic has received from producers and sent to consumers on this broker. */
export interface TopicTraffic {
  readonly topic: string;
  readonly messagesIn: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
}

/**
 * The result of `rates`. It has running totals, so the caller computes the rates from two results.
 * A restart or a reset sets the totals back to 0.
 */
export interface TrafficReport {
  /** Topics that nobody has used on this broker are missing. */
  readonly topics: readonly TopicTraffic[];
  /** The broker has more topics than a result may list. */
  readonly isTruncated: boolean;
}
