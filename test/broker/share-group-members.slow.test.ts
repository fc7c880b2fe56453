/** The members and offsets of a share group while its coordinator moves in a cluster. */
import { OFFSETS_TOPIC } from '../../src/base/ids';
import {
  AlterShareGroupOffsets,
  CreateTopics,
  DescribeShareGroupOffsets,
  FindCoordinator,
  Produce,
  ShareGroupHeartbeat,
} from '../../src/protocol/apis';
import { Errors } from '../../src/protocol/errors';
import { buildBatch } from '../../src/protocol/records/builder';
import { BrokerCluster } from '../support/broker-cluster';

const groupId = 'g';
const PARTITIONS = [0, 1, 2];

/** Brokers 2, 3 and 4 each lead one partition of `t`. */
async function start() {
  const cluster = await BrokerCluster.start({
    roles: ['controller', 'broker', 'broker', 'broker'],
    settings: {
      'offsets.topic.num.partitions': '1',
      'offsets.topic.replication.factor': '3',
      'share.coordinator.state.topic.num.partitions': '3',
      'share.coordinator.state.topic.replication.factor': '3',
    },
  });
  const assignments = PARTITIONS.map((partitionIndex) => ({
    partitionIndex,
    brokerIds: PARTITIONS.map((step) => 2 + ((partitionIndex + step) % 3)),
  }));
  const topic = { name: 't', numPartitions: -1, replicationFactor: -1, assignments, configs: [] };
  await cluster.ask(2, CreateTopics, { topics: [topic], timeoutMs: 5000 });
  await cluster.ask(2, FindCoordinator, { coordinatorKeys: [groupId] });
  await cluster.advance(500);
  const topicOf = (name: string) => cluster.broker(1).quorum.metadata.image.topicByName(name);
  const leaderOf = (name: string, partition: number): number =>
    topicOf(name)?.partitions.get(partition)?.leader ?? -1;
  const coordinator = () => leaderOf(OFFSETS_TOPIC, 0);
  return {
    cluster,
    coordinator,
    /** Partition n gets n + 1 records. */
    async write() {
      for (const index of PARTITIONS) {
        const record = { timestamp: 0, key: null, value: null };
        const records = buildBatch(new Array(index + 1).fill(record), {});
        const topicData = [{ topicId: topicOf('t')?.id, partitionData: [{ index, records }] }];
        const request = { transactionalId: null, acks: -1, timeoutMs: 30_000, topicData };
        await cluster.ask(leaderOf('t', index), Produce, request);
      }
    },
    heartbeat: (memberEpoch: number) =>
      cluster.ask(coordinator(), ShareGroupHeartbeat, {
        groupId,
        memberId: 'A',
        memberEpoch,
        subscribedTopicNames: ['t'],
      }),
    async offsets() {
      const request = { groups: [{ groupId, topics: null }] };
      const { groups } = await cluster.ask(coordinator(), DescribeShareGroupOffsets, request);
      return groups[0]?.topics[0]?.partitions.map(({ startOffset, lag }) => [startOffset, lag]);
    },
    async killCoordinator() {
      const id = coordinator();
      cluster.kill(id);
      await cluster.until(() => coordinator() !== id);
      await cluster.advance(2000);
      return id;
    },
  };
}

test('start offsets and lags use the ends of all leaders, and a new coordinator continues', async () => {
  const { cluster, coordinator, write, heartbeat, offsets, killCoordinator } = await start();
  await write();
  const joined = await heartbeat(0);
  expect(joined.assignment?.topicPartitions[0]?.partitions).toEqual(PARTITIONS);
  await write();
  expect(await offsets()).toEqual(PARTITIONS.map((index) => [index + 1, index + 1]));

  await killCoordinator();
  expect(await heartbeat(joined.memberEpoch)).toEqual(joined);
  // The new coordinator also ends the session.
  await cluster.advance(46_000);
  const partitions = PARTITIONS.map((partitionIndex) => ({ partitionIndex, startOffset: 4n }));
  const request = { groupId, topics: [{ topicName: 't', partitions }] };
  const { responses } = await cluster.ask(coordinator(), AlterShareGroupOffsets, request);
  const codes = responses[0]?.partitions.map(({ errorCode }) => errorCode);
  expect(codes).toEqual([Errors.OFFSET_OUT_OF_RANGE, Errors.NONE, Errors.NONE]);
  expect((await offsets())?.flat()).toEqual([1, 1, 4, 0, 4, 2]);
});

test('a new coordinator completes the initialization that the old one began', async () => {
  const { cluster, coordinator, write, heartbeat, offsets, killCoordinator } = await start();
  await write();
  const persister = cluster.broker(coordinator()).brokerRole?.ensureShare().persister;
  if (persister === undefined) throw new Error('the coordinator is no broker');
  jest.spyOn(persister, 'initialize').mockReturnValue(new Promise(() => undefined));
  // The response does not wait forever.
  const joined = await heartbeat(0);
  expect(joined).toMatchObject({ errorCode: Errors.NONE, assignment: { topicPartitions: [] } });

  // The internal topic of the share coordinator needs all three brokers.
  await cluster.outcome(cluster.boot(await killCoordinator()));
  await cluster.advance(2000);
  const next = await heartbeat(joined.memberEpoch);
  expect(next.assignment?.topicPartitions[0]?.partitions).toEqual(PARTITIONS);
  // Kafka would mistake the topic for a known one, and start at 0.
  expect(await offsets()).toEqual(PARTITIONS.map((index) => [index + 1, 0]));
});

test('a coordinator that is cut off stops deleting, because its successor may add state', async () => {
  const { cluster, coordinator, heartbeat } = await start();
  await heartbeat(0);
  await heartbeat(-1);
  const id = coordinator();
  const { share } = cluster.broker(id).services;
  const remove = share.persister.delete.bind(share.persister);
  // It has recorded that the deletion begins, and is then partitioned.
  jest.spyOn(share.persister, 'delete').mockImplementationOnce((...args) => {
    cluster.cutOff(id);
    return remove(...args);
  });
  const calls = [2, 3, 4].map((one) =>
    jest.spyOn(cluster.broker(one).services.share.coordinator, 'call'),
  );
  void share.groupStates.deleteGroup(groupId).catch(() => undefined);
  await cluster.advance(13_000);
  expect(coordinator()).not.toBe(id);
  for (const call of calls) call.mockClear();
  cluster.networks.heal();
  await cluster.until(() => share.groupStates.isIdle);
  expect(calls.flatMap(({ mock }) => mock.calls)).toEqual([]);
});
