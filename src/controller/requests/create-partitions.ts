/** CreatePartitions: adds partitions to topics (KIP-195). */
import type { NodeId } from '../../base/ids';
import { partitionRecord } from '../../metadata/records/conversion';
import type { MetadataRecord } from '../../metadata/records/metadata-record';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { CreatePartitions } from '../../protocol/apis/create-partitions';
import type { ControllerContext, ControllerResult, RequestEnv } from '../context';
import {
  assignReplicas,
  manualAssignmentError,
  newPartition,
  noActiveReplicaMessage,
} from '../partitions/new-partitions';
import { checkRecordCount, isRejected, overQuota, type Rejected, rejected } from '../rejections';
import { splitDuplicates } from './duplicates';

type Request = RequestOf<typeof CreatePartitions>;
type RequestedTopic = Request['topics'][number];
type Response = ResponseDraft<typeof CreatePartitions>;

export function createPartitions(
  context: ControllerContext,
  request: Request,
  env: RequestEnv,
): ControllerResult<Response> {
  const { unique, duplicates } = splitDuplicates(request.topics, ({ name }) => name);
  const records: MetadataRecord[] = [];
  const results: Response['results'][number][] = duplicates.map((name) => ({
    name,
    ...rejected('INVALID_REQUEST', 'Duplicate topic name.'),
  }));
  for (const topic of unique) {
    const added = addPartitions(context, topic, env);
    if (!isRejected(added)) records.push(...added);
    // A single topic can use up the partition limit of the whole request.
    checkRecordCount(records.length);
    results.push({ name: topic.name, ...(isRejected(added) ? added : rejected('NONE')) });
  }
  return { records: request.validateOnly ? [] : records, response: { results } };
}

function addPartitions(
  context: ControllerContext,
  requested: RequestedTopic,
  env: RequestEnv,
): readonly MetadataRecord[] | Rejected {
  const topic = context.image.topicByName(requested.name);
  if (topic === undefined) return rejected('UNKNOWN_TOPIC_OR_PARTITION');
  const existing = topic.partitions.length;
  const additional = requested.count - existing;
  // Kafka's PlaintextAdminIntegrationTest compares the next three messages.
  if (additional === 0) {
    return rejected('INVALID_PARTITIONS', `Topic already has ${existing} partition(s).`);
  }
  if (additional < 0) {
    return rejected(
      'INVALID_PARTITIONS',
      `The topic ${requested.name} currently has ${existing} partition(s); ` +
        `${requested.count} would not be an increase.`,
    );
  }
  const given = requested.assignments?.length ?? additional;
  if (given !== additional) {
    return rejected(
      'INVALID_REPLICA_ASSIGNMENT',
      `Attempted to add ${additional} additional partition(s), but only ${given} ` +
        'assignment(s) were specified.',
    );
  }
  if (env.partitionQuota?.allows(additional) === false) return overQuota();
  // Check this before assigning replicas, because the request may ask for millions of partitions.
  checkRecordCount(additional);
  const factor = topic.partitions.get(0)?.replicas.length ?? 1;
  const assignments = assignmentsOf(context, requested, { existing, additional, factor }, env);
  if (isRejected(assignments)) return assignments;
  const records: MetadataRecord[] = [];
  for (const [offset, replicas] of assignments.entries()) {
    const index = existing + offset;
    const partition = newPartition(context, replicas);
    if (partition === undefined)
      return rejected('INVALID_REPLICATION_FACTOR', noActiveReplicaMessage(index, replicas));
    records.push(partitionRecord(topic.id, index, partition, context.metadataVersion));
  }
  return records;
}

interface PartitionIncrease {
  readonly existing: number;
  readonly additional: number;
  readonly factor: number;
}

function assignmentsOf(
  context: ControllerContext,
  { assignments }: RequestedTopic,
  { existing, additional, factor }: PartitionIncrease,
  env: RequestEnv,
): readonly (readonly NodeId[])[] | Rejected {
  if (assignments === null) {
    const replicas = assignReplicas(context, additional, factor, env);
    return typeof replicas === 'string'
      ? rejected('INVALID_REPLICATION_FACTOR', replicas)
      : replicas;
  }
  for (const [offset, { brokerIds }] of assignments.entries()) {
    const error = manualAssignmentError(context, brokerIds, factor);
    if (error !== undefined) return error;
    if (brokerIds.some((broker) => context.isActive(broker))) continue;
    const message = noActiveReplicaMessage(existing + offset, brokerIds);
    return rejected('INVALID_REPLICA_ASSIGNMENT', message);
  }
  return assignments.map(({ brokerIds }) => brokerIds);
}
