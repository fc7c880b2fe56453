/** What Fetch, ListOffsets, OffsetForLeaderEpoch and DeleteRecords see of a partition. */

import { monotonicMs } from '../../../src/base/times';
import { Errors } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import type { ReadRequest, WaitingRead } from '../../../src/replication/partition/reads';
import { selectReplicaInRack } from '../../../src/replication/replica-selector';
import { CorruptLogError, StorageError } from '../../../src/storage/errors';
import { batchBy, markerBy } from '../../storage/support';
import { batch, reading, SELF, setUp, spyOnRelease } from './support';

const LEADER = { leaderEpoch: -1, isLeaderRequired: true };
const BATCH_BYTES = batchBy(0, 0, 0).length;

/**
 * A log whose offsets all differ: it starts at 1, is stable up to 3, committed up to 5, and ends
 * at 7. Each batch has one record with the timestamp 1000 + offset. Epoch 4 follows epoch 2 at 4.
 */
function fill(settings: Readonly<Record<string, string>> = {}) {
  const fixture = setUp(settings);
  const { partition, applyRegistration, fetchAs } = fixture;
  const elect = (leader: number, leaderEpoch: number) =>
    applyRegistration({ replicas: [SELF, 2], isr: [SELF, 2], leader, leaderEpoch });
  for (let offset = 0; offset < 7; offset++) {
    elect(SELF, offset < 4 ? 2 : 4);
    const records = batchBy(offset, 0, 0, 1, 1000 + offset, { isTransactional: offset === 3 });
    partition.appendAsLeader(records, false, { verification: 'unchecked' });
  }
  fetchAs(2, 5);
  partition.deleteRecords(1n, true);
  const read = (offset: number, more: Partial<ReadRequest> = {}) => {
    const result = partition.read(reading({ fetchOffset: BigInt(offset), ...more }));
    result.slice?.release();
    return result;
  };
  const measure = (offset: number, more: Partial<WaitingRead> = {}) =>
    partition.readableBytes({
      ...reading({ fetchOffset: BigInt(offset) }),
      minBytes: 1000,
      ...more,
    });
  return { ...fixture, elect, read, measure };
}

describe.each([
  ['last-stable', 3],
  ['high-watermark', 5],
  ['end', 7],
] as const)('a client that may read up to %s', (upTo, bound) => {
  test('gets the batches below it, and an error only outside the log', () => {
    const { read } = fill();
    for (let offset = 1; offset <= 7; offset++) {
      expect(read(offset, { upTo })).toMatchObject({
        errorCode: Errors.NONE,
        startOffset: 1,
        lastStableOffset: 3,
        highWatermark: 5,
        sizeInBytes: Math.max(0, bound - offset) * BATCH_BYTES,
        isAtEnd: offset === bound,
      });
    }
    for (const offset of [0, 8]) {
      expect(read(offset, { upTo }).errorCode).toBe(Errors.OFFSET_OUT_OF_RANGE);
    }
  });

  test.each(['delete', 'compact'])('waits for batches below it, with the policy %s', (policy) => {
    const { measure } = fill({ 'cleanup.policy': policy });
    const around = (more: Partial<WaitingRead>) =>
      [bound - 1, bound, bound + 1].map((offset) => measure(offset, { upTo, ...more }));
    expect(around({})).toEqual([BATCH_BYTES, 0, Infinity]);
    expect(around({ minBytes: 1 })).toEqual([1, 0, Infinity]);
    expect(around({ maxBytes: 9 })).toEqual([9, 0, Infinity]);
    expect(around({ minBytes: 1, maxBytes: 0 })).toEqual([0, 0, Infinity]);
  });

  test('finds only offsets below it by timestamp', () => {
    const { partition } = fill();
    const find = (timestamp: number, from?: number) =>
      partition.offsetForTimestamp(timestamp, upTo === 'end' ? undefined : upTo, LEADER, from);
    expect(find(-1)).toMatchObject({ value: { offset: bound, leaderEpoch: 4 } });
    expect(find(999 + bound)).toMatchObject({ value: { offset: bound - 1 } });
    expect(find(1000 + bound)).toEqual({ kind: 'ok', value: undefined });
    expect(find(0, 2)).toMatchObject({ value: { offset: 2 } });
  });
});

test('a read exceeds its limit only for a first batch that it must return', () => {
  const { read } = fill();
  const limited = (maxBytes: number) => ({ maxBytes, isAtLeastOneBatch: false });
  expect(read(1, { maxBytes: 0 }).sizeInBytes).toBe(BATCH_BYTES);
  expect(read(1, limited(2 * BATCH_BYTES)).sizeInBytes).toBe(2 * BATCH_BYTES);
  expect(read(1, limited(0))).toMatchObject({ errorCode: 0, sizeInBytes: 0, isAtEnd: false });
  expect(read(0, limited(0)).errorCode).toBe(Errors.OFFSET_OUT_OF_RANGE);
});

test('only read_committed consumers learn of aborted transactions in their records', () => {
  const { partition, fetchAs, read } = fill();
  partition.appendAsCoordinator(markerBy(3, 0, 'abort', 0));
  fetchAs(2, 8);
  const upTo = 'last-stable';
  expect(read(1, { upTo }).abortedTransactions).toMatchObject([{ firstOffset: 3 }]);
  expect(read(1, { upTo, maxBytes: BATCH_BYTES }).abortedTransactions).toEqual([]);
  expect(read(1).abortedTransactions).toEqual([]);
});

test('a log diverges if its last epoch is longer than ours, or if we lack that epoch', () => {
  const { read, measure } = fill();
  const diverging = (offset: number, lastFetchedEpoch: number) =>
    read(offset, { lastFetchedEpoch }).divergingEpoch;
  const end = { epoch: 2, endOffset: 4 };
  expect([1, 4, 5].map((offset) => diverging(offset, 2))).toEqual([undefined, undefined, end]);
  expect(diverging(1, 3)).toEqual(end);
  expect(diverging(8, 4)).toEqual({ epoch: 4, endOffset: 7 });
  expect(read(1, { lastFetchedEpoch: 3 })).toMatchObject({ highWatermark: 5, isAtEnd: false });
  expect(read(0, { lastFetchedEpoch: 3 }).errorCode).toBe(Errors.OFFSET_OUT_OF_RANGE);
  expect(measure(5, { lastFetchedEpoch: 2 })).toBe(Infinity);
});

test.each([-2, -4])(
  'the earliest offset (%i) is known even if nothing is readable',
  (timestamp) => {
    const { partition, elect } = fill();
    partition.deleteRecords(-1n);
    elect(SELF, 5);
    expect(partition.offsetForTimestamp(timestamp, 'high-watermark', LEADER)).toMatchObject({
      value: { offset: 5 },
    });
  },
);

test('ListOffsets 0 limits the offsets of segments to the high watermark for consumers', () => {
  const { partition, log } = fill();
  log.roll();
  partition.appendAsLeader(batch(1), false);
  expect(partition.segmentOffsets(-1, false, LEADER)).toEqual({ kind: 'ok', value: [8, 7, 1] });
  expect(partition.segmentOffsets(-1, true, LEADER)).toEqual({ kind: 'ok', value: [5, 1] });
});

test('an epoch ends where the next one begins, and the current one at the log end', () => {
  const { partition } = fill();
  expect([2, 4, 5].map((epoch) => partition.endOffsetForEpoch(epoch, LEADER))).toMatchObject([
    { value: { epoch: 2, endOffset: 4 } },
    { value: { epoch: 4, endOffset: 7 } },
    { value: undefined },
  ]);
});

test.each([
  [0, 'FENCED_LEADER_EPOCH'],
  [4, 'FENCED_LEADER_EPOCH'],
  [5, 'NOT_LEADER_OR_FOLLOWER'],
  [6, 'UNKNOWN_LEADER_EPOCH'],
] as const)(
  'a follower in epoch 5 rejects lookups for the leader of epoch %i with %s',
  (leaderEpoch, error) => {
    const { partition, elect, fetchAs } = fill();
    elect(2, 5);
    const expected = { ...LEADER, leaderEpoch };
    const rejection = { errorCode: Errors[error] };
    expect(partition.offsetForTimestamp(-1, undefined, expected)).toMatchObject(rejection);
    expect(partition.segmentOffsets(-1, true, expected)).toMatchObject(rejection);
    expect(partition.endOffsetForEpoch(2, expected)).toMatchObject(rejection);
    expect(fetchAs(2, 5, expected)).toMatchObject(rejection);
  },
);

test.each(['delete', 'compact,delete', ''])(
  'with the policy "%s", only the leader deletes records, and only committed ones',
  (policy) => {
    const { partition, elect } = fill({ 'cleanup.policy': policy });
    expect(partition.deleteRecords(6n)).toMatchObject({ errorCode: Errors.OFFSET_OUT_OF_RANGE });
    expect(partition.deleteRecords(0n)).toMatchObject({ value: { required: 0 } });
    elect(2, 5);
    expect(partition.deleteRecords(5n)).toMatchObject({ errorCode: Errors.NOT_LEADER_OR_FOLLOWER });
    expect(partition.startOffset).toBe(1);
  },
);

test('a forced deletion also works for a compacted topic', () => {
  const { partition } = fill({ 'cleanup.policy': 'compact' });
  partition.deleteRecords(4n, true);
  expect(partition.startOffset).toBe(4);
});

describe('if the log throws', () => {
  function failWith(error: Error) {
    const fixture = fill();
    const fail = () => {
      throw error;
    };
    Object.assign(fixture.log, {
      abortedTransactions: fail,
      positionOf: fail,
      offsetForTimestamp: fail,
      increaseStartOffset: fail,
    });
    return fixture;
  }

  test.each([
    [new StorageError('EIO'), Errors.KAFKA_STORAGE_ERROR],
    [new CorruptLogError('no batch'), Errors.CORRUPT_MESSAGE],
  ])('%s, requests get the error %i', (error, errorCode) => {
    const { partition, read, measure } = failWith(error);
    expect(read(1, { upTo: 'last-stable' })).toMatchObject({
      errorCode,
      startOffset: -1,
      lastStableOffset: -1,
      highWatermark: -1,
    });
    expect(partition.offsetForTimestamp(0, undefined, LEADER)).toMatchObject({ errorCode });
    expect(partition.deleteRecords(2n)).toMatchObject({ errorCode });
    expect(measure(1)).toBe(Infinity);
  });

  test('after it has read the records, they are released', () => {
    const { log, read } = failWith(new StorageError('EIO'));
    const release = spyOnRelease(log);
    read(1, { upTo: 'last-stable' });
    expect(release).toHaveBeenCalledTimes(1);
  });

  test('because of a bug, no error code hides it', () => {
    const { read, measure } = failWith(new TypeError('a bug'));
    expect(() => read(1, { upTo: 'last-stable' })).toThrow('a bug');
    expect(() => measure(1)).toThrow('a bug');
  });
});

describe('a read that waits', () => {
  const waiting = (more: Partial<WaitingRead> = {}): WaitingRead => ({
    ...reading(),
    minBytes: 1000,
    ...more,
  });

  test('counts the bytes after its offset, but no more than it needs', () => {
    const { partition, applyRegistration } = setUp();
    applyRegistration();
    partition.appendAsLeader(batch(3), true);
    partition.appendAsLeader(batch(1), true);
    expect(partition.readableBytes(waiting())).toBe(batch(3).length + batch(1).length);
    expect(partition.readableBytes(waiting({ fetchOffset: 3n }))).toBe(batch(1).length);
    expect(partition.readableBytes(waiting({ fetchOffset: 4n }))).toBe(0);
    expect(partition.readableBytes(waiting({ minBytes: 1 }))).toBe(1);
  });

  test('keeps waiting if compaction left nothing between it and an open transaction', () => {
    const { partition, log, applyRegistration } = setUp({ 'cleanup.policy': 'compact' });
    const open = { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true };
    log.appendAsFollower(batch(1));
    log.appendAsFollower(buildBatch([{ timestamp: 1, key: 'k' }], { ...open, baseOffset: 5 }));
    applyRegistration();
    const from = (fetchOffset: bigint) =>
      waiting({ fetchOffset, minBytes: 1, upTo: 'last-stable' });
    expect([0n, 1n].map((offset) => partition.readableBytes(from(offset)))).toEqual([1, 0]);
  });

  test('completes with the rest of a segment once the next one has begun', () => {
    const { partition, applyRegistration } = setUp();
    applyRegistration();
    partition.appendAsLeader(batch(1), true);
    const atStart = waiting();
    expect(partition.readableBytes(atStart)).toBe(batch(1).length);
    partition.log?.roll();
    partition.appendAsLeader(batch(1), true);
    expect(partition.readableBytes(atStart)).toBe(1000);
    expect(partition.readableBytes(waiting({ fetchOffset: 1n }))).toBe(batch(1).length);
  });

  test('keeps waiting at the end of the log if only an empty segment begins', () => {
    const { partition, log } = fill();
    const atEnd = waiting({ fetchOffset: 7n, upTo: 'end' });
    partition.readableBytes(atEnd);
    log.roll();
    expect(partition.readableBytes(atEnd)).toBe(0);
  });

  test('completes at once if the read would return an error', () => {
    const { partition, applyRegistration } = setUp();
    applyRegistration();
    partition.appendAsLeader(batch(3), true);
    const measured = (more: Partial<WaitingRead>) => partition.readableBytes(waiting(more));
    expect(measured({ leaderEpoch: 9 })).toBe(Number.POSITIVE_INFINITY);
    expect(measured({ fetchOffset: 4n })).toBe(Number.POSITIVE_INFINITY);
    expect(measured({ fetchOffset: 3n, lastFetchedEpoch: 9 })).toBe(Number.POSITIVE_INFINITY);
    partition.deleteRecords(2n);
    expect(measured({ fetchOffset: 1n })).toBe(Number.POSITIVE_INFINITY);
    partition.goOffline();
    expect(measured({ fetchOffset: 3n })).toBe(Number.POSITIVE_INFINITY);
  });
});

describe('a consumer with a rack', () => {
  const follower = (id: number, endOffset: number, caughtUpAtMs: number, rack = 'a') => ({
    id,
    rack,
    endOffset,
    caughtUpAtMs: monotonicMs(caughtUpAtMs),
  });

  test.each([
    ['in its rack', follower(2, 1, 1), follower(3, 9, 9, 'b')],
    ['with more records', follower(2, 9, 1), follower(3, 8, 9)],
    ['that was caught up last', follower(2, 9, 9), follower(3, 9, 8)],
    ['with the higher id', follower(3, 9, 9), follower(2, 9, 9)],
  ])('prefers the follower %s', (_, better, worse) => {
    expect(selectReplicaInRack('a', null, [better, worse])).toBe(better.id);
    expect(selectReplicaInRack('a', 'b', [worse, better])).toBe(better.id);
  });

  test.each(['', 'a', 'b'])(
    '"%s" stays with a leader in rack a if no follower is nearer',
    (rack) => {
      const followers = [follower(2, 9, 9), follower(3, 9, 9, '')];
      expect(selectReplicaInRack(rack, 'a', followers)).toBeUndefined();
    },
  );
});
