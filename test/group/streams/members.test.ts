/** What the stories of streams groups do not show: timers, stored fields and strict mode. */
import type { DescribedStreamsGroup } from '../../../src/group/streams/description';
import type { HeartbeatResult } from '../../../src/group/streams/groups';
import { areSameTasks, FIRST_ASSIGNMENT, NO_TASKS } from '../../../src/group/streams/member';
import {
  assignmentFromRecord,
  assignmentRecord,
  type EpochValue,
  epochRecord,
} from '../../../src/group/streams/record';
import type { StreamsHeartbeatRequest } from '../../../src/group/streams/request';
import { StatusCode } from '../../../src/group/streams/status';
import { listOf, listsOf } from '../../../src/group/streams/tasks';
import { Errors } from '../../../src/protocol/errors';
import { uuid } from '../../metadata/record-builders';
import { EpochCoordinator, type Overrides } from '../../support/epoch-coordinator';
import { testCaller } from '../../support/group-story';
import { streamsJoin, topologyOf } from '../../support/topologies';

type Fields = Partial<StreamsHeartbeatRequest>;

const STRICT = { 'ottla.strict': true };
const STANDBY = { 'group.streams.num.standby.replicas': 1 };
const DELAY = { 'group.streams.initial.rebalance.delay.ms': 3_000 };
const INTERVAL = { 'group.streams.assignment.interval.ms': 1_000 };
const STATIC = { instanceId: 'a' };
const LEAVE = { memberEpoch: -1 };
const AWAY = { ...STATIC, memberEpoch: -2 };
const ENDPOINT = { userEndpoint: { host: 'h', port: 1 } };
const BOTH = ['0_0', '0_1'];

let coordinator: EpochCoordinator;

const group = () => coordinator.groups.streams.find('g');
const tasks = (active: string[], standby: string[] = []) => listsOf(active, standby);
const storedAssignment = () => coordinator.stored('StreamsGroupCurrentMemberAssignment');
const describeGroup = () =>
  coordinator.request<DescribedStreamsGroup>((groups, ticket, env) =>
    groups.streams.describe('g', ticket, env),
  );

function join(memberId: string, fields: Fields = {}, topicsFirst = false) {
  const request = { ...streamsJoin('t,+u', memberId), ...fields };
  const { response, missingTopics } = coordinator.request<HeartbeatResult>((groups, ticket, env) =>
    groups.streams.streamsHeartbeat(request, testCaller(memberId, 1), ticket, env, topicsFirst),
  );
  return { ...response, missingTopics: missingTopics.map(({ name }) => name) };
}

/** By default, the member sends its current epoch and no changes. */
const heartbeat = (memberId: string, fields: Fields = {}) =>
  join(memberId, {
    memberEpoch: group()?.assignmentOf(memberId).memberEpoch ?? 1,
    rebalanceTimeoutMs: -1,
    topology: null,
    processId: null,
    activeTasks: null,
    standbyTasks: null,
    warmupTasks: null,
    ...fields,
  });

/** The member `A` joins a new coordinator. */
function start(overrides: Overrides = {}, fields: Fields = {}) {
  coordinator = new EpochCoordinator(overrides);
  return join('A', fields);
}

/** `A` has the task 0_0 and a standby of 0_1, and the epoch 3 after 2. `B` waits for 0_1. */
function startWithStandbys(overrides: Overrides = {}): void {
  start({ ...STANDBY, ...overrides }, STATIC);
  join('B');
  heartbeat('A', tasks(['0_0']));
}

describe('a member with the previous epoch', () => {
  test.each([
    ['another active task', tasks(BOTH)],
    ['another standby', tasks([], BOTH)],
    ['a warm-up task', { ...tasks([]), warmupTasks: listOf(['0_0']) }],
  ])('is fenced if it has %s', (_, owned) => {
    startWithStandbys();
    expect(heartbeat('A', { memberEpoch: 2, ...owned })).toMatchObject({
      errorCode: Errors.FENCED_MEMBER_EPOCH,
      missingTopics: [],
    });
    expect(coordinator.written).toEqual([]);
  });

  test.each([{}, STRICT])('otherwise gets its tasks again, with the settings %j', (overrides) => {
    startWithStandbys(overrides);
    const owned = tasks(['0_0'], ['0_1']);
    expect(heartbeat('A', { memberEpoch: 2, ...owned })).toMatchObject({
      memberEpoch: 3,
      ...owned,
    });
  });
});

describe('the tasks that a member lists', () => {
  test.each(['activeTasks', 'standbyTasks', 'warmupTasks'])('as %s must exist', (list) => {
    start(DELAY);
    const errorOf = (task: string) =>
      heartbeat('A', { ...tasks([]), [list]: listOf([task]) }).errorCode;
    for (const task of BOTH) expect(errorOf(task)).toBe(Errors.NONE);
    for (const task of ['0_-1', '0_2', '1_0']) expect(errorOf(task)).toBe(Errors.INVALID_REQUEST);
  });

  test('are not checked while a topic is missing, nor while the member revokes them', () => {
    start({}, { topology: topologyOf('t') });
    coordinator.deleteTopic('t');
    expect(heartbeat('A', tasks(BOTH)).errorCode).toBe(Errors.NONE);
    coordinator.addPartitions('t', 1);
    expect(heartbeat('A', tasks(BOTH)).errorCode).toBe(Errors.NONE);
  });

  test('are not corrected in strict mode', () => {
    start(STRICT);
    const response = heartbeat('A', tasks([]));
    expect(response.errorCode).toBe(Errors.NONE);
    expect(response.activeTasks).toBeUndefined();
  });

  test.each([
    ['ba', 'dc', true],
    ['ax', 'cd', false],
    ['ab', 'cx', false],
    ['a', 'cd', false],
    ['ab', 'c', false],
  ])('such as %s with the standbys %s, equal ab with cd: %s', (active, standby, isSame) => {
    const parse = (activeIds: string, standbyIds: string) => ({
      active: new Map([...activeIds].map((task, epoch) => [task, epoch])),
      standby: new Set(standbyIds),
    });
    expect(areSameTasks(parse(active, standby), parse('ab', 'cd'))).toBe(isSame);
  });
});

describe('a revocation', () => {
  const SESSIONS = { 'session A': 44_000, 'session B': 44_000 };

  test.each<[string, Fields, object]>([
    [
      'goes on if the member lists nothing',
      {},
      { ...SESSIONS, 'session A': 45_000, 'rebalance A': 6_000 },
    ],
    ['ends when the member confirms it', tasks(['0_0']), { ...SESSIONS, 'session A': 45_000 }],
    ['ends when the member leaves temporarily', AWAY, SESSIONS],
    ['ends when the member leaves', LEAVE, { 'session B': 44_000 }],
  ])('has a timeout that %s', (_, fields, timers) => {
    start({}, { ...STATIC, rebalanceTimeoutMs: 7_000 });
    join('B');
    heartbeat('A');
    coordinator.advance(1_000);
    heartbeat('A', fields);
    expect(coordinator.timers).toEqual(timers);
    expect(group()?.owned.has('0_1')).toBe('rebalance A' in timers);
  });

  test('of standbys lasts until the member lists none of them', () => {
    start(STANDBY);
    for (const name of ['t', 'u']) coordinator.addPartitions(name, 2);
    expect(join('B').standbyTasks).toEqual(listOf(BOTH));
    coordinator.configureGroup('streams.num.standby.replicas', '0');
    heartbeat('B');
    expect(coordinator.failOver().timers).toEqual({
      'session A': 45_000,
      'session B': 45_000,
      'rebalance B': 30_000,
    });
    expect(heartbeat('B', tasks([], ['0_1'])).memberEpoch).toBe(3);
    expect(coordinator.written).toEqual([]);
    expect(heartbeat('B', tasks([])).memberEpoch).toBe(4);
  });

  test("is stored in Kafka's format, and the member may still commit for the task", () => {
    start(STANDBY);
    heartbeat('A', { rackId: 'a' });
    join('B');
    expect(storedAssignment()).toMatchObject({ state: 3, previousMemberEpoch: 0 });
    heartbeat('A');
    expect(storedAssignment()).toEqual({
      memberEpoch: 3,
      previousMemberEpoch: 3,
      state: 2,
      activeTasks: [{ subtopologyId: '0', partitions: [0], assignmentEpochs: [2] }],
      standbyTasks: [{ subtopologyId: '0', partitions: [1], assignmentEpochs: [] }],
      warmupTasks: [],
      activeTasksPendingRevocation: [
        { subtopologyId: '0', partitions: [1], assignmentEpochs: [2] },
      ],
      standbyTasksPendingRevocation: [],
      warmupTasksPendingRevocation: [],
    });
    expect(
      group()
        ?.committer('A')
        ?.ownedSince({ name: 't', topicId: uuid(0) }, 1),
    ).toBe(2);
  });
});

test.each([
  [7, 7],
  [-2, 0],
])('in an older record with the member epoch %d, tasks have the epoch %d', (memberEpoch, epoch) => {
  const { assigned } = assignmentFromRecord({
    memberEpoch,
    previousMemberEpoch: 6,
    state: 1,
    activeTasks: [{ subtopologyId: '0', partitions: [1], assignmentEpochs: null }],
    standbyTasks: [],
    warmupTasks: [],
    activeTasksPendingRevocation: [],
    standbyTasksPendingRevocation: [],
    warmupTasksPendingRevocation: [],
  });
  expect([...assigned.active]).toEqual([['0_1', epoch]]);
});

describe('a static member', () => {
  test.each<[Fields, number]>([
    [{ rackId: 'a' }, 3],
    [{ processId: 'p' }, 3],
    [{ clientTags: [{ key: 'zone', value: 'b' }] }, 3],
    [{ rebalanceTimeoutMs: 1 }, 2],
    [ENDPOINT, 2],
  ])('that changes %j gets the epoch %d, and need not repeat the change', (change, memberEpoch) => {
    start({}, { ...STATIC, clientTags: [{ key: 'zone', value: 'a' }] });
    expect(heartbeat('A', change).memberEpoch).toBe(memberEpoch);
    expect(coordinator.lastRebalance?.kind).toBe(
      memberEpoch === 3 ? 'member_changed' : 'member_joined',
    );
    heartbeat('A');
    expect(coordinator.written).toEqual([]);
    expect(coordinator.stored('StreamsGroupMemberMetadata')).toMatchObject({
      ...STATIC,
      ...change,
    });
  });

  test('that returns with another topology epoch starts a rebalance', () => {
    start({}, { ...STATIC, topology: topologyOf('t,+u', 1) });
    expect(join('A', STATIC).memberEpoch).toBe(3);
  });

  test('may join twice, except in strict mode', () => {
    start({}, STATIC);
    expect(join('A', STATIC)).toMatchObject({ memberEpoch: 2, ...tasks(BOTH) });
    start(STRICT, STATIC);
    expect(join('A', STATIC).errorCode).toBe(Errors.UNRELEASED_INSTANCE_ID);
  });

  test('leaves its tasks with the epoch 0 to a successor in a new process', () => {
    startWithStandbys();
    heartbeat('A', AWAY);
    join('C', STATIC);
    expect(storedAssignment()).toMatchObject({
      state: 1,
      previousMemberEpoch: 0,
      activeTasks: [{ partitions: [0], assignmentEpochs: [0] }],
      standbyTasks: [{ partitions: [1] }],
    });
    expect(coordinator.timers).toEqual({ 'session B': 45_000, 'session C': 45_000 });
  });
});

test('a member that moves to another process waits for the tasks that this process has', () => {
  startWithStandbys();
  coordinator.configureGroup('streams.assignment.interval.ms', '1000');
  expect(join('B', { processId: 'A' })).toMatchObject(tasks([]));
  expect(storedAssignment()).toMatchObject({ state: 3 });
});

test('a member waits for a standby until the other thread of its process has revoked it', () => {
  startWithStandbys();
  expect(join('C', { processId: 'A' })).toMatchObject(tasks([]));
  heartbeat('A');
  expect(heartbeat('C').standbyTasks).toBeUndefined();
  heartbeat('A', tasks(['0_0']));
  expect(heartbeat('C')).toMatchObject(tasks([], ['0_1']));
});

test('a record that exchanges one task of a member frees the old task', () => {
  start();
  const assigned = { ...NO_TASKS, active: new Map(['0_0', '0_2'].map((task) => [task, 2])) };
  coordinator.replay([assignmentRecord('g', 'A', { ...FIRST_ASSIGNMENT, assigned })]);
  expect(group()?.owned.keys()).toEqual(['0_0', '0_2']);
});

test('a topic that is created again with the same size starts a rebalance', () => {
  start();
  coordinator.deleteTopic('t');
  coordinator.addPartitions('t', 2);
  expect(heartbeat('A').memberEpoch).toBe(3);
});

test('the same topology with a newer epoch is refused as an update', () => {
  start();
  expect(join('B', { topology: topologyOf('t,+u', 1) }).errorCode).toBe(Errors.INVALID_REQUEST);
});

test('a member of a full group may join again', () => {
  start({ 'group.streams.max.size': 1 }, { rackId: 'a' });
  expect(join('A')).toMatchObject({ memberEpoch: 2, ...tasks(BOTH) });
});

test.each([0, 2, -1])('the epoch %d does not reach an empty consumer group', (memberEpoch) => {
  coordinator = new EpochCoordinator();
  coordinator.join('A', { subscribedTopicNames: ['t'] });
  coordinator.leave('A');
  expect(join('A', { memberEpoch })).toMatchObject({
    errorCode: Errors.GROUP_ID_NOT_FOUND,
    errorMessage: 'Group g is not a streams group.',
  });
});

test('the initial delay ends with the last member, or assigns the newest topics', () => {
  start(DELAY);
  heartbeat('A', LEAVE);
  expect(coordinator.timers).toEqual({});
  expect(coordinator.lastRebalance?.kind).toBe('member_left');
  join('A');
  join('B');
  heartbeat('B', LEAVE);
  for (const name of ['t', 'u']) coordinator.addPartitions(name, 1);
  coordinator.advance(3_000);
  expect(describeGroup()).toMatchObject({ groupEpoch: 7, assignmentEpoch: 7 });
});

test('the first member that asks for a shutdown stays its cause', () => {
  start({}, { shutdownApplication: true });
  expect(join('B', { shutdownApplication: true }).status).toEqual([
    { statusCode: StatusCode.shutdownApplication, statusDetail: expect.stringContaining(' A ') },
  ]);
});

test('a refused join cannot ask for a shutdown', () => {
  start({ 'group.streams.max.size': 1 });
  join('B', { shutdownApplication: true });
  expect(heartbeat('A').status).toEqual([]);
});

describe('missing topics', () => {
  const topology = topologyOf('t,+s');

  test('can postpone a join if they are internal, unless the assignment waits anyway', () => {
    coordinator = new EpochCoordinator();
    expect(join('A', { topology }, true)).toEqual({ missingTopics: ['s'] });
    expect(coordinator.written).toEqual([]);
    expect(join('A', {}, true)).toMatchObject(tasks(BOTH));
    coordinator = new EpochCoordinator(DELAY);
    expect(join('A', { topology }, true)).toMatchObject({ memberEpoch: 1, missingTopics: ['s'] });
  });

  test('do not concern a member that leaves, or an empty group', () => {
    start({}, { topology });
    expect(heartbeat('A', LEAVE)).toMatchObject({ status: [], missingTopics: [] });
    expect(describeGroup().groupState).toBe('Empty');
  });

  test('lengthen only a short default interval, only for sources, and not in strict mode', () => {
    const short = {
      'group.streams.heartbeat.interval.ms': 100,
      'group.streams.min.heartbeat.interval.ms': 100,
    };
    const late = { topology: topologyOf('late') };
    expect(start(short, { topology }).heartbeatIntervalMs).toBe(100);
    expect(start({ ...short, ...STRICT }, late).heartbeatIntervalMs).toBe(100);
    expect(start({ ...short, ...DELAY }, late).heartbeatIntervalMs).toBe(5_000);
    coordinator.configureGroup('streams.heartbeat.interval.ms', '200');
    expect(heartbeat('A').heartbeatIntervalMs).toBe(200);
  });
});

test('members follow the settings of their group', () => {
  start();
  coordinator.configureGroup('streams.session.timeout.ms', '50000');
  coordinator.configureGroup('streams.task.offset.interval.ms', '70000');
  coordinator.configureGroup('streams.acceptable.recovery.lag', '7');
  expect(heartbeat('A')).toMatchObject({ taskOffsetIntervalMs: 70_000, acceptableRecoveryLag: 7 });
  expect(coordinator.timers).toEqual({ 'session A': 50_000 });
  coordinator.configureGroup('streams.acceptable.recovery.lag', String(2n ** 63n - 1n));
  expect(heartbeat('A').acceptableRecoveryLag).toBe(Number.MAX_SAFE_INTEGER);
});

test('a new group epoch stores the assignment settings, and keeps the fields of Kafka', () => {
  start();
  const standbys = { key: 'num.standby.replicas', value: '0' };
  const first = coordinator.stored('StreamsGroupMetadata') as EpochValue;
  expect(first).toMatchObject({
    lastAssignmentConfigs: [standbys],
    storedDescriptionTopologyEpoch: -1,
    failedDescriptionTopologyEpoch: -1,
  });
  const ofKafka = { storedDescriptionTopologyEpoch: 4, failedDescriptionTopologyEpoch: 5 };
  coordinator.replay([epochRecord('g', { ...first, ...ofKafka })]);
  coordinator.configureGroup('streams.rack.aware.assignment.tags', ' zone, host ');
  coordinator.deleteTopic('t');
  const clientTags = ['zone', 'host'].map((key) => ({ key, value: 'a' }));
  expect(heartbeat('A', { clientTags }).status).toMatchObject([
    { statusCode: StatusCode.missingSourceTopics },
  ]);
  expect(coordinator.stored('StreamsGroupMetadata')).toMatchObject({
    ...ofKafka,
    validatedTopologyEpoch: -1,
    lastAssignmentConfigs: [standbys, { key: 'rack.aware.assignment.tags', value: 'zone,host' }],
  });
});

test('a stateless task has no standby', () => {
  const topology = topologyOf('t');
  start(STANDBY, { topology });
  expect(join('B', { topology }).standbyTasks).toEqual([]);
});

test('only members with an endpoint raise its epoch, and each join gets the list', () => {
  start();
  expect(heartbeat('A', ENDPOINT).endpointInformationEpoch).toBe(1);
  const known = { endpointInformationEpoch: 1 };
  expect(join('B', known)).toMatchObject({ ...known, partitionsByUserEndpoint: [ENDPOINT] });
  heartbeat('B', LEAVE);
  expect(heartbeat('A', known)).toMatchObject({ ...known, partitionsByUserEndpoint: null });
  for (const endpointInformationEpoch of [0, 2]) {
    expect(heartbeat('A', { endpointInformationEpoch }).partitionsByUserEndpoint).toHaveLength(1);
  }
  coordinator = coordinator.failOver();
  expect(heartbeat('A').endpointInformationEpoch).toBeLessThan(2 ** 31);
});

describe('reported offsets', () => {
  const offset = { subtopologyId: '0', partition: 0, offset: 7n };

  test.each(['taskOffsets', 'taskEndOffsets'] as const)(
    'in %s last as long as the member',
    (field) => {
      const reported = () => describeGroup().members.map((member) => member[field]);
      start();
      join('B', { [field]: [offset, { ...offset, subtopologyId: 'unknown' }] });
      heartbeat('B');
      expect(reported()).toEqual([[], [offset]]);
      heartbeat('B', LEAVE);
      join('B');
      heartbeat('A', { [field]: [offset] });
      expect(reported()).toEqual([[offset], []]);
    },
  );

  test('count as none if the group would have more than 50,000', () => {
    start({}, { taskOffsets: [offset] });
    join('B', { taskOffsets: [offset, { ...offset, partition: 1 }] });
    heartbeat('B', { taskOffsets: new Array(49_999).fill(offset) });
    expect(describeGroup().members[1]?.taskOffsets).toEqual([offset]);
    heartbeat('B', { taskOffsets: new Array(50_000).fill(offset) });
    expect(describeGroup().members[1]?.taskOffsets).toEqual([]);
  });
});

test('a description sorts the topology, and has the requested sizes until it is ready', () => {
  const { epoch, subtopologies } = topologyOf('x,t,>s,>r,+u|<s:3,<r,<v');
  start(INTERVAL, { topology: { epoch, subtopologies: [...subtopologies].reverse() } });
  join('B', { topology: { epoch, subtopologies } });
  const described = describeGroup();
  expect(described).toMatchObject({ groupEpoch: 3, assignmentEpoch: 2 });
  expect(coordinator.lastDecision.readsAt).toBe(coordinator.records.length - 1);
  expect(described.topology?.subtopologies).toMatchObject([
    {
      sourceTopics: ['t', 'x'],
      repartitionSinkTopics: ['r', 's'],
      stateChangelogTopics: [{ name: 'u', partitions: 0 }],
    },
    { repartitionSourceTopics: [{ name: 'r' }, { name: 's', partitions: 3 }, { name: 'v' }] },
  ]);
});

test('lists of tasks are sorted by subtopology and by number', () => {
  expect(listOf(['b_0', 'a_1_10', 'a_1_9'])).toEqual([
    { subtopologyId: 'a_1', partitions: [9, 10] },
    { subtopologyId: 'b', partitions: [0] },
  ]);
});
