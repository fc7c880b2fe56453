/** A corrupt log, on disk or from the leader, stops the fetching of that partition only. */
import { InvariantError } from '../../../src/base/invariant';
import { Errors } from '../../../src/protocol/errors';
import { setCrc } from '../../../src/protocol/records/batch';
import { buildBatch } from '../../../src/protocol/records/builder';
import {
  type FetchedPartition,
  FollowerRole,
} from '../../../src/replication/partition/follower-role';
import type { Log } from '../../../src/storage/log/log';
import { StorageFixture } from '../../storage/support';

const batchAt = (baseOffset: number, leaderEpoch = 0): Buffer =>
  buildBatch([{ timestamp: 1, value: `value ${baseOffset}` }], { baseOffset, leaderEpoch });

/** The leader's next batch, in epoch 1. */
const MARKER = {
  producerId: 7,
  producerEpoch: 0,
  isTransactional: true,
  isControl: true,
  baseOffset: 5,
  leaderEpoch: 1,
};

const DIVERGED: FetchedPartition = {
  errorCode: Errors.NONE,
  highWatermark: 0,
  startOffset: 0,
  records: null,
  divergingEpoch: { epoch: 0, endOffset: 4 },
};

/** A follower with five batches of epoch 0, two in each segment. */
function setUp() {
  const fixture = new StorageFixture();
  const log = fixture.create({ segmentBytes: 2 * batchAt(0).length });
  for (let offset = 0; offset < 5; offset++) log.appendAsFollower(batchAt(offset));
  const follow = (leaderEpoch: number): FollowerRole =>
    new FollowerRole({
      log,
      leaderId: 2,
      leaderEpoch,
      watchers: { changed: () => undefined },
      logger: fixture.machine.log,
    });
  const errors = () => fixture.machine.lines.filter(({ level }) => level === 'error');
  return { fixture, log, follow, errors };
}

function apply(role: FollowerRole, fetched: FetchedPartition) {
  const position = role.fetchPosition();
  if (position === undefined) throw new Error('there is no fetch position');
  return role.applyFetch(position, fetched);
}

/** Overwrites the batch with zeros. Returns a function that restores it. */
function damage({ disk }: StorageFixture, log: Log, baseOffset: number): () => void {
  const path = `${log.path}/${String(baseOffset).padStart(20, '0')}.log`;
  const before = Buffer.from(disk.readFile(path));
  const write = (bytes: Buffer): void => {
    const file = disk.open(path, 'write');
    file.write([bytes], 0);
    file.close();
  };
  write(Buffer.alloc(before.length));
  return () => write(before);
}

test('if a log is corrupt where it must be truncated, the follower role ends and logs one line', () => {
  const { fixture, log, follow, errors } = setUp();
  const role = follow(1);
  const repair = damage(fixture, log, 2);
  const diverged = { ...DIVERGED, divergingEpoch: { epoch: 0, endOffset: 3 } };
  expect(apply(role, diverged)).toEqual({ kind: 'corrupt' });
  expect(role.fetchPosition()).toBeUndefined();
  expect(errors()).toMatchObject([
    { event: 'partition log is corrupt, stopped fetching until the next leader epoch' },
  ]);
  expect(log).toMatchObject({ endOffset: 5, segmentCount: 3, failure: undefined });
  repair();
  const next = follow(2);
  expect(apply(next, diverged)).toEqual({ kind: 'truncated' });
  expect(next.fetchPosition()).toMatchObject({ fetchOffset: 3 });
});

test.each([
  ['key', Buffer.alloc(2), Buffer.alloc(6)],
  ['value', Buffer.alloc(4), Buffer.alloc(1)],
])(
  'a transaction marker with an incomplete %s is not appended, and fetched again',
  (_, key, value) => {
    const { log, follow } = setUp();
    const records = buildBatch([{ timestamp: 1, key, value }], MARKER);
    const fetched = { ...DIVERGED, divergingEpoch: { epoch: -1, endOffset: -1 }, records };
    const role = follow(1);
    expect(apply(role, fetched)).toMatchObject({
      kind: 'failed',
      errorCode: Errors.CORRUPT_MESSAGE,
    });
    expect(log.endOffset).toBe(5);
    expect(role.fetchPosition()).toMatchObject({ fetchOffset: 5 });
  },
);

test('a transaction marker without a valid record is rejected too', () => {
  const { log, follow } = setUp();
  const [key, value] = [Buffer.alloc(4), Buffer.alloc(6)];
  const records = buildBatch([{ timestamp: 1, key, value }], MARKER);
  // The length of the record is greater than that of its batch.
  records[61] = 0x7e;
  setCrc(records, 0);
  const fetched = { ...DIVERGED, divergingEpoch: { epoch: -1, endOffset: -1 }, records };
  expect(apply(follow(1), fetched)).toMatchObject({ kind: 'failed' });
  expect(log.endOffset).toBe(5);
});

test('a failing invariant is not mistaken for a corrupt log', () => {
  const { log, follow } = setUp();
  const role = follow(1);
  log.truncateTo = () => {
    throw new InvariantError('a bug');
  };
  expect(() => apply(role, DIVERGED)).toThrow(InvariantError);
});
