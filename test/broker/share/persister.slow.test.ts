/** The share coordinator on real nodes: its topic, its requests, and the persister that calls it. */
import { SHARE_STATE_TOPIC, ZERO_UUID } from '../../../src/base/ids';
import { DeleteTopics } from '../../../src/protocol/apis/delete-topics';
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { InitializeShareGroupState } from '../../../src/protocol/apis/initialize-share-group-state';
import { ReadShareGroupStateSummary } from '../../../src/protocol/apis/read-share-group-state-summary';
import { Errors } from '../../../src/protocol/errors';
import { coordinatorKey } from '../../../src/share/persister';
import { BrokerCluster } from '../../support/broker-cluster';
import { shareCluster } from './support';

const STORED = { isStored: true };
const BATCH = { firstOffset: 7, lastOffset: 8, deliveryState: 2, deliveryCount: 1 };
const CHANGE = {
  stateEpoch: 1,
  leaderEpoch: 0,
  startOffset: 5,
  deliveryCompleteCount: 2,
  stateBatches: [BATCH],
};
const STATE = { stateEpoch: 1, startOffset: 5, stateBatches: [BATCH] };

test('FindCoordinator creates the topic as Kafka does, and checks the keys', async () => {
  const { cluster, key, servicesOf } = await shareCluster(1);
  const find = async (coordinatorKeys: string[]) => {
    const { coordinators } = await cluster.ask(1, FindCoordinator, { keyType: 2, coordinatorKeys });
    return coordinators.map(({ errorCode }) => errorCode);
  };
  const invalid = ['g', 'g:id:0', ` :${key.topicId}:0`, `g:${key.topicId}:x`];
  expect(await find(invalid)).toEqual(invalid.map(() => Errors.INVALID_REQUEST));
  expect(servicesOf(1).image().topicByName(SHARE_STATE_TOPIC)).toBeUndefined();
  expect(await find([coordinatorKey({ ...key, groupId: 'a:b' })])).toEqual([Errors.NONE]);
  const configs = servicesOf(1).image().configOf({ type: 'topic', name: SHARE_STATE_TOPIC });
  expect(Object.fromEntries(configs)).toEqual({
    'cleanup.policy': 'delete',
    'compression.type': 'producer',
    'min.insync.replicas': '2',
    'retention.ms': '-1',
    'segment.bytes': '104857600',
  });
});

test.each([
  ['', Errors.NONE],
  ['org.apache.kafka.server.share.persister.NoOpStatePersister', Errors.NONE],
  [
    'org.apache.kafka.server.share.persister.DefaultStatePersister',
    Errors.COORDINATOR_NOT_AVAILABLE,
  ],
])('one broker is enough only if it is for Kafka, with the persister %j', async (name, code) => {
  const settings = { 'group.share.persister.class.name': name };
  const cluster = await BrokerCluster.start({ roles: ['broker,controller'], settings });
  const coordinatorKeys = [coordinatorKey({ groupId: 'g', topicId: ZERO_UUID, partition: 0 })];
  const { coordinators } = await cluster.ask(1, FindCoordinator, { keyType: 2, coordinatorKeys });
  expect(coordinators).toMatchObject([{ errorCode: code }]);
});

test('each partition of a request has one result, and an empty request has none', async () => {
  const { cluster, key, servicesOf } = await shareCluster(1);
  const { groupId, topicId } = key;
  const initialize = async (id: string, indexes: number[]) => {
    const partitions = indexes.map((partition) => ({ partition, stateEpoch: 3, startOffset: 4 }));
    const request = { groupId: id, topics: [{ topicId, partitions }] };
    const { results } = await cluster.ask(1, InitializeShareGroupState, request);
    return results.map((topic) => topic.partitions.map(({ errorCode }) => errorCode));
  };
  expect(await initialize(groupId, [0])).toEqual([[Errors.NOT_COORDINATOR]]);
  await cluster.outcome(servicesOf(1).share.persister.readSummary(key));
  expect(await initialize('', [0])).toEqual([]);
  expect(await initialize(groupId, [])).toEqual([]);
  expect(await initialize(groupId, [0, 0, 2])).toEqual([[0, Errors.UNKNOWN_TOPIC_OR_PARTITION]]);
  const topics = [{ topicId, partitions: [{ partition: 0, leaderEpoch: -1 }] }];
  const { results } = await cluster.ask(1, ReadShareGroupStateSummary, { groupId, topics });
  const summary = { stateEpoch: 3, leaderEpoch: 0, startOffset: 4, deliveryCompleteCount: 0 };
  expect(results[0]?.partitions).toEqual([
    { partition: 0, errorCode: 0, errorMessage: null, ...summary },
  ]);
});

test('the log is pruned, the state survives that, and it ends with its topic', async () => {
  const { cluster, key, servicesOf, statePartitionOf } = await shareCluster(1, {
    'share.coordinator.cold.partition.snapshot.interval.ms': '1000',
    'share.coordinator.state.topic.prune.interval.ms': '1000',
  });
  const persister = () => servicesOf(1).share.persister;
  const log = () => servicesOf(1).replicas.get(SHARE_STATE_TOPIC, statePartitionOf(key))?.log;
  await cluster.outcome(persister().initialize(key, 1, -1));
  await cluster.outcome(persister().write(key, CHANGE));
  await cluster.until(() => log()?.startOffset === 2);
  expect(log()?.flushedEndOffset).toBe(3);
  await cluster.stop(1);
  await cluster.outcome(cluster.boot(1));
  expect(await cluster.outcome(persister().read(key, 0))).toEqual(STATE);

  await cluster.ask(1, DeleteTopics, { topics: [{ topicId: key.topicId }], timeoutMs: 5_000 });
  await cluster.until(() => log()?.startOffset === 4);
  expect(log()?.endOffset).toBe(4);
  expect(await cluster.outcome(persister().delete(key))).toEqual(STORED);
});

test('calls give the same results on every broker, in order, and through a failover', async () => {
  const { cluster, key: first, servicesOf, coordinatorOf } = await shareCluster(3);
  const { persister } = servicesOf(1).share;
  const keys = ['a', 'b', 'c'].flatMap((groupId) =>
    [0, 1].map((partition) => ({ ...first, groupId, partition })),
  );
  const all = keys.map((key) =>
    Promise.all([
      persister.read(key, 0),
      persister.initialize(key, 9, 0),
      persister.delete(key),
      persister.initialize(key, 1, -1),
      persister.write(key, CHANGE),
      persister.read(key, 1),
      persister.write(key, CHANGE),
      persister.readSummary(key),
    ]),
  );
  const failed = (errorCode: number) => ({ errorCode, errorMessage: expect.any(String) });
  const summary = { stateEpoch: 1, leaderEpoch: 1, startOffset: 5, deliveryCompleteCount: 2 };
  for (const results of await cluster.outcome(Promise.all(all))) {
    expect(results).toEqual([
      failed(Errors.INVALID_REQUEST),
      ...Array(4).fill(STORED),
      STATE,
      failed(Errors.FENCED_LEADER_EPOCH),
      summary,
    ]);
  }
  expect(new Set(keys.map(coordinatorOf))).toEqual(new Set([1, 2, 3]));

  // A frozen broker is the slowest failure: nothing tells the others until its session ends.
  cluster.pause(2);
  const states = await cluster.outcome(Promise.all(keys.map((key) => persister.read(key, 2))));
  expect(states).toEqual(keys.map(() => STATE));
});

test('a call ends with an error if the topic cannot be created, and the log says why', async () => {
  const { cluster, key, servicesOf } = await shareCluster(1, {
    'share.coordinator.state.topic.replication.factor': '3',
  });
  const result = await cluster.outcome(servicesOf(1).share.persister.initialize(key, 1, -1));
  expect(result).toMatchObject({ errorCode: Errors.COORDINATOR_NOT_AVAILABLE });
  const warnings = cluster.lines.filter(({ level }) => level === 'warn');
  expect(warnings.map(({ fields }) => fields.error)).toEqual([
    'INVALID_REPLICATION_FACTOR',
    'COORDINATOR_NOT_AVAILABLE',
  ]);
});
