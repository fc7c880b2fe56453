/** Behaviour that the streams group scenarios cannot cover, because it needs a whole node. */
import { layoutIn } from '../../../src/group/streams/layout';
import { Topology } from '../../../src/group/streams/topology';
import {
  FindCoordinator,
  StreamsGroupDescribe,
  StreamsGroupHeartbeat,
  StreamsGroupTopologyDescriptionUpdate,
} from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { streamsJoin, topologyOf } from '../../support/topologies';
import { WholeNode } from '../support/whole-node';

async function start(settings: Readonly<Record<string, string>> = {}): Promise<WholeNode> {
  const node = await WholeNode.start({
    'offsets.topic.num.partitions': '1',
    'group.streams.initial.rebalance.delay.ms': '0',
    'auto.create.topics.enable': 'false',
    ...settings,
  });
  await node.createTopic('t');
  await node.ask(FindCoordinator, 3, { key: 'g' });
  return node;
}

/** The join of a member whose changelog `s` has this `cleanup.policy`. */
function joinWithPolicy(value: string) {
  const topicConfigs = [{ key: 'cleanup.policy', value }];
  const subtopologies = topologyOf('t,+s').subtopologies.map((one) => ({
    ...one,
    stateChangelogTopics: one.stateChangelogTopics.map((topic) => ({ ...topic, topicConfigs })),
  }));
  return { ...streamsJoin(''), topology: { epoch: 0, subtopologies } };
}

test('the first heartbeat creates the internal topics and returns the tasks', async () => {
  const node = await start();
  expect(await node.ask(StreamsGroupHeartbeat, 1, joinWithPolicy('compact'))).toMatchObject({
    memberEpoch: 2,
    status: [],
    activeTasks: [{ subtopologyId: '0', partitions: [0] }],
    taskOffsetIntervalMs: 60_000,
    acceptableRecoveryLag: 10_000,
    topologyDescriptionRequired: false,
  });
  const settings = node.node.services.image().configOf({ type: 'topic', name: 's' });
  expect(settings.get('cleanup.policy')).toBe('compact');

  // Like a Kafka without a plug-in for topology descriptions.
  const request = { groupIds: ['g', ''], includeTopologyDescription: true };
  expect((await node.ask(StreamsGroupDescribe, 1, request)).groups).toMatchObject([
    { groupState: 'Stable', topologyDescriptionStatus: 1, topologyDescription: null },
    { errorCode: Errors.INVALID_GROUP_ID },
  ]);
  const topologyDescription = { subtopologies: [], globalStores: [] };
  const update = { groupId: 'g', topologyDescription };
  expect(await node.ask(StreamsGroupTopologyDescriptionUpdate, 0, update)).toMatchObject({
    errorCode: Errors.UNSUPPORTED_VERSION,
    errorMessage: 'The broker has no streams group topology description plugin configured.',
  });
});

test('the status says why a topic was not created, and the broker retries later', async () => {
  const node = await start();
  const { status, memberEpoch } = await node.ask(StreamsGroupHeartbeat, 0, joinWithPolicy('x'));
  expect(status?.[0]?.statusDetail).toMatch(
    /^Internal topics are missing: s; Creation failed: s \(.*cleanup/,
  );
  const send = jest.spyOn(node.node.services.controller, 'send');
  const ping = () =>
    node.ask(StreamsGroupHeartbeat, 0, { groupId: 'g', memberId: 'A', memberEpoch });
  expect((await ping()).status).toEqual(status);
  expect(send).toHaveBeenCalledTimes(0);
  await node.world.advance(10_000);
  expect((await ping()).status).toEqual(status);
  expect(send).toHaveBeenCalledTimes(1);
});

test('a group keeps only a limited number of task offsets', async () => {
  const node = await start();
  const taskOffsets = Array.from({ length: 17_000 }, (_, partition) => {
    return { subtopologyId: '0', partition, offset: 1n };
  });
  for (const memberId of 'ABAC') {
    await node.ask(StreamsGroupHeartbeat, 1, { ...streamsJoin('t', memberId), taskOffsets });
  }
  const { groups } = await node.ask(StreamsGroupDescribe, 1, { groupIds: ['g'] });
  expect(groups[0]?.members.map((one) => one.taskOffsets.length)).toEqual([17_000, 17_000, 0]);
});

test('a large topology gets its internal topics in parts, and then its tasks', async () => {
  const node = await start();
  const send = jest.spyOn(node.node.services.controller, 'send');
  const topology = Array.from({ length: 501 }, (_, id) => `t,+s${id}`).join('|');
  await node.ask(StreamsGroupHeartbeat, 1, streamsJoin(topology));
  await node.world.advance(5_000);
  const { status, activeTasks } = await node.ask(StreamsGroupHeartbeat, 1, streamsJoin(topology));
  expect([status, activeTasks?.length]).toEqual([[], 501]);
  const requests = send.mock.calls.map(([, request]) => request as { topics: unknown[] });
  expect(requests.map(({ topics }) => topics.length)).toEqual([500, 1]);
});

test('a group computes its layout again only if one of its own topics changes', async () => {
  const node = await start();
  const topology = new Topology(topologyOf('t,u'));
  const layout = () => layoutIn(node.node.services.image(), topology);
  const first = layout();
  await node.createTopic('other');
  expect(layout()).toBe(first);
  await node.createTopic('u');
  expect([...layout().taskCounts]).toEqual([['0', 1]]);
});
