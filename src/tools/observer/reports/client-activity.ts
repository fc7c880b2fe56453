/**
 * The results of the queries `clients` and `requests`: a broker's connections, their latest
 * requests, and what the broker has refused. All times are milliseconds since 1970, by the broker's
 * clock. Clients choose most of these strings; one that was too long ends with `…`.
 */
import type { OPERATIONS, RESOURCES } from '../../../protocol/acl-codes';
import type { RejectionKind } from '../../../protocol/rejections';

/** How often an event has occurred, and when. The broker's logs update these fields in place. */
export interface Repetitions<Time extends number = number> {
  count: number;
  readonly firstMs: Time;
  lastMs: Time;
}

/** An operation that the ACLs did not allow. */
export interface Denial extends Readonly<Repetitions> {
  /** For example `User:alice`. */
  readonly principal: string;
  readonly host: string;
  readonly clientId: string;
  readonly operation: keyof typeof OPERATIONS;
  readonly resourceType: keyof typeof RESOURCES;
  /** The name of the resource. */
  readonly name: string;
  /** Whether the ACLs have changed since then, so that they now allow the operation. */
  readonly isAllowedNow: boolean;
  /** The Deny ACL that now forbids it. Null if no such ACL is known. */
  readonly deniedBy: {
    readonly name: string;
    readonly patternType: 'literal' | 'prefixed';
    readonly principal: string;
    readonly host: string;
    readonly operation: keyof typeof OPERATIONS;
  } | null;
}

/** A failed login, a failed TLS handshake, or a connection that the broker closed. */
export interface Rejection extends Readonly<Repetitions> {
  readonly kind: RejectionKind;
  readonly listener: string;
  readonly host: string;
  readonly clientId: string;
  /** Null unless the broker knows the user: any other name could be a misplaced password. */
  readonly user: string | null;
  readonly reason: string;
  /** What the user can do about the rejection. Null if the broker has no advice. */
  readonly fix: string | null;
}

/** Who is behind a connection, and the totals of its requests since `ClientsReport.sinceMs`. */
export interface ConnectionSummary {
  /** Unique while the node runs. */
  readonly connectionId: number;
  /** From its latest request. Empty if there is none. */
  readonly clientId: string;
  /** Name and version. Null if the client has not reported them. */
  readonly software: string | null;
  /** Null while the client has not logged in. */
  readonly principal: string | null;
  readonly host: string;
  readonly port: number;
  readonly listener: string;
  readonly openedMs: number;
  /** Null while the connection is open. */
  readonly closedMs: number | null;
  /** Null unless the broker closed it because of a problem. */
  readonly closeReason: string | null;
  /** Null if the log has seen no request of this connection. */
  readonly lastRequestMs: number | null;
  readonly requests: number;
  /** The requests that failed. See `LoggedRequest.isFailure`. */
  readonly errors: number;
  readonly requestBytes: number;
  readonly responseBytes: number;
  /** The number of batches that the client has appended. */
  readonly batches: number;
  /** The number of records in those batches. */
  readonly records: number;
  readonly batchesWithoutProducerId: number;
  /** The `acks` of its latest Produce request. Null if it has sent none. */
  readonly acks: number | null;
}

/**
 * A request, or several equivalent ones: heartbeats, empty fetches, or equal failures. Each
 * repetition overwrites the mutable fields, so the duration and the sizes are those of the latest
 * request.
 */
export interface LoggedRequest extends Repetitions {
  /** Unique on its node. */
  readonly id: number;
  /** Orders the requests of one node, also those of the same millisecond. */
  sequence: number;
  readonly connectionId: number;
  readonly api: string;
  readonly version: number;
  durationMs: number;
  requestBytes: number;
  responseBytes: number;
  /** Kafka's name for the first error code in the response. Null if the request succeeded. */
  readonly error: string | null;
  /** It has an error, and that is neither a normal step of the protocol nor a brief retry. */
  readonly isFailure: boolean;
  /** A heartbeat, or a Fetch request that got no records. */
  readonly isIdle: boolean;
  /** The first few topics. If the error belongs to a topic, only that one. */
  readonly topics: readonly string[];
  /** The number of topics beyond those first few. */
  readonly moreTopics: number;
  /** The first group in the request. Null if it names none. */
  readonly group: string | null;
}

/** The result of the query `clients`. */
export interface ClientsReport {
  /** When the broker started to log requests. */
  readonly sinceMs: number;
  /** The open connections, and the most recently closed ones. */
  readonly connections: readonly ConnectionSummary[];
  /** The number of connections beyond the limit of one report. */
  readonly omittedConnections: number;
  /** The latest denials, including those before `sinceMs`. */
  readonly denials: readonly Denial[];
  /** The latest rejections, including those before `sinceMs`. */
  readonly rejections: readonly Rejection[];
}
