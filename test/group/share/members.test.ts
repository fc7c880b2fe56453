/** How members join a share group, get partitions and leave. */
import { Errors } from '../../../src/protocol/errors';
import { EpochCoordinator } from '../../support/epoch-coordinator';
import { type Fields, heartbeat, initialize, JOIN, LEAVE, startGroup, T, U } from './requests';

const INTERVAL = { 'group.share.assignment.interval.ms': 1_000 };
const NOTHING = { topicPartitions: [] };
const ofT = (...partitions: number[]) => ({
  topicPartitions: [{ topicId: T.topicId, partitions }],
});
const missingTopics = (length: number) => Array.from({ length }, (_, index) => `x${index}`);
const describeGroup = (coordinator: EpochCoordinator) =>
  coordinator.request((groups, ticket, env) => groups.share.describe('g', ticket, env));

describe('a heartbeat', () => {
  test.each<[Fields, keyof typeof Errors, string]>([
    [{ memberId: ' ' }, 'INVALID_REQUEST', 'MemberId'],
    [{ groupId: ' ' }, 'INVALID_REQUEST', 'GroupId'],
    [{ rackId: ' ' }, 'INVALID_REQUEST', 'RackId'],
    [{ memberEpoch: -2 }, 'INVALID_REQUEST', 'MemberEpoch'],
    [{ memberEpoch: 0 }, 'INVALID_REQUEST', 'at least one topic'],
    [{ memberEpoch: 0, subscribedTopicNames: [] }, 'INVALID_REQUEST', 'at least one topic'],
    [{ subscribedTopicNames: ['orders', 'users'] }, 'INVALID_REQUEST', 'message.max.bytes.$'],
    [{ groupId: 'h' }, 'GROUP_ID_NOT_FOUND', 'Share group h not found'],
    [{ groupId: 'h', ...LEAVE }, 'GROUP_ID_NOT_FOUND', 'Group h not found'],
    [{ memberId: 'B' }, 'UNKNOWN_MEMBER_ID', 'Member B'],
    [{ memberId: 'B', ...LEAVE }, 'UNKNOWN_MEMBER_ID', 'Member B'],
    [{ memberId: 'B', ...JOIN }, 'GROUP_MAX_SIZE_REACHED', 'group.share.max.size is 1'],
    [{ memberEpoch: 1 }, 'FENCED_MEMBER_EPOCH', 'share group member has a smaller'],
    [{ memberEpoch: 3 }, 'FENCED_MEMBER_EPOCH', 'share group member has a greater'],
  ])('with %j gets %s, and changes nothing', (fields, error, message) => {
    const coordinator = startGroup({ 'group.share.max.size': 1, 'message.max.bytes': 12 });
    coordinator.advance(1_000);
    expect(heartbeat(coordinator, 'A', fields)).toMatchObject({
      errorCode: Errors[error],
      errorMessage: expect.stringMatching(message),
    });
    expect(coordinator.written).toEqual([]);
    expect(coordinator.timers).toEqual({ 'session A': 44_000 });
  });

  test.each([0, 2, -1])('with the epoch %d does not reach a consumer group', (memberEpoch) => {
    const coordinator = new EpochCoordinator();
    coordinator.join('A', { subscribedTopicNames: ['t'] });
    const refusal = {
      errorCode: Errors.GROUP_ID_NOT_FOUND,
      errorMessage: 'Group g is not a share group.',
    };
    expect(heartbeat(coordinator, 'A', { ...JOIN, memberEpoch })).toMatchObject(refusal);
    expect(describeGroup(coordinator)).toMatchObject(refusal);
  });

  test('gets an unchanged assignment only if it names its topics', () => {
    const coordinator = startGroup();
    expect(heartbeat(coordinator, 'A')).toEqual({
      errorCode: Errors.NONE,
      memberId: 'A',
      memberEpoch: 2,
      heartbeatIntervalMs: 5_000,
      assignment: null,
      lacksState: false,
    });
    const response = heartbeat(coordinator, 'A', { subscribedTopicNames: ['t', 't'] });
    expect(response.assignment).toEqual(ofT(0, 1));
    expect(coordinator.written).toEqual([]);
    expect(coordinator.lastDecision.readsAt).toBe(coordinator.records.length - 1);
  });

  test('may have the previous epoch or join again, but may not have an older epoch', () => {
    const coordinator = startGroup();
    for (const name of ['x', 'y'])
      heartbeat(coordinator, 'A', { subscribedTopicNames: ['t', name] });
    expect(heartbeat(coordinator, 'A', { memberEpoch: 3 }).memberEpoch).toBe(4);
    expect(heartbeat(coordinator, 'A', { memberEpoch: 2 }).errorCode).toBe(
      Errors.FENCED_MEMBER_EPOCH,
    );
    const join = { ...JOIN, subscribedTopicNames: ['y', 't'] };
    expect(heartbeat(coordinator, 'A', join).memberEpoch).toBe(4);
    expect(coordinator.written).toEqual([]);
  });

  test('stores a new rack without a rebalance, and the next one need not repeat it', () => {
    const coordinator = startGroup();
    heartbeat(coordinator, 'A', { rackId: 'a' });
    expect(coordinator.written).toEqual(['+ ShareGroupMemberMetadata g A']);
    heartbeat(coordinator, 'A');
    expect(coordinator.stored('ShareGroupMemberMetadata')).toMatchObject({ rackId: 'a' });
  });
});

describe('the assignment', () => {
  test('has only partitions with state', () => {
    const coordinator = new EpochCoordinator();
    const ping = () => heartbeat(coordinator, 'A');
    expect(heartbeat(coordinator, 'A', JOIN)).toMatchObject({
      assignment: NOTHING,
      lacksState: true,
    });
    expect(ping()).toMatchObject({ memberEpoch: 2, lacksState: true });
    initialize(coordinator);
    expect(ping()).toMatchObject({ memberEpoch: 3, assignment: ofT(0, 1), lacksState: false });
    expect(coordinator.lastRebalance?.kind).toBe('topics_changed');
    expect(ping()).toMatchObject({ memberEpoch: 3, lacksState: false });
    expect(ping()).toMatchObject({ memberEpoch: 3, lacksState: false });
    coordinator.addPartitions('t', 1);
    expect(ping()).toMatchObject({ memberEpoch: 4, assignment: null, lacksState: true });
    initialize(coordinator);
    expect(ping()).toMatchObject({ memberEpoch: 5, assignment: ofT(0, 1, 2), lacksState: false });
  });

  test('can wait for the state, so that the first response has partitions', () => {
    const coordinator = new EpochCoordinator();
    expect(heartbeat(coordinator, 'A', JOIN, 'with-state')).toEqual({ lacksState: true });
    expect(coordinator.written).toEqual([
      '+ ShareGroupMemberMetadata g A',
      '+ ShareGroupMetadata g',
    ]);
    expect(coordinator.timers).toEqual({ 'session A': 45_000 });
    initialize(coordinator);
    expect(heartbeat(coordinator, 'A', JOIN, 'now').assignment).toEqual(ofT(0, 1));
    expect(coordinator.stored('ShareGroupCurrentMemberAssignment')).toEqual({
      memberEpoch: 2,
      previousMemberEpoch: 0,
      state: 0,
      assignedPartitions: ofT(0, 1).topicPartitions,
    });
  });

  test.each(['now', 'with-state'] as const)('ignores the interval with the timing %s', (timing) => {
    expect(heartbeat(startGroup(INTERVAL), 'B', JOIN, timing).assignment).toEqual(ofT(1));
  });

  test('otherwise waits for the interval, but never for another member', () => {
    const coordinator = startGroup();
    coordinator.configureGroup('share.assignment.interval.ms', '1000');
    coordinator.advance(999);
    expect(heartbeat(coordinator, 'B', JOIN)).toMatchObject({
      memberEpoch: 2,
      assignment: NOTHING,
    });
    expect(coordinator.lastRebalance).toMatchObject({ kind: 'member_joined', result: null });
    expect(heartbeat(coordinator, 'A').assignment).toBeNull();
    expect(coordinator.written).toEqual([]);
    coordinator.advance(1);
    expect(heartbeat(coordinator, 'B')).toMatchObject({ memberEpoch: 3, assignment: ofT(1) });
    expect(coordinator.lastRebalance?.result).toEqual({ epoch: 3, members: 2 });
    expect(heartbeat(coordinator, 'A')).toMatchObject({ memberEpoch: 3, assignment: ofT(0) });
  });

  test('does not wait if the clock of the previous coordinator was ahead', () => {
    const coordinator = startGroup(INTERVAL);
    coordinator.waitedMs = -1;
    expect(heartbeat(coordinator.failOver(), 'B', JOIN).assignment).toEqual(ofT(1));
  });

  test('loses a topic at once if the member unsubscribes, or if the topic is deleted', () => {
    const coordinator = startGroup(INTERVAL, ['t', 'u']);
    expect(heartbeat(coordinator, 'A', { subscribedTopicNames: ['t'] }).assignment).toEqual(
      ofT(0, 1),
    );
    expect(coordinator.lastRebalance).toMatchObject({ kind: 'member_changed', left: { count: 0 } });
    coordinator.deleteTopic('t');
    expect(heartbeat(coordinator, 'A').assignment).toEqual(NOTHING);
    expect(coordinator.stored('ShareGroupCurrentMemberAssignment')).toMatchObject({
      memberEpoch: 2,
      previousMemberEpoch: 0,
    });
    expect(coordinator.stored('ShareGroupMetadata')).toEqual({ epoch: 4, metadataHash: 0n });
  });

  test('does not depend on a topic that nobody subscribes to any more', () => {
    const coordinator = startGroup({}, ['t', 'u']);
    heartbeat(coordinator, 'A', { subscribedTopicNames: ['t'] });
    coordinator.addPartitions(U.topicName, 1);
    expect(heartbeat(coordinator, 'A')).toMatchObject({ memberEpoch: 3, lacksState: false });
  });

  test('stays when a changed member only reorders the topics of the group', () => {
    const coordinator = startGroup();
    heartbeat(coordinator, 'B', { ...JOIN, subscribedTopicNames: ['u'] });
    heartbeat(coordinator, 'A', { rackId: 'a' });
    expect(heartbeat(coordinator.failOver(), 'A').memberEpoch).toBe(3);
  });

  test('is the result of the current job of the worker thread, and of no other', () => {
    const coordinator = startGroup();
    heartbeat(coordinator, 'B', { ...JOIN, subscribedTopicNames: missingTopics(5_000) });
    const response = [{ memberId: 'A', instanceId: null, target: ofT(1).topicPartitions }];
    const complete = (id = '') =>
      coordinator.request((groups, _, env) =>
        groups.onResponse(id, { kind: 'response', response }, env),
      );
    complete(JSON.stringify(['g', 'earlier job']));
    expect(coordinator.written).toEqual([]);
    complete(coordinator.jobs[0]?.id);
    expect(heartbeat(coordinator, 'A').assignment).toEqual(ofT(1));
  });

  test('of a large group comes from the worker thread, unless the group forbids that', () => {
    const coordinator = startGroup();
    heartbeat(coordinator, 'A', { subscribedTopicNames: ['t', ...missingTopics(4_997)] });
    expect(coordinator.jobs).toHaveLength(0);
    expect(heartbeat(coordinator, 'B', JOIN).assignment).toEqual(NOTHING);
    expect(coordinator.jobs.map(({ to }) => to)).toEqual([{ kind: 'worker' }]);
    coordinator.finishJob();
    expect(heartbeat(coordinator, 'B').assignment).toEqual(ofT(1));
    coordinator.configureGroup('share.assignor.offload.enable', 'false');
    expect(heartbeat(coordinator, 'C', JOIN).memberEpoch).toBe(5);
  });
});

describe('a member', () => {
  test("that leaves is removed in Kafka's order, and the others get its partitions", () => {
    const coordinator = startGroup();
    heartbeat(coordinator, 'B', JOIN);
    expect(heartbeat(coordinator, 'A', LEAVE)).toEqual({
      errorCode: Errors.NONE,
      memberId: 'A',
      memberEpoch: -1,
      heartbeatIntervalMs: 0,
    });
    expect(coordinator.written).toEqual([
      '- ShareGroupCurrentMemberAssignment g A',
      '- ShareGroupTargetAssignmentMember g A',
      '- ShareGroupMemberMetadata g A',
      '+ ShareGroupMetadata g',
    ]);
    expect(coordinator.timers).toEqual({ 'session B': 45_000 });
    expect(coordinator.lastRebalance).toMatchObject({ kind: 'member_left', left: { count: 1 } });
    expect(heartbeat(coordinator, 'B').assignment).toEqual(ofT(0, 1));
  });

  test("times out unless a heartbeat or a new coordinator restarts the group's timeout", () => {
    const coordinator = startGroup();
    coordinator.configureGroup('share.session.timeout.ms', '50000');
    coordinator.configureGroup('share.heartbeat.interval.ms', '6000');
    coordinator.advance(44_999);
    expect(heartbeat(coordinator, 'A').heartbeatIntervalMs).toBe(6_000);
    coordinator.advance(49_999);
    expect(coordinator.failOver().timers).toEqual({ 'session A': 50_000 });
    coordinator.advance(1);
    expect(describeGroup(coordinator)).toMatchObject({ groupState: 'Empty', members: [] });
    expect(coordinator.lastRebalance).toMatchObject({
      kind: 'member_timed_out',
      result: { epoch: 3, members: 0 },
    });
  });

  test('is described with its own epoch, and without deleted topics', () => {
    const coordinator = startGroup(INTERVAL, ['t', 'u']);
    heartbeat(coordinator, 'B', JOIN, 'now');
    heartbeat(coordinator, 'B', LEAVE);
    coordinator.deleteTopic('u');
    expect(describeGroup(coordinator)).toEqual({
      errorCode: Errors.NONE,
      groupId: 'g',
      groupState: 'Stable',
      groupEpoch: 4,
      assignmentEpoch: 3,
      assignorName: 'simple',
      members: [
        {
          memberId: 'A',
          memberEpoch: 2,
          rackId: null,
          clientId: 'client-A',
          clientHost: '/127.0.0.1',
          subscribedTopicNames: ['t', 'u'],
          assignment: { topicPartitions: [T] },
        },
      ],
    });
    expect(coordinator.lastDecision.readsAt).toBe(coordinator.records.length - 1);
  });
});

test('an empty share group keeps its type, and takes no commits', () => {
  const coordinator = startGroup();
  heartbeat(coordinator, 'A', LEAVE);
  expect(() => coordinator.join('B', { subscribedTopicNames: [] })).toThrow('not a consumer group');
  expect(coordinator.request((groups, ticket) => groups.list([], [], ticket))).toEqual([
    { groupId: 'g', groupState: 'Empty', groupType: 'share', protocolType: 'share' },
  ]);
  const { share } = coordinator.groups;
  expect(share.isUnused()).toBe(false);
  expect(share.commitError()).toBe(Errors.GROUP_ID_NOT_FOUND);
  expect(share.fetchError()).toBe(Errors.NONE);
});
