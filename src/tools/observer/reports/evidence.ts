/**
 * The arguments and the result of the query `evidence`, which `explain` sends to learn what one
 * broker has rejected, and what was written and committed there. Times are ages in milliseconds, so
 * that reports from brokers with different clocks are comparable.
 */
import { toHostKey } from '../../../base/addresses';
import type { NodeId, Offset, TopicPartition } from '../../../base/ids';
import type { Rejection } from './client-activity';

/** The group and the topics to explain. */
export interface EvidenceQuery {
  /** Null asks about clients without a group, and about all groups if the caller may see all. */
  readonly group: string | null;
  /** An empty list matches the incidents of all topics. */
  readonly topics: readonly string[];
}

/**
 * What one broker knows. An incident is a failure, a departure, a rejection or an advertised
 * address. Each list of incidents has a limited number of entries from the last `RECENT_MS`, the
 * latest first. The result leaves out the topics and groups that the caller may not describe.
 */
export interface Evidence {
  /** The time from which all ages count, in milliseconds since 1970. */
  readonly nowMs: number;
  /** The errors about the group or the topics, and those about neither a group nor a topic. */
  readonly failures: readonly Failure[];
  readonly departures: readonly Departure[];
  /**
   * The rejected connections, without clients that have connected successfully since then. Empty
   * unless the caller may see the names of all topics and groups.
   */
  readonly rejections: readonly (Omit<Rejection, 'firstMs' | 'lastMs'> & Occurrences)[];
  readonly advertisedAddresses: readonly AdvertisedAddress[];
  /** The origins (see `formatOrigin`) from which a client got past bootstrapping. */
  readonly activeOrigins: readonly string[];
  /** The latest write to each topic of the query, and to a few other recently written topics. */
  readonly writes: readonly TopicWrite[];
  /** The groups that former members or open connections named. Empty if the query has a group. */
  readonly usedGroups: readonly string[];
  /** The group's commits. Only its coordinator knows them, so other brokers report null. */
  readonly commits: CommitReport | null;
}

/** Identifies a client across its connections. */
export interface ClientName {
  readonly clientId: string;
  readonly host: string;
  /** For example `User:alice`. */
  readonly principal: string;
}

/** How often an incident has occurred, and when. */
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
  /** The broker's message, or a member's reason for leaving. Null if it is absent or hidden. */
  detail: string | null;
}

/** A client received an error code. A producer with `acks=0` loses its connection instead. */
export interface Failure extends ClientName, Occurrences, Readonly<RecoveryState> {
  readonly api: string;
  /** Kafka's error code. */
  readonly code: number;
  /** Null if the error belongs to no topic. */
  readonly topic: string | null;
  /** Null if the request names no group. */
  readonly group: string | null;
  /** The `group.instance.id` in the request. Null unless the sender is a static member. */
  readonly instanceId: string | null;
}

/** A member has left its group. */
export interface Departure extends ClientName, Occurrences, Readonly<RecoveryState> {
  readonly group: string;
  /** Its `max.poll.interval.ms`. Null if that is unknown, or if it left too early to exceed it. */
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
  /** The topic whose leader the client looked up, or else null. */
  readonly topic: string | null;
  /** The group whose coordinator the client looked up, or else null. */
  readonly group: string | null;
}

/** When a topic last got records on this broker, and from which client. */
export interface TopicWrite {
  readonly topic: string;
  readonly lastAgoMs: number;
  readonly lastClientId: string;
}

/** The latest commit of a group, and who committed each partition of the query's topics. */
export interface CommitReport {
  /** Null if the broker has seen no commit, only requests for the committed offsets. */
  readonly lastAgoMs: number | null;
  readonly lastClientId: string;
  /** False for a tool, or a consumer that uses `assign()`. */
  readonly isByMember: boolean;
  readonly partitions: readonly PartitionCommit[];
}

/** Who committed the offset of one partition, and from where it started. */
export interface PartitionCommit extends TopicPartition {
  /** Who committed last. Empty for a client that is not a member. */
  readonly memberId: string;
  /** The offset before that member's first commit: -1 if there was none, null if it is unknown. */
  readonly previousOffset: Offset | null;
}

/** Returns the key for all connections from one client host to one listener. */
export function formatOrigin(source: { listener: string; clientHost: string }): string {
  return `${source.listener} ${toHostKey(source.clientHost)}`;
}

/** Whether a result of `formatOrigin` names this client host, on any listener. */
export function isOriginOfHost(origin: string, clientHost: string): boolean {
  return origin.endsWith(` ${toHostKey(clientHost)}`);
}
