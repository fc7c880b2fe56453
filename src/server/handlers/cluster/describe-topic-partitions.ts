/**
 * DescribeTopicPartitions 0 (KIP-966): topics in the order of their names, one page per request,
 * with the eligible leader replicas of their partitions.
 */
import { isInternalTopic, ZERO_UUID } from '../../../base/ids';
import { topicNameError } from '../../../controller/topic-names';
import type { MetadataImage } from '../../../metadata/image/image';
import type { Topic } from '../../../metadata/image/topics';
import type { RequestOf, ResponseDraft } from '../../../protocol/api';
import { DescribeTopicPartitions } from '../../../protocol/apis/describe-topic-partitions';
import { ApiError, Errors } from '../../../protocol/errors';
import { serve } from '../../handler';
import type { Session } from '../../session';
import { partitionMetadata } from './partition-metadata';

type Request = RequestOf<typeof DescribeTopicPartitions>;
type Response = ResponseDraft<typeof DescribeTopicPartitions>;
type TopicResponse = Response['topics'][number];

export const describeTopicPartitions = serve({
  api: DescribeTopicPartitions,
  checks: {
    'DESCRIBE on each requested topic': 'TOPIC_AUTHORIZATION_FAILED, whether or not it exists',
    'DESCRIBE on each topic, if all are requested': 'the response does not contain the topic',
  },
  handle(request, { session }, services) {
    const image = services.image();
    const maxPartitions = services.settings.get('max.request.partition.size.limit');
    let remaining = Math.max(1, Math.min(maxPartitions, request.responsePartitionLimit));
    const topics: TopicResponse[] = [];
    const names = namesFrom(request, image);
    const isAll = request.topics.length === 0;
    const allowed = new Set(
      names.filter((name) => {
        const resource = { type: 'topic', name } as const;
        if (isAll) return session.isAllowedSilently('describe', resource);
        return session.isAllowed('describe', resource);
      }),
    );
    const denied = isAll ? [] : names.filter((name) => !allowed.has(name));
    const page = (nextCursor: Response['nextCursor']): Response => ({
      topics: [...topics, ...denied.map(deniedTopic)],
      nextCursor,
    });
    for (const name of allowed) {
      const isCursor = name === request.cursor?.topicName;
      const start = isCursor ? (request.cursor?.partitionIndex ?? 0) : 0;
      if (remaining === 0) return page({ topicName: name, partitionIndex: 0 });
      const topic = image.topicByName(name);
      if (topic === undefined) {
        if (request.topics.length > 0) topics.push(missingTopic(name, session));
        continue;
      }
      const end = Math.min(topic.partitions.length, start + remaining);
      topics.push(topicResponse(topic, image, session, start, end));
      if (end < topic.partitions.length) return page({ topicName: name, partitionIndex: end });
      remaining -= Math.max(0, end - start);
    }
    return page(null);
  },
});

const deniedTopic = (name: string): TopicResponse => ({
  errorCode: Errors.TOPIC_AUTHORIZATION_FAILED,
  name,
  topicId: ZERO_UUID,
  partitions: [],
});

/** The requested topics from the cursor on, sorted. */
function namesFrom({ topics, cursor }: Request, image: MetadataImage): readonly string[] {
  const first = cursor?.topicName ?? '';
  const requested = Array.from(topics.length === 0 ? image.topics() : topics, ({ name }) => name);
  const names = [...new Set(requested)].filter((name) => name >= first).sort();
  if (cursor !== null && topics.length > 0 && !names.includes(first)) {
    throw new ApiError(
      Errors.INVALID_REQUEST,
      `The cursor points to ${first}, which is not one of the requested topics.`,
    );
  }
  if (cursor !== null && cursor.partitionIndex < 0) {
    throw new ApiError(
      Errors.INVALID_REQUEST,
      `The cursor points to partition ${cursor.partitionIndex}, but partitions start at 0.`,
    );
  }
  return names;
}

/** The topic with its partitions from `start` to `end - 1`. */
function topicResponse(
  { name, id, partitions }: Topic,
  image: MetadataImage,
  session: Session,
  start: number,
  end: number,
): TopicResponse {
  const responses: TopicResponse['partitions'][number][] = [];
  for (let partitionIndex = start; partitionIndex < end; partitionIndex += 1) {
    const partition = partitions.get(partitionIndex);
    if (partition === undefined) continue;
    responses.push({
      errorCode: Errors.NONE,
      partitionIndex,
      ...partitionMetadata(image, partition, session.listener),
      eligibleLeaderReplicas: partition.elr,
      lastKnownElr: partition.lastKnownElr,
    });
  }
  return {
    errorCode: Errors.NONE,
    name,
    topicId: id,
    isInternal: isInternalTopic(name),
    partitions: responses,
    topicAuthorizedOperations: session.authorizedOperations({ type: 'topic', name }),
  };
}

function missingTopic(name: string, session: Session): TopicResponse {
  const isValid = topicNameError(name) === undefined;
  return {
    errorCode: isValid ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.INVALID_TOPIC_EXCEPTION,
    name,
    topicId: ZERO_UUID,
    isInternal: isInternalTopic(name),
    partitions: [],
    topicAuthorizedOperations: session.authorizedOperations({ type: 'topic', name }),
  };
}
