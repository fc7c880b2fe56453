/**
 * Bugs that are added to the real broker by replacing a method, so `src/` needs no flags for them.
 * `npm run simulate -- --ci --all` must find each of them.
 */
import type { Focus, Scenario } from '../world/scenario';

export interface PlantedBug {
  readonly name: string;
  /** The number of nodes in the simulations. */
  readonly nodes: number;
  /** The search must find the bug within this number of seeds. */
  readonly maxSeeds: number;
  /** Where `--ci --all` starts, by default at 1. It saves time to name a seed that finds the bug. */
  readonly firstSeed?: number;
  /** Each simulation has a group with the consumer protocol. Otherwise none has, to save time. */
  readonly needsConsumerGroup?: true;
  /** Each simulation loses a node. Otherwise none does. */
  readonly needsLostNode?: true;
  /** Each simulation has a group of this kind, and few other clients. */
  readonly focus?: Focus;
  /** The violation that the bug must cause. By default, any failure counts. */
  readonly failure?: RegExp;
  /** Changes the scenario so that the bug has an effect more often. */
  adjustScenario?(scenario: Scenario): Scenario;
  /** Adds the bug to this process, and returns how to remove it. */
  plant(): () => void;
}

/** Replaces a method with the result of `wrap`, and returns how to restore it. */
export function patch<Owner extends object, Name extends keyof Owner>(
  owner: Owner,
  name: Name,
  wrap: (original: Owner[Name]) => Owner[Name],
): () => void {
  const original = owner[name];
  owner[name] = wrap(original);
  return () => {
    owner[name] = original;
  };
}

/** Runs `work` with the bug. */
export async function withPlanted<Value>(
  plant: Pick<PlantedBug, 'plant'>,
  work: () => Promise<Value>,
): Promise<Value> {
  const restore = plant.plant();
  try {
    return await work();
  } finally {
    restore();
  }
}
