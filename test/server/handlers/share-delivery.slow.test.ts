/** ShareFetch in a cluster, where the leader and the share coordinator are different brokers. */
import { SHARE_STATE_TOPIC } from '../../../src/base/ids';
import { CreateTopics, Produce, ShareFetch } from '../../../src/protocol/apis';
import { buildBatch } from '../../../src/protocol/records/builder';
import type { Partition } from '../../../src/replication/partition/partition';
import { describeOffsets } from '../../../src/server/handlers/share/group-offsets';
import type { Log } from '../../../src/storage/log/log';
import type { SimulatedDisk } from '../../simulation/engine/simulated-disk';
import { BrokerCluster } from '../../support/broker-cluster';
import { type Acknowledged, FETCH_DEFAULTS, textOf, topicsOf } from '../support/share-member';

/** The topic `t` has the records 0 to 9. Its leader is not the coordinator of the group `g`. */
async function start(settings: Record<string, string> = {}) {
  const cluster = await BrokerCluster.start({
    roles: ['broker,controller', 'broker,controller', 'broker,controller'],
    settings: { 'share.coordinator.state.topic.num.partitions': '1', ...settings },
  });
  const create = async (name: string, brokerIds: number[]) => {
    const assignments = [{ partitionIndex: 0, brokerIds }];
    const topic = { name, numPartitions: -1, replicationFactor: -1, assignments, configs: [] };
    const request = { topics: [topic], timeoutMs: 5000, validateOnly: false };
    return (await cluster.ask(1, CreateTopics, request)).topics[0]?.topicId ?? '';
  };
  await create('__share_group_state', [3, 2, 1]);
  const topicId = await create('t', [1, 2, 3]);
  const records = buildBatch(new Array(10).fill({ timestamp: 0, key: null, value: null }));
  const topicData = [{ name: 't', topicId, partitionData: [{ index: 0, records }] }];
  const write = (node: number) =>
    cluster.ask(node, Produce, { transactionalId: null, acks: -1, timeoutMs: 5000, topicData });
  await write(1);
  const key = { groupId: 'g', topicId, partition: 0 };
  const initialize = (stateEpoch: number, startOffset: number) =>
    cluster.outcome(
      cluster.broker(3).services.share.persister.initialize(key, stateEpoch, startOffset),
    );
  await initialize(1, 0);
  const ask = (
    node: number,
    memberId: string,
    epoch: number,
    max: number,
    ...said: Acknowledged[]
  ) =>
    cluster.ask(node, ShareFetch, {
      ...FETCH_DEFAULTS,
      memberId,
      shareSessionEpoch: epoch,
      shareAcquireMode: 1,
      maxRecords: max,
      topics: topicsOf(topicId, [0], said),
    });
  const fetch = async (...args: Parameters<typeof ask>) => textOf(await ask(...args));
  const isLeader = (node: number) => cluster.broker(node).replicas.get('t', 0)?.isLeader === true;
  return { cluster, key, write, ask, fetch, initialize, isLeader };
}

test('a follower names the leader, and after a crash delivers what was not accepted', async () => {
  const { cluster, ask, fetch, isLeader } = await start();
  const response = await ask(2, 'a', 0, 5);
  expect(textOf(response)).toBe('NOT_LEADER_OR_FOLLOWER');
  expect(response.responses[0]?.partitions[0]?.currentLeader.leaderId).toBe(1);
  expect(response.nodeEndpoints).toMatchObject([{ nodeId: 1, host: 'host-1' }]);
  expect(await fetch(1, 'a', 0, 6)).toBe('0-5:1');
  expect(await fetch(1, 'a', 1, 0, ['accept', 2, 3], ['release', 4, 4])).toBe('');
  cluster.kill(1);
  await cluster.until(() => isLeader(2));
  await cluster.advance(15_000);
  expect(await fetch(2, 'a', 0, 10)).toBe('0-1:1 4-4:2 5-9:1');
});

test('a leader that is cut off does not deliver what its successor has confirmed', async () => {
  const { cluster, fetch, isLeader } = await start();
  expect(await fetch(1, 'a', 0, 1)).toBe('0-0:1');
  cluster.cutOff(1);
  await cluster.until(() => isLeader(2));
  await cluster.advance(15_000);
  expect(await fetch(2, 'b', 0, 10)).toBe('0-9:1');
  expect(await fetch(2, 'b', 1, 0, ['accept', 0, 9])).toBe('');
  expect(isLeader(1)).toBe(true);
  expect(await fetch(1, 'a', 1, 10)).toBe('');
});

test('a reset on another broker reaches a fetch that is waiting', async () => {
  const { cluster, key, fetch } = await start();
  await fetch(1, 'old', 0, 10);
  const { clock, share } = cluster.broker(3).services;
  clock.setTimer(1500, () => void share.persister.initialize(key, 2, 4));
  const topics = topicsOf(key.topicId, [0], []);
  const request = { ...FETCH_DEFAULTS, memberId: 'old', shareSessionEpoch: 1, topics };
  // The clock is simulated.
  const startMs = cluster.simulation.nowMs;
  expect(textOf(await cluster.ask(1, ShareFetch, { ...request, maxWaitMs: 20_000 }))).toBe('4-9:1');
  expect(cluster.simulation.nowMs - startMs).toBeLessThan(4000);
});

test('only the current leader moves a group back to the end of its log', async () => {
  const { cluster, key, write, fetch, initialize, isLeader } = await start();
  const startOffset = async () => {
    const summary = cluster.broker(3).services.share.persister.readSummary(key);
    return Reflect.get(await cluster.outcome(summary), 'startOffset');
  };
  await initialize(2, 15);
  expect([await fetch(1, 'a', 0, 10), await startOffset()]).toEqual(['', 10]);
  await fetch(1, 'a', -1, 0);

  // The old leader reaches the share coordinator again, but has not heard of its successor.
  cluster.cutOff(1);
  await cluster.until(() => isLeader(2));
  await write(2);
  await initialize(3, 20);
  jest.spyOn(cluster.broker(1).replicas, 'apply').mockImplementation(() => undefined);
  cluster.networks.heal();
  await cluster.advance(5000);
  expect(isLeader(1)).toBe(true);
  expect([await fetch(1, 'a', 0, 10), await startOffset()]).toEqual(['NOT_LEADER_OR_FOLLOWER', 20]);
});

test('a large request for offsets does not hold up acknowledgements', async () => {
  const { cluster, fetch } = await start();
  await fetch(1, 'a', 0, 10);
  const topics = [{ topicName: 't', partitions: [0] }];
  const groups = Array.from({ length: 600 }, (_, at) => ({
    groupId: at % 2 ? 'g' : `${at}`,
    topics,
  }));
  const call = jest.spyOn(cluster.broker(3).services.share.coordinator, 'call');
  const { services } = cluster.broker(1);
  const context = { session: { isAllowed: () => true, isAllowedSilently: () => true } };
  void describeOffsets({ groups }, context as never, services);
  expect(await fetch(1, 'a', 1, 0, ['accept', 0, 9])).toBe('');
  const operations = call.mock.calls.map(([operation, { groupId }]) => `${operation} ${groupId}`);
  const before = operations.slice(0, operations.indexOf('write g'));
  expect(before.filter((one) => one === 'readSummary g').length).toBeLessThan(100);
});

describe('a log directory fails', () => {
  /** The records and the state are in different directories. The member has accepted 0 to 2. */
  async function startOnTwoDirs() {
    const started = await start({ 'log.dirs': '/a,/b', 'metadata.log.dir': '/data' });
    const { cluster, fetch } = started;
    const dirOf = (node: number, topic: string) =>
      cluster.broker(node).replicas.get(topic, 0)?.log?.dir;
    expect(dirOf(1, 't')).not.toBe(dirOf(1, SHARE_STATE_TOPIC));
    // The controller must know the directory of each replica.
    await cluster.advance(2000);
    expect(await fetch(1, 'a', 0, 6)).toBe('0-5:1');
    expect(await fetch(1, 'a', 1, 0, ['accept', 0, 2])).toBe('');
    return { ...started, dirOf };
  }

  test('under the records: the next leader delivers what was not accepted', async () => {
    const { cluster, fetch, isLeader, dirOf } = await startOnTwoDirs();
    dirOf(1, 't')?.fail('reading', new Error('EIO'));
    expect(await fetch(1, 'a', 2, 5, ['accept', 3, 3])).toBe(
      'UNKNOWN_TOPIC_OR_PARTITION KAFKA_STORAGE_ERROR',
    );
    await cluster.until(() => isLeader(2));
    expect(await fetch(2, 'a', 0, 10)).toBe('3-9:1');
  });

  test('while an acknowledgement is written: the next coordinator stores it', async () => {
    const { cluster, fetch, dirOf } = await startOnTwoDirs();
    const { log } = cluster.broker(3).replicas.get(SHARE_STATE_TOPIC, 0) as Partition;
    const append = (log as Log).appendAsLeader.bind(log);
    jest.spyOn(log as Log, 'appendAsLeader').mockImplementationOnce((...args) => {
      (cluster.diskOf(3) as SimulatedDisk).failAt(0, 'write', 'ENOSPC');
      return append(...args);
    });
    expect(await fetch(1, 'a', 2, 0, ['accept', 3, 4])).toBe('');
    expect(dirOf(3, SHARE_STATE_TOPIC)).toBeUndefined();
    await fetch(1, 'a', -1, 0);
    await cluster.advance(100);
    expect(await fetch(1, 'b', 0, 10)).toBe('5-5:2 6-9:1');
  });

  test('under all replicas of the state: nothing is confirmed or delivered', async () => {
    const { cluster, fetch, dirOf } = await startOnTwoDirs();
    for (const node of cluster.ids) {
      dirOf(node, SHARE_STATE_TOPIC)?.fail('writing', new Error('EIO'));
    }
    expect(await fetch(1, 'a', 2, 5, ['accept', 3, 5])).toBe('COORDINATOR_NOT_AVAILABLE');
    expect(await fetch(1, 'b', 0, 5)).toBe('');
    for (const node of cluster.ids) {
      await cluster.stop(node);
      await cluster.outcome(cluster.boot(node));
    }
    await cluster.advance(15_000);
    const leader = cluster.broker(1).replicas.get('t', 0)?.leaderId ?? -1;
    expect(await fetch(leader, 'c', 0, 10)).toMatch(/^3-.*9:1$/);
  });
});
