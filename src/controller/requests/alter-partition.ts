/** AlterPartition: a leader requests ISR changes (KIP-497, KIP-704, KIP-841, KIP-903). */
import type { BrokerEpoch, NodeId } from '../../base/ids';
import type { PartitionRegistration, Topic } from '../../metadata/image/topics';
import { applyPartitionChange } from '../../metadata/records/conversion';
import type { MetadataRecord } from '../../metadata/records/metadata-record';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { AlterPartition } from '../../protocol/apis/alter-partition';
import { type ErrorName, Errors } from '../../protocol/errors';
import type { ControllerContext, ControllerResult, RequestEnv } from '../context';
import { partitionChangeRecord } from '../partitions/partition-change';
import { checkBrokerEpoch } from './broker-lifecycle';
import { repeatDetector } from './duplicates';

type Request = RequestOf<typeof AlterPartition>;
type RequestedPartition = Request['topics'][number]['partitions'][number];
type Response = ResponseDraft<typeof AlterPartition>;
type PartitionResponse = Response['topics'][number]['partitions'][number];

interface IsrMember {
  readonly brokerId: NodeId;
  /** -1 if the request does not contain it. */
  readonly brokerEpoch: BrokerEpoch;
}

export function alterPartition(
  context: ControllerContext,
  request: Request,
  { apiVersion }: RequestEnv,
): ControllerResult<Response> {
  checkBrokerEpoch(context, request.brokerId, request.brokerEpoch);
  const records: MetadataRecord[] = [];
  const isRepeated = repeatDetector();
  const topics = request.topics.map(({ topicId, partitions }) => {
    const topic = context.image.topicById(topicId);
    return {
      topicId,
      partitions: partitions.map((requested) => {
        if (topic === undefined) return failed(requested, 'UNKNOWN_TOPIC_ID');
        if (isRepeated(topicId, requested.partitionIndex))
          return failed(requested, 'INVALID_REQUEST');
        return alterOne(
          context,
          topic,
          requested,
          isrOf(requested, apiVersion),
          request.brokerId,
          records,
        );
      }),
    };
  });
  return { records, response: { errorCode: Errors.NONE, topics } };
}

function alterOne(
  context: ControllerContext,
  topic: Topic,
  requested: RequestedPartition,
  isr: readonly IsrMember[],
  brokerId: NodeId,
  records: MetadataRecord[],
): PartitionResponse {
  const partition = topic.partitions.get(requested.partitionIndex);
  if (partition === undefined) return failed(requested, 'UNKNOWN_TOPIC_OR_PARTITION');
  const error = validate(context, partition, requested, isr, brokerId);
  if (error !== undefined) return failed(requested, error);
  const record = partitionChangeRecord(context, topic, requested.partitionIndex, {
    election: context.allowsUncleanElection(topic.name) ? 'unclean' : 'online',
    isr: isr.map((member) => member.brokerId),
    isRecovering: requested.leaderRecoveryState === 1,
  });
  if (record === undefined) return accepted(requested, partition);
  records.push(record);
  const changed = applyPartitionChange(partition, record.value);
  // The change can complete a reassignment and so move the leader. The old leader learns that from
  // the metadata log.
  if (changed.leader !== brokerId) return failed(requested, 'NEW_LEADER_ELECTED');
  return accepted(requested, changed);
}

/**
 * The order of the checks is Kafka's. If the broker knows a newer epoch, this node is no longer the
 * controller.
 */
function validate(
  context: ControllerContext,
  partition: PartitionRegistration,
  requested: RequestedPartition,
  members: readonly IsrMember[],
  brokerId: NodeId,
): ErrorName | undefined {
  if (requested.leaderEpoch > partition.leaderEpoch) return 'NOT_CONTROLLER';
  if (requested.partitionEpoch > partition.partitionEpoch) return 'NOT_CONTROLLER';
  if (requested.leaderEpoch < partition.leaderEpoch) return 'FENCED_LEADER_EPOCH';
  if (brokerId !== partition.leader) return 'INVALID_REQUEST';
  if (requested.partitionEpoch < partition.partitionEpoch) return 'INVALID_UPDATE_VERSION';
  const isr = members.map(({ brokerId }) => brokerId);
  if (!isValidIsr(partition, isr)) return 'INVALID_REQUEST';
  const state = requested.leaderRecoveryState;
  if (state !== 0 && state !== 1) return 'INVALID_REQUEST';
  if (state === 1 && (isr.length > 1 || !partition.isRecovering)) return 'INVALID_REQUEST';
  return members.every((member) => isEligible(context, member)) ? undefined : 'INELIGIBLE_REPLICA';
}

function isValidIsr({ replicas, leader }: PartitionRegistration, isr: readonly NodeId[]): boolean {
  if (isr.length === 0 || new Set(isr).size < isr.length) return false;
  return isr.includes(leader) && isr.every((broker) => replicas.includes(broker));
}

function isEligible(context: ControllerContext, { brokerId, brokerEpoch }: IsrMember): boolean {
  if (!context.isActive(brokerId)) return false;
  return brokerEpoch === -1 || context.image.broker(brokerId)?.epoch === brokerEpoch;
}

function isrOf(requested: RequestedPartition, apiVersion: number): readonly IsrMember[] {
  if (apiVersion >= 3) return requested.newIsrWithEpochs;
  return requested.newIsr.map((brokerId) => ({ brokerId, brokerEpoch: -1 }));
}

function failed({ partitionIndex }: RequestedPartition, name: ErrorName): PartitionResponse {
  return {
    partitionIndex,
    errorCode: Errors[name],
    leaderId: 0,
    leaderEpoch: 0,
    isr: [],
    partitionEpoch: 0,
  };
}

function accepted(
  { partitionIndex }: RequestedPartition,
  partition: PartitionRegistration,
): PartitionResponse {
  return {
    partitionIndex,
    errorCode: Errors.NONE,
    leaderId: partition.leader,
    leaderEpoch: partition.leaderEpoch,
    isr: partition.isr,
    leaderRecoveryState: partition.isRecovering ? 1 : 0,
    partitionEpoch: partition.partitionEpoch,
  };
}
