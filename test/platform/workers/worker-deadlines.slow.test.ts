/** Real worker processes that misbehave. The pool's time passes only when a test advances it. */
import childProcess, { type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { resolve } from 'node:path';
import { buildSync } from 'esbuild';
import { WorkerTimeoutError } from '../../../src/platform/workers/worker-lost-error';
import { WorkerPool } from '../../../src/platform/workers/worker-pool';
import { eventually } from '../../support/eventually';
import { ROOT } from '../../support/root';
import { skipWithoutProc } from '../../support/skip';

/** Without /proc, the pool cannot tell a process that hangs from one that computes. */
const testWithProc = skipWithoutProc.test;
const UNRESPONSIVE = /did not respond for \d+ seconds and was killed/;
const TASKS = `
  import { existsSync, writeFileSync } from 'node:fs';
  import { serveOffload } from './src/platform/workers/offload-worker';
  serveOffload(Object.entries({
    echo: (input) => input,
    sleep: () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0),
    waitForFile: (path) => { while (!existsSync(path)); return 'found'; },
    backtrack: (path) => { writeFileSync(path, ''); /^(a+)+$/.test('a'.repeat(99) + 'b'); },
    sendForeign: () => {
      for (const message of [{ 'watch:require': [] }, { error: 1 }, 'ready', null]) process.send(message);
      return 'result';
    },
  }).map(([name, work]) => ({ name, work })));`;

const entry = resolve('worker.js');
const { fork } = childProcess;
const { readFileSync } = fs;
const timers = new Set<{ dueMs: number; callback(): void }>();
let nowMs = 0;
let pool: WorkerPool;

const clock = {
  preciseMs: () => nowMs,
  setTimer(delayMs: number, callback: () => void) {
    const timer = { dueMs: nowMs + delayMs, callback };
    timers.add(timer);
    return { cancel: () => void timers.delete(timer) };
  },
};

beforeAll(() => {
  const stdin = { contents: TASKS, resolveDir: ROOT };
  buildSync({ stdin, bundle: true, platform: 'node', outfile: entry });
});
beforeEach(() => {
  jest.spyOn(childProcess, 'fork');
  pool = new WorkerPool({ clock, entry, execArgv: [], idleMs: Number.POSITIVE_INFINITY });
});
afterEach(() => {
  jest.restoreAllMocks();
  return pool.close();
});

const lastChild = (): ChildProcess => jest.mocked(childProcess.fork).mock.results.at(-1)?.value;

/** Resolves with the result or the error. */
const run = (task: string, input: unknown = null, isLarge = false) =>
  pool.run({ task, input }, { client: 'a' }, isLarge).catch((error: unknown) => error);

function advance(durationMs: number, stepMs = 50): void {
  for (let passedMs = 0; passedMs < durationMs; passedMs += stepMs) {
    nowMs += stepMs;
    for (const timer of [...timers]) {
      if (timer.dueMs <= nowMs && timers.delete(timer)) timer.callback();
    }
  }
}

/** Time stands still from the kill on, so that it cannot run out for the next process. */
async function advanceUntilKilled(child: ChildProcess): Promise<void> {
  const kill = jest.spyOn(child, 'kill');
  await eventually(() => {
    if (kill.mock.calls.length === 0) advance(1000);
    return child.signalCode === 'SIGKILL';
  });
}

function stop(child: ChildProcess): ChildProcess {
  child.kill('SIGSTOP');
  return child;
}

/** Replaces what /proc says about all processes. */
function fakeProc(read: () => string): void {
  jest
    .spyOn(fs, 'readFileSync')
    .mockImplementation((path, options) =>
      String(path).startsWith('/proc/') ? read() : readFileSync(path, options),
    );
}

const formatStat = (state: string, cpuMs: number): string =>
  `1 (a) b) ${state} 0 0 0 0 0 0 0 0 0 0 ${cpuMs / 10} 0`;

function throwMissing(): never {
  throw Object.assign(new Error('no such file'), { code: 'ENOENT' });
}

describe('a process that hangs is killed, and only its task fails (needs /proc)', () => {
  testWithProc.each([false, true])('while it starts, large: %s', async (isLarge) => {
    const hanging = run('echo', 1, isLarge);
    const queued = run('echo', 2, isLarge);
    await advanceUntilKilled(stop(lastChild()));
    expect(String(await hanging)).toMatch(UNRESPONSIVE);
    expect(await queued).toBe(2);
  });

  testWithProc.each([1, 8_000_000])('before it reads a task of %d bytes', async (size) => {
    await run('echo');
    const child = stop(lastChild());
    const hanging = run('echo', Buffer.alloc(size));
    const queued = run('echo', 2);
    await advanceUntilKilled(child);
    expect(String(await hanging)).toMatch(UNRESPONSIVE);
    expect(await queued).toBe(2);
  });

  testWithProc.each([false, true])('inside a task, large: %s', async (isLarge) => {
    const hanging = run('sleep', null, isLarge);
    const queued = run('echo', 2, isLarge);
    await once(lastChild(), 'message');
    await advanceUntilKilled(lastChild());
    expect(String(await hanging)).toMatch(UNRESPONSIVE);
    expect(await queued).toBe(2);
  });
});

describe.each([
  { system: 'with /proc', readProc: () => formatStat('R', nowMs) },
  { system: 'without /proc', readProc: throwMissing },
])('$system', ({ readProc }) => {
  test.each([false, true])('an endless task is killed, large: %s', async (isLarge) => {
    fakeProc(readProc);
    const endless = run('backtrack', resolve('started'), isLarge);
    await once(lastChild(), 'message');
    await advanceUntilKilled(lastChild());
    expect(await endless).toBeInstanceOf(WorkerTimeoutError);
    expect(await run('echo', 2, isLarge)).toBe(2);
  });

  test('a start that takes too long fails', async () => {
    fakeProc(readProc);
    const starting = run('echo');
    advance(30_000);
    expect(String(await starting)).toMatch(UNRESPONSIVE);
  });
});

test.each([
  { cause: 'the process waits for a CPU', readProc: () => formatStat('R', 0), stepMs: 50 },
  { cause: 'the parent is blocked', readProc: () => formatStat('S', 0), stepMs: 20_000 },
  { cause: 'a parent without proc is blocked', readProc: throwMissing, stepMs: 20_000 },
])('nothing times out while $cause', async ({ cause, readProc, stepMs }) => {
  fakeProc(readProc);
  const result = run('waitForFile', resolve(cause));
  advance(60_000, stepMs);
  await Promise.race([result, once(lastChild(), 'message')]);
  await new Promise(setImmediate);
  advance(60_000, stepMs);
  fs.writeFileSync(resolve(cause), '');
  expect(await result).toBe('found');
});

test('closing does not wait forever for a process that survives SIGKILL', async () => {
  await run('echo');
  jest.spyOn(lastChild(), 'kill').mockReturnValueOnce(true);
  const closing = pool.close();
  advance(10_000);
  await closing;
  expect(lastChild().kill('SIGKILL')).toBe(true);
});

test.each([
  { when: 'at once', failingFork: throwMissing },
  { when: 'later', failingFork: () => fork(entry, { execPath: resolve('missing') }) },
])('a spawn that fails $when fails only one task', async ({ failingFork }) => {
  jest.mocked(childProcess.fork).mockImplementationOnce(failingFork);
  const failing = run('echo', 1);
  const queued = run('echo', 2);
  expect(String(await failing)).toContain('could not start');
  expect(await queued).toBe(2);
});

test('messages that other code in the process sends are not taken for results', async () => {
  expect(await run('sendForeign')).toBe('result');
});

test('a process with an endless task exits if its parent is killed', async () => {
  const started = resolve('orphan-started');
  const script = `
    const child = require('node:child_process').fork(process.argv[1], { execArgv: [] });
    child.on('message', () => child.send({ task: 'backtrack', input: process.argv[2] }));`;
  const parent = childProcess.spawn(process.execPath, ['-e', script, entry, started]);
  await eventually(() => fs.existsSync(started));
  parent.kill('SIGKILL');
  // The child shares the pipes of its parent, so they close when both have ended.
  expect(await once(parent, 'close')).toEqual([null, 'SIGKILL']);
});
