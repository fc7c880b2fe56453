import { Backlog } from '../../src/replication/backlog';

function setUp() {
  const turns: (() => void)[] = [];
  const done: number[] = [];
  const backlog = new Backlog({
    preciseMs: () => 0,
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
