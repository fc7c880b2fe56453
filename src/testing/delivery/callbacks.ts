/**
 * Lets a check call the user's functions, which may be in another process. Each call is the
 * response to a request of the client, and its result arrives with the next request.
 */
import { ArgumentError } from '../../base/argument-error';
import { deferred } from '../../base/deferred';
import { check, integer } from '../helpers/arguments';
import type { CheckAction } from './types';

interface Call {
  readonly action: CheckAction;
  readonly input?: number;
}

export class Callbacks {
  #next = deferred<Call>();
  #pending: { readonly action: CheckAction; resolve(count: number): void } | undefined;

  /** Resolves when the check needs the client. */
  get next(): Promise<Call> {
    return this.#next.promise;
  }

  /** Resolves with the result of `count`, or else with 0. Never resolves if the client cancels. */
  call(action: CheckAction, input?: number): Promise<number> {
    const { promise, resolve } = deferred<number>();
    this.#pending = { action, resolve };
    this.#next.resolve(input === undefined ? { action } : { action, input });
    return promise;
  }

  /** The client has performed the call. */
  complete(count: number | undefined): void {
    const pending = this.#pending;
    if (pending === undefined) {
      throw new ArgumentError('continueCheck: wait for the previous call to return.');
    }
    if (pending.action === 'count') {
      check('checkGuarantee', 'the result of sink.count()', count, integer(0));
    }
    this.#pending = undefined;
    this.#next = deferred<Call>();
    pending.resolve(count ?? 0);
  }
}
