/** Runs the real broker as a node in the simulator. */

import { METADATA_TOPIC } from '../../src/base/ids';
import { type FormatOptions, formatDirs } from '../../src/broker/format/format';
import { MetadataQuorum } from '../../src/broker/metadata-quorum';
import { startNode } from '../../src/broker/start-node';
import { ELIGIBLE_LEADER_REPLICAS_VERSION } from '../../src/metadata/features';
import type { Disk, Platform } from '../../src/platform/platform';
import { overwriteReleasedBytes } from '../../src/protocol/buffer-pool';
import { uuidOf } from '../../src/protocol/uuid';
import { withFastDefaults } from '../../src/settings/differences';
import { createObserver } from '../../src/tools/observer/observer';
import { singleNodeProperties } from '../support/single-node-properties';
import { useTinyTurns } from '../support/tiny-turns';
import { patch } from './planted/planted-bug';
import {
  type ClusterLayout,
  controllersOf,
  OFFSETS_PARTITIONS,
  transactionLogMinIsr,
} from './world/cluster-layout';
import type { MetadataLog } from './world/metadata-replay';
import { CLIENT_PORT, nodeName, type StartNode } from './world/node';
import { layoutOf, type Scenario } from './world/scenario';

const CONTROLLER_PORT = 9093;
const DATA_DIR = '/data';
const CLUSTER_ID = 'c2ltdWxhdGVkLXdvcmxkLQ';

/** Check for expired transactions more often than every ten seconds. */
const FREQUENT_TRANSACTION_CLEANUP = [
  ['transaction.abort.timed.out.transaction.cleanup.interval.ms', '1000'],
] as const;

/** The controller replaces an isolated broker soon, and a single node starts with few logs. */
const FAST_FAILOVER = [
  ['broker.session.timeout.ms', '3000'],
  ['broker.heartbeat.interval.ms', '1000'],
  ['offsets.topic.num.partitions', String(OFFSETS_PARTITIONS)],
  ['transaction.state.log.num.partitions', '3'],
] as const;

// `npm run simulate` runs without Jest, whose setup does this for all tests.
overwriteReleasedBytes();

/** The functions that get a node's metadata log, by the disk of the process. */
const watchers = new WeakMap<Disk, (metadataLog: MetadataLog) => void>();

// The node exists only after its start, which is long after it has joined the quorum.
patch(MetadataQuorum, 'open', (open) => (options) => {
  const { disk } = options.platform;
  const opening = open.call(MetadataQuorum, options);
  const opened = ({ raftClient, metadata }: MetadataQuorum): void =>
    watchers.get(disk)?.({
      disk,
      dir: `${DATA_DIR}/${METADATA_TOPIC}-0`,
      startOffset: () => raftClient.startOffset,
      highWatermark: () => raftClient.highWatermark,
      image: () => metadata.image,
    });
  // The caller that opens the log handles the error.
  opening.then(opened, () => undefined);
  return opening;
});

/**
 * A single node has the settings of `ottla start`. In a cluster, it has the roles of the scenario.
 * The scenario also sets when to flush.
 */
export const startBrokerNode: StartNode = async (platform, nodeId, scenario, opened) => {
  if (opened !== undefined) watchers.set(platform.disk, opened);
  if (scenario.hasTinyTurns) useTinyTurns(platform.clock);
  const host = nodeName(nodeId);
  const isSingleNode = scenario.nodes === 1;
  if (!isSingleNode) await format(platform, nodeId, scenario);
  const broker = await startNode({
    createObserver,
    platform,
    properties: new Map([
      ...(isSingleNode ? standaloneProperties(nodeId) : clusterProperties(nodeId, scenario)),
      ...(scenario.transactions === undefined ? [] : FREQUENT_TRANSACTION_CLEANUP),
      ...compactionProperties(scenario),
      ...(scenario.share || scenario.streams ? FAST_FAILOVER : []),
      ...[scenario.group, scenario.share, scenario.streams].flatMap((plan) =>
        Object.entries(plan?.settings ?? {}),
      ),
      ['ottla.zero.copy.min.bytes', scenario.hasPageCache ? '1' : '-1'],
      ...(flushes(scenario) ? [['log.flush.interval.messages', '1'] as const] : []),
    ]),
    localHost: () => host,
  });
  const isBroker = isSingleNode || layoutOf(scenario).roles[nodeId - 1] !== 'controller';
  const internals = {
    partitions: () => (isBroker ? broker.replicas.all() : []),
    image: () => broker.quorum.metadata.image,
    voterCount: () => broker.quorum.raftClient.voters.size,
  };
  return { stop: () => broker.stop(), failed: broker.failed, internals };
};

const flushes = ({ crash, protection }: Scenario): boolean =>
  crash === 'power-loss' && protection === undefined;

function compactionProperties({ compaction }: Scenario): Iterable<readonly [string, string]> {
  if (compaction === undefined) return [];
  return [
    ['log.roll.ms', String(compaction.segmentMs)],
    ['log.cleaner.dedupe.buffer.size', String(compaction.dedupeBufferBytes)],
    ['log.cleaner.backoff.ms', '500'],
    ['log.cleaner.min.cleanable.ratio', '0.1'],
  ];
}

const standaloneProperties = (nodeId: number): Iterable<readonly [string, string]> =>
  withFastDefaults(
    singleNodeProperties(nodeName(nodeId), {
      'node.id': String(nodeId),
      listeners: `PLAINTEXT://${nodeName(nodeId)}:${CLIENT_PORT},CONTROLLER://localhost:${CONTROLLER_PORT}`,
    }),
    'development',
  );

function clusterProperties(
  nodeId: number,
  scenario: Scenario,
): Iterable<readonly [string, string]> {
  const shape = layoutOf(scenario);
  const roles = shape.roles[nodeId - 1] ?? 'broker';
  const host = nodeName(nodeId);
  const listeners = [
    ...(roles === 'controller' ? [] : [`PLAINTEXT://${host}:${CLIENT_PORT}`]),
    ...(roles === 'broker' ? [] : [`CONTROLLER://${host}:${CONTROLLER_PORT}`]),
  ];
  const controllers = controllersOf(shape);
  const replicationFactor = String(shape.replicationFactor);
  return [
    ['process.roles', roles],
    ['node.id', String(nodeId)],
    ['listeners', listeners.join(',')],
    ['controller.listener.names', 'CONTROLLER'],
    shape.voters === 'static'
      ? ['controller.quorum.voters', controllers.map((id) => `${id}@${address(id)}`).join(',')]
      : ['controller.quorum.bootstrap.servers', controllers.map(address).join(',')],
    [
      'controller.quorum.auto.join.enable',
      String(shape.voters === 'joining' && roles !== 'broker'),
    ],
    ['log.dirs', DATA_DIR],
    ['default.replication.factor', replicationFactor],
    ['min.insync.replicas', String(shape.minInsyncReplicas)],
    ['offsets.topic.num.partitions', String(OFFSETS_PARTITIONS)],
    ['offsets.topic.replication.factor', replicationFactor],
    ['transaction.state.log.num.partitions', '3'],
    ['transaction.state.log.replication.factor', replicationFactor],
    ['transaction.state.log.min.isr', String(transactionLogMinIsr(shape))],
    ['share.coordinator.state.topic.replication.factor', replicationFactor],
    ['share.coordinator.state.topic.min.isr', String(shape.minInsyncReplicas)],
    ['group.initial.rebalance.delay.ms', '0'],
    ['metadata.log.max.record.bytes.between.snapshots', String(shape.snapshotBytes)],
    ['metadata.max.retention.bytes', String(shape.metadataRetentionBytes)],
    ['internal.metadata.log.segment.bytes', String(Math.max(shape.snapshotBytes, 4096))],
  ];
}

/** Formats the directory before the first start, as an operator would. */
async function format(platform: Platform, nodeId: number, scenario: Scenario): Promise<void> {
  if (platform.disk.exists(`${DATA_DIR}/meta.properties`)) return;
  const shape = layoutOf(scenario);
  const isController = shape.roles[nodeId - 1] !== 'broker';
  await formatDirs(platform, {
    dirs: [DATA_DIR],
    metadataDir: DATA_DIR,
    nodeId,
    clusterId: CLUSTER_ID,
    isController,
    hasStaticVoters: shape.voters === 'static',
    controllerListenerName: 'CONTROLLER',
    initial: isController ? initialVoters(nodeId, shape) : undefined,
    ignoreFormatted: false,
    releaseVersion: undefined,
    features:
      scenario.protection === undefined
        ? new Map()
        : new Map([[ELIGIBLE_LEADER_REPLICAS_VERSION, 1]]),
  });
}

function initialVoters(nodeId: number, shape: ClusterLayout): FormatOptions['initial'] {
  const controllers = controllersOf(shape);
  switch (shape.voters) {
    case 'static':
      return undefined;
    case 'initial':
      return {
        kind: 'initial',
        controllers: controllers.map((id) => ({
          id,
          host: nodeName(id),
          port: CONTROLLER_PORT,
          directoryId: uuidOf(Buffer.alloc(16, id)),
        })),
      };
    case 'joining':
      if (nodeId !== controllers[0]) return { kind: 'none' };
      return { kind: 'standalone', host: nodeName(nodeId), port: CONTROLLER_PORT };
  }
}

const address = (id: number): string => `${nodeName(id)}:${CONTROLLER_PORT}`;
