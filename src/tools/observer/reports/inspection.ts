/**
 * Queries about the internal state of an ottla broker, and their results. Both travel as JSON in a
 * tagged field of DescribeCluster, so they can contain no bigint and no Map.
 * See docs/decisions/last-rebalance-field.md.
 */
import type { RebalanceTimeline } from '../../../protocol/rebalances';
import type { ClientsReport, ConnectionSummary, LoggedRequest } from './client-activity';
import type { Traces, TracesQuery } from './consumer-traces';
import type { Evidence, EvidenceQuery } from './evidence';

/** Each kind of query: its arguments, and the result from one broker. */
export interface Inspections {
  consumers: { query: TracesQuery; result: Traces };
  evidence: { query: EvidenceQuery; result: Evidence };
  /** Send it to the coordinator of the group. */
  rebalances: { query: { groupId: string }; result: RebalanceTimeline };
  /**
   * For each position, the age of the next batch of records below the high watermark: 0 if there is
   * none, null if it is unknown. Send it to the leader.
   */
  recordAges: {
    query: { positions: readonly { topic: string; partition: number; offset: number }[] };
    result: { agesMs: readonly (number | null)[] };
  };
  /** The locks of a share group in the partitions that the broker leads, up to a limit. */
  recordLocks: {
    query: { groupId: string };
    result: { readonly locks: readonly ShareLock[]; readonly archived: readonly ArchivedRecords[] };
  };
  rates: { query: object; result: TopicTotals };
  /** The first of these two enables the request log. Both need ALTER on the cluster. */
  clients: { query: object; result: ClientsReport };
  requests: {
    /** `connectionId` limits the requests, but not the list of connections. */
    query: { clientId: string; connectionId?: number | undefined };
    result: {
      readonly connections: readonly ConnectionSummary[];
      readonly requests: readonly LoggedRequest[];
    };
  };
}

/** Offsets that a member of a share group has acquired and not yet acknowledged. */
export interface ShareLock {
  readonly topic: string;
  readonly partition: number;
  readonly memberId: string;
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryCount: number;
  readonly remainingMs: number;
  /** The time since the member acquired or last renewed the lock. */
  readonly heldMs: number;
  /** The group gets no new records from the partition until `firstOffset` is finished. */
  readonly isBlocking: boolean;
}

/** The records of a partition that were rejected or out of attempts while this broker led it. */
export interface ArchivedRecords {
  readonly topic: string;
  readonly partition: number;
  readonly count: number;
  /** The most recently archived record. */
  readonly lastOffset: number;
}

/** The number of offsets in these locks. */
export const countLocked = (locks: readonly ShareLock[]): number =>
  locks.reduce((sum, { firstOffset, lastOffset }) => sum + lastOffset - firstOffset + 1, 0);

/** In one result of `recordLocks`. */
export const MAX_LOCKS = 2000;

/** For one query `recordAges`. Each costs a few small reads. */
export const MAX_AGE_POSITIONS = 100;

export type InspectionKind = keyof Inspections;
export type Query<Kind extends InspectionKind> = { kind: Kind } & Inspections[Kind]['query'];
export type QueryResult<Kind extends InspectionKind> = Inspections[Kind]['result'];

/** Rates are computed from two samples. A restart or a reset sets the totals back to 0. */
export interface TopicTotals {
  /** Topics that nobody has used on this broker are missing. */
  readonly topics: readonly {
    readonly topic: string;
    readonly messagesIn: number;
    readonly bytesIn: number;
    readonly bytesOut: number;
  }[];
  /** The broker has more topics than a result may list. */
  readonly isTruncated: boolean;
}
