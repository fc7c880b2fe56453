/** JoinGroup for each type of group. The expected responses are those of Apache Kafka 4.4. */
import {
  ConsumerGroupDescribe,
  ConsumerGroupHeartbeat,
  FindCoordinator,
  JoinGroup,
  ShareGroupHeartbeat,
  StreamsGroupHeartbeat,
} from '../../../src/protocol/apis';
import { encodeSubscription } from '../../../src/protocol/consumer-protocol';
import { Errors } from '../../../src/protocol/errors';
import { streamsJoin } from '../../support/topologies';
import { WholeNode } from '../support/whole-node';

const groupId = 'g';
const metadata = encodeSubscription({ topics: ['t'], ownedPartitions: [] });
const JOIN = {
  groupId,
  memberId: '',
  sessionTimeoutMs: 30_000,
  rebalanceTimeoutMs: 30_000,
  protocolType: 'consumer',
  protocols: [{ name: 'range', metadata }],
};
const SHARE_JOIN = { groupId, memberId: 'A', memberEpoch: 0, subscribedTopicNames: ['t'] };
const CONSUMER_JOIN = { ...SHARE_JOIN, rebalanceTimeoutMs: 30_000, topicPartitions: [] };

const FIRST_JOINS = {
  classic: (node: WholeNode) => node.ask(JoinGroup, 3, JOIN),
  consumer: (node: WholeNode) => node.ask(ConsumerGroupHeartbeat, 1, CONSUMER_JOIN),
  share: (node: WholeNode) => node.ask(ShareGroupHeartbeat, 1, SHARE_JOIN),
  streams: (node: WholeNode) => node.ask(StreamsGroupHeartbeat, 1, streamsJoin('t')),
};

async function startWithGroup(type: keyof typeof FIRST_JOINS, settings = {}): Promise<WholeNode> {
  const node = await WholeNode.start({
    'offsets.topic.num.partitions': '1',
    'group.initial.rebalance.delay.ms': '0',
    ...settings,
  });
  await node.ask(FindCoordinator, 3, { key: groupId });
  expect((await FIRST_JOINS[type](node)).errorCode).toBe(Errors.NONE);
  return node;
}

test.each([
  ['classic', 'INVALID_SESSION_TIMEOUT', 'B', { sessionTimeoutMs: 1 }],
  ['classic', 'INCONSISTENT_GROUP_PROTOCOL', 'B', { protocolType: 'connect' }],
  ['classic', 'UNKNOWN_MEMBER_ID', 'B', {}],
  ['consumer', 'INVALID_SESSION_TIMEOUT', 'B', { sessionTimeoutMs: 1 }],
  ['consumer', 'INCONSISTENT_GROUP_PROTOCOL', '', { protocolType: 'connect' }],
  ['consumer', 'UNKNOWN_MEMBER_ID', '', { groupInstanceId: 'unknown' }],
  ['share', 'INVALID_SESSION_TIMEOUT', 'B', { sessionTimeoutMs: 1 }],
  ['share', 'INCONSISTENT_GROUP_PROTOCOL', '', {}],
  ['streams', 'INVALID_SESSION_TIMEOUT', 'B', { sessionTimeoutMs: 1 }],
  ['streams', 'INCONSISTENT_GROUP_PROTOCOL', '', {}],
] as const)('a %s group sends %s with the member id %j', async (type, error, memberId, fields) => {
  const node = await startWithGroup(type);
  const response = await node.ask(JoinGroup, 9, { ...JOIN, memberId: 'B', ...fields });
  expect(response).toMatchObject({ errorCode: Errors[error], memberId, generationId: -1 });
});

test.each(['classic', 'consumer'] as const)('a full %s group omits the member id', async (type) => {
  const limits = { 'group.max.size': '1', 'group.consumer.max.size': '1' };
  const node = await startWithGroup(type, limits);
  const response = await node.ask(JoinGroup, 9, { ...JOIN, memberId: 'B' });
  expect(response).toMatchObject({ errorCode: Errors.GROUP_MAX_SIZE_REACHED, memberId: '' });
});

test('a member of a consumer group keeps its instance id if it rejoins without one', async () => {
  const node = await startWithGroup('consumer');
  const { memberId } = await node.ask(JoinGroup, 9, { ...JOIN, groupInstanceId: 'i' });
  expect((await node.ask(JoinGroup, 9, { ...JOIN, memberId })).errorCode).toBe(Errors.NONE);
  const { groups } = await node.ask(ConsumerGroupDescribe, 1, { groupIds: [groupId] });
  expect(groups[0]?.members).toContainEqual(expect.objectContaining({ memberId, instanceId: 'i' }));
});
