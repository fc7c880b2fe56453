import { Errors } from '../../../src/protocol/errors';
import { setBaseOffset, setLeaderEpoch } from '../../../src/protocol/records/batch';
import { buildBatch } from '../../../src/protocol/records/builder';
import {
  type FetchedPartition,
  FollowerRole,
} from '../../../src/replication/partition/follower-role';
import { Change } from '../../../src/replication/purgatory';
import { FaultyDisk } from '../../storage/faulty-disk';
import { StorageFixture } from '../../storage/support';

const batchAt = (baseOffset: number, leaderEpoch: number): Buffer => {
  const batch = buildBatch([{ timestamp: 1, value: `value ${baseOffset}` }]);
  setBaseOffset(batch, 0, baseOffset);
  setLeaderEpoch(batch, 0, leaderEpoch);
  return batch;
};

const fetched = (more: Partial<FetchedPartition> = {}): FetchedPartition => ({
  errorCode: Errors.NONE,
  highWatermark: 0,
  startOffset: 0,
  records: null,
  divergingEpoch: { epoch: -1, endOffset: -1 },
  ...more,
});

/** A follower in epoch 5. Its log has three records of epoch 1 and two of epoch 3. */
function setUp(disk?: FaultyDisk) {
  const fixture = new StorageFixture(disk);
  const log = fixture.create();
  for (const [offset, epoch] of [1, 1, 1, 3, 3].entries()) {
    log.appendAsFollower(batchAt(offset, epoch));
  }
  const changes: number[] = [];
  const role = new FollowerRole({
    log,
    leaderId: 2,
    leaderEpoch: 5,
    watchers: { changed: (change) => changes.push(change) },
    logger: fixture.machine.log,
  });
  const apply = (response: FetchedPartition) => {
    const position = role.fetchPosition();
    if (position === undefined) throw new Error('there is no fetch position');
    return role.applyFetch(position, response);
  };
  return { fixture, log, role, changes, apply };
}

test('it fetches from its log end offset, with the epoch of its last record', () => {
  const { role } = setUp();
  expect(role.fetchPosition()).toEqual({
    leaderEpoch: 5,
    fetchOffset: 5,
    lastFetchedEpoch: 3,
    startOffset: 0,
    highWatermark: 0,
  });
});

test("records are appended unchanged and committed up to the leader's high watermark", () => {
  const { log, apply, changes } = setUp();
  const records = Buffer.concat([batchAt(5, 5), batchAt(6, 5)]);
  expect(apply(fetched({ records, highWatermark: 9, startOffset: 2 }))).toEqual({
    kind: 'appended',
    bytes: records.length,
    lag: 2,
  });
  expect(log).toMatchObject({ endOffset: 7, highWatermark: 7, startOffset: 2, latestEpoch: 5 });
  expect(changes).toEqual([Change.end, Change.highWatermark | Change.lastStable, Change.logStart]);
});

test("the high watermark does not decrease if the leader's is lower", () => {
  const { log, apply } = setUp();
  apply(fetched({ highWatermark: 4 }));
  apply(fetched({ highWatermark: 2 }));
  expect(log.highWatermark).toBe(4);
});

test('if the logs diverge, it truncates its log and fetches from there', () => {
  const { log, apply, role } = setUp();
  expect(apply(fetched({ divergingEpoch: { epoch: 2, endOffset: 4 } }))).toEqual({
    kind: 'truncated',
  });
  expect(log.endOffset).toBe(3);
  expect(role.fetchPosition()).toMatchObject({ fetchOffset: 3, lastFetchedEpoch: 1 });
});

test('a divergence without anything to truncate is a failure, which causes a pause', () => {
  const { log, apply } = setUp();
  expect(apply(fetched({ divergingEpoch: { epoch: 3, endOffset: 9 } }))).toMatchObject({
    kind: 'failed',
  });
  expect(log.endOffset).toBe(5);
});

test('a response to an earlier request is ignored', () => {
  const { log, role } = setUp();
  const position = role.fetchPosition();
  if (position === undefined) throw new Error('there is no fetch position');
  log.appendAsFollower(batchAt(5, 5));
  const response = fetched({ records: batchAt(5, 5) });
  expect(role.applyFetch(position, response)).toEqual({ kind: 'stale' });
  expect(role.applyFetch({ ...position, fetchOffset: 6, leaderEpoch: 4 }, response)).toEqual({
    kind: 'stale',
  });
  role.end();
  expect(role.applyFetch({ ...position, fetchOffset: 6 }, response)).toEqual({ kind: 'stale' });
  expect(role.fetchPosition()).toBeUndefined();
  expect(log.endOffset).toBe(6);
});

test('out of range is distinguished from errors that are retried', () => {
  const { apply } = setUp();
  expect(apply(fetched({ errorCode: Errors.OFFSET_OUT_OF_RANGE }))).toEqual({
    kind: 'out-of-range',
  });
  expect(apply(fetched({ errorCode: Errors.NOT_LEADER_OR_FOLLOWER }))).toEqual({
    kind: 'failed',
    errorCode: Errors.NOT_LEADER_OR_FOLLOWER,
    reason: 'NOT_LEADER_OR_FOLLOWER',
  });
  // The log already has records at that offset: nothing is appended.
  expect(apply(fetched({ records: batchAt(2, 5) }))).toMatchObject({
    kind: 'failed',
    errorCode: Errors.CORRUPT_MESSAGE,
  });
});

test.each([
  ['ends before ours', 0, 3, { startOffset: 0, endOffset: 3 }],
  ['contains the end of ours', 2, 20, { startOffset: 0, endOffset: 5 }],
] as const)(
  "if the leader's log %s, the follower continues within its range",
  (_, start, end, expected) => {
    const { log, role } = setUp();
    const position = role.fetchPosition();
    if (position === undefined) throw new Error('there is no fetch position');
    expect(role.applyLeaderRange(position, start, end)).toEqual({ kind: 'truncated' });
    expect(log).toMatchObject(expected);
  },
);

test("if the leader has deleted the next records, the log starts again at the leader's log start", () => {
  const { log, role } = setUp();
  const position = role.fetchPosition();
  if (position === undefined) throw new Error('there is no fetch position');
  expect(role.applyLeaderRange(position, 20, 30)).toEqual({ kind: 'truncated' });
  expect(log).toMatchObject({ startOffset: 20, endOffset: 20, highWatermark: 20 });
  expect(role.applyLeaderRange(position, 40, 50)).toEqual({ kind: 'stale' });
});

test("if the leader's log starts inside a batch, a new log starts with that batch", () => {
  const { log, role, apply } = setUp();
  const position = role.fetchPosition();
  if (position === undefined) throw new Error('there is no fetch position');
  role.applyLeaderRange(position, 21, 30);
  const large = buildBatch(Array.from({ length: 4 }, () => ({ timestamp: 1, value: 'x' })));
  setBaseOffset(large, 0, 20);
  setLeaderEpoch(large, 0, 5);
  apply(fetched({ records: large, highWatermark: 24, startOffset: 21 }));
  expect(log).toMatchObject({ startOffset: 21, endOffset: 24, highWatermark: 24 });
});

test('a leader epoch without records is not reported to the next leader', () => {
  const { fixture, log } = setUp();
  log.startEpoch(4);
  const role = new FollowerRole({
    log,
    leaderId: 3,
    leaderEpoch: 6,
    watchers: { changed: () => undefined },
    logger: fixture.machine.log,
  });
  expect(role.fetchPosition()).toMatchObject({ fetchOffset: 5, lastFetchedEpoch: 3 });
});

test('if the log directory has failed, every response gives offline', () => {
  const { fixture, role } = setUp();
  const position = role.fetchPosition();
  if (position === undefined) throw new Error('there is no fetch position');
  fixture.dir.fail('writing', new Error('no space'));
  expect(role.applyFetch(position, fetched())).toEqual({ kind: 'offline' });
});

const POSITION = {
  leaderEpoch: 5,
  fetchOffset: 5,
  lastFetchedEpoch: 3,
  startOffset: 0,
  highWatermark: 0,
};

test.each([{ leaderEpoch: 6 }, { fetchOffset: 6 }])('a response for %j is stale', (other) => {
  const { role } = setUp();
  expect(role.applyFetch({ ...POSITION, ...other }, fetched())).toEqual({ kind: 'stale' });
});

test('a response without changes notifies nobody', () => {
  const { apply, changes } = setUp();
  expect(apply(fetched())).toEqual({ kind: 'appended', bytes: 0, lag: 0 });
  expect(changes).toEqual([]);
});

test.each([
  [4, 4],
  [5, 0],
])(
  "with four committed records, the leader's log start %i moves ours to %i",
  (startOffset, expected) => {
    const { log, apply } = setUp();
    apply(fetched({ highWatermark: 4, startOffset }));
    expect(log.startOffset).toBe(expected);
  },
);

test.each([
  [3, ['warn'], [Change.highWatermark | Change.lastStable]],
  [4, ['info'], []],
  [5, [], []],
])(
  'with four committed records, a divergence at %i logs %j',
  (endOffset, levels, expectedChanges) => {
    const { fixture, log, apply, changes } = setUp();
    log.setHighWatermark(4);
    const { kind } = apply(fetched({ divergingEpoch: { epoch: 3, endOffset }, highWatermark: 9 }));
    expect(kind).toBe(endOffset < 5 ? 'truncated' : 'failed');
    expect(log).toMatchObject({ endOffset, highWatermark: Math.min(4, endOffset) });
    const lines = fixture.machine.lines.filter(({ fields }) => fields.leaderId === 2);
    expect([lines.map(({ level }) => level), changes]).toEqual([levels, expectedChanges]);
  },
);

test.each([
  [5, 0, []],
  [6, 6, [Change.logStart]],
])(
  "if the leader's range starts at %i, ours starts at %i",
  (leaderStart, startOffset, expectedChanges) => {
    const { log, role, changes } = setUp();
    role.applyLeaderRange(POSITION, leaderStart, 9);
    expect([log.startOffset, changes]).toEqual([startOffset, expectedChanges]);
  },
);

test('a gap before the first batch does not move the start of an empty log', () => {
  const { log, apply } = setUp();
  log.truncateFullyAndStartAt(7);
  apply(fetched({ records: batchAt(9, 5) }));
  expect(log).toMatchObject({ startOffset: 7, endOffset: 10 });
});

test.each([
  ['corrupt', Buffer.alloc(100)],
  ['below the log start', batchAt(1, 5)],
])('records that are %s change nothing', (_, records) => {
  const { log, apply } = setUp();
  apply(fetched({ highWatermark: 3, startOffset: 2 }));
  expect(apply(fetched({ records, highWatermark: 5 }))).toMatchObject({
    kind: 'failed',
    errorCode: Errors.CORRUPT_MESSAGE,
  });
  expect(log).toMatchObject({ startOffset: 2, highWatermark: 3, endOffset: 5 });
});

test('a full disk gives offline', () => {
  const disk = new FaultyDisk();
  const { apply } = setUp(disk);
  disk.writableBytes = 0;
  expect(apply(fetched({ records: batchAt(5, 5) }))).toEqual({ kind: 'offline' });
});

test('a log without leader epochs keeps only its committed records', () => {
  const fixture = new StorageFixture();
  const log = fixture.create();
  for (const offset of [0, 1]) log.appendAsFollower(batchAt(offset, -1));
  log.setHighWatermark(1);
  const watchers = { changed: () => undefined };
  const logger = fixture.machine.log;
  const role = new FollowerRole({ log, leaderId: 2, leaderEpoch: 5, watchers, logger });
  expect(role.fetchPosition()).toMatchObject({ fetchOffset: 1, lastFetchedEpoch: -1 });
});
