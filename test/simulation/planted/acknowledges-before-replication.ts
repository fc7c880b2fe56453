/** A leader that responds to acks=all before the followers have the records. */
import { Partition } from '../../../src/replication/partition/partition';
import { type PlantedBug, patch } from './planted-bug';

export const acknowledgesBeforeReplication: PlantedBug = {
  name: 'acknowledges-before-replication',
  nodes: 3,
  maxSeeds: 10,
  plant: () =>
    patch(
      Partition.prototype,
      'allAcksResult',
      (settled) =>
        function (this: Partition, lastOffset) {
          const outcome = settled.call(this, lastOffset);
          return outcome === undefined && this.isLeader ? 0 : outcome;
        },
    ),
};
