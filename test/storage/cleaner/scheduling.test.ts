/** Which logs and segments are compacted when, in which steps, and how fast. */

import { InvariantError } from '../../../src/base/invariant';
import { monotonicMs, wallMs } from '../../../src/base/times';
import { diskError } from '../../../src/platform/disk/disk-error';
import { WorkerLostError } from '../../../src/platform/workers/worker-lost-error';
import { LogCleaner } from '../../../src/storage/cleaner/log-cleaner';
import { groupSegments, planCleaning } from '../../../src/storage/cleaner/plan';
import { Throttler } from '../../../src/storage/cleaner/throttler';
import { segmentPath } from '../../../src/storage/files/names';
import type { Log } from '../../../src/storage/log/log';
import { createLog } from '../../../src/storage/log/open';
import type { LogSettings } from '../../../src/storage/settings';
import { buildBatchInIsolation, failNextCodecRead } from '../../protocol/records/support';
import { coldDisk } from '../cold-disk';
import { FaultyDisk } from '../faulty-disk';
import { batchOf, DIR, namesIn, offsetsOf, range, StorageFixture, TOPIC_ID } from '../support';
import { appendCommitted, COMPACTED, cleanerSettings, keyedBatch, temporaryFiles } from './support';

function appendSegments(log: Log, ...batches: Buffer[]): Log {
  for (const bytes of batches) {
    appendCommitted(log, bytes);
    log.roll();
  }
  return log;
}

describe('the plan', () => {
  const SEGMENT_BYTES = batchOf(2).length;

  /** Its closed segments start at 0, 2, 4 and 6. */
  function logWith(settings: Partial<LogSettings>, timestamps = [1000, 2000, 3000, 4000]) {
    const log = new StorageFixture().create(COMPACTED);
    appendSegments(log, ...timestamps.map((timestamp) => batchOf(2, timestamp)));
    log.updateSettings({ ...COMPACTED, ...settings });
    return log;
  }

  test.each([
    [{ minCleanableDirtyRatio: 0.74 }, 8],
    [{ minCleanableDirtyRatio: 0.75 }, undefined],
    [{ minCleanableDirtyRatio: 1, maxCompactionLagMs: 1499 }, 8],
    [{ minCleanableDirtyRatio: 1, maxCompactionLagMs: 1500 }, undefined],
    [{ minCompactionLagMs: 500 }, 6],
    [{ minCompactionLagMs: 501 }, 4],
    [{ minCompactionLagMs: 1501 }, undefined],
  ])(
    'with %j at time 3500, for a log that is dirty from offset 2, ends at %s',
    (settings, endOffset) => {
      const log = logWith(settings);
      log.segments.firstDirtyOffset = 2;
      expect(planCleaning(log, wallMs(3500))?.endOffset).toBe(endOffset);
    },
  );

  test.each([
    [0, 0, 1, undefined, undefined],
    [0, 0, 5, 4, 4],
    [0, 4, 5, undefined, 4],
    [0, 5, 5, undefined, undefined],
    [4, 0, 5, undefined, undefined],
    [3, 0, 5, 4, 4],
  ])(
    'for start %i, dirty offset %i and high watermark %i ends at %s, or if forced at %s',
    (startOffset, dirtyOffset, highWatermark, ...expected) => {
      const log = logWith({});
      log.increaseStartOffset(startOffset);
      log.setHighWatermark(highWatermark);
      log.segments.firstDirtyOffset = dirtyOffset;
      const plans = [planCleaning(log, wallMs(0)), planCleaning(log, wallMs(0), undefined, true)];
      expect(plans.map((plan) => plan?.endOffset)).toEqual(expected);
    },
  );

  test.each([
    [-1, 99, undefined],
    [-1, 100, 2],
    [0, 0, 2],
  ])(
    'with a lag of 100 ms and the timestamp %i, %i ms after the roll, ends at %s',
    (timestamp, elapsedMs, endOffset) => {
      const log = logWith({ minCompactionLagMs: 100 }, [timestamp]);
      const now = wallMs(Number(log.segments.first.modifiedAt) + elapsedMs);
      expect(planCleaning(log, now)?.endOffset).toBe(endOffset);
    },
  );

  test.each([-1, 0])('never finds records with the timestamp %i overdue', (timestamp) => {
    const log = logWith({ minCleanableDirtyRatio: 1, maxCompactionLagMs: 1 }, [timestamp]);
    expect(planCleaning(log, wallMs(9000))).toBeUndefined();
  });

  test('never finds an empty segment too young', () => {
    const log = logWith({ minCompactionLagMs: 100 });
    log.segments.first.truncateTo(0, wallMs(0));
    expect(planCleaning(log, wallMs(9000))?.endOffset).toBe(8);
  });

  const groupsOf = (log: Log, endOffset: number): string =>
    groupSegments(log, endOffset)
      .map((group) => group.map(({ baseOffset }) => baseOffset).join('+'))
      .join(' ');

  test.each([
    [{}, 6, '0+2+4'],
    [{}, 7, '0+2+4+6'],
    [{ segmentBytes: 2 * SEGMENT_BYTES }, 8, '0+2 4+6'],
    [{ segmentBytes: 2 * SEGMENT_BYTES - 1 }, 8, '0 2 4 6'],
    [{ segmentIndexBytes: 36, indexIntervalBytes: SEGMENT_BYTES }, 8, '0+2+4 6'],
  ])('with %j merges the segments below %i as %s', (settings, endOffset, groups) => {
    expect(groupsOf(logWith(settings), endOffset)).toBe(groups);
  });

  test.each([
    [2 ** 31 - 1, '0+2'],
    [2 ** 31, '0 2'],
  ])('merges a segment with offset %i only if an index can store it', (baseOffset, groups) => {
    const log = logWith({}, [1]);
    log.appendAsFollower(batchOf(1, 1, { baseOffset }));
    log.roll();
    expect(groupsOf(log, log.endOffset)).toBe(groups);
  });
});

/** A cleaner that is not started yet. */
function newCleaner(properties: Record<string, number> = {}) {
  const disk = new FaultyDisk();
  const { context, dir, machine, world } = new StorageFixture(disk);
  const logs: Log[] = [];
  const settings = cleanerSettings(properties);
  const targets = {
    logs: jest.fn(() => logs),
    isMoving: jest.fn(() => false),
    writeCheckpoints: jest.fn(async (_: Log) => {}),
  };
  const cleaner = new LogCleaner(context, { offload: machine.offload, settings }, targets);
  /** Each text becomes a closed segment. */
  const addLog = (texts = ['a=1', 'a=2'], topic = 'table'): Log => {
    const partition = logs.length;
    const path = `${DIR}/${topic}-${partition}`;
    const log = createLog(context, dir, { topic, partition }, path, TOPIC_ID, COMPACTED);
    logs.push(log);
    return appendSegments(log, ...texts.map((text) => keyedBatch(text, 1)));
  };
  const clean = (forced?: Log[]): Promise<void> => {
    cleaner.start();
    return world.outcome(cleaner.cleanNow(forced));
  };
  const problems = () =>
    machine.lines.map(({ level }) => level).filter((level) => level !== 'info');
  return { disk, machine, world, settings, targets, cleaner, addLog, clean, problems };
}

describe('the cleaner', () => {
  const BACKOFF = 'log.cleaner.backoff.ms';

  test('looks for logs every log.cleaner.backoff.ms, from its start to its stop', async () => {
    const { world, settings, targets, cleaner } = newCleaner({ [BACKOFF]: 1000 });
    const checksAfter = async (ms: number) => {
      await world.advance(ms);
      return targets.logs.mock.calls.length;
    };
    await cleaner.cleanNow();
    cleaner.start();
    expect(await checksAfter(950)).toBe(0);
    cleaner.start();
    expect([await checksAfter(100), await checksAfter(1000)]).toEqual([1, 2]);
    settings.applyDynamic(new Map([[BACKOFF, '3000']]), new Map());
    cleaner.start();
    expect([await checksAfter(2950), await checksAfter(100)]).toEqual([2, 3]);
    await cleaner.stop();
    expect(await checksAfter(9000)).toBe(3);
  });

  test('looks again right after a cleaning', async () => {
    const { world, targets, cleaner, addLog } = newCleaner({ [BACKOFF]: 1000 });
    addLog();
    cleaner.start();
    await world.advance(1500);
    expect(targets.logs).toHaveBeenCalledTimes(2);
  });

  test.each(['moving', 'not compacted'])('leaves a log alone that is %s', async (condition) => {
    const { targets, addLog, clean } = newCleaner();
    const log = addLog();
    if (condition === 'moving') targets.isMoving.mockReturnValue(true);
    else log.updateSettings({ ...COMPACTED, isCompacting: false });
    log.increaseStartOffset(1);
    await clean([log]);
    expect([log.segmentCount, log.segments.firstDirtyOffset]).toEqual([3, undefined]);
  });

  test('skips a log that is no longer due when its turn comes', async () => {
    const { targets, addLog, clean, problems } = newCleaner();
    const [waiting] = [addLog(), addLog()];
    waiting.segments.firstDirtyOffset = 1;
    targets.writeCheckpoints.mockImplementationOnce(async () => waiting.truncateTo(1));
    await clean();
    expect([offsetsOf(waiting), problems()]).toEqual([[0], []]);
  });

  test.each([
    [256, 0],
    [257, 1],
  ])('looks at %i logs with %i pauses for other work', async (count, pauses) => {
    const { machine, targets, addLog, clean } = newCleaner();
    targets.logs.mockReturnValue(new Array(count).fill(addLog([])));
    const nextTurn = jest.spyOn(machine.clock, 'nextTurn');
    await clean();
    expect(nextTurn).toHaveBeenCalledTimes(pauses);
  });

  test('reports a log that it cannot check, and compacts the others', async () => {
    const { addLog, clean, problems } = newCleaner();
    const [broken, other] = [addLog(), addLog()];
    broken.deleteOldSegments = () => {
      throw diskError('EMFILE', 'open', broken.path);
    };
    await clean();
    expect([offsetsOf(other), problems()]).toEqual([[1], ['warn']]);
  });

  test('stops at once while a cleaning waits for the I/O limit', async () => {
    const { world, cleaner, addLog } = newCleaner({ 'log.cleaner.io.max.bytes.per.second': 1 });
    const log = addLog();
    cleaner.start();
    void cleaner.cleanNow();
    await world.advance(50);
    await world.outcome(cleaner.stop(), 0);
    expect(offsetsOf(log)).toEqual([0, 1]);
  });

  test('compacts the dirtiest log first', async () => {
    const { targets, addLog, clean } = newCleaner();
    for (const offset of [1, 0, 2])
      addLog(['a=1', 'b=1', 'c=1']).segments.firstDirtyOffset = offset;
    await clean();
    const partitions = targets.writeCheckpoints.mock.calls.map(([log]) => log.partition);
    expect([...new Set(partitions)]).toEqual([1, 0, 2]);
  });

  test.each([
    [[], [0, 1]],
    [
      ['a=1', 'a=2'],
      [1, 2, 3],
    ],
  ])('forces a log with %j only once', async (texts, offsets) => {
    const { addLog, clean } = newCleaner();
    const log = addLog(texts);
    log.updateSettings({ ...COMPACTED, minCleanableDirtyRatio: 1 });
    await clean([log]);
    appendSegments(log, keyedBatch('a=3 a=4', 1));
    await clean();
    expect(offsetsOf(log)).toEqual(offsets);
  });

  test('does not apply the keys of another log to a forced log without dirty records', async () => {
    const { addLog, clean } = newCleaner();
    const log = addLog(['a=1']);
    await clean();
    const other = addLog(['b=1', 'a=1']);
    other.segments.firstDirtyOffset = 1;
    await clean();
    await clean([log]);
    expect(offsetsOf(log)).toEqual([0]);
  });

  test('divides its buffers among its threads, and fills a map up to the load factor', async () => {
    const { machine, targets, addLog, clean } = newCleaner({
      'log.cleaner.threads': 2,
      'log.cleaner.dedupe.buffer.size': 2 * 6 * 24,
      'log.cleaner.io.buffer.load.factor': 0.5,
      'log.cleaner.io.buffer.size': 2 * 2 * 2 * keyedBatch('0=1', 1).length,
    });
    const batches = range(0, 5).map((key) => keyedBatch(`${key}=1`, 1));
    const log = appendSegments(addLog([]), Buffer.concat(batches));
    const dirtyOffsets = new Set<number | undefined>();
    targets.writeCheckpoints.mockImplementation(
      async () => void dirtyOffsets.add(log.segments.firstDirtyOffset),
    );
    const run = jest.spyOn(machine.offload, 'run');
    await clean();
    expect([...dirtyOffsets]).toEqual([0, 3, 5]);
    expect(run.mock.calls[0]?.[1]).toMatchObject({ flags: { length: 2 } });
  });

  test('works with a map for one key, even at a load factor of 1', async () => {
    const { addLog, clean } = newCleaner({
      'log.cleaner.dedupe.buffer.size': 48,
      'log.cleaner.io.buffer.load.factor': 1,
    });
    const log = addLog(['a=1 b=1 c=1 a=2']);
    await clean();
    expect(offsetsOf(log)).toEqual([1, 2, 3]);
  });

  test.each([
    ['__consumer_offsets', [2 ** 20], true],
    ['__consumer_offsets', [1000], false],
    ['__consumer_offsets', [2 ** 20, 2 ** 20], false],
    ['table', [2 ** 20], false],
  ])('rolls %s with segments of %j bytes early: %s', async (topic, sizes, isRolled) => {
    const { addLog, clean } = newCleaner();
    const log = addLog([], topic);
    for (const valueBytes of sizes) {
      log.roll();
      log.appendAsLeader(batchOf(1, 1, { valueBytes }), 0, 'coordinator');
    }
    await clean();
    expect(log.segments.active.size === 0).toBe(isRolled);
  });

  test('forgets the lost worker threads of a log after a successful cleaning', async () => {
    const { machine, addLog, clean } = newCleaner();
    const log = addLog([]);
    const run = jest.spyOn(machine.offload, 'run');
    for (const offset of range(0, 3)) {
      appendSegments(log, keyedBatch('a=1', 1));
      run.mockRejectedValueOnce(new WorkerLostError('out of memory'));
      await clean();
      await clean();
      expect(offsetsOf(log)).toEqual([offset]);
    }
  });

  test('tries again if the worker has too many open files to load a codec', async () => {
    const { machine, addLog, clean, problems } = newCleaner();
    const record = { timestamp: 1, key: 'a', value: '1' };
    const compressed = buildBatchInIsolation([record], { compression: 'lz4' });
    const log = appendSegments(addLog([]), compressed, keyedBatch('a=2', 1));
    // The error is copied, as it is between threads.
    jest.spyOn(machine.offload, 'run').mockImplementationOnce(async (task, input) => {
      try {
        return task.work(input);
      } catch (error) {
        throw structuredClone(error);
      }
    });
    failNextCodecRead('EMFILE');
    await clean();
    await clean();
    expect([offsetsOf(log), problems()]).toEqual([[1], ['warn']]);
  });

  test('gives up a log after any other error of the worker, and leaves its directory online', async () => {
    const { machine, addLog, clean, problems } = newCleaner();
    const log = addLog();
    jest.spyOn(machine.offload, 'run').mockRejectedValueOnce(diskError('EIO', 'inflate', ''));
    await clean();
    await clean();
    expect([offsetsOf(log), log.failure, problems()]).toEqual([[0, 1], undefined, ['error']]);
  });

  test('stops the node after a failed invariant', async () => {
    const { world, targets, addLog, clean } = newCleaner();
    addLog();
    targets.writeCheckpoints.mockRejectedValue(new InvariantError('a bug'));
    await expect(clean().then(() => world.settle())).rejects.toThrow('a bug');
  });
});

describe('a cleaning', () => {
  type Setup = ReturnType<typeof newCleaner> & { readonly log: Log };

  /** Compacts `a=1`, `a=2` and calls `action` in the first sync that covers a file `*.suffix`. */
  async function interrupt(suffix: string, action: (setup: Setup) => unknown): Promise<Setup> {
    const setup = newCleaner();
    const { disk } = setup;
    const log = setup.addLog();
    appendCommitted(log, keyedBatch('b=1', 1));
    let wasInterrupted = false;
    const syncDir = jest.spyOn(disk, 'syncDir').mockImplementation(async () => {
      if (!temporaryFiles(disk).some((name) => name.endsWith(suffix))) return;
      syncDir.mockRestore();
      wasInterrupted = true;
      action({ ...setup, log });
    });
    await setup.clean();
    expect(wasInterrupted).toBe(true);
    return { ...setup, log };
  }

  test('makes each step durable before the next one', async () => {
    const { disk, world, targets, addLog, clean } = newCleaner();
    const log = addLog();
    await world.settle();
    appendCommitted(log, keyedBatch('b=1', 1));
    const steps: string[] = [];
    const dataFiles = (names: string[]) =>
      names.flatMap((name) => /\d\.log(.cleaned|.swap)?$/.exec(name)?.[0] ?? []);
    disk.sync = async (path) => void steps.push(...dataFiles([path]));
    disk.syncDir = async () => void steps.push(`names ${dataFiles(namesIn(disk, log.path))}`);
    targets.writeCheckpoints.mockImplementation(async () => {
      steps.push(
        `checkpoints: dirty ${log.segments.firstDirtyOffset}, flushed ${log.flushedEndOffset}`,
      );
    });
    await clean();
    expect(steps).toEqual([
      '2.log',
      'names 0.log,1.log,2.log',
      'checkpoints: dirty 0, flushed 3',
      '0.log.cleaned',
      'names 0.log,0.log.cleaned,1.log,2.log',
      'names 0.log,0.log.swap,1.log,2.log',
      'names 0.log.swap,2.log',
      'names 0.log,2.log',
      'names 0.log,2.log',
      'checkpoints: dirty 2, flushed 3',
    ]);
    expect(disk.exists(segmentPath(log.path, 2, '.index'))).toBe(true);
    expect(log.segments.snapshots.offsets).toEqual([2]);
  });

  test.each<[string, number[], (setup: Setup) => unknown]>([
    ['the log begins to move', [0, 1, 2], ({ targets }) => targets.isMoving.mockReturnValue(true)],
    [
      'the policy changes',
      [0, 1, 2],
      ({ log }) => log.updateSettings({ ...COMPACTED, isCompacting: false }),
    ],
    ['the cleaner stops', [0, 1, 2], ({ cleaner }) => cleaner.stop()],
    ['its segments are truncated', [0], ({ log }) => log.truncateTo(1)],
    ['a later segment is truncated', [1], ({ log }) => log.truncateTo(2)],
    [
      'retention runs',
      [1, 2],
      ({ log }) =>
        log.deleteOldSegments(wallMs(0), { ...COMPACTED, isDeleting: true, retentionBytes: 0 }),
    ],
  ])('during which %s leaves the offsets %j', async (_, offsets, action) => {
    const { disk, log, problems } = await interrupt('.cleaned', action);
    expect([offsetsOf(log), temporaryFiles(disk), problems()]).toEqual([offsets, [], []]);
    log.closeWithoutFlush();
    expect(disk.openHandles).toBe(0);
  });

  test('deletes the snapshots of the old segments before the swap begins', async () => {
    const offsets: number[] = [];
    await interrupt('.cleaned', ({ log }) => offsets.push(...log.segments.snapshots.offsets));
    expect(offsets).toEqual([2]);
  });

  test('ignores the failure of a step during which the log was truncated', async () => {
    const { log, problems } = await interrupt('.cleaned', ({ log }) => {
      log.truncateTo(0);
      throw new Error('the segment is gone');
    });
    expect([log.failure, problems()]).toEqual([undefined, []]);
  });

  test('finishes its swap before a truncation, and does not mark the log as clean', async () => {
    const { disk, log } = await interrupt('.swap', ({ log }) => log.truncateFullyAndStartAt(9));
    expect(namesIn(disk, log.path).filter((name) => name.includes('.log'))).toEqual([
      '00000000000000000009.log',
    ]);
    expect(log.segments.firstDirtyOffset).toBe(0);
  });

  describe.each(['.cleaned', '.swap'])('with %s files', (suffix) => {
    test.each(['closed', 'offline'])(
      'does not touch them once the log is %s',
      async (condition) => {
        const { disk, log, problems } = await interrupt(suffix, ({ log }) => {
          if (condition === 'closed') log.closeWithoutFlush();
          else log.dir.fail('writing', new Error('broken'));
        });
        expect(disk.exists(segmentPath(log.path, 0, '.log') + suffix)).toBe(true);
        expect(problems()).toEqual([]);
      },
    );

    test.each([
      ['EIO', false, true],
      ['EIO', true, false],
      ['EMFILE', false, false],
    ] as const)(
      'and %s (log closed: %s) takes the log directory offline: %s',
      async (code, isClosed, isOffline) => {
        const { log, problems } = await interrupt(suffix, ({ log }) => {
          if (isClosed) log.closeWithoutFlush();
          throw diskError(code, 'fsync', log.path);
        });
        expect([log.dir.isOffline, problems()]).toEqual([
          isOffline,
          code === 'EMFILE' ? ['warn'] : [],
        ]);
      },
    );
  });

  test.each([0, 2])('refuses a batch with offset %i in place of 1', async (offset) => {
    const { disk, addLog, clean, problems } = newCleaner();
    const log = addLog();
    disk.open(segmentPath(log.path, 1, '.log'), 'write').write([Buffer.of(offset)], 7);
    await clean();
    expect([log.segmentCount, problems()]).toEqual([3, ['error']]);
  });

  test('starts only after retention has deleted its segments', async () => {
    const { disk, machine, targets, addLog, clean } = newCleaner();
    const log = addLog(['a=1', 'a=2', 'a=3', 'a=4', 'a=5']);
    await log.flush();
    log.increaseStartOffset(4);
    disk.syncDir = () => machine.clock.sleep(10);
    const hasOldSegment = jest.fn(() => disk.exists(segmentPath(log.path, 3, '.log')));
    targets.writeCheckpoints.mockImplementationOnce(async () => void hasOldSegment());
    await clean();
    expect(hasOldSegment).toHaveReturnedWith(false);
  });

  test('reports the sizes before and after', async () => {
    const { machine, addLog, clean } = newCleaner();
    const log = addLog(['a=1 a=2']);
    const bytesBefore = log.sizeInBytes;
    await clean();
    expect(machine.lines).toMatchObject([{ fields: { bytesBefore, bytesAfter: log.sizeInBytes } }]);
  });

  test('loads old segments into the page cache before it reads them', async () => {
    const { disk, state, evict } = coldDisk();
    const fixture = new StorageFixture(disk);
    const { context, machine, world } = fixture;
    const log = appendSegments(fixture.create(COMPACTED), keyedBatch('a=1 a=2', 1));
    await world.advance(5000);
    evict();
    const targets = {
      logs: () => [log],
      isMoving: () => false,
      writeCheckpoints: jest.fn(async () => {}),
    };
    const cleaner = new LogCleaner(context, { ...machine, settings: cleanerSettings() }, targets);
    cleaner.start();
    await world.outcome(cleaner.cleanNow());
    expect([log.segments.firstDirtyOffset, state.blockingReads]).toEqual([2, []]);
  });

  test('gives a merged segment the modification time of its newest part', async () => {
    const { world, addLog, clean } = newCleaner();
    const log = addLog();
    await world.advance(1000);
    const { modifiedAt } = appendSegments(log, keyedBatch('a=3', 1)).segments.at(2);
    await world.advance(1000);
    await clean();
    expect(log.segments.first.modifiedAt).toBe(modifiedAt);
  });
});

test.each([
  [0, 1, []],
  [0, 2, [1]],
  [0, 500, [100, 100, 50]],
  [50, 500, [100, 100]],
  [9000, 500, [100, 50]],
])(
  'at 2 bytes per ms and after %i idle ms, %i bytes wait for %j ms',
  async (idleMs, bytes, expected) => {
    const delaysMs: number[] = [];
    let nowMs = idleMs;
    const { clock } = new StorageFixture().machine;
    // The timers of the simulated clock are not exact.
    jest.spyOn(clock, 'monotonicMs').mockImplementation(() => monotonicMs(nowMs));
    jest.spyOn(clock, 'setTimer').mockImplementation((delayMs, callback) => {
      delaysMs.push(delayMs);
      nowMs += delayMs;
      setImmediate(callback);
      return { cancel: jest.fn() };
    });
    await new Throttler(clock, () => 2000).throttle(bytes, () => false);
    expect(delaysMs).toEqual(expected);
  },
);
