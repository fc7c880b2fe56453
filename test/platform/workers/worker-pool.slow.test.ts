/** Real worker processes. The tests decide when the idle time ends. */
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { buildSync } from 'esbuild';
import { nodeClock } from '../../../src/platform/clock/node-clock';
import type { Requester } from '../../../src/platform/platform';
import { WorkerCrashError } from '../../../src/platform/workers/worker-lost-error';
import { TIME_SLICE_MS, WorkerPool } from '../../../src/platform/workers/worker-pool';
import { eventually } from '../../support/eventually';
import { ROOT } from '../../support/root';
import { skipWithoutProc } from '../../support/skip';
import { sampleVariants } from '../../support/variants';

const testOnLinux = skipWithoutProc.test;
const IDLE_MS = 123_456;
const TASKS = `
  import { appendFileSync, existsSync } from 'node:fs';
  import { serveOffload } from './src/platform/workers/offload-worker';
  const kept = [];
  const keep = (mib) => kept.push(new Array(mib * 131072).fill(0.5));
  serveOffload(Object.entries({
    pid: () => process.pid,
    echo: (input) => input,
    fail: () => { throw new RangeError('too much'); },
    abort: () => process.kill(process.pid, 'SIGKILL'),
    keep: (mib) => { for (let at = 0; at < mib; at++) keep(1); return process.pid; },
    fillHeap: () => { for (;;) keep(1); },
    fillMap: () => { for (const map = new Map(); ; ) map.set(map.size, 0); },
    fillBuffers: () => { for (;;) kept.push(Buffer.alloc(1_000_000, 1)); },
    wait: ({ starts, release, name, cpuMs }) => {
      appendFileSync(starts, name);
      for (const start = process.cpuUsage(); process.cpuUsage(start).user < 1000 * cpuMs; );
      while (!existsSync(release)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
      return name;
    },
  }).map(([name, work]) => ({ name, work })));`;

const entry = resolve('worker.js');
beforeAll(() => {
  const stdin = { contents: TASKS, resolveDir: ROOT };
  buildSync({ stdin, bundle: true, platform: 'node', outfile: entry });
});

let pool: WorkerPool;
let directory: string;
let endIdleTime: () => void;
/** How often the pool has looked at a running task. */
let checks: number;

function newPool(file = entry): WorkerPool {
  const real = nodeClock();
  function setTimer(delayMs: number, callback: () => void) {
    if (delayMs === IDLE_MS) endIdleTime = callback;
    else checks += 1;
    return real.setTimer(delayMs, callback);
  }
  const clock = { setTimer, preciseMs: () => real.preciseMs() };
  return new WorkerPool({ clock, entry: file, execArgv: [], idleMs: IDLE_MS });
}

beforeEach(() => {
  directory = mkdtempSync(resolve('pool-'));
  checks = 0;
  pool = newPool();
});
afterEach(() => pool.close());

const run = (task: string, input: unknown = null, requester: Requester = { client: 'a' }) =>
  pool.run({ task, input }, requester);
const files = () => ({ starts: `${directory}/starts`, release: `${directory}/release` });
/** Uses up its time slice, and then waits for `release`. Each start adds `name` to `starts()`. */
const wait = (name: string, requester?: Requester, cpuMs = 2 * TIME_SLICE_MS) =>
  run('wait', { ...files(), name, cpuMs }, requester);
const release = () => writeFileSync(files().release, '');
const starts = () => (existsSync(files().starts) ? readFileSync(files().starts, 'utf8') : '');

function isRunning(pid: unknown): boolean {
  try {
    return process.kill(Number(pid), 0);
  } catch {
    return false;
  }
}

test('one process runs all small tasks, also after one has thrown, and ends when idle', async () => {
  const pid = await run('pid');
  const input = { bytes: Buffer.of(1), map: new Map([[1n, undefined]]) };
  expect(await run('echo', input)).toMatchObject({ bytes: { 0: 1 }, map: { size: 1 } });
  await expect(run('fail')).rejects.toThrow('too much');
  expect(await run('pid')).toBe(pid);
  endIdleTime();
  await eventually(() => !isRunning(pid));
  expect(await run('pid')).not.toBe(pid);
});

// Only Linux tells how much memory the buffers of a process need.
const FILLERS = [
  ...sampleVariants(['fillHeap', 'fillMap'], 1),
  ...(process.platform === 'linux' ? ['fillBuffers'] : []),
];

test.each([...FILLERS, 'abort'])('the task %s fails alone', async (task) => {
  const [failing, next] = [run(task), run('echo', 1)];
  await expect(failing).rejects.toThrow(WorkerCrashError);
  expect(await next).toBe(1);
});

test('a task does not fail because earlier ones have filled the memory', async () => {
  const pids = await Promise.all([1, 2, 3, 4].map(() => run('keep', 40)));
  expect(new Set(pids).size).toBeGreaterThan(1);
});

test('the process of a large task ends with it', async () => {
  const pid = await run('keep', 80);
  await eventually(() => !isRunning(pid));
});

test('a task that is known to be large runs once, and delays no small one', async () => {
  const large = pool.run(
    { task: 'wait', input: { ...files(), name: 'A', cpuMs: 0 } },
    { client: 'a' },
    true,
  );
  expect(await run('echo', 1)).toBe(1);
  release();
  expect([await large, starts()]).toEqual(['A', 'A']);
});

test('a long task keeps running as long as no other one waits', async () => {
  const long = wait('A');
  release();
  expect([await long, starts()]).toEqual(['A', 'A']);
});

testOnLinux(
  'a task that only waits for the CPU keeps its place, as on a busy machine',
  async () => {
    const tasks = [wait('A', undefined, 0), run('echo', 1)];
    await eventually(() => checks > TIME_SLICE_MS / 5);
    release();
    expect([await Promise.all(tasks), starts()]).toEqual([['A', 1], 'A']);
  },
);

testOnLinux('a container without memory loses a worker process, and not the broker', async () => {
  expect(readFileSync(`/proc/${await run('pid')}/oom_score_adj`, 'utf8')).toBe('1000\n');
});

test("a new request overtakes its client's backlog of requests with several tasks", async () => {
  const finished: number[] = [];
  const requests = Array.from({ length: 50 }, async (_, number) => {
    const requester = { client: 'a' };
    for (const step of [1, 2, 3]) await run('echo', step, requester);
    finished.push(number);
  });
  await Promise.all(requests);
  expect(finished.indexOf(49)).toBeLessThan(10);
});

test('a short task does not wait for the end of long tasks, and these still finish', async () => {
  const long = [...'ABCD'].map((name) => wait(name));
  const short = run('echo', 1, { client: 'b' });
  expect(await short).toBe(1);
  release();
  expect((await Promise.all(long)).join('')).toBe('ABCD');
});

test('a waiting task is dropped when its client has left', async () => {
  const client = new AbortController();
  const [first, second] = [wait('A'), wait('B', { client: 'a', signal: client.signal })];
  client.abort(new Error('the client has left'));
  release();
  await expect(second).rejects.toThrow('the client has left');
  expect([await first, starts()]).toEqual(['A', 'A']);
});

test('closing rejects small, large and waiting tasks', async () => {
  const outcomes = Promise.allSettled([wait('A'), wait('B'), wait('C')]);
  await eventually(() => starts().length === 3);
  await pool.close();
  const reasons = (await outcomes).map((outcome) => 'reason' in outcome && outcome.reason.message);
  expect(reasons).toEqual(new Array(3).fill('offloading was closed'));
});

test('a process that cannot start is not blamed on the task', async () => {
  pool = newPool(resolve('missing.js'));
  const error = await run('pid').catch((thrown: unknown) => thrown);
  expect(error).not.toBeInstanceOf(WorkerCrashError);
  expect(String(error)).toContain('the worker process could not start: exit code 1');
});
