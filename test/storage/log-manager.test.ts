/** All logs of a broker: opening, creating, deleting, checkpoints, failed directories, shutdown. */

import { DirLockedError } from '../../src/base/dir-locked-error';
import { diskError } from '../../src/platform/disk/disk-error';
import type { Disk } from '../../src/platform/platform';
import { StorageError } from '../../src/storage/errors';
import type { Log } from '../../src/storage/log/log';
import type { LogManager } from '../../src/storage/log-manager';
import { fill, Host, ORDERS, OTHER_ID } from './host';
import { DIRECTORY_ID, format, namesIn, offsetsOf, range, TOPIC_ID, withDefaults } from './support';

test('logs are opened without recovery after a clean shutdown', async () => {
  const host = await new Host().format('/d');
  const logs = await host.open('/d');
  const log = logs.create(ORDERS, TOPIC_ID);
  fill(log, 30);
  log.setHighWatermark(28);
  await host.close(logs, 17);
  expect(namesIn(host.disk, '/d')).toEqual(
    [
      '.kafka_cleanshutdown',
      '.lock',
      'log-start-offset-checkpoint',
      'meta.properties',
      'orders-0',
      'recovery-point-offset-checkpoint',
      'replication-offset-checkpoint',
    ].filter((name) => name !== 'log-start-offset-checkpoint'),
  );
  expect(host.text('/d/recovery-point-offset-checkpoint')).toBe('0\n1\norders 0 30\n');

  const scanned: number[] = [];
  const again = host.logs(['/d']);
  again.lock();
  await host.world.outcome(again.open(({ bytesScanned }) => scanned.push(bytesScanned)));
  expect(scanned).toEqual([0]);
  expect(again.previousBrokerEpoch).toBe(17);
  expect(namesIn(host.disk, '/d')).not.toContain('.kafka_cleanshutdown');
  const found = again.get('orders', 0);
  expect([found?.endOffset, found?.highWatermark, found?.topicId]).toEqual([30, 28, TOPIC_ID]);
});

describe('a directory with many logs', () => {
  async function written(syncFileSystem: () => Promise<boolean>) {
    const host = await new Host().format('/d');
    Object.assign(host.disk, { syncFileSystem });
    const logs = await host.open('/d');
    logs.clearMissingLogs();
    await host.world.settle();
    for (const partition of range(0, 130))
      fill(logs.create({ topic: 't', partition }, TOPIC_ID), 1);
    const syncsOfLogs = () => host.disk.synced.splice(0).filter((path) => path.startsWith('/d/t-'));
    return { host, logs, syncsOfLogs };
  }

  test('is synced once at shutdown, after its logs and before its checkpoints are written', async () => {
    const seen: unknown[] = [];
    const { host, logs, syncsOfLogs } = await written(async () => {
      seen.push(host.text('/d/t-129/leader-epoch-checkpoint'));
      seen.push(host.text('/d/recovery-point-offset-checkpoint'));
      return true;
    });
    await host.close(logs);
    expect(seen).toEqual(['0\n1\n0 0\n', '0\n0\n']);
    expect(syncsOfLogs()).toEqual([]);
    expect(host.text('/d/recovery-point-offset-checkpoint')).toContain('t 129 1\n');
    expect(host.disk.exists('/d/.kafka_cleanshutdown')).toBe(true);
  });

  test('syncs each changed log if the file system cannot be synced', async () => {
    const { host, logs, syncsOfLogs } = await written(async () => false);
    host.disk.openLimit = 64;
    await host.close(logs);
    expect(syncsOfLogs().filter((path) => /(\.log|checkpoint)$/.test(path))).toHaveLength(260);
    const again = await host.open('/d');
    for (const log of again.all()) log.startEpoch(1);
    await host.close(again);
    expect(syncsOfLogs()).toEqual([]);
  });
});

test('repeated crashes do not make recovery longer', async () => {
  const host = await new Host().format('/d');
  let logs = await host.open('/d');
  fill(logs.create(ORDERS, TOPIC_ID), 100);
  const scanned: number[] = [];
  for (const crash of range(0, 3)) {
    await host.world.advance(61_000);
    await host.world.outcome(logs.closeWithoutFlush());
    logs = host.logs(['/d']);
    logs.lock();
    await host.world.outcome(
      logs.open(({ bytesScanned }) => {
        scanned[crash] = bytesScanned;
      }),
    );
  }
  expect(Math.max(...scanned)).toBeLessThanOrEqual(2 * host.settings.segmentBytes);
});

test('only one log manager can lock a directory', async () => {
  const host = await new Host().format('/d');
  const logs = await host.open('/d');
  expect(() => host.logs(['/d']).lock()).toThrow(DirLockedError);
  await host.close(logs);
  const again = host.logs(['/d']);
  again.lock();
  again.unlock();
  host.logs(['/d']).lock();
});

test('the broker warns and starts if the system cannot lock directories', async () => {
  const host = await new Host().format('/d');
  host.disk.lock = () => ({ isEnforced: false, unlock: () => undefined });
  await host.close(await host.open('/d'));
  expect(host.machine.lines.filter(({ level }) => level === 'warn')).toMatchObject([
    { event: expect.stringMatching(/cannot be locked on this system/), fields: { path: '/d' } },
  ]);
});

test('an unformatted directory is offline', async () => {
  const host = await new Host().format('/d');
  host.disk.makeDir('/e');
  const logs = await host.open('/d', '/e');
  const failures = logs.dirs.map(({ failure }) => failure?.message);
  expect(failures).toEqual([undefined, expect.stringContaining('/e is not formatted')]);
});

test('a shutdown does not count as clean if the directory of a log has disappeared since', async () => {
  const host = await new Host().format('/d');
  const logs = await host.open('/d');
  fill(logs.create(ORDERS, TOPIC_ID), 3);
  await host.close(logs, 17);
  host.disk.removeDir('/d/orders-0');
  expect((await host.open('/d')).previousBrokerEpoch).toBeUndefined();
});

test('a shutdown does not count as clean if a directory is empty now, because it lost records', async () => {
  const host = await new Host().format('/d', '/e');
  await host.close(await host.open('/d', '/e'), 17);
  const logs = host.logs(['/d', '/e']);
  logs.lock(['/e']);
  await host.world.outcome(logs.open());
  expect(logs.previousBrokerEpoch).toBeUndefined();
});

test('if one directory is in use, no other stays locked', async () => {
  const host = await new Host().format('/d', '/e');
  await host.open('/e');
  expect(() => host.logs(['/d', '/e']).lock()).toThrow(DirLockedError);
  host.logs(['/d']).lock();
});

test('after a crash unflushed segments are recovered and progress is reported', async () => {
  const host = await new Host().format('/d');
  const logs = await host.open('/d');
  fill(logs.create(ORDERS, TOPIC_ID), 30);
  const progress: number[] = [];
  logs.unlock();
  const again = host.logs(['/d']);
  again.lock();
  await host.world.outcome(
    again.open(({ logsOpened, logsTotal, bytesScanned }) => {
      progress.push(logsOpened, logsTotal, bytesScanned);
    }),
  );
  expect(progress.slice(0, 2)).toEqual([0, 1]);
  expect(progress.slice(-3, -1)).toEqual([1, 1]);
  expect(progress.at(-1)).toBe(again.get('orders', 0)?.sizeInBytes);
  expect(again.previousBrokerEpoch).toBeUndefined();
  expect(offsetsOf(again.get('orders', 0) as Log)).toEqual(range(0, 30));
});

describe('several directories', () => {
  test('get an equal number of new logs unless one directory is requested', async () => {
    const host = await new Host().format('/d', '/e');
    const logs = await host.open('/d', '/e');
    const made = range(0, 4).map((partition) => logs.create({ topic: 'a', partition }, TOPIC_ID));
    expect(made.map(({ dir }) => dir.path)).toEqual(['/d', '/e', '/d', '/e']);
    const named = range(0, 3).map((partition) =>
      logs.create({ topic: 'b', partition }, TOPIC_ID, OTHER_ID),
    );
    expect(new Set(named.map(({ dir }) => dir.path))).toEqual(new Set(['/e']));
  });

  test('fail independently, and the next startup recovers the logs of a failed one', async () => {
    const host = await new Host().format('/d', '/e');
    const logs = await host.open('/d', '/e');
    const [failing, sound] = range(0, 2).map((partition) =>
      logs.create({ topic: 'a', partition }, TOPIC_ID),
    ) as [Log, Log];
    fill(failing, 3);
    host.disk.writableBytes = 10;
    expect(() => fill(failing, 1)).toThrow(StorageError);
    host.disk.writableBytes = Number.POSITIVE_INFINITY;
    await host.world.settle();
    expect(host.offline).toEqual(['/d']);
    fill(sound, 2);
    expect([...logs.all()]).toEqual([sound]);
    expect(() => logs.get('a', 0)?.read(0, { maxBytes: 10 })).toThrow(StorageError);
    expect(logs.create({ topic: 'b', partition: 0 }, TOPIC_ID).dir.path).toBe('/e');
    await host.close(logs);
    expect(namesIn(host.disk, '/d')).not.toContain('.kafka_cleanshutdown');
    const again = await host.open('/d', '/e');
    expect([again.get('a', 0)?.endOffset, again.get('a', 1)?.endOffset]).toEqual([3, 2]);
  });

  test('with the same partition and topic id keep both logs, until one is marked as stray', async () => {
    const host = await new Host().format('/d', '/e');
    const logs = await host.open('/d', '/e');
    logs.create(ORDERS, TOPIC_ID, DIRECTORY_ID);
    await host.close(logs);
    host.disk.makeDir('/e/orders-0');
    host.disk.open('/e/orders-0/00000000000000000000.log', 'create').close();
    await host.disk.replace(
      '/e/orders-0/partition.metadata',
      Buffer.from(`version: 0\ntopic_id: ${TOPIC_ID}\n`),
    );
    const again = await host.open('/d', '/e');
    const first = again.get('orders', 0) as Log;
    expect(again.logsOf(ORDERS, TOPIC_ID).map(({ path }) => path)).toEqual([
      '/d/orders-0',
      '/e/orders-0',
    ]);
    again.moveToStray(first);
    expect(again.get('orders', 0)?.path).toBe('/e/orders-0');
  });

  describe('with the same partition of two topics with the same name', () => {
    const GONE_ID = 'bbbbbbbbbbbbbbbbbbbbbb';
    /** `/d` was missing while the topic was deleted and created again in `/e`. */
    async function returned(host: Host): Promise<LogManager> {
      await host.format('/d', '/e');
      const [before, meanwhile] = [await host.open('/d'), await host.open('/e')];
      const old = before.create(ORDERS, GONE_ID);
      fill(old, 3);
      old.setHighWatermark(3);
      fill(meanwhile.create(ORDERS, TOPIC_ID), 2);
      await host.close(before);
      await host.close(meanwhile);
      return host.open('/d', '/e');
    }
    const endsOf = (logs: LogManager): number[] =>
      [...logs.all()].map(({ endOffset }) => endOffset);

    test.each([GONE_ID, TOPIC_ID])(
      'both have their logs opened, until one log is moved to stray',
      async (right) => {
        const host = new Host();
        const logs = await returned(host);
        expect([logs.count, endsOf(logs)]).toEqual([2, [3, 2]]);
        const wrong = [...logs.all()].find(({ topicId }) => topicId !== right) as Log;
        logs.moveToStray(wrong);
        const kept = logs.get('orders', 0);
        expect([kept?.topicId, kept?.endOffset]).toEqual([right, right === GONE_ID ? 3 : 2]);
        expect(namesIn(host.disk, wrong.dir.path).join()).toMatch(/orders-0\.[0-9a-f]{32}-stray/);
        await host.close(logs);
        const again = await host.open('/d', '/e');
        expect([...again.all()].map(({ topicId }) => topicId)).toEqual([right]);
      },
    );

    test('both have their logs opened again after a restart', async () => {
      const host = new Host();
      await host.close(await returned(host));
      const logs = await host.open('/d', '/e');
      expect(endsOf(logs)).toEqual([3, 2]);
      expect([...logs.all()].map(({ highWatermark }) => highWatermark)).toEqual([3, 0]);
    });

    test('replace each other when one of them fails', async () => {
      const host = new Host();
      const logs = await returned(host);
      const first = logs.get('orders', 0) as Log;
      first.dir.fail('a test', new Error('broken'));
      const other = logs.get('orders', 0) as Log;
      expect([first.dir.path, other.dir.path]).toEqual(['/d', '/e']);
      expect([...logs.all()]).toEqual([other]);
      logs.moveToStray(other);
      expect(logs.get('orders', 0)).toBe(first);
      expect(() => logs.moveToStray(first)).toThrow(StorageError);
      expect(logs.get('orders', 0)).toBeUndefined();
    });

    test('do not change roles when the second one fails, too', async () => {
      const host = new Host();
      const logs = await returned(host);
      (logs.get('orders', 0) as Log).dir.fail('a test', new Error('broken'));
      const second = logs.get('orders', 0) as Log;
      second.dir.fail('a test', new Error('broken'));
      expect(logs.get('orders', 0)).toBe(second);
    });
  });

  test('have no open files after they failed', async () => {
    const host = await new Host().format('/d', '/e');
    const logs = await host.open('/d', '/e');
    logs.create({ topic: 'sound', partition: 0 }, TOPIC_ID, OTHER_ID);
    const { openHandles } = host.disk;
    const failing = range(0, 3).map((partition) =>
      logs.create({ topic: 'failing', partition }, TOPIC_ID, DIRECTORY_ID),
    );
    for (const log of failing) fill(log, 30);
    expect(host.disk.openHandles).toBeGreaterThan(openHandles);
    failing[0]?.dir.fail('a test', new Error('broken'));
    await host.world.settle();
    expect(host.disk.openHandles).toBe(openHandles);
  });

  test('have a previous broker epoch only if all of them have the same', async () => {
    const host = await new Host().format('/d', '/e');
    await host.close(await host.open('/d', '/e'), 5);
    const both = await host.open('/d', '/e');
    expect(both.previousBrokerEpoch).toBe(5);
    await host.close(both, 6);
    host.disk.remove('/e/.kafka_cleanshutdown');
    expect((await host.open('/d', '/e')).previousBrokerEpoch).toBeUndefined();
  });
});

describe('a log directory that is removed while the broker is running', () => {
  const REMOVALS: Readonly<Record<string, (disk: Disk) => unknown>> = {
    completely: (disk) => disk.removeDir('/d'),
    'and creates again, empty': (disk) => {
      disk.removeDir('/d');
      disk.makeDir('/d');
    },
    'and another broker formats': (disk) => {
      disk.removeDir('/d');
      disk.makeDir('/d/orders-0');
      return format(disk, '/d', 'cccccccccccccccccccccc');
    },
  };
  /** All paths in `/d`, with file sizes. */
  const contentsOf = (disk: Disk, path = '/d'): string[] =>
    disk.exists(path)
      ? disk
          .list(path)
          .flatMap(({ name, isDir }) =>
            isDir
              ? [`${path}/${name}/`, ...contentsOf(disk, `${path}/${name}`)]
              : [`${path}/${name} ${disk.readFile(`${path}/${name}`).length}`],
          )
      : [];

  describe.each(Object.entries(REMOVALS))('%s', (_, remove) => {
    test('is not changed by a shutdown', async () => {
      const host = await new Host().format('/d', '/e');
      const logs = await host.open('/d', '/e');
      fill(logs.create(ORDERS, TOPIC_ID, DIRECTORY_ID), 30);
      await remove(host.disk);
      const contents = contentsOf(host.disk);
      await host.close(logs);
      expect(contentsOf(host.disk)).toEqual(contents);
      expect(host.disk.exists('/e/.kafka_cleanshutdown')).toBe(true);
    });

    test('is not changed by checkpoints and goes offline', async () => {
      const host = await new Host().format('/d', '/e');
      const logs = await host.open('/d', '/e');
      fill(logs.create(ORDERS, TOPIC_ID, DIRECTORY_ID), 30);
      await remove(host.disk);
      const contents = contentsOf(host.disk);
      await host.world.advance(6_000);
      expect(contentsOf(host.disk)).toEqual(contents);
      expect(host.offline).toEqual(['/d']);
    });

    test('is not chosen for a new log', async () => {
      const host = await new Host().format('/d', '/e');
      const logs = await host.open('/d', '/e');
      logs.create({ topic: 'other', partition: 0 }, TOPIC_ID, OTHER_ID);
      await remove(host.disk);
      expect(logs.create(ORDERS, TOPIC_ID).dir.path).toBe('/e');
      await host.world.settle();
      expect(host.offline).toEqual(['/d']);
    });
  });

  test.each(Object.entries(REMOVALS))(
    '(%s) goes offline when a log is created in it',
    async (_, remove) => {
      const host = await new Host().format('/d', '/e');
      const logs = await host.open('/d', '/e');
      await remove(host.disk);
      const contents = contentsOf(host.disk);
      expect(() => logs.create(ORDERS, TOPIC_ID, DIRECTORY_ID)).toThrow(StorageError);
      await host.world.settle();
      expect(host.offline).toEqual(['/d']);
      expect(contentsOf(host.disk)).toEqual(contents);
      // From now on new logs are created in the other directory.
      expect(logs.create(ORDERS, TOPIC_ID, DIRECTORY_ID).dir.path).toBe('/e');
    },
  );

  test('is not created again by new logs if it was the only one', async () => {
    const host = await new Host().format('/d');
    const logs = await host.open('/d');
    host.disk.removeDir('/d');
    for (const partition of [0, 1]) {
      expect(() => logs.create({ topic: 't', partition }, TOPIC_ID)).toThrow(StorageError);
    }
    await host.world.settle();
    expect(host.offline).toEqual(['/d']);
    expect(host.disk.exists('/d')).toBe(false);
  });
});

describe('a log whose partition.metadata is missing or corrupt', () => {
  const METADATA = '/d/orders-0/partition.metadata';
  const DAMAGE: Readonly<Record<string, (disk: Disk) => unknown>> = {
    missing: (disk) => disk.remove(METADATA),
    empty: (disk) => disk.replace(METADATA, Buffer.alloc(0)),
    cut: (disk) => disk.replace(METADATA, Buffer.from('version: 0\ntopic_id: ')),
    foreign: (disk) => disk.replace(METADATA, Buffer.from('version: 7\n')),
  };

  describe.each(Object.entries(DAMAGE))('(%s)', (_how, damage) => {
    test('prevents startup after a clean shutdown and stays unchanged', async () => {
      const host = await new Host().format('/d');
      const logs = await host.open('/d');
      fill(logs.create(ORDERS, TOPIC_ID), 3);
      await host.close(logs);
      await damage(host.disk);
      const names = namesIn(host.disk, '/d/orders-0');
      const again = host.logs(['/d']);
      again.lock();
      const failure = await host.world.outcome(again.open()).catch((error: unknown) => error);
      expect(failure).toBeInstanceOf(StorageError);
      expect(String(failure)).toMatch(/\/d\/orders-0\/partition.metadata is missing or corrupt/);
      await host.close(again);
      expect(namesIn(host.disk, '/d/orders-0')).toEqual(names);
    });

    test('prevents startup after a crash if the log was flushed', async () => {
      const host = await new Host().format('/d');
      const logs = await host.open('/d');
      const log = logs.create(ORDERS, TOPIC_ID);
      fill(log, 3);
      await host.world.outcome(log.flush());
      await host.world.advance(61_000);
      await host.world.outcome(logs.closeWithoutFlush());
      await damage(host.disk);
      const again = host.logs(['/d']);
      again.lock();
      await expect(host.world.outcome(again.open())).rejects.toThrow('is missing or corrupt');
    });

    test('is opened after a crash if the log was never flushed', async () => {
      const host = await new Host().format('/d');
      const logs = await host.open('/d');
      fill(logs.create(ORDERS, TOPIC_ID), 3);
      await host.world.outcome(logs.closeWithoutFlush());
      await damage(host.disk);
      const again = await host.open('/d');
      expect(again.get('orders', 0)?.topicId).toBeUndefined();
    });
  });
});

describe('a deleted log', () => {
  test('does not affect the others if its directory was already removed', async () => {
    const host = await new Host().format('/d');
    const logs = await host.open('/d');
    const [removed, other] = [0, 1].map((partition) =>
      logs.create({ topic: 'orders', partition }, TOPIC_ID),
    ) as [Log, Log];
    host.disk.removeDir(removed.path);
    logs.delete(removed);
    await host.world.advance(61_000);
    expect(host.offline).toEqual([]);
    fill(other, 1);
    expect([...logs.all()]).toEqual([other]);
  });

  test('cannot be used at once, and its files are deleted after file.delete.delay.ms', async () => {
    const host = await new Host().format('/d');
    const logs = await host.open('/d');
    const log = logs.create(ORDERS, TOPIC_ID);
    fill(log, 5);
    const read = log.read(0, { maxBytes: 1000 });
    logs.delete(log);
    expect(logs.get('orders', 0)).toBeUndefined();
    expect(() => log.read(0, { maxBytes: 10 })).toThrow(StorageError);
    expect(
      namesIn(host.disk, '/d').some((name) => /^orders-0\.[0-9a-f]{32}-delete$/.test(name)),
    ).toBe(true);
    await host.world.advance(61_000);
    expect(namesIn(host.disk, '/d').join()).not.toContain('orders');
    const into = Buffer.alloc(20);
    expect(read?.slice?.file.read(into, 0, 20, 0)).toBe(20);
    read?.slice?.release();
    expect(host.disk.openHandles).toBe(0);
  });

  test('leaves no checkpoint entries that a new log with its name would get', async () => {
    const host = await new Host().format('/d');
    const logs = await host.open('/d');
    const log = logs.create(ORDERS, TOPIC_ID);
    fill(log, 50);
    log.setHighWatermark(50);
    log.increaseStartOffset(45);
    await host.world.advance(61_000);
    expect(host.text('/d/log-start-offset-checkpoint')).toBe('0\n1\norders 0 45\n');
    logs.delete(log);
    fill(logs.create(ORDERS, OTHER_ID), 3);
    // Crash before anything asynchronous has happened.
    logs.unlock();
    const again = await host.open('/d');
    expect(offsetsOf(again.get('orders', 0) as Log)).toEqual([0, 1, 2]);
  });

  test('is removed by the next startup if the broker crashed before that', async () => {
    const host = await new Host().format('/d');
    const logs = await host.open('/d');
    logs.delete(logs.create(ORDERS, TOPIC_ID));
    logs.unlock();
    await host.open('/d');
    await host.world.advance(61_000);
    expect(namesIn(host.disk, '/d').join()).not.toContain('orders');
  });
});

describe('the checkpoints of a directory lose the entries of its deleted logs', () => {
  test('even if another directory fails', async () => {
    const host = await new Host().format('/d', '/e');
    const logs = await host.open('/d', '/e');
    const log = logs.create(ORDERS, TOPIC_ID, DIRECTORY_ID);
    const other = logs.create({ topic: 'b', partition: 0 }, TOPIC_ID, OTHER_ID);
    for (const each of [log, other]) fill(each, 3);
    await host.world.advance(61_000);
    other.setHighWatermark(3);
    host.disk.failingDir = '/e';
    logs.delete(log);
    await host.world.settle();
    const again = logs.create(ORDERS, OTHER_ID, DIRECTORY_ID);
    fill(again, 1);
    await host.world.outcome(again.flush());
    expect(again.flushedEndOffset).toBe(1);
    await host.world.advance(61_000);
    expect(host.offline).toEqual(['/e']);
  });

  test('as soon as files can be opened again', async () => {
    const host = await new Host().format('/d');
    const logs = await host.open('/d');
    const log = logs.create(ORDERS, TOPIC_ID);
    fill(log, 3);
    log.setHighWatermark(3);
    await host.world.advance(61_000);
    const young = logs.create({ topic: 'b', partition: 0 }, OTHER_ID);
    fill(young, 1);
    logs.delete(log);
    host.disk.openLimit = 0;
    await host.world.settle();
    host.disk.openLimit = Number.POSITIVE_INFINITY;
    expect(host.text('/d/replication-offset-checkpoint')).toContain('orders 0 3');
    await host.world.outcome(young.flush());
    expect(host.offline).toEqual([]);
    expect(host.text('/d/replication-offset-checkpoint')).not.toContain('orders');
  });
});

test('a stray log is renamed and kept', async () => {
  const host = await new Host().format('/d');
  const logs = await host.open('/d');
  fill(logs.create(ORDERS, TOPIC_ID), 5);
  logs.moveToStray(logs.get('orders', 0) as Log);
  expect(logs.get('orders', 0)).toBeUndefined();
  await host.close(logs);
  const again = await host.open('/d');
  expect([...again.all()]).toEqual([]);
  expect(namesIn(host.disk, '/d').some((name) => name.endsWith('-stray'))).toBe(true);
});

test('directories that are not partitions are ignored', async () => {
  const host = await new Host().format('/d');
  host.disk.makeDir('/d/lost+found');
  host.disk.makeDir('/d/__cluster_metadata-0');
  const logs = await host.open('/d');
  expect([...logs.all()]).toEqual([]);
  expect(namesIn(host.disk, '/d')).toContain('lost+found');
  expect(host.machine.lines.filter(({ level }) => level === 'warn')).toHaveLength(1);
});

test('a log that was not created completely is removed', async () => {
  const host = await new Host().format('/d');
  host.disk.makeDir('/d/orders-0');
  const logs = await host.open('/d');
  expect(logs.get('orders', 0)).toBeUndefined();
  expect(logs.create(ORDERS, TOPIC_ID).topicId).toBe(TOPIC_ID);
});

test('new settings of a topic apply to all its logs', async () => {
  const host = await new Host().format('/d');
  const logs = await host.open('/d');
  const [a, b] = range(0, 2).map((partition) => logs.create({ topic: 'a', partition }, TOPIC_ID));
  const other = logs.create(ORDERS, OTHER_ID);
  logs.updateSettings('a', withDefaults({ flushMessages: 1 }));
  expect([a, b, other].map((log) => log?.settings.flushMessages)).toEqual([
    1,
    1,
    Number.POSITIVE_INFINITY,
  ]);
});

test('a clean shutdown leaves no open file and no lock', async () => {
  const host = await new Host().format('/d');
  const logs = await host.open('/d');
  for (let partition = 0; partition < 20; partition++) {
    fill(logs.create({ topic: 'a', partition }, TOPIC_ID), 20);
  }
  const progress: [number, number][] = [];
  await host.world.outcome(logs.close(3, (closed, total) => progress.push([closed, total])));
  expect(progress.at(-1)).toEqual([20, 20]);
  expect(host.disk.openHandles).toBe(0);
  host.logs(['/d']).lock();
});

test('a directory that fails during shutdown is recovered at the next startup', async () => {
  const host = await new Host().format('/d');
  const logs = await host.open('/d');
  fill(logs.create(ORDERS, TOPIC_ID), 5);
  host.disk.isSyncFailing = true;
  await host.close(logs);
  host.disk.isSyncFailing = false;
  expect(namesIn(host.disk, '/d')).not.toContain('.kafka_cleanshutdown');
  const again = await host.open('/d');
  expect(again.get('orders', 0)?.endOffset).toBe(5);
});

describe('when too many files are open', () => {
  test('startup fails instead of ignoring a log', async () => {
    const host = await new Host().format('/d');
    const logs = await host.open('/d');
    fill(logs.create(ORDERS, TOPIC_ID), 5);
    await host.close(logs);
    const again = host.logs(['/d']);
    again.lock();
    host.disk.openLimit = 0;
    await expect(host.world.outcome(again.open())).rejects.toThrow('EMFILE');
    expect(host.offline).toEqual([]);
  });

  test('a broker can have more logs than it can open files', async () => {
    const host = await new Host().format('/d');
    host.disk.openLimit = 20;
    const logs = await host.open('/d');
    const partitions = range(0, 50).map((partition) => ({ topic: 'orders', partition }));
    const made = partitions.map((partition) => logs.create(partition, TOPIC_ID));
    for (const round of range(1, 4)) {
      for (const log of made) fill(log, 1);
      expect(made.map(({ endOffset }) => endOffset)).toEqual(made.map(() => round));
    }
    await host.close(logs);
    const again = await host.open('/d');
    for (const log of again.all()) expect(offsetsOf(log)).toEqual([0, 1, 2]);
    expect([again.count, host.offline]).toEqual([50, []]);
  });

  test('a checkpoint is written in the next interval', async () => {
    const host = await new Host().format('/d');
    const logs = await host.open('/d');
    const log = logs.create(ORDERS, TOPIC_ID);
    fill(log, 5);
    log.setHighWatermark(5);
    host.disk.openLimit = 0;
    await host.world.advance(5_100);
    host.disk.openLimit = Number.POSITIVE_INFINITY;
    await host.world.advance(5_100);
    expect(host.text('/d/replication-offset-checkpoint')).toContain('orders 0 5');
  });

  test('a shutdown that cannot write all files counts as a crash', async () => {
    const host = await new Host().format('/d');
    const logs = await host.open('/d');
    fill(logs.create(ORDERS, TOPIC_ID), 5);
    host.disk.openLimit = 0;
    await host.close(logs);
    host.disk.openLimit = Number.POSITIVE_INFINITY;
    expect(namesIn(host.disk, '/d')).not.toContain('.kafka_cleanshutdown');
    expect(offsetsOf((await host.open('/d')).get('orders', 0) as Log)).toEqual(range(0, 5));
  });

  test('a read closes unused files to open its own, and the directory stays online', async () => {
    const host = await new Host().format('/d');
    const logs = await host.open('/d');
    const log = logs.create(ORDERS, TOPIC_ID);
    fill(log, 60);
    await host.world.outcome(log.flush());
    const slices = range(0, 60).map((from) => log.read(from, { maxBytes: 1 })?.slice);
    for (const slice of slices) slice?.release();
    host.disk.openLimit = host.disk.openHandles;
    expect(offsetsOf(log)).toEqual(range(0, 60));
    expect(host.offline).toEqual([]);
  });
});

test('an existing directory with the name of a new log is renamed, not overwritten', async () => {
  const host = await new Host().format('/d');
  const logs = await host.open('/d');
  host.disk.makeDir('/d/orders-0');
  host.disk.open('/d/orders-0/00000000000000000000.log', 'create').write([Buffer.from('data')], 0);
  fill(logs.create(ORDERS, TOPIC_ID), 2);
  const stray = namesIn(host.disk, '/d').find((name) => name.endsWith('-stray'));
  expect(host.text(`/d/${stray}/00000000000000000000.log`)).toBe('data');
});

test.each([
  ['without a flush', (logs: LogManager) => logs.closeWithoutFlush()],
  [
    'after the directory has failed',
    (logs: LogManager) => {
      logs.dirs[0]?.fail('a test', new Error('EIO'));
      return logs.close(1);
    },
  ],
])('a stop %s keeps the lock while another thread writes', async (_, stop) => {
  const host = await new Host().format('/d');
  const logs = await host.open('/d');
  host.disk.prefersBackground = true;
  fill(logs.create(ORDERS, TOPIC_ID), 1);
  await new Promise(setImmediate);
  const stopped = stop(logs);
  const { simulation } = host.world;
  await simulation.run(simulation.nowMs + 1000);
  await new Promise(setImmediate);
  expect(() => host.logs(['/d']).lock()).toThrow(DirLockedError);
  host.disk.backgroundWrites.shift()?.();
  await host.world.outcome(stopped);
  expect(() => host.logs(['/d']).lock()).not.toThrow();
});

test('a shutdown before the logs were opened does not count as clean', async () => {
  const host = await new Host().format('/d');
  const logs = host.logs(['/d']);
  logs.lock();
  await host.close(logs);
  expect(namesIn(host.disk, '/d')).toEqual(['.lock', 'meta.properties']);
});

test('a log that cannot be closed makes the shutdown unclean only for its directory', async () => {
  const host = await new Host().format('/d', '/e');
  const logs = await host.open('/d', '/e');
  fill(logs.create(ORDERS, TOPIC_ID), 1);
  jest.spyOn(host.disk, 'syncDir').mockRejectedValueOnce(diskError('EMFILE', 'open', '/d'));
  const progress = jest.fn();
  await host.world.outcome(logs.close(1, progress));
  expect(progress.mock.calls).toEqual([[1, 1]]);
  const marks = ['/d', '/e'].map((dir) => host.disk.exists(`${dir}/.kafka_cleanshutdown`));
  expect([marks, host.offline]).toEqual([[false, true], []]);
});

test('startup removes temporary files, keeps the metadata log, and opens logs in turns', async () => {
  const host = await new Host().format('/d');
  for (const partition of range(0, 17)) host.disk.makeDir(`/d/a-${partition}.1-stray`);
  const paths = ['/d/__cluster_metadata-0', '/d/replication-offset-checkpoint.tmp'] as const;
  host.disk.makeDir(paths[0]);
  host.disk.open(paths[1], 'create').close();
  const logs = host.logs(['/d']);
  logs.lock();
  const progress = jest.fn();
  const opened = logs.open(progress);
  await new Promise(setImmediate);
  expect(progress).toHaveBeenLastCalledWith({ logsOpened: 16, logsTotal: 17, bytesScanned: 0 });
  await host.world.outcome(opened);
  expect(paths.map((path) => host.disk.exists(path))).toEqual([true, false]);
});

test('logs keep at most the configured number of files open, and none in a shortage', async () => {
  const host = await new Host().format('/d');
  const logs = await host.openWith(['/d'], { maxOpenFiles: 2 });
  for (const partition of range(0, 3)) logs.create({ topic: 'a', partition }, TOPIC_ID);
  expect(host.disk.openHandles).toBe(2);
  host.disk.openLimit = 2;
  host.disk.assertCanOpen(1);
  expect(host.disk.openHandles).toBe(0);
});

test('a directory that fails between its last checkpoints is not marked as clean', async () => {
  const host = await new Host().format('/d');
  const logs = await host.open('/d');
  logs.create(ORDERS, TOPIC_ID);
  jest.spyOn(host.disk, 'replace').mockImplementationOnce(async () => {
    logs.dirs[0]?.fail('a test', new Error('broken'));
  });
  await host.close(logs);
  expect(namesIn(host.disk, '/d')).not.toContain('.kafka_cleanshutdown');
});
