/** What `reset` and `restore` do to the leaders of partitions. */
import { OFFSETS_TOPIC } from '../../../src/base/ids';
import { AlterPartitionReassignments, Produce } from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import { PLUMBING } from '../../../src/testing/plumbing';
import { commitOffsets } from '../../../src/tools/admin/offsets';
import type { SimulatedBroker } from '../idle/simulated-broker';
import {
  clientOf,
  contents,
  fetchFrom,
  startOneNode,
  startTwoNodes,
  write,
} from './simulated-clients';

/** The partitions of a topic in the metadata of each running node. */
const partitionsOf = ({ cluster }: SimulatedBroker, topic = 't') =>
  cluster.runningBrokers.map(({ services }) => [
    ...(services.image().topicByName(topic)?.partitions ?? []),
  ]);

const leadersOf = (broker: SimulatedBroker, topic = 't') =>
  partitionsOf(broker, topic).map((partitions) => partitions.map(({ leader }) => leader));

async function waitUntilNode1LeadsAll(broker: SimulatedBroker): Promise<void> {
  while (leadersOf(broker)[0]?.includes(2)) await broker.clock.sleep(100);
}

async function reassign(broker: SimulatedBroker, name: string, replicas: number[]): Promise<void> {
  const topics = [{ name, partitions: [{ partitionIndex: 0, replicas }] }];
  await clientOf(broker).sendToController(AlterPartitionReassignments, { topics });
}

test('after each kind of outage, all nodes know the preferred leaders, and offsets start at 0', async () => {
  const settings = { 'broker.session.timeout.ms': 1000, 'broker.heartbeat.interval.ms': 200 };
  const broker = await startTwoNodes({ settings });
  const leaders = leadersOf(broker);
  const node = broker.cluster.node(2);
  const outages = [
    () => node.kill(),
    () => node.pause(),
    () => node.partition(1),
    () => node.restart(),
  ];
  for (const startOutage of outages) {
    await startOutage();
    await waitUntilNode1LeadsAll(broker);
    for (const partition of [0, 1]) await write(broker, 'a', partition);
    await broker.reset();
    expect(leadersOf(broker)).toEqual(leaders);
    for (const partition of [0, 1]) await write(broker, 'b', partition);
    expect(await contents(broker)).toEqual(['0:b', '0:b']);
  }
});

test('a reset undoes moveLeader, also in a created topic, and changes no other partition', async () => {
  const broker = await startTwoNodes();
  await broker.cluster.createTopics(['created:2']);
  await broker.moveCoordinator({ group: 'g' });
  await broker.reset();
  const describeAll = () => ({
    moved: [leadersOf(broker), leadersOf(broker, 'created')],
    others: [partitionsOf(broker)[0]?.[1], partitionsOf(broker, OFFSETS_TOPIC)],
  });
  const before = describeAll();
  for (const topic of ['t', 'created']) await broker.moveLeader(topic, 0);
  await broker.reset();
  expect(describeAll()).toEqual(before);
});

test('a restore elects the preferred leaders of its snapshot, and the next file gets the first ones', async () => {
  const broker = await startTwoNodes();
  const initialLeaders = leadersOf(broker);
  for (const partition of [0, 1]) await broker.moveLeader('t', partition);
  await write(broker, 'a');
  const snapshot = await broker.snapshot();
  const savedLeaders = leadersOf(broker);
  await broker.moveLeader('t', 0);
  await broker.restore(snapshot);
  expect([leadersOf(broker), await contents(broker)]).toEqual([savedLeaders, ['0:a']]);
  await broker[PLUMBING].resetForReuse();
  expect(leadersOf(broker)).toEqual(initialLeaders);
});

test('a created topic keeps a reassignment to other nodes, even after moveLeader', async () => {
  const broker = await startTwoNodes();
  await broker.cluster.createTopics(['created']);
  await broker.moveLeader('created');
  await reassign(broker, 'created', [2]);
  await broker.reset();
  expect(partitionsOf(broker, 'created')[0]).toMatchObject([{ leader: 2, replicas: [2] }]);
});

test('a former leader accepts writes for a partition that a reset has moved, until its leader changes again', async () => {
  const broker = await startTwoNodes();
  const produce = async (nodeId: number, indexes: number[]) => {
    const records = buildBatch([{ timestamp: broker.clock.wallMs(), key: 'k', value: 'v' }]);
    const topicData = [{ name: 't', partitionData: indexes.map((index) => ({ index, records })) }];
    const request = { acks: -1, timeoutMs: 60_000, topicData };
    const channel = await broker.connect('shop', broker.cluster.node(nodeId).port);
    const { responses } = await channel.request(Produce, 7, request);
    return responses[0]?.partitionResponses.map(({ errorCode }) => errorCode);
  };
  const { NONE, NOT_LEADER_OR_FOLLOWER: NOT_LEADER } = Errors;

  const formerLeader = await broker.moveLeader('t', 0);
  await broker.reset();
  expect(await produce(formerLeader, [0, 1])).toEqual([NONE, NONE]);
  expect(await contents(broker)).toEqual(['0:v', '0:v']);

  // A test that moves the leader itself must see what Kafka does.
  await broker.moveLeader('t', 0);
  await broker.moveLeader('t', 0);
  expect(await produce(formerLeader, [0, 1])).toEqual([NOT_LEADER, NONE]);
});

test('the error of a move on a single broker does not reach the next test', async () => {
  const broker = await startOneNode();
  const client = clientOf(broker);
  const commit = () => commitOffsets(client, 'g', [{ topic: 't', partition: 0, newOffset: 0 }]);
  await client.retry(commit);
  await fetchFrom(client, 0);
  await broker.moveLeader('t');
  await broker.moveCoordinator({ group: 'g' });
  await broker.reset();
  await commit();
  expect([await fetchFrom(client, 0), await broker.faults()]).toEqual([[], []]);
});
