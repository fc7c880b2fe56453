/** The members of share groups, on a whole node with its share coordinator. */
import {
  ConsumerGroupDescribe,
  ConsumerGroupHeartbeat,
  DescribeGroups,
  Heartbeat,
  JoinGroup,
  ListGroups,
  OffsetCommit,
  OffsetDelete,
  OffsetFetch,
  ShareGroupHeartbeat,
} from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { groupId, nameOf, partitionsOf, ShareGroupNode } from '../support/share-group-node';

const commit = async ({ node }: ShareGroupNode) => {
  const partitions = [{ partitionIndex: 0, committedOffset: 1n, committedMetadata: null }];
  const request = { groupId, generationIdOrMemberEpoch: -1, topics: [{ name: 't', partitions }] };
  return nameOf((await node.ask(OffsetCommit, 8, request)).topics[0]?.partitions[0]);
};

test('members get partitions at once, share them, and are removed when their sessions time out', async () => {
  const group = await ShareGroupNode.start({ 'group.share.max.size': '2' });
  const first = await group.join('A');
  expect([first.memberEpoch, partitionsOf(first)]).toEqual([2, [0]]);
  expect(partitionsOf(await group.join('B'))).toEqual([0]);
  expect(nameOf(await group.join('C'))).toBe('GROUP_MAX_SIZE_REACHED');

  // The first response is lost, so the member repeats its epoch.
  expect(await group.heartbeat('A', 2)).toMatchObject({ memberEpoch: 3, assignment: null });
  expect(partitionsOf(await group.heartbeat('A', 2, ['t']))).toEqual([0]);
  expect(nameOf(await group.heartbeat('A', 1))).toBe('FENCED_MEMBER_EPOCH');
  expect(nameOf(await group.heartbeat('A', 4))).toBe('FENCED_MEMBER_EPOCH');
  expect(await group.join('A')).toMatchObject({ memberEpoch: 3 });
  expect(await group.heartbeat('B', -1)).toMatchObject({ errorCode: 0, memberEpoch: -1 });
  expect(nameOf(await group.heartbeat('B', 3))).toBe('UNKNOWN_MEMBER_ID');
  expect(await group.describe()).toMatchObject({
    groupState: 'Stable',
    groupEpoch: 4,
    assignorName: 'simple',
    members: [{ memberId: 'A', assignment: { topicPartitions: [{ topicName: 't' }] } }],
  });

  await group.node.world.advance(45_000);
  expect(await group.describe()).toMatchObject({ groupState: 'Empty', members: [] });
  const { rebalances } =
    group.node.node.brokerRole?.ensureGroups().terms.get(0)?.decider.timelineOf(groupId) ?? {};
  expect(rebalances?.map(({ kind, result }) => [kind, result?.members])).toEqual([
    ['member_joined', 1],
    ['member_joined', 2],
    ['member_left', undefined],
    ['member_timed_out', 0],
  ]);
});

test('a faulty heartbeat gets the error of Kafka, and creates no group', async () => {
  const group = await ShareGroupNode.start();
  const join = { groupId, memberId: 'A', subscribedTopicNames: ['t'] };
  for (const [change, errorMessage] of [
    [{ memberId: 'x'.repeat(37) }, 'Invalid member id in the request.'],
    [{ groupId: ' ' }, "GroupId can't be empty."],
    [{ rackId: '' }, "RackId can't be empty."],
    [{ memberEpoch: -2 }, 'MemberEpoch is invalid.'],
    [{ subscribedTopicNames: [] }, 'To join, subscribe to at least one topic.'],
  ] as const) {
    const response = await group.node.ask(ShareGroupHeartbeat, 1, { ...join, ...change });
    expect(response).toMatchObject({ errorCode: Errors.INVALID_REQUEST, errorMessage });
  }
  expect(nameOf(await group.heartbeat('A', 1))).toBe('GROUP_ID_NOT_FOUND');
  expect(nameOf(await group.heartbeat('A', -1))).toBe('GROUP_ID_NOT_FOUND');
  expect(await group.deleteOffsets()).toBe('GROUP_ID_NOT_FOUND');
  expect(await group.describe()).toMatchObject({ errorMessage: 'Group g not found.' });

  expect(await commit(group)).toBe('NONE');
  expect(await group.join()).toMatchObject({ errorMessage: 'Group g is not a share group.' });
  expect(await group.alter(0n)).toBe('GROUP_ID_NOT_FOUND');
});

test('a large assignment comes from the worker thread, with the next heartbeat', async () => {
  const group = await ShareGroupNode.start();
  const first = await group.join('A', ['t', ...Array.from({ length: 5_000 }, (_, at) => `t${at}`)]);
  expect(partitionsOf(first)).toEqual([]);
  expect(partitionsOf(await group.heartbeat('A', first.memberEpoch))).toEqual([0]);
});

test('an empty share group neither expires nor serves the APIs of other groups', async () => {
  const group = await ShareGroupNode.start({ 'offsets.retention.check.interval.ms': '1000' });
  const { node } = group;
  await group.join();
  await group.heartbeat('A', -1);
  const protocols = [{ name: 'p', metadata: Buffer.alloc(0) }];
  const classic = { groupId, sessionTimeoutMs: 10_000, protocolType: 'consumer', protocols };
  expect(nameOf(await node.ask(JoinGroup, 3, classic))).toBe('INCONSISTENT_GROUP_PROTOCOL');
  expect(nameOf(await node.ask(Heartbeat, 4, { groupId }))).toBe('UNKNOWN_MEMBER_ID');
  const member = { groupId, memberId: 'A', rebalanceTimeoutMs: 1, topicPartitions: [] };
  const groupIds = [groupId];
  expect([
    nameOf(await node.ask(ConsumerGroupHeartbeat, 1, { ...member, subscribedTopicNames: ['t'] })),
    nameOf((await node.ask(ConsumerGroupDescribe, 1, { groupIds })).groups[0]),
    nameOf((await node.ask(DescribeGroups, 6, { groups: groupIds })).groups[0]),
    nameOf(await node.ask(OffsetDelete, 0, { groupId })),
    await commit(group),
  ]).toEqual(new Array(5).fill('GROUP_ID_NOT_FOUND'));
  const fetched = await node.ask(OffsetFetch, 8, { groups: [{ groupId, topics: null }] });
  expect(fetched.groups).toMatchObject([{ errorCode: Errors.NONE, topics: [] }]);
  expect((await node.ask(ListGroups, 5, { typesFilter: ['Share'] })).groups).toMatchObject([
    { groupId, groupType: 'share', protocolType: 'share', groupState: 'Empty' },
  ]);
});

test("a group's own settings apply within the limits of the broker", async () => {
  const group = await ShareGroupNode.start();
  expect(await group.set('share.heartbeat.interval.ms', '4999')).toBe('INVALID_CONFIG');
  expect(await group.set('share.heartbeat.interval.ms', '7000')).toBe('NONE');
  expect(await group.set('share.auto.offset.reset', 'earliest')).toBe('NONE');
  expect(await group.join()).toMatchObject({ heartbeatIntervalMs: 7000 });
  // The leader of the partition chooses the start offset.
  expect(await group.offsets()).toEqual(['t-0: start -1, lag -1']);
});
