/** Long work yields to the event loop, and has the same result as if it ran at once. */
import { eachInTurns, sortInTurns } from '../../src/base/steps';

/** `work` stands for 0.1 ms. */
function testClock() {
  let [nowMs, turnStartMs] = [0, 0];
  const clock = {
    turns: 0,
    longestMs: 0,
    preciseMs: () => nowMs,
    nextTurn(callback: () => void) {
      clock.turns += 1;
      turnStartMs = nowMs;
      setImmediate(callback);
    },
    work<Result>(result: Result): Result {
      nowMs += 0.1;
      clock.longestMs = Math.max(clock.longestMs, nowMs - turnStartMs);
      return result;
    },
  };
  return clock;
}

const numbers = (length: number) => Array.from({ length }, (_, index) => index);

test('short work does not wait for the next turn', async () => {
  const clock = testClock();
  expect(await eachInTurns(clock, numbers(10), clock.work)).toEqual(numbers(10));
  expect(clock.turns).toBe(0);
});

test('a long loop yields to the event loop before it has used half of its 10 ms', async () => {
  const clock = testClock();
  expect(await eachInTurns(clock, numbers(1000), clock.work)).toEqual(numbers(1000));
  expect(clock.longestMs).toBeLessThan(5);
});

test('a long loop also yields to the event loop while the clock stands still', async () => {
  const clock = testClock();
  await eachInTurns(clock, numbers(10_000), String);
  expect(clock.turns).toBeGreaterThanOrEqual(5);
});

test.each([0, 1, 17, 1000])('a sort of %i items keeps the order of equal ones', async (length) => {
  const items = numbers(length).map((at) => ({ at, key: (at * 7919) % 101 }));
  const order = (one: { key: number }, other: { key: number }) => one.key - other.key;
  expect(await sortInTurns(testClock(), items, order)).toEqual([...items].sort(order));
});

test('a long sort takes many turns', async () => {
  const clock = testClock();
  await sortInTurns(clock, numbers(1000).reverse(), (one, other) => clock.work(one - other));
  expect(clock.turns).toBeGreaterThan(100);
});
