/**
 * WriteTxnMarkers 0–2: a transaction coordinator, or a tool that ends a hanging transaction, writes
 * transaction markers to partitions that this broker leads (KIP-98, KIP-664). Version 2 contains
 * the transaction version of the client (KIP-890).
 */
import type { TopicPartition } from '../../../base/ids';
import type { RequestOf } from '../../../protocol/api';
import { WriteTxnMarkers } from '../../../protocol/apis/write-txn-markers';
import { ApiError, Errors } from '../../../protocol/errors';
import type { Element } from '../../../protocol/schema';
import type { TxnMarkerEntry } from '../../../replication/partition/transaction-marker';
import { CLUSTER } from '../../../security/authorizer/operations';
import { serve } from '../../handler';
import type { TransactionMarkers } from '../../services';

type Marker = Element<RequestOf<typeof WriteTxnMarkers>['markers']>;

export const writeTxnMarkers = serve({
  api: WriteTxnMarkers,
  checks: { 'ALTER or CLUSTER_ACTION on the cluster': 'CLUSTER_AUTHORIZATION_FAILED' },
  async handle({ markers }, context, { transactions }) {
    const { session } = context;
    const isAllowed =
      session.isAllowedSilently('alter', CLUSTER) || session.isAllowed('clusterAction', CLUSTER);
    if (!isAllowed) throw new ApiError(Errors.CLUSTER_AUTHORIZATION_FAILED);
    // Markers that wait for replicas must not delay the markers of other transactions.
    context.allowNextRequest();
    return { markers: await Promise.all(markers.map((one) => write(one, transactions.markers))) };
  },
});

async function write(marker: Marker, markers: TransactionMarkers) {
  const { producerId, topics } = marker;
  const end: TxnMarkerEntry = {
    producerId,
    producerEpoch: marker.producerEpoch,
    outcome: marker.transactionResult ? 'commit' : 'abort',
    coordinatorEpoch: marker.coordinatorEpoch,
    transactionVersion: marker.transactionVersion,
  };
  const writeOne = async ({ topic, partition }: TopicPartition) => ({
    partitionIndex: partition,
    errorCode: await markers.write(end, { topic, partition }),
  });
  const written = topics.map(async ({ name, partitionIndexes }) => ({
    name,
    partitions: await Promise.all(
      partitionIndexes.map((partition) => writeOne({ topic: name, partition })),
    ),
  }));
  return { producerId, topics: await Promise.all(written) };
}
