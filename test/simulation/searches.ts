/**
 * Searches over many seeds for `npm run simulate -- --ci --all`. Bugs are planted on purpose, and
 * the simulation must find each of them. `npm test` runs a small sample.
 */
import { startBrokerNode } from './broker-node';
import { Stream } from './engine/seeds';
import { type Plant, withPlanted } from './planted/plant';
import { runSeed } from './run-seed';
import { type Flaw, startToyNode } from './toy-node';
import { drawScenario, USUAL_LIMITS } from './world/scenario';
import type { WorldOptions, WorldReport } from './world/world';

/** Runs simulations with the seeds from 1 to `maxSeeds`, and returns the first failure. */
export async function firstFailure(
  maxSeeds: number,
  worldOf: (seed: number) => WorldOptions,
): Promise<WorldReport> {
  for (let seed = 1; seed <= maxSeeds; seed += 1) {
    const report = await runSeed(worldOf(seed));
    if (report.failure !== undefined) return report;
  }
  throw new Error(`no seed up to ${maxSeeds} has found it`);
}

/** Returns the options of a simulation in which the real broker has this bug. */
export function plantedWorld(plant: Plant, seed: number): WorldOptions {
  const limits = {
    ...USUAL_LIMITS,
    nodes: plant.nodes,
    focus: plant.focus,
    consumerGroupProbability: plant.needsConsumerGroup ? 1 : 0,
  };
  const scenario = drawScenario(new Stream(seed, 'scenario'), limits);
  return {
    seed,
    limits,
    startNode: startBrokerNode,
    scenario: plant.tailor?.(scenario) ?? scenario,
  };
}

/** Searches for a planted bug, and checks that the same simulation passes without it. */
export async function findPlanted(plant: Plant): Promise<WorldReport> {
  const found = await withPlanted(plant, () =>
    firstFailure(plant.maxSeeds, (seed) => plantedWorld(plant, seed)),
  );
  const message = found.failure?.message ?? '';
  if (plant.failure?.test(message) === false) {
    throw new Error(`seed ${found.seed} reports: ${message}`);
  }
  const { failure } = await runSeed(plantedWorld(plant, found.seed));
  if (failure !== undefined) {
    throw new Error(`seed ${found.seed} fails without the bug too: ${failure.message}`);
  }
  return found;
}

/**
 * The toy node supports only groups with one member, and no transactions. Short simulations are
 * faster.
 */
const TOY_LIMITS = {
  nodes: 1,
  maxMembers: 1,
  maxAdmins: 0,
  maxTransactors: 0,
  minSafetyMs: 4000,
  maxSafetyMs: 8000,
};

/** Returns the options of a simulation of the toy node with this bug. */
export const toyWorld = (seed: number, flaw: Flaw): WorldOptions => ({
  seed,
  limits: TOY_LIMITS,
  startNode: (platform, nodeId, scenario) => startToyNode(platform, nodeId, scenario, flaw),
});

export interface FlawSearch {
  readonly flaw: Flaw;
  readonly maxSeeds: number;
  /** The expected message of the violation. */
  readonly failure: RegExp;
}

export const FLAWS: readonly FlawSearch[] = [
  {
    flaw: 'acknowledges-before-writing',
    maxSeeds: 40,
    failure: /at offset|OUT_OF_RANGE|OUT_OF_ORDER/,
  },
  { flaw: 'never-syncs', maxSeeds: 60, failure: /at offset|OUT_OF_RANGE|had committed/ },
  { flaw: 'shows-what-is-not-synced', maxSeeds: 200, failure: /at offset|OUT_OF_RANGE/ },
  { flaw: 'forgets-producers', maxSeeds: 20, failure: /is at offsets|OUT_OF_ORDER/ },
  { flaw: 'forgets-commits', maxSeeds: 10, failure: /had committed/ },
  { flaw: 'hangs', maxSeeds: 10, failure: /it took more than/ },
  { flaw: 'miscounts', maxSeeds: 10, failure: /at offset/ },
];

/** Throws if no seed finds the bug, or if the simulation reports something else. */
export async function findFlaw({ flaw, maxSeeds, failure }: FlawSearch): Promise<WorldReport> {
  const found = await firstFailure(maxSeeds, (seed) => toyWorld(seed, flaw));
  const message = found.failure?.message ?? '';
  if (!failure.test(message)) throw new Error(`seed ${found.seed} reports: ${message}`);
  return found;
}
