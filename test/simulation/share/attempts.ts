/**
 * Counts how often leaders acquire each record. Consumers cannot do that, because a record also
 * uses an attempt if the response is lost.
 */
import { LeaderSharePartition } from '../../../src/server/share/leader-share-partition';
import { patch } from '../planted/planted-bug';
import type { RecordLedger } from './record-ledger';

let watcher: RecordLedger | undefined;

patch(
  LeaderSharePartition.prototype,
  'acquire',
  (acquire) =>
    function (this: LeaderSharePartition, ...args) {
      const delivery = acquire.apply(this, args);
      const { topic, index } = this.partition;
      for (const { firstOffset, lastOffset } of delivery?.acquiredRecords ?? []) {
        for (let offset = firstOffset; offset <= lastOffset; offset += 1) {
          watcher?.attempted(`${topic}-${index}`, offset);
        }
      }
      return delivery;
    },
);

/** Replaces the ledger of the previous simulation. Only one runs at a time. */
export function watchAttempts(ledger: RecordLedger): void {
  watcher = ledger;
}
