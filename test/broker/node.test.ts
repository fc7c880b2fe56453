/** How a node starts and stops, and what it does with a new metadata image. */
import { OFFSETS_TOPIC, SHARE_STATE_TOPIC, TRANSACTIONS_TOPIC } from '../../src/base/ids';
import { wallMs } from '../../src/base/times';
import { ControllerClient } from '../../src/broker/connections/controller-client';
import { InterBrokerClient } from '../../src/broker/connections/inter-broker-client';
import { ControllerRole } from '../../src/broker/controller-role';
import { BrokerLifecycleManager } from '../../src/broker/membership/broker-lifecycle-manager';
import { ControllerRegistrationManager } from '../../src/broker/membership/controller-registration-manager';
import type { KafkaNode } from '../../src/broker/node';
import { startNode } from '../../src/broker/start-node';
import { QuorumController } from '../../src/controller/controller';
import { MetadataVisibility } from '../../src/controller/visibility';
import { metadataRecord } from '../../src/metadata/records/metadata-record';
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import type { Clock } from '../../src/platform/platform';
import { FindCoordinator } from '../../src/protocol/apis/find-coordinator';
import { IncrementalAlterConfigs } from '../../src/protocol/apis/incremental-alter-configs';
import { InitProducerId } from '../../src/protocol/apis/init-producer-id';
import { OffsetCommit } from '../../src/protocol/apis/offset-commit';
import { ReplicaFetcherManager } from '../../src/replication/fetching/replica-fetcher-manager';
import { NodeTls } from '../../src/security/tls/node-tls';
import { ClientQuotas } from '../../src/server/quotas/client-quotas';
import { ConnectionQuotas } from '../../src/server/quotas/connection-quotas';
import { Server } from '../../src/server/server';
import { LogDir } from '../../src/storage/log-dir/log-dir';
import { createTopics } from '../../src/testing/embed/topics';
import { WholeNode } from '../server/support/whole-node';
import { startSingleNode } from '../support/single-node';
import { singleNodeProperties } from '../support/single-node-properties';
import { TestWorld } from '../support/world';

afterEach(() => jest.restoreAllMocks());

test('a node is ready only between the recovery of its logs and its shutdown', async () => {
  const world = new TestWorld();
  const reasons: (string | undefined)[] = [];
  const look = (node: KafkaNode) => void reasons.push(node.whyNotReady);
  const node = await startSingleNode(world, world.machine('one'), {}, look);
  look(node);
  const stopped = node.stop();
  look(node);
  await world.outcome(stopped);
  expect(reasons).toEqual([
    'This node is recovering its logs.',
    undefined,
    'This node is shutting down.',
  ]);
});

/** Every fsync takes this simulated time, so the time of a start counts those in a row. */
const SYNC_MS = 10;

test('the first start and a later one need exactly the documented fsyncs', async () => {
  const world = new TestWorld();
  const machine = world.machine('one');
  let all = 0;
  const sync = (): Promise<void> => {
    all += 1;
    return machine.clock.sleep(SYNC_MS);
  };
  const disk = memoryDisk();
  const [open, replace] = [disk.open.bind(disk), disk.replace.bind(disk)];
  disk.open = (path, mode) => Object.assign(open(path, mode), { sync });
  disk.syncDir = sync;
  disk.replace = (path, bytes) => replace(path, bytes).then(sync).then(sync);
  const countStart = async () => {
    all = 0;
    const startMs = world.simulation.nowMs;
    const node = await startSingleNode(world, { ...machine, disk });
    const counts = { all, inARow: Math.round((world.simulation.nowMs - startMs) / SYNC_MS) };
    await world.outcome(node.stop());
    return counts;
  };
  expect(await countStart()).toEqual({ all: 18, inARow: 9 });
  expect(await countStart()).toEqual({ all: 12, inARow: 9 });
});

/** Records calls of methods. It delays asynchronous ones, so that a missing `await` shows. */
class Steps {
  readonly names: string[] = [];
  #running = 0;

  constructor(private readonly clock: Clock) {}

  watch<Owner extends object>(
    name: string,
    owner: Owner,
    method: keyof Owner & string,
    isWatched: (instance: Owner) => boolean = () => true,
  ): void {
    const methods = owner as Record<string, (...args: unknown[]) => unknown>;
    const original = methods[method];
    const run = (call: () => unknown) => this.run(name, call);
    jest.spyOn(methods, method as string).mockImplementation(function (this: Owner, ...args) {
      const call = () => original?.apply(this, args);
      return isWatched(this) ? run(call) : call();
    });
  }

  run(name: string, call: () => unknown): unknown {
    const step = this.#running === 0 ? name : `${name}, before the previous step has ended`;
    if (this.names.at(-1) !== step) this.names.push(step);
    const result = call();
    if (result === undefined) return undefined;
    this.#running += 1;
    return Promise.resolve(result).finally(async () => {
      await this.clock.sleep(100);
      this.#running -= 1;
    });
  }
}

test('a broker replicates only with durable checkpoints, and opens its port last', async () => {
  const world = new TestWorld();
  const platform = world.machine('one');
  const steps = new Steps(platform.clock);
  steps.watch('listen', Server.prototype, 'listen');
  steps.watch('register', BrokerLifecycleManager.prototype, 'register');
  const hasReplicas = ({ path }: LogDir) => path === '/data';
  steps.watch('wait for checkpoints', LogDir.prototype, 'checkpointsCleaned', hasReplicas);
  steps.watch('start fetchers', ReplicaFetcherManager.prototype, 'start');
  steps.watch('unfence', BrokerLifecycleManager.prototype, 'unfence');
  const beforeClients = async () => {
    await steps.run('prepare for clients', () => Promise.resolve());
  };
  const properties = singleNodeProperties('one', { 'metadata.log.dir': '/metadata' });
  await world.outcome(startNode({ platform, properties, localHost: () => 'one', beforeClients }));
  expect(steps.names).toEqual([
    'listen',
    'register',
    'wait for checkpoints',
    'start fetchers',
    'unfence',
    'prepare for clients',
    'listen',
  ]);
});

test('a node stops its parts one after the other, and closes its logs last', async () => {
  const { world, machine, node } = await WholeNode.start();
  const { brokerRole, quorum, logs } = node;
  const steps = new Steps(machine.clock);
  const parts = [
    ['controlled shutdown', brokerRole, 'controlledShutdown'],
    ['shutdown of other brokers', ControllerRole.prototype, 'awaitBrokerShutdowns'],
    ['leadership of the quorum', quorum, 'transferLeadership'],
    ['server', Server.prototype, 'close'],
    ['replicas', node.replicas, 'close'],
    ['fetchers', ReplicaFetcherManager.prototype, 'stop'],
    ['connections to the controller', ControllerClient.prototype, 'close'],
    ['heartbeats', BrokerLifecycleManager.prototype, 'stop'],
    ['group coordinator', brokerRole.ensureGroups(), 'close'],
    ['transaction coordinator', brokerRole.ensureTransactions().coordinator, 'close'],
    ['connections to brokers', InterBrokerClient.prototype, 'close'],
    ['registration of the controller', ControllerRegistrationManager.prototype, 'stop'],
    ['metadata log', quorum.raftClient, 'close'],
    ['logs', logs, 'close'],
    ['worker threads', machine.offload, 'close'],
  ] as const;
  for (const [name, owner, method] of parts) steps.watch(name, owner, method as never);
  await world.outcome(node.stop());
  expect(steps.names).toEqual(parts.map(([name]) => name));
  expect(InterBrokerClient.prototype.close).toHaveBeenCalledTimes(2);
  expect(quorum.activeController).toBeUndefined();
});

test('after a bug, a node leads nothing, and does not flush its logs', async () => {
  const whole = await WholeNode.start();
  const { world, node } = whole;
  await whole.ask(FindCoordinator, 4, { keyType: 0, coordinatorKeys: ['g'] });
  const closeReplicas = jest.spyOn(node.replicas, 'close');
  const flushLogs = jest.spyOn(node.logs, 'close');
  node.services.clock.nextTurn(() => {
    throw new TypeError('a bug');
  });
  await expect(world.outcome(node.failed)).rejects.toThrow('a bug');
  expect(node.whyNotReady).toBe('This node has stopped after a failure.');
  expect(node.quorum.activeController).toBeUndefined();
  expect(node.brokerRole.ensureGroups().partitions()).toEqual([]);
  expect(closeReplicas).toHaveBeenCalled();
  await world.outcome(node.stop());
  expect(flushLogs).not.toHaveBeenCalled();
});

test('after a restart, the coordinators load their logs before a client uses them', async () => {
  const first = await WholeNode.start();
  await first.createTopic('t');
  await first.ask(FindCoordinator, 4, { keyType: 0, coordinatorKeys: ['g'] });
  await first.ask(FindCoordinator, 4, { keyType: 1, coordinatorKeys: ['tx'] });
  await first.ask(InitProducerId, 4, { transactionalId: 'tx', transactionTimeoutMs: 1000 });
  const partitions = [{ partitionIndex: 0, committedOffset: 5n, committedMetadata: null }];
  await first.ask(OffsetCommit, 8, { groupId: 'g', topics: [{ name: 't', partitions }] });
  await first.world.outcome(first.node.stop());
  const { machine } = await WholeNode.start({}, first.machine.disk);
  const loaded = machine.lines
    .filter(({ event }) => event === 'coordinator loaded its log')
    .map(({ fields }) => String(fields.log).replace(/-\d+$/, ''));
  expect(loaded.sort()).toEqual([OFFSETS_TOPIC, TRANSACTIONS_TOPIC]);
});

test('every part of a node that depends on the metadata gets a new image', async () => {
  const whole = await WholeNode.start();
  const { brokerRole, counters, quorum } = whole.node;
  const listeners = {
    replicas: jest.spyOn(brokerRole.replicas, 'apply'),
    fetchers: jest.spyOn(ReplicaFetcherManager.prototype, 'apply'),
    groups: jest.spyOn(brokerRole.ensureGroups(), 'onMetadataUpdate'),
    transactions: jest.spyOn(brokerRole.ensureTransactions().coordinator, 'onMetadataUpdate'),
    clientMetrics: jest.spyOn(brokerRole.ensureClientMetrics(), 'onMetadataUpdate'),
    clientQuotas: jest.spyOn(ClientQuotas.prototype, 'onMetadataUpdate'),
    connectionQuotas: jest.spyOn(ConnectionQuotas.prototype, 'onMetadataUpdate'),
    counters: jest.spyOn(counters, 'onMetadataUpdate'),
    certificates: jest.spyOn(NodeTls.prototype, 'reload'),
    raftClient: jest.spyOn(quorum.raftClient, 'applied'),
  };
  const resource = (resourceType: number, resourceName: string, name: string) => ({
    resourceType,
    resourceName,
    configs: [{ name, value: '5000', configOperation: 0 }],
  });
  const resources = [resource(4, '1', 'max.connections'), resource(16, 'metrics', 'interval.ms')];
  await whole.ask(IncrementalAlterConfigs, 1, { resources });
  const forgotten = Object.entries(listeners).filter(([, spy]) => spy.mock.calls.length === 0);
  expect(forgotten.map(([name]) => name)).toEqual([]);
  expect(listeners.raftClient).toHaveBeenLastCalledWith(quorum.metadata.image.offset + 1);
});

test('the controller learns what a node has applied only from a Fetch in its epoch', async () => {
  const { quorum } = (await WholeNode.start()).node;
  const applied = jest.spyOn(QuorumController.prototype, 'onMetadataApplied');
  const visible = jest.spyOn(MetadataVisibility.prototype, 'report');
  const { leader, highWatermark } = quorum.raftClient;
  const fetch = (id: number, epoch: number, fetchOffset: number, highWatermark: number) =>
    quorum.request({
      kind: 'fetch',
      clusterId: null,
      replica: { id, directoryId: undefined },
      epoch,
      fetchOffset,
      lastFetchedEpoch: epoch,
      highWatermark,
      maxWaitMs: 0,
      maxBytes: 1000,
    });
  void fetch(5, leader.epoch, 4, 3);
  void fetch(6, leader.epoch - 1, 4, 3);
  // Old versions of Fetch have no high watermark.
  void fetch(7, leader.epoch, 1000, 2 ** 63);
  const expected = [
    [5, 2],
    [7, highWatermark - 1],
  ];
  expect(applied.mock.calls).toEqual(expected);
  expect(visible.mock.calls).toEqual(expected);
});

test('a controller that loses the leadership is inactive before the node hears of it', async () => {
  const { quorum } = (await WholeNode.start()).node;
  const reset = jest.spyOn(MetadataVisibility.prototype, 'reset');
  const { leaderChanges } = quorum;
  const listener = jest.fn(() => [quorum.activeController, quorum.leaderChanges]);
  quorum.onLeaderChange(listener);
  quorum.handleLeaderChange({ leaderId: 2, epoch: 9, isSelf: false });
  expect(listener).toHaveReturnedWith([undefined, leaderChanges + 1]);
  expect(reset).toHaveBeenCalled();
});

test('a coordinator that is first used after the shutdown does not start', async () => {
  const { world, node } = await WholeNode.start();
  node.brokerRole.stopCoordinators();
  await world.outcome(createTopics(node, [OFFSETS_TOPIC, TRANSACTIONS_TOPIC, SHARE_STATE_TOPIC]));
  // The partitions of new topics open in the background.
  await world.advance(2000);
  expect(node.brokerRole.ensureGroups().partitions()).toEqual([]);
  expect(node.brokerRole.ensureTransactions().coordinator.partitions()).toEqual([]);
  expect(node.brokerRole.ensureShare().coordinator.partitions()).toEqual([]);
});

test('without recent heartbeats, only the sole voter is sure of its session', async () => {
  const { brokerRole, quorum } = (await WholeNode.start()).node;
  jest.spyOn(BrokerLifecycleManager.prototype, 'silentForMs', 'get').mockReturnValue(60_000);
  expect(brokerRole.hasSession).toBe(true);
  const voters = new Map(quorum.voters);
  for (const voter of quorum.voters.values()) voters.set(2, voter);
  jest.spyOn(quorum, 'voters', 'get').mockReturnValue(voters);
  expect(brokerRole.hasSession).toBe(false);
});

test('a node writes no snapshot in the middle of a metadata transaction', async () => {
  const { quorum } = (await WholeNode.start()).node;
  expect(quorum.snapshotRecords()).toBeDefined();
  const offset = quorum.metadata.image.offset + 1;
  const records = [metadataRecord('BeginTransactionRecord', 0, { name: 'large' })];
  const batch = { baseOffset: offset, lastOffset: offset, epoch: 1, sizeBytes: 80, records };
  quorum.handleCommit([{ ...batch, appendTimestampMs: wallMs(0) }]);
  expect(quorum.snapshotRecords()).toBeUndefined();
});

test('a node does not start while a disk with replicas is empty', async () => {
  const settings = { 'log.dirs': '/data,/other' };
  const { world, machine, node } = await WholeNode.start(settings);
  await world.outcome(createTopics(node, [{ topic: 't', partitions: 2 }]));
  await world.advance(100);
  await world.outcome(node.stop());
  machine.disk.removeDir('/other');
  const restarted = WholeNode.start(settings, machine.disk);
  await expect(restarted).rejects.toThrow('A log directory is missing: t-1');
  expect(machine.disk.exists('/other/meta.properties')).toBe(false);
  expect(machine.disk.lock('/data/.lock')).toBeDefined();
});
