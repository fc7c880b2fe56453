/** What clients do on this node. The server reports to it; metrics and the console read it. */

import type { MetadataDelta } from '../../metadata/image/delta';
import type { MetadataImage } from '../../metadata/image/image';
import type { Clock } from '../../platform/platform';
import { Errors } from '../../protocol/errors';
import { hasProducerId, recordCount } from '../../protocol/records/batch';
import { truncate } from '../../protocol/truncate';
import type { AclOperation, Resource } from '../../security/authorizer/operations';
import { formatPrincipal } from '../../security/principal';
import type { RequestContext } from '../../server/context';
import { Counters, RecentWrites } from '../../server/counters';
import { findErrors } from '../../server/response-errors';
import type { Refused, Session, SessionObserver } from '../../server/session';
import { Directions } from './advertised-address-log';
import { CommitHistory } from './commit-history';
import { ConsumerTraces } from './consumer-tracker';
import { Failures } from './failure-log';
import { type DeniedOperation, Incidents, type RefusedClient, shortened } from './incident-log';
import type { FinishedRequest, RequestLog } from './request-log';

/** Clients choose the name of their software, and each name becomes a series of a metric. */
const MAX_SOFTWARE_KINDS = 100;
const MAX_SOFTWARE_BYTES = 64;
/** One request can name a huge number of resources. To note them all would delay other clients. */
const MAX_DENIALS_PER_MS = 50;
const MAX_AUTO_CREATED = 1000;

export interface ConnectionCounts {
  /** Listeners without connections are missing. */
  readonly byListener: ReadonlyMap<string, number>;
  /** At most 100 kinds. The rest have the name and version `other`. */
  readonly bySoftware: readonly { name: string; version: string; count: number }[];
}

export class Activity implements SessionObserver {
  readonly counters: Counters;
  readonly consumers: ConsumerTraces;
  readonly failures: Failures;
  readonly commits: CommitHistory;
  readonly directions: Directions;
  readonly denials = new Incidents<DeniedOperation>();
  readonly refusals = new Incidents<RefusedClient>();
  /** The topics that were last created because a client asked for them. */
  readonly autoCreated = new Set<string>();
  readonly #sessions = new Set<Session>();
  /** For the console, which keeps notes of its own. */
  onReset: (() => void) | undefined;
  /** Undefined until `watch`. */
  #log: RequestLog | undefined;
  #lastDenialMs = 0;
  #denialsThisMs = 0;

  constructor(
    private readonly clock: Pick<Clock, 'monotonicMs' | 'wallMs'>,
    private readonly image: () => MetadataImage,
    private readonly createsTopics: () => boolean,
    nodeId: number,
  ) {
    this.failures = new Failures(image, this.#sessions);
    this.commits = new CommitHistory(image);
    this.directions = new Directions(nodeId, this.#sessions);
    this.counters = new Counters(image);
    this.consumers = new ConsumerTraces(clock, image, this.#sessions);
  }

  /** The open connections, also those of consoles. */
  get sessions(): ReadonlySet<Session> {
    return this.#sessions;
  }

  /** Counts the open connections now. */
  connectionCounts(): ConnectionCounts {
    const byListener = new Map<string, number>();
    const bySoftware = new Map<string, ConnectionCounts['bySoftware'][number]>();
    for (const session of this.#sessions) {
      const { listener, clientSoftwareName, clientSoftwareVersion, isConsole } = session;
      if (isConsole) continue;
      byListener.set(listener, (byListener.get(listener) ?? 0) + 1);
      let name = truncate(clientSoftwareName, MAX_SOFTWARE_BYTES);
      let version = truncate(clientSoftwareVersion, MAX_SOFTWARE_BYTES);
      if (bySoftware.size >= MAX_SOFTWARE_KINDS && !bySoftware.has(`${name} ${version}`)) {
        name = version = 'other';
      }
      const software = bySoftware.get(`${name} ${version}`) ?? { name, version, count: 0 };
      software.count += 1;
      bySoftware.set(`${name} ${version}`, software);
    }
    return { byListener, bySoftware: [...bySoftware.values()] };
  }

  /** From now on, keeps the latest requests of each connection. */
  watch(): RequestLog {
    if (this.#log !== undefined) return this.#log;
    const loaded: typeof import('./request-log') = require('./request-log');
    this.#log = new loaded.RequestLog(this.clock, this.image, this.createsTopics);
    for (const session of this.#sessions) this.#log.onOpened(session);
    return this.#log;
  }

  onOpened(session: Session): void {
    this.#sessions.add(session);
    this.#log?.onOpened(session);
  }

  onClosed(session: Session): void {
    this.#sessions.delete(session);
    this.consumers.onClosed(session);
    this.failures.onClosed(session);
    this.directions.onClosed(session);
    this.#log?.onClosed(session);
  }

  /**
   * `result` is what the handler has returned, and `sent` is what a quota has made of it. Both are
   * undefined for a request without a response.
   */
  onResponse(request: FinishedRequest, result: unknown, sent: unknown, sentBytes: number): void {
    if (request.session.isConsole) return;
    const { api } = request.handler;
    const nowMs = this.clock.monotonicMs();
    const counters = this.counters.ofApi(api);
    counters.add(nowMs - request.receivedAtMs);
    const error = findErrors(api, request.apiVersion, result, counters.errors);
    if (api.name !== 'Produce') this.consumers.onResponse(request, sent, nowMs);
    this.failures.onResponse(request, result, error, nowMs);
    if (error === undefined) this.commits.onSuccess(request, result, nowMs);
    if (request.session.isBootstrapping) this.directions.onResponse(request, result, nowMs);
    this.#log?.onResponse(request, result, sentBytes, nowMs, error);
  }

  onAutoCreation(topic: string): void {
    const [oldest = ''] = this.autoCreated.add(shortened(topic));
    if (this.autoCreated.size > MAX_AUTO_CREATED) this.autoCreated.delete(oldest);
  }

  onMetadataUpdate(delta: MetadataDelta): void {
    this.counters.onMetadataUpdate(delta);
    for (const { name } of delta.deletedTopics.values()) this.autoCreated.delete(name);
  }

  /** A partition has not accepted records. `isFailure`: see `failedProduceRequests`. */
  onProduceRejected(topic: string, isFailure: boolean): void {
    const counters = this.counters.ofTopic(topic);
    if (counters === undefined) return;
    counters.produceRequests += 1;
    if (isFailure) counters.failedProduceRequests += 1;
  }

  /** Also for the console and the test helpers: their records are in the topic like any others. */
  onAppended({ session, receivedAtMs }: RequestContext, topic: string, batch: Buffer): void {
    const count = recordCount(batch, 0);
    this.#log?.onAppended(session, count, hasProducerId(batch, 0));
    const counters = this.counters.ofTopic(topic);
    if (counters === undefined) return;
    counters.produceRequests += 1;
    counters.bytesIn += batch.length;
    counters.messagesIn += count;
    counters.writes ??= new RecentWrites();
    counters.writes.add(count, session.clientId, receivedAtMs);
    this.failures.onSuccess(session, 'Produce', topic);
  }

  /** A client, or a follower, gets `bytes` from one partition. */
  onFetched(topic: string, errorCode: number, bytes: number, isForFollower: boolean): void {
    if (errorCode === Errors.TOPIC_AUTHORIZATION_FAILED) return;
    const counters = this.counters.ofTopic(topic);
    if (counters === undefined) return;
    counters.fetchRequests += 1;
    if (isForFollower) counters.replicationBytesOut += bytes;
    else counters.bytesOut += bytes;
    if (errorCode === Errors.CORRUPT_MESSAGE || errorCode === Errors.UNKNOWN_SERVER_ERROR) {
      counters.failedFetchRequests += 1;
    }
  }

  onDenied(session: Session, operation: AclOperation, { type, name }: Resource): void {
    const nowMs = this.clock.wallMs();
    this.#denialsThisMs = nowMs === this.#lastDenialMs ? this.#denialsThisMs + 1 : 1;
    this.#lastDenialMs = nowMs;
    if (this.#denialsThisMs > MAX_DENIALS_PER_MS) return;
    const principal = shortened(formatPrincipal(session.principal));
    const client = { principal, host: session.clientHost, clientId: shortened(session.clientId) };
    const denied = { ...client, operation, resourceType: type, name: shortened(name) };
    this.denials.add(`${client.host} ${principal}`, denied, nowMs);
  }

  onRefused(session: Session, { kind, reason, user, fix }: Refused): void {
    const refused: RefusedClient = {
      kind,
      listener: session.listener,
      host: session.clientHost,
      clientId: shortened(session.clientId),
      user: user === undefined ? null : shortened(user),
      reason: shortened(reason),
      fix: fix === undefined ? null : shortened(fix),
    };
    this.refusals.add(`${refused.host} ${kind}`, refused, this.clock.wallMs());
    this.#log?.onRefused(session, refused.reason);
  }

  /** Forgets the past. The open connections stay, and so do the topics in `autoCreated`. */
  reset(): void {
    this.onReset?.();
    this.counters.reset();
    this.consumers.reset();
    this.failures.clear();
    this.commits.clear();
    this.directions.given.clear();
    this.denials.clear();
    this.refusals.clear();
    if (this.#log === undefined) return;
    this.#log = undefined;
    this.watch();
  }
}
