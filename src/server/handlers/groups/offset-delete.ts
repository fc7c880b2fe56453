/** OffsetDelete 0: deletes committed offsets of topics that the group does not read (KIP-496). */
import type { DeleteRequest, DeleteResponse } from '../../../group/offsets';
import type { MetadataImage } from '../../../metadata/image/image';
import { OffsetDelete } from '../../../protocol/apis/offset-delete';
import { type ErrorCode, Errors } from '../../../protocol/errors';
import type { Element } from '../../../protocol/schema';
import { serve } from '../../handler';

type Topic = Element<DeleteRequest['topics']>;
type Deleted = Element<DeleteResponse['topics']>;

export const offsetDelete = serve({
  api: OffsetDelete,
  requires: { group: 'delete' },
  checks: { 'READ on the topic': 'TOPIC_AUTHORIZATION_FAILED for the topic' },
  async handle(request, { session }, services) {
    const image = services.image();
    const mayRead = ({ name }: Topic) => session.isAllowed('read', { type: 'topic', name });
    const topics = request.topics.filter(mayRead).flatMap((topic) => {
      const partitions = topic.partitions.filter((one) => exists(image, topic, one));
      return partitions.length === 0 ? [] : [{ ...topic, partitions }];
    });
    const { groupId } = request;
    const response = await services.groups.request<DeleteResponse>(groupId, (all, ticket) =>
      all.deleteOffsets({ ...request, topics }, ticket),
    );
    if (response.errorCode !== Errors.NONE) return response;
    const deleted = new Map(response.topics.map((topic) => [topic.name, topic]));
    const withAll = request.topics.map((topic) =>
      mayRead(topic)
        ? withAllPartitions(topic, deleted.get(topic.name), Errors.UNKNOWN_TOPIC_OR_PARTITION)
        : withAllPartitions(topic, undefined, Errors.TOPIC_AUTHORIZATION_FAILED),
    );
    return { ...response, topics: withAll };
  },
});

const exists = (image: MetadataImage, topic: Topic, one: Element<Topic['partitions']>): boolean =>
  image.topicByName(topic.name)?.partitions.get(one.partitionIndex) !== undefined;

/** All requested partitions. `error` is for those that the group did not handle. */
function withAllPartitions(topic: Topic, answered: Deleted | undefined, error: ErrorCode): Deleted {
  const partitions = answered?.partitions ?? [];
  const codes = new Map(partitions.map((one) => [one.partitionIndex, one.errorCode]));
  return {
    name: topic.name,
    partitions: topic.partitions.map(({ partitionIndex }) => ({
      partitionIndex,
      errorCode: codes.get(partitionIndex) ?? error,
    })),
  };
}
