/**
 * Searches over many seeds for `npm run simulate -- --ci --all`. Bugs are planted on purpose, and
 * the simulation must find each of them. `npm test` runs a small sample.
 */
import { startBrokerNode } from './broker-node';
import { RandomStream } from './engine/random-stream';
import { type PlantedBug, withPlanted } from './planted/planted-bug';
import { runSeed } from './run-seed';
import { DEFAULT_LIMITS, drawScenario } from './world/scenario';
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
  throw new Error(`none of ${maxSeeds} seeds found the bug`);
}

/** Returns the options of a simulation in which the real broker has this bug. */
export function plantedWorld(plant: PlantedBug, seed: number): WorldOptions {
  const limits = {
    ...DEFAULT_LIMITS,
    nodes: plant.nodes,
    focus: plant.focus,
    consumerGroupProbability: plant.needsConsumerGroup ? 1 : 0,
    tinyTurnsProbability: 0,
    lostNodeProbability: plant.needsLostNode ? 1 : 0,
  };
  const scenario = drawScenario(new RandomStream(seed, 'scenario'), limits);
  return {
    seed,
    limits,
    startNode: startBrokerNode,
    scenario: plant.adjustScenario?.(scenario) ?? scenario,
  };
}

/** Searches for a planted bug, and checks that the same simulation passes without it. */
export async function findPlanted(plant: PlantedBug): Promise<WorldReport> {
  const { firstSeed = 1, maxSeeds } = plant;
  const found = await withPlanted(plant, () =>
    firstFailure(maxSeeds, (attempt) => plantedWorld(plant, firstSeed - 1 + attempt)),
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
