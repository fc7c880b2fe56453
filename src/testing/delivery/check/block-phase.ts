/** The phase of a check that finds a service which commits without waiting for its writes. */
import type { CheckDriver } from './driver';
import type { CheckedSink } from './sink';
import { formatSeconds } from './summary';

/** A blocked topic holds the first and the last write of an input. */
const HOLDS_PER_INPUT = 2;

/**
 * Makes the writes to a sink wait. Throws a verdict if the service commits in the meantime, or if
 * it claims exactly-once and repeats an effect afterwards.
 */
export async function testBlockedWrites(driver: CheckDriver, sink: CheckedSink): Promise<void> {
  const { sinks, baseline, summary } = driver;
  const { holdMs } = baseline;
  const phase = await driver.startPhase();
  // A service whose write times out may send a dead letter, and must wait for that too.
  phase.faults.startDeadLetterFault('hold');
  await sink.block(phase);

  // One input waits from the start of the block, and more arrive halfway through.
  await driver.produceInput();
  await driver.watchForCommit(holdMs / 2);
  await driver.produceBacklog(sink);
  await driver.watchForCommit(holdMs / 2);

  await sink.restore(phase);
  await driver.requireCommit(sinks, HOLDS_PER_INPUT * holdMs);
  await driver.verdicts.checkPartialInput(sinks);
  await driver.verdicts.checkNothingRepeated(sinks, `${sink.name} was blocked`);

  // A periodic writer, such as the relay of an outbox table, may have missed the short phases
  // before this one. Its topics must not look like a reaction to a later fault.
  baseline.addUsualTopics(phase.findUndeclaredTopics(phase.writes));
  summary.addResult(
    `It lost nothing while ${sink.name} was blocked for up to ${formatSeconds(holdMs)}.`,
  );
}
