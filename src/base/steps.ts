/** Runs a long computation in short turns of the event loop. */
import { nextTurn } from './next-turn';

/** At each `yield`, other work may run: the metadata, partitions and groups may change. */
export type Steps<Result = void> = Generator<void, Result>;

export interface StepClock {
  preciseMs(): number;
  nextTurn(callback: () => void): void;
}

/** Far below the 10 ms that a turn may take, because garbage collection adds its own pauses. */
const TURN_MS = 2;
/** Work with few steps finishes in the caller's turn, without reading the clock. */
const FREE_STEPS = 16;
/** A simulated clock does not see how long work takes. */
const MAX_STEPS = 2000;

/** A step must be short, such as the work for one partition. The clock is read after each. */
export async function inTurns<Result>(clock: StepClock, steps: Steps<Result>): Promise<Result> {
  for (let left = FREE_STEPS, untilMs = Infinity; ; left--) {
    if (left === 0 || (untilMs < Infinity && clock.preciseMs() >= untilMs)) {
      await nextTurn(clock);
      [left, untilMs] = [MAX_STEPS, clock.preciseMs() + TURN_MS];
    }
    const step = steps.next();
    if (step.done) return step.value;
  }
}

/** Like `Array.from(items, each)`, with one step for each item. */
export const eachInTurns = <Item, Result>(
  clock: StepClock,
  items: Iterable<Item>,
  each: (item: Item) => Result,
): Promise<Result[]> => inTurns(clock, mapping(items, each));

export function* mapping<Item, Result>(items: Iterable<Item>, each: (item: Item) => Result) {
  const results: Result[] = [];
  for (const item of items) {
    results.push(each(item));
    yield;
  }
  return results;
}

/** Like `flatMap`, with one step for each item. */
export function* flatMapping<Item, Result>(
  items: Iterable<Item>,
  each: (item: Item) => Iterable<Result>,
): Steps<Result[]> {
  const results: Result[] = [];
  for (const item of items) {
    for (const result of each(item)) results.push(result);
    yield;
  }
  return results;
}

/** Like `find`, with one step for each item. */
export function* finding<Item>(items: Iterable<Item>, test: (item: Item) => unknown) {
  for (const item of items) {
    if (test(item)) return item;
    yield;
  }
  return undefined;
}

type Order<Item> = (one: Item, other: Item) => number;
const ITEMS_PER_STEP = 16;

/** Like `toSorted`: a stable sort that returns a copy. */
export const sortInTurns = <Item>(clock: StepClock, items: readonly Item[], order: Order<Item>) =>
  inTurns(clock, sorting(items, order));

function* sorting<Item>(items: readonly Item[], order: Order<Item>): Steps<Item[]> {
  if (items.length <= ITEMS_PER_STEP) return [...items].sort(order);
  const left = yield* sorting(items.slice(0, items.length >> 1), order);
  const right = yield* sorting(items.slice(left.length), order);
  const all: Item[] = [];
  let at = 0;
  for (const item of left) {
    while (at < right.length && order(right[at] as Item, item) < 0) {
      if (all.push(right[at++] as Item) % ITEMS_PER_STEP === 0) yield;
    }
    if (all.push(item) % ITEMS_PER_STEP === 0) yield;
  }
  return all.concat(right.slice(at));
}
