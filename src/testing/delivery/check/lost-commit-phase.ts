/**
 * The phase of a check that tests exactly-once. It loses a commit, as a crash of the service would,
 * so that the service gets the same input again.
 */
import { invariant } from '../../../base/invariant';
import { OperatorError } from '../../../base/operator-error';
import type { CheckDriver } from './driver';

/**
 * Loses the commit of one input, and throws a verdict if the service repeats an effect. Returns
 * whether the service has processed that input twice.
 */
export async function testLostCommit(driver: CheckDriver): Promise<boolean> {
  const { group: groupId, guarantee } = driver.settings;
  const { redeliveries } = driver.environment;
  invariant(guarantee === 'exactly-once', 'only a check of exactly-once loses a commit');
  const phase = await driver.startPhase();
  const earlierCount = redeliveries.countRedelivered(groupId);

  // An error below ends the check, and `driver.end` then disables the redeliveries.
  redeliveries.enable(groupId);
  phase.timeline.add(`ottla will lose the next commit of ${groupId}, as in a crash`);
  await driver.produceInput();
  await waitForRedelivery(driver);
  redeliveries.disable(groupId);

  phase.markActive();
  await driver.watchUntilQuiet();
  await driver.verdicts.checkNothingRepeated(driver.sinks, 'its commit was lost');
  if (await driver.isInputCommitted()) {
    driver.summary.addResult('After a commit was lost, it repeated no effect.');
  } else {
    driver.summary.addResult('After a commit was lost, it did not commit that input.');
  }
  return redeliveries.countRedelivered(groupId) > earlierCount;
}

/**
 * Runs `testLostCommit` for a service with effects outside the transaction of its offsets. Such a
 * service passes only if these effects are in the user's sink, and if it got its input again.
 */
export async function requireRedelivery(driver: CheckDriver): Promise<void> {
  const { areOutputsAtomic } = driver.baseline;
  const isRedelivered = await testLostCommit(driver);
  if (!areOutputsAtomic) {
    throw driver.createInconclusiveError(
      'its writes and offsets are not in one transaction, but a lost commit repeated no ' +
        'output. The broker cannot see whether that also holds after a crash',
    );
  }
  if (!isRedelivered) {
    throw driver.createInconclusiveError(
      'it did not process its input again after a lost commit. It has stopped, or keeps its ' +
        "offsets outside Kafka. Only 'at-least-once' can be checked for such a service",
    );
  }
  driver.summary.addUntested(
    'a restart, after which a service forgets the ids that it keeps in memory',
  );
}

async function waitForRedelivery(driver: CheckDriver): Promise<void> {
  const group = await driver.refreshGroup();
  try {
    await driver.environment.redeliveries.waitForGroup(group, {
      timeoutMs: driver.settings.timeout,
    });
  } catch (error) {
    throw error instanceof OperatorError ? driver.createInconclusiveError(error.text) : error;
  }
}
