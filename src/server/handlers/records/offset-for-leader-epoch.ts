/** OffsetForLeaderEpoch 0–4 (KIP-101, KIP-279, KIP-320): returns a leader epoch's end offset. */
import { OffsetForLeaderEpoch } from '../../../protocol/apis/offset-for-leader-epoch';
import { Errors } from '../../../protocol/errors';
import { CLUSTER } from '../../../security/authorizer/operations';
import { serve } from '../../handler';
import type { Services } from '../../services';

interface RequestedPartition {
  readonly partition: number;
  readonly currentLeaderEpoch: number;
  readonly leaderEpoch: number;
}

export const offsetForLeaderEpoch = serve({
  api: OffsetForLeaderEpoch,
  checks: {
    'CLUSTER_ACTION on the cluster or DESCRIBE on the topic':
      'TOPIC_AUTHORIZATION_FAILED for the topic',
  },
  handle(request, { session }, services) {
    const isBroker = session.isAllowedSilently('clusterAction', CLUSTER);
    const topics = request.topics.map(({ topic, partitions }) => {
      const isAllowed = isBroker || session.isAllowed('describe', { type: 'topic', name: topic });
      const errorCode = Errors.TOPIC_AUTHORIZATION_FAILED;
      return {
        topic,
        partitions: partitions.map((requested) =>
          isAllowed
            ? find(topic, requested, services)
            : { partition: requested.partition, errorCode },
        ),
      };
    });
    return { topics };
  },
});

function find(topic: string, requested: RequestedPartition, { replicas }: Services) {
  const held = replicas.get(topic, requested.partition);
  const result =
    held === undefined
      ? {
          kind: 'rejected' as const,
          errorCode: replicas.missingPartitionError(topic, requested.partition),
        }
      : held.endOffsetForEpoch(requested.leaderEpoch, {
          leaderEpoch: requested.currentLeaderEpoch,
          isLeaderRequired: true,
        });
  const { partition } = requested;
  if (result.kind === 'rejected') return { partition, errorCode: result.errorCode };
  return {
    partition,
    errorCode: Errors.NONE,
    leaderEpoch: result.value?.epoch ?? -1,
    endOffset: result.value?.endOffset ?? -1,
  };
}
