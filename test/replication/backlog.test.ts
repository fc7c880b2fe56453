import { Backlog } from '../../src/replication/backlog';

function setUp(jobMs = 0) {
  const turns: (() => void)[] = [];
  const done: number[] = [];
  const backlog = new Backlog({
    preciseMs: () => done.length * jobMs,
    nextTurn: (run) => void turns.push(run),
  });
  for (const index of [0, 1, 2, 3]) backlog.addLowPriority('state', index, () => done.push(index));
  return { backlog, done, turns, runTurn: () => turns.shift()?.() };
}

test('low-priority jobs run one per turn, or when they are needed', () => {
  const { backlog, done, turns, runTurn } = setUp();
  expect(done).toEqual([]);
  backlog.runNow('state', 2);
  runTurn();
  expect(done).toEqual([2, 0]);
  runTurn();
  runTurn();
  expect(done).toEqual([2, 0, 1, 3]);
  expect(turns).toEqual([]);
});

test('low-priority jobs do not slow down the others', () => {
  const { backlog, done, runTurn } = setUp();
  for (let index = 0; index < 150; index++) backlog.add('orders', index, () => done.push(index));
  runTurn();
  expect(done).toHaveLength(154);
});

test('a job runs only once, and the caller learns whether there was one', () => {
  const { backlog, done } = setUp();
  expect(['state', 'state', 'other'].map((topic) => backlog.runNow(topic, 2))).toEqual([
    true,
    false,
    false,
  ]);
  backlog.runAll();
  expect(done).toEqual([2, 0, 1, 3]);
});

test('a small change does not wait behind a large one', () => {
  const { backlog, done, turns } = setUp();
  for (let index = 0; index < 150; index++) backlog.add('orders', index, () => done.push(index));
  expect([done.length, turns.length]).toEqual([100, 1]);
  backlog.beginChange();
  backlog.add('small', 0, () => done.push(-1));
  expect(done.at(-1)).toBe(-1);
});

test('slow jobs end a turn after 10 ms', () => {
  const { backlog, done, runTurn } = setUp(5);
  for (let index = 0; index < 150; index++) backlog.add('orders', index, () => undefined);
  runTurn();
  expect(done).toEqual([0, 1]);
});
