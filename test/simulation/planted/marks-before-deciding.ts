/** A coordinator that sends transaction markers before its decision is committed. */
import { DeferredEffects } from '../../../src/state-machine/deferred-effects';
import type { Scenario } from '../world/scenario';
import { type PlantedBug, patch } from './planted-bug';

/** An offset that is always committed. */
const NOTHING = -1;

export const marksBeforeDeciding: PlantedBug = {
  name: 'marks-before-deciding',
  nodes: 1,
  maxSeeds: 60,
  firstSeed: 13,
  adjustScenario: manyCommitsAndPowerLosses,
  plant: () =>
    patch(
      DeferredEffects.prototype,
      'add',
      (add) =>
        function (this: DeferredEffects, offset, effects, deadlineMs) {
          const markers = effects.filter(({ kind }) => kind === 'send');
          const rest = effects.filter(({ kind }) => kind !== 'send');
          if (markers.length > 0) add.call(this, NOTHING, markers, deadlineMs);
          if (rest.length > 0) add.call(this, offset, rest, deadlineMs);
        },
    ),
};

/**
 * The bug has an effect if a power loss happens after the markers are flushed and before the
 * decision is. So there are many transactions and slow fsyncs.
 */
function manyCommitsAndPowerLosses(scenario: Scenario): Scenario {
  const partitions = 3;
  const input = { name: 'input', partitions, segmentMs: 60_000, segmentBytes: 50_000 };
  const membership = {
    topic: input.name,
    partitions,
    group: 'transform',
    sessionTimeoutMs: 6000,
    rebalanceTimeoutMs: 2000,
  };
  const transactors = Array.from({ length: partitions }, (_, index) => ({
    name: `t${index}`,
    hasOneId: true,
    membership,
    owns: [index],
    outputPartitions: partitions,
    versions: [1] as const,
    timeoutMs: 15_000,
    abortProbability: 0,
    maxInputs: 3,
    maxPauseMs: 0,
    meanLifeMs: 20_000,
  }));
  const producer = {
    topic: input.name,
    partitions,
    name: 'pi',
    isIdempotent: true,
    maxInFlight: 1,
    maxRecordsPerBatch: 20,
    maxPadding: 0,
    maxPauseMs: 30,
    compression: 'none',
  } as const;
  return {
    ...scenario,
    crash: 'power-loss',
    topics: [input],
    producers: [producer],
    consumers: [],
    members: [],
    adminPausesMs: [],
    syncUs: 50_000,
    safetyMs: 60_000,
    meanFaultGapMs: 1500,
    transactions: {
      output: { ...input, name: 'output' },
      transactors,
      readers: [{ maxWaitMs: 50, maxBytes: 50_000 }],
      featurePausesMs: [],
    },
  };
}
