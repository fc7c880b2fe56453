/**
 * Intercepts every request that a client sends to a broker for tests. It records the request in the
 * journal, and passes it through a chain of stages, such as the injected faults, to its handler.
 */
import { types } from 'node:util';
import { BoundedMap } from '../../base/bounded-map';
import type { NodeId, Offset } from '../../base/ids';
import { invariant } from '../../base/invariant';
import type { RequestOf } from '../../protocol/api';
import type { Fetch } from '../../protocol/apis/fetch';
import type { ListOffsets } from '../../protocol/apis/list-offsets';
import type { ShareFetch } from '../../protocol/apis/share-fetch';
import { ApiError, errorName } from '../../protocol/errors';
import type { AppendOutcome, Partition } from '../../replication/partition/partition';
import type { InFlightRequest } from '../../server/connection/in-flight-request';
import { handleRequest, type RequestInterceptor } from '../../server/dispatch';
import { LeniencyWarnings } from '../../server/leniency-warnings';
import { findErrors } from '../../server/response-errors';
import type { AppendInterceptor, Services } from '../../server/services';
import type { Session } from '../../server/session';
import { type Coordinators, GroupReads } from '../../tools/observer/group-reads';
import { getObserver } from '../../tools/observer/observer';
import { resolveTopicName } from '../../tools/observer/request-names';
import type { Fault } from '../helpers/types';
import { ActiveConsumers } from './active-consumers';
import { ClientConnection, type ConnectionStatus } from './client-connection';
import { IdleRequests } from './idle-requests';
import { createEntry, Journal, type OpenEntry } from './journal';
import { SetupWrites } from './setup-writes';

/** The client ids with which brokers connect to each other, on the listener of clients. */
const BROKER_CLIENT_ID = /^broker-\d+-(fetcher-|transaction-|share-|offsets$)/;
const MAX_GROUPS = 10_000;

/** A request of a client, before its handler has run. */
export interface ClientRequest {
  readonly request: InFlightRequest;
  readonly services: Services;
  readonly connection: ClientConnection;
  /** The request's entry in the journal. */
  readonly entry: OpenEntry;
  readonly traffic: Traffic;
}

/** When and where a member of a group has sent a request. */
interface MemberRequest {
  /** The monotonic time of the request, which `advanceTime` does not affect. */
  readonly timeMs: number;
  readonly connection: Readonly<ConnectionStatus>;
}

interface PendingWrite {
  readonly topics: readonly string[];
  /** The node that handles the Produce request. A call of `produce()` has none. */
  readonly node?: NodeId;
}

/** An injected fault, as the web console shows it. */
export interface FaultStatus {
  readonly id: number;
  readonly fault: Fault;
  readonly hits: number;
  readonly isOver: boolean;
}

/** What `Traffic` needs from the test helpers. */
interface HelperHooks {
  readonly duplicates: AppendInterceptor;
  listFaults(): readonly FaultStatus[];
  reset(): void;
}

/**
 * The order in which a request passes through the stages:
 * - `outdated` redirects writes to the leaders that a reset has elected, which faults must know.
 * - `fault` applies injected faults. Of several such stages, only the newest runs.
 * - `check` observes and fails requests for `checkGuarantee()`.
 * - `redelivery` makes groups process records twice.
 * - `clients` tracks and adjusts the clients that keep running across a reset.
 * - `rejoin` forces members to join their groups again.
 * - `handler` lets the broker respond.
 */
const STAGE_ORDER = [
  'outdated',
  'fault',
  'check',
  'redelivery',
  'clients',
  'rejoin',
  'handler',
] as const;

/** A middleware that observes, changes, delays or answers requests. */
export interface Stage {
  readonly type: (typeof STAGE_ORDER)[number];
  /**
   * Returns the response, or a promise of it. `next` runs the remaining stages. They see the
   * `services` that are passed to `next`, or else those of `call`.
   */
  handle(call: ClientRequest, next: (services?: Services) => unknown): unknown;
}

/** Tracks what the clients of a cluster do. All nodes share one instance, across restarts. */
export class Traffic implements RequestInterceptor {
  readonly journal = new Journal();
  readonly setupWrites = new SetupWrites();
  readonly warnings = new LeniencyWarnings('stderr');
  readonly reads: GroupReads;
  readonly consumers: ActiveConsumers;

  readonly #connections = new Map<Session, ClientConnection>();
  readonly #writtenTopics = new Set<string>();
  readonly #producedTopics = new Set<string>();
  readonly #pendingWrites = new Set<PendingWrite>();
  readonly #lastMemberRequests = new BoundedMap<string, MemberRequest>(MAX_GROUPS);
  #topicsBeforeTest: ReadonlySet<string> = new Set();
  #endOffsetsBeforeTest: ReadonlyMap<string, Offset> = new Map();
  /** The helpers load on first use. Until then, there are no faults. */
  #helpers: HelperHooks | undefined;
  readonly #idleRequests = new IdleRequests();
  /** Replaced on each change, because requests in flight still use the old list. */
  #stages: readonly Stage[] = [
    { type: 'handler', handle: ({ request, services }) => this.reads.handle(request, services) },
  ];

  constructor(readonly coordinators: Coordinators) {
    this.reads = new GroupReads(coordinators);
    this.consumers = new ActiveConsumers(this.#connections, this.reads);
  }

  /** The open connections on which a client has sent a request. */
  get connections(): ReadonlyMap<Session, ClientConnection> {
    return this.#connections;
  }

  /** The topics to which clients have sent records in this test, even if the write failed. */
  get writtenTopics(): ReadonlySet<string> {
    return this.#writtenTopics;
  }

  /** The topics to which `produce()` has sent records in this test. */
  get producedTopics(): ReadonlySet<string> {
    return this.#producedTopics;
  }

  /** The calls of `produce()` and the Produce requests that have not finished. */
  get pendingWrites(): ReadonlySet<PendingWrite> {
    return this.#pendingWrites;
  }

  /** By group id, the latest join, heartbeat or the like of the newest `MAX_GROUPS` groups. */
  get lastMemberRequests(): ReadonlyMap<string, MemberRequest> {
    return this.#lastMemberRequests;
  }

  /**
   * The topics at the last `startTest()`, except those that an earlier reset could not delete.
   * A reset does not change this set.
   */
  get topicsBeforeTest(): ReadonlySet<string> {
    return this.#topicsBeforeTest;
  }

  /** By `toPartitionName`, where the partitions ended at the last `startTest()`. */
  get endOffsetsBeforeTest(): ReadonlyMap<string, Offset> {
    return this.#endOffsetsBeforeTest;
  }

  attachHelpers(helpers: HelperHooks): void {
    this.#helpers = helpers;
  }

  /** Resets only the helpers, which removes their faults and holds. */
  resetHelpers(): void {
    this.#helpers?.reset();
  }

  listFaults(): readonly FaultStatus[] {
    return this.#helpers?.listFaults() ?? [];
  }

  /** Lets the fault `duplicate` append the batch. On undefined, the caller must append it. */
  append(partition: Partition, batch: Buffer, isAllAcks: boolean): AppendOutcome | undefined {
    return this.#helpers?.duplicates.append(partition, batch, isAllAcks);
  }

  /** Returns how often each record of the batch will be written. */
  countCopies(topic: string, batch: Buffer): number {
    return this.#helpers?.duplicates.countCopies(topic, batch) ?? 1;
  }

  /** Adds a stage, which runs before the others of its type. No stage is in the chain twice. */
  addStage(stage: Stage): void {
    this.removeStage(stage);
    this.#stages = [stage, ...this.#stages].sort(
      (a, b) => STAGE_ORDER.indexOf(a.type) - STAGE_ORDER.indexOf(b.type),
    );
  }

  removeStage(stage: Stage): void {
    this.#stages = this.#stages.filter((other) => other !== stage);
  }

  /** Returns the response to a request, or a promise of it. Requests of nodes skip the stages. */
  handle(request: InFlightRequest, services: Services): unknown {
    let connection = this.#connections.get(request.session);
    if (connection === undefined) {
      if (isFromNode(request)) {
        return handleRequest(request.handler, request.body, request, services);
      }
      connection = this.#addConnection(request, services);
    }

    const entry = createEntry(request, services);
    const call = { request, services, connection, entry, traffic: this };
    this.#onRequest(call);

    const result = this.#runStages(call);
    if (!types.isPromise(result)) return this.#onResponse(call, result);
    return result.then(
      (response) => this.#onResponse(call, response),
      (error: unknown) => {
        if (error instanceof ApiError) entry.error = errorName(error.code);
        throw error;
      },
    );
  }

  addProducedTopic(topic: string): void {
    this.#producedTopics.add(topic);
  }

  /** Counts the write as pending until `onWriteEnded` gets the same object, or its node ends. */
  onWriteStarted(write: PendingWrite): void {
    this.#pendingWrites.add(write);
  }

  onWriteEnded(write: PendingWrite): void {
    this.#pendingWrites.delete(write);
  }

  onMemberRequest(groupId: string, request: MemberRequest): void {
    this.#lastMemberRequests.set(groupId, request);
  }

  onGroupDeleted(groupId: string): void {
    this.#lastMemberRequests.delete(groupId);
  }

  setStateBeforeTest(topics: ReadonlySet<string>, endOffsets: ReadonlyMap<string, Offset>): void {
    this.#topicsBeforeTest = topics;
    this.#endOffsetsBeforeTest = endOffsets;
  }

  /** Forgets what the previous test has written, and the groups whose consumers it has closed. */
  onNextTest(): void {
    this.#writtenTopics.clear();
    this.#producedTopics.clear();

    // A `MemberRequest` identifies its connection only by the status object.
    const consumersByStatus = new Map(
      Array.from(this.#connections.values(), ({ status, consumer }) => [status, consumer]),
    );
    // Many tests have their own consumers. The next test must not wait for those to come back.
    for (const [groupId, { connection: status }] of this.#lastMemberRequests) {
      const memberId = consumersByStatus.get(status)?.membership.memberId;
      const isMember = memberId && this.coordinators.mayHaveMember(groupId, memberId);
      if (!isMember) this.#lastMemberRequests.delete(groupId);
    }
  }

  /** Removes the faults, and forgets the requests and writes of earlier tests. */
  reset(): void {
    this.resetHelpers();
    this.onNextTest();
    this.#endOffsetsBeforeTest = new Map();
    this.journal.clear();
    this.#idleRequests.reset();
    this.setupWrites.onResetOrRestore();
  }

  /** Forgets the writes and connections of a node, because a killed node reports no closes. */
  onNodeEnded(nodeId: NodeId): void {
    for (const write of this.#pendingWrites) {
      if (write.node === nodeId) this.#pendingWrites.delete(write);
    }
    for (const connection of this.#connections.values()) {
      if (connection.nodeId === nodeId) {
        connection.consumerTracker.onClosed(connection.session);
        this.#removeConnection(connection);
      } else {
        this.#dropWritesTo(nodeId, connection);
      }
    }
  }

  /** A write that waits for an ended leader loses its connection, as if it had been sent there. */
  #dropWritesTo(nodeId: NodeId, connection: ClientConnection): void {
    for (const { request, entry } of connection.redirectedWrites) {
      if (!entry.leaderIds?.includes(nodeId)) continue;
      this.consumers.onDropped(connection);
      request.resetConnection();
    }
  }

  #runStages(call: ClientRequest): unknown {
    const stages = this.#stages;
    const result = this.#runStage(call, stages, 0);
    const isWaitingFetch = call.entry.api === 'Fetch' && types.isPromise(result);
    if (!isWaitingFetch || stages.some(({ type }) => type === 'fault')) return result;

    // A fault that is injected while a Fetch waits must apply to its response.
    return result.then((response) => {
      const faults = this.#stages.find(({ type }) => type === 'fault');
      return faults === undefined ? response : faults.handle(call, () => response);
    });
  }

  #runStage(call: ClientRequest, stages: readonly Stage[], index: number): unknown {
    const stage = stages[index];
    invariant(stage !== undefined, 'the chain ends with the handler, which calls no next stage');
    return stage.handle(call, (services) => {
      const nextCall = services === undefined ? call : { ...call, services };
      if (stage.type !== 'fault') return this.#runStage(nextCall, stages, index + 1);
      // A held request must also pass through the stages that were added while it waited.
      const remainingStages = this.#stages.filter(({ type }) => type !== 'fault');
      return this.#runStage(nextCall, remainingStages, 0);
    });
  }

  #addConnection(request: InFlightRequest, services: Services): ClientConnection {
    const { session } = request;
    const clientId = request.clientId ?? '';
    const { consumers } = getObserver(services);
    const connection = new ClientConnection(session, clientId, services.nodeId, consumers);
    this.#connections.set(session, connection);
    request.onClosed(() => this.#removeConnection(connection));
    return connection;
  }

  #removeConnection({ session, status }: ClientConnection): void {
    this.#connections.delete(session);
    status.isOpen = false;
  }

  #onRequest(call: ClientRequest): void {
    const { request, services, connection, entry } = call;
    if (entry.api === 'ShareFetch') {
      connection.onShareFetch(request.body as RequestOf<typeof ShareFetch>, services.image());
    }
    addSessionTopics(call);
    this.consumers.onRequest(connection);
    this.journal.add(entry);
    if (entry.api === 'Produce') {
      for (const topic of entry.topics) {
        this.#writtenTopics.add(topic);
        this.setupWrites.onWritten(topic);
      }
    } else if (entry.api === 'ListOffsets') {
      this.setupWrites.onListOffsets(request.body as RequestOf<typeof ListOffsets>);
    }
  }

  /** Completes the entry in the journal, and returns the response unchanged. */
  #onResponse({ request, entry }: ClientRequest, response: unknown): unknown {
    const error = findErrors(request.handler.api, request.apiVersion, response);
    if (error !== undefined) {
      entry.error = errorName(error.code);
    } else if (entry.fault === null) {
      // A request that a fault has hit is never idle, so that the journal keeps it.
      if (this.#idleRequests.isIdle(request, response)) this.journal.markIdle(entry);
      this.#idleRequests.onSuccess(request);
    }
    return response;
  }
}

/** Whether the request arrives on a controller's listener, or has the client id of a broker. */
function isFromNode({ session, clientId }: InFlightRequest): boolean {
  return session.listenerType !== 'broker' || BROKER_CLIENT_ID.test(clientId ?? '');
}

/**
 * Lists all topics of a fetch session in the journal entry. The request itself names only the
 * partitions that have changed (KIP-227, KIP-932).
 */
function addSessionTopics({ request, services, connection, entry }: ClientRequest): void {
  if (entry.api === 'Fetch' && (request.body as RequestOf<typeof Fetch>).sessionEpoch > 0) {
    const topics = Array.from(
      connection.consumer?.listFetchedPartitions() ?? [],
      ({ topic }) => topic,
    );
    entry.topics = [...new Set(topics)];
  } else if (entry.api === 'ShareFetch') {
    const image = services.image();
    const topics = connection.listSharePartitions(image).map((id) => resolveTopicName(id, image));
    entry.topics = [...new Set([...entry.topics, ...topics])];
  }
}
