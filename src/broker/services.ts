/** Creates the `Services` that request handlers use. */
import { invariant } from '../base/invariant';
import { SUPPORTED_FEATURES } from '../metadata/features';
import type { Platform } from '../platform/platform';
import type { ApiListener } from '../protocol/api';
import { apiByKey } from '../protocol/apis';
import type { Authorizer } from '../security/authorizer/authorizer';
import type { RequestInterceptor } from '../server/dispatch';
import { ForwardedRequestHandler } from '../server/forwarding/forwarded-requests';
import { LeniencyWarnings } from '../server/leniency-warnings';
import type { ClientQuotas } from '../server/quotas/client-quotas';
import type { Registry } from '../server/registry';
import type { ApiVersionRange, BrokerHeartbeats, Services } from '../server/services';
import type { Settings } from '../settings/settings';
import type { BrokerRole } from './broker-role';
import type { ControllerClient } from './connections/controller-client';
import type { MetadataQuorum } from './metadata-quorum';

export interface ServicesContext {
  readonly platform: Platform;
  readonly settings: Settings;
  readonly registry: Registry;
  readonly authorizer: Authorizer | undefined;
  readonly counters: Services['counters'];
  readonly observer: Services['observer'];
  readonly interceptor: RequestInterceptor | undefined;
  readonly unsentBytes: Services['unsentBytes'];
  readonly listeners: Services['listeners'];
  readonly clusterId: string;
  readonly quorum: MetadataQuorum;
  readonly quotas: ClientQuotas;
  readonly controller: ControllerClient;
  /** Undefined without the broker role. */
  readonly broker: BrokerRole | undefined;
  /** Undefined without the controller role. */
  readonly heartbeats: BrokerHeartbeats | undefined;
}

export function createServices(context: ServicesContext): Services {
  const { platform, settings, registry, authorizer, clusterId, quorum, quotas, controller } =
    context;
  const { clock, log, offload, disk } = platform;
  // A node that is only a controller serves no API that needs these services.
  const broker = (): BrokerRole => {
    invariant(context.broker !== undefined, 'only a broker has partitions and coordinators');
    return context.broker;
  };
  const services: Services = {
    clock,
    logger: log,
    warnings: context.interceptor?.warnings ?? new LeniencyWarnings('log'),
    offload,
    disk,
    nodeId: settings.nodeId,
    clusterId,
    settings,
    get quotas() {
      return quotas.isActive ? quotas : undefined;
    },
    authorizer,
    counters: context.counters,
    observer: context.observer,
    interceptor: context.interceptor,
    unsentBytes: context.unsentBytes,
    listeners: context.listeners,
    image: () => quorum.metadata.image,
    controller,
    forwardedRequests: new ForwardedRequestHandler(registry),
    heartbeats: context.heartbeats,
    quorum,
    get replicas() {
      return broker().replicas;
    },
    get purgatory() {
      return broker().purgatory;
    },
    get fetchSessions() {
      return broker().fetchSessions;
    },
    get producerIds() {
      return broker().producerIds;
    },
    get groups() {
      return broker().ensureGroups();
    },
    get transactions() {
      return broker().ensureTransactions();
    },
    get clientMetrics() {
      return broker().ensureClientMetrics();
    },
    get share() {
      return broker().ensureShare();
    },
    apiVersionManager: {
      apis: (listener, isOldClient) =>
        supportedApis(registry.advertised(listener, isOldClient), listener, controller),
      supportedFeatures: FEATURES,
    },
  };
  // V8 stores an object literal with getters as a hash table, unless it is a prototype. Each
  // request reads these fields many times.
  return Object.create(services);
}

/** For requests forwarded to the controller, these are the versions that both nodes support. */
function supportedApis(
  apis: readonly ApiVersionRange[],
  listener: ApiListener,
  { apiVersions }: ControllerClient,
): readonly ApiVersionRange[] {
  if (listener === 'controller' || apiVersions === undefined) return apis;
  return apis.flatMap((api) => {
    const { apiKey } = api;
    const known = apiByKey(apiKey);
    if (known?.isForwardable !== true) return [api];
    const [first, last] = apiVersions.get(apiKey) ?? [0, -1];
    // The broker forwards old versions as the first one of Kafka 4.
    const minVersion = first <= known.servedVersions[0] ? api.minVersion : first;
    const maxVersion = Math.min(api.maxVersion, last);
    return minVersion > maxVersion ? [] : [{ apiKey, minVersion, maxVersion }];
  });
}

const FEATURES = [...SUPPORTED_FEATURES].map(([name, { min, max }]) => ({
  name,
  minVersion: min,
  maxVersion: max,
}));
