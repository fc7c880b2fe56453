/** A replica moves from the log directory /a to /b (KIP-113). */
import { diskError } from '../../src/platform/disk/disk-error';
import { Errors } from '../../src/protocol/errors';
import { CorruptLogError, StorageError, TooManyOpenFilesError } from '../../src/storage/errors';
import { FaultyDisk } from '../storage/faulty-disk';
import { batchOf, namesIn } from '../storage/support';
import {
  A,
  B,
  changeRecord,
  configRecord,
  created,
  deleted,
  NEW,
  OLD,
  partitionRecord,
  SELF,
  TwoDirs,
  topicRecord,
  versionRecord,
} from './two-dirs';

/** The replica has three records of epoch 0. */
async function setUp(replicas = [SELF]) {
  const disk = new FaultyDisk();
  const broker = await TwoDirs.start(disk);
  const records = [versionRecord(17), topicRecord(), partitionRecord({ replicas })];
  broker.apply(records);
  const append = (leaderEpoch: number) =>
    broker.log.appendAsLeader(batchOf(1), leaderEpoch, 'client');
  for (const epoch of [0, 0, 0]) append(epoch);
  return {
    broker,
    disk,
    records,
    append,
    move: async (path = '/b') => {
      const errorCode = broker.replicas.moveToDir('t', 0, path);
      await broker.world.settle();
      return errorCode;
    },
    /** The controller records the new directory. */
    confirm: async () => {
      broker.apply([changeRecord({ directories: replicas.map(() => B) })]);
      await broker.world.advance(50);
    },
    future: () => broker.replicas.futureLogOf(broker.partition),
    copies: () => namesIn(disk, '/b').filter((name) => name.endsWith('-future')),
  };
}

test('a move ends only when the controller knows the new directory', async () => {
  const { broker, move, confirm, future } = await setUp();
  expect(await move()).toBe(Errors.NONE);
  broker.append();
  await broker.world.advance(50);
  expect([broker.log.path, future()?.endOffset]).toEqual(['/a/t-0', 4]);
  const events = broker.recordEvents();
  await confirm();
  expect([broker.log.path, future()]).toEqual(['/b/t-0', undefined]);
  expect(new Set(broker.reportedDirs)).toEqual(new Set([B]));
  // The image causes one event, and the new log the other.
  expect(events).toEqual(['changed t-0', 'changed t-0']);
  await broker.fail('/a');
  broker.append();
  expect(broker.partition).toMatchObject({ endOffset: 5, highWatermark: 5 });
});

test('a leader keeps its state, and an epoch that has no records yet', async () => {
  const { broker, move, confirm } = await setUp();
  broker.apply([changeRecord({ leader: SELF })]);
  const { leaderState } = broker.partition;
  await move();
  await confirm();
  expect(broker.log).toMatchObject({ path: '/b/t-0', latestEpoch: 1 });
  expect(broker.partition.leaderState).toBe(leaderState);
});

test('a follower fetches for the new log, and no longer for the old one', async () => {
  const { broker, move, confirm } = await setUp([2, SELF]);
  const { followerRole } = broker.partition;
  await move();
  await confirm();
  expect(followerRole?.fetchPosition()).toBeUndefined();
  expect(broker.partition.followerRole?.fetchPosition()).toMatchObject({ fetchOffset: 3 });
});

test.each([
  ['nothing else', [], false, '/b/t-0'],
  ['a record that is not flushed', [0], false, '/b/t-0'],
  ['a flushed record', [0], true, '/a/t-0'],
  ['a new leader epoch', [1], false, '/a/t-0'],
])(
  'the copy must be as durable as a log that gets %s during its flush',
  async (_, epochs, isFlushed, path) => {
    const { broker, move, confirm, future, append } = await setUp([2, SELF]);
    await move();
    await broker.world.outcome(broker.log.flush());
    const copy = future();
    if (copy === undefined) throw new Error('there is no copy');
    const flush = copy.flush.bind(copy);
    copy.flush = async () => {
      await flush();
      await broker.machine.clock.sleep(1000);
    };
    await confirm();
    expect(broker.log.path).toBe('/a/t-0');
    for (const epoch of epochs) append(epoch);
    if (isFlushed) await broker.world.outcome(broker.log.flush());
    await broker.world.advance(1100);
    expect(broker.log.path).toBe(path);
    await broker.world.advance(1100);
    expect(broker.log).toMatchObject({ path: '/b/t-0', endOffset: 3 + epochs.length });
  },
);

test.each([
  [4, []],
  [4, [3, 3]],
  [2, [3, 3, 3]],
  [3, []],
  [3, [1, 1]],
  [3, [1, 1, 1]],
  [0, []],
])(
  'the copy follows a log that is truncated to %i and gets the epochs %j',
  async (offset, epochs) => {
    const { broker, move, confirm, append } = await setUp([2, SELF]);
    const readAll = () => broker.log.readBytes(0, { maxBytes: 10_000 })?.bytes.toString('hex');
    for (const epoch of [2, 2]) append(epoch);
    await move();
    broker.log.truncateTo(offset);
    for (const epoch of epochs) append(epoch);
    const expected = readAll();
    await confirm();
    expect(broker.log).toMatchObject({ path: '/b/t-0', endOffset: offset + epochs.length });
    expect(readAll()).toBe(expected);
  },
);

test('a move ends even if the log is always flushed further than its copy', async () => {
  const { broker, move, confirm, future, append } = await setUp([2, SELF]);
  await move();
  const copy = future();
  if (copy === undefined) throw new Error('there is no copy');
  copy.flush = async () => {
    append(0);
    await broker.log.flush();
    await broker.machine.clock.sleep(10);
  };
  await confirm();
  await broker.world.advance(2000);
  expect(broker.log.path).toBe('/b/t-0');
});

test('the copy gets new settings of the topic, but no records after shutdown', async () => {
  const { broker, move, future, append } = await setUp();
  await move();
  const copy = future();
  broker.settings = { 'retention.ms': '5' };
  broker.apply([configRecord('topic', 't')]);
  await broker.world.advance(50);
  broker.replicas.close();
  append(0);
  await broker.world.advance(50);
  expect([copy?.settings.retentionMs, copy?.endOffset]).toEqual([5, 3]);
});

test('the copy follows a log that starts again after its end', async () => {
  const { broker, move, confirm } = await setUp([2, SELF]);
  await move();
  broker.log.truncateFullyAndStartAt(9);
  await confirm();
  expect(broker.log).toMatchObject({ path: '/b/t-0', startOffset: 9, endOffset: 9 });
});

test('the quota delays the copy, and the controller learns only of a complete one', async () => {
  const { broker, move, future, append } = await setUp();
  broker.bytesPerSecond = batchOf(1).length;
  broker.log.roll();
  append(0);
  await move();
  await broker.world.advance(2900);
  expect([future()?.endOffset, broker.reportedDirs]).toEqual([3, []]);
  await broker.world.advance(200);
  expect([future()?.endOffset, broker.reportedDirs]).toEqual([4, [B]]);
});

test('a batch of more than a megabyte is copied in its own turn, without a pause', async () => {
  const { broker, move, future } = await setUp();
  broker.partition.appendAsLeader(batchOf(1, 1000, { valueBytes: 1 << 20 }), false);
  let endOffsetInBetween: number | undefined;
  broker.machine.clock.nextTurn(() => {
    endOffsetInBetween = future()?.endOffset;
  });
  await move();
  expect([endOffsetInBetween, future()?.endOffset]).toEqual([3, 4]);
});

test('a repeated request keeps the copy, and one for the old directory deletes it', async () => {
  const { broker, move, copies } = await setUp();
  await move();
  const first = copies();
  expect([await move(), copies()]).toEqual([Errors.NONE, first]);
  broker.apply([changeRecord({ directories: [B] })]);
  expect(await move('/a')).toBe(Errors.NONE);
  expect(broker.replicas.futureLogOf(broker.partition)).toBeUndefined();
  await broker.world.advance(50);
  expect([copies(), broker.log.path, broker.reportedDirs]).toEqual([[], '/a/t-0', [B, A]]);
});

test.each([
  ['the topic is deleted', (broker: TwoDirs) => broker.publish(deleted(OLD))],
  ['the old directory fails', (broker: TwoDirs) => broker.fail('/a')],
])('the copy is deleted if %s', async (_, interrupt) => {
  const { broker, move, copies } = await setUp();
  await move();
  await interrupt(broker);
  await broker.world.advance(50);
  expect(copies()).toEqual([]);
});

test.each([
  [new StorageError('EIO'), '/a/t-0', A],
  [new CorruptLogError('no batch'), '/a/t-0', A],
  [new TooManyOpenFilesError('EMFILE'), '/b/t-0', B],
])('after %s, the replica is in %s and the controller knows it', async (error, path, directory) => {
  const { broker, move, confirm, copies } = await setUp();
  await move();
  jest.spyOn(broker.log, 'readBytes').mockImplementationOnce(() => {
    throw error;
  });
  await confirm();
  expect(broker.log.path).toBe('/a/t-0');
  await broker.world.advance(200);
  expect([broker.log.path, broker.reportedDirs.at(-1), copies()]).toEqual([path, directory, []]);
});

test('a bug in a move stops the node', async () => {
  const { broker, move } = await setUp();
  broker.log.readBytes = () => {
    throw new TypeError('a bug');
  };
  await expect(move()).rejects.toThrow('a bug');
});

test('the partition goes offline if the move fails after the old log was closed', async () => {
  const { broker, disk, move, confirm } = await setUp();
  await move();
  const rename = disk.rename.bind(disk);
  disk.rename = (from, to) => {
    if (from.endsWith('-future')) throw diskError('EIO', 'rename', from);
    rename(from, to);
  };
  const events = broker.recordEvents();
  await confirm();
  expect([broker.partition.isOffline, events.at(-1)]).toEqual([true, 'removed t-0']);
});

describe('after a restart', () => {
  test('a move starts again with a new copy', async () => {
    const { broker, records, move, confirm, copies } = await setUp();
    await move();
    await broker.restart();
    await broker.publish(records);
    await confirm();
    expect([broker.log.path, broker.log.endOffset, copies()]).toEqual(['/b/t-0', 3, []]);
  });

  test('the move of a deleted topic does not affect a new one with its name', async () => {
    const { broker, move, copies } = await setUp();
    await move();
    await broker.restart();
    await broker.publish([versionRecord(17)]);
    await broker.publish(created(NEW, A));
    expect([broker.log.path, copies()]).toEqual(['/a/t-0', []]);
  });

  test('the copy of an unreadable log stays, and no empty log takes its place', async () => {
    const { broker, disk, move, copies } = await setUp();
    await move();
    const list = disk.list.bind(disk);
    disk.list = (path) => {
      if (path === '/a') throw diskError('EIO', 'scandir', path);
      return list(path);
    };
    await broker.restart();
    await broker.publish([
      ...created(OLD, B),
      partitionRecord({ partitionId: 1, directories: [B] }),
      topicRecord(NEW, 'u'),
      partitionRecord({ topicId: NEW, directories: [B] }),
    ]);
    expect([...broker.replicas.all()].map(({ isOffline }) => isOffline)).toEqual([
      true,
      false,
      false,
    ]);
    expect(copies()).toHaveLength(1);
  });

  test.each([
    ['/a/t-0', A],
    ['/b/t-0', B],
  ])('with a log in both directories, the image selects %s', async (path, directory) => {
    const { broker, disk, move, confirm } = await setUp();
    await move();
    await confirm();
    // A power loss can undo the renaming of the old log.
    const old = namesIn(disk, '/a').find((name) => name.endsWith('-delete'));
    disk.rename(`/a/${old}`, '/a/t-0');
    await broker.restart();
    broker.apply(created(OLD, directory));
    expect([...broker.logs.all()].map((log) => log.path)).toEqual([path]);
  });
});

const cordon = (broker: TwoDirs) => {
  broker.dir('/b').isCordoned = true;
};
const addOfflineDir = (broker: TwoDirs) => {
  broker.logs.addDir('/c');
  return broker.fail('/c');
};
const downgrade = (broker: TwoDirs) => broker.apply([versionRecord(16)]);

test.each([
  ['an unknown directory', 'LOG_DIR_NOT_FOUND', '/c', () => undefined],
  ['a cordoned directory', 'INVALID_REPLICA_ASSIGNMENT', '/b', cordon],
  ['an offline directory', 'KAFKA_STORAGE_ERROR', '/b', (broker: TwoDirs) => broker.fail('/b')],
  [
    '/b without a log',
    'KAFKA_STORAGE_ERROR',
    '/b',
    (broker: TwoDirs) => broker.partition.goOffline(),
  ],
  ['/b while /c is offline', 'KAFKA_STORAGE_ERROR', '/b', addOfflineDir],
  ['/b at shutdown', 'KAFKA_STORAGE_ERROR', '/b', (broker: TwoDirs) => broker.replicas.close()],
  ['/b with an old metadata.version', 'UNSUPPORTED_VERSION', '/b', downgrade],
  ['/a with an old metadata.version', 'NONE', '/a', downgrade],
  ['/a while /b is offline', 'NONE', '/a', (broker: TwoDirs) => broker.fail('/b')],
] as const)('a move to %s gets %s and copies nothing', async (_, error, path, prepare) => {
  const { broker, move, future } = await setUp();
  await prepare(broker);
  expect([await move(path), future()]).toEqual([Errors[error], undefined]);
});

test('a move that an old metadata.version prevents logs a warning with the fix', async () => {
  const { broker, move } = await setUp();
  await downgrade(broker);
  await move('/b');
  expect(broker.machine.lines.filter(({ level }) => level === 'warn')).toMatchObject([
    {
      event: 'cannot move a replica to another log directory',
      fields: { partition: 0, fix: 'upgrade metadata.version to 3.7-IV2 or later' },
    },
  ]);
});

test('a replica that is not on this broker cannot move', async () => {
  const { broker } = await setUp();
  const { replicas } = broker;
  broker.apply([partitionRecord({ partitionId: 1, replicas: [2] })]);
  expect(replicas.moveToDir('t', 1, '/b')).toBe(Errors.REPLICA_NOT_AVAILABLE);
  expect(replicas.moveToDir('t', 2, '/b')).toBe(Errors.UNKNOWN_TOPIC_OR_PARTITION);
  expect(replicas.moveToDir('t'.repeat(214), 0, '/c')).toBe(Errors.INVALID_TOPIC_EXCEPTION);
  await broker.fail('/b');
  expect(replicas.moveToDir('t', 2, '/b')).toBe(Errors.KAFKA_STORAGE_ERROR);
});

test.each([
  ['usable', '/b/t-0', () => undefined],
  ['cordoned', '/a/t-0', cordon],
])(
  'if a directory that was requested in advance is %s, the first log is %s',
  async (_, path, prepare) => {
    const broker = await TwoDirs.start();
    broker.replicas.moveToDir('t', 0, '/b');
    prepare(broker);
    broker.apply(created(OLD, A));
    expect(broker.log.path).toBe(path);
    broker.apply([...deleted(OLD), ...created(NEW, A)]);
    expect(broker.log.path).toBe('/a/t-0');
  },
);
