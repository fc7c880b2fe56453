/**
 * The query `evidence`: what one broker has rejected, and what was written and committed. As
 * in `consumer-traces.ts`, times are ages in milliseconds.
 */
import type { NodeId, Offset, TopicPartition } from '../../../base/ids';
import type { Rejection } from './client-activity';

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
  /** Clients that have connected successfully since then are left out. */
  readonly rejections: readonly (Omit<Rejection, 'firstMs' | 'lastMs'> & Occurrences)[];
  readonly advertisedAddresses: readonly AdvertisedAddress[];
  /** Each is `LISTENER host`: a client from there got past bootstrapping. */
  readonly activeOrigins: readonly string[];
  /** For the topics of the query, and for a few others with the most recent writes. */
  readonly writes: readonly Writes[];
  /** For a query without a group: those that former members or open connections have named. */
  readonly usedGroups: readonly string[];
  /** Only the coordinator of the group has them. */
  readonly commits: Commits | null;
}

export interface ClientName {
  readonly clientId: string;
  readonly host: string;
  /** For example `User:alice`. */
  readonly principal: string;
}

export interface Occurrences {
  readonly count: number;
  readonly firstAgoMs: number;
  readonly lastAgoMs: number;
}

/** The state of the connection on which an incident last occurred. */
export interface RecoveryState {
  isOpen: boolean;
  /** A later request to the same API succeeded. After a departure: the member rejoined. */
  hasRecovered: boolean;
  /** How often the incident recurred after a recovery. */
  recurrences: number;
  /** The broker's message, or the reason that a member gave for leaving. */
  detail: string | null;
}

/** A client received an error code. A producer with `acks=0` loses its connection instead. */
export interface Failure extends ClientName, Occurrences, RecoveryState {
  readonly api: string;
  readonly code: number;
  readonly topic: string | null;
  readonly group: string | null;
  /** The `group.instance.id` in the request. */
  readonly instanceId: string | null;
}

/** A member has left its group. */
export interface Departure extends ClientName, Occurrences, RecoveryState {
  readonly group: string;
  /** Its `max.poll.interval.ms`, if it had been a member for at least that long. */
  readonly pollIntervalMs: number | null;
}

/** The address of a broker, as it was given to a bootstrapping client. */
export interface AdvertisedAddress extends ClientName, Occurrences {
  readonly listener: string;
  readonly nodeId: NodeId;
  readonly address: string;
  /** The broker's own end of the client's connection. Null if `nodeId` is another broker. */
  readonly localAddress: string | null;
  /** A connection of this client is open and still bootstrapping. */
  readonly isOpen: boolean;
  /** What it looked up. Both are null if it requested only the list of brokers. */
  readonly topic: string | null;
  readonly group: string | null;
}

export interface Writes {
  readonly topic: string;
  readonly lastAgoMs: number;
  readonly lastClientId: string;
}

export interface Commits {
  readonly lastAgoMs: number | null;
  readonly lastClientId: string;
  /** False for a tool, or a consumer that uses `assign()`. */
  readonly isByMember: boolean;
  readonly partitions: readonly PartitionCommit[];
}

export interface PartitionCommit extends TopicPartition {
  /** Who committed last. Empty for a client that is not a member. */
  readonly memberId: string;
  /** The offset before that member's first commit: -1 if there was none, null if it is unknown. */
  readonly previousOffset: Offset | null;
}
