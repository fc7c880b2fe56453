/**
 * The inside query `evidence`: what one broker has refused, and what was written and committed. As
 * in `consumer-traces.ts`, times are ages in milliseconds.
 */
import type { NodeId, Offset, TopicPartition } from '../../../base/ids';
import type { Refusal } from './client-activity';

export interface EvidenceQuery {
  readonly group: string | null;
  readonly topics: readonly string[];
}

/** The lists start with the latest entry, and cover at most the last ten minutes. */
export interface Evidence {
  /** The time from which all ages count, in milliseconds since 1970. */
  readonly nowMs: number;
  /** Those about the group or the topics, and those about neither a group nor a topic. */
  readonly failures: readonly Failure[];
  readonly departures: readonly Departure[];
  /** Clients that have got in since then are left out. */
  readonly refusals: readonly (Omit<Refusal, 'firstMs' | 'lastMs'> & Repeats)[];
  readonly directions: readonly Direction[];
  /** Each is `LISTENER host`: a client from there has done more than look for brokers. */
  readonly arrivals: readonly string[];
  /** For the topics of the query, and for the few others that were written to last. */
  readonly writes: readonly Writes[];
  /** The topics of the query that exist because a client has asked for them. */
  readonly autoCreated: readonly string[];
  /** Only the coordinator of the group has them. */
  readonly commits: Commits | null;
}

export interface ClientName {
  readonly clientId: string;
  readonly host: string;
  /** For example `User:alice`. */
  readonly principal: string;
}

export interface Repeats {
  readonly count: number;
  readonly firstAgoMs: number;
  readonly lastAgoMs: number;
}

/** What has become of the connection on which something happened last. */
export interface Sequel {
  isOpen: boolean;
  /** A later request of the same kind has succeeded. After a departure, it has joined again. */
  hasRecovered: boolean;
  /** How often it has happened again after a recovery. */
  relapses: number;
  /** The broker's message, or the reason that a member gave for leaving. */
  detail: string | null;
}

/** A client has got an error code. A producer with `acks=0` has lost its connection instead. */
export interface Failure extends ClientName, Repeats, Sequel {
  readonly api: string;
  readonly code: number;
  readonly topic: string | null;
  readonly group: string | null;
  /** The `group.instance.id` in the request. */
  readonly instanceId: string | null;
}

/** A member has left its group. */
export interface Departure extends ClientName, Repeats, Sequel {
  readonly group: string;
  /** Its `max.poll.interval.ms`, if it had been a member for at least that long. */
  readonly pollIntervalMs: number | null;
}

/** A client that was looking for brokers has been told where one is. */
export interface Direction extends ClientName, Repeats {
  readonly listener: string;
  readonly nodeId: NodeId;
  readonly address: string;
  /** The broker's own end of the client's connection. Null if `nodeId` is another broker. */
  readonly reached: string | null;
  /** A connection of this client is open, and has still only looked for brokers. */
  readonly isOpen: boolean;
  /** What it has asked about. Both are null if it has asked only for the brokers. */
  readonly topic: string | null;
  readonly group: string | null;
}

export interface Writes {
  readonly topic: string;
  readonly lastAgoMs: number;
  readonly lastClientId: string;
  /** Whether a connected consumer fetches it. Only set for the topics outside the query. */
  readonly isFetched: boolean;
  /** The records of each second, starting with the current one. */
  readonly perSecond: readonly number[];
}

export interface Commits {
  readonly lastAgoMs: number | null;
  readonly lastClientId: string;
  /** False for a tool, or a consumer that uses `assign()`. */
  readonly isByMember: boolean;
  /** The recent commits that moved the group forward, at most one for each second, oldest first. */
  readonly steps: readonly { readonly agoMs: number; readonly total: number }[];
  readonly partitions: readonly PartitionCommit[];
}

export interface PartitionCommit extends TopicPartition {
  /** When the offset last changed. Null if this broker has not seen that. */
  readonly changedAgoMs: number | null;
  /** Who committed last. Empty for a client that is no member. */
  readonly memberId: string;
  /** The offset before that member's first commit: -1 if there was none, null if it is unknown. */
  readonly inherited: Offset | null;
}
