/**
 * ShareFetch and ShareAcknowledge on a leader whose share coordinator is another broker. Nobody
 * tells such a leader that its state was reset, or that it has a successor.
 */
import { deferred } from '../../../src/base/deferred';
import { SHARE_STATE_TOPIC } from '../../../src/base/ids';
import { SHARE_VERSION } from '../../../src/metadata/features';
import {
  AlterPartition,
  InitializeShareGroupState,
  ReadShareGroupState,
  ReadShareGroupStateSummary,
  ShareAcknowledge,
  WriteShareGroupState,
} from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import type { StateBatch } from '../../../src/share/persister';
import { StorageError } from '../../../src/storage/errors';
import { level } from '../../metadata/record-builders';
import { batch, LEADER_EPOCH, rejectWith, ShareBroker } from '../support/share-broker';
import { type Acknowledged, textOf, topicsOf } from '../support/share-member';
import { ShareConsumer } from './share-consumer';

const STATE_EPOCH = 4;
const EPOCHS = { stateEpoch: STATE_EPOCH, leaderEpoch: LEADER_EPOCH };
const NOT_LEADER = 'NOT_LEADER_OR_FOLLOWER';
const WAITING = { maxWaitMs: 20_000 };
const NO_RECORDS = { maxRecords: 0 };

let node: ShareBroker;
const advance = (ms = 20) => node.world.advance(ms);
const member = (memberId: string) => new ShareConsumer(node, memberId);

const initialize = (startOffset: number, stateEpoch = STATE_EPOCH) =>
  node.callCoordinator('initialize', { stateEpoch, startOffset });

const store = (startOffset: number, ...stateBatches: StateBatch[]) =>
  node.callCoordinator('write', { ...EPOCHS, startOffset, deliveryCompleteCount: 0, stateBatches });

const stored = () => node.callCoordinator('read', { leaderEpoch: LEADER_EPOCH });

/** The log has the offsets 0 to 9. */
async function start(startOffset = 2) {
  node = await ShareBroker.start();
  node.append(10);
  initialize(startOffset);
  return [member('a'), member('b')] as const;
}

/** The first member holds the offsets 2 to 5. */
async function startWithLocks() {
  const members = await start();
  expect(await members[0].fetch({ maxRecords: 4 })).toBe('2-5:1');
  node.takeRequests();
  return members;
}

/** A request to the coordinator with these fields for `t-1`. */
const sent = (api: string, fields: object) =>
  expect.objectContaining({
    api,
    request: {
      groupId: 'g',
      topics: [{ topicId: node.key.topicId, partitions: [{ partition: 1, ...fields }] }],
    },
  });

const written = (startOffset: number, deliveryCompleteCount = 0, ...stateBatches: StateBatch[]) =>
  sent('WriteShareGroupState', { ...EPOCHS, startOffset, deliveryCompleteCount, stateBatches });

afterEach(() => expect(node.failures).toEqual([]));

describe('writes', () => {
  test('have the epoch of the leader and that of the state which it has read', async () => {
    const [a] = await start();
    expect(await a.fetch({ maxRecords: 6 })).toBe('2-7:1');
    const said: Acknowledged[] = [
      ['accept', 2, 2],
      ['release', 4, 4],
      ['reject', 5, 5],
      ['accept', 6, 7],
    ];
    expect(await a.acknowledge(...said)).toBe('NONE');
    expect(node.takeRequests()).toEqual([
      sent('ReadShareGroupState', { leaderEpoch: LEADER_EPOCH }),
      written(2),
      written(3, 3, batch(4, 4, 'available'), batch(5, 5, 'archived'), batch(6, 7)),
    ]);
    const { acknowledged } = node.broker.services.counters.deliveries;
    expect(acknowledged).toEqual({ accept: 3, release: 1, reject: 1, gap: 0, renew: 0 });
    expect([...node.share.leader.givenUp.values()]).toEqual([
      { ...node.key, count: 1, lastOffset: 5 },
    ]);
  });

  test('hold up the response, and later acknowledgements share the next one', async () => {
    const [a, b] = await startWithLocks();
    const c = member('c');
    expect([await b.fetch({ maxRecords: 2 }), await c.fetch()]).toEqual(['6-7:1', '8-9:1']);
    node.takeRequests();
    const [endFirst, endSecond] = [1, 2].map(() => node.hold(WriteShareGroupState));
    await a.sendAcknowledge([['accept', 2, 3]]);
    await b.sendAcknowledge([['accept', 6, 7]]);
    await c.send(NO_RECORDS, ['accept', 9, 9]);
    expect([a.client.responses(), node.share.leader.isIdle]).toEqual([[], false]);
    await endFirst?.();
    expect(a.acknowledgeError).toBe('NONE');
    expect([b.client.responses(), c.client.responses()]).toEqual([[], []]);
    await endSecond?.();
    expect([b.acknowledgeError, textOf(c.response)]).toEqual(['NONE', '']);
    expect(node.takeRequests()).toEqual([written(4), written(4, 3, batch(6, 7), batch(9, 9))]);
  });

  test('that fail leave the records locked, and count nothing', async () => {
    const [a, b] = await startWithLocks();
    node.intercept(WriteShareGroupState, rejectWith(Errors.REQUEST_TIMED_OUT));
    expect(await a.acknowledge(['accept', 2, 5])).toBe('COORDINATOR_NOT_AVAILABLE');
    expect(node.broker.services.counters.deliveries.acknowledged.accept).toBe(0);
    expect(await b.fetch()).toBe('6-9:1');
    expect(await a.acknowledge(['accept', 2, 5])).toBe('NONE');
  });

  test('that fail release the records of a member that has left meanwhile', async () => {
    const [a, b] = await startWithLocks();
    await b.fetch();
    const fail = node.hold(WriteShareGroupState, rejectWith(Errors.REQUEST_TIMED_OUT));
    await a.sendAcknowledge([['accept', 2, 5]]);
    await a.disconnect();
    await fail();
    expect(await b.fetch()).toBe('2-5:2');
  });

  test('that fail without a response can have moved the start offset', async () => {
    const [a] = await startWithLocks();
    node.intercept(WriteShareGroupState, async (request, proceed) => {
      await proceed();
      return rejectWith(Errors.REQUEST_TIMED_OUT)(request);
    });
    await a.acknowledge(['accept', 2, 3]);
    // The leader does not mistake that for a reset, so the locks remain.
    expect(await a.fetch()).toBe('6-9:1');
  });

  test.each([
    ['FENCED_LEADER_EPOCH', NOT_LEADER, 0],
    ['FENCED_STATE_EPOCH', NOT_LEADER, 0],
    ['INVALID_REQUEST', 'UNKNOWN_SERVER_ERROR', 0],
    ['GROUP_ID_NOT_FOUND', 'UNKNOWN_SERVER_ERROR', 0],
    ['CLUSTER_AUTHORIZATION_FAILED', 'UNKNOWN_SERVER_ERROR', 1],
  ] as const)('that get %s fail with %s, and leave %i in memory', async (error, expected, left) => {
    const [a] = await startWithLocks();
    node.intercept(WriteShareGroupState, rejectWith(Errors[error]));
    expect(await a.acknowledge(['accept', 2, 5])).toBe(expected);
    expect(node.share.leader.partitions).toHaveLength(left);
    expect(node.warnings.at(-1)).toMatchObject({ groupId: 'g', topic: 't', partition: 1, error });
  });

  test('are repeated for offsets below a start offset that is not stored yet', async () => {
    const [a] = await startWithLocks();
    const fail = node.hold(WriteShareGroupState, rejectWith(Errors.REQUEST_TIMED_OUT));
    node.partition().deleteRecords(6n);
    await advance();
    await a.sendAcknowledge([['accept', 2, 5]]);
    expect(a.client.responses()).toEqual([]);
    await fail();
    expect([a.acknowledgeError, stored()]).toMatchObject(['NONE', { startOffset: 6 }]);
    expect(node.broker.services.counters.deliveries.acknowledged.accept).toBe(0);
  });

  test('store each expired lock, and a waiting fetch gets its records', async () => {
    const [a, b] = await startWithLocks();
    await advance(5000);
    expect(await a.fetch()).toBe('6-9:1');
    await b.send({ maxWaitMs: 40_000 });
    await advance(25_100);
    expect(textOf(b.response)).toBe('2-5:2');
    await advance(5000);
    expect(stored()).toHaveProperty('stateBatches', [batch(2, 9, 'available')]);
    expect(node.broker.services.counters.deliveries.lockTimeouts).toBe(8);
  });

  test('of locks that a test has aged end before ageLocks does', async () => {
    await startWithLocks();
    await node.world.outcome(node.share.leader.ageLocks(30_000), 100);
    expect(stored()).toHaveProperty('stateBatches', [batch(2, 5, 'available')]);
  });
});

describe('a successor', () => {
  const takeOver = () => node.callCoordinator('read', { leaderEpoch: LEADER_EPOCH + 1 });

  test.each([0, 2000])('stops a leader that was confirmed %i ms ago', async (idleMs) => {
    const [a] = await startWithLocks();
    await advance(idleMs);
    takeOver();
    expect(await a.fetch()).toBe(NOT_LEADER);
  });

  test('is ruled out by a write only for fetches that have arrived before it', async () => {
    const [a, b] = await startWithLocks();
    await b.fetch({ maxRecords: 1 });
    const [endFirst, endSecond] = [1, 2].map(() => node.hold(WriteShareGroupState));
    await a.send({ ...WAITING, maxRecords: 1 });
    await b.send(WAITING);
    expect(a.client.responses()).toEqual([]);
    await endFirst?.();
    expect([textOf(a.response), b.client.responses()]).toEqual(['7-7:1', []]);
    await endSecond?.();
    expect(textOf(b.response)).toBe('8-9:1');
  });

  test("is ruled out by the write of a fetch's own acknowledgements", async () => {
    const [a] = await startWithLocks();
    expect(await a.fetch({}, ['accept', 2, 5])).toBe('6-9:1');
    expect(node.takeRequests()).toEqual([written(6)]);
  });

  test('ends waiting requests at once, and the responses name it', async () => {
    const [a, b] = await startWithLocks();
    const c = member('c');
    await b.fetch();
    await c.send(WAITING);
    const endWrite = node.hold(WriteShareGroupState);
    await a.sendAcknowledge([['accept', 2, 5]]);
    await b.sendAcknowledge([['accept', 6, 9]]);
    node.takeRequests();
    await node.elect('t', 1, 2);
    await advance();
    const currentLeader = { leaderId: 2, leaderEpoch: LEADER_EPOCH + 1 };
    const partitions = [
      { partitionIndex: 1, errorCode: Errors.NOT_LEADER_OR_FOLLOWER, currentLeader },
    ];
    const expected = { responses: [{ partitions }], nodeEndpoints: [{ nodeId: 2, host: 'other' }] };
    expect(c.response).toMatchObject(expected);
    expect(b.client.response(ShareAcknowledge, 2)).toMatchObject(expected);
    await endWrite();
    expect(await member('d').fetch()).toBe(NOT_LEADER);
    expect([node.takeRequests(), node.share.leader.partitions]).toEqual([[], []]);
  });

  test('is impossible if the epoch rises by one, so the locks remain', async () => {
    const [a] = await startWithLocks();
    for (const _ of [1, 2]) await node.elect('t', 1, 1);
    expect(await a.acknowledge(['accept', 2, 5])).toBe('NONE');
    expect(node.takeRequests()).toEqual([written(6)]);
  });

  test('is possible if the epoch rises by two, so the state is read again', async () => {
    const [a] = await startWithLocks();
    store(4);
    await node.elect('t', 1, 2, 1);
    expect(await a.fetch()).toBe('4-9:1');
    const read = sent('ReadShareGroupState', { leaderEpoch: LEADER_EPOCH + 2 });
    expect(node.takeRequests()[0]).toEqual(read);
  });
});

describe('a state that an operator has replaced', () => {
  /** The member has finished all records except offset 4, which it still holds. */
  async function startAtEnd() {
    const members = await start();
    await members[0].fetch();
    await members[0].acknowledge(['accept', 2, 3], ['accept', 5, 9]);
    node.takeRequests();
    return members;
  }

  // A group that is deleted and created again can have the same state epoch as before.
  test.each([
    ['another state epoch', 4, STATE_EPOCH + 1],
    ['a lower start offset', 3, STATE_EPOCH],
    ['a higher start offset', 5, STATE_EPOCH],
    ['fewer finished records', 4, STATE_EPOCH],
  ])('is recognized by %s when a new member fetches', async (_, startOffset, stateEpoch) => {
    const [, b] = await startAtEnd();
    initialize(startOffset, stateEpoch);
    if (stateEpoch !== STATE_EPOCH) {
      const progress = { startOffset, deliveryCompleteCount: 5, stateBatches: [] };
      node.callCoordinator('write', { ...EPOCHS, ...progress, stateEpoch });
    }
    expect(await b.fetch()).toBe(`${startOffset}-9:1`);
  });

  test('reaches an open session whose fetch finds nothing', async () => {
    const [a] = await startAtEnd();
    initialize(3, STATE_EPOCH + 1);
    expect(await a.fetch()).toBe('3-9:1');
  });

  test('reaches a waiting fetch, which asks once in a second', async () => {
    const [a] = await startAtEnd();
    await a.send(WAITING);
    await advance(2500);
    expect(node.takeApis()).toEqual(new Array(2).fill('ReadShareGroupStateSummary'));
    initialize(3, STATE_EPOCH + 1);
    await advance(1000);
    expect(textOf(a.response)).toBe('3-9:1');
  });

  test('is not changed by a late acknowledgement of the old group', async () => {
    const [a] = await startAtEnd();
    initialize(0);
    await advance(2000);
    expect(await a.acknowledge(['accept', 4, 4])).toBe(NOT_LEADER);
    expect(stored()).toMatchObject({ startOffset: 0, stateBatches: [] });
  });

  test('may exist while the coordinator does not respond, so nothing is delivered', async () => {
    const [, b] = await startWithLocks();
    const fail = node.hold(ReadShareGroupStateSummary, rejectWith(Errors.REQUEST_TIMED_OUT));
    await b.send();
    await fail();
    await advance(500);
    expect([textOf(b.response), await b.fetch()]).toEqual(['', '6-9:1']);
  });

  test('is reported at once by a coordinator on this broker', async () => {
    node = await ShareBroker.start({}, [{ name: SHARE_STATE_TOPIC }]);
    const { key, share, world } = node;
    node.append(10);
    await world.outcome(share.persister.initialize(key, STATE_EPOCH, 2));
    const a = member('a');
    await a.fetch();
    await world.outcome(share.persister.delete(key));
    await advance();
    expect(share.leader.partitions).toEqual([]);
  });
});

describe('loading', () => {
  test.each([
    ['earliest', 3, '3-9:1'],
    ['latest', 10, ''],
  ])('stores the start offset for %s before it delivers', async (reset, startOffset, expected) => {
    const [a] = await start(-1);
    node.partition().deleteRecords(3n);
    await node.configureGroup({ 'share.auto.offset.reset': reset });
    node.intercept(WriteShareGroupState, rejectWith(Errors.REQUEST_TIMED_OUT));
    expect([await a.fetch(), node.share.leader.partitions]).toEqual(['', []]);
    expect(node.takeRequests()[1]).toEqual(written(startOffset));
    expect(await a.fetch()).toBe(expected);
  });

  test('stores nothing if the broker has lost the partition meanwhile', async () => {
    const [a] = await start(-1);
    const endRead = node.hold(ReadShareGroupState);
    await a.send(WAITING);
    await node.elect('t', 1, 2);
    await node.elect('t', 1, 1);
    await endRead();
    expect([textOf(a.response), node.takeApis()]).toEqual([NOT_LEADER, ['ReadShareGroupState']]);
  });

  test('delays a fetch without MaxWaitMs by at most half a second', async () => {
    const [a] = await start();
    const endRead = node.hold(ReadShareGroupState);
    await a.send();
    await advance(400);
    expect(a.client.responses()).toEqual([]);
    await advance(100);
    expect(a.response.responses).toEqual([]);
    await endRead();
    expect(await a.fetch()).toBe('2-9:1');
  });

  test('skips what the log has deleted since the state was stored', async () => {
    const [a] = await start();
    store(2, batch(3, 3), batch(6, 6), batch(7, 7, 'available', 2));
    node.partition().deleteRecords(5n);
    expect(await a.fetch()).toBe('5-5:1 7-7:3 8-9:1');
  });
});

describe('a state that is ahead of the log', () => {
  const controllerSays = (errorCode: number) => () => {
    const state = { leaderId: 1, leaderEpoch: LEADER_EPOCH, isr: [1], partitionEpoch: 0 };
    const partitions = [{ partitionIndex: 1, errorCode, ...state }];
    return { errorCode: Errors.NONE, topics: [{ topicId: node.key.topicId, partitions }] };
  };
  const isLeader = controllerSays(Errors.INVALID_UPDATE_VERSION);
  const AHEAD = [batch(4, 4), batch(8, 11), batch(13, 13)];

  async function startAhead() {
    const [a] = await start();
    store(2, ...AHEAD);
    return a;
  }

  test('is truncated after the controller has confirmed the leader', async () => {
    const a = await startAhead();
    node.intercept(AlterPartition, isLeader);
    expect(await a.fetch()).toBe('2-3:1 5-7:1');
    const partitions = [
      { partitionIndex: 1, leaderEpoch: LEADER_EPOCH, partitionEpoch: -1, newIsrWithEpochs: [] },
    ];
    const topics = [{ topicId: node.key.topicId, partitions }];
    expect(node.takeRequests().slice(1, 5)).toEqual([
      {
        to: 'controller',
        api: 'AlterPartition',
        request: { brokerId: 1, brokerEpoch: 11, topics },
      },
      sent('ReadShareGroupStateSummary', { leaderEpoch: 0 }),
      sent('InitializeShareGroupState', { stateEpoch: STATE_EPOCH, startOffset: 2 }),
      written(2, 0, batch(4, 4), batch(8, 9)),
    ]);
  });

  test.each([
    ['names another leader', controllerSays(Errors.FENCED_LEADER_EPOCH)],
    ['does not respond', () => ({ errorCode: Errors.REQUEST_TIMED_OUT, topics: [] })],
  ])('stays if the controller %s', async (_, respond) => {
    const a = await startAhead();
    node.intercept(AlterPartition, respond);
    expect([await a.fetch(), stored()]).toMatchObject([NOT_LEADER, { stateBatches: AHEAD }]);
  });

  test.each([
    ['the state is deleted', () => node.callCoordinator('delete', {})],
    ['the state gets a new epoch', () => initialize(2, STATE_EPOCH + 1)],
    ['the start offset moves', () => store(3)],
    ['the leader changes', () => node.elect('t', 1, 2)],
    [
      'the coordinator fails',
      () => node.intercept(ReadShareGroupStateSummary, rejectWith(Errors.REQUEST_TIMED_OUT)),
    ],
  ])('is not initialized if %s while the controller is asked', async (_, change) => {
    const a = await startAhead();
    const respond = node.hold(AlterPartition, isLeader);
    await a.send(WAITING);
    await change();
    await respond();
    expect(node.takeApis()).not.toContain('InitializeShareGroupState');
  });

  test('gives no records if the truncation fails', async () => {
    const a = await startAhead();
    node.intercept(AlterPartition, isLeader);
    node.intercept(InitializeShareGroupState, rejectWith(Errors.REQUEST_TIMED_OUT));
    expect(await a.fetch()).toBe('');
    expect(node.takeApis()).not.toContain('WriteShareGroupState');
  });
});

describe('dead letters', () => {
  async function holdDeadLetters() {
    await node.configureGroup({ 'errors.deadletterqueue.topic.name': 'dlq.t' });
    const done = deferred();
    const write = jest.spyOn(node.share.deadLetters, 'write').mockReturnValue(done.promise);
    return { write, finish: () => done.resolve() };
  }

  test('are written after `archiving` is stored, and before `archived` is', async () => {
    const [a] = await startWithLocks();
    const { write, finish } = await holdDeadLetters();
    const endWrite = node.hold(WriteShareGroupState);
    await a.sendAcknowledge([['reject', 2, 5]], { shareSessionEpoch: -1 });
    expect(write).not.toHaveBeenCalled();
    await endWrite();
    const dead = { firstOffset: 2, lastOffset: 5, deliveryCount: 1, cause: 'rejected' };
    expect(write.mock.calls).toEqual([[node.key, [dead]]]);
    expect(node.takeRequests()).toEqual([written(2, 0, batch(2, 5, 'archiving'))]);
    finish();
    await advance();
    expect([node.takeRequests(), node.share.leader.partitions]).toEqual([[written(6)], []]);
  });

  test('are resumed by the next leader, and stay due if that one stops', async () => {
    const [a] = await start();
    store(2, batch(2, 3, 'archiving'));
    const { write, finish } = await holdDeadLetters();
    expect([await a.fetch(), write.mock.calls.length]).toEqual(['4-9:1', 1]);
    node.takeRequests();
    node.share.close();
    finish();
    expect([await a.fetch(), node.takeRequests()]).toEqual([NOT_LEADER, []]);
  });
});

describe('the end of a session', () => {
  test('comes after its last acknowledgements, and stores what it releases', async () => {
    const [a] = await startWithLocks();
    await a.sendAcknowledge([['accept', 2, 3]], { shareSessionEpoch: -1 });
    expect(a.acknowledgeError).toBe('NONE');
    expect(node.takeRequests()).toEqual([written(4), written(4, 0, batch(4, 5, 'available'))]);
    expect([node.share.leader.sessions.size, node.share.leader.partitions]).toEqual([0, []]);
  });

  test('spares a session that the member has opened again meanwhile', async () => {
    const [a] = await startWithLocks();
    const endWrite = node.hold(WriteShareGroupState);
    await a.sendAcknowledge([['accept', 2, 3]], { shareSessionEpoch: -1 });
    const again = member('a');
    await again.fetch(NO_RECORDS);
    await endWrite();
    expect(await again.acknowledge(['accept', 4, 5])).toBe('NONE');
  });

  test('keeps a fetch whose acknowledgements are being written from acquiring more', async () => {
    const [a, b] = await startWithLocks();
    const endWrite = node.hold(WriteShareGroupState);
    await a.send({}, ['accept', 2, 5]);
    await a.disconnect();
    await endWrite();
    expect([node.share.leader.partitions, await b.fetch()]).toEqual([[], '6-9:1']);
  });

  test.each([
    ['opens the session again', 0],
    ['continues the session', 1],
  ])('or a fetch that %s ends the waiting one without records', async (_, shareSessionEpoch) => {
    const [a] = await start(10);
    await a.send(WAITING);
    const again = member('a');
    await again.send({ ...WAITING, shareSessionEpoch });
    expect(textOf(a.response)).toBe('');
    node.append(2);
    await advance();
    expect(textOf(again.response)).toBe('10-11:1');
  });

  test('or a forgotten partition frees its memory when the member holds no records', async () => {
    const [a] = await startWithLocks();
    const forgottenTopicsData = [{ topicId: node.key.topicId, partitions: [1] }];
    expect(await a.fetch({ topics: [], forgottenTopicsData })).toBe('');
    expect(await a.fetch({ forgottenTopicsData }, ['accept', 2, 5])).toBe('');
    expect([node.share.leader.partitions, stored()]).toMatchObject([[], { startOffset: 6 }]);
  });

  test('follows when share groups are disabled', async () => {
    await startWithLocks();
    await node.broker.publishImage([level(SHARE_VERSION, 0)]);
    expect(node.share.leader.sessions.size).toBe(0);
  });
});

describe('a fetch', () => {
  test('reports a failed read of the log as an error of the partition', async () => {
    const [a] = await start();
    const { log } = node.partition();
    jest.spyOn(log as NonNullable<typeof log>, 'read').mockImplementationOnce(() => {
      throw new StorageError('the disk has failed');
    });
    expect([await a.fetch(), await a.fetch()]).toEqual(['KAFKA_STORAGE_ERROR', '2-9:1']);
  });

  test('waits for records that must be loaded from the disk', async () => {
    const [a] = await start();
    const loaded = deferred();
    const segment = node.partition().log?.segments.at(0);
    jest.spyOn(segment as NonNullable<typeof segment>, 'load').mockReturnValueOnce(loaded.promise);
    await a.send();
    expect(a.client.responses()).toEqual([]);
    loaded.resolve();
    await advance();
    expect(textOf(a.response)).toBe('2-9:1');
  });

  test('stays within MaxBytes in all partitions together, and its bytes are counted', async () => {
    const [a] = await start(10);
    node.callCoordinator(
      'initialize',
      { stateEpoch: 1, startOffset: 0 },
      { ...node.key, partition: 0 },
    );
    await a.fetch({ topics: topicsOf(node.key.topicId, [0, 1], []) });
    const records = () => buildBatch([{ timestamp: 0, value: Buffer.alloc(900) }]);
    for (const index of [0, 1, 1]) node.partition('t', index).appendAsLeader(records(), true);
    expect(await a.fetch({ maxBytes: 2500 })).toBe('10-11:1');
    expect(node.broker.services.counters.topics.get('t')?.bytesOut).toBe(2 * records().length);
  });

  test('reports invalid parts, and a success does not hide an error of its partition', async () => {
    const [a] = await startWithLocks();
    const listed = (partition: number, ...said: Acknowledged[]) =>
      topicsOf(node.key.topicId, [partition], said);
    const twice = [...listed(1, ['accept', 6, 6]), ...listed(1, ['accept', 2, 2])];
    expect(await a.fetch({ ...NO_RECORDS, topics: twice })).toBe('INVALID_RECORD_STATE');
    expect(await a.fetch(NO_RECORDS, ['renew', 3, 3])).toBe('INVALID_REQUEST');
    expect(await a.fetch({ topics: listed(0, ['accept', 0, 0]), maxBytes: 0 })).toBe(
      'UNKNOWN_TOPIC_OR_PARTITION',
    );
    expect(await a.fetch({ ...NO_RECORDS, topics: listed(9) })).toBe('UNKNOWN_TOPIC_OR_PARTITION');
    expect(await a.fetch({ shareAcquireMode: 2 })).toBe('INVALID_REQUEST');
  });

  test('stores more acknowledgements than fit into one turn', async () => {
    const [a] = await start(10);
    node.append(1002);
    await a.fetch({ maxRecords: 1002 });
    const said = Array.from(
      { length: 1001 },
      (_, at): Acknowledged => ['accept', 11 + at, 11 + at],
    );
    expect(await a.fetch({}, ...said)).toBe('');
    expect(stored()).toHaveProperty('stateBatches', [batch(11, 1011)]);
  });
});
