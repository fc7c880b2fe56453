/** How the group coordinator initializes, describes, resets and deletes a share group's state. */
import { deferred } from '../../../src/base/deferred';
import { SHARE_STATE_TOPIC, ZERO_UUID } from '../../../src/base/ids';
import {
  AlterShareGroupOffsets,
  DeleteShareGroupOffsets,
  DeleteTopics,
  DescribeShareGroupOffsets,
  ShareGroupHeartbeat,
} from '../../../src/protocol/apis';
import { ApiError, Errors } from '../../../src/protocol/errors';
import { groupId, nameOf, partitionsOf, ShareGroupNode } from '../support/share-group-node';
import { WholeNode } from '../support/whole-node';

const UNAVAILABLE = { errorCode: Errors.COORDINATOR_NOT_AVAILABLE, errorMessage: null };

const servicesOf = ({ node }: ShareGroupNode) => node.node.services;
const persisterOf = (group: ShareGroupNode) => servicesOf(group).share.persister;
const idOf = (group: ShareGroupNode, topic: string) =>
  servicesOf(group).image().topicByName(topic)?.id ?? '';

test('added partitions start at 0, and a topic that is created again gets new state', async () => {
  const group = await ShareGroupNode.start();
  await group.write(3);
  await group.join();
  await group.grow(2);
  await group.write(2, 1);
  // The epochs are those of Kafka: one for the new partition, and one for its state.
  expect(await group.heartbeat('A', 2)).toMatchObject({ memberEpoch: 3, assignment: null });
  const grown = await group.heartbeat('A', 3);
  expect([grown.memberEpoch, partitionsOf(grown)]).toEqual([4, [0, 1]]);
  expect(await group.offsets()).toEqual(['t-0: start 3, lag 0', 't-1: start 0, lag 2']);

  await group.node.ask(DeleteTopics, 5, { topicNames: ['t'], timeoutMs: 1000 });
  expect(partitionsOf(await group.heartbeat('A', 4))).toEqual([]);
  const stored = group.node.node.brokerRole
    ?.ensureGroups()
    .terms.get(0)
    ?.decider.share.find(groupId);
  expect(stored?.topics.size).toBe(0);
  await group.node.createTopic('t');
  await group.write(1);
  expect(partitionsOf(await group.heartbeat('A', 5, ['t']))).toEqual([0]);
  expect(await group.offsets()).toEqual(['t-0: start 1, lag 0']);

  // One change can have both an added partition and a new topic.
  await group.grow(2);
  await group.write(2, 1);
  await group.node.createTopic('u');
  await group.join('B', ['t', 'u']);
  expect((await group.offsets()).slice(1)).toEqual(['t-1: start 0, lag 2', 'u-0: start 0, lag 0']);
});

test('a failed initialization is repeated with a higher epoch, and starts at the end', async () => {
  const group = await ShareGroupNode.start();
  await group.grow(2);
  await group.write(3);
  const persister = persisterOf(group);
  const initialize = jest.spyOn(persister, 'initialize').mockResolvedValueOnce(UNAVAILABLE);
  const first = await group.join();
  expect(partitionsOf(first)).toEqual([]);
  // The join has asked again before it responded.
  expect(partitionsOf(await group.heartbeat('A', first.memberEpoch))).toEqual([0, 1]);
  expect(initialize.mock.calls.map(([, epoch]) => epoch)).toEqual([2, 2, 3, 3]);
  await group.write(2);

  const [late] = initialize.mock.calls;
  const result = late && persister.initialize(...late);
  expect(await group.offsets()).toEqual(['t-0: start 3, lag 2', 't-1: start 0, lag 0']);
  expect(await result).toMatchObject({ errorCode: Errors.FENCED_STATE_EPOCH });
});

test('a reset waits for the initialization before it, which therefore cannot undo it', async () => {
  const group = await ShareGroupNode.start();
  await group.write(5);
  const persister = persisterOf(group);
  const initialize = persister.initialize.bind(persister);
  const mayGoOn = deferred<void>();
  jest.spyOn(persister, 'initialize').mockImplementationOnce(async (...args) => {
    await mayGoOn.promise;
    return initialize(...args);
  });
  const join = { groupId, memberId: 'A', memberEpoch: 0, subscribedTopicNames: ['t'] };
  const { client, world } = group.node;
  client.send(ShareGroupHeartbeat, 1, join);
  await world.advance(4000);
  expect(partitionsOf(client.response(ShareGroupHeartbeat, 1))).toEqual([]);
  await group.heartbeat('A', -1);
  const altered = group.alter(2n);
  group.node.machine.clock.setTimer(500, () => mayGoOn.resolve());
  expect(await altered).toBe('NONE');
  expect(await group.offsets()).toEqual(['t-0: start 2, lag 3']);
});

test('deletions wait for the reset before them, which therefore cannot undo them', async () => {
  const group = await ShareGroupNode.start();
  const { world } = group.node;
  const { groupStates, persister } = servicesOf(group).share;
  const topicId = idOf(group, 't');
  const topics = [{ topicId, topicName: 't', partitions: [0] }];
  const initialize = persister.initialize.bind(persister);
  jest.spyOn(persister, 'initialize').mockImplementation(async (...args) => {
    await servicesOf(group).clock.sleep(100);
    return initialize(...args);
  });
  const deletions = [
    () => groupStates.deleteTopics(groupId, [topicId]),
    () => groupStates.deleteGroup(groupId),
  ];
  for (const deleteState of deletions) {
    const reset = groupStates.reset(groupId, topics, new Map([[topicId, new Map([[0, 0]])]]));
    expect(groupStates.isIdle).toBe(false);
    await world.outcome(Promise.all([reset, deleteState()]));
    expect(await group.offsets([0])).toEqual(['t-0: start -1, lag -1']);
  }
});

test('only an empty group lets its offsets be changed or deleted', async () => {
  const group = await ShareGroupNode.start();
  await group.write(5);
  expect(await group.deleteOffsets()).toBe('GROUP_ID_NOT_FOUND');
  const unnamed = { groupId: '', topics: [] };
  expect(nameOf(await group.node.ask(AlterShareGroupOffsets, 0, unnamed))).toBe('INVALID_GROUP_ID');
  expect(nameOf(await group.node.ask(DeleteShareGroupOffsets, 0, unnamed))).toBe(
    'INVALID_GROUP_ID',
  );
  expect(await group.alter(2n)).toBe('NONE');
  expect(await group.describe()).toMatchObject({ groupState: 'Empty' });
  await group.join();
  expect(await group.offsets()).toEqual(['t-0: start 2, lag 3']);
  expect(await group.alter(0n)).toBe('NON_EMPTY_GROUP');
  expect(await group.deleteOffsets()).toBe('NON_EMPTY_GROUP');
  expect(await group.deleteGroup()).toBe('NON_EMPTY_GROUP');

  await group.heartbeat('A', -1);
  expect(await group.alter(5n)).toBe('NONE');
  for (const offset of [6n, -2n, 2n ** 63n - 1n]) {
    expect(await group.alter(offset)).toBe('OFFSET_OUT_OF_RANGE');
  }
  expect(await group.alter(0n, -1)).toBe('UNKNOWN_TOPIC_OR_PARTITION');
  expect(await group.alter(0n, 0, 'unknown')).toBe('UNKNOWN_TOPIC_OR_PARTITION');
  expect(await group.offsets([0, 7])).toEqual(['t-0: start 5, lag 0', 't-7: start -1, lag -1']);

  expect(await group.deleteOffsets()).toBe('NONE');
  expect(await group.deleteOffsets()).toBe('UNKNOWN_TOPIC_OR_PARTITION');
  expect(await group.offsets()).toEqual([]);
  expect(await group.offsets([0])).toEqual(['t-0: start -1, lag -1']);
});

test('a group remains until its state is deleted, and a deletion can be repeated', async () => {
  const group = await ShareGroupNode.start();
  await group.alter(0n);
  jest.spyOn(persisterOf(group), 'delete').mockResolvedValueOnce(UNAVAILABLE);
  expect(await group.deleteGroup()).toBe('COORDINATOR_NOT_AVAILABLE');
  expect(await group.offsets([0])).toEqual(['t-0: start 0, lag 0']);
  expect(await group.deleteGroup()).toBe('NONE');
  expect(await group.offsets([0])).toEqual(['t-0: start -1, lag -1']);
  expect(await group.deleteGroup()).toBe('GROUP_ID_NOT_FOUND');
});

test('each new topic starts at its own end, or where its leader chooses', async () => {
  const group = await ShareGroupNode.start();
  await group.grow(3);
  for (const index of [0, 1, 2]) await group.write(3 + index, index);
  const replica = servicesOf(group).replicas.get('t', 1);
  jest
    .spyOn(replica as NonNullable<typeof replica>, 'offsetForTimestamp')
    .mockReturnValueOnce({ kind: 'ok', value: undefined });
  expect(nameOf(await group.join('x'.repeat(37)))).toBe('INVALID_REQUEST');
  expect(partitionsOf(await group.join('x'.repeat(36)))).toEqual([0, 1, 2]);
  expect(await group.offsets()).toEqual([
    't-0: start 3, lag 0',
    't-1: start -1, lag -1',
    't-2: start 5, lag 0',
  ]);

  await group.set('share.auto.offset.reset', 'earliest');
  await group.node.createTopic('u');
  await group.join('B', ['u']);
  expect(await group.offsets()).toContain('u-0: start -1, lag -1');
});

test.each(['initialize', 'delete'] as const)(
  'a call to %s may be repeated only while the broker coordinates the group',
  async (operation) => {
    const group = await ShareGroupNode.start();
    await group.alter(0n);
    const answers: unknown[] = [];
    jest.spyOn(persisterOf(group), operation).mockImplementationOnce(async (...args: unknown[]) => {
      const mayRetry = args.at(-1) as () => Promise<boolean>;
      answers.push(await mayRetry());
      const moved = new ApiError(Errors.NOT_COORDINATOR);
      jest.spyOn(servicesOf(group).groups, 'request').mockRejectedValueOnce(moved);
      answers.push(await mayRetry());
      return UNAVAILABLE;
    });
    const error = await (operation === 'delete' ? group.deleteOffsets() : group.alter(0n));
    expect([answers, error]).toEqual([[true, false], 'COORDINATOR_NOT_AVAILABLE']);
  },
);

test('each partition of a reset, and each topic of a deletion, has its own result', async () => {
  const group = await ShareGroupNode.start();
  const { node } = group;
  await group.grow(3);
  await node.createTopic('u');
  for (const index of [0, 1, 2]) await group.write(9, index);
  const persister = persisterOf(group);
  const initialize = jest.spyOn(persister, 'initialize').mockResolvedValueOnce(UNAVAILABLE);
  const at = (partitionIndex: number, startOffset: bigint) => ({ partitionIndex, startOffset });
  const topics = [
    { topicName: 't', partitions: [at(1, 4n), at(0, 10n), at(2, 6n)] },
    { topicName: 'u', partitions: [at(0, -1n)] },
  ];
  const { responses } = await node.ask(AlterShareGroupOffsets, 0, { groupId, topics });
  expect(responses.map(({ topicId, partitions }) => [topicId, partitions.map(nameOf)])).toEqual([
    [idOf(group, 't'), ['COORDINATOR_NOT_AVAILABLE', 'OFFSET_OUT_OF_RANGE', 'NONE']],
    [idOf(group, 'u'), ['NONE']],
  ]);
  expect(await group.offsets()).toEqual(['t-2: start 6, lag 3', 'u-0: start -1, lag -1']);

  // The higher state epoch fences the leader's writes from before the reset.
  await group.alter(7n, 2);
  const epochs = initialize.mock.calls.map(([, stateEpoch]) => stateEpoch);
  expect(epochs.at(-1)).toBe((epochs[0] as number) + 1);

  jest.spyOn(persister, 'delete').mockResolvedValueOnce(UNAVAILABLE);
  const names = ['t', 'u', 'unknown', 'u'].map((topicName) => ({ topicName }));
  const deleted = await node.ask(DeleteShareGroupOffsets, 0, { groupId, topics: names });
  expect(deleted.responses.map((one) => [one.topicName, one.topicId, nameOf(one)])).toEqual([
    ['t', idOf(group, 't'), 'COORDINATOR_NOT_AVAILABLE'],
    ['u', idOf(group, 'u'), 'NONE'],
    ['unknown', ZERO_UUID, 'UNKNOWN_TOPIC_OR_PARTITION'],
  ]);
  expect(await group.deleteOffsets('t')).toBe('NONE');
});

test('the lag omits finished records, and each partition reports its own error', async () => {
  const group = await ShareGroupNode.start();
  const { node } = group;
  const { share } = servicesOf(group);
  await group.grow(3);
  await group.write(20);
  const summary = { stateEpoch: 3, leaderEpoch: 6, startOffset: 5, deliveryCompleteCount: 4 };
  jest.spyOn(share.summaries, 'readSummaries').mockResolvedValue([summary, UNAVAILABLE, summary]);
  const replica = servicesOf(group).replicas.get('t', 2);
  jest
    .spyOn(replica as NonNullable<typeof replica>, 'offsetForTimestamp')
    .mockReturnValueOnce({ kind: 'ok', value: undefined });
  const topics = [{ topicName: 't', partitions: [0, 7, 1, 2] }];
  const { groups } = await node.ask(DescribeShareGroupOffsets, 1, {
    groups: [{ groupId, topics }],
  });
  expect(groups[0]?.topics[0]).toMatchObject({
    topicId: idOf(group, 't'),
    partitions: [
      { partitionIndex: 0, errorCode: Errors.NONE, startOffset: 5, leaderEpoch: 6, lag: 11 },
      { partitionIndex: 7, errorCode: Errors.NONE, startOffset: -1, lag: -1 },
      { partitionIndex: 1, ...UNAVAILABLE, startOffset: -1, lag: -1 },
      { partitionIndex: 2, errorCode: Errors.OFFSET_NOT_AVAILABLE, lag: -1 },
    ],
  });

  // The log can be shorter than the state, and Kafka 4.1 has stored no count.
  const uncounted = { ...summary, deliveryCompleteCount: -1 };
  jest.spyOn(share.summaries, 'readSummaries').mockResolvedValue([uncounted, summary]);
  expect(await group.offsets([0, 1])).toEqual(['t-0: start 5, lag -1', 't-1: start 5, lag 0']);

  // The group can still have the state of an earlier topic with this name.
  const earlier = [{ topicId: ZERO_UUID, topicName: 't', partitions: [0] }];
  jest.spyOn(servicesOf(group).groups, 'request').mockResolvedValueOnce(earlier);
  expect(await group.offsets()).toEqual([]);

  const all = { groupId, topics: null };
  const moved = new ApiError(Errors.NOT_COORDINATOR);
  jest.spyOn(servicesOf(group).groups, 'request').mockRejectedValueOnce(moved);
  const repeated = await node.ask(DescribeShareGroupOffsets, 1, { groups: [all, all] });
  expect(repeated.groups.map(nameOf)).toEqual(['NOT_COORDINATOR']);
});

test('share groups without a state topic get new images, and close with the node', async () => {
  const whole = await WholeNode.start();
  const share = whole.node.brokerRole.ensureShare();
  const [update, close] = [jest.spyOn(share, 'onMetadataUpdate'), jest.spyOn(share, 'close')];
  await whole.createTopic('t', { 'retention.ms': '1000' });
  expect(update.mock.calls.map(([, { configs }]) => configs.size)).toContain(1);
  await whole.world.outcome(whole.node.stop());
  expect(close).toHaveBeenCalled();
});

test('a broker loads share groups as soon as their state topic exists', async () => {
  const whole = await WholeNode.start();
  expect(whole.node.brokerRole.loadedShare).toBeUndefined();
  await whole.createTopic(SHARE_STATE_TOPIC);
  expect(whole.node.brokerRole.loadedShare).toBeDefined();
});
