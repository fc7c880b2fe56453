/** The clocks of a simulated process. */
import { monotonicMs, wallMs } from '../../../src/base/times';
import type { Clock, Timer } from '../../../src/platform/platform';
import type { RandomStream } from './random-stream';
import type { SimulatedProcess } from './simulated-process';
import type { Simulation } from './simulation';

/** 2026-01-01T00:00:00Z, the time at which each simulation starts. */
const WORLD_EPOCH_MS = 1_767_225_600_000;
const TICK_US = 10_000;

export interface ClockTraits {
  /** Random numbers for the delay of timers. */
  readonly rng: RandomStream;
  /** The maximum delay of a timer. */
  readonly latenessUs: number;
  /** The difference between the machine's wall clock and the simulated time. */
  readonly wallSkewMs: () => number;
}

export function simulatedClock(
  simulation: Simulation,
  proc: SimulatedProcess,
  traits: ClockTraits,
): Clock {
  const { rng, latenessUs, wallSkewMs } = traits;
  // Each process has a different monotonic time, so that code cannot compare them.
  const baseUs = rng.below(1_000_000) * 1000 - simulation.nowUs;
  const nowUs = (): number => simulation.nowUs + baseUs - proc.uncountedUs;
  const setTimer = (delayMs: number, callback: () => void): Timer => {
    const dueUs = nowUs() + Math.max(delayMs, 0) * 1000;
    const tickUs = Math.ceil(dueUs / TICK_US) * TICK_US;
    const delayUs = tickUs - nowUs() + (latenessUs === 0 ? 0 : rng.below(latenessUs));
    const event = simulation.schedule(delayUs, 'timer', proc, callback);
    return {
      cancel: () => {
        event.action = undefined;
      },
    };
  };
  return {
    monotonicMs: () => monotonicMs(Math.floor(nowUs() / 1000)),
    preciseMs: () => nowUs() / 1000,
    wallMs: () => wallMs(Math.floor(WORLD_EPOCH_MS + simulation.nowMs + wallSkewMs())),
    setTimer,
    sleep: (delayMs) => new Promise((resolve) => void setTimer(delayMs, resolve)),
    afterTurn: (callback) => simulation.afterTurn(proc, callback),
    nextTurn: (callback) => void simulation.schedule(0, 'turn', proc, callback),
    onGap: (listener) => proc.onGap(listener),
  };
}
