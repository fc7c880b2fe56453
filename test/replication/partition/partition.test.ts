import { wallMs } from '../../../src/base/times';
import type { PartitionRegistration as Registration } from '../../../src/metadata/image/topics';
import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import type { Disk } from '../../../src/platform/platform';
import { Errors } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import type { AlterPartitionItem } from '../../../src/replication/alter-partition-manager';
import { type BrokerLiveness, LeaderState } from '../../../src/replication/partition/leader-state';
import { Partition } from '../../../src/replication/partition/partition';
import type { ReadRequest, WaitingRead } from '../../../src/replication/partition/reads';
import { partitionSettings } from '../../../src/replication/partition/settings';
import { Change, Purgatory } from '../../../src/replication/purgatory';
import { ReplicationQuotaManager } from '../../../src/replication/quota-manager';
import { StorageContext } from '../../../src/storage/context';
import { createLog } from '../../../src/storage/log/open';
import { LogDir } from '../../../src/storage/log-dir/log-dir';
import { FaultyDisk } from '../../storage/faulty-disk';
import { topicSettings } from '../../support/settings';
import { TestWorld } from '../../support/world';

const SELF = 1;
const TOPIC_ID = 'AAAAAAAAAAAAAAAAAAAABQ';

function registration(more: Partial<Registration> = {}): Registration {
  return {
    replicas: [SELF],
    directories: [],
    isr: [SELF],
    removingReplicas: [],
    addingReplicas: [],
    elr: [],
    lastKnownElr: [],
    leader: SELF,
    isRecovering: false,
    leaderEpoch: 0,
    partitionEpoch: 0,
    ...more,
  };
}

function setUp(texts: Readonly<Record<string, string>> = {}, disk: Disk = memoryDisk()) {
  const world = new TestWorld();
  const machine = world.machine('node', disk);
  const waiting = new Purgatory(machine.clock);
  const context = new StorageContext(machine, { producerIdExpirationMs: 86_400_000 });
  const dir = new LogDir('/data', 'AAAAAAAAAAAAAAAAAAAAZA');
  const settings = partitionSettings(topicSettings(texts));
  const at = { topic: 't', partition: 0 };
  const log = createLog(context, dir, at, '/data/t-0', TOPIC_ID, settings.log);
  const staleIds = new Set<number>();
  const isrChanges: AlterPartitionItem[] = [];
  const quota = { bytesPerSecond: Number.POSITIVE_INFINITY };
  const brokers: BrokerLiveness = {
    isAlive: () => true,
    isEligible: (_, brokerEpoch) => brokerEpoch !== undefined,
    isStale: (id) => staleIds.has(id),
  };
  const partition = new Partition(
    {
      nodeId: SELF,
      clock: machine.clock,
      logger: machine.log,
      purgatory: waiting,
      brokers,
      replicaLagTimeMaxMs: 30_000,
      brokerEpoch: () => 1,
      alterPartitionManager: { submit: (item) => void isrChanges.push(item) },
      readyToFetch: () => undefined,
      leaderQuota: new ReplicationQuotaManager({
        clock: machine.clock,
        windowCount: 11,
        windowMs: 1000,
        bytesPerSecond: () => quota.bytesPerSecond,
      }),
    },
    't',
    TOPIC_ID,
    0,
    settings,
    log,
  );
  const changes: number[] = [];
  partition.watchers.addListener((change) => void changes.push(change));
  const applyRegistration = (more: Partial<Registration> = {}) =>
    partition.applyRegistration(registration(more), machine.clock.monotonicMs());
  return {
    world,
    machine,
    partition,
    log,
    dir,
    changes,
    applyRegistration,
    staleIds,
    isrChanges,
    quota,
  };
}

const batch = (count: number, timestamp = 1000): Buffer =>
  buildBatch(
    Array.from({ length: count }, (_, index) => ({
      timestamp: timestamp + index,
      value: `v${index}`,
    })),
  );

const reading = (more: Partial<ReadRequest> = {}): ReadRequest => ({
  fetchOffset: 0n,
  leaderEpoch: -1,
  lastFetchedEpoch: -1,
  isLeaderRequired: true,
  maxBytes: 1_000_000,
  isAtLeastOneBatch: true,
  upTo: 'high-watermark',
  ...more,
});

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

test('an unclean election is logged, unless there is only one replica', () => {
  const warnings = (replicas: readonly number[]) => {
    const { machine, applyRegistration } = setUp();
    applyRegistration({ replicas, isRecovering: true });
    return machine.lines.filter(({ level }) => level === 'warn').map(({ event }) => event);
  };
  expect(warnings([SELF])).toEqual([]);
  expect(warnings([SELF, 2])).toEqual(['unclean leader election, records may be lost']);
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

describe('an invariant stops a leader before a bug in its rules', () => {
  afterEach(() => jest.restoreAllMocks());

  function leading(isr: readonly number[], texts = {}) {
    const { partition, applyRegistration, isrChanges } = setUp(texts);
    applyRegistration({ replicas: [SELF, 2], isr });
    const append = () => partition.appendAsLeader(batch(3), false);
    return { partition, append, isrChanges };
  }

  test.each([
    ['records that a follower lacks', [SELF, 2], '1', 3, 'each replica'],
    ['records that it lacks itself', [SELF], '1', 4, 'the leader has written'],
    ['with too few replicas', [SELF], '2', 3, 'too small'],
  ])('commits %s', (_, isr, minIsr, highWatermark, sentence) => {
    const { partition, append } = leading(isr, { 'min.insync.replicas': minIsr });
    jest.spyOn(LeaderState.prototype, 'highWatermark').mockReturnValue(highWatermark);
    expect(append).toThrow(sentence);
    expect(partition.highWatermark).toBe(0);
  });

  test('adds a follower to the ISR that lacks committed records', () => {
    const { partition, append, isrChanges } = leading([SELF]);
    append();
    jest.spyOn(LeaderState.prototype, 'canJoinIsr').mockReturnValue(true);
    const read = reading({ upTo: 'end', leaderEpoch: 0 });
    const fetch = { ...read, startOffset: 0, brokerEpoch: 5, isFirstRead: true };
    expect(() => partition.readForFollower(2, fetch)).toThrow('a new ISR member');
    expect(isrChanges).toEqual([]);
  });
});
