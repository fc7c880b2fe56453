/** What wakes a waiting ShareFetch, and how settings and request fields reach the records. */
import { deferred } from '../../../src/base/deferred';
import { wallMs } from '../../../src/base/times';
import { metadataRecord } from '../../../src/metadata/records/metadata-record';
import { ShareAcknowledge, WriteShareGroupState } from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import { appendTransactionMarker } from '../../../src/replication/partition/transaction-marker';
import { LEADER_EPOCH, rejectWith, ShareBroker } from '../support/share-broker';
import { textOf, topicsOf } from '../support/share-member';
import { ShareConsumer } from './share-consumer';

const WAITING = { maxWaitMs: 50_000 };
const WINDOW = 'share.partition.max.record.locks';
const ISOLATION = 'share.isolation.level';
const LOCK_DURATION = 'share.record.lock.duration.ms';

let node: ShareBroker;
const advance = (ms = 20) => node.world.advance(ms);
const bothPartitions = () => ({ topics: topicsOf(node.key.topicId, [0, 1], []) });

/** Both partitions of `t` are empty. */
async function start(settings: Record<string, string> = {}, properties = {}, startOffset = 0) {
  node = await ShareBroker.start(properties);
  for (const partition of [0, 1]) {
    node.callCoordinator('initialize', { stateEpoch: 4, startOffset }, { ...node.key, partition });
  }
  await node.configureGroup({ [WINDOW]: '100', ...settings });
  return [new ShareConsumer(node, 'a'), new ShareConsumer(node, 'b')] as const;
}

function appendInTransaction(baseSequence: number): void {
  const options = { producerId: 1, producerEpoch: 0, baseSequence, isTransactional: true };
  node.partition().appendAsCoordinator(buildBatch([{ timestamp: 0, value: 'v' }], options));
}

function endTransaction(outcome: 'commit' | 'abort'): void {
  const marker = { producerId: 1, producerEpoch: 0, coordinatorEpoch: 0, transactionVersion: 0 };
  appendTransactionMarker(node.partition(), { ...marker, outcome }, wallMs(1));
}

function setIsr(...isr: number[]): Promise<void> {
  const change = { topicId: node.key.topicId, partitionId: 1, isr };
  return node.broker.publishImage([metadataRecord('PartitionChangeRecord', 0, change)]);
}

afterEach(() => expect(node.failures).toEqual([]));

// A fetch also looks for records once in a second and after each write, which would hide a missing
// wake-up. So these tests pass less time, and hold the next write.
describe('a waiting fetch gets its records at once', () => {
  /** `a` holds the whole window, 0 to 99. `b` waits, and a later write has succeeded. */
  async function startAtFullWindow(settings: Record<string, string> = {}) {
    const [a, b] = await start(settings);
    node.append(100);
    node.append(10);
    await a.fetch();
    await b.send(WAITING);
    await a.acknowledge(['accept', 99, 99]);
    expect(b.client.responses()).toEqual([]);
    return [a, b] as const;
  }

  test.each<[string, (holder: ShareConsumer) => unknown, string]>([
    ['the window grows', () => node.configureGroup({ [WINDOW]: '105' }), '100-104:1'],
    ['the log start moves the window', () => node.partition().deleteRecords(3n), '100-102:1'],
    ['the holder leaves', (holder) => holder.disconnect(), '0-98:2'],
    ['the locks expire', () => void node.share.leader.ageLocks(30_000), '0-98:2'],
  ])('when %s', async (_, change, expected) => {
    const [a, b] = await startAtFullWindow();
    node.hold(WriteShareGroupState);
    await change(a);
    await advance();
    expect(textOf(b.response)).toBe(expected);
  });

  test('when dead letters no longer hold the window', async () => {
    const [a, b] = await startAtFullWindow({ 'errors.deadletterqueue.topic.name': 'dlq.t' });
    const written = deferred();
    jest.spyOn(node.share.deadLetters, 'write').mockReturnValue(written.promise);
    await a.acknowledge(['reject', 0, 1]);
    node.hold(WriteShareGroupState);
    written.resolve();
    await advance();
    expect(textOf(b.response)).toBe('100-101:1');
  });

  test('when the group starts to read uncommitted records', async () => {
    const [a] = await start({ [ISOLATION]: 'read_committed' });
    appendInTransaction(0);
    await a.send(WAITING);
    expect(a.client.responses()).toEqual([]);
    await node.configureGroup({ [ISOLATION]: 'read_uncommitted' });
    await advance();
    expect(textOf(a.response)).toBe('0-0:1');
  });

  test('when they are replicated, and not before', async () => {
    const [a, b] = await start();
    node.append(2);
    await setIsr(1, 2);
    node.append(3);
    expect(await a.fetch()).toBe('0-1:1');
    await b.send(WAITING);
    expect(b.client.responses()).toEqual([]);
    await setIsr(1);
    await advance();
    expect(textOf(b.response)).toBe('2-4:1');
  });

  test('when its first read has found only aborted records', async () => {
    const [a] = await start({ [ISOLATION]: 'read_committed' });
    appendInTransaction(0);
    endTransaction('abort');
    node.intercept(WriteShareGroupState, (_, proceed) => proceed());
    node.hold(WriteShareGroupState);
    expect(await a.fetch({ ...WAITING, maxBytes: 1 })).toBe('1-1:1');
  });
});

describe('the settings of a group', () => {
  test('replace those of the broker, for that group only', async () => {
    await start({
      [LOCK_DURATION]: '20000',
      [ISOLATION]: ' READ_COMMITTED ',
      'share.delivery.count.limit': '3',
      'share.renew.acknowledge.enable': 'false',
      'share.auto.offset.reset': ' Earliest',
      'errors.deadletterqueue.topic.name': 'dlq.t',
    });
    expect(['g', 'other'].map((groupId) => node.share.leader.rulesOf(groupId))).toEqual([
      {
        deliveryCountLimit: 3,
        hasDeadLetters: true,
        lockDurationMs: 20_000,
        windowSize: 100,
        mayRenew: false,
        isReadCommitted: true,
        offsetReset: 'earliest',
      },
      {
        deliveryCountLimit: 5,
        hasDeadLetters: false,
        lockDurationMs: 30_000,
        windowSize: 2000,
        mayRenew: true,
        isReadCommitted: false,
        offsetReset: 'latest',
      },
    ]);
  });

  test('can shorten the locks, so that a later one expires first', async () => {
    const [a] = await start();
    node.append(4);
    await a.fetch({ maxRecords: 3 });
    await node.configureGroup({ [LOCK_DURATION]: '15000' });
    const renewal = { isRenewAck: true, maxBytes: 0, minBytes: 0, maxRecords: 0 };
    await a.send(renewal, ['renew', 2, 2]);
    const response = a.response;
    expect([textOf(response), response.acquisitionLockTimeoutMs]).toEqual(['', 15_000]);
    const { deliveries } = node.broker.services.counters;
    await advance(15_000);
    expect(deliveries.lockTimeouts).toBe(1);
    await a.sendAcknowledge([['accept', 2, 2]]);
    expect(a.client.response(ShareAcknowledge, 2)).toMatchObject({
      acquisitionLockTimeoutMs: 15_000,
      responses: [{ partitions: [{ errorMessage: expect.stringContaining('2 is not locked') }] }],
    });
    await advance(15_000);
    expect(deliveries.lockTimeouts).toBe(3);
  });

  test.each([
    ['read_committed', '1-3:1 5-5:1'],
    ['read_uncommitted', '0-6:1'],
  ])('decide with %s which transactions of a producer are delivered', async (level, expected) => {
    const [a] = await start({ [ISOLATION]: level });
    (['abort', 'commit', 'abort'] as const).forEach((outcome, sequence) => {
      appendInTransaction(sequence);
      endTransaction(outcome);
    });
    appendInTransaction(3);
    expect(await a.fetch()).toBe(expected);
  });

  test.each(['latest', 'by_duration:PT1S'])('start %s at the high watermark', async (reset) => {
    const [a] = await start({ 'share.auto.offset.reset': reset }, {}, -1);
    node.append(2);
    await advance(2000);
    await setIsr(1, 2);
    node.append(3);
    await a.fetch();
    expect(node.callCoordinator('readSummary', {})).toMatchObject({ startOffset: 2 });
  });
});

describe('a fetch', () => {
  test('is split by its BatchSize, and limited by fetch.max.bytes', async () => {
    const [a] = await start({}, { 'fetch.max.bytes': '1024' });
    const records = () => buildBatch([{ timestamp: 0, value: Buffer.alloc(250) }]);
    for (let count = 0; count < 4; count++) node.partition().appendAsLeader(records(), true);
    expect(await a.fetch({ shareAcquireMode: 0, batchSize: 2 })).toBe('0-1:1 2-2:1');
  });

  test('gets no first batch above MaxBytes from its second partition', async () => {
    const [a] = await start();
    await a.fetch(bothPartitions());
    node.append(2, 0);
    node.append(1, 1);
    expect(await a.fetch({ maxBytes: 100 })).toBe('0-0:1');
  });

  test('stops watching its partitions when it ends, and skips a forgotten one', async () => {
    const [a] = await start();
    await a.send({ ...bothPartitions(), maxWaitMs: 100 });
    await advance(200);
    expect(textOf(a.response)).toBe('');
    expect(node.share.leader.partitions.map(({ waiting }) => waiting.isEmpty)).toEqual([
      true,
      true,
    ]);
    node.append(2, 0);
    node.append(1, 1);
    const forgottenTopicsData = [{ topicId: node.key.topicId, partitions: [0] }];
    expect(await a.fetch({ forgottenTopicsData })).toBe('0-0:1');
  });

  test('reports a lost partition at once only the first time, and also its return', async () => {
    const [a] = await start();
    await a.fetch(bothPartitions());
    await a.send(WAITING);
    await node.elect('t', 0, 2);
    await advance();
    expect(textOf(a.response)).toBe('NOT_LEADER_OR_FOLLOWER');
    await a.send({ maxWaitMs: 100 });
    expect(a.client.responses()).toEqual([]);
    await advance(100);
    expect(textOf(a.response)).toBe('NOT_LEADER_OR_FOLLOWER');
    await node.elect('t', 0, 1);
    await a.send();
    expect(a.response.responses).toMatchObject([
      { partitions: [{ partitionIndex: 0, errorCode: Errors.NONE }] },
    ]);
  });

  test('names the leader and the reason if only its acknowledgements fail', async () => {
    const [a] = await start();
    node.append(2);
    await a.fetch();
    await a.send({ maxRecords: 0 }, ['accept', 0, 2]);
    expect(a.response.responses[0]?.partitions).toMatchObject([
      {
        errorCode: Errors.NONE,
        acknowledgeErrorMessage: expect.stringContaining('2 is not in flight'),
      },
    ]);
    node.intercept(WriteShareGroupState, rejectWith(Errors.FENCED_LEADER_EPOCH));
    await a.send({ maxRecords: 0 }, ['accept', 0, 1]);
    expect(a.response.responses[0]?.partitions).toMatchObject([
      {
        acknowledgeErrorCode: Errors.NOT_LEADER_OR_FOLLOWER,
        currentLeader: { leaderId: 1, leaderEpoch: LEADER_EPOCH },
      },
    ]);
  });

  test('acquires nothing after its connection has closed, although its session stays', async () => {
    const [a, b] = await start();
    await a.fetch();
    const elsewhere = new ShareConsumer(node, 'a');
    await elsewhere.send({ ...WAITING, shareSessionEpoch: 1 });
    await elsewhere.disconnect();
    node.append(2);
    await advance();
    expect([await b.fetch(), node.share.leader.sessions.size]).toEqual(['0-1:1', 2]);
  });

  test('acquires nothing after a ShareAcknowledge has closed its session', async () => {
    const [a, b] = await start();
    await a.send(WAITING);
    await new ShareConsumer(node, 'a').sendAcknowledge([], { shareSessionEpoch: -1 });
    expect(textOf(a.response)).toBe('');
    node.append(2);
    expect(await b.fetch()).toBe('0-1:1');
  });
});

test('no acknowledgement succeeds while the state is dropped and loaded again', async () => {
  const [a, b] = await start();
  node.append(4);
  await a.fetch({ maxRecords: 2 });
  await b.fetch();
  node.hold(WriteShareGroupState);
  await a.sendAcknowledge([['accept', 0, 1]]);
  await b.sendAcknowledge([['accept', 2, 3]]);
  await node.elect('t', 1, 2, 1);
  await advance();
  expect(b.acknowledgeError).toBe('NOT_LEADER_OR_FOLLOWER');
  // The new read waits for the write, which has not ended.
  await new ShareConsumer(node, 'c').send();
  expect(await b.acknowledge(['accept', 2, 3])).toBe('UNKNOWN_TOPIC_OR_PARTITION');
});

test('a bug in the work of a share partition stops the node', async () => {
  const [a] = await start();
  const bug = new TypeError('bug');
  jest.spyOn(node.share.persister, 'read').mockRejectedValueOnce(bug);
  await a.send();
  expect(node.failures.splice(0)).toEqual([bug]);
});

test('failed records are counted when that is stored, and add up across loads', async () => {
  const [a, b] = await start({ 'share.delivery.count.limit': '2' });
  const { givenUp } = node.share.leader;
  node.append(5);
  await a.fetch();
  node.intercept(WriteShareGroupState, rejectWith(Errors.REQUEST_TIMED_OUT));
  await a.acknowledge(['reject', 0, 1]);
  expect([...givenUp.values()]).toEqual([]);
  await a.acknowledge(['reject', 0, 1]);
  await a.disconnect();
  expect(await b.fetch()).toBe('2-4:2');
  await b.disconnect();
  expect([...givenUp.values()]).toEqual([{ ...node.key, count: 5, lastOffset: 4 }]);
});
