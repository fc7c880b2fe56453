/** The client's side of a check: calls the user's functions when the broker asks for them. */
import { deferred } from '../../base/deferred';
import { OperatorError } from '../../base/operator-error';
import { errorMessage } from '../../base/system-error';
import { nodeClock } from '../../platform/clock/node-clock';
import { printWarning } from '../../platform/process/host-process';
import { check, OBJECT, rule } from '../helpers/arguments';
import { afterTest } from '../helpers/fault-handle';
import { DELIVERY_TIMEOUT_MS } from '../wait-timeout';
import type { CheckStep, DeliveryCalls, GuaranteeCheck, GuaranteeReport, Undo } from './types';

const FUNCTION = rule('a function', (value) => typeof value === 'function');
const UNDO = rule('a function that undoes it', (value) => typeof value === 'function');
/** Database drivers return the result of COUNT(*) as a string or a bigint. */
const COUNT = rule(
  'an integer of at least 0',
  (value) => typeof value !== 'object' && /^\d{1,15}$/.test(String(value)),
);

export async function checkGuarantee(
  broker: DeliveryCalls,
  given: GuaranteeCheck,
): Promise<GuaranteeReport> {
  checkFunctions(given);
  const { produce, sink, ...options } = given;
  const canFail = sink?.fail !== undefined;
  let step = await broker.startCheck({ ...options, ...(sink && { sink: { canFail } }) });
  let isRunning = true;
  let undo: Undo | undefined;
  /** The latest call of `block`, `fail` or their undo, which `cleanUp` must not interrupt. */
  let change = Promise.resolve();

  async function startFault(action: 'block' | 'fail'): Promise<void> {
    const result = await sink?.[action]?.();
    check('checkGuarantee', `the result of sink.${action}()`, result, UNDO);
    undo = result;
  }

  async function restoreSink(): Promise<void> {
    const pending = undo;
    undo = undefined;
    await pending?.();
  }

  async function perform({ action, input = 0 }: CheckStep): Promise<{ count?: number }> {
    if (action === 'count') {
      const count = await sink?.count(input);
      check('checkGuarantee', `the result of sink.count(${input})`, count, COUNT);
      return { count: Number(count) };
    }
    if (action === 'produce') {
      const produced = produce(input);
      await (undo === undefined ? produced : failIfStuck(produced, input, options.timeout));
    } else {
      change = action === 'block' || action === 'fail' ? startFault(action) : restoreSink();
      await change;
    }
    return {};
  }

  /** Only logs its errors, because they must not hide the verdict or the user's error. */
  async function cleanUp(): Promise<void> {
    const warn = (what: string) => (error: unknown) =>
      printWarning(`ottla: checkGuarantee could not ${what}: ${errorMessage(error)}`);
    isRunning = false;
    change = change.then(restoreSink, restoreSink).catch(warn('undo sink.block() or sink.fail()'));
    await change;
    await broker.continueCheck(step.id, { cancel: true }).catch(warn('cancel the check'));
  }

  // A test runner abandons a test that times out, and may exit before the `catch` below runs.
  afterTest(() => (isRunning ? cleanUp() : change));
  try {
    while (step.report === undefined) {
      if (!isRunning) throw new OperatorError('The check was cancelled by the end of its test.');
      step = await broker.continueCheck(step.id, await perform(step));
    }
    return step.report;
  } catch (error) {
    await cleanUp();
    throw error;
  } finally {
    isRunning = false;
  }
}

/** A `produce` that waits for the blocked sink would keep it blocked forever. */
async function failIfStuck(produced: unknown, input: number, timeout = DELIVERY_TIMEOUT_MS) {
  const { promise, reject } = deferred();
  const problem =
    `checkGuarantee: produce(${input}) did not return within ${timeout} ms. It must not use the ` +
    'sink or wait for the service, because it also runs during sink.block() and sink.fail().';
  const timer = nodeClock().setTimer(timeout, () => reject(new OperatorError(problem)));
  await Promise.race([produced, promise]).finally(() => timer.cancel());
}

function checkFunctions(given: GuaranteeCheck): void {
  check('checkGuarantee', 'options', given, OBJECT);
  check('checkGuarantee', 'options.produce', given.produce, FUNCTION);
  const { sink } = given;
  if (sink === undefined) return;
  check('checkGuarantee', 'options.sink', sink, OBJECT);
  check('checkGuarantee', 'options.sink.count', sink.count, FUNCTION);
  check('checkGuarantee', 'options.sink.block', sink.block, FUNCTION);
  if (sink.fail !== undefined) check('checkGuarantee', 'options.sink.fail', sink.fail, FUNCTION);
}
