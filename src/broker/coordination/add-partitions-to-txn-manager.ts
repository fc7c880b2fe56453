/**
 * Asks the coordinator of a transaction, here or on another broker, to add partitions to it or to
 * check that they belong to it (KIP-890).
 */
import { addTo } from '../../base/group-by';
import type { NodeId, TopicPartition } from '../../base/ids';
import type { MetadataImage } from '../../metadata/image/image';
import type { Logger } from '../../platform/platform';
import type { ResponseOf } from '../../protocol/api';
import { AddPartitionsToTxn } from '../../protocol/apis/add-partitions-to-txn';
import { type ErrorCode, Errors } from '../../protocol/errors';
import type { TransactionCoordinator } from '../../server/coordinators';
import { transactionPartitions } from '../../server/handlers/transactions/transaction-partitions';
import type { TransactionalProducer, TransactionVerifier } from '../../server/services';
import type { InterBrokerClient } from '../connections/inter-broker-client';

export interface AddPartitionsToTxnManagerOptions {
  readonly nodeId: NodeId;
  readonly logger: Logger;
  readonly image: () => MetadataImage;
  /** The coordinator on this node. */
  readonly coordinator: TransactionCoordinator;
  /** For coordinators on other nodes. */
  readonly client: Pick<InterBrokerClient, 'request'>;
}

export class AddPartitionsToTxnManager implements TransactionVerifier {
  readonly #options: AddPartitionsToTxnManagerOptions;

  constructor(options: AddPartitionsToTxnManagerOptions) {
    this.#options = options;
  }

  async addOrVerify(
    mode: 'add' | 'verify',
    producer: TransactionalProducer,
    partitions: readonly TopicPartition[],
  ): Promise<readonly ErrorCode[]> {
    const { nodeId, image, coordinator } = this.#options;
    const coordinatorId = this.#coordinatorOf(producer.transactionalId);
    if (coordinatorId === undefined) return partitions.map(() => Errors.COORDINATOR_NOT_AVAILABLE);
    if (coordinatorId !== nodeId) return this.#send(coordinatorId, mode, producer, partitions);
    const request = { ...producer, producerId: BigInt(producer.producerId), partitions };
    return transactionPartitions(mode, request, image(), coordinator);
  }

  #coordinatorOf(transactionalId: string): NodeId | undefined {
    const { coordinator } = this.#options;
    const partition = coordinator.partitionFor(transactionalId);
    if (partition === undefined) return undefined;
    const image = this.#options.image();
    const leader = image.topicByName(coordinator.topic.name)?.partitions.get(partition)?.leader;
    const broker = leader === undefined ? undefined : image.broker(leader);
    return broker === undefined || broker.isFenced ? undefined : broker.id;
  }

  async #send(
    coordinatorId: NodeId,
    mode: 'add' | 'verify',
    producer: TransactionalProducer,
    partitions: readonly TopicPartition[],
  ): Promise<readonly ErrorCode[]> {
    const { client, logger } = this.#options;
    const transaction = {
      ...producer,
      producerId: BigInt(producer.producerId),
      verifyOnly: mode === 'verify',
      topics: topicsOf(partitions),
    };
    const request = { transactions: [transaction] };
    try {
      const response = await client.request(coordinatorId, AddPartitionsToTxn, request);
      return codesOf(response, partitions);
    } catch (error) {
      logger.debug('request to transaction coordinator failed', { coordinatorId, error });
      return partitions.map(() => Errors.NETWORK_EXCEPTION);
    }
  }
}

function topicsOf(partitions: readonly TopicPartition[]) {
  const topics = new Map<string, number[]>();
  for (const { topic, partition } of partitions) addTo(topics, topic, partition);
  return [...topics].map(([name, indexes]) => ({ name, partitions: indexes }));
}

function codesOf(
  { errorCode, resultsByTransaction }: ResponseOf<typeof AddPartitionsToTxn>,
  partitions: readonly TopicPartition[],
): readonly ErrorCode[] {
  // This broker lacks the permission, not the producer.
  const isForbidden = errorCode === Errors.CLUSTER_AUTHORIZATION_FAILED;
  if (isForbidden) return partitions.map(() => Errors.INVALID_TXN_STATE);
  if (errorCode !== Errors.NONE) return partitions.map(() => errorCode as ErrorCode);
  const codes = new Map<string, number>();
  for (const { name, resultsByPartition } of resultsByTransaction[0]?.topicResults ?? []) {
    for (const { partitionIndex, partitionErrorCode } of resultsByPartition) {
      codes.set(`${name}:${partitionIndex}`, partitionErrorCode);
    }
  }
  return partitions.map(({ topic, partition }) => {
    return (codes.get(`${topic}:${partition}`) ?? Errors.UNKNOWN_SERVER_ERROR) as ErrorCode;
  });
}
