/** A coordinator that gives a partition to its new owner while the old one is still revoking it. */
import { ConsumerGroupUpdate } from '../../../src/group/consumer/update';
import { type PlantedBug, patch } from './planted-bug';

export const assignsBeforeRevoking: PlantedBug = {
  name: 'assigns-before-revoking',
  nodes: 1,
  maxSeeds: 40,
  firstSeed: 24,
  needsConsumerGroup: true,
  plant: () =>
    patch(
      ConsumerGroupUpdate.prototype,
      'write',
      (write) =>
        function (this: ConsumerGroupUpdate, record) {
          if (record.type === 'ConsumerGroupCurrentMemberAssignment' && record.value !== null) {
            Object.assign(record.value, { partitionsPendingRevocation: [] });
          }
          write.call(this, record);
        },
    ),
};
