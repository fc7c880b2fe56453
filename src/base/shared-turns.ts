/** Lets many tasks that are ready at once share a short part of each turn of the event loop. */
import type { StepClock } from './steps';

const MAX_STEPS_PER_TURN = 16;
const MAX_TURN_MS = 2;

/** Resolves when the caller may do one short step, after all earlier callers. */
export type TakeTurn = () => Promise<void>;

export function sharedTurns(clock: StepClock): TakeTurn {
  const waiting: (() => void)[] = [];
  let isPlanned = false;

  // Each step has a callback of its own. Node runs the promises of a step before the next
  // callback, so the clock sees their work too.
  const planTurn = (): void => {
    isPlanned = waiting.length > 0;
    if (!isPlanned) return;
    let untilMs: number | undefined;
    for (let step = 0; step < MAX_STEPS_PER_TURN; step++) {
      clock.nextTurn(() => {
        const nowMs = clock.preciseMs();
        untilMs ??= nowMs + MAX_TURN_MS;
        if (nowMs < untilMs) waiting.shift()?.();
      });
    }
    clock.nextTurn(planTurn);
  };

  return () =>
    new Promise((resolve) => {
      waiting.push(resolve);
      if (!isPlanned) planTurn();
    });
}
