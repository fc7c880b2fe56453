/** AssignReplicasToDirs: a broker reports in which log directories its replicas are (KIP-858). */
import type { Uuid } from '../../base/ids';
import { supports } from '../../metadata/features';
import { type Broker, hasOnlineDirectory } from '../../metadata/image/brokers';
import { directoryOf } from '../../metadata/image/topics';
import type { MetadataRecord } from '../../metadata/records/metadata-record';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { AssignReplicasToDirs } from '../../protocol/apis/assign-replicas-to-dirs';
import { type ErrorName, Errors } from '../../protocol/errors';
import type { ControllerContext, ControllerResult } from '../context';
import type { TopicIdPartition } from '../partition-indexes';
import { updateLeadersAndIsrs } from '../partitions/leader-and-isr-updates';
import { partitionChangeRecord } from '../partitions/partition-change';
import { reject } from '../rejections';
import { checkBrokerEpoch } from './broker-lifecycle';
import { repeatDetector } from './duplicates';

export function assignReplicasToDirectories(
  context: ControllerContext,
  request: RequestOf<typeof AssignReplicasToDirs>,
): ControllerResult<ResponseDraft<typeof AssignReplicasToDirs>> {
  if (!supports.directories(context.metadataVersion)) {
    reject('UNSUPPORTED_VERSION', 'AssignReplicasToDirs needs metadata.version 3.7-IV2 or later.');
  }
  const broker = checkBrokerEpoch(context, request.brokerId, request.brokerEpoch);
  const records: MetadataRecord[] = [];
  const offline: TopicIdPartition[] = [];
  const isRepeated = repeatDetector();
  const directories = request.directories.map(({ id, topics }) => ({
    id,
    topics: topics.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map(({ partitionIndex }) => {
        const assigned = isRepeated(topicId, partitionIndex)
          ? 'INVALID_REQUEST'
          : assign(context, { topicId, index: partitionIndex }, broker, id);
        if (typeof assigned === 'string') {
          return { partitionIndex, errorCode: Errors[assigned] };
        }
        records.push(...assigned);
        // A log directory that the broker did not register is offline, so its replicas cannot lead.
        if (!hasOnlineDirectory(broker, id)) offline.push({ topicId, index: partitionIndex });
        return { partitionIndex, errorCode: Errors.NONE };
      }),
    })),
  }));
  records.push(...updateLeadersAndIsrs(context, offline, { leaves: broker.id }));
  return { records, response: { errorCode: Errors.NONE, directories } };
}

function assign(
  context: ControllerContext,
  { topicId, index }: TopicIdPartition,
  broker: Broker,
  directory: Uuid,
): readonly MetadataRecord[] | ErrorName {
  const topic = context.image.topicById(topicId);
  if (topic === undefined) return 'UNKNOWN_TOPIC_ID';
  const partition = topic.partitions.get(index);
  if (partition === undefined) return 'UNKNOWN_TOPIC_OR_PARTITION';
  const previous = directoryOf(partition, broker.id);
  if (previous === undefined) return 'NOT_LEADER_OR_FOLLOWER';
  const record = partitionChangeRecord(context, topic, index, {
    directories: new Map([[broker.id, directory]]),
    // The records in a log directory that no longer exists are lost.
    ...(hasOnlineDirectory(broker, previous) ? {} : { mayHaveLostRecords: [broker.id] }),
  });
  return record === undefined ? [] : [record];
}
