/**
 * Lets a check call the user's functions, which may be in another process. Each call is the
 * response to a request of the client, and its result arrives with the next request.
 */
import { ArgumentError } from '../../../base/argument-error';
import { deferred } from '../../../base/deferred';
import { invariant } from '../../../base/invariant';
import { check, integer } from '../../helpers/arguments';
import type { CheckAction } from '../types';

type Call =
  | { readonly action: 'produce' | 'count'; readonly input: number }
  | { readonly action: 'block' | 'fail' | 'undo' };

interface PendingCall {
  readonly action: CheckAction;
  resolve(count: number | undefined): void;
}

/** Passes one call at a time from the check (`call`) to the client (`nextCall`, `complete`). */
export class Callbacks {
  #nextCall = deferred<Call>();
  #pendingCall: PendingCall | undefined;

  /** Resolves when the check needs the client. */
  get nextCall(): Promise<Call> {
    return this.#nextCall.promise;
  }

  /** Asks the client how many effects an input has had in the user's sink. */
  async count(input: number): Promise<number> {
    const count = await this.call({ action: 'count', input });
    invariant(count !== undefined, 'the result of sink.count() has been validated');
    return count;
  }

  /** Asks the client to call a function. Never resolves if the client cancels the check. */
  call(call: Call): Promise<number | undefined> {
    invariant(this.#pendingCall === undefined, 'a check calls one function of the user at a time');
    const { promise, resolve } = deferred<number | undefined>();
    this.#pendingCall = { action: call.action, resolve };
    this.#nextCall.resolve(call);
    return promise;
  }

  /**
   * Resumes the check after the client has performed the call. Throws ArgumentError if no call is
   * pending, or if the result of `count` is invalid.
   */
  complete(count: number | undefined): void {
    const call = this.#pendingCall;
    if (call === undefined) {
      throw new ArgumentError('continueCheck: wait for the previous call to return.');
    }
    if (call.action === 'count') {
      check('checkGuarantee', 'the result of sink.count()', count, integer(0));
    }

    this.#pendingCall = undefined;
    this.#nextCall = deferred<Call>();
    call.resolve(count);
  }
}
