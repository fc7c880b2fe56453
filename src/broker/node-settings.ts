/** Converts the node's settings into the options of the other modules. */

import { normalizedIp } from '../base/ip-address';
import { isOwnProcess } from '../base/own-process';
import type { ControllerSettings } from '../controller/context';
import type { Destination } from '../raft/core/voter-set';
import type { QuorumSettings } from '../raft/options';
import type { ConnectionQuotaOptions } from '../server/quotas/connection-quotas';
import type { ServerLimits } from '../server/server';
import {
  type Address,
  interBrokerListenerName,
  invalidControllerError,
  type ListenerConfig,
  parseController,
} from '../settings/listeners';
import type { Settings } from '../settings/settings';
import type { LogManagerOptions } from '../storage/log-manager';
import type { BackgroundWriteMode } from '../storage/segment/write-queue';

const MIB = 1024 * 1024;
/** The limit for all incomplete requests together, unless `queued.max.request.bytes` is set. */
const QUEUED_MAX_REQUEST_BYTES = 256 * MIB;

export function controllerSettings(settings: Settings, clusterId: string): ControllerSettings {
  return {
    nodeId: settings.nodeId,
    clusterId,
    defaultReplicationFactor: settings.get('default.replication.factor'),
    numPartitions: settings.get('num.partitions'),
    deleteTopicEnable: settings.get('delete.topic.enable'),
    brokerSessionTimeoutMs: settings.get('broker.session.timeout.ms'),
    autoLeaderRebalanceEnable: settings.get('auto.leader.rebalance.enable'),
    leaderImbalanceCheckIntervalMs: settings.get('leader.imbalance.check.interval.seconds') * 1000,
    uncleanLeaderElectionCheckIntervalMs: settings.get('unclean.leader.election.interval.ms'),
    delegationTokens: {
      secretKey: settings.get('delegation.token.secret.key') ?? '',
      maxLifetimeMs: settings.get('delegation.token.max.lifetime.ms'),
      expiryTimeMs: settings.get('delegation.token.expiry.time.ms'),
      expiryCheckIntervalMs: settings.get('delegation.token.expiry.check.interval.ms'),
    },
    given: settings.propertiesAndOldDefaults,
    brokerValue: (name) => settings.staticString(name),
    isLenient: (difference) => settings.isLenient(difference),
  };
}

export function quorumSettings(settings: Settings): QuorumSettings {
  return {
    electionTimeoutMs: settings.get('controller.quorum.election.timeout.ms'),
    electionBackoffMaxMs: settings.get('controller.quorum.election.backoff.max.ms'),
    fetchTimeoutMs: settings.get('controller.quorum.fetch.timeout.ms'),
    requestTimeoutMs: settings.get('controller.quorum.request.timeout.ms'),
    retryBackoffMs: settings.get('controller.quorum.retry.backoff.ms'),
    fetchMaxBytes: settings.get('controller.quorum.fetch.max.bytes'),
    fetchSnapshotMaxBytes: settings.get('controller.quorum.fetch.snapshot.max.bytes'),
    autoJoinIsEnabled: settings.get('controller.quorum.auto.join.enable'),
    logSegmentBytes:
      settings.get('internal.metadata.log.segment.bytes') ??
      settings.get('metadata.log.segment.bytes'),
    logSegmentMs: settings.get('metadata.log.segment.ms'),
    maxRecordBytesBetweenSnapshots: settings.get('metadata.log.max.record.bytes.between.snapshots'),
    maxSnapshotIntervalMs: settings.get('metadata.log.max.snapshot.interval.ms'),
    maxRetentionBytes: settings.get('metadata.max.retention.bytes'),
    maxRetentionMs: settings.get('metadata.max.retention.ms'),
  };
}

export const staticVoters = (settings: Settings): readonly Destination[] =>
  settings.get('controller.quorum.voters').map((text) => {
    const { id, host, port } = parseController('controller.quorum.voters', text);
    if (id === undefined || host === '')
      throw invalidControllerError('controller.quorum.voters', text);
    return { id, host, port };
  });

export const bootstrapServers = (settings: Settings): readonly Address[] =>
  settings.get('controller.quorum.bootstrap.servers').map((text) => {
    const { id, host, port } = parseController('controller.quorum.bootstrap.servers', text);
    if (id === undefined && host !== '') return { host, port };
    throw invalidControllerError('controller.quorum.bootstrap.servers', text);
  });

const FALLBACK_MAX_OPEN_FILES = 2048;

/**
 * `OpenFiles` keeps to half of the limit of the process. That is not enough if the limit is
 * unknown, or if embedded nodes share it with each other and with their host.
 */
export function defaultMaxOpenFiles(descriptorLimit: number): number {
  return isOwnProcess() && Number.isFinite(descriptorLimit)
    ? descriptorLimit
    : FALLBACK_MAX_OPEN_FILES;
}

export function logManagerSettings(
  settings: Settings,
  descriptorLimit: number,
): Omit<LogManagerOptions, 'dirs' | 'settingsOf'> {
  return {
    retentionCheckIntervalMs: settings.get('log.retention.check.interval.ms'),
    recoveryPointCheckpointIntervalMs: settings.get('log.flush.offset.checkpoint.interval.ms'),
    startOffsetCheckpointIntervalMs: settings.get('log.flush.start.offset.checkpoint.interval.ms'),
    highWatermarkCheckpointIntervalMs: settings.get(
      'replica.high.watermark.checkpoint.interval.ms',
    ),
    maxOpenFiles: settings.get('ottla.max.open.files') ?? defaultMaxOpenFiles(descriptorLimit),
    backgroundWrites: settings.get('ottla.background.writes') as BackgroundWriteMode,
    producerIdExpirationMs: settings.get('producer.id.expiration.ms'),
    producerIdExpirationCheckIntervalMs: settings.get('producer.id.expiration.check.interval.ms'),
  };
}

export function serverLimits(settings: Settings): ServerLimits {
  const zeroCopy = settings.get('ottla.zero.copy.min.bytes');
  const queued = settings.get('queued.max.request.bytes');
  const maxIdleMs = settings.get('connections.max.idle.ms');
  return {
    maxFrameBytes: settings.get('socket.request.max.bytes'),
    maxQueuedBytes: queued > 0 ? queued : QUEUED_MAX_REQUEST_BYTES,
    minZeroCopyBytes: zeroCopy < 0 ? undefined : zeroCopy,
    maxIdleMs: maxIdleMs < 0 ? Number.POSITIVE_INFINITY : maxIdleMs,
  };
}

export function connectionQuotaOptions(
  settings: Settings,
  listeners: readonly ListenerConfig[],
): Omit<ConnectionQuotaOptions, 'clock'> {
  const clientListeners = listeners.filter(({ isForControllers }) => !isForControllers);
  const isForClients = (name: string): boolean =>
    clientListeners.some((listener) => listener.name === name) &&
    (clientListeners.length === 1 || name !== interBrokerListenerName(settings));
  return {
    windows: {
      count: settings.get('quota.window.num'),
      lengthMs: settings.get('quota.window.size.seconds') * 1000,
    },
    maxWaiting: settings.get('socket.listen.backlog.size'),
    limitsOf: (listener) => ({
      ofListener: limitsIn(settings.ofListener(listener)),
      ofBroker: isForClients(listener) ? limitsIn(settings) : undefined,
      maxPerIp: settings.get('max.connections.per.ip'),
      maxPerIpOverrides: ipOverrides(settings),
    }),
  };
}

/** `max.connections.per.ip.overrides`: address:number, … */
function ipOverrides(settings: Settings): ReadonlyMap<string, number> {
  const pairs = settings.get('max.connections.per.ip.overrides').split(',');
  return new Map(
    pairs.map((pair) => {
      const colon = pair.lastIndexOf(':');
      const address = pair.slice(0, colon).replace(/[[\]\s]/g, '');
      return [normalizedIp(address) ?? address, Number(pair.slice(colon + 1))];
    }),
  );
}

const limitsIn = (settings: Pick<Settings, 'get'>) => ({
  maxConnections: settings.get('max.connections'),
  maxPerSecond: settings.get('max.connection.creation.rate'),
});
