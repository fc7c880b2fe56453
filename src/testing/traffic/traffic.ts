/**
 * Every request of a client to an embedded broker passes here: for the journal, for what groups
 * read, and for injected faults. All nodes of a cluster share one `Traffic`, across restarts.
 */
import { types } from 'node:util';
import type { RequestOf } from '../../protocol/api';
import type { Fetch } from '../../protocol/apis/fetch';
import type { ShareFetch } from '../../protocol/apis/share-fetch';
import { ApiError, errorName } from '../../protocol/errors';
import type { InFlightRequest } from '../../server/connection/in-flight-request';
import { handleRequest, type RequestInterceptor } from '../../server/dispatch';
import { RemovedVersionWarnings } from '../../server/removed-versions';
import { findErrors } from '../../server/response-errors';
import type { Services } from '../../server/services';
import type { Session } from '../../server/session';
import { type Coordinators, GroupReads } from '../../tools/observer/group-reads';
import { topicName } from '../../tools/observer/request-names';
import { Readers } from './active-consumers';
import { ClientConnection } from './client-connection';
import { Journal, newEntry, type OpenEntry } from './journal';

/** The client ids with which brokers connect to each other, on the listener of clients. */
const BROKER_CLIENT_ID = /^broker-\d+-(fetcher|transaction|share)-/;

/** A request of a client, before its handler has run. */
export interface ClientRequest {
  readonly request: InFlightRequest;
  readonly services: Services;
  readonly connection: ClientConnection;
  readonly entry: OpenEntry;
  readonly traffic: Traffic;
}

/** Watches or changes a request that no fault has stopped. `next` handles it as usual. */
export interface Stage {
  handle(call: ClientRequest, next: () => unknown): unknown;
}

/** Lets the broker handle the request as usual. */
export const runHandler = ({ request, services, traffic }: ClientRequest): unknown =>
  traffic.reads.handle(request, services);

export class Traffic implements RequestInterceptor {
  readonly journal = new Journal();
  readonly removedVersions = new RemovedVersionWarnings('stderr');
  readonly reads: GroupReads;
  /** The open connections on which a client has sent a request. */
  readonly connections = new Map<Session, ClientConnection>();
  readonly readers: Readers;
  /** The topics to which clients have sent records in this test. A failed write may have some. */
  readonly writtenTopics = new Set<string>();
  /** The topics that existed at the last `startTest()`. A reset does not change this. */
  topicsBeforeTest: ReadonlySet<string> = new Set();
  /** By `partitionName`, where the partitions ended at the last `startTest()`. */
  endsBeforeTest: ReadonlyMap<string, number> = new Map();
  /** Handles each request that no fault has stopped. `embed` sets it to `LiveClients.handle`. */
  inner: (call: ClientRequest) => unknown = runHandler;
  /** A request passes these in their order, before `inner`. Only `delivery/` adds some. */
  stages: readonly Stage[] = [];
  /** For the console. */
  currentFaults: () => readonly object[] = () => [];
  /** Set while there are faults. `run` handles the request as usual. */
  disturb: ((call: ClientRequest, run: (services: Services) => unknown) => unknown) | undefined;
  onReset: (() => void) | undefined;

  constructor(readonly coordinators: Coordinators) {
    this.reads = new GroupReads(coordinators);
    this.readers = new Readers(this.connections, this.reads);
  }

  handle(request: InFlightRequest, services: Services): unknown {
    const connection = this.connections.get(request.session) ?? this.#add(request, services);
    if (connection === undefined)
      return handleRequest(request.handler, request.body, request, services);
    const entry = newEntry(request, services);
    const call = { request, services, connection, entry, traffic: this };
    this.#onRequest(call);
    this.readers.onRequest(connection);
    this.journal.add(entry);
    if (entry.api === 'Produce') for (const name of entry.topics) this.writtenTopics.add(name);
    const result = this.#run(call);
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
    this.writtenTopics.clear();
    this.endsBeforeTest = new Map();
    this.journal.clear();
  }

  /** A killed node does not report that its connections are closed. */
  onNodeEnded(nodeId: number): void {
    for (const connection of this.connections.values()) {
      if (connection.nodeId !== nodeId) continue;
      connection.traces.onClosed(connection.session);
      this.connections.delete(connection.session);
    }
  }

  #run(call: ClientRequest): unknown {
    if (this.disturb !== undefined) {
      return this.disturb(call, (services) => this.#pass({ ...call, services }, this.stages));
    }
    const result = this.#pass(call, this.stages);
    if (call.entry.api !== 'Fetch' || !types.isPromise(result)) return result;
    // A Fetch that already waits must not carry records past a new fault.
    return result.then((response) => this.disturb?.(call, () => response) ?? response);
  }

  #pass(call: ClientRequest, stages: readonly Stage[]): unknown {
    const first = stages[0];
    if (first === undefined) return this.inner(call);
    return first.handle(call, () => this.#pass(call, stages.slice(1)));
  }

  /** Undefined if the request comes from another node. */
  #add(request: InFlightRequest, { nodeId, activity }: Services): ClientConnection | undefined {
    const { session } = request;
    const clientId = request.clientId ?? '';
    if (session.listenerType !== 'broker' || BROKER_CLIENT_ID.test(clientId)) return undefined;
    const connection = new ClientConnection(session, clientId, nodeId, activity.consumers);
    this.connections.set(session, connection);
    request.onClosed(() => this.connections.delete(session));
    return connection;
  }

  /** A request in a session names only the partitions that have changed (KIP-227, KIP-932). */
  #onRequest({ request: { body }, services, connection, entry }: ClientRequest): void {
    if (entry.api === 'Fetch' && (body as RequestOf<typeof Fetch>).sessionEpoch > 0) {
      entry.topics = [...new Set(Array.from(connection.notes?.fetching() ?? [], ([name]) => name))];
    } else if (entry.api === 'ShareFetch') {
      const image = services.image();
      connection.onShareFetch(body as RequestOf<typeof ShareFetch>, image);
      const inSession = connection.sharePartitions(image).map((id) => topicName(id, image));
      entry.topics = [...new Set([...entry.topics, ...inSession])];
    }
  }

  /** Returns `result`. */
  #onResponse({ request, entry }: ClientRequest, result: unknown): unknown {
    const error = findErrors(request.handler.api, request.apiVersion, result);
    if (error !== undefined) entry.error = errorName(error.code);
    return result;
  }
}
