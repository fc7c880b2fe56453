/**
 * A clock that reports errors thrown by its callbacks as bugs of this node. Without it, they would
 * be uncaught exceptions in the process of a user who embeds a broker.
 */
import type { Clock } from '../platform/platform';

export function guardedClock(clock: Clock, failed: (error: unknown) => void): Clock {
  const guarded = (callback: () => void) => (): void => {
    try {
      callback();
    } catch (error) {
      failed(error);
    }
  };
  return {
    monotonicMs: () => clock.monotonicMs(),
    preciseMs: () => clock.preciseMs(),
    shift: clock.shift,
    wallMs: () => clock.wallMs(),
    setTimer: (delayMs, callback) => clock.setTimer(delayMs, guarded(callback)),
    sleep: (delayMs) => clock.sleep(delayMs),
    afterTurn: (callback) => clock.afterTurn(guarded(callback)),
    nextTurn: (callback) => clock.nextTurn(guarded(callback)),
    onGap: (listener) => clock.onGap((gapMs) => guarded(() => listener(gapMs))()),
  };
}
