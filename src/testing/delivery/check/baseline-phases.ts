/**
 * The two phases of a check that inject no fault. They measure how many effects an input has and
 * how soon the service commits it, so that the later phases know what to expect.
 */
import { invariant } from '../../../base/invariant';
import { pluralize } from '../../../base/pluralize';
import { sum } from '../../../base/sum';
import { formatList } from '../../helpers/wait';
import type { CheckDriver } from './driver';
import { GRACE_PERIOD_MS } from './durations';
import type { CheckedSink } from './sink';

/** Measures the number of effects of one input in each sink. */
export async function measureOneInput(driver: CheckDriver): Promise<void> {
  const { sinks, baseline, summary } = driver;
  invariant(
    driver.lastInputNumber === 0,
    'the baseline is measured with input 1, as the verdicts say',
  );
  const phase = await driver.startPhase();
  await driver.produceInput();
  // No sink can judge this commit, because the number of effects is still unknown.
  await driver.requireCommit([]);
  await finishMeasurement(driver);

  for (const sink of sinks) {
    baseline.recordEffectsPerInput(sink.name, await sink.countEffects(phase));
  }
  baseline.writes = phase.writes;

  const effects = sinks.map(
    (sink) => `${pluralize(sink.effectsPerInput, 'effect')} in ${sink.name}`,
  );
  summary.addResult(`An input has ${formatList(effects)}.`);
  warnAboutClientSettings(driver);
}

/** Confirms the number of effects per input with several inputs at once. */
export async function measureBatch(driver: CheckDriver): Promise<void> {
  const { sinks, baseline, summary, clock } = driver;
  const userSinks = sinks.filter(({ kind }) => kind === 'user');
  const phase = await driver.startPhase();
  // If `produce` is slow, the service gets its input and commits before the batch is complete.
  // The delay keeps it from writing more to the sink until that commit has been judged.
  if (userSinks.length > 0) phase.startDelayingCommits();
  const messageCount = sum(await driver.produceBatch());
  baseline.messagesPerInput = messageCount / phase.inputs.length;

  // A topic's missing effects mean nothing until we know whether the service merges inputs.
  await driver.requireCommit(userSinks);
  phase.stopDelayingCommits();
  baseline.msPerInput = (clock.monotonicMs() - phase.startMs) / phase.inputs.length;
  await finishMeasurement(driver);

  for (const sink of sinks) await detectMergedInputs(driver, sink);
  if (baseline.mergesInputs) {
    summary.addWarning(
      'Several inputs at once had fewer effects than one by one, which is only right if it ' +
        'merges them. So the order of its commits was not tested.',
    );
  } else {
    await driver.verdicts.checkNewCommits(sinks);
  }
}

/**
 * Waits for the effects of the phase, which a broken service has only after its commit. Then adds
 * the phase's topics and commit latency to the baseline.
 */
async function finishMeasurement(driver: CheckDriver): Promise<void> {
  const { phase, baseline } = driver;
  for (const sink of driver.sinks) {
    const hasEffect = await driver.waitUntil(async () => (await sink.countEffects(phase)) > 0);
    if (!hasEffect) throw driver.createInconclusiveError(describeMissingEffect(driver, sink));
  }
  const isQuiet = await driver.waitUntilQuiet();
  if (!isQuiet) {
    throw driver.createInconclusiveError(
      'messages kept arriving in its output topics, or it did not end their transaction',
    );
  }

  baseline.addUsualTopics(phase.findUndeclaredTopics(phase.writes));
  const [firstCommit] = phase.commits;
  if (firstCommit !== undefined) {
    const latencyMs = firstCommit.arrivalMs - phase.startMs;
    baseline.commitLatencyMs = Math.max(baseline.commitLatencyMs, latencyMs);
  }
}

/** Mentions the likely mistakes: a wrong option `clientId`, or a wrong name in `outputs`. */
function describeMissingEffect(driver: CheckDriver, sink: CheckedSink): string {
  const { phase, settings, lastInputNumber } = driver;
  const undeclaredTopics = phase.findUndeclaredTopics(phase.writes);
  let reason = `it committed input ${lastInputNumber} without an effect in ${sink.name}`;
  if (settings.clientId !== undefined) reason += ` from the client ${settings.clientId}`;
  if (undeclaredTopics.length > 0) reason += `. Clients wrote to ${formatList(undeclaredTopics)}`;
  return reason;
}

/** Notes whether the service merges inputs. Any other deviation makes the check inconclusive. */
async function detectMergedInputs(driver: CheckDriver, sink: CheckedSink): Promise<void> {
  const { phase, baseline } = driver;
  const expectedCount = phase.inputs.length * sink.effectsPerInput;
  const hasAllEffects = async () => (await sink.countEffects(phase)) >= expectedCount;
  await driver.waitUntil(hasAllEffects, GRACE_PERIOD_MS);

  const count = await sink.countEffects(phase);
  if (count < sink.effectsPerInput || count > expectedCount) {
    throw driver.createInconclusiveError(
      `input 1 had ${pluralize(sink.effectsPerInput, 'effect')} in ${sink.name}, but the next ` +
        `${pluralize(phase.inputs.length, 'input')} had ${count}. Each input must have the ` +
        'same number',
    );
  }
  if (count < expectedCount) baseline.mergesInputs = true;
}

/** Warns about settings that weaken the guarantee in situations that the check does not create. */
function warnAboutClientSettings({ settings, phase, baseline, summary }: CheckDriver): void {
  if (baseline.outputWrites.some(({ acks }) => acks === 1)) {
    summary.addWarning('It writes with acks=1, so Kafka can lose a write when a leader fails.');
  }

  const needsTransactions =
    settings.guarantee === 'exactly-once' && baseline.outputWrites.length > 0;
  if (needsTransactions && phase.readsUncommitted) {
    summary.addWarning(
      'It reads with isolation.level=read_uncommitted, so it would also process the input of ' +
        'an aborted transaction.',
    );
  }
}
