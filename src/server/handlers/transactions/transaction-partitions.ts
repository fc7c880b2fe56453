/** AddPartitionsToTxn on the coordinator, for a client, for another broker, or for this one. */
import { isInternalTopic, OFFSETS_TOPIC, type TopicPartition } from '../../../base/ids';
import type { MetadataImage } from '../../../metadata/image/image';
import { type ErrorCode, Errors, errorCodeOf } from '../../../protocol/errors';
import type { PartitionsRequest } from '../../../transaction/add-partitions';
import type { TransactionCoordinator } from '../../coordinators';

/** `add-for-client`: the client itself sent the request, so it does not support version 2. */
export type AddPartitionsMode = 'add' | 'add-for-client' | 'verify';

/** The `transaction.version` of the client. Brokers add partitions only for version 2 (KIP-890). */
const VERSIONS = { add: 2, 'add-for-client': 0 } as const;

/** An error code for each partition, in order. If one of them does not exist, none is added. */
export async function transactionPartitions(
  mode: AddPartitionsMode,
  request: PartitionsRequest,
  image: MetadataImage,
  coordinator: TransactionCoordinator,
  /** Whether the client may write to a topic. Brokers may write to all. */
  mayWrite: (topic: string) => boolean = () => true,
): Promise<readonly ErrorCode[]> {
  const { transactionalId, partitions } = request;
  const checks = partitions.map((one) =>
    mayWrite(one.topic) ? checkPartition(mode, one, image) : Errors.TOPIC_AUTHORIZATION_FAILED,
  );
  if (checks.some((code) => code !== Errors.NONE)) {
    return checks.map((code) => (code === Errors.NONE ? Errors.OPERATION_NOT_ATTEMPTED : code));
  }
  try {
    if (mode === 'verify') {
      return await coordinator.request<readonly ErrorCode[]>(transactionalId, (all, ticket) =>
        all.verify(request, ticket),
      );
    }
    const code = await coordinator.request<ErrorCode>(transactionalId, (all, ticket, now) =>
      all.add(request, VERSIONS[mode], ticket, now),
    );
    return partitions.map(() => code);
  } catch (error) {
    const code = errorCodeOf(error);
    return partitions.map(() => code);
  }
}

/** Clients add `__consumer_offsets` with AddOffsetsToTxn. Other internal topics are forbidden. */
function checkPartition(
  mode: AddPartitionsMode,
  { topic, partition }: TopicPartition,
  image: MetadataImage,
): ErrorCode {
  const isOffsets = topic === OFFSETS_TOPIC;
  if (isInternalTopic(topic) && (mode === 'add-for-client' || !isOffsets)) {
    return Errors.TOPIC_AUTHORIZATION_FAILED;
  }
  const exists = image.topicByName(topic)?.partitions.get(partition) !== undefined;
  return exists ? Errors.NONE : Errors.UNKNOWN_TOPIC_OR_PARTITION;
}
