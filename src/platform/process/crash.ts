/** Stops the node after a bug. */
import { InvariantError } from '../../base/invariant';
import type { Clock } from '../platform';

/** Throws the error later, outside of all callers, so that nobody catches it and the node stops. */
export function crash(clock: Pick<Clock, 'nextTurn'>, error: unknown): void {
  clock.nextTurn(() => {
    throw error;
  });
}

/** Stops the node if the error is a failed invariant. The caller handles other errors. */
export function crashOnBug(clock: Pick<Clock, 'nextTurn'>, error: unknown): void {
  if (error instanceof InvariantError) crash(clock, error);
}
