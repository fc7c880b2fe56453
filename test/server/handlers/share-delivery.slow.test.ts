/** ShareFetch in a cluster, where the leader and the share coordinator are different brokers. */
import { CreateTopics, Produce, ShareFetch } from '../../../src/protocol/apis';
import { buildBatch } from '../../../src/protocol/records/builder';
import { describeOffsets } from '../../../src/server/handlers/share/group-offsets';
import { BrokerCluster } from '../../support/broker-cluster';
import { FETCH_DEFAULTS, type Said, textOf, topicsOf } from '../support/share-member';

/** The topic `t` has the records 0 to 9. Its leader is not the coordinator of the group `g`. */
async function start() {
  const cluster = await BrokerCluster.start({
    roles: ['broker,controller', 'broker,controller', 'broker,controller'],
    settings: { 'share.coordinator.state.topic.num.partitions': '1' },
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
  await cluster.ask(1, Produce, { transactionalId: null, acks: -1, timeoutMs: 5000, topicData });
  const key = { groupId: 'g', topicId, partition: 0 };
  const initialize = (stateEpoch: number, startOffset: number) =>
    cluster.outcome(
      cluster.broker(3).services.share.persister.initialize(key, stateEpoch, startOffset),
    );
  await initialize(1, 0);
  /** A group that is created again starts with the same state epoch. */
  const recreate = async () => {
    await cluster.outcome(cluster.broker(3).services.share.persister.delete(key));
    await initialize(1, 0);
  };
  const ask = (node: number, memberId: string, epoch: number, max: number, ...said: Said[]) =>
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
  return { cluster, ask, fetch, initialize, recreate, isLeader };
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

test('a reset on another broker reaches a new member while an old session stays open', async () => {
  const { fetch, initialize } = await start();
  await fetch(1, 'old', 0, 10);
  await fetch(1, 'old', 1, 0, ['accept', 0, 9]);
  await initialize(2, 4);
  expect(await fetch(1, 'new', 0, 10)).toBe('4-9:1');
});

test('a group that is deleted and created again inherits nothing from an old session', async () => {
  const { cluster, fetch, recreate } = await start();
  await fetch(1, 'old', 0, 10);
  await fetch(1, 'old', 1, 0, ['accept', 5, 9]);
  await recreate();
  // The start offset is the same too.
  expect(await fetch(1, 'second', 0, 10)).toBe('0-9:1');
  await fetch(1, 'second', 1, 0, ['accept', 0, 4]);
  await recreate();
  await cluster.advance(2000);
  // This write would move the start offset of the new group.
  expect(await fetch(1, 'second', 2, 0, ['accept', 5, 9])).toBe('NOT_LEADER_OR_FOLLOWER');
  expect(await fetch(1, 'third', 0, 10)).toBe('0-9:1');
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
