/**
 * Which metrics clients push, and how often (KIP-714). Subscriptions are the `client-metrics`
 * resources in the metadata. ottla has no plug-ins that could receive the metrics. As in Kafka
 * without such a plug-in, the two APIs work, but ApiVersions does not report them.
 */
import { BoundedMap } from '../../base/bounded-map';
import { type Uuid, ZERO_UUID } from '../../base/ids';
import { inHashMapOrder, javaHash, tableSize } from '../../base/java-hash-map';
import { type Overrides, resourceOfKey } from '../../metadata/image/config-resources';
import type { MetadataDelta } from '../../metadata/image/delta';
import type { MetadataImage } from '../../metadata/image/image';
import type { Clock } from '../../platform/platform';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { GetTelemetrySubscriptions } from '../../protocol/apis/get-telemetry-subscriptions';
import type { PushTelemetry } from '../../protocol/apis/push-telemetry';
import { ApiError, type ErrorCode, Errors } from '../../protocol/errors';
import { type Pattern, PatternBudget } from '../../protocol/patterns';
import { crc32c } from '../../protocol/records/crc32c';
import { CLIENT_METRICS_SETTINGS } from '../../settings/client-metrics-settings';
import { isSettingProblem } from '../../settings/definition';
import type { RequestContext } from '../context';

const DEFAULT_INTERVAL_MS = Number(CLIENT_METRICS_SETTINGS.get('interval.ms')?.default);
/** A client expires after this time, or after three push intervals. */
const MIN_EXPIRY_MS = 60_000;
const MAX_CLIENTS = 16_384;
const ALL_METRICS = '*';
const RESERVED_IDS: readonly Uuid[] = [ZERO_UUID, 'AAAAAAAAAAAAAAAAAAAAAQ'];
/** Kafka's numbers: zstd, lz4, gzip and snappy, in the order in which clients should try them. */
const ACCEPTED_COMPRESSION_TYPES: readonly number[] = [4, 3, 1, 2];
const LAST_COMPRESSION_TYPE = 4;

export interface ClientMetricsOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly newId: () => Uuid;
  /** `telemetry.max.bytes` */
  readonly maxBytes: number;
}

interface Subscription {
  readonly metrics: readonly string[];
  readonly intervalMs: number;
  /** All of these must match. */
  readonly match: readonly Condition[];
}

interface Condition {
  readonly attribute: string;
  readonly source: string;
  /** Compiled when the first client needs it. */
  pattern?: Pattern;
}

/** A client's current subscription, and its requests since it got that. */
interface ClientInstance {
  /** The value of `#version` for which the subscription was computed. */
  readonly version: number;
  readonly subscriptionId: number;
  readonly metrics: readonly string[];
  readonly intervalMs: number;
  expiresMs: number;
  lastGetMs: number;
  lastPushMs: number;
  lastError: ErrorCode;
  isTerminating: boolean;
}

export class ClientMetricsManager {
  readonly #options: ClientMetricsOptions;
  readonly #subscriptions = new Map<string, Subscription>();
  /** Least recently used first. */
  readonly #clients = new BoundedMap<Uuid, ClientInstance>(MAX_CLIENTS);
  /** The last client instance of each connection. */
  readonly #idByConnection = new Map<number, Uuid>();
  /** Increases with each change of a subscription. */
  #version = 0;

  constructor(options: ClientMetricsOptions) {
    this.#options = options;
  }

  onMetadataUpdate(image: MetadataImage, { configs }: MetadataDelta): void {
    for (const key of configs) {
      const resource = resourceOfKey(key);
      if (resource.type !== 'clientMetrics') continue;
      const subscription = subscriptionOf(image.configOf(resource));
      if (subscription === undefined) this.#subscriptions.delete(resource.name);
      else this.#subscriptions.set(resource.name, subscription);
      this.#version += 1;
    }
  }

  subscriptionsFor(
    request: RequestOf<typeof GetTelemetrySubscriptions>,
    context: RequestContext,
  ): ResponseDraft<typeof GetTelemetrySubscriptions> {
    const { clock, newId, maxBytes } = this.#options;
    const isNew = request.clientInstanceId === ZERO_UUID;
    const clientInstanceId = isNew ? newId() : request.clientInstanceId;
    const client = this.#clientOf(clientInstanceId, context);
    const nowMs = clock.monotonicMs();
    const isInTime = nowMs - Math.max(client.lastGetMs, client.lastPushMs) >= client.intervalMs;
    if (isInTime) client.lastGetMs = nowMs;
    // After these errors, the client needs its subscription at once.
    const needsSubscription =
      client.lastError === Errors.UNKNOWN_SUBSCRIPTION_ID ||
      client.lastError === Errors.UNSUPPORTED_COMPRESSION_TYPE;
    if (!isInTime && !needsSubscription) throw new ApiError(Errors.THROTTLING_QUOTA_EXCEEDED);
    client.lastError = Errors.NONE;
    return {
      errorCode: Errors.NONE,
      clientInstanceId,
      subscriptionId: client.subscriptionId,
      acceptedCompressionTypes: ACCEPTED_COMPRESSION_TYPES,
      pushIntervalMs: client.intervalMs,
      telemetryMaxBytes: maxBytes,
      deltaTemporality: true,
      requestedMetrics: client.metrics,
    };
  }

  /** Checks the metrics that a client pushes. They are then discarded. */
  push(request: RequestOf<typeof PushTelemetry>, context: RequestContext): ErrorCode {
    const { clientInstanceId, terminating } = request;
    if (RESERVED_IDS.includes(clientInstanceId)) return Errors.INVALID_REQUEST;
    const client = this.#clientOf(clientInstanceId, context);
    client.lastError = this.#pushError(request, client);
    client.isTerminating = terminating;
    return client.lastError;
  }

  #pushError(request: RequestOf<typeof PushTelemetry>, client: ClientInstance): ErrorCode {
    const { clock, maxBytes } = this.#options;
    if (client.isTerminating) return Errors.INVALID_REQUEST;
    const nowMs = clock.monotonicMs();
    // The first push comes soon after the subscription, at a random time.
    const isInTime =
      client.lastGetMs > client.lastPushMs || nowMs - client.lastPushMs >= client.intervalMs;
    if (isInTime) client.lastPushMs = nowMs;
    else if (!request.terminating) return Errors.THROTTLING_QUOTA_EXCEEDED;
    if (request.subscriptionId !== client.subscriptionId) return Errors.UNKNOWN_SUBSCRIPTION_ID;
    const { compressionType } = request;
    if (compressionType < 0 || compressionType > LAST_COMPRESSION_TYPE) {
      return Errors.UNSUPPORTED_COMPRESSION_TYPE;
    }
    return request.metrics.length > maxBytes ? Errors.TELEMETRY_TOO_LARGE : Errors.NONE;
  }

  /** The client with this id. Computes its subscription if it is new or subscriptions changed. */
  #clientOf(id: Uuid, context: RequestContext): ClientInstance {
    const nowMs = this.#options.clock.monotonicMs();
    const known = this.#clients.get(id);
    const isCurrent =
      known !== undefined && known.version === this.#version && nowMs < known.expiresMs;
    const client = isCurrent ? known : this.#subscribe(id, context);
    this.#removeWhenClosed(id, context);
    client.expiresMs = nowMs + Math.max(MIN_EXPIRY_MS, 3 * client.intervalMs);
    this.#clients.setNewest(id, client);
    return client;
  }

  #removeWhenClosed(id: Uuid, context: RequestContext): void {
    const { connectionId } = context.session;
    const isKnown = this.#idByConnection.has(connectionId);
    this.#idByConnection.set(connectionId, id);
    if (isKnown) return;
    context.onClosed(() => {
      this.#clients.delete(this.#idByConnection.get(connectionId) ?? '');
      this.#idByConnection.delete(connectionId);
    });
  }

  #subscribe(id: Uuid, context: RequestContext): ClientInstance {
    const attributes = attributesOf(id, context);
    const budget = new PatternBudget();
    const matching = [...this.#subscriptions.values()].filter(({ match }) =>
      match.every((condition) =>
        isMet(condition, attributes.get(condition.attribute) ?? '', budget),
      ),
    );
    const requested = new Set(matching.flatMap(({ metrics }) => metrics));
    const metrics = requested.has(ALL_METRICS)
      ? [ALL_METRICS]
      : inHashMapOrder([...requested], javaHash, tableSize(requested.size, 16));
    const intervals = matching.map(({ intervalMs }) => intervalMs);
    const intervalMs = Math.min(DEFAULT_INTERVAL_MS, ...intervals);
    return {
      version: this.#version,
      subscriptionId: subscriptionIdOf(metrics, intervalMs, id),
      metrics,
      intervalMs,
      expiresMs: 0,
      lastGetMs: Number.NEGATIVE_INFINITY,
      lastPushMs: Number.NEGATIVE_INFINITY,
      lastError: Errors.NONE,
      isTerminating: false,
    };
  }
}

/**
 * False if the client's value is too long for the budget, or if Kafka's controller has accepted a
 * pattern that is not in RE2 syntax. The client then only sends fewer metrics.
 */
function isMet(condition: Condition, value: string, budget: PatternBudget): boolean {
  try {
    condition.pattern ??= budget.compile(condition.source);
    return budget.matches(condition.pattern, value);
  } catch (error) {
    if (error instanceof ApiError) return false;
    throw error;
  }
}

/** Undefined if the subscription was deleted. */
function subscriptionOf(overrides: Overrides): Subscription | undefined {
  const values = CLIENT_METRICS_SETTINGS.parse(overrides);
  if (overrides.size === 0 || isSettingProblem(values)) return undefined;
  return {
    metrics: values.get('metrics') as readonly string[],
    intervalMs: Number(values.get('interval.ms')),
    match: (values.get('match') as readonly string[]).map((condition) => {
      const [attribute = '', pattern = ''] = condition.split('=');
      return { attribute: attribute.trim(), source: pattern.trim() };
    }),
  };
}

const attributesOf = (
  id: Uuid,
  { clientId, session }: RequestContext,
): ReadonlyMap<string, string> =>
  new Map([
    ['client_instance_id', id],
    ['client_id', clientId ?? ''],
    ['client_software_name', session.clientSoftwareName],
    ['client_software_version', session.clientSoftwareVersion],
    ['client_source_address', session.clientHost],
    ['client_source_port', String(session.clientPort)],
  ]);

/** The same on every broker, so that a client can push to any of them. */
function subscriptionIdOf(metrics: readonly string[], intervalMs: number, id: Uuid): number {
  const bytes = Buffer.from(id, 'base64url');
  const hash =
    bytes.readInt32BE(0) ^ bytes.readInt32BE(4) ^ bytes.readInt32BE(8) ^ bytes.readInt32BE(12);
  return crc32c(Buffer.from(`[${metrics.join(', ')}]${intervalMs}`)) ^ hash;
}
