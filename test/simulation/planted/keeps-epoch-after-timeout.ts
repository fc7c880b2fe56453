/**
 * A coordinator that does not increase the epoch when it aborts an expired transaction. So the
 * producer continues as if the transaction were open.
 */
import { TransactionUpdate } from '../../../src/transaction/update';
import { type PlantedBug, patch } from './planted-bug';

export const keepsEpochAfterTimeout: PlantedBug = {
  name: 'keeps-epoch-after-timeout',
  nodes: 1,
  maxSeeds: 60,
  firstSeed: 48,
  plant: () =>
    patch(
      TransactionUpdate.prototype,
      'transition',
      (transition) =>
        function (this: TransactionUpdate, before, next, reason, level) {
          if (reason.includes('longer than its timeout')) {
            const { producerEpoch } = before;
            // The markers have the same epoch. With transaction.version 2 they would need a new
            // one.
            Object.assign(next, { producerEpoch, clientVersion: 0 });
          }
          transition.call(this, before, next, reason, level);
        },
    ),
};
