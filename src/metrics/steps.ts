/** Runs a long computation in short turns of the event loop. */
import { nextTurn } from '../base/next-turn';
import type { Clock } from '../platform/platform';

/** At each `yield`, other work may run: the metadata, partitions and groups may change. */
export type Steps<Result = void> = Generator<void, Result>;

/** Far below the limit of 10 ms, because the garbage collector adds its pauses. */
const TURN_MS = 2;

export async function inTurns<Result>(
  clock: Pick<Clock, 'preciseMs' | 'nextTurn'>,
  steps: Steps<Result>,
): Promise<Result> {
  for (;;) {
    await nextTurn(clock);
    const untilMs = clock.preciseMs() + TURN_MS;
    do {
      const step = steps.next();
      if (step.done) return step.value;
    } while (clock.preciseMs() < untilMs);
  }
}
