/** What the stories of consumer groups do not show: timers, stored fields and strict mode. */
import type { DescribedConsumerGroup } from '../../src/group/consumer/description';
import type {
  ConsumerHeartbeatResponse,
  HeartbeatCaller,
} from '../../src/group/consumer/heartbeat';
import { newMember } from '../../src/group/consumer/member';
import { memberRecord } from '../../src/group/consumer/record';
import type { CommitRequest } from '../../src/group/offsets';
import { metadataRecord } from '../../src/metadata/records/metadata-record';
import { Errors, errorName } from '../../src/protocol/errors';
import { partition, registered, uuid } from '../metadata/record-builders';
import { EpochCoordinator, type Overrides } from '../support/epoch-coordinator';
import type { MemberOptions } from '../support/group-driver';
import { testCaller } from '../support/group-story';

const STRICT = { 'ottla.strict': true };
const INTERVAL = { 'group.consumer.assignment.interval.ms': 1_000 };
const STATIC = { instanceId: 'a' };
const LEAVE = { memberEpoch: -1 };
const AWAY = { ...STATIC, memberEpoch: -2 };
const FULL = { rebalanceTimeoutMs: 7_000, subscribedTopicNames: ['t'], topicPartitions: [] };

let coordinator: EpochCoordinator;

const ofT = (...partitions: number[]) => ({ topicPartitions: [{ topicId: uuid(0), partitions }] });
const storedAssignment = () => coordinator.stored('ConsumerGroupCurrentMemberAssignment');
const describeGroup = () =>
  coordinator.request<DescribedConsumerGroup>((groups, ticket, env) =>
    groups.consumer.describe('g', ticket, env),
  );

/** By default, the member sends its current epoch and no changes. */
function heartbeat(
  memberId: string,
  fields: MemberOptions = {},
  connection: Partial<HeartbeatCaller> = {},
) {
  const request = {
    groupId: 'g',
    memberId,
    memberEpoch: coordinator.group?.assignmentOf(memberId).memberEpoch ?? 0,
    instanceId: null,
    rackId: null,
    rebalanceTimeoutMs: -1,
    subscribedTopicNames: null,
    subscribedTopicRegex: null,
    serverAssignor: null,
    topicPartitions: null,
    ...fields,
  };
  const caller = { ...testCaller(memberId, 1), ...connection };
  return coordinator.request<ConsumerHeartbeatResponse>((groups, ticket, env) =>
    groups.consumer.consumerHeartbeat(request, caller, ticket, env),
  );
}

const join = (memberId: string, fields: MemberOptions = {}) =>
  heartbeat(memberId, { ...FULL, memberEpoch: 0, ...fields });

/** The member `A` joins a new coordinator. */
function start(overrides: Overrides = {}, fields: MemberOptions = {}) {
  coordinator = new EpochCoordinator(overrides);
  return join('A', fields);
}

describe('a heartbeat', () => {
  test.each(['memberId', 'groupId', 'instanceId', 'rackId'])(
    'with a blank %s is invalid',
    (field) => {
      start();
      expect(heartbeat('A', { [field]: ' ' }, { apiVersion: 0 }).errorCode).toBe(
        Errors.INVALID_REQUEST,
      );
    },
  );

  test.each<[MemberOptions, boolean]>([
    [{}, true],
    [{ subscribedTopicNames: null, subscribedTopicRegex: '' }, true],
    [{ subscribedTopicNames: null }, false],
    [{ rebalanceTimeoutMs: -1 }, false],
    [{ topicPartitions: null }, false],
  ])('with all fields, except for %j, gets the assignment again: %s', (fields, isSent) => {
    start();
    expect(heartbeat('A', { ...FULL, ...fields }).assignment !== null).toBe(isSent);
    expect(coordinator.written).toEqual([]);
  });

  test.each([
    [{}, true, true],
    [{}, false, false],
    [STRICT, true, false],
  ])(
    'with %j, on a new connection (%s), may have lost a response: %s',
    (overrides, isNewConnection, mayBeLost) => {
      start(overrides);
      heartbeat('A', { rackId: 'a' });
      expect(heartbeat('A', {}, { isNewConnection }).assignment !== null).toBe(mayBeLost);
      const { errorCode } = heartbeat('A', { memberEpoch: 2 }, { isNewConnection });
      expect(errorCode).toBe(mayBeLost ? Errors.NONE : Errors.FENCED_MEMBER_EPOCH);
    },
  );

  test('with the previous epoch is fenced if it lists a lost partition, or after a leave', () => {
    start({}, STATIC);
    join('B');
    heartbeat('A', ofT(0));
    const errorOf = (owned: MemberOptions) =>
      heartbeat('A', { memberEpoch: 2, ...owned }).errorCode;
    const topicPartitions = [...ofT(0).topicPartitions, { topicId: uuid(1), partitions: [0] }];
    expect(errorOf(ofT(0, 1))).toBe(Errors.FENCED_MEMBER_EPOCH);
    expect(errorOf({ topicPartitions })).toBe(Errors.FENCED_MEMBER_EPOCH);
    expect(errorOf(ofT(0))).toBe(Errors.NONE);
    heartbeat('A', AWAY);
    expect(errorOf(ofT(0))).toBe(Errors.FENCED_MEMBER_EPOCH);
  });

  test.each<[MemberOptions, string]>([
    [{ rackId: 'a' }, 'member_changed'],
    [{ serverAssignor: 'range' }, 'member_changed'],
    [{ subscribedTopicNames: ['u'] }, 'member_changed'],
    [{ subscribedTopicRegex: 'x' }, 'member_changed'],
    [{ serverAssignor: 'uniform' }, 'member_joined'],
    [{ rebalanceTimeoutMs: 1 }, 'member_joined'],
  ])('need not repeat %j, and the last rebalance is for %s', (change, kind) => {
    start({}, STATIC);
    heartbeat('A', change);
    expect(coordinator.lastRebalance?.kind).toBe(kind);
    heartbeat('A');
    expect(coordinator.written).toEqual([]);
    expect(coordinator.stored('ConsumerGroupMemberMetadata')).toMatchObject({
      ...STATIC,
      ...change,
    });
  });

  test('may have topic names up to the size of a message', () => {
    expect(start({ 'message.max.bytes': 2 }).errorCode).toBe(Errors.NONE);
    expect(start({ 'message.max.bytes': 1 }).errorCode).toBe(Errors.INVALID_REQUEST);
  });

  test('may repeat its topics when a deletion has put the group above the limit', () => {
    start();
    const subscribedTopicNames = Array.from({ length: 10_000 }, (_, index) => `x${index}`);
    coordinator.replay([memberRecord('g', 'B', { ...newMember('B'), subscribedTopicNames })]);
    const errorOf = (...names: string[]) =>
      heartbeat('A', { subscribedTopicNames: names }).errorCode;
    expect(errorOf('t', 'u', 'v')).toBe(Errors.INVALID_REQUEST);
    expect(errorOf('t', 'u')).toBe(Errors.NONE);
    coordinator.deleteTopic('u');
    expect(errorOf('t', 'u')).toBe(Errors.NONE);
  });
});

test('a member of a full group may join again', () => {
  start({ 'group.consumer.max.size': 1 });
  expect(join('A')).toMatchObject({ memberEpoch: 2, assignment: ofT(0, 1) });
});

test('a draft of the group lists each member once, and leaves the group unchanged', () => {
  start();
  join('B');
  const draft = coordinator.group?.draft();
  draft?.replay(memberRecord('g', 'A', null));
  for (const id of ['B', 'C']) draft?.replay(memberRecord('g', id, newMember(id)));
  expect(draft?.members.keys()).toEqual(['B', 'C']);
  expect(coordinator.group?.members.keys()).toEqual(['A', 'B']);
});

describe('a static member', () => {
  test('may not join twice in strict mode', () => {
    start(STRICT, STATIC);
    expect(join('A', STATIC).errorCode).toBe(Errors.UNRELEASED_INSTANCE_ID);
  });

  test('leaves its partitions with the epoch 0 to its successor', () => {
    start({}, STATIC);
    heartbeat('A', AWAY);
    join('B', STATIC);
    expect(storedAssignment()).toMatchObject({
      state: 0,
      previousMemberEpoch: 0,
      assignedPartitions: [{ assignmentEpochs: [0, 0] }],
    });
    expect(coordinator.timers).toEqual({ 'session B': 45_000 });
  });

  test('frees its instance id when it leaves, even if its member id returns', () => {
    start({}, STATIC);
    heartbeat('A', LEAVE);
    expect(coordinator.lastRebalance?.kind).toBe('member_left');
    join('A');
    expect(join('B', STATIC).errorCode).toBe(Errors.NONE);
  });

  test('keeps its instance id if the tombstone of its predecessor comes later in the log', () => {
    start({}, STATIC);
    coordinator.replay([
      memberRecord('g', 'B', { ...newMember('B'), ...STATIC }),
      memberRecord('g', 'A', null),
    ]);
    expect(coordinator.group?.staticMember('a')?.memberId).toBe('B');
  });
});

describe('while a member revokes a partition', () => {
  const SESSIONS = { 'session A': 44_000, 'session B': 44_000 };

  // `A` has the epoch 3, and has owned both partitions since the epoch 2.
  beforeEach(() => {
    start({}, STATIC);
    heartbeat('A', { rackId: 'x' });
    join('B');
    heartbeat('A');
    coordinator.advance(1_000);
  });

  test.each<[string, MemberOptions, object]>([
    [
      'goes on if it lists the partition',
      ofT(0, 1),
      { ...SESSIONS, 'session A': 45_000, 'rebalance A': 6_000 },
    ],
    ['ends when it confirms', ofT(0), { ...SESSIONS, 'session A': 45_000 }],
    ['ends when it leaves temporarily', AWAY, SESSIONS],
    ['ends when it leaves', LEAVE, { 'session B': 44_000 }],
  ])('its timeout %s', (_, fields, timers) => {
    heartbeat('A', fields);
    expect(coordinator.timers).toEqual(timers);
  });

  test('a new coordinator waits only for that member', () => {
    expect(coordinator.failOver().timers).toEqual({
      'session A': 45_000,
      'session B': 45_000,
      'rebalance A': 7_000,
    });
  });

  test('the wait does not end with its next revocation, or with a step of another member', () => {
    heartbeat('A', { subscribedTopicNames: [] });
    coordinator.advance(1_000);
    heartbeat('B');
    expect(storedAssignment()).toMatchObject({ state: 2 });
    const { rebalances } = coordinator.groups.timelineOf('g');
    expect(rebalances.filter(({ waitedFor }) => waitedFor !== null)).toEqual([]);
  });

  test('a description shows that it still has the partition', () => {
    expect(storedAssignment()).toMatchObject({ state: 1 });
    heartbeat('B', LEAVE);
    expect(describeGroup()).toMatchObject({
      groupEpoch: 5,
      assignmentEpoch: 4,
      members: [{ assignment: ofT(0, 1), targetAssignment: ofT(0) }],
    });
    expect(coordinator.lastDecision.readsAt).toBe(coordinator.records.length - 1);
  });

  test('it commits for the partition with an older epoch, but not for another topic', () => {
    const commit = { memberId: 'A', generationIdOrMemberEpoch: 2 };
    expect(commitErrorOf(commit, ['t'])).toBe('NONE');
    expect(commitErrorOf(commit, ['t', 'u'])).toBe('STALE_MEMBER_EPOCH');
  });
});

/** A transaction commits the partition 1 of each topic, by default without naming a member. */
function commitErrorOf(fields: Partial<CommitRequest>, names = ['t']): string {
  const partitions = [
    { partitionIndex: 1, committedOffset: 1n, committedLeaderEpoch: -1, committedMetadata: null },
  ];
  const request = {
    groupId: 'g',
    memberId: '',
    groupInstanceId: null,
    generationIdOrMemberEpoch: -1,
    retentionTimeMs: -1n,
    topics: names.map((name, index) => ({ name, topicId: uuid(index), partitions })),
    ...fields,
  };
  return errorName(coordinator.groups.consumer.commitError(request, testCaller('P', 6), true));
}

describe('offsets', () => {
  test.each([{ memberId: 'X' }, { groupInstanceId: 'x' }, { generationIdOrMemberEpoch: 2 }])(
    'of a transaction with %j need a member',
    (fields) => {
      start();
      expect(commitErrorOf(fields)).toBe('UNKNOWN_MEMBER_ID');
    },
  );

  test('of an empty group can be committed only without an epoch', () => {
    start();
    heartbeat('A', LEAVE);
    const errors = [-1, 0, 2].map((epoch) =>
      commitErrorOf({ memberId: 'A', generationIdOrMemberEpoch: epoch }),
    );
    expect(errors).toEqual(['NONE', 'UNKNOWN_MEMBER_ID', 'UNKNOWN_MEMBER_ID']);
  });

  test.each([
    [null, -1, 'NONE'],
    [null, 0, 'UNKNOWN_MEMBER_ID'],
    ['A', -1, 'STALE_MEMBER_EPOCH'],
    ['A', 2, 'NONE'],
    ['A', 3, 'STALE_MEMBER_EPOCH'],
    ['classic', 3, 'ILLEGAL_GENERATION'],
  ])('that the member %s fetches with the epoch %d give %s', (memberId, memberEpoch, error) => {
    start();
    const classicMemberMetadata = { sessionTimeoutMs: 1, supportedProtocols: [] };
    coordinator.replay([
      memberRecord('g', 'classic', { ...newMember('classic'), classicMemberMetadata }),
    ]);
    const request = { groupId: 'g', memberId, memberEpoch, topics: null };
    expect(errorName(coordinator.groups.consumer.fetchError(request))).toBe(error);
  });
});

describe('the target assignment', () => {
  test.each([
    [null, 2],
    ['a', 3],
  ])('of a member in the rack %s has the epoch %d after a broker has moved', (rackId, epoch) => {
    start({}, { rackId });
    coordinator.changeImage([registered(0, { rack: 'z' })]);
    expect(heartbeat('A').memberEpoch).toBe(epoch);
  });

  test('does not depend on the order of replicas', () => {
    start();
    coordinator.changeImage([partition(0, 0, [0, 1])]);
    heartbeat('A', { rackId: 'a' });
    coordinator.changeImage([partition(0, 0, [1, 0])]);
    expect(heartbeat('A').memberEpoch).toBe(3);
  });

  test('is renewed for a topic that is created again with the same size', () => {
    start();
    coordinator.deleteTopic('t');
    coordinator.addPartitions('t', 2);
    expect(heartbeat('A', FULL).assignment?.topicPartitions).toMatchObject([{ topicId: uuid(2) }]);
  });

  test('does not depend on the order in which members and topics were stored', () => {
    start(INTERVAL);
    for (const memberId of ['C', 'B']) join(memberId, { subscribedTopicNames: ['u'] });
    heartbeat('A', { rebalanceTimeoutMs: 1 });
    coordinator = coordinator.failOver();
    coordinator.advance(1_000);
    expect(heartbeat('B')).toMatchObject({
      memberEpoch: 4,
      assignment: { topicPartitions: [{ partitions: [0] }] },
    });
  });

  test("comes from the assignor with most votes, and the group's setting breaks a tie", () => {
    start({}, { serverAssignor: 'range' });
    join('B', { serverAssignor: 'uniform' });
    expect(describeGroup().assignorName).toBe('uniform');
    coordinator.configureGroup('consumer.assignor.name', ' range ');
    expect(describeGroup().assignorName).toBe('range');
    heartbeat('A', LEAVE);
    expect(describeGroup().assignorName).toBe('uniform');
  });

  test('reuses the partitions of all members that have left since the last one', () => {
    start();
    for (const memberId of ['B', 'C']) join(memberId);
    for (const memberId of ['A', 'B']) heartbeat(memberId, LEAVE);
    expect(coordinator.group?.draft().vacated()).toMatchObject([
      { partitions: [1] },
      { partitions: [0] },
    ]);
    heartbeat('C', LEAVE);
    expect(coordinator.group?.vacated()).toEqual([]);
  });
});

describe('a regular expression', () => {
  const byRegex = (subscribedTopicRegex: string) => ({
    subscribedTopicNames: [],
    subscribedTopicRegex,
  });
  const matches = () => coordinator.stored('ConsumerGroupRegularExpression');
  const DENIED = { mayDescribeTopic: () => false };

  test('is stored with its sorted topics, and again only if they change', () => {
    start({}, byRegex('[a-t]'));
    coordinator.addPartitions('a', 1);
    heartbeat('A');
    const { image, wallMs } = coordinator.now();
    expect(matches()).toEqual({ topics: ['a', 't'], version: image.offset, timestamp: wallMs });
    expect(coordinator.lastRebalance?.kind).toBe('topics_changed');
    coordinator.addPartitions('z', 1);
    heartbeat('A');
    expect(coordinator.written).toEqual([]);
    expect(coordinator.timers).toEqual({ 'session A': 45_000 });
  });

  test('without topics is stored without a rebalance, but dropping it starts one', () => {
    start(STRICT, byRegex('x'));
    coordinator.advance(10);
    expect(coordinator.written).toEqual(['+ ConsumerGroupRegularExpression g x']);
    expect(heartbeat('A', byRegex('')).memberEpoch).toBe(2);
  });

  test('is forgotten with its last member, and searched anew for the next', () => {
    start({}, byRegex('t'));
    heartbeat('A', byRegex(''));
    expect(matches()).toBeNull();
    expect(coordinator.group?.subscribedTopics.keys()).toEqual([]);
    heartbeat('A', byRegex('t'));
    expect(matches()).toMatchObject({ topics: ['t'] });
  });

  test('loses its topics as soon as the member replaces it, even if its target stays', () => {
    start(STRICT, byRegex('t'));
    coordinator.advance(10);
    expect(heartbeat('A').assignment).toMatchObject(ofT(0, 1));
    join('B', { subscribedTopicNames: ['u'] });
    expect(heartbeat('A', byRegex('x')).assignment).toEqual({ topicPartitions: [] });
  });

  test('is searched again after each refresh interval, and not before', () => {
    start({ 'group.consumer.regex.refresh.interval.ms': 10_000 }, byRegex('t'));
    coordinator.advance(10_000);
    heartbeat('A', { topicPartitions: [] }, DENIED);
    coordinator.advance(9_999);
    heartbeat('A');
    expect(matches()).toMatchObject({ topics: [] });
    coordinator.advance(1);
    heartbeat('A');
    expect(matches()).toMatchObject({ topics: ['t'] });
  });

  test('has one search at a time, which ends with its last member', () => {
    start({}, { subscribedTopicRegex: 'u' });
    coordinator.advance(9);
    coordinator.addPartitions('v', 1);
    heartbeat('A');
    expect(coordinator.timers['regex u']).toBe(1);
    heartbeat('A', LEAVE);
    expect(coordinator.timers).toEqual({});
    expect(matches()).toBeUndefined();
  });

  test('waits for the named topics only in its first search', () => {
    start({}, { subscribedTopicRegex: 'v' });
    coordinator.advance(10);
    coordinator.addPartitions('v', 1);
    heartbeat('A');
    expect(matches()).toMatchObject({ topics: ['v'] });
  });

  test.each([
    [{}, []],
    [STRICT, ['t']],
  ])('with the settings %j matches %j after an ACL denies all topics', (overrides, topics) => {
    start(overrides, byRegex('t'));
    coordinator.advance(10_000);
    heartbeat('A', {}, DENIED);
    expect(matches()).toMatchObject({ topics: ['t'] });
    const resource = { resourceType: 2, resourceName: '*', patternType: 3 };
    const entry = { principal: 'User:*', host: '*', operation: 2, permissionType: 2 };
    coordinator.changeImage([
      metadataRecord('AccessControlEntryRecord', 0, { id: uuid(9), ...resource, ...entry }),
    ]);
    heartbeat('A', {}, DENIED);
    coordinator.advance(10);
    expect(matches()).toMatchObject({ topics });
  });

  test("in strict mode is searched again 10 s after the group's newest search", () => {
    start(STRICT, byRegex('t'));
    coordinator.advance(10_000);
    join('B', byRegex('u'));
    coordinator.addPartitions('v', 1);
    coordinator.advance(9_999);
    heartbeat('A');
    expect(coordinator.timers['regex t']).toBeUndefined();
    coordinator.advance(1);
    heartbeat('A');
    expect(coordinator.timers['regex t']).toBe(10);
  });
});

test('a classic member gets a new rebalance timeout after its previous one has ended', () => {
  start();
  const classicMemberMetadata = { sessionTimeoutMs: 9_000, supportedProtocols: [] };
  const request = { groupId: 'g', memberId: 'C', generationId: 0, groupInstanceId: null };
  for (let round = 0; round < 2; round++) {
    coordinator.replay([memberRecord('g', 'C', { ...newMember('C'), classicMemberMetadata })]);
    coordinator.request((groups, ticket, env) => groups.consumer.heartbeat(request, ticket, env));
    expect(coordinator.timers).toMatchObject({ 'session C': 9_000, 'rebalance C': 9_000 });
    coordinator.advance(9_000);
  }
});
