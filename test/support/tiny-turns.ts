/** Lets ordinary requests take the path of large ones. */
import type { Clock } from '../../src/platform/platform';

/** No turn of a node may take longer. */
const TURN_MS = 10;

/**
 * From now on, the time of a turn is used up whenever the owner of this clock checks it. So a
 * request takes one turn for each of its items. Timers and all other times stay as they are.
 */
export function useTinyTurns(clock: Pick<Clock, 'preciseMs'>): void {
  const preciseMs = clock.preciseMs.bind(clock);
  let spentMs = 0;
  clock.preciseMs = () => {
    // One more, so that the rounding of fractions cannot leave any time.
    spentMs += TURN_MS + 1;
    return preciseMs() + spentMs;
  };
}
