/**
 * A leader that computes the high watermark only after a write or a fetch. A follower that was lost
 * just before it could join the ISR then blocks the partition until someone writes a new record.
 */
import { Partition } from '../../../src/replication/partition/partition';
import { withFewClients } from './few-clients';
import { type PlantedBug, patch } from './planted-bug';

export const waitsForLostFollower: PlantedBug = {
  name: 'waits-for-lost-follower',
  nodes: 3,
  maxSeeds: 60,
  firstSeed: 20,
  needsLostNode: true,
  failure: /until all clients are idle \(busy: SimulatedProducer/,
  // The retries of an idempotent producer are duplicates, so they append nothing.
  adjustScenario: (scenario) => ({
    ...withFewClients(scenario),
    producers: scenario.producers.slice(0, 1).map((plan) => ({ ...plan, isIdempotent: true })),
  }),
  plant: () => patch(Partition.prototype, 'advanceHighWatermark', () => () => undefined),
};
