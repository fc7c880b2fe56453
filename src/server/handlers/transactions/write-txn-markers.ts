/**
 * WriteTxnMarkers 0–2: a transaction coordinator, or a tool that ends a hanging transaction, writes
 * transaction markers to partitions that this broker leads (KIP-98, KIP-664). Version 2 contains
 * the transaction version of the client (KIP-890).
 */
import type { RequestOf } from '../../../protocol/api';
import { WriteTxnMarkers } from '../../../protocol/apis/write-txn-markers';
import { ApiError, Errors } from '../../../protocol/errors';
import type { Element } from '../../../protocol/schema';
import type { TxnMarkerEntry } from '../../../replication/partition/transaction-marker';
import { CLUSTER } from '../../../security/authorizer/operations';
import { serve } from '../../handler';
import { mapInTurns } from '../../turns';

type Marker = Element<RequestOf<typeof WriteTxnMarkers>['markers']>;

export const writeTxnMarkers = serve({
  api: WriteTxnMarkers,
  checks: { 'ALTER or CLUSTER_ACTION on the cluster': 'CLUSTER_AUTHORIZATION_FAILED' },
  async handle({ markers }, context, { transactions, clock }) {
    const { session } = context;
    const isAllowed =
      session.isAllowedSilently('alter', CLUSTER) || session.isAllowed('clusterAction', CLUSTER);
    if (!isAllowed) throw new ApiError(Errors.CLUSTER_AUTHORIZATION_FAILED);
    // Markers that wait for replicas must not delay the markers of other transactions.
    context.allowNextRequest();
    const writes = markers.flatMap((marker) => {
      const entry = entryOf(marker);
      return marker.topics.flatMap(({ name: topic, partitionIndexes }) =>
        partitionIndexes.map((partition) => ({ entry, topic, partition })),
      );
    });
    const errorCodes = await mapInTurns(writes, clock, ({ entry, topic, partition }) =>
      transactions.markers.write(entry, { topic, partition }),
    );
    let next = 0;
    const withError = (partitionIndex: number) => ({
      partitionIndex,
      errorCode: errorCodes[next++] as number,
    });
    return {
      markers: markers.map(({ producerId, topics }) => ({
        producerId,
        topics: topics.map(({ name, partitionIndexes }) => ({
          name,
          partitions: partitionIndexes.map(withError),
        })),
      })),
    };
  },
});

const entryOf = (marker: Marker): TxnMarkerEntry => ({
  producerId: marker.producerId,
  producerEpoch: marker.producerEpoch,
  outcome: marker.transactionResult ? 'commit' : 'abort',
  coordinatorEpoch: marker.coordinatorEpoch,
  transactionVersion: marker.transactionVersion,
});
