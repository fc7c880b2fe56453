/** Behaviour that the group scenarios cannot cover, because it needs a whole node. */
import {
  ConsumerGroupDescribe,
  ConsumerGroupHeartbeat,
  DescribeConfigs,
  DescribeGroups,
  FindCoordinator,
  IncrementalAlterConfigs,
  JoinGroup,
  OffsetCommit,
  OffsetFetch,
  SyncGroup,
  UpdateFeatures,
} from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { WholeNode } from '../support/whole-node';

const groupId = 'g';

async function start(settings: Readonly<Record<string, string>> = {}): Promise<WholeNode> {
  const node = await WholeNode.start({ 'offsets.topic.num.partitions': '1', ...settings });
  await node.createTopic('t');
  await node.ask(FindCoordinator, 3, { key: groupId });
  return node;
}

const join = (node: WholeNode) =>
  node.ask(ConsumerGroupHeartbeat, 1, {
    groupId,
    memberId: 'A',
    rebalanceTimeoutMs: 30_000,
    subscribedTopicNames: ['t'],
    topicPartitions: [],
  });

const warnings = (node: WholeNode): string =>
  JSON.stringify(node.machine.lines.filter(({ level }) => level === 'warn'));

test('a member commits and fetches offsets with its epoch, by topic name and by topic id', async () => {
  const node = await start();
  const { memberEpoch, assignment } = await join(node);
  const topic = { name: 't', topicId: assignment?.topicPartitions[0]?.topicId };
  // The member now has a newer epoch than the one with which it commits.
  const member = { groupId, memberId: 'A', memberEpoch };
  await node.ask(ConsumerGroupHeartbeat, 1, { ...member, subscribedTopicNames: ['t', 'u'] });
  for (const version of [9, 10]) {
    const offset = { partitionIndex: 0, committedOffset: BigInt(version) };
    const topics = [{ ...topic, partitions: [{ ...offset, committedMetadata: null }] }];
    await node.ask(OffsetCommit, version, {
      ...member,
      generationIdOrMemberEpoch: memberEpoch,
      topics,
    });
    const fetch = async (epoch: number) => {
      const group = {
        ...member,
        memberEpoch: epoch,
        topics: [{ ...topic, partitionIndexes: [0] }],
      };
      return (await node.ask(OffsetFetch, version, { groups: [group] })).groups[0];
    };
    expect(await fetch(memberEpoch + 1)).toMatchObject({ topics: [{ partitions: [offset] }] });
    expect(await fetch(memberEpoch)).toMatchObject({ errorCode: Errors.STALE_MEMBER_EPOCH });
  }
});

test.each([
  ['gives it a new epoch', ['t', 'u'], 2],
  ['revokes its partitions', ['u'], 0],
])('a member that reconnects recovers from a lost response that %s', async (_, topics, count) => {
  const node = await start();
  await node.createTopic('u');
  const member = { groupId, memberId: 'A', memberEpoch: (await join(node)).memberEpoch };
  const heartbeat = (fields = {}) => node.ask(ConsumerGroupHeartbeat, 1, { ...member, ...fields });
  const lost = await heartbeat({ subscribedTopicNames: topics });
  expect(lost.assignment?.topicPartitions).toHaveLength(count);

  node.reconnect();
  expect(await heartbeat()).toEqual(lost);
  expect(await heartbeat({ memberEpoch: lost.memberEpoch })).toEqual({ ...lost, assignment: null });
});

test('a group has its own settings, and shows its last rebalance only on request', async () => {
  const node = await start();
  const resource = { resourceType: 32, resourceName: groupId };
  const set = async (name: string, value: string) => {
    const resources = [{ ...resource, configs: [{ name, value, configOperation: 0 }] }];
    return (await node.ask(IncrementalAlterConfigs, 1, { resources })).responses[0]?.errorCode;
  };
  expect(await set('consumer.assignor.name', 'other')).toBe(Errors.INVALID_CONFIG);
  await set('consumer.assignor.name', 'range');
  await set('consumer.heartbeat.interval.ms', '7000');
  expect(await join(node)).toMatchObject({ heartbeatIntervalMs: 7000 });
  const resources = [{ ...resource, configurationKeys: ['consumer.assignor.name'] }];
  const { results } = await node.ask(DescribeConfigs, 4, { resources });
  expect(results[0]?.configs).toMatchObject([{ value: 'range' }]);
  const plain = await node.ask(ConsumerGroupDescribe, 0, { groupIds: [groupId, ''] });
  expect(plain.groups).toMatchObject([
    { assignorName: 'range', lastRebalance: null },
    { errorCode: Errors.INVALID_GROUP_ID },
  ]);
  const { groups } = await node.ask(ConsumerGroupDescribe, 1, {
    groupIds: [groupId],
    includeLastRebalance: true,
  });
  expect(groups[0]?.lastRebalance).toMatchObject({ memberId: 'A', reason: 'member joined' });
});

test.each([
  ['group.version=1', {}],
  ['add consumer to', { 'group.coordinator.rebalance.protocols': 'classic' }],
])('if the protocol is disabled, the log says: %s', async (fix, settings) => {
  const node = await start(settings);
  const featureUpdates = [{ feature: 'group.version', maxVersionLevel: 0, upgradeType: 2 }];
  await node.ask(UpdateFeatures, 1, { featureUpdates });
  const rejected = { errorCode: Errors.UNSUPPORTED_VERSION };
  expect(await join(node)).toMatchObject(rejected);
  expect((await node.ask(ConsumerGroupDescribe, 1, { groupIds: [groupId] })).groups).toMatchObject([
    rejected,
  ]);
  expect(warnings(node)).toContain(fix);
});

test.each([
  [{ 'group.consumer.assignors': 'com.example.Assignor' }, 'list uniform, range or both'],
  [{ 'group.consumer.session.timeout.ms': '5000' }, 'must be less than'],
  [{ 'group.share.session.timeout.ms': '5000' }, 'must be less than'],
  [{ 'group.share.assignors': 'simple,other' }, 'set it to simple'],
  [
    { 'group.share.min.delivery.count.limit': '4', 'group.share.delivery.count.limit': '3' },
    'change one',
  ],
  [{ 'group.share.max.size': '3', 'group.share.max.share.sessions': '2' }, 'change one'],
  [{ 'group.consumer.min.session.timeout.ms': '50000' }, 'change one'],
])('a node does not start with %j', async (settings, message) => {
  await expect(start(settings)).rejects.toThrow(message);
});

test('a classic assignment may exceed max.message.bytes, but not a segment', async () => {
  const node = await start({
    'message.max.bytes': '1000',
    'offsets.topic.segment.bytes': '1048576',
  });
  const { memberId, generationId } = await node.ask(JoinGroup, 3, {
    groupId,
    sessionTimeoutMs: 60_000,
    protocolType: 'other',
    protocols: [{ name: 'any', metadata: Buffer.alloc(0) }],
  });
  const sync = (bytes: number) =>
    node.ask(SyncGroup, 3, {
      groupId,
      memberId,
      generationId,
      assignments: [{ memberId, assignment: Buffer.alloc(bytes) }],
    });
  expect((await sync(1_100_000)).errorCode).toBe(Errors.UNKNOWN_SERVER_ERROR);
  expect(warnings(node)).toMatch(/1100\d{3} bytes/);
  expect((await sync(5_000)).assignment).toHaveLength(5_000);
  const { groups } = await node.ask(DescribeGroups, 5, { groups: [groupId] });
  expect(groups).toMatchObject([{ groupState: 'Stable', lastRebalance: null }]);
});

test('a member is described with the partitions that it revokes, until it confirms that', async () => {
  const node = await start({ 'group.consumer.assignment.interval.ms': '0' });
  await node.createTopic('u');
  const { memberEpoch, assignment } = await join(node);
  const member = { groupId, memberId: 'A', memberEpoch };
  const topicsOfMember = async () => {
    const { groups } = await node.ask(ConsumerGroupDescribe, 1, { groupIds: [groupId] });
    const { assignment, targetAssignment } = groups[0]?.members[0] ?? {};
    return [assignment, targetAssignment].map((each) =>
      each?.topicPartitions.map(({ topicName }) => topicName),
    );
  };
  const topicPartitions = assignment?.topicPartitions;
  await node.ask(ConsumerGroupHeartbeat, 1, {
    ...member,
    subscribedTopicNames: ['u'],
    rebalanceTimeoutMs: 60_000,
    topicPartitions,
  });
  expect(await topicsOfMember()).toEqual([['t'], ['u']]);
  await node.ask(ConsumerGroupHeartbeat, 1, { ...member, topicPartitions: [] });
  expect(await topicsOfMember()).toEqual([['u'], ['u']]);
});
