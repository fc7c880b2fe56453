import { wallMs } from '../../../src/base/times';
import { Errors } from '../../../src/protocol/errors';
import { partitionSettings } from '../../../src/replication/partition/settings';
import { appendTransactionMarker } from '../../../src/replication/partition/transaction-marker';
import { Change } from '../../../src/replication/purgatory';
import { CorruptLogError, StorageError } from '../../../src/storage/errors';
import { FaultyDisk } from '../../storage/faulty-disk';
import { batchBy } from '../../storage/support';
import { topicSettings } from '../../support/settings';
import { batch, reading, SELF, setUp } from './support';

test('a single replica appends and commits records in one step', () => {
  const { partition, applyRegistration } = setUp();
  applyRegistration();
  expect(partition.appendAsLeader(batch(3), true)).toMatchObject({
    kind: 'appended',
    baseOffset: 0,
  });
  expect(partition.appendAsLeader(batch(2), true)).toMatchObject({ baseOffset: 3, lastOffset: 4 });
  expect(partition).toMatchObject({ highWatermark: 5, lastStableOffset: 5, endOffset: 5 });
  expect(partition.allAcksResult(4)).toBe(Errors.NONE);
  const read = partition.read(reading());
  expect(read).toMatchObject({ errorCode: 0, highWatermark: 5, startOffset: 0 });
  expect(read.sizeInBytes).toBeGreaterThan(0);
  read.slice?.release();
});

describe('while another thread writes a batch', () => {
  function writing() {
    const disk = new FaultyDisk();
    const all = setUp({}, disk);
    all.applyRegistration();
    disk.prefersBackground = true;
    all.partition.appendAsLeader(batch(3), true);
    const finishWrite = async (): Promise<void> => {
      await new Promise(setImmediate);
      disk.backgroundWrites.shift()?.();
      await new Promise(setImmediate);
    };
    const results = () => [all.partition.leaderAckResult(2), all.partition.allAcksResult(2)];
    return { ...all, finishWrite, results };
  }

  test('it is neither acknowledged nor visible', async () => {
    const { partition, finishWrite, results } = writing();
    expect([...results(), partition.highWatermark]).toEqual([undefined, undefined, 0]);
    await finishWrite();
    expect([...results(), partition.highWatermark]).toEqual([Errors.NONE, Errors.NONE, 3]);
  });

  test('a former leader does not fetch, because the response could truncate the file', async () => {
    const { partition, applyRegistration, finishWrite, results } = writing();
    applyRegistration({
      replicas: [SELF, 2],
      isr: [2],
      leader: 2,
      leaderEpoch: 1,
      partitionEpoch: 1,
    });
    expect(partition.followerRole?.fetchPosition()).toBeUndefined();
    await finishWrite();
    expect(partition.followerRole?.fetchPosition()).toMatchObject({ fetchOffset: 3 });
    expect(results()).toEqual([Errors.NOT_LEADER_OR_FOLLOWER, Errors.NOT_LEADER_OR_FOLLOWER]);
  });
});

test('an unclean election is in the debug log, unless there is only one replica', () => {
  const levels = (replicas: readonly number[]) => {
    const { machine, applyRegistration } = setUp();
    applyRegistration({ replicas, isRecovering: true });
    return machine.lines.filter(({ event }) => event.includes('unclean')).map(({ level }) => level);
  };
  expect(levels([SELF])).toEqual([]);
  expect(levels([SELF, 2])).toEqual(['debug']);
});

test('only the leader appends', () => {
  const { partition, applyRegistration } = setUp();
  applyRegistration({ leader: 2, replicas: [SELF, 2], isr: [SELF, 2] });
  expect(partition.appendAsLeader(batch(1), false)).toMatchObject({
    kind: 'rejected',
    errorCode: Errors.NOT_LEADER_OR_FOLLOWER,
  });
  expect(partition.endOffset).toBe(0);
});

test('an acks=all write is rejected before the append if the ISR is too small', () => {
  const { partition, applyRegistration } = setUp({ 'min.insync.replicas': '2' });
  applyRegistration({ replicas: [SELF, 2, 3], isr: [SELF] });
  expect(partition.appendAsLeader(batch(1), true)).toMatchObject({
    errorCode: Errors.NOT_ENOUGH_REPLICAS,
  });
  expect(partition.appendAsLeader(batch(1), false)).toMatchObject({ kind: 'appended' });
  expect(partition).toMatchObject({ endOffset: 1, highWatermark: 0 });
});

test("a follower's fetch commits records, and waiting requests are notified after the turn", async () => {
  const { world, partition, applyRegistration, changes } = setUp();
  applyRegistration({ replicas: [SELF, 2], isr: [SELF, 2] });
  partition.appendAsLeader(batch(3), true);
  expect(partition.allAcksResult(2)).toBeUndefined();
  const replicaRead = (fetchOffset: bigint) =>
    partition.readForFollower(2, {
      ...reading({ fetchOffset, upTo: 'end', leaderEpoch: 0 }),
      startOffset: 0,
      brokerEpoch: 5,
      isFirstRead: true,
    });
  const first = replicaRead(0n);
  expect(first).toMatchObject({ errorCode: 0, highWatermark: 0 });
  expect(first.sizeInBytes).toBeGreaterThan(0);
  first.slice?.release();
  await world.settle();
  changes.length = 0;
  replicaRead(3n);
  expect(partition.highWatermark).toBe(3);
  expect(partition.allAcksResult(2)).toBe(Errors.NONE);
  expect(changes).toEqual([]);
  await world.settle();
  expect(changes).toEqual([Change.highWatermark | Change.lastStable]);
});

test('an acks=all write gets an error if the ISR became too small after the append', () => {
  const { partition, applyRegistration } = setUp({ 'min.insync.replicas': '2' });
  applyRegistration({ replicas: [SELF, 2], isr: [SELF, 2] });
  partition.appendAsLeader(batch(1), true);
  const request = {
    ...reading({ fetchOffset: 1n, upTo: 'end' }),
    startOffset: 0,
    brokerEpoch: 5,
    isFirstRead: true,
  };
  partition.readForFollower(2, request);
  applyRegistration({ replicas: [SELF, 2], isr: [SELF], partitionEpoch: 1 });
  expect(partition.allAcksResult(0)).toBe(Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND);
});

test('shrinking the ISR commits records that only the removed replica did not have', () => {
  const { partition, applyRegistration } = setUp();
  applyRegistration({ replicas: [SELF, 2], isr: [SELF, 2] });
  partition.appendAsLeader(batch(3), true);
  expect(partition.highWatermark).toBe(0);
  applyRegistration({ replicas: [SELF, 2], isr: [SELF], partitionEpoch: 1 });
  expect(partition.highWatermark).toBe(3);
});

test('lowering min.insync.replicas commits records at once', () => {
  const { partition, applyRegistration } = setUp({ 'min.insync.replicas': '2' });
  applyRegistration({ replicas: [SELF, 2], isr: [SELF] });
  partition.appendAsLeader(batch(3), false);
  expect(partition.highWatermark).toBe(0);
  partition.applySettings(partitionSettings(topicSettings()));
  expect(partition.highWatermark).toBe(3);
});

test('with flush.messages=1 nothing is committed before it is flushed', async () => {
  const { world, partition, applyRegistration } = setUp({ 'flush.messages': '1' });
  applyRegistration();
  partition.appendAsLeader(batch(2), true);
  expect(partition.allAcksResult(1)).toBeUndefined();
  await world.advance(1000);
  expect(partition.allAcksResult(1)).toBe(Errors.NONE);
});

test('an older partition epoch does not change the role', () => {
  const { partition, applyRegistration } = setUp();
  applyRegistration({ leaderEpoch: 5, partitionEpoch: 9 });
  applyRegistration({ leader: 2, leaderEpoch: 4, partitionEpoch: 8 });
  expect(partition).toMatchObject({ isLeader: true, leaderEpoch: 5 });
});

test.each([
  [{ leaderEpoch: 4 }, Errors.FENCED_LEADER_EPOCH],
  [{ leaderEpoch: 6 }, Errors.UNKNOWN_LEADER_EPOCH],
  [{ leaderEpoch: 5 }, Errors.NONE],
  [{ fetchOffset: 4n }, Errors.OFFSET_OUT_OF_RANGE],
  [{ fetchOffset: -1n }, Errors.OFFSET_OUT_OF_RANGE],
  [{ fetchOffset: 2n ** 63n - 1n }, Errors.OFFSET_OUT_OF_RANGE],
  [{ fetchOffset: 3n }, Errors.NONE],
  [{ lastFetchedEpoch: 9 }, Errors.OFFSET_OUT_OF_RANGE],
])('a read of %j returns error %i', (more, errorCode) => {
  const { partition, applyRegistration } = setUp();
  applyRegistration({ leaderEpoch: 5 });
  partition.appendAsLeader(batch(3), true);
  const read = partition.read(reading(more));
  read.slice?.release();
  expect(read.errorCode).toBe(errorCode);
  if (errorCode !== Errors.NONE) expect(read).toMatchObject({ highWatermark: -1, sizeInBytes: 0 });
});

test('consumers read up to the high watermark, on leaders and followers', () => {
  const { partition, applyRegistration } = setUp();
  applyRegistration({ replicas: [SELF, 2], isr: [SELF, 2] });
  partition.appendAsLeader(batch(3), false);
  expect(partition.read(reading())).toMatchObject({ errorCode: 0, sizeInBytes: 0 });
  const toTheEnd = partition.read(reading({ upTo: 'end' }));
  expect(toTheEnd.sizeInBytes).toBeGreaterThan(0);
  toTheEnd.slice?.release();
  applyRegistration({
    replicas: [SELF, 2],
    isr: [SELF, 2],
    leader: 2,
    leaderEpoch: 1,
    partitionEpoch: 1,
  });
  expect(partition.read(reading()).errorCode).toBe(Errors.NOT_LEADER_OR_FOLLOWER);
  expect(partition.read(reading({ isLeaderRequired: false })).errorCode).toBe(Errors.NONE);
});

test('a client with a diverging log gets the diverging epoch and no records', () => {
  const { partition, applyRegistration } = setUp();
  applyRegistration({ leaderEpoch: 1 });
  partition.appendAsLeader(batch(3), true);
  applyRegistration({ leaderEpoch: 4, partitionEpoch: 1 });
  partition.appendAsLeader(batch(3), true);
  expect(partition.read(reading({ fetchOffset: 5n, lastFetchedEpoch: 2 }))).toMatchObject({
    errorCode: 0,
    sizeInBytes: 0,
    divergingEpoch: { epoch: 1, endOffset: 3 },
  });
});

test("a new leader records a follower's fetch that waited since before it became leader", () => {
  const { partition, applyRegistration } = setUp();
  const readAgain = (fetchOffset: bigint) => {
    const request = reading({ fetchOffset, upTo: 'end' });
    const more = { startOffset: 0, brokerEpoch: 5, isFirstRead: false };
    partition.readForFollower(2, { ...request, ...more }).slice?.release();
    return partition.leaderState?.follower(2)?.endOffset;
  };
  const both = { replicas: [SELF, 2], isr: [SELF, 2] };
  applyRegistration(both);
  partition.appendAsLeader(batch(3), false);
  expect(readAgain(3n)).toBe(3);
  // Now the follower is known, so a repeated read records nothing.
  expect(readAgain(0n)).toBe(3);
  applyRegistration({ partitionEpoch: 1 });
  applyRegistration({ ...both, partitionEpoch: 2 });
  expect(readAgain(2n)).toBe(2);
  applyRegistration({ ...both, leader: 2, leaderEpoch: 1, partitionEpoch: 3 });
  applyRegistration({ ...both, leaderEpoch: 2, partitionEpoch: 4 });
  expect(readAgain(1n)).toBe(1);
});

test('fetches of unassigned replicas and of earlier broker epochs are rejected', () => {
  const { partition, applyRegistration, staleIds } = setUp();
  applyRegistration({ replicas: [SELF, 2], isr: [SELF, 2] });
  const read = (id: number, leaderEpoch: number) =>
    partition.readForFollower(id, {
      ...reading({ upTo: 'end', leaderEpoch }),
      startOffset: 0,
      brokerEpoch: 5,
      isFirstRead: true,
    }).errorCode;
  expect(read(3, 0)).toBe(Errors.UNKNOWN_LEADER_EPOCH);
  expect(read(3, -1)).toBe(Errors.NOT_LEADER_OR_FOLLOWER);
  staleIds.add(2);
  expect(read(2, 0)).toBe(Errors.NOT_LEADER_OR_FOLLOWER);
  staleIds.clear();
  expect(read(2, 0)).toBe(Errors.NONE);
});

test('offsets by timestamp stay below what the client may read', () => {
  const { partition, applyRegistration } = setUp();
  applyRegistration({ replicas: [SELF, 2], isr: [SELF, 2] });
  partition.appendAsLeader(batch(3, 1000), false);
  const leader = { leaderEpoch: -1, isLeaderRequired: true };
  const find = (timestamp: number, isolation: 'high-watermark' | undefined) =>
    partition.offsetForTimestamp(timestamp, isolation, leader);
  expect(find(-1, 'high-watermark')).toEqual({
    kind: 'ok',
    value: { offset: 0, timestamp: -1, leaderEpoch: 0 },
  });
  expect(find(-1, undefined)).toMatchObject({ value: { offset: 3 } });
  expect(find(-2, 'high-watermark')).toMatchObject({ value: { offset: 0 } });
  expect(find(1001, 'high-watermark')).toEqual({ kind: 'ok', value: undefined });
  expect(find(1001, undefined)).toMatchObject({ value: { offset: 1, timestamp: 1001 } });
  expect(find(-3, undefined)).toMatchObject({ value: { offset: 2, timestamp: 1002 } });
  expect(find(5000, undefined)).toEqual({ kind: 'ok', value: undefined });
});

test('a new leader returns no latest offset before its high watermark has reached its epoch', () => {
  const { partition, applyRegistration } = setUp();
  applyRegistration({ replicas: [SELF, 2], isr: [SELF, 2] });
  partition.appendAsLeader(batch(3), false);
  applyRegistration({ replicas: [SELF, 2], isr: [SELF, 2], leaderEpoch: 1, partitionEpoch: 1 });
  const leader = { leaderEpoch: -1, isLeaderRequired: true };
  for (const timestamp of [-1, 5000]) {
    expect(partition.offsetForTimestamp(timestamp, 'high-watermark', leader)).toMatchObject({
      kind: 'rejected',
      errorCode: Errors.OFFSET_NOT_AVAILABLE,
    });
  }
  expect(partition.offsetForTimestamp(-1, undefined, leader)).toMatchObject({ kind: 'ok' });
});

test('waiting requests are notified when retention advances the log start offset', async () => {
  const { world, partition, log, applyRegistration, changes } = setUp({ 'retention.ms': '1000' });
  applyRegistration();
  partition.appendAsLeader(batch(5), true);
  await world.settle();
  changes.length = 0;
  expect(log.deleteOldSegments(wallMs(1e12))).toBe(1);
  await world.settle();
  // Deleting the last segment rolls the log, and a roll flushes.
  expect([partition.startOffset, changes]).toEqual([5, [Change.flushed, Change.logStart]]);
});

describe('deleting records', () => {
  test('advances the log start offset and notifies waiting requests', async () => {
    const { world, partition, applyRegistration, changes } = setUp();
    applyRegistration();
    partition.appendAsLeader(batch(5), true);
    await world.settle();
    changes.length = 0;
    expect(partition.deleteRecords(2n)).toEqual({
      kind: 'ok',
      value: { lowWatermark: 2, required: 2 },
    });
    expect(partition.deleteRecords(-1n)).toMatchObject({ value: { required: 5 } });
    expect(partition.startOffset).toBe(5);
    await world.settle();
    expect(changes).toEqual([Change.logStart]);
    expect(partition.read(reading({ fetchOffset: 4n })).errorCode).toBe(Errors.OFFSET_OUT_OF_RANGE);
  });

  test('changes nothing if the offset is below the log start offset', () => {
    const { partition, applyRegistration } = setUp();
    applyRegistration();
    partition.appendAsLeader(batch(5), true);
    partition.deleteRecords(3n);
    expect(partition.deleteRecords(1n)).toMatchObject({ value: { lowWatermark: 3, required: 1 } });
    expect(partition.startOffset).toBe(3);
  });

  test.each([
    [{}, 6n, Errors.OFFSET_OUT_OF_RANGE],
    [{}, -2n, Errors.OFFSET_OUT_OF_RANGE],
    [{}, 2n ** 63n - 1n, Errors.OFFSET_OUT_OF_RANGE],
    [{ 'cleanup.policy': 'compact' }, 1n, Errors.POLICY_VIOLATION],
  ])('with %j to %i is rejected', (topicSettings, offset, errorCode) => {
    const { partition, applyRegistration } = setUp(topicSettings);
    applyRegistration();
    partition.appendAsLeader(batch(5), true);
    expect(partition.deleteRecords(offset)).toMatchObject({ kind: 'rejected', errorCode });
    expect(partition.startOffset).toBe(0);
  });

  test('is complete when the slowest live follower has deleted them', () => {
    const { partition, applyRegistration } = setUp();
    applyRegistration({ replicas: [SELF, 2], isr: [SELF, 2] });
    partition.appendAsLeader(batch(5), true);
    const fetch = (fetchOffset: bigint, startOffset: number) =>
      partition.readForFollower(2, {
        ...reading({ fetchOffset, upTo: 'end' }),
        startOffset,
        brokerEpoch: 5,
        isFirstRead: true,
      });
    fetch(5n, 0);
    expect(partition.deleteRecords(4n)).toMatchObject({ value: { lowWatermark: 0, required: 4 } });
    fetch(5n, 4);
    expect(partition.lowWatermark).toBe(4);
  });
});

describe('a failing disk', () => {
  test('gives KAFKA_STORAGE_ERROR for every request', async () => {
    const { world, partition, dir, applyRegistration, changes } = setUp();
    applyRegistration();
    partition.appendAsLeader(batch(2), true);
    dir.fail('trying it out', new Error('EIO'));
    await world.settle();
    expect(partition.isOffline).toBe(true);
    expect(changes.at(-1) as number).toBeGreaterThanOrEqual(Change.role);
    const leader = { leaderEpoch: -1, isLeaderRequired: true };
    expect(
      [
        partition.appendAsLeader(batch(1), false),
        partition.read(reading()),
        partition.offsetForTimestamp(-2, 'high-watermark', leader),
        partition.endOffsetForEpoch(0, leader),
        partition.deleteRecords(1n),
        { errorCode: partition.allAcksResult(1) },
      ].map((response) => ('errorCode' in response ? response.errorCode : response.kind)),
    ).toEqual(Array.from({ length: 6 }, () => Errors.KAFKA_STORAGE_ERROR));
  });
});

describe('roles', () => {
  const FOLLOWING = { replicas: [SELF, 2], isr: [SELF, 2], leader: 2 };

  test('a partition has no leader before its first registration', () => {
    expect(setUp().partition).toMatchObject({
      leaderId: -1,
      leaderEpoch: -1,
      isLeader: false,
      isOffline: false,
      isUnderMinIsr: false,
      lacksRole: false,
    });
  });

  test.each([0, 3])('a follower keeps its role within leader epoch %i', (leaderEpoch) => {
    const { partition, applyRegistration } = setUp();
    applyRegistration({ ...FOLLOWING, leaderEpoch });
    const { followerRole } = partition;
    applyRegistration({ ...FOLLOWING, leaderEpoch, isr: [2], partitionEpoch: 1 });
    expect(followerRole?.fetchPosition()).toMatchObject({ leaderEpoch });
    expect(partition).toMatchObject({ leaderId: 2, lacksRole: false, lowWatermark: 0 });
  });

  test.each([
    [2, 2],
    [3, 3],
    [SELF, undefined],
    [-1, undefined],
  ])('a new epoch with leader %i ends the old follower role', (leader, followedId) => {
    const { partition, applyRegistration, changesOf } = setUp();
    applyRegistration(FOLLOWING);
    const { followerRole } = partition;
    const next = { ...FOLLOWING, leader, leaderEpoch: 1, partitionEpoch: 1 };
    expect(changesOf(() => applyRegistration(next))).toEqual([Change.role]);
    expect(followerRole?.fetchPosition()).toBeUndefined();
    expect(partition.followerRole?.leaderId).toBe(followedId);
    expect(partition.isLeader).toBe(leader === SELF);
  });

  test('an offline partition has no offsets and takes no role', () => {
    const { partition, applyRegistration, changesOf } = setUp();
    applyRegistration();
    expect(changesOf(() => partition.goOffline())).toEqual([Change.role]);
    applyRegistration({ leaderEpoch: 1, partitionEpoch: 1 });
    expect(partition).toMatchObject({
      isLeader: false,
      startOffset: -1,
      lastStableOffset: -1,
      highWatermark: -1,
      endOffset: -1,
    });
    expect(partition.leaderAckResult(0)).toBe(Errors.KAFKA_STORAGE_ERROR);
  });

  test.each([new StorageError('EIO'), new CorruptLogError('no batch')])(
    'a leader that cannot start its next epoch stops leading: %s',
    (error) => {
      const { partition, log, applyRegistration } = setUp();
      applyRegistration();
      log.startEpoch = () => {
        throw error;
      };
      applyRegistration({ leaderEpoch: 1, partitionEpoch: 1 });
      expect(partition).toMatchObject({ isLeader: false, lacksRole: false });
    },
  );

  test('a bug is not mistaken for a failed disk', () => {
    const { log, applyRegistration } = setUp();
    log.startEpoch = () => {
      throw new TypeError('a bug');
    };
    expect(() => applyRegistration()).toThrow('a bug');
  });
});

describe('appends', () => {
  test.each([
    ['CreateTime', -1],
    ['LogAppendTime', 1000],
  ])('with %s return the time %i, and a duplicate changes nothing', (type, logAppendTimeMs) => {
    const { partition, applyRegistration, changesOf } = setUp({ 'message.timestamp.type': type });
    applyRegistration({ replicas: [SELF, 2], isr: [SELF, 2] });
    const append = (sequence: number) => partition.appendAsLeader(batchBy(7, 0, sequence), true);
    expect(append(0)).toMatchObject({ baseOffset: 0, logAppendTimeMs });
    expect(append(0)).toMatchObject({ baseOffset: 0, logAppendTimeMs: 1000 });
    expect(append(2)).toMatchObject({ errorCode: Errors.OUT_OF_ORDER_SEQUENCE_NUMBER });
    expect(changesOf(() => append(0))).toEqual([]);
    expect(changesOf(() => append(1))).toEqual([Change.end]);
  });

  test('of a coordinator need enough in-sync replicas', () => {
    const { partition, applyRegistration } = setUp({ 'min.insync.replicas': '2' });
    applyRegistration({ replicas: [SELF, 2] });
    expect(partition.appendAsCoordinator(batch(1))).toMatchObject({
      errorCode: Errors.NOT_ENOUGH_REPLICAS,
    });
  });

  test('get KAFKA_STORAGE_ERROR if the disk is full', () => {
    const disk = new FaultyDisk();
    const { partition, applyRegistration } = setUp({}, disk);
    applyRegistration();
    disk.writableBytes = 0;
    expect(partition.appendAsLeader(batch(1), true)).toMatchObject({
      errorCode: Errors.KAFKA_STORAGE_ERROR,
    });
  });

  test('with acks=1 wait for a flush only while the topic requires it', () => {
    const { partition, applyRegistration, changesOf } = setUp({ 'flush.messages': '1' });
    applyRegistration();
    partition.appendAsLeader(batch(1), false);
    expect(partition.leaderAckResult(0)).toBeUndefined();
    const settings = partitionSettings(topicSettings());
    expect(changesOf(() => partition.applySettings(settings))).toEqual([Change.flushed]);
    partition.log?.updateSettings(settings.log);
    expect(partition.leaderAckResult(0)).toBe(Errors.NONE);
  });

  test('that start a transaction need a verification with the current producer epoch', () => {
    const { partition, applyRegistration } = setUp({ 'min.insync.replicas': '2' });
    applyRegistration({ replicas: [SELF, 2] });
    const begin = (producerEpoch: number) =>
      partition.beginVerification({
        producerId: 7,
        producerEpoch,
        baseSequence: 0,
        supportsEpochBump: true,
      });
    const records = batchBy(7, 1, 0, 1, 1000, { isTransactional: true });
    expect(partition.appendAsLeader(records, false)).toMatchObject({
      errorCode: Errors.INVALID_TXN_STATE,
    });
    const verification = begin(1);
    if (verification === 'open' || 'errorCode' in verification) throw new Error('no guard');
    expect(partition.appendAsLeader(records, false, { verification }).kind).toBe('appended');
    expect(begin(1)).toBe('open');
    expect(begin(0)).toMatchObject({ kind: 'rejected', errorCode: Errors.INVALID_PRODUCER_EPOCH });
  });

  test.each([
    [1, 0, 'appended'],
    [2, 0, 'rejected'],
    [2, 1, 'appended'],
  ])(
    'with transaction.version %i, a marker with epoch %i is %s',
    (transactionVersion, producerEpoch, kind) => {
      const { partition, log, applyRegistration } = setUp();
      log.appendAsFollower(batchBy(7, 0, 0, 1, 1000, { isTransactional: true }));
      applyRegistration();
      const marker = { producerId: 7, producerEpoch, coordinatorEpoch: 0, transactionVersion };
      const result = appendTransactionMarker(
        partition,
        { ...marker, outcome: 'commit' },
        wallMs(1),
      );
      expect(result.kind).toBe(kind);
    },
  );
});
