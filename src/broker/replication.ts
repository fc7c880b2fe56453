/** Creates the managers of this broker's replicas with the node's settings. */
import type { MetadataImage } from '../metadata/image/image';
import type { Clock, Platform } from '../platform/platform';
import { ReplicaFetcherManager } from '../replication/fetching/replica-fetcher-manager';
import type { Purgatory } from '../replication/purgatory';
import { ReplicationQuotaManager } from '../replication/quota-manager';
import { ReplicaManager } from '../replication/replica-manager';
import type { Settings } from '../settings/settings';
import type { LogManager } from '../storage/log-manager';
import type { ClientFactory } from './connections/client-factory';
import type { ControllerClient } from './connections/controller-client';
import type { PartitionSettingsCache } from './partition-settings-cache';

interface ReplicationContext {
  readonly platform: Platform;
  readonly settings: Settings;
  readonly brokerEpoch: () => number;
}

export interface ReplicaManagerContext extends ReplicationContext {
  readonly logs: LogManager;
  readonly partitionSettings: PartitionSettingsCache;
  readonly purgatory: Purgatory;
  readonly controller: ControllerClient;
}

export function createReplicaManager(context: ReplicaManagerContext): ReplicaManager {
  const { platform, settings, brokerEpoch } = context;
  const { logs, partitionSettings, purgatory, controller } = context;
  const { clock, log } = platform;
  const leaderQuota = quotaManager('leader.replication.throttled.rate', clock, settings);
  const moveQuota = new ReplicationQuotaManager({
    clock,
    windowCount: settings.get('alter.log.dirs.replication.quota.window.num'),
    windowMs: settings.get('alter.log.dirs.replication.quota.window.size.seconds') * 1000,
    bytesPerSecond: () => settings.get('replica.alter.log.dirs.io.max.bytes.per.second'),
  });
  return new ReplicaManager({
    nodeId: settings.nodeId,
    logs,
    clock,
    logger: log.with({ module: 'replication' }),
    purgatory,
    replicaLagTimeMaxMs: settings.get('replica.lag.time.max.ms'),
    cluster: { controller, brokerEpoch, leaderQuota, moveQuota },
    settingsOf: (topic, image) => partitionSettings.get(topic, image),
  });
}

export interface FetcherManagerContext extends ReplicationContext {
  readonly clients: ClientFactory;
  readonly replicas: ReplicaManager;
  readonly image: () => MetadataImage;
  /** Called on an unexpected error, which is a bug. */
  readonly failed: (error: unknown) => void;
}

export function createFetcherManager(context: FetcherManagerContext): ReplicaFetcherManager {
  const { platform, settings, brokerEpoch, clients, replicas, image, failed } = context;
  const { clock, log } = platform;
  return new ReplicaFetcherManager({
    nodeId: settings.nodeId,
    brokerEpoch,
    replicaManager: replicas,
    clock,
    logger: log.with({ module: 'replication' }),
    newClient: (clientId) =>
      clients.toBrokers({
        clientId,
        requestTimeoutMs: settings.get('replica.socket.timeout.ms'),
        reconnectBackoffMs: 50,
        reconnectBackoffMaxMs: settings.get('replica.fetch.backoff.ms'),
      }),
    fetchersPerLeader: () => settings.get('num.replica.fetchers'),
    settings: {
      waitMaxMs: settings.get('replica.fetch.wait.max.ms'),
      minBytes: settings.get('replica.fetch.min.bytes'),
      responseMaxBytes: settings.get('replica.fetch.response.max.bytes'),
      partitionMaxBytes: settings.get('replica.fetch.max.bytes'),
      backoffMs: settings.get('replica.fetch.backoff.ms'),
      socketTimeoutMs: settings.get('replica.socket.timeout.ms'),
    },
    image,
    quota: quotaManager('follower.replication.throttled.rate', clock, settings),
    // Consumers that read from followers (KIP-392) need the newest high watermark there.
    sendsHighWatermark: settings.get('replica.selector.class') !== null,
    failed,
  });
}

/** Limits the rate of throttled replicas (KIP-73). */
function quotaManager(
  rate: 'leader.replication.throttled.rate' | 'follower.replication.throttled.rate',
  clock: Pick<Clock, 'monotonicMs'>,
  settings: Settings,
): ReplicationQuotaManager {
  return new ReplicationQuotaManager({
    clock,
    windowCount: settings.get('replication.quota.window.num'),
    windowMs: settings.get('replication.quota.window.size.seconds') * 1000,
    bytesPerSecond: () => settings.get(rate),
  });
}
