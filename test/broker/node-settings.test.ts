import {
  connectionQuotaOptions,
  controllerSettings,
  logManagerSettings,
  quorumSettings,
  serverLimits,
} from '../../src/broker/node-settings';
import { PartitionSettingsCache } from '../../src/broker/partition-settings-cache';
import { createFetcherManager, createReplicaManager } from '../../src/broker/replication';
import { checkSettings } from '../../src/broker/settings-check';
import { RESOURCE_TYPES } from '../../src/metadata/image/config-resources';
import { silentLogger } from '../../src/platform/logging/logger';
import { readListeners } from '../../src/settings/listeners';
import type { Settings } from '../../src/settings/settings';
import { config, imageOf } from '../metadata/record-builders';
import { testSettings } from '../support/settings';

// `new Object(options)` returns the options, so that a test can read them.
jest.mock('../../src/replication/replica-manager', () => ({ ReplicaManager: Object }));
jest.mock('../../src/replication/quota-manager', () => ({
  ...jest.requireActual('../../src/replication/quota-manager'),
  ReplicationQuotaManager: Object,
}));
jest.mock('../../src/replication/fetching/replica-fetcher-manager', () => ({
  ReplicaFetcherManager: Object,
}));

/** The option that each setting becomes. Seconds become milliseconds. */
const OPTIONS: readonly [string, (settings: Settings) => object, Record<string, string>][] = [
  [
    'the controller',
    (settings) => {
      const options = controllerSettings(settings, 'cluster');
      return { ...options, ...options.delegationTokens };
    },
    {
      'default.replication.factor': 'defaultReplicationFactor',
      'num.partitions': 'numPartitions',
      'broker.session.timeout.ms': 'brokerSessionTimeoutMs',
      'leader.imbalance.check.interval.seconds': 'leaderImbalanceCheckIntervalMs',
      'unclean.leader.election.interval.ms': 'uncleanLeaderElectionCheckIntervalMs',
      'delegation.token.max.lifetime.ms': 'maxLifetimeMs',
      'delegation.token.expiry.time.ms': 'expiryTimeMs',
      'delegation.token.expiry.check.interval.ms': 'expiryCheckIntervalMs',
    },
  ],
  [
    'the quorum',
    quorumSettings,
    {
      'controller.quorum.election.timeout.ms': 'electionTimeoutMs',
      'controller.quorum.election.backoff.max.ms': 'electionBackoffMaxMs',
      'controller.quorum.fetch.timeout.ms': 'fetchTimeoutMs',
      'controller.quorum.request.timeout.ms': 'requestTimeoutMs',
      'controller.quorum.retry.backoff.ms': 'retryBackoffMs',
      'controller.quorum.fetch.max.bytes': 'fetchMaxBytes',
      'controller.quorum.fetch.snapshot.max.bytes': 'fetchSnapshotMaxBytes',
      'metadata.log.segment.ms': 'logSegmentMs',
      'metadata.log.max.record.bytes.between.snapshots': 'maxRecordBytesBetweenSnapshots',
      'metadata.log.max.snapshot.interval.ms': 'maxSnapshotIntervalMs',
      'metadata.max.retention.bytes': 'maxRetentionBytes',
      'metadata.max.retention.ms': 'maxRetentionMs',
    },
  ],
  [
    'the logs',
    (settings) => logManagerSettings(settings, 100),
    {
      'log.retention.check.interval.ms': 'retentionCheckIntervalMs',
      'log.flush.offset.checkpoint.interval.ms': 'recoveryPointCheckpointIntervalMs',
      'log.flush.start.offset.checkpoint.interval.ms': 'startOffsetCheckpointIntervalMs',
      'replica.high.watermark.checkpoint.interval.ms': 'highWatermarkCheckpointIntervalMs',
      'ottla.max.open.files': 'maxOpenFiles',
      'producer.id.expiration.ms': 'producerIdExpirationMs',
      'producer.id.expiration.check.interval.ms': 'producerIdExpirationCheckIntervalMs',
    },
  ],
  [
    'the server',
    serverLimits,
    {
      'socket.request.max.bytes': 'maxFrameBytes',
      'queued.max.request.bytes': 'maxQueuedBytes',
      'ottla.zero.copy.min.bytes': 'minZeroCopyBytes',
      'connections.max.idle.ms': 'maxIdleMs',
    },
  ],
];

test.each(OPTIONS)('each setting of %s becomes its own option', (_, convert, options) => {
  const rows = Object.entries(options).map(([name, option], index) => {
    const value = 20_001 + index;
    return { name, option, value, expected: name.endsWith('.seconds') ? value * 1000 : value };
  });
  const settings = testSettings(Object.fromEntries(rows.map(({ name, value }) => [name, value])));
  const expected = Object.fromEntries(rows.map((row) => [row.option, row.expected]));
  expect(convert(settings)).toMatchObject(expected);
});

test('leaders, followers and moves between directories each get their own settings', () => {
  const settings = testSettings({
    'leader.replication.throttled.rate': 1001,
    'follower.replication.throttled.rate': 1002,
    'replica.alter.log.dirs.io.max.bytes.per.second': 1003,
    'replica.lag.time.max.ms': 1004,
    'replica.fetch.backoff.ms': 1005,
    'replica.socket.timeout.ms': 1006,
    'replication.quota.window.size.seconds': 3,
    'alter.log.dirs.replication.quota.window.size.seconds': 4,
  });
  const context = { platform: { log: silentLogger }, settings } as never;
  const quota = (rate: number, windowMs: number) => ({
    windowMs,
    bytesPerSecond: { asymmetricMatch: (read: () => number) => read() === rate },
  });
  expect(createReplicaManager(context)).toMatchObject({
    replicaLagTimeMaxMs: 1004,
    cluster: { leaderQuota: quota(1001, 3000), moveQuota: quota(1003, 4000) },
  });
  expect(createFetcherManager(context)).toMatchObject({
    quota: quota(1002, 3000),
    settings: { backoffMs: 1005, socketTimeoutMs: 1006 },
    sendsHighWatermark: false,
  });
});

test('the limit for all connections exempts those of other nodes', () => {
  const settings = testSettings({
    listeners: 'CLIENTS://:9092,CONTROLLER://:9093,BROKERS://:9094',
    'listener.security.protocol.map': 'CLIENTS:PLAINTEXT,CONTROLLER:PLAINTEXT,BROKERS:PLAINTEXT',
    'inter.broker.listener.name': 'BROKERS',
    'max.connections': 70,
    'listener.name.clients.max.connections': 60,
  });
  const listeners = readListeners(settings, () => 'localhost');
  const { limitsOf } = connectionQuotaOptions(settings, listeners);
  expect(limitsOf('CLIENTS')).toMatchObject({
    ofListener: { maxConnections: 60 },
    ofBroker: { maxConnections: 70 },
  });
  expect(limitsOf('BROKERS').ofBroker).toBeUndefined();
  expect(limitsOf('CONTROLLER').ofBroker).toBeUndefined();
});

test('a partition follows the settings of the cluster, the broker and the topic', () => {
  const cache = new PartitionSettingsCache(testSettings({ 'min.insync.replicas': 2 }));
  const minIsr = (type: number, name: string, value: string) =>
    config(type, name, 'min.insync.replicas', value);
  let image = imageOf([minIsr(RESOURCE_TYPES.broker, '2', '9')]);
  const values = [cache.get('t', image).minInsyncReplicas];
  for (const record of [
    minIsr(RESOURCE_TYPES.broker, '', '3'),
    minIsr(RESOURCE_TYPES.broker, '1', '4'),
    minIsr(RESOURCE_TYPES.topic, 't', '5'),
  ]) {
    image = imageOf([record], image);
    values.push(cache.get('t', image).minInsyncReplicas);
  }
  expect(values).toEqual([2, 3, 4, 5]);
  expect(cache.get('other', image).minInsyncReplicas).toBe(4);
});

const BROKER = { 'process.roles': 'broker', 'controller.quorum.voters': '2@other:9093' };

test.each<[string, Record<string, string>]>([
  ['add this node to the voters', { 'controller.quorum.voters': '2@other:9093' }],
  ['a node.id of its own', { ...BROKER, 'controller.quorum.voters': '1@other:9093' }],
  ['must know its controllers', { 'process.roles': 'broker' }],
  ['requires controller', { ...BROKER, 'controller.quorum.auto.join.enable': 'true' }],
  ['log.retention.minutes is 0', { 'log.retention.minutes': '0' }],
  ['list uniform, range or both', { 'group.consumer.assignors': 'sticky' }],
  ['it must be less than', { 'group.consumer.heartbeat.interval.ms': '45000' }],
  ['change one', { 'group.consumer.max.session.timeout.ms': '44000' }],
])('settings that contradict each other are rejected: %s', (message, properties) => {
  expect(() => checkSettings(testSettings(properties))).toThrow(message);
});
