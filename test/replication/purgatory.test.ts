import { monotonicMs } from '../../src/base/times';
import type { Timer } from '../../src/platform/platform';
import { Change, type Outcome, Purgatory } from '../../src/replication/purgatory';

/** A clock that the test controls. */
class HandClock {
  #afterTurn: (() => void)[] = [];
  #timers: { atMs: number; callback: () => void }[] = [];
  nowMs = 0;

  afterTurn(callback: () => void): void {
    this.#afterTurn.push(callback);
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    const timer = { atMs: this.nowMs + delayMs, callback };
    this.#timers.push(timer);
    const cancel = () => {
      this.#timers = this.#timers.filter((other) => other !== timer);
    };
    return { cancel };
  }

  get timerCount(): number {
    return this.#timers.length;
  }

  endTurn(): void {
    for (let next = this.#afterTurn.shift(); next !== undefined; next = this.#afterTurn.shift()) {
      next();
    }
  }

  pass(ms: number): void {
    this.nowMs = monotonicMs(this.nowMs + ms);
    const due = this.#timers.filter((timer) => timer.atMs <= this.nowMs);
    this.#timers = this.#timers.filter((timer) => timer.atMs > this.nowMs);
    for (const timer of due) timer.callback();
    this.endTurn();
  }
}

function setUp() {
  const clock = new HandClock();
  const purgatory = new Purgatory(clock);
  const outcomes: Outcome[] = [];
  const ended = (outcome: Outcome) => void outcomes.push(outcome);
  return { clock, purgatory, outcomes, ended };
}

test('an operation completes after the turn in which it has enough, never inside the change', () => {
  const { clock, purgatory, outcomes, ended } = setUp();
  const watchers = purgatory.newWatchers();
  let bytes = 0;
  const operation = purgatory.newOperation(10, 500, ended);
  operation.watch(watchers, Change.highWatermark, () => bytes);
  operation.start();
  bytes = 9;
  watchers.changed(Change.highWatermark);
  clock.endTurn();
  expect(outcomes).toEqual([]);
  bytes = 10;
  watchers.changed(Change.highWatermark);
  expect(outcomes).toEqual([]);
  clock.endTurn();
  expect(outcomes).toEqual(['completed']);
  expect(purgatory.count).toBe(0);
  expect(watchers.size).toBe(0);
  expect(clock.timerCount).toBe(0);
});

test('an operation adds up what several partitions provide', () => {
  const { clock, purgatory, outcomes, ended } = setUp();
  const all = [purgatory.newWatchers(), purgatory.newWatchers(), purgatory.newWatchers()];
  const available = [0, 0, 0];
  const operation = purgatory.newOperation(6, 500, ended);
  all.forEach((watchers, index) => {
    operation.watch(watchers, Change.end, () => available[index] ?? 0);
  });
  operation.start();
  all.forEach((watchers, index) => {
    available[index] = 2;
    expect(outcomes).toEqual([]);
    watchers.changed(Change.end);
    clock.endTurn();
  });
  expect(outcomes).toEqual(['completed']);
});

test('the sum decreases if a partition provides less than before', () => {
  const { clock, purgatory, outcomes, ended } = setUp();
  const one = purgatory.newWatchers();
  const other = purgatory.newWatchers();
  let oneGives = 5;
  let otherGives = 0;
  const operation = purgatory.newOperation(8, 500, ended);
  operation.watch(one, Change.end, () => oneGives);
  operation.watch(other, Change.end, () => otherGives);
  operation.start();
  oneGives = 0;
  one.changed(Change.end);
  otherGives = 5;
  other.changed(Change.end);
  clock.endTurn();
  expect(outcomes).toEqual([]);
  oneGives = 3;
  one.changed(Change.end);
  clock.endTurn();
  expect(outcomes).toEqual(['completed']);
});

test('an operation that has enough when it starts completes after the turn', () => {
  const { clock, purgatory, outcomes, ended } = setUp();
  const operation = purgatory.newOperation(1, 500, ended);
  operation.watch(purgatory.newWatchers(), Change.end, () => 0);
  operation.watch(purgatory.newWatchers(), Change.end, () => Number.POSITIVE_INFINITY);
  operation.start();
  expect(outcomes).toEqual([]);
  clock.endTurn();
  expect(outcomes).toEqual(['completed']);
});

test('an operation times out exactly when it is due', () => {
  const { clock, purgatory, outcomes, ended } = setUp();
  const watchers = purgatory.newWatchers();
  const operation = purgatory.newOperation(1, 500, ended);
  operation.watch(watchers, Change.end, () => 0);
  operation.start();
  clock.pass(499);
  expect(outcomes).toEqual([]);
  clock.pass(1);
  expect(outcomes).toEqual(['timed-out']);
  watchers.changed(Change.end);
  clock.pass(1000);
  expect(outcomes).toEqual(['timed-out']);
});

test('an operation ignores changes that it does not wait for', () => {
  const { clock, purgatory, ended } = setUp();
  const watchers = purgatory.newWatchers();
  const measured = jest.fn(() => 0);
  const operation = purgatory.newOperation(1, 500, ended);
  operation.watch(watchers, Change.highWatermark | Change.role, measured);
  operation.start();
  measured.mockClear();
  watchers.changed(Change.end);
  clock.endTurn();
  expect(measured).toHaveBeenCalledTimes(0);
  watchers.changed(Change.end);
  watchers.changed(Change.role);
  clock.endTurn();
  expect(measured).toHaveBeenCalledTimes(1);
});

test('a cancelled operation never completes and leaves nothing behind', () => {
  const { clock, purgatory, outcomes, ended } = setUp();
  const watchers = purgatory.newWatchers();
  const operation = purgatory.newOperation(1, 500, ended);
  operation.watch(watchers, Change.end, () => 1);
  operation.start();
  operation.cancel();
  watchers.changed(Change.end);
  clock.pass(1000);
  expect(outcomes).toEqual([]);
  expect([purgatory.count, watchers.size, clock.timerCount]).toEqual([0, 0, 0]);
});

test('a completed operation may change partitions and start operations, which are processed too', () => {
  const { clock, purgatory, outcomes, ended } = setUp();
  const watchers = purgatory.newWatchers();
  let value = 0;
  const first = purgatory.newOperation(1, 500, () => {
    value = 2;
    watchers.changed(Change.end);
    const third = purgatory.newOperation(2, 500, ended);
    third.watch(watchers, Change.end, () => value);
    third.start();
  });
  first.watch(watchers, Change.end, () => value);
  first.start();
  const second = purgatory.newOperation(2, 500, ended);
  second.watch(watchers, Change.end, () => value);
  second.start();
  value = 1;
  watchers.changed(Change.end);
  clock.endTurn();
  expect(outcomes).toEqual(['completed', 'completed']);
});

test('other operations complete even if a callback throws', () => {
  const { clock, purgatory, outcomes, ended } = setUp();
  const watchers = purgatory.newWatchers();
  for (const end of [
    () => {
      throw new Error('no');
    },
    ended,
  ]) {
    const operation = purgatory.newOperation(1, 500, end);
    operation.watch(watchers, Change.end, () => 1);
    operation.start();
  }
  expect(() => clock.endTurn()).toThrow('no');
  clock.endTurn();
  expect(outcomes.length + purgatory.count).toBe(1);
  clock.endTurn();
  expect(outcomes).toEqual(['completed']);
});

test('a listener is called once per turn with all changes', () => {
  const { clock, purgatory } = setUp();
  const watchers = purgatory.newWatchers();
  const calls: number[] = [];
  const stop = watchers.addListener((changes) => void calls.push(changes));
  watchers.changed(Change.end);
  watchers.changed(Change.highWatermark);
  expect(calls).toEqual([]);
  clock.endTurn();
  expect(calls).toEqual([Change.end | Change.highWatermark]);
  stop();
  watchers.changed(Change.end);
  clock.endTurn();
  expect(calls).toHaveLength(1);
});

test('operations can be removed in any order', () => {
  const { clock, purgatory, outcomes } = setUp();
  const watchers = purgatory.newWatchers();
  const operations = [0, 1, 2, 3].map((index) => {
    const operation = purgatory.newOperation(
      1,
      500,
      () => void outcomes.push(index as unknown as Outcome),
    );
    let available = 0;
    operation.watch(watchers, Change.end, () => available);
    operation.start();
    const give = () => {
      available = 1;
    };
    return { operation, give };
  });
  operations[1]?.operation.cancel();
  for (const { give } of operations) give();
  watchers.changed(Change.end);
  clock.endTurn();
  expect([...outcomes].sort()).toEqual([0, 2, 3]);
  expect(watchers.size).toBe(0);
});

test('an operation that is cancelled before it starts never waits', () => {
  const { clock, purgatory, ended } = setUp();
  const watchers = purgatory.newWatchers();
  const operation = purgatory.newOperation(1, 500, ended);
  operation.watch(watchers, Change.end, () => 0);
  operation.cancel();
  operation.start();
  expect([purgatory.count, watchers.size, clock.timerCount]).toEqual([0, 0, 0]);
});

test('cancelling operations twice leaves the others waiting', () => {
  const { clock, purgatory } = setUp();
  const watchers = purgatory.newWatchers();
  const completed: number[] = [];
  let available = 0;
  const operations = [0, 1, 2, 3].map((index) => {
    const operation = purgatory.newOperation(1, 500, () => completed.push(index));
    operation.watch(watchers, Change.end, () => available);
    operation.start();
    return operation;
  });
  for (const index of [0, 3, 0]) operations[index]?.cancel();
  expect([purgatory.count, watchers.size]).toEqual([2, 2]);
  available = 1;
  watchers.changed(Change.end);
  clock.endTurn();
  expect(completed.sort()).toEqual([1, 2]);
});

test('a change is reported only if a remaining listener is interested in it', () => {
  const { clock, purgatory } = setUp();
  const watchers = purgatory.newWatchers();
  const notify = jest.fn();
  const remove = watchers.addListener(jest.fn());
  watchers.addListener(jest.fn(), () => false);
  watchers.addListener(notify, (changes) => changes === Change.role);
  remove();
  remove();
  watchers.changed(Change.end);
  watchers.changed(Change.role);
  clock.endTurn();
  expect(notify.mock.calls).toEqual([[Change.role]]);
});

test('callbacks never run inside each other, and all run even if each one throws', () => {
  const { clock, purgatory } = setUp();
  for (let count = 0; count < 2; count++) {
    const operation = purgatory.newOperation(1, 500, () => {
      purgatory.drain();
      throw new Error(`${purgatory.count} left`);
    });
    operation.watch(purgatory.newWatchers(), Change.end, () => 1);
    operation.start();
  }
  expect(() => clock.endTurn()).toThrow('1 left');
  expect(() => clock.endTurn()).toThrow('0 left');
});
