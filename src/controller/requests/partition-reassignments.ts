/** AlterPartitionReassignments and ListPartitionReassignments (KIP-455, KIP-860). */
import { addTo } from '../../base/group-by';
import { isReassigning, type PartitionRegistration, type Topic } from '../../metadata/image/topics';
import type { MetadataRecord } from '../../metadata/records/metadata-record';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { AlterPartitionReassignments, ListPartitionReassignments } from '../../protocol/apis';
import { Errors } from '../../protocol/errors';
import type { ControllerContext, ControllerResult } from '../context';
import { manualAssignmentError } from '../partitions/new-partitions';
import { type PartitionTarget, partitionChangeRecord } from '../partitions/partition-change';
import { revertReassignment, startReassignment } from '../partitions/reassignment';
import { checkRecordCount, isRejected, type Rejected, rejected } from '../rejections';

type Request = RequestOf<typeof AlterPartitionReassignments>;
type RequestedPartition = Request['topics'][number]['partitions'][number];

export function alterReassignments(
  context: ControllerContext,
  request: Request,
): ControllerResult<ResponseDraft<typeof AlterPartitionReassignments>> {
  const records: MetadataRecord[] = [];
  const responses = request.topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map((requested) => {
      const changed = reassign(context, name, requested, request.allowReplicationFactorChange);
      if (!isRejected(changed)) records.push(...changed);
      const error = isRejected(changed) ? changed : rejected('NONE');
      return { partitionIndex: requested.partitionIndex, ...error };
    }),
  }));
  checkRecordCount(records.length);
  const { allowReplicationFactorChange } = request;
  return {
    records,
    response: {
      errorCode: Errors.NONE,
      errorMessage: null,
      responses,
      allowReplicationFactorChange,
    },
  };
}

export function listReassignments(
  context: ControllerContext,
  request: RequestOf<typeof ListPartitionReassignments>,
): ControllerResult<ResponseDraft<typeof ListPartitionReassignments>> {
  const requested = request.topics === null ? allReassigning(context) : request.topics;
  const topics = requested.flatMap(({ name, partitionIndexes }) => {
    const topic = context.image.topicByName(name);
    const partitions = partitionIndexes.flatMap((partitionIndex) => {
      const partition = topic?.partitions.get(partitionIndex);
      if (partition === undefined || !isReassigning(partition)) return [];
      const { replicas, addingReplicas, removingReplicas } = partition;
      return [{ partitionIndex, replicas, addingReplicas, removingReplicas }];
    });
    return partitions.length === 0 ? [] : [{ name, partitions }];
  });
  return { records: [], response: { errorCode: Errors.NONE, errorMessage: null, topics } };
}

function allReassigning(
  context: ControllerContext,
): readonly { readonly name: string; readonly partitionIndexes: readonly number[] }[] {
  const byName = new Map<string, number[]>();
  for (const { topicId, index } of context.indexes.reassigning) {
    const name = context.image.topicById(topicId)?.name ?? '';
    addTo(byName, name, index);
  }
  return [...byName].map(([name, partitionIndexes]) => ({ name, partitionIndexes }));
}

function reassign(
  context: ControllerContext,
  name: string,
  requested: RequestedPartition,
  factorMayChange: boolean,
): readonly MetadataRecord[] | Rejected {
  const topic = context.image.topicByName(name);
  if (topic === undefined) {
    return rejected('UNKNOWN_TOPIC_OR_PARTITION', `Unable to find a topic named ${name}.`);
  }
  const index = requested.partitionIndex;
  const partition = topic.partitions.get(index);
  if (partition === undefined) {
    return rejected('UNKNOWN_TOPIC_OR_PARTITION', `Unable to find partition ${name}:${index}.`);
  }
  const target =
    requested.replicas === null
      ? cancelled(context, topic, index, partition)
      : moved(context, partition, requested.replicas, factorMayChange);
  if (isRejected(target)) return target;
  const record = partitionChangeRecord(context, topic, index, target);
  return record === undefined ? [] : [record];
}

function cancelled(
  context: ControllerContext,
  topic: Topic,
  index: number,
  partition: PartitionRegistration,
): PartitionTarget | Rejected {
  if (!isReassigning(partition)) return rejected('NO_REASSIGNMENT_IN_PROGRESS');
  const mayBeUnclean = context.allowsUncleanElection(topic.name);
  const reverted = revertReassignment(partition);
  if (reverted === undefined) {
    return rejected(
      'INVALID_REPLICA_ASSIGNMENT',
      `Cancelling would leave ${topic.name}-${index} without replicas. Reassign it instead.`,
    );
  }
  if (reverted.isUnclean && !mayBeUnclean) {
    return rejected(
      'INVALID_REPLICA_ASSIGNMENT',
      `Cancelling could lose records: no original replica of ${topic.name}-${index} is in sync. ` +
        'Wait for one, or set unclean.leader.election.enable=true for the topic.',
    );
  }
  return {
    election: mayBeUnclean ? 'unclean' : 'online',
    isr: reverted.isr,
    replicas: reverted.replicas,
    addingReplicas: [],
    removingReplicas: [],
  };
}

function moved(
  context: ControllerContext,
  partition: PartitionRegistration,
  target: readonly number[],
  factorMayChange: boolean,
): PartitionTarget | Rejected {
  const error = manualAssignmentError(context, target, undefined);
  if (error !== undefined) return error;
  const { replicas, addingReplicas, removingReplicas } = partition;
  const current = new Set([...replicas, ...addingReplicas]);
  for (const broker of removingReplicas) current.delete(broker);
  if (!factorMayChange && current.size !== target.length) {
    // Kafka's ReassignPartitionsCommandTest and PlaintextAdminIntegrationTest compare this message.
    return rejected(
      'INVALID_REPLICATION_FACTOR',
      `The replication factor is changed from ${current.size} to ${target.length}`,
    );
  }
  const started = startReassignment(partition, target);
  return {
    replicas: started.replicas,
    addingReplicas: started.adding,
    removingReplicas: started.removing,
  };
}
