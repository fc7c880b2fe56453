/**
 * Every request of a client to an embedded broker passes here: for the journal, for the lag of
 * groups, and for injected faults. All nodes of a cluster share one `Traffic`, across restarts.
 */
import { types } from 'node:util';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { ConsumerGroupHeartbeat } from '../../protocol/apis/consumer-group-heartbeat';
import type { DeleteGroups } from '../../protocol/apis/delete-groups';
import type { Fetch } from '../../protocol/apis/fetch';
import type { LeaveGroup } from '../../protocol/apis/leave-group';
import type { ListOffsets } from '../../protocol/apis/list-offsets';
import type { SyncGroup } from '../../protocol/apis/sync-group';
import { decodeResponse } from '../../protocol/codec/codec';
import { Reader } from '../../protocol/codec/reader';
import { decodeAssignment } from '../../protocol/consumer-protocol';
import { ApiError, Errors, errorName, MalformedFrameError } from '../../protocol/errors';
import { readResponseHeader } from '../../protocol/header';
import type { InFlightRequest } from '../../server/connection/in-flight-request';
import { handleRequest, type RequestInterceptor } from '../../server/dispatch';
import { EncodedResponse } from '../../server/forwarding/encoded-response';
import type { Services } from '../../server/services';
import type { Session } from '../../server/session';
import { ClientConnection } from './client-connection';
import { FirstFetches } from './first-fetches';
import { firstErrorCode, Journal, newEntry, type OpenEntry } from './journal';

/** The client ids with which brokers connect to each other, on the listener of clients. */
const BROKER_CLIENT_ID = /^broker-\d+-(fetcher|transaction)-/;

/** A request of a client, before its handler has run. */
export interface ClientRequest {
  readonly request: InFlightRequest;
  readonly services: Services;
  readonly connection: ClientConnection;
  readonly entry: OpenEntry;
}

const HANDLERS: RequestInterceptor = {
  handle: (request, services) => handleRequest(request.handler, request.body, request, services),
};

export class Traffic implements RequestInterceptor {
  readonly journal = new Journal();
  readonly firstFetches = new FirstFetches();
  /** The open connections on which a client has sent a request. */
  readonly connections = new Map<Session, ClientConnection>();
  /** Handles the requests of clients that no fault has stopped. */
  inner = HANDLERS;
  /** Set while there are faults. `run` handles the request as usual. */
  disturb: ((call: ClientRequest, run: (services: Services) => unknown) => unknown) | undefined;
  onReset: (() => void) | undefined;

  handle(request: InFlightRequest, services: Services): unknown {
    const connection = this.connections.get(request.session) ?? this.#add(request, services);
    if (connection === undefined) return HANDLERS.handle(request, services);
    const entry = newEntry(request, services);
    const call = { request, services, connection, entry };
    this.#onRequest(call);
    this.journal.add(entry);
    const result = this.#run(call);
    if (entry.api === 'Fetch' && (types.isPromise(result) || !isRefused(result))) {
      this.firstFetches.onFetch(connection, services.image());
    }
    if (!types.isPromise(result)) return this.#onResponse(call, result);
    return result.then(
      (response) => this.#onResponse(call, response),
      (error: unknown) => {
        if (error instanceof ApiError) entry.error = errorName(error.code);
        throw error;
      },
    );
  }

  /** Forgets the requests so far, and the faults. */
  reset(): void {
    this.onReset?.();
    this.journal.clear();
    this.firstFetches.clear();
  }

  /** A killed node does not report that its connections are closed. */
  onNodeEnded(nodeId: number): void {
    for (const connection of this.connections.values()) {
      if (connection.nodeId === nodeId) this.#remove(connection);
    }
  }

  #run(call: ClientRequest): unknown {
    const { request, services, entry } = call;
    if (this.disturb !== undefined) {
      return this.disturb(call, (changed) => this.inner.handle(request, changed));
    }
    const result = this.inner.handle(request, services);
    if (entry.api !== 'Fetch' || !types.isPromise(result)) return result;
    // A Fetch that already waits must not carry records past a new fault.
    return result.then((response) => this.disturb?.(call, () => response) ?? response);
  }

  /** Undefined if the request comes from another node. */
  #add(request: InFlightRequest, { nodeId }: Services): ClientConnection | undefined {
    const { session } = request;
    const clientId = request.clientId ?? '';
    if (session.listenerType !== 'broker' || BROKER_CLIENT_ID.test(clientId)) return undefined;
    const connection = new ClientConnection(session, clientId, nodeId);
    this.connections.set(session, connection);
    request.onClosed(() => this.#remove(connection));
    return connection;
  }

  #remove(connection: ClientConnection): void {
    connection.isClosed = true;
    this.connections.delete(connection.session);
  }

  #onRequest({ request: { body }, services, connection, entry }: ClientRequest): void {
    if (entry.api === 'Fetch') {
      const fetch = body as RequestOf<typeof Fetch>;
      connection.onFetch(fetch, services.image());
      if (fetch.sessionEpoch > 0) entry.topics = [...connection.fetchOffsets.keys()];
    } else if (entry.api === 'ListOffsets') {
      const [topic] = (body as RequestOf<typeof ListOffsets>).topics;
      connection.startsAtEnd = topic?.partitions[0]?.timestamp === -1n;
    } else if (entry.api === 'JoinGroup' || entry.api === 'Heartbeat') {
      connection.isMember = true;
    } else if (entry.api === 'LeaveGroup') {
      const leave = body as RequestOf<typeof LeaveGroup>;
      connection.isMember = false;
      for (const { memberId } of [leave, ...leave.members]) {
        this.firstFetches.onLeave(leave.groupId, memberId);
      }
    }
  }

  /** Returns `result`. */
  #onResponse({ request, services, connection, entry }: ClientRequest, result: unknown): unknown {
    const response = result instanceof EncodedResponse ? decoded(request, result) : result;
    const errorCode = firstErrorCode(response);
    if (errorCode !== Errors.NONE) entry.error = errorName(errorCode);
    if (entry.api === 'SyncGroup' && errorCode === Errors.NONE) {
      const { assignment } = response as ResponseDraft<typeof SyncGroup>;
      const topics = assignedPartitions(assignment).map(({ topic, partitions }) => ({
        topicId: services.image().topicByName(topic)?.id,
        partitions,
      }));
      const member = request.body as RequestOf<typeof SyncGroup>;
      this.firstFetches.onAssignment(member, connection, topics);
    } else if (entry.api === 'ConsumerGroupHeartbeat' && errorCode === Errors.NONE) {
      const sent = request.body as RequestOf<typeof ConsumerGroupHeartbeat>;
      const { assignment, memberId } = response as ResponseDraft<typeof ConsumerGroupHeartbeat>;
      const member = { groupId: sent.groupId, memberId: memberId ?? sent.memberId };
      if (sent.memberEpoch < 0) this.firstFetches.onLeave(member.groupId, member.memberId);
      else if (assignment) {
        this.firstFetches.onAssignment(member, connection, assignment.topicPartitions);
      }
    } else if (entry.api === 'DeleteGroups') {
      for (const group of (response as ResponseDraft<typeof DeleteGroups>).results) {
        if (group.errorCode === Errors.NONE) this.firstFetches.onGroupDeleted(group.groupId);
      }
    }
    return result;
  }
}

/** The offsets of such a Fetch may be from before a reset, so no lag must count from them. */
function isRefused(response: unknown): boolean {
  const { errorCode = Errors.NONE, responses } = response as ResponseDraft<typeof Fetch>;
  return (
    errorCode !== Errors.NONE ||
    responses.some(({ partitions }) =>
      partitions.some((one) => one.errorCode === Errors.OFFSET_OUT_OF_RANGE),
    )
  );
}

function decoded({ handler, apiVersion }: InFlightRequest, { bytes }: EncodedResponse): unknown {
  const reader = new Reader(bytes);
  readResponseHeader(reader, handler.api, apiVersion);
  return decodeResponse(handler.api, apiVersion, reader);
}

/** The assignment of a classic member. Empty if the group has its own format, like Connect. */
export function assignedPartitions(assignment: Uint8Array) {
  try {
    return decodeAssignment(assignment).assignedPartitions;
  } catch (error) {
    if (error instanceof MalformedFrameError) return [];
    throw error;
  }
}
