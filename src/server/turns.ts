/** Spreads the work for a large request over several turns, so that other clients can run. */
import { nextTurn } from '../base/next-turn';
import { isPromise, whenReady } from '../base/when-ready';
import type { Clock } from '../platform/platform';

type TurnClock = Pick<Clock, 'preciseMs' | 'nextTurn'>;

/** The count also covers work that the clock does not see, because it runs in promises. */
const ITEMS_PER_TURN = 1000;
const MAX_TURN_MS = 10;

/**
 * Like `Promise.all(items.map(each))`, but with at most 1,000 items or 10 ms per turn. There is no
 * promise if one turn was enough and `each` has returned none. `keep` is called in the first turn
 * for each item that has to wait, for example to copy its records.
 */
export function mapInTurns<Item, Result>(
  items: readonly Item[],
  clock: TurnClock,
  each: (item: Item) => Result | Promise<Result>,
  keep?: (item: Item) => void,
): readonly Result[] | Promise<readonly Result[]> {
  if (items.length === 1) {
    // Most requests have one item, and need neither the clock nor a list that grows.
    const only = each(items[0] as Item);
    return isPromise(only) ? Promise.all([only]) : [only];
  }
  const results: (Result | Promise<Result>)[] = [];
  const isDone = runTurn(items, clock, each, results);
  if (isDone) return results.some(isPromise) ? Promise.all(results) : (results as Result[]);
  if (keep !== undefined) items.slice(results.length).forEach(keep);
  return runLaterTurns(items, clock, each, results);
}

async function runLaterTurns<Item, Result>(
  items: readonly Item[],
  clock: TurnClock,
  each: (item: Item) => Result | Promise<Result>,
  results: (Result | Promise<Result>)[],
): Promise<readonly Result[]> {
  const turns: (Result[] | Promise<Result[]>)[] = [];
  for (let from = 0, isDone = false; ; ) {
    const turn = results.slice(from);
    const all = turn.some(isPromise) ? Promise.all(turn) : (turn as Result[]);
    // The caller gets the error below. Until then it must not count as unhandled.
    if (isPromise(all)) all.catch(() => undefined);
    turns.push(all);
    from = results.length;
    await nextTurn(clock);
    if (isDone) return (await Promise.all(turns)).flat() as Result[];
    isDone = runTurn(items, clock, each, results);
  }
}

/** Resolves when the requests of other clients have been read. Call it in the turn of a request. */
export async function yieldToOtherClients(clock: TurnClock): Promise<void> {
  // The first turn after a request begins before the sockets are read again.
  await nextTurn(clock);
  await nextTurn(clock);
}

/** Adds the next results. Returns whether they are complete. */
function runTurn<Item, Result>(
  items: readonly Item[],
  clock: TurnClock,
  each: (item: Item) => Result,
  results: Result[],
): boolean {
  const end = Math.min(items.length, results.length + ITEMS_PER_TURN);
  const untilMs = clock.preciseMs() + MAX_TURN_MS;
  try {
    while (results.length < end) {
      results.push(each(items[results.length] as Item));
      if (results.length < end && clock.preciseMs() >= untilMs) break;
    }
  } catch (error) {
    // The caller gets this error. If an earlier item fails too, that must not end the process.
    void Promise.allSettled(results);
    throw error;
  }
  return results.length === items.length;
}

/** Like `mapInTurns`, for partitions. Returns each topic with the results of its partitions. */
export function mapPartitionsInTurns<Partition, Result>(
  topics: readonly { readonly name: string; readonly partitions: readonly Partition[] }[],
  clock: TurnClock,
  each: (topic: string, partition: Partition) => Result | Promise<Result>,
): readonly TopicResults<Result>[] | Promise<readonly TopicResults<Result>[]> {
  const items: { readonly name: string; readonly partition: Partition }[] = [];
  for (const { name, partitions } of topics) {
    for (const partition of partitions) items.push({ name, partition });
  }
  const all = mapInTurns(items, clock, ({ name, partition }) => each(name, partition));
  return whenReady(all, (results) => {
    let end = 0;
    return topics.map(({ name, partitions: { length } }) => {
      end += length;
      return { name, partitions: results.slice(end - length, end) };
    });
  });
}

interface TopicResults<Result> {
  readonly name: string;
  readonly partitions: readonly Result[];
}
