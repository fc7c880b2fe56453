/**
 * The test's side of `checkGuarantee()`. The broker runs the check (`check/check.ts`), possibly in
 * another process, and returns a step whenever it needs one of the user's functions.
 */
import { deferred } from '../../base/deferred';
import { invariant } from '../../base/invariant';
import { OperatorError } from '../../base/operator-error';
import { errorMessage } from '../../base/system-error';
import { nodeClock } from '../../platform/clock/node-clock';
import { printWarning } from '../../platform/process/host-process';
import { check, OBJECT, rule } from '../helpers/arguments';
import { runAfterTest } from '../helpers/fault-handle';
import { DELIVERY_TIMEOUT_MS } from '../wait-timeout';
import type {
  CheckReply,
  CheckRequest,
  CheckStep,
  DeliveryCalls,
  GuaranteeCheck,
  GuaranteeReport,
  Sink,
  Undo,
} from './types';

const FUNCTION = rule('a function', (value) => typeof value === 'function');
const UNDO = rule('a function that undoes it', (value) => typeof value === 'function');
/** Up to 15 digits are always a safe integer. */
const SAFE_DIGITS = /^\d{1,15}$/;
/** Database drivers return the result of COUNT(*) as a string or a bigint. */
const COUNT = rule(
  'an integer of at least 0',
  (value) => typeof value !== 'object' && SAFE_DIGITS.test(String(value)),
);

/**
 * Runs a check to its end. Rejects with the broker's verdict, or with an error from the user's
 * functions. In either case, it first undoes an active `sink.block()` or `sink.fail()`.
 */
export async function checkGuarantee(
  broker: DeliveryCalls,
  options: GuaranteeCheck,
): Promise<GuaranteeReport> {
  validateFunctions(options);
  const userFunctions = new UserFunctions(options);
  let step = await broker.startCheck(toRequest(options));
  let isRunning = true;

  /** Can run twice. Only prints its errors, which must not hide the verdict or a user's error. */
  async function cancel(): Promise<void> {
    isRunning = false;
    await userFunctions.cleanUp();
    await broker.continueCheck(step.id, { cancel: true }).catch((error: unknown) => {
      printWarning(`ottla: checkGuarantee could not cancel the check: ${errorMessage(error)}`);
    });
  }

  // A test runner abandons a test that times out, and may exit before the `catch` below runs.
  // If the check was already cancelled, the runner must still wait for its undo.
  runAfterTest(() => (isRunning ? cancel() : userFunctions.latestSinkChange));
  try {
    while (step.report === undefined) {
      if (!isRunning) throw new OperatorError('The check was cancelled by the end of its test.');
      const reply = await userFunctions.perform(step);
      step = await broker.continueCheck(step.id, reply);
    }
    return step.report;
  } catch (error) {
    await cancel();
    throw error;
  } finally {
    isRunning = false;
  }
}

/** Calls the user's functions, and undoes each fault of the sink exactly once. */
class UserFunctions {
  #latestSinkChange = Promise.resolve();
  /** Defined while the sink is blocked or failing. */
  #undo: Undo | undefined;

  constructor(private readonly options: GuaranteeCheck) {}

  /** The latest call of `block`, `fail` or their undo, which a clean-up must not interrupt. */
  get latestSinkChange(): Promise<void> {
    return this.#latestSinkChange;
  }

  async perform({ action, input }: CheckStep): Promise<CheckReply> {
    invariant(action !== undefined, 'a step without a report has an action');
    switch (action) {
      case 'count':
        invariant(input !== undefined, 'the action count has an input');
        return { count: await this.#count(input) };
      case 'produce':
        invariant(input !== undefined, 'the action produce has an input');
        await this.#produce(input);
        return {};
      case 'block':
      case 'fail':
      case 'undo':
        this.#latestSinkChange = action === 'undo' ? this.#undoFault() : this.#startFault(action);
        await this.#latestSinkChange;
        return {};
    }
  }

  /** Undoes a fault that is active or still starting. Never rejects. */
  cleanUp(): Promise<void> {
    const undoFault = () => this.#undoFault();
    // `perform` reports an error of the previous change.
    this.#latestSinkChange = this.#latestSinkChange.then(undoFault, undoFault).catch((error) => {
      printWarning(
        `ottla: checkGuarantee could not undo sink.block() or sink.fail(): ${errorMessage(error)}`,
      );
    });
    return this.#latestSinkChange;
  }

  get #sink(): Sink {
    invariant(this.options.sink !== undefined, 'a check uses a sink only if its request has one');
    return this.options.sink;
  }

  async #count(input: number): Promise<number> {
    const count = await this.#sink.count(input);
    check('checkGuarantee', `the result of sink.count(${input})`, count, COUNT);
    return Number(count);
  }

  async #produce(input: number): Promise<void> {
    const { produce, timeout = DELIVERY_TIMEOUT_MS } = this.options;
    const result = produce(input);
    const isFaultActive = this.#undo !== undefined;
    if (isFaultActive) await failIfStuck(result, input, timeout);
    else await result;
  }

  async #startFault(action: 'block' | 'fail'): Promise<void> {
    const undo = await this.#sink[action]?.();
    check('checkGuarantee', `the result of sink.${action}()`, undo, UNDO);
    this.#undo = undo;
  }

  async #undoFault(): Promise<void> {
    const undo = this.#undo;
    this.#undo = undefined;
    await undo?.();
  }
}

/** A `produce` that waits for the blocked sink would keep it blocked forever. */
async function failIfStuck(result: unknown, input: number, timeoutMs: number): Promise<void> {
  const message =
    `checkGuarantee: produce(${input}) did not return within ${timeoutMs} ms. It must not use ` +
    'the sink or wait for the service, because it also runs during sink.block() and sink.fail().';
  const expiry = deferred();
  const timer = nodeClock().setTimer(timeoutMs, () => expiry.reject(new OperatorError(message)));
  await Promise.race([result, expiry.promise]).finally(() => timer.cancel());
}

/** The broker validates all other options. */
function validateFunctions(options: GuaranteeCheck): void {
  check('checkGuarantee', 'options', options, OBJECT);
  check('checkGuarantee', 'options.produce', options.produce, FUNCTION);

  const { sink } = options;
  if (sink === undefined) return;
  check('checkGuarantee', 'options.sink', sink, OBJECT);
  check('checkGuarantee', 'options.sink.count', sink.count, FUNCTION);
  check('checkGuarantee', 'options.sink.block', sink.block, FUNCTION);
  if (sink.fail !== undefined) check('checkGuarantee', 'options.sink.fail', sink.fail, FUNCTION);
}

/** Leaves out the functions, which cannot be sent to another process. */
function toRequest({ produce: _produce, sink, ...request }: GuaranteeCheck): CheckRequest {
  if (sink === undefined) return request;
  return { ...request, sink: { canFail: sink.fail !== undefined } };
}
