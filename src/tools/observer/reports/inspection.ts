/**
 * Questions about the inside of an ottla broker, and their answers. Both travel as JSON in a tagged
 * field of DescribeCluster, so they can contain no bigint and no Map.
 * See docs/decisions/last-rebalance-field.md.
 */
import type { RebalanceTimeline } from '../../../protocol/rebalances';
import type { ClientsAnswer, ConnectionSummary, LoggedRequest } from './client-activity';
import type { Traces, TracesQuery } from './consumer-traces';
import type { Evidence, EvidenceQuery } from './evidence';

/** Each kind of query: its arguments, and the answer of one broker. */
export interface Inspections {
  consumers: { query: TracesQuery; answer: Traces };
  evidence: { query: EvidenceQuery; answer: Evidence };
  /** Ask the coordinator of the group. */
  rebalances: { query: { groupId: string }; answer: RebalanceTimeline };
  /**
   * For each position, the age of the next batch of records below the high watermark: 0 if there is
   * none, null if it is unknown. Ask the leader.
   */
  recordAges: {
    query: { positions: readonly { topic: string; partition: number; offset: number }[] };
    answer: { agesMs: readonly (number | null)[] };
  };
  /** The locks of a share group in the partitions that the broker leads, up to a limit. */
  recordLocks: {
    query: { groupId: string };
    answer: { readonly locks: readonly ShareLock[]; readonly givenUp: readonly GivenUp[] };
  };
  rates: { query: object; answer: TopicTotals };
  /** The first of these two makes the broker keep requests. Both need ALTER on the cluster. */
  clients: { query: object; answer: ClientsAnswer };
  requests: {
    /** `connectionId` limits the requests, but not the list of connections. */
    query: { clientId: string; connectionId?: number | undefined };
    answer: {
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
export interface GivenUp {
  readonly topic: string;
  readonly partition: number;
  readonly count: number;
  /** The record that the group has given up most recently. */
  readonly lastOffset: number;
}

/** The number of offsets in these locks. */
export const lockedIn = (locks: readonly ShareLock[]): number =>
  locks.reduce((sum, { firstOffset, lastOffset }) => sum + lastOffset - firstOffset + 1, 0);

/** In one answer to `recordLocks`. */
export const MAX_LOCKS = 2000;

/** For one query `recordAges`. Each costs a few small reads. */
export const MAX_AGE_POSITIONS = 100;

export type InspectionKind = keyof Inspections;
export type Query<Kind extends InspectionKind> = { kind: Kind } & Inspections[Kind]['query'];
export type Answer<Kind extends InspectionKind> = Inspections[Kind]['answer'];

/** Two of these give rates. The totals start at 0 again when the broker restarts or is reset. */
export interface TopicTotals {
  /** Topics that nobody has used on this broker are missing. */
  readonly topics: readonly {
    readonly topic: string;
    readonly messagesIn: number;
    readonly bytesIn: number;
    readonly bytesOut: number;
  }[];
  /** The broker has more topics than an answer may list. */
  readonly isTruncated: boolean;
}
