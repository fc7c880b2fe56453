/**
 * The broker's side of `checkGuarantee()`. A check gives a running service input, injects faults,
 * and compares its commits with its effects. `runPhases` lists the phases, and
 * docs/decisions/lost-and-repeated-messages.md has the reasons for them.
 *
 * The verdicts rely on these invariants:
 * - Exactly one phase records the traffic at any time, and each input belongs to one phase.
 * - A phase injects a fault into at most one sink, and does so before its first input. So no input
 *   of the phase can have had an effect before the fault.
 * - At most one of the user's functions runs at a time, and the user's sink is never counted while
 *   it is blocked or failing.
 * - A loss is reported only for a commit that the phase has recorded, never for a timeout.
 */
import type { Group } from '../../helpers/types';
import type { GuaranteeReport } from '../types';
import { measureBatch, measureOneInput } from './baseline-phases';
import { testBlockedWrites } from './block-phase';
import type { Callbacks } from './callbacks';
import { CheckDriver, type CheckEnvironment } from './driver';
import { testFailedWrites } from './failure-phases';
import { requireRedelivery, testLostCommit } from './lost-commit-phase';
import { checkPreconditions } from './preconditions';
import type { CheckSettings } from './settings';

/** A running check. */
export interface Check {
  readonly groupId: string;
  /** The check pauses whenever it needs the client to call one of the user's functions. */
  readonly callbacks: Callbacks;
  /** Resolves if the guarantee has held, and otherwise rejects with the verdict. */
  readonly report: Promise<GuaranteeReport>;
  /** Removes the check from the traffic, and cancels it if it has no verdict yet. */
  end(): void;
}

/**
 * Starts a check, which the caller must `end` whatever its outcome. `startingGroup` resolves when
 * the service has joined its group.
 */
export function startCheck(
  settings: CheckSettings,
  environment: CheckEnvironment,
  startingGroup: Promise<Group>,
): Check {
  const driver = new CheckDriver(settings, environment);
  return {
    groupId: settings.group,
    callbacks: driver.callbacks,
    report: runPhases(driver, startingGroup),
    end: () => driver.end(),
  };
}

/** Each step throws as soon as it has a verdict against the service, or cannot reach one. */
async function runPhases(
  driver: CheckDriver,
  startingGroup: Promise<Group>,
): Promise<GuaranteeReport> {
  const { settings, baseline, summary, clock } = driver;
  const startMs = clock.monotonicMs();

  await checkPreconditions(driver, startingGroup);
  await measureOneInput(driver);
  await measureBatch(driver);
  for (const sink of driver.sinks) await testBlockedWrites(driver, sink);

  // A correct service may stop after a failed write or a rejected transaction, which leaves the
  // later phases untested. So the lost commit comes first only if the verdict depends on it.
  const areAllEffectsAtomic = baseline.areOutputsAtomic && settings.sink === undefined;
  if (settings.guarantee === 'at-least-once') {
    await testFailedWrites(driver);
  } else if (areAllEffectsAtomic) {
    await testFailedWrites(driver);
    await driver.runIfResumed('a lost commit', () => testLostCommit(driver));
  } else {
    await requireRedelivery(driver);
    await testFailedWrites(driver);
  }

  const durationMs = Math.round(clock.monotonicMs() - startMs);
  summary.printWarnings();
  return { summary: summary.format(), durationMs };
}
