/**
 * The quotas of users and client ids. A client that exceeds one gets its response at once, with the
 * time that it has to wait, and the connection handles no further request before that (KIP-219).
 */
import { quotaEntityOfKey } from '../../metadata/image/access';
import type { MetadataDelta } from '../../metadata/image/delta';
import type { MetadataImage } from '../../metadata/image/image';
import type { Clock } from '../../platform/platform';
import type { AnyApi, RequestOf } from '../../protocol/api';
import { Fetch } from '../../protocol/apis/fetch';
import { Produce } from '../../protocol/apis/produce';
import { SaslAuthenticate } from '../../protocol/apis/sasl-authenticate';
import { SaslHandshake } from '../../protocol/apis/sasl-handshake';
import { WriteTxnMarkers } from '../../protocol/apis/write-txn-markers';
import type { Settings } from '../../settings/settings';
import type { RequestContext } from '../context';
import { ClientQuotaManager, type QuotaClient } from './client-quota-manager';
import { PartitionQuota } from './partition-quota';
import { type QuotaWindows, Rate, TokenBucket } from './rate';
import { Stopwatch } from './stopwatch';
import { throttleTimeOf, withThrottleTime } from './throttle-time';

const EXEMPT: ReadonlySet<number> = new Set([
  WriteTxnMarkers.key,
  SaslHandshake.key,
  SaslAuthenticate.key,
]);

/** A request whose response is about to be sent. */
export interface HandledRequest extends RequestContext {
  readonly handler: { readonly api: AnyApi };
  readonly body: unknown;
  /** Without the length in front of it. */
  readonly sizeInBytes: number;
  /** The connection handles no further request for this time. */
  throttle(throttleTimeMs: number): void;
}

export class ClientQuotas {
  readonly #produce: ClientQuotaManager;
  readonly #fetch: ClientQuotaManager;
  /** In percent of the time of the event loop. */
  readonly #request: ClientQuotaManager;
  readonly #partitions: ClientQuotaManager;
  readonly #byName: ReadonlyMap<string, ClientQuotaManager>;
  #isActive = false;

  constructor(
    private readonly clock: Pick<Clock, 'monotonicMs' | 'preciseMs'>,
    settings: Pick<Settings, 'get'>,
  ) {
    const windows: QuotaWindows = {
      count: settings.get('quota.window.num'),
      lengthMs: settings.get('quota.window.size.seconds') * 1000,
    };
    const controllerWindows: QuotaWindows = {
      count: settings.get('controller.quota.window.num'),
      lengthMs: settings.get('controller.quota.window.size.seconds') * 1000,
    };
    const newRate = (each: QuotaWindows) => new Rate(each);
    const newBucket = (each: QuotaWindows) => new TokenBucket(each);
    this.#produce = new ClientQuotaManager(clock, windows, newRate);
    this.#fetch = new ClientQuotaManager(clock, windows, newRate);
    this.#request = new ClientQuotaManager(clock, windows, newRate, windows.lengthMs);
    this.#partitions = new ClientQuotaManager(clock, controllerWindows, newBucket);
    this.#byName = new Map([
      ['producer_byte_rate', this.#produce],
      ['consumer_byte_rate', this.#fetch],
      ['request_percentage', this.#request],
      ['controller_mutation_rate', this.#partitions],
    ]);
  }

  /** Whether any client has a quota. */
  get isActive(): boolean {
    return this.#isActive;
  }

  onMetadataUpdate(image: MetadataImage, { quotas }: MetadataDelta): void {
    if (quotas.size === 0) return;
    for (const key of quotas) {
      const entity = quotaEntityOfKey(key);
      const nameOf = (type: string) => entity.find((part) => part.type === type)?.name;
      if (nameOf('ip') !== undefined) continue;
      const limits = image.quotasByEntity.get(key)?.limits;
      for (const [name, manager] of this.#byName) {
        manager.update(nameOf('user'), nameOf('client-id'), limits?.get(name));
      }
    }
    this.#isActive = [...this.#byName.values()].some((manager) => manager.isActive);
  }

  resetUsage(): void {
    for (const manager of this.#byName.values()) manager.resetUsage();
  }

  /** Measures the time that the broker spends on a request. */
  startStopwatch(): Stopwatch {
    return new Stopwatch(this.clock);
  }

  /** Counts a request. Returns the response to send, and pauses the client if necessary. */
  throttle(request: HandledRequest, response: unknown): unknown {
    const { api } = request.handler;
    if (isExempt(api, request)) return response;
    const throttleTimeMs = Math.max(
      throttleTimeOf(api, request.apiVersion, response),
      api.key === Fetch.key ? 0 : this.#throttleTimeMs(api, request),
    );
    if (throttleTimeMs === 0) return response;
    request.throttle(throttleTimeMs);
    return withThrottleTime(api, request.apiVersion, response, throttleTimeMs);
  }

  /**
   * Counts the response to a consumer's Fetch request. If the result is not 0, the response must
   * have this throttle time and no records, so its size does not count.
   */
  throttleFetch(context: RequestContext, responseBytes: number): number {
    const requestMs = this.#recordTime(context);
    const throttleTimeMs = Math.max(
      requestMs,
      this.#fetch.record(clientOf(context), responseBytes),
    );
    if (throttleTimeMs > 0) this.#fetch.add(clientOf(context), -responseBytes);
    return throttleTimeMs;
  }

  /**
   * Counts the records of a ShareFetch response, which are locked and so are always sent. Returns
   * how long the client has to wait.
   */
  recordShareFetch(context: RequestContext, recordBytes: number): number {
    return this.#fetch.record(clientOf(context), recordBytes);
  }

  /** A larger response to a Fetch request would certainly exceed the client's quota. */
  maxFetchBytes(context: RequestContext): number {
    return Math.floor(this.#fetch.maxValueInQuotaWindow(clientOf(context)));
  }

  /** The quota for the partitions that a request creates or deletes. */
  partitionQuota(
    api: AnyApi,
    context: Pick<RequestContext, 'apiVersion' | 'session' | 'clientId'>,
  ): PartitionQuota {
    return new PartitionQuota(api, context.apiVersion, clientOf(context), this.#partitions);
  }

  #throttleTimeMs(api: AnyApi, request: HandledRequest): number {
    if (api.key !== Produce.key) return this.#recordTime(request);
    const { acks } = request.body as RequestOf<typeof Produce>;
    const produceMs = this.#produce.record(clientOf(request), request.sizeInBytes);
    return acks === 0 ? produceMs : Math.max(produceMs, this.#recordTime(request));
  }

  #recordTime(context: RequestContext): number {
    const { stopwatch } = context;
    // The quotas are new: the time of this request was not measured.
    if (stopwatch === undefined) return 0;
    return this.#request.record(clientOf(context), stopwatch.elapsedMs / 10);
  }
}

const clientOf = ({
  session,
  clientId,
}: Pick<RequestContext, 'session' | 'clientId'>): QuotaClient => ({
  user: session.principal.name,
  clientId,
});

/** Requests between the nodes of a cluster and authentication do not count. */
function isExempt(api: AnyApi, { session }: RequestContext): boolean {
  // Each client id has a meter, so unauthenticated clients could fill the memory with them.
  if (session.authenticator?.hasAuthenticated === false) return true;
  if (session.listenerType === 'controller') return !api.isForwardable;
  return EXEMPT.has(api.key);
}
