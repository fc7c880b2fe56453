import { TimeSlicedScheduler } from '../../../src/broker/coordination/task-scheduler';

/** Each step of a job takes 1 ms. The test starts each turn of the event loop. */
function start() {
  const turns: (() => void)[] = [];
  const trace: string[] = [];
  let nowMs = 0;
  const scheduler = new TimeSlicedScheduler({
    preciseMs: () => nowMs,
    nextTurn: (callback) => turns.push(callback),
  });
  function* work(name: string, steps: number, failsAt = -1): Generator<void> {
    for (let step = 1; step <= steps; step++) {
      nowMs += 1;
      trace.push(`${name}${step}`);
      if (step === failsAt) throw new Error(`${name} failed`);
      yield;
    }
  }
  const run = (name: string, steps: number, failsAt?: number) =>
    scheduler.run(work(name, steps, failsAt), (error) =>
      trace.push(error === undefined ? `${name} done` : String(error)),
    );
  const turn = () => {
    trace.push('|');
    turns.shift()?.();
  };
  const finish = () => {
    while (turns.length > 0) turn();
    return trace.join(' ');
  };
  return { scheduler, work, run, turn, finish, trace, turns };
}

test('short jobs finish in one slice', () => {
  const { run, finish } = start();
  run('a', 2);
  run('b', 1);
  expect(finish()).toBe('| a1 a2 a done b1 b done');
});

test('a long job pauses after 10 ms, and other jobs run first', () => {
  const { run, finish } = start();
  run('a', 12);
  run('b', 1);
  expect(finish()).toBe('| a1 a2 a3 a4 a5 a6 a7 a8 a9 a10 | b1 b done a11 a12 a done');
});

test('a job that fails returns its error, and other jobs continue', () => {
  const { run, finish } = start();
  run('a', 3, 2);
  run('b', 1);
  expect(finish()).toBe('| a1 a2 Error: a failed b1 b done');
});

test('a cancelled job does not call done', () => {
  const { run, turn, finish, turns } = start();
  const job = run('a', 20);
  turn();
  job.cancel();
  run('b', 1);
  expect(finish()).toBe('| a1 a2 a3 a4 a5 a6 a7 a8 a9 a10 | b1 b done');
  expect(turns).toEqual([]);
});

test('a job that cancels itself at the end of a slice does not take another job with it', () => {
  const { scheduler, work, run, finish } = start();
  function* cancelling(): Generator<void> {
    Array.from(work('a', 10));
    yield job.cancel();
  }
  const job = scheduler.run(cancelling(), () => undefined);
  run('b', 1);
  expect(finish()).toMatch(/a10 \| b1 b done$/);
});
