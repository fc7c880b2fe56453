/**
 * Every request of a client to an embedded broker passes here: for the journal, for what groups
 * read, and for injected faults. All nodes of a cluster share one `Traffic`, across restarts.
 */
import { types } from 'node:util';
import { BoundedMap } from '../../base/bounded-map';
import type { RequestOf } from '../../protocol/api';
import type { Fetch } from '../../protocol/apis/fetch';
import type { ShareFetch } from '../../protocol/apis/share-fetch';
import { ApiError, errorName } from '../../protocol/errors';
import type { InFlightRequest } from '../../server/connection/in-flight-request';
import { handleRequest, type RequestInterceptor } from '../../server/dispatch';
import { RemovedVersionWarnings } from '../../server/removed-versions';
import { findErrors } from '../../server/response-errors';
import type { AppendInterceptor, Services } from '../../server/services';
import type { Session } from '../../server/session';
import { type Coordinators, GroupReads } from '../../tools/observer/group-reads';
import { observerOf } from '../../tools/observer/observer';
import { topicName } from '../../tools/observer/request-names';
import { ActiveConsumers } from './active-consumers';
import { ClientConnection, type ConnectionStatus } from './client-connection';
import { IdleRequests } from './idle-requests';
import { Journal, newEntry, type OpenEntry } from './journal';

/** The client ids with which brokers connect to each other, on the listener of clients. */
const BROKER_CLIENT_ID = /^broker-\d+-(fetcher|transaction|share)-/;
const MAX_GROUPS = 10_000;

/** A request of a client, before its handler has run. */
export interface ClientRequest {
  readonly request: InFlightRequest;
  readonly services: Services;
  readonly connection: ClientConnection;
  readonly entry: OpenEntry;
  readonly traffic: Traffic;
}

interface MemberRequest {
  readonly timeMs: number;
  readonly connection: Readonly<ConnectionStatus>;
}

/** The order in which a request passes through the stages. */
const STAGE_ORDER = ['fault', 'check', 'redelivery', 'clients', 'rejoin', 'handler'] as const;

/** Observes or changes requests. */
export interface Stage {
  readonly type: (typeof STAGE_ORDER)[number];
  /** `next` runs the remaining stages, with other services if it is given any. */
  handle(call: ClientRequest, next: (services?: Services) => unknown): unknown;
}

export class Traffic implements RequestInterceptor {
  readonly journal = new Journal();
  readonly removedVersions = new RemovedVersionWarnings('stderr');
  readonly reads: GroupReads;
  /** The open connections on which a client has sent a request. */
  readonly connections = new Map<Session, ClientConnection>();
  readonly consumers: ActiveConsumers;
  /** The topics to which clients have sent records in this test. A failed write may have some. */
  readonly writtenTopics = new Set<string>();
  /** The topics to which `produce()` has written in this test. */
  readonly producedTopics = new Set<string>();
  /** The calls of `produce()` and the Produce requests that have not finished. */
  readonly pendingWrites = new Set<{
    readonly topics: readonly string[];
    readonly node?: number;
  }>();
  /** By group id, the latest request of a member. `advanceTime` does not affect its time. */
  readonly lastMemberRequests = new BoundedMap<string, MemberRequest>(MAX_GROUPS);
  /** The topics at the last `startTest()`, except leftovers. A reset does not change this. */
  topicsBeforeTest: ReadonlySet<string> = new Set();
  /** By `partitionName`, where the partitions ended at the last `startTest()`. */
  endsBeforeTest: ReadonlyMap<string, number> = new Map();
  /** For the console. */
  currentFaults: () => readonly object[] = () => [];
  /** For the fault `duplicate`. */
  append: AppendInterceptor['append'] = () => undefined;
  countCopies: AppendInterceptor['countCopies'] = () => 1;
  onReset: (() => void) | undefined;
  readonly #idleRequests = new IdleRequests();
  /** Replaced on each change, because requests in flight still use the old list. */
  #stages: readonly Stage[] = [
    { type: 'handler', handle: ({ request, services }) => this.reads.handle(request, services) },
  ];

  constructor(readonly coordinators: Coordinators) {
    this.reads = new GroupReads(coordinators);
    this.consumers = new ActiveConsumers(this.connections, this.reads);
  }

  /** Among stages of the same type, the newest runs first. Adding a stage twice has no effect. */
  addStage(stage: Stage): void {
    const rank = ({ type }: Stage) => STAGE_ORDER.indexOf(type);
    this.#stages = [...new Set([stage, ...this.#stages])].sort((a, b) => rank(a) - rank(b));
  }

  removeStage(stage: Stage): void {
    this.#stages = this.#stages.filter((other) => other !== stage);
  }

  handle(request: InFlightRequest, services: Services): unknown {
    const connection = this.connections.get(request.session) ?? this.#add(request, services);
    if (connection === undefined)
      return handleRequest(request.handler, request.body, request, services);
    const entry = newEntry(request, services);
    const call = { request, services, connection, entry, traffic: this };
    this.#onRequest(call);
    this.consumers.onRequest(connection);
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

  onNextTest(): void {
    this.writtenTopics.clear();
    this.producedTopics.clear();
    const consumers = new Map(
      Array.from(this.connections.values(), ({ status, consumer }) => [status, consumer]),
    );
    // Many tests have their own consumers. The next test must not wait for those to come back.
    for (const [groupId, { connection }] of this.lastMemberRequests) {
      const memberId = consumers.get(connection)?.membership.memberId;
      const isMember = memberId && this.coordinators.mayHaveMember(groupId, memberId);
      if (!isMember) this.lastMemberRequests.delete(groupId);
    }
  }

  /** Clears the journal and the faults. */
  reset(): void {
    this.onReset?.();
    this.onNextTest();
    this.endsBeforeTest = new Map();
    this.journal.clear();
    this.#idleRequests.reset();
  }

  /** A killed node does not report that its connections are closed. */
  onNodeEnded(nodeId: number): void {
    for (const write of this.pendingWrites) {
      if (write.node === nodeId) this.pendingWrites.delete(write);
    }
    for (const connection of this.connections.values()) {
      if (connection.nodeId !== nodeId) continue;
      connection.traces.onClosed(connection.session);
      this.#remove(connection);
    }
  }

  #run(call: ClientRequest): unknown {
    const stages = this.#stages;
    const result = this.#runStage(call, stages, 0);
    if (call.entry.api !== 'Fetch' || stages[0]?.type === 'fault' || !types.isPromise(result)) {
      return result;
    }
    // A fault that is injected while a Fetch waits must apply to its response.
    return result.then((response) => {
      const [first] = this.#stages;
      return first?.type === 'fault' ? first.handle(call, () => response) : response;
    });
  }

  #runStage(call: ClientRequest, stages: readonly Stage[], index: number): unknown {
    const stage = stages[index] as Stage;
    return stage.handle(call, (services) => {
      const next = services === undefined ? call : { ...call, services };
      if (stage.type !== 'fault') return this.#runStage(next, stages, index + 1);
      // A held request must also pass through the stages that were added while it waited.
      const rest = this.#stages.filter(({ type }) => type !== 'fault');
      return this.#runStage(next, rest, 0);
    });
  }

  /** Undefined if the request comes from another node. */
  #add(request: InFlightRequest, services: Services): ClientConnection | undefined {
    const { session } = request;
    const clientId = request.clientId ?? '';
    if (session.listenerType !== 'broker' || BROKER_CLIENT_ID.test(clientId)) return undefined;
    const { consumers } = observerOf(services);
    const connection = new ClientConnection(session, clientId, services.nodeId, consumers);
    this.connections.set(session, connection);
    request.onClosed(() => this.#remove(connection));
    return connection;
  }

  #remove({ session, status }: ClientConnection): void {
    this.connections.delete(session);
    status.isOpen = false;
  }

  /** A request in a session names only the partitions that have changed (KIP-227, KIP-932). */
  #onRequest({ request: { body }, services, connection, entry }: ClientRequest): void {
    if (entry.api === 'Fetch' && (body as RequestOf<typeof Fetch>).sessionEpoch > 0) {
      entry.topics = [
        ...new Set(Array.from(connection.consumer?.fetching() ?? [], ([name]) => name)),
      ];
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
    else if (entry.fault === null && this.#idleRequests.isIdle(request, result)) {
      this.journal.markIdle(entry);
    }
    return result;
  }
}
