/** Which directory has a log: the choice for a new one, moves, duplicates, and missing logs. */
import { InvariantError } from '../../src/base/invariant';
import { diskError } from '../../src/platform/disk/disk-error';
import { MemoryAccount } from '../../src/platform/disk/memory-account';
import { StorageError, TooManyOpenFilesError } from '../../src/storage/errors';
import type { Log } from '../../src/storage/log/log';
import type { LogDir } from '../../src/storage/log-dir/log-dir';
import type { LogManagerOptions } from '../../src/storage/log-manager';
import { COMPACTED, cleanerSettings } from './cleaner/support';
import { fill, Host, ORDERS, OTHER_ID } from './host';
import { bytesOf, DIRECTORY_ID, format, namesIn, offsetsOf, TOPIC_ID } from './support';

const EIO = diskError('EIO', 'write', '/');
const throwDiskError = (): never => {
  throw EIO;
};

async function start(options: Partial<LogManagerOptions> = {}) {
  const host = await new Host().format('/d', '/e');
  const logs = await host.openWith(['/d', '/e'], options);
  const [first, second] = logs.dirs as [LogDir, LogDir];
  const create = (topic: string, directoryId?: string): Log =>
    logs.create({ topic, partition: 0 }, TOPIC_ID, directoryId);
  /** The directories of `orders`, without the random part of their names. */
  const listOrders = (): string[] =>
    ['/d', '/e']
      .flatMap((dir) => namesIn(host.disk, dir).map((name) => `${dir}/${name}`))
      .filter((path) => path.includes('orders'))
      .map((path) => path.replace(/\.[0-9a-f]{32}-/, ' '));
  return { host, logs, first, second, create, listOrders };
}

describe('a new log', () => {
  test('goes to the directory with the fewest logs, where deleted ones do not count', async () => {
    const { logs, create } = await start();
    create('a');
    logs.delete(create('b'));
    expect([create('c').path, create('d').path]).toEqual(['/e/c-0', '/d/d-0']);
    expect(() => create('a')).toThrow(InvariantError);
  });

  test('goes to a cordoned directory only if all are cordoned', async () => {
    const { first, second, create } = await start();
    first.isCordoned = true;
    expect(create('a').path).toBe('/e/a-0');
    second.isCordoned = true;
    expect(create('b').path).toBe('/d/b-0');
  });

  test('never goes to a directory that is only for metadata', async () => {
    const { host, logs, second, create } = await start({ metadataOnlyDir: '/d' });
    expect(create('a').path).toBe('/e/a-0');
    second.fail('a test', EIO);
    expect(() => create('b')).toThrow(StorageError);
    await host.close(logs);
    host.disk.removeDir('/e');
    await expect(host.openWith(['/d', '/e'], { metadataOnlyDir: '/d' })).rejects.toThrow('ENOENT');
  });

  test('goes to the next directory if the first one fails, and leaves nothing there', async () => {
    const { host, create, listOrders } = await start();
    jest.spyOn(host.disk, 'open').mockImplementationOnce(throwDiskError);
    create('orders');
    expect(listOrders()).toEqual(['/e/orders-0']);
  });

  test('fails after EMFILE, or if the requested or last directory is full', async () => {
    const { host, second, create } = await start();
    host.disk.openLimit = 1;
    expect(() => create('a')).toThrow(TooManyOpenFilesError);
    host.disk.openLimit = 10;
    host.disk.writableBytes = 0;
    expect(() => create('a', DIRECTORY_ID)).toThrow('ENOSPC');
    expect(second.isOffline).toBe(false);
    expect(() => create('a')).toThrow('ENOSPC');
  });

  test('gets a suffix only while its name is taken on a case-insensitive disk', async () => {
    const { host, logs, create } = await start();
    const createAll = (topics: string[], directoryId: string) =>
      topics.map((topic) => create(topic, directoryId).path);
    expect(createAll(['x', 'X'], OTHER_ID)).toEqual(['/e/x-0', '/e/X-0']);
    host.disk.open('/d/META.PROPERTIES', 'create').close();
    logs.delete(create('Ab', DIRECTORY_ID));
    expect(createAll(['AB', 'ab', 'aB', '__CLUSTER_metadata'], DIRECTORY_ID)).toEqual([
      '/d/AB-0',
      '/d/ab-0+1',
      '/d/aB-0+2',
      '/d/__CLUSTER_metadata-0+1',
    ]);
    const createLong = (letter: string) =>
      logs.create({ topic: letter.repeat(249), partition: 1000 }, TOPIC_ID, DIRECTORY_ID);
    createLong('a');
    expect(() => createLong('A')).toThrow(StorageError);
  });
});

describe('a move to another directory', () => {
  /** The copy in `/d` has all three records of the log in `/e`. */
  async function startMove() {
    const started = await start();
    const log = started.create('orders', OTHER_ID);
    fill(log, 3);
    const future = started.logs.createFuture(log, started.first) as Log;
    future.appendAsFollower(bytesOf(log.read(0, { maxBytes: 1000 })));
    return { ...started, log, future };
  }

  test('replaces the log with a copy that has the same offsets', async () => {
    const { host, logs, log, future, listOrders } = await startMove();
    expect([logs.count, listOrders()]).toEqual([1, ['/d/orders-0 future', '/e/orders-0']]);
    log.setHighWatermark(2);
    log.increaseStartOffset(1);
    const moved = logs.replaceWithFuture(log, future);
    logs.deleteFuture(log);
    expect(logs.get('orders', 0)).toBe(moved);
    expect([offsetsOf(moved), moved.highWatermark, moved.topicId]).toEqual([[1, 2], 2, TOPIC_ID]);
    expect([log.isClosed, future.isClosed, moved.flushedEndOffset]).toEqual([true, true, 0]);
    await host.world.advance(59_000);
    expect([moved.flushedEndOffset, listOrders()]).toEqual([
      3,
      ['/d/orders-0', '/e/orders-0 delete'],
    ]);
  });

  test('is not flushed, and keeps the old files, until the old name is gone for good', async () => {
    const { host, logs, log, future, listOrders } = await startMove();
    const held: (() => void)[] = [];
    host.disk.syncDir = async (path) => {
      if (path === '/e') await new Promise<void>((resolve) => held.push(resolve));
    };
    const moved = logs.replaceWithFuture(log, future);
    await host.world.advance(61_000);
    expect([moved.flushedEndOffset, listOrders().length]).toEqual([0, 2]);
    for (const release of held) release();
    await host.world.advance(61_000);
    expect([moved.flushedEndOffset, listOrders()]).toEqual([3, ['/d/orders-0']]);
  });

  test('postpones compaction, which then writes the checkpoint of the right directory', async () => {
    const host = await new Host().format('/d', '/e');
    host.settings = COMPACTED;
    const cleaner = { offload: host.machine.offload, settings: cleanerSettings() };
    const logs = await host.openWith(['/d', '/e'], { cleaner });
    const log = logs.create(ORDERS, TOPIC_ID, OTHER_ID);
    fill(log, 3);
    log.setHighWatermark(3);
    log.roll();
    logs.startRetention();
    logs.createFuture(log, logs.dirs[0] as LogDir);
    await host.world.outcome(logs.compactNow());
    expect(offsetsOf(log)).toEqual([0, 1, 2]);
    logs.deleteFuture(log);
    await host.world.outcome(logs.compactNow());
    expect(offsetsOf(log)).toEqual([2]);
    expect(host.text('/e/cleaner-offset-checkpoint')).toContain('orders 0');
  });

  test('can be cancelled', async () => {
    const { logs, log, future, listOrders } = await startMove();
    logs.deleteFuture(log);
    expect([log.isClosed, future.isClosed, listOrders()]).toEqual([false, true, ['/e/orders-0']]);
  });

  test('neither ends nor begins if the destination is gone', async () => {
    const { host, logs, log, future, first } = await startMove();
    host.disk.remove('/d/meta.properties');
    expect(() => logs.replaceWithFuture(log, future)).toThrow(StorageError);
    expect(() => logs.createFuture(log, first)).toThrow(StorageError);
    expect(offsetsOf(log)).toEqual([0, 1, 2]);
  });

  test('is refused if the name of the copy would be too long', async () => {
    const { logs, second, create } = await start();
    expect(logs.createFuture(create('x'.repeat(249)), second)).toBeUndefined();
  });

  test('leaves the original in use after a restart, and the copy can be discarded', async () => {
    const { host, logs, future, listOrders } = await startMove();
    await host.close(logs);
    expect(host.disk.openHandles).toBe(0);
    const again = await host.open('/d', '/e');
    expect([...again.all()].map(({ path }) => path)).toEqual(['/e/orders-0']);
    expect(again.interruptedMoves).toMatchObject([{ ...ORDERS, path: future.path }]);
    for (const move of [...again.interruptedMoves]) again.discardInterruptedMove(move);
    expect([again.interruptedMoves, listOrders()]).toEqual([[], ['/e/orders-0']]);
  });

  test('that failed between its two renames is completed by the next startup', async () => {
    const { host, logs, log, future, first, listOrders } = await startMove();
    const rename = host.disk.rename.bind(host.disk);
    jest
      .spyOn(host.disk, 'rename')
      .mockImplementationOnce(rename)
      .mockImplementationOnce(throwDiskError);
    expect(() => logs.replaceWithFuture(log, future)).toThrow('EIO');
    logs.deleteFuture(log);
    expect([first.isOffline, listOrders()]).toEqual([
      true,
      ['/d/orders-0 future', '/e/orders-0 delete'],
    ]);
    await host.close(logs);
    const again = await host.open('/d', '/e');
    expect(again.get('orders', 0)).toMatchObject({ path: '/d/orders-0', endOffset: 3 });
    await host.world.advance(61_000);
    expect([again.hasUnreadDir, listOrders()]).toEqual([false, ['/d/orders-0']]);
  });

  test('is not completed while the original may be in an offline directory', async () => {
    const { host, logs } = await startMove();
    await host.close(logs);
    host.disk.remove('/e/meta.properties');
    const again = await host.open('/d', '/e');
    await host.world.settle();
    expect([again.count, again.hasUnreadDir, host.offline]).toEqual([0, true, ['/e']]);
  });

  test('does not count the copy as flushed after a clean shutdown', async () => {
    const { host, logs, future } = await startMove();
    future.writeIndexes();
    await host.close(logs);
    host.disk.removeDir('/e/orders-0');
    const adopted = (await host.open('/d', '/e')).get('orders', 0);
    expect([adopted?.endOffset, adopted?.flushedEndOffset]).toEqual([3, 0]);
  });
});

test('of several logs of a partition, one in an online directory is used', async () => {
  const host = await new Host().format('/d', '/e');
  await format(host.disk, '/f', 'f'.repeat(22));
  for (const dir of ['/d', '/e', '/f']) {
    const alone = await host.open(dir);
    for (const topic of ['a', 'orders']) {
      alone.create({ topic, partition: 0 }, dir === '/e' ? OTHER_ID : TOPIC_ID);
    }
    await host.close(alone);
  }
  const logs = await host.open('/d', '/e', '/f');
  expect(logs.logsOf(ORDERS, TOPIC_ID).map(({ dir }) => dir.path)).toEqual(['/d', '/f']);
  expect(logs.logsOf({ topic: 'b', partition: 0 }, undefined)).toEqual([]);
  logs.dirs[1]?.fail('a test', EIO);
  logs.moveToStray(logs.get('orders', 0) as Log);
  expect([logs.get('a', 0)?.path, logs.get('orders', 0)?.path]).toEqual(['/d/a-0', '/f/orders-0']);
  logs.dirs[0]?.fail('a test', EIO);
  expect([logs.get('a', 0)?.path, logs.count]).toEqual(['/f/a-0', 5]);
});

test('a stray log is never taken for a copy, and outlasts file.delete.delay.ms', async () => {
  const { host, logs, create, listOrders } = await start();
  logs.moveToStray(create('orders'));
  await host.close(logs);
  const again = await host.open('/d', '/e');
  await host.world.advance(61_000);
  expect([again.interruptedMoves, listOrders()]).toEqual([[], ['/d/orders-0 stray']]);
});

test('a log in memory has limited segments, and is deleted if it is stray', async () => {
  const { host, logs, create, listOrders } = await start();
  const memory = new MemoryAccount({ warn: jest.fn() });
  Object.assign(host.disk, { memory });
  const log = create('orders');
  const limits = [10, 2 ** 50].map((segmentBytes) =>
    log.segments.active.rollBytes({ ...log.settings, segmentBytes }),
  );
  expect(limits).toEqual([10, memory.maxSegmentBytes]);
  logs.moveToStray(log);
  await host.world.settle();
  expect(listOrders()).toEqual([]);
});

test.each([
  [0, false, [], 0],
  [1, false, ['/d/orders-0'], 1],
  [1, true, ['/d/orders-0'], 0],
])(
  'a log with %i records and no topic id (clean shutdown: %s) leaves %j',
  async (count, isClean, paths, openCount) => {
    const { host, logs, create, listOrders } = await start();
    fill(create('orders'), count);
    await host.world.outcome(isClean ? logs.close(1) : logs.closeWithoutFlush());
    host.disk.remove('/d/orders-0/partition.metadata');
    const again = await host.open('/d', '/e');
    expect([listOrders(), again.count, host.disk.openHandles]).toEqual([
      paths,
      openCount,
      openCount,
    ]);
    expect(again.hasUnreadDir).toBe(isClean);
  },
);

describe('a deleted log', () => {
  test('keeps its files until the checkpoints are durable without it', async () => {
    const { host, logs, create, listOrders } = await start();
    const log = create('orders');
    await host.world.advance(6000);
    host.disk.isSyncHeld = true;
    logs.delete(log);
    await host.world.advance(61_000);
    expect(listOrders()).toEqual(['/d/orders-0 delete']);
    host.disk.isSyncHeld = false;
    host.disk.releaseSyncs();
    await host.world.advance(61_000);
    expect(listOrders()).toEqual([]);
  });

  test('takes its directory offline if it cannot be renamed, or if the disk is gone', async () => {
    const { host, logs, first, second, create } = await start();
    const [inFirst, inSecond] = [create('a'), create('b')];
    jest.spyOn(host.disk, 'rename').mockImplementationOnce(throwDiskError);
    expect(() => logs.delete(inFirst)).toThrow(StorageError);
    host.disk.removeDir('/e');
    expect(() => logs.delete(inSecond)).toThrow(StorageError);
    expect([first.isOffline, second.isOffline]).toEqual([true, true]);
  });
});

describe('a missing log', () => {
  /** The checkpoints of `/e` have the records of the log, but its directory has another name. */
  async function restartWithout(newName: string, isClean = true) {
    const { host, logs, create } = await start();
    const log = create('orders', OTHER_ID);
    fill(log, 3);
    log.setHighWatermark(3);
    await host.close(logs);
    host.disk.rename(log.path, newName);
    if (!isClean) host.disk.remove('/e/.kafka_cleanshutdown');
    return { host, logs: await host.open('/d', '/e') };
  }

  test.each([
    ['/elsewhere', false, '/e'],
    ['/e/orders-0.1-delete', true, '/e'],
    ['/e/orders-0.1-delete', false, undefined],
    ['/d/orders-0', true, undefined],
  ])('that is now %s (clean shutdown: %s) is missed in %s', async (newName, isClean, expected) => {
    const { host, logs } = await restartWithout(newName, isClean);
    expect(logs.dirOfMissingLog(ORDERS, undefined)?.path).toBe(expected);
    expect(logs.dirOfMissingLog({ topic: 'b', partition: 0 }, OTHER_ID)).toBeUndefined();
    const hasLine = host.text('/e/replication-offset-checkpoint').includes('orders');
    expect(hasLine).toBe(expected !== undefined);
  });

  test('voids the clean shutdown, and leaves the checkpoints when it is recreated', async () => {
    const { host, logs } = await restartWithout('/elsewhere');
    expect(logs.previousBrokerEpoch).toBeUndefined();
    host.disk.synced.length = 0;
    logs.create(ORDERS, TOPIC_ID, DIRECTORY_ID);
    await host.world.settle();
    expect(host.text('/e/replication-offset-checkpoint')).toBe('0\n0\n');
    expect(host.disk.synced).toContain('/e/replication-offset-checkpoint');
  });

  test('is assumed in a blank directory at every startup, until that is cleared', async () => {
    const { host, logs, create } = await start();
    create('a');
    await host.world.outcome(logs.closeWithoutFlush());
    const again = await host.open('/d', '/e');
    const dirs = [DIRECTORY_ID, OTHER_ID].map((id) => again.dirOfMissingLog(ORDERS, id)?.path);
    expect(dirs).toEqual([undefined, '/e']);
    again.clearMissingLogs();
    await host.world.outcome(again.closeWithoutFlush());
    expect((await host.open('/d', '/e')).dirOfMissingLog(ORDERS, OTHER_ID)).toBeUndefined();
  });
});

test('a directory that is added later takes its place in log.dirs, and is marked as used', async () => {
  const host = await new Host().format('/d', '/e');
  const logs = host.logs(['/d', '/e']);
  logs.lock(['/d']);
  await host.world.outcome(logs.open());
  logs.addDir('/d');
  await host.world.settle();
  expect(logs.dirs.map(({ path }) => path)).toEqual(['/d', '/e']);
  expect(host.text('/d/recovery-point-offset-checkpoint')).toBe('0\n0\n');
});
