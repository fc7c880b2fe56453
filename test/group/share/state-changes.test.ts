/** A share group knows of all state that the share coordinator may have for it. */
import {
  beginDeletion,
  beginInitialization,
  beginReset,
  type ChangedTopic,
  continueChange,
  finishChange,
  type StateChange,
} from '../../../src/group/share/state-changes';
import { Errors } from '../../../src/protocol/errors';
import { EpochCoordinator } from '../../support/epoch-coordinator';
import { changeState, heartbeat, JOIN, LEAVE, startGroup, T, U } from './requests';

let coordinator: EpochCoordinator;
beforeEach(() => {
  coordinator = new EpochCoordinator();
});

const ofT = (...partitions: number[]) => ({ ...T, partitions });
const initialize = () => changeState(coordinator, beginInitialization);
const reset = (topics: ChangedTopic[], groupId = 'g') =>
  changeState(coordinator, (update) => beginReset(update, topics), { groupId, mayCreate: true });
const deleteState = (topicIds?: string[]) =>
  changeState(coordinator, (update) => beginDeletion(update, topicIds));
const proceed = (change: StateChange) =>
  changeState(coordinator, (update) => continueChange(update, change));
const finish = (change: StateChange, succeeded: readonly ChangedTopic[] = change.topics) =>
  changeState(coordinator, (update) => finishChange(update, change, succeeded));
const listInitialized = () =>
  coordinator.request((groups, ticket) => groups.share.initialized('g', ticket));
const recordsWithoutT = (partBytes = 1_000) =>
  coordinator.groups.share.removeDeletedTopics(new Set([T.topicId]), {
    ...coordinator.now(),
    partBytes,
  });

function expectStored(lists: object): void {
  const empty = { initializingTopics: [], initializedTopics: [], deletingTopics: [] };
  expect(coordinator.stored('ShareGroupStatePartitionMetadata')).toEqual({ ...empty, ...lists });
}

describe('an initialization', () => {
  test('is recorded before it starts, and counts only for the partitions that succeed', () => {
    heartbeat(coordinator, 'A', { ...JOIN, subscribedTopicNames: ['u', 't', 'missing'] });
    const change = initialize();
    const topics = [T, U].map((topic) => ({ ...topic, isNew: true }));
    expect(change).toMatchObject({ kind: 'initialize', stateEpoch: 2, topics });
    expectStored({ initializingTopics: [T, U] });
    finish(change, [ofT(1)]);
    expectStored({ initializingTopics: [ofT(0), U], initializedTopics: [ofT(1)] });
    expect(listInitialized()).toEqual([ofT(1)]);
    expect(coordinator.lastDecision.readsAt).toBe(coordinator.records.length - 1);
    const retry = initialize();
    expect(retry.topics).toEqual([
      { ...ofT(0), isNew: false },
      { ...U, isNew: true },
    ]);
    finish(retry);
    expectStored({ initializedTopics: [T, U] });
    expect(initialize().topics).toEqual([]);
    expect(coordinator.written).toEqual([]);
  });

  test.each([
    ['valid', 'now', 4],
    ['outdated', 'with-state', 2],
  ] as const)(
    'is retried with a higher epoch, and %s targets stay so',
    (_, timing, assignmentEpoch) => {
      heartbeat(coordinator, 'A', JOIN);
      initialize();
      heartbeat(coordinator, 'A', { subscribedTopicNames: ['t', 'u'] }, timing);
      const { metadataHash, assignmentTimestampMs } = coordinator.groups.share.find('g') ?? {};
      coordinator.advance(1);
      expect(initialize().stateEpoch).toBe(4);
      expect(coordinator.groups.share.find('g')).toMatchObject({
        epoch: 4,
        assignmentEpoch,
        metadataHash,
        assignmentTimestampMs,
      });
    },
  );

  test('of added partitions leaves the others alone', () => {
    coordinator = startGroup();
    coordinator.addPartitions('t', 1);
    expect(initialize()).toMatchObject({ stateEpoch: 2, topics: [{ ...ofT(2), isNew: false }] });
  });
});

describe('a reset', () => {
  test('creates the group, raises the epoch, and forgets no partition', () => {
    finish(reset([ofT(0)]));
    expect(reset([ofT(10)]).stateEpoch).toBe(3);
    expect(reset([ofT(0, 2)])).toMatchObject({ stateEpoch: 4, topics: [ofT(0, 2)] });
    expectStored({ initializedTopics: [ofT(0)], initializingTopics: [ofT(2, 10)] });
  });

  test('without topics creates nothing', () => {
    reset([]);
    expect(coordinator.lastDecision).toMatchObject({ records: [], soft: [] });
    expect(listInitialized()).toEqual([]);
    expect(deleteState()).toMatchObject({ code: Errors.GROUP_ID_NOT_FOUND });
  });

  test('replaces a deletion that has failed', () => {
    finish(reset([T]));
    deleteState();
    reset([T]);
    expectStored({ initializingTopics: [T] });
  });
});

describe('a deletion', () => {
  const deletingTopics = [{ topicId: T.topicId, topicName: 't' }];

  test('covers each partition that may have state, but only of the named topics', () => {
    finish(reset([ofT(2, 3), U]), [ofT(2), U]);
    const change = deleteState([T.topicId, 'unknown']);
    expect(change).toMatchObject({ kind: 'delete', topics: [ofT(0, 1, 2, 3)] });
    expectStored({ initializedTopics: [U], deletingTopics });
    finish(change);
    expectStored({ initializedTopics: [U] });
  });

  test('must succeed for all topics before the group can be deleted', () => {
    const deleteGroup = () => coordinator.request((groups, ticket) => groups.delete('g', ticket));
    finish(reset([T, U]));
    coordinator.deleteTopic('u');
    finish(deleteState(), [U]);
    expectStored({ deletingTopics });
    expect(deleteGroup()).toBe('has-share-state');
    const retry = deleteState();
    expect(retry.topics).toMatchObject([T]);
    finish(retry);
    expect(deleteGroup()).toBe(Errors.NONE);
    expect(coordinator.written).toEqual([
      '- ShareGroupTargetAssignmentMetadata g',
      '- ShareGroupStatePartitionMetadata g',
      '- ShareGroupMetadata g',
    ]);
    expect(coordinator.machine.soft.softStateOf('g')).toBeUndefined();
  });
});

test.each([
  ['reset', () => reset([T])],
  ['deletion', () => deleteState()],
])('a %s needs a group without members', (_, begin) => {
  coordinator = startGroup();
  expect(begin()).toMatchObject({ code: Errors.NON_EMPTY_GROUP });
  expect(coordinator.written).toEqual([]);
  heartbeat(coordinator, 'A', LEAVE);
  expect(begin().topics).toMatchObject([T]);
});

test.each([
  ['continue', proceed],
  ['finish', (change: StateChange) => finish(change)],
])('only the newest change of the same coordinator may %s', (_, step) => {
  const [older, newer] = [reset([T]), reset([T])];
  expect(step(older)).toMatchObject({ code: Errors.NOT_COORDINATOR });
  expect(coordinator.written).toEqual([]);
  expect(step(newer)).toBeUndefined();
  coordinator = coordinator.failOver();
  expect(step(newer)).toMatchObject({ code: Errors.NOT_COORDINATOR });
});

test('a change continues with a no-op record, which only a leader can commit', () => {
  heartbeat(coordinator, 'A', JOIN);
  const value = coordinator.stored('ShareGroupMetadata');
  proceed(initialize());
  expect(coordinator.lastDecision.records).toMatchObject([{ type: 'ShareGroupMetadata', value }]);
});

test('an error that is a bug does not become a response', () => {
  const fail = () => {
    throw new TypeError('bug');
  };
  expect(() => changeState(startGroup(), fail)).toThrow(TypeError);
});

describe('a deleted topic', () => {
  test('does not return when its initialization finishes', () => {
    const change = reset([T, U]);
    coordinator.replay(recordsWithoutT());
    finish(change);
    expectStored({ initializedTopics: [U] });
    expect(recordsWithoutT()).toEqual([]);
  });

  // Each record counts as 58 bytes: 25 for the group, 25 for the topic, and 4 for each partition.
  test.each([
    [58, ['g']],
    [59, ['g', 'i']],
    [1_000, ['g', 'i', 'j']],
  ])('is removed in a part of %d bytes from the groups %j', (partBytes, groupIds) => {
    finish(reset([T, U]), [{ ...U, partitions: [0] }]);
    reset([U], 'h');
    for (const groupId of ['i', 'j']) reset([T, U], groupId);
    expect(recordsWithoutT(partBytes).map(({ key }) => key.groupId)).toEqual(groupIds);
  });
});
