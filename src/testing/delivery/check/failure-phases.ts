/**
 * The phases of a check that find a service which commits although a write has failed. A correct
 * service retries, writes a dead letter, or stops without a commit.
 */
import type { CheckPhase } from './check-phase';
import { type CheckDriver, MAX_PRODUCE_ATTEMPTS } from './driver';
import {
  computeRetryTimeoutMs,
  DEFAULT_OUTAGE_MS,
  GRACE_PERIOD_MS,
  MAX_RETRYING_MS,
} from './durations';
import type { CheckedSink, Failure } from './sink';
import { formatSeconds } from './summary';
import type { DeadLetterFault } from './write-faults';

/**
 * Runs one phase for each way in which each sink can fail. The first failure that has led to a dead
 * letter then runs again, and this time the dead letter fails too.
 */
export async function testFailedWrites(driver: CheckDriver): Promise<void> {
  const failuresWithDeadLetters: Failure[] = [];
  for (const sink of driver.sinks) {
    const { failures, untested } = sink.planFailures();
    if (failures.length > 0) await requireRunningService(driver, sink);
    for (const failure of failures) {
      await driver.runIfResumed(`a failure of ${failure.name}`, async () => {
        await testFailure(driver, failure, { deadLetterFault: 'hold' });
        if (driver.verdicts.hasDeadLetters) failuresWithDeadLetters.push(failure);
      });
    }
    for (const scenario of untested) driver.summary.addUntested(scenario);
  }

  const [failure] = failuresWithDeadLetters;
  if (failure === undefined) return;
  await driver.runIfResumed('a failure of a dead letter', () =>
    testFailure(driver, failure, { deadLetterFault: 'fail' }),
  );
}

/** A service must not pass if not even the first failure of a sink could be tested. */
async function requireRunningService(driver: CheckDriver, sink: CheckedSink): Promise<void> {
  const hasResumed = await driver.watchUntil(() => driver.hasResumed());
  if (hasResumed) return;
  throw driver.createInconclusiveError(
    `it has stopped, so no write to ${sink.name} could be made to fail. If the service ` +
      'ends after a failed write, restart it, or check one output at a time',
  );
}

/** Runs one phase: injects the failure, produces input, and judges how the service recovers. */
async function testFailure(
  driver: CheckDriver,
  failure: Failure,
  { deadLetterFault }: { deadLetterFault: DeadLetterFault },
): Promise<void> {
  const phase = await driver.startPhase();
  phase.faults.startDeadLetterFault(deadLetterFault);
  await failure.start(phase);

  let outageMs: number | undefined;
  if (failure.type === 'outage') {
    outageMs = await runOutage(driver, failure);
  } else if (failure.type === 'first write' && !driver.baseline.mergesInputs) {
    await testCommitOrder(driver, failure.sink);
  } else {
    await driver.produceInput();
  }
  await watchRetries(driver);
  if (!failure.mayHaveOccurred(phase)) {
    throw driver.createInconclusiveError(
      `it wrote too few messages to ${failure.sink.name}, so none failed`,
    );
  }

  phase.stopFaults();
  await judgeRecovery(driver, failure.sink, describeFailure(failure, deadLetterFault, outageMs));
}

/**
 * Keeps all writes failing until the service commits or stops, or else for `failFor`. Returns the
 * duration of the outage in milliseconds.
 */
async function runOutage(driver: CheckDriver, failure: Failure): Promise<number> {
  const { phase, baseline, clock } = driver;
  const { failFor } = driver.settings;
  await driver.produceInput();
  // If this times out and no write fails later, `testFailure` reports it.
  await driver.watchUntil(() => failure.mayHaveOccurred(phase));

  const startMs = clock.monotonicMs();
  // As during a block, the first input is alone at first, and more arrive while writes still fail.
  await driver.watchForCommit(Math.min(baseline.holdMs, failFor) / 2);
  await driver.produceBacklog(failure.sink);
  const hasEndedEarly = await watchOutage(driver, startMs);
  const elapsedMs = clock.monotonicMs() - startMs;
  await failure.sink.restore(phase);
  if (hasEndedEarly) return elapsedMs;

  if (failFor < DEFAULT_OUTAGE_MS) {
    driver.summary.addUntested(
      `an outage of more than ${formatSeconds(failFor)}, because of the option failFor`,
    );
  }
  // Silence during the outage must not count as having given up.
  phase.markActive();
  // A parallel handler may commit this input while the first one waits for its next attempt.
  if (!baseline.mergesInputs) await driver.produceInput();
  return failFor;
}

/** Returns whether the service has committed, or stopped for good, before `failFor` was over. */
function watchOutage(driver: CheckDriver, startMs: number): Promise<boolean> {
  const { clock, settings } = driver;
  const remainingMs = startMs + settings.failFor - clock.monotonicMs();
  let lastRunningMs = startMs;
  return driver.watchUntil(() => {
    if (driver.isServiceRunning) lastRunningMs = clock.monotonicMs();
    const hasStopped = clock.monotonicMs() - lastRunningMs >= GRACE_PERIOD_MS;
    return hasStopped || driver.isInputCommitted();
  }, remainingMs);
}

/** Lets later inputs overtake one whose write fails. The summary says so if none could. */
async function testCommitOrder(driver: CheckDriver, sink: CheckedSink): Promise<void> {
  const { phase, baseline, summary } = driver;
  const messagesPerPartition = await driver.produceBatch();
  await watchRetries(driver);

  // The faults count only distinct, readable records, but also those that a retry has added.
  const firstWriteSize = phase.writes.find(({ topic }) => topic === sink.name)?.recordCount ?? 0;
  const failedRecordCount = Math.max(firstWriteSize, phase.faults.countFailedRecords(sink.name));
  const effectsPerMessage = sink.effectsPerInput / baseline.messagesPerInput;
  // Nothing can overtake a message that is alone in its partition.
  if (messagesPerPartition.includes(1)) {
    summary.addUntested('the order of commits, because produce wrote to different partitions');
  } else if (failedRecordCount > effectsPerMessage) {
    summary.addUntested(
      'the order of commits, because the writes of several inputs failed together',
    );
  }
}

/** Judges what the service does once writes succeed again. `cause` is from `describeFailure`. */
async function judgeRecovery(driver: CheckDriver, sink: CheckedSink, cause: string): Promise<void> {
  const { phase, verdicts, sinks, summary } = driver;
  const wasRunning = driver.isServiceRunning;
  await provokeCommit(driver);
  await driver.watchUntilQuiet();
  await verdicts.checkPartialInput(sinks);
  await verdicts.checkNothingRepeated(sinks, cause);
  summary.addResult(await describeRecovery(driver, cause));

  if (sink.kind !== 'user') return;
  const isStuck = wasRunning && driver.isServiceRunning && phase.commits.length === 0;
  if (isStuck) {
    summary.addWarning(
      'It stayed in its group, but did not resume after sink.fail() was undone. If its write ' +
        'is waiting for an open transaction of the test, no failure was tested.',
    );
  }
}

/**
 * Produces more input if the failed message is still uncommitted. Some services skip only its
 * commit, and then lose it by committing the next message. It repeats this while writes keep
 * failing, until `produceBehindFailedMessage` throws because of too many inputs.
 */
async function provokeCommit(driver: CheckDriver): Promise<void> {
  const { phase } = driver;
  const maxInputs = phase.inputs.length + MAX_PRODUCE_ATTEMPTS;
  while (!(await driver.isInputCommitted()) && driver.isServiceRunning) {
    const earlierFailureCount = countFailedWrites(phase);
    await produceBehindFailedMessage(driver, maxInputs);
    await watchRetries(driver);
    // After an error, librdkafka's next write can fail too, because it skips a sequence number.
    if (countFailedWrites(phase) === earlierFailureCount) return;
  }
}

/** Produces until an input reaches a partition with uncommitted messages, or all are committed. */
async function produceBehindFailedMessage(driver: CheckDriver, maxInputs: number): Promise<void> {
  const { phase, inputTopics } = driver;
  const uncommittedCounts = await inputTopics.countMessagesAfter(phase.committedOffsets);
  const startOffsets = await inputTopics.readEndOffsets();
  while (!(await driver.isInputCommitted())) {
    if (phase.inputs.length >= maxInputs) {
      throw driver.createInconclusiveError(
        'no later input reached the partition of the failed message and succeeded. Make ' +
          'produce use the same key each time',
      );
    }
    await driver.produceInput();
    // The input may have to pass through the service to reach one of the group's own topics.
    await driver.watchUntilQuiet();
    const newCounts = await inputTopics.countMessagesAfter(startOffsets);
    if ([...newCounts.keys()].some((partition) => uncommittedCounts.has(partition))) return;
  }
}

/** Watches until the service has committed its input, or has stopped retrying. */
async function watchRetries(driver: CheckDriver): Promise<void> {
  const isSettled = () =>
    driver.phase.isQuiet(getRetryTimeoutMs(driver)) || driver.isInputCommitted();
  await driver.watchUntil(isSettled, driver.baseline.holdMs + MAX_RETRYING_MS);
}

function getRetryTimeoutMs({ baseline, phase }: CheckDriver): number {
  return computeRetryTimeoutMs({
    holdMs: baseline.holdMs,
    backlogMs: baseline.msPerInput * phase.inputs.length,
    backoffMs: phase.faults.backoffMs,
  });
}

function countFailedWrites({ writes }: CheckPhase): number {
  return writes.filter(({ state }) => state === 'failed').length;
}

/** Says what the phase has done, such as "all writes to invoices had failed for 30 s". */
function describeFailure(
  { name }: Failure,
  deadLetterFault: DeadLetterFault,
  outageMs: number | undefined,
): string {
  const cause =
    outageMs === undefined
      ? `${name} had failed`
      : `${name} had failed for ${formatSeconds(outageMs)}`;
  return deadLetterFault === 'fail' ? `${cause}, and then a dead letter` : cause;
}

async function describeRecovery(driver: CheckDriver, cause: string): Promise<string> {
  if (!(await driver.isInputCommitted())) {
    const timeout = formatSeconds(getRetryTimeoutMs(driver));
    return `After ${cause}, it did not commit that input within ${timeout}.`;
  }
  return driver.verdicts.hasDeadLetters
    ? `After ${cause}, it committed only after a dead letter.`
    : `After ${cause}, it committed only after a successful write.`;
}
