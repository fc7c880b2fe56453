/**
 * Records what clients do on one node, for `explain`, the console and the test helpers. The broker
 * calls the observer for every connection and request, and the observer passes each event on to the
 * logs and trackers in this directory. The handlers in `queries/` read them.
 *
 * The request log, the commit history and the queries load on first use, to keep start-up fast.
 */

import { BoundedMap } from '../../base/bounded-map';
import { invariant } from '../../base/invariant';
import type { MonotonicMs, WallMs } from '../../base/times';
import type { ObservedNode } from '../../broker/node';
import type { ResponseDraft } from '../../protocol/api';
import type { DeleteGroups } from '../../protocol/apis/delete-groups';
import { hasProducerId, recordCount } from '../../protocol/records/batch';
import type { AclOperation, Resource } from '../../security/authorizer/operations';
import type { ClientObserver, ObservedRequest } from '../../server/client-observer';
import type { RequestContext } from '../../server/context';
import type { FirstError } from '../../server/response-errors';
import type { ClientRejection, Session } from '../../server/session';
import { AdvertisedAddressLog } from './advertised-address-log';
import type { CommitHistory } from './commit-history';
import { ConsumerTracker } from './consumer-tracker';
import { FailureLog } from './failure-log';
import {
  type DeniedOperation,
  IncidentLog,
  IncidentRateLimit,
  type RejectedClient,
  shorten,
  toClientName,
} from './incident-log';
import type { LastWrite } from './queries/query';
import type { RequestLog } from './request-log';

/** One request can name 50,000 resources. Recording every denial would delay other clients. */
const MAX_DENIALS_PER_REQUEST = 100;
/** The limit for all connections together. */
const MAX_DENIALS_PER_MS = 50;
const MAX_AUTO_CREATED_TOPICS = 1000;
const MAX_DELETED_TOPICS = 1000;

// This runs for every response, and comparisons are cheaper than a lookup in a Set.
const isCommittedOffsetApi = (api: string): boolean =>
  api === 'OffsetCommit' || api === 'TxnOffsetCommit' || api === 'OffsetFetch';

/** Creates the observer of a node. Pass this function to `startNode`. */
export const createObserver = (node: ObservedNode): ClientObserver => new Observer(node);

/** Returns the observer of a node, or of its services. The node must use `createObserver`. */
export function getObserver({ observer }: { observer: ClientObserver | undefined }): Observer {
  invariant(observer !== undefined, 'the node was started with createObserver');
  // `instanceof` would fail if a test runner has loaded this file again (`jest.resetModules()`).
  return observer as Observer;
}

/** Owns all that one node knows about its clients. `ClientObserver` documents the events. */
export class Observer implements ClientObserver {
  /** The open connections, including those of consoles, and when each opened. */
  readonly sessions = new Map<Session, WallMs>();
  readonly consumers: ConsumerTracker;
  readonly failures: FailureLog;
  readonly addresses: AdvertisedAddressLog;
  readonly denials = new IncidentLog<DeniedOperation, WallMs>();
  readonly rejections = new IncidentLog<RejectedClient, WallMs>();
  /** The latest write to each topic, by topic name. */
  readonly writes = new Map<string, LastWrite>();
  /** The topics that were most recently auto-created, with the id of the client that asked. */
  readonly autoCreatedTopics = new BoundedMap<string, string>(MAX_AUTO_CREATED_TOPICS);
  /** The topics that were most recently deleted. They may exist again. */
  readonly deletedTopics = new BoundedMap<string, true>(MAX_DELETED_TOPICS);
  /** Whether this instance of the node has ever accepted a connection. */
  hasSeenConnection = false;
  /** Undefined until a client first commits or fetches offsets. */
  commits: CommitHistory | undefined;
  /** `reset` calls this, so that the console can clear its own history. */
  onReset: (() => void) | undefined;
  /** Undefined until `enableRequestLog`. */
  #requestLog: RequestLog | undefined;
  /**
   * The number of denials in the current request of each session. It is undefined until the first
   * denial, which saves a lookup for each request.
   */
  #denialCounts: WeakMap<Session, number> | undefined;
  readonly #denialRateLimit = new IncidentRateLimit(MAX_DENIALS_PER_MS);

  constructor(private readonly node: ObservedNode) {
    const getImage = () => node.metadata.image;
    this.consumers = new ConsumerTracker(node.clock, getImage, this.sessions);
    this.failures = new FailureLog(getImage, this.sessions);
    this.addresses = new AdvertisedAddressLog(node.settings.nodeId, this.sessions);

    node.metadata.subscribe((_image, { deletedTopics }) => {
      for (const { name } of deletedTopics.values()) {
        this.writes.delete(name);
        this.autoCreatedTopics.delete(name);
        this.deletedTopics.setNewest(name, true);
      }
    });
  }

  /** Returns the log of each connection's latest requests. The first call starts the logging. */
  enableRequestLog(): RequestLog {
    if (this.#requestLog !== undefined) return this.#requestLog;

    const { clock, metadata, settings } = this.node;
    const lazyModule: typeof import('./request-log') = require('./request-log');
    const canAutoCreateTopics = () => settings.get('auto.create.topics.enable');
    this.#requestLog = new lazyModule.RequestLog(clock, () => metadata.image, canAutoCreateTopics);
    for (const [session, openedMs] of this.sessions) this.#requestLog.onOpened(session, openedMs);
    return this.#requestLog;
  }

  onOpened(session: Session): void {
    this.hasSeenConnection = true;
    const openedMs = this.node.clock.wallMs();
    this.sessions.set(session, openedMs);
    this.#requestLog?.onOpened(session, openedMs);
  }

  onClosed(session: Session): void {
    this.sessions.delete(session);
    this.consumers.onClosed(session);
    this.failures.onClosed(session);
    this.addresses.onClosed(session);
    this.#requestLog?.onClosed(session);
  }

  onRequest(request: ObservedRequest): void {
    const { session } = request;
    this.#denialCounts?.delete(session);
    if (!session.isConsole) this.consumers.onRequest(request);
  }

  onResponse(
    request: ObservedRequest,
    result: unknown,
    sent: unknown,
    sentBytes: number,
    error: FirstError | undefined,
    nowMs: MonotonicMs,
  ): void {
    const { name } = request.handler.api;
    // Produce says nothing about consumers, so the hottest path skips the tracker's lookup.
    if (name !== 'Produce') this.consumers.onResponse(request, sent, nowMs);
    this.failures.onResponse(request, result, error, nowMs);
    if (error === undefined && isCommittedOffsetApi(name)) {
      this.commits ??= this.#createCommitHistory();
      this.commits.onSuccess(request, result, nowMs);
    }
    if (name === 'DeleteGroups' && result !== undefined) {
      this.commits?.onGroupsDeleted(result as ResponseDraft<typeof DeleteGroups>);
    }
    if (request.session.isBootstrapping) this.addresses.onResponse(request, result, nowMs);
    this.#requestLog?.onResponse(request, result, sentBytes, nowMs, error);
  }

  /** Records a write, even one by the console or a test helper, and the producer's recovery. */
  onAppended({ session, receivedAtMs }: RequestContext, topic: string, batch: Buffer): void {
    this.#requestLog?.onAppended(session, recordCount(batch, 0), hasProducerId(batch, 0));

    let lastWrite = this.writes.get(topic);
    if (lastWrite === undefined) {
      // Nothing would remove the entry of a topic that is already deleted.
      if (this.node.metadata.image.topicByName(topic) === undefined) return;
      lastWrite = { lastMs: receivedAtMs, lastClientId: session.clientId };
      this.writes.set(topic, lastWrite);
    }
    // This client appended last, but its request may have waited, and the time must not go back.
    if (receivedAtMs > lastWrite.lastMs) lastWrite.lastMs = receivedAtMs;
    lastWrite.lastClientId = session.clientId;
    this.failures.onSuccess(session, 'Produce', topic);
  }

  onInvalidBatch(session: Session, errorCode: number, reason: string): void {
    this.failures.onInvalidBatch(session, errorCode, reason);
  }

  onUnacknowledgedFailure(session: Session, topic: string, code: number): void {
    this.failures.add(session, { api: 'Produce', code, topic }, this.node.clock.monotonicMs());
  }

  onAutoCreation({ clientId }: Session, topics: readonly string[]): void {
    for (const topic of topics) this.autoCreatedTopics.set(topic, shorten(clientId));
  }

  /** Records a denial, unless it exceeds the limit per request or per millisecond. */
  onDenied(session: Session, operation: AclOperation, { type, name }: Resource): void {
    this.#denialCounts ??= new WeakMap();
    const count = this.#denialCounts.get(session) ?? 0;
    if (count === MAX_DENIALS_PER_REQUEST) return;
    this.#denialCounts.set(session, count + 1);

    const nowMs = this.node.clock.wallMs();
    const isWithinLimit = this.#denialRateLimit.tryAcquire(nowMs);
    if (!isWithinLimit) return;

    const denial = { ...toClientName(session), operation, resourceType: type, name: shorten(name) };
    this.denials.add(`${denial.host} ${denial.principal}`, denial, nowMs);
  }

  onRejected(session: Session, { kind, reason, user, fix }: ClientRejection): void {
    const rejection: RejectedClient = {
      kind,
      listener: session.listener,
      host: session.clientHost,
      clientId: shorten(session.clientId),
      user: user === undefined ? null : shorten(user),
      reason: shorten(reason),
      fix: fix === undefined ? null : shorten(fix),
    };
    this.rejections.add(`${rejection.host} ${kind}`, rejection, this.node.clock.wallMs());
    this.#requestLog?.onRejected(session, rejection.reason);
  }

  inspect(query: Uint8Array, session: Session): Promise<Uint8Array | null> {
    const { runQuery }: typeof import('./queries/run-query') = require('./queries/run-query');
    return runQuery(query, { session, services: this.node.services(), observer: this });
  }

  /** Clears the history. Keeps the open connections, and the auto-created and deleted topics. */
  reset(): void {
    this.onReset?.();
    this.writes.clear();
    this.consumers.reset();
    this.failures.clear();
    this.commits = undefined;
    this.addresses.entries.clear();
    this.denials.clear();
    this.rejections.clear();

    // A running request log is replaced by an empty one.
    if (this.#requestLog !== undefined) {
      this.#requestLog = undefined;
      this.enableRequestLog();
    }
  }

  #createCommitHistory(): CommitHistory {
    const lazyModule: typeof import('./commit-history') = require('./commit-history');
    return new lazyModule.CommitHistory(() => this.node.metadata.image);
  }
}
