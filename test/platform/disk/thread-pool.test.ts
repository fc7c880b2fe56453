import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { nodeDisk } from '../../../src/platform/disk/node-disk';
import { ThreadPool, WRITES_AFTER_SOLO_LIMIT } from '../../../src/platform/disk/thread-pool';

const LARGE = 64 * 1024;

afterEach(() => jest.restoreAllMocks());

/** `takes` asks for a write after 1 ms, of which the event loop was idle for `idleMs`. */
function setUp(cores = 2) {
  const pool = new ThreadPool();
  const time = { nowMs: 0, idleTime: 0.01 };
  jest.spyOn(os, 'availableParallelism').mockReturnValue(cores);
  jest.spyOn(performance, 'now').mockImplementation(() => time.nowMs);
  jest.spyOn(performance, 'eventLoopUtilization').mockImplementation(() => ({
    idle: time.idleTime,
    active: 0,
    utilization: 0,
  }));
  const takes = (bytes: number, idleMs: number): boolean => {
    time.nowMs += 1;
    time.idleTime += idleMs;
    return pool.shouldTakeWrite(bytes);
  };
  return { pool, takes };
}

test('only large writes of a busy event loop go to a thread, if there is another core', () => {
  const { takes } = setUp();
  expect([takes(LARGE, 0), takes(LARGE, 0.9), takes(1000, 0)]).toEqual([true, false, false]);
  expect(setUp(1).takes(LARGE, 0)).toBe(false);
});

test('no write goes to the threads while they wait for the disk', async () => {
  const { pool, takes } = setUp();
  const running = [1, 2, 3].map(() => pool.count(Promise.resolve()));
  expect(takes(LARGE, 0)).toBe(false);
  await Promise.all(running);
  expect(takes(LARGE, 0)).toBe(true);
});

test('writes stay on the event loop for a while if nothing else came during the last ones', async () => {
  const { pool, takes } = setUp();
  for (let count = 0; count < 10; count++) {
    const write = pool.watch(Promise.resolve(), 1);
    expect(takes(LARGE, 0)).toBe(true);
    await write;
  }
  for (let count = 0; count < 4; count++) await pool.watch(Promise.resolve(), 1);
  const answers = Array.from({ length: 2 * WRITES_AFTER_SOLO_LIMIT }, () => takes(LARGE, 0));
  expect(answers.indexOf(true)).toBe(WRITES_AFTER_SOLO_LIMIT);
});

test('real writes go to the right positions, even while fsyncs occupy the threads', async () => {
  const dir = mkdtempSync(join(os.tmpdir(), 'ottla-threads-'));
  const file = nodeDisk(undefined, false).open(join(dir, 'file'), 'create');
  try {
    const letters = [...'abcdef'];
    const partsOf = (letter: string) => [Buffer.from(letter), Buffer.from('12')];
    const write = (at: number) => file.writeInBackground?.(partsOf(letters[at] ?? ''), 3 * at);
    const early = [0, 1, 2].map(write);
    const syncs = [1, 2, 3].map(() => nodeDisk(undefined, false).syncDir(dir));
    await Promise.all([...early, ...syncs, ...[3, 4, 5].map(write)]);
    expect(readFileSync(file.path, 'latin1')).toBe('a12b12c12d12e12f12');
  } finally {
    file.close();
    rmSync(dir, { recursive: true });
  }
});
