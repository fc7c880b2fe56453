import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeClock } from '../../../src/platform/clock/node-clock';
import type { Offload, OffloadTask } from '../../../src/platform/platform';
import { inlineOffload } from '../../../src/platform/workers/inline-offload';
import { nodeOffload } from '../../../src/platform/workers/node-offload';
import { WorkerLostError } from '../../../src/platform/workers/worker-lost-error';
import { eventually } from '../../support/eventually';

/** The tasks of the worker. They are written to a file, because a worker starts from one. */
const ENTRY = `
  const { serveOffload } = require(${JSON.stringify(require.resolve('../../../src/platform/workers/offload-worker'))});
  const { parentPort, threadId } = require('node:worker_threads');
  serveOffload([
    { name: 'sum', work: (numbers) => numbers.reduce((sum, number) => sum + number, 0) },
    { name: 'fail', work: () => { throw new RangeError('too much'); } },
    { name: 'die', work: () => process.exit(3) },
    { name: 'wait', work: (flag) => Atomics.wait(flag, 0, 0) },
    { name: 'sendForeign', work: () => {
      for (const message of [{ 'watch:import': [] }, { error: 1 }, null]) parentPort.postMessage(message);
      return 'result';
    } },
    {
      name: 'reverse',
      outputTransferList: ({ buffer }) => [buffer],
      work: (bytes) => (globalThis.reversed = bytes.slice().reverse()),
    },
    { name: 'keptBytes', work: () => globalThis.reversed.length },
    { name: 'thread', work: () => threadId },
  ]);
`;
const SUM: OffloadTask<readonly number[], number> = {
  name: 'sum',
  work: (numbers) => numbers.reduce((sum, number) => sum + number, 0),
};
const FAIL: OffloadTask<null, never> = {
  name: 'fail',
  work: () => {
    throw new RangeError('too much');
  },
};
const task = (name: string): OffloadTask<null, unknown> => ({ name, work: () => undefined });

let dir: string;
let worker: Offload;

beforeAll(() => {
  dir = mkdtempSync(join(tmpdir(), 'ottla-offload-'));
  const entry = join(dir, 'entry.js');
  writeFileSync(entry, ENTRY);
  const execArgv = ['-r', require.resolve('ts-node/register/transpile-only')];
  worker = nodeOffload(nodeClock(), { entry, execArgv, idleMs: 100 });
});
afterAll(async () => {
  await worker.close();
  rmSync(dir, { recursive: true, force: true });
});

describe.each([
  ['on another thread', (): Offload => worker],
  ['inline', (): Offload => inlineOffload(nodeClock())],
])('a task %s', (_where, make) => {
  test('returns its result, also if many tasks run at the same time', async () => {
    const offload = make();
    const sums = await Promise.all([
      offload.run(SUM, [1, 2]),
      offload.run(SUM, []),
      offload.run(SUM, [5]),
    ]);
    expect(sums).toEqual([3, 0, 5]);
  });

  test('rejects with the error of the task', async () => {
    await expect(make().run(FAIL, null)).rejects.toThrow('too much');
  });
});

test('one thread runs consecutive tasks, and is replaced after it was idle or died', async () => {
  // Concurrent tasks of earlier tests have started a second thread.
  await worker.close();
  const first = await worker.run(task('thread'), null);
  expect(await worker.run(task('thread'), null)).toBe(first);
  await expect(worker.run(task('die'), null)).rejects.toMatchObject({
    name: 'WorkerLostError',
    message: 'the worker exited with code 3',
  });
  const second = await worker.run(task('thread'), null);
  expect(second).not.toBe(first);
  await eventually(async () => {
    await nodeClock().sleep(150);
    return (await worker.run(task('thread'), null)) !== second;
  });
});

test('a long task does not delay the tasks after it', async () => {
  const flag = new Int32Array(new SharedArrayBuffer(4));
  const long = worker.run({ name: 'wait', work: (_: Int32Array) => undefined }, flag);
  expect(await worker.run(SUM, [1, 2])).toBe(3);
  Atomics.store(flag, 0, 1);
  Atomics.notify(flag, 0);
  await long;
});

test('concurrent tasks share exactly two threads', async () => {
  const threads = await Promise.all([1, 2, 3, 4].map(() => worker.run(task('thread'), null)));
  expect(new Set(threads).size).toBe(2);
});

test('the buffers in the transfer lists move to the thread and back', async () => {
  await worker.close();
  const reverse: OffloadTask<Uint8Array<ArrayBuffer>, Uint8Array> = {
    name: 'reverse',
    transferList: ({ buffer }) => [buffer],
    work: (bytes) => bytes.reverse(),
  };
  const input = Uint8Array.of(1, 2, 3);
  expect([...(await worker.run(reverse, input))]).toEqual([3, 2, 1]);
  expect(input).toHaveLength(0);
  expect(await worker.run(task('keptBytes'), null)).toBe(0);
});

/** The event loop can add at most two numbers. */
const SHORT_SUM: typeof SUM = {
  ...SUM,
  tryInline: (numbers) => (numbers.length > 2 ? undefined : SUM.work(numbers)),
};

test('while long tasks occupy all threads, a short one runs inline and others wait', async () => {
  const flag = new Int32Array(new SharedArrayBuffer(4));
  const wait = { name: 'wait', work: (_: Int32Array) => undefined };
  const long = [1, 2].map(() => worker.run(wait, flag));
  const waiting = worker.run(SHORT_SUM, [1, 2, 3]);
  expect(await worker.run(SHORT_SUM, [1, 2])).toBe(3);
  await expect(worker.run({ ...FAIL, tryInline: FAIL.work }, null)).rejects.toThrow('too much');
  Atomics.store(flag, 0, 1);
  Atomics.notify(flag, 0);
  await Promise.all(long);
  expect(await waiting).toBe(6);
});

test('a short task runs inline if no thread can be created', async () => {
  const offload = nodeOffload(nodeClock(), { entry: 'not a path' });
  expect(await offload.run(SHORT_SUM, [1, 2])).toBe(3);
  await expect(offload.run(SHORT_SUM, [1, 2, 3])).rejects.toThrow(WorkerLostError);
});

test('no number of slow tasks takes the threads of the others', async () => {
  const flag = new Int32Array(new SharedArrayBuffer(4));
  const wait = { name: 'wait', isSlow: true, work: (_: Int32Array) => undefined };
  const slow = [1, 2, 3].map(() => worker.run(wait, flag));
  expect(await worker.run(SUM, [1, 2])).toBe(3);
  Atomics.store(flag, 0, 1);
  Atomics.notify(flag, 0);
  await Promise.all(slow);
});

test('an unknown task is rejected', async () => {
  await expect(worker.run(task('unheard of'), null)).rejects.toThrow(
    'the worker serves the task unheard of',
  );
});

test('closing rejects running tasks', async () => {
  const running = worker.run(SUM, [1]);
  const outcome = expect(running).rejects.toThrow('offloading was closed');
  await worker.close();
  await outcome;
});

test('messages that other code in the thread sends are not taken for results', async () => {
  expect(await worker.run(task('sendForeign'), null)).toBe('result');
});

test('a thread that cannot be created is not blamed on the task', async () => {
  const offload = nodeOffload(nodeClock(), { entry: 'not a path' });
  await expect(offload.run(SUM, [])).rejects.toThrow(WorkerLostError);
});
