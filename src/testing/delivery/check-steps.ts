/** `checkGuarantee` calls the user's function between the steps of a check that a broker runs. */
import { check, OBJECT, rule } from '../helpers/arguments';
import type { DeliveryCalls, GuaranteeCheck, GuaranteeReport } from './types';

const FUNCTION = rule('a function that writes input', (value) => typeof value === 'function');

export async function checkGuarantee(
  broker: DeliveryCalls,
  given: GuaranteeCheck,
): Promise<GuaranteeReport> {
  check('checkGuarantee', 'options', given, OBJECT);
  const { produce, ...options } = given;
  check('checkGuarantee', 'options.produce', produce, FUNCTION);
  let step = await broker.startCheck(options);
  while (step.report === undefined) {
    try {
      await produce(step.round as number);
    } catch (error) {
      await broker.continueCheck(step.id, { cancel: true });
      throw error;
    }
    step = await broker.continueCheck(step.id);
  }
  return step.report;
}
