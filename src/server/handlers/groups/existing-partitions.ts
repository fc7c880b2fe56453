/**
 * Separates the partitions of an offset commit that exist, and that the client may read, from the
 * others. Only the former are sent to the group coordinator, but the response contains all of them.
 */
import { type Uuid, ZERO_UUID } from '../../../base/ids';
import type { MetadataImage } from '../../../metadata/image/image';
import { type ErrorCode, Errors } from '../../../protocol/errors';
import type { Session } from '../../session';

interface RequestPartition {
  readonly partitionIndex: number;
}

interface RequestTopic<P> {
  readonly name: string;
  readonly topicId: Uuid;
  readonly partitions: readonly P[];
}

interface TopicResult {
  readonly partitions: readonly { readonly partitionIndex: number; readonly errorCode: number }[];
}

interface TopicResponse extends TopicResult {
  readonly name: string;
  readonly topicId: Uuid;
}

export class ExistingPartitions<P extends RequestPartition> {
  /** The topics with partitions that exist. Each has both its name and its id. */
  readonly topics: readonly RequestTopic<P>[];
  /** `topics` has all topics and partitions of the request. */
  readonly isComplete: boolean;
  readonly #all: readonly SeparatedTopic<P>[];

  /** With `usesIds` the request contains topic ids, otherwise names. */
  constructor(
    requested: readonly RequestTopic<P>[],
    image: MetadataImage,
    usesIds: boolean,
    session: Session,
  ) {
    const all = requested.map((topic) => separate(topic, image, usesIds, session));
    this.#all = all;
    this.isComplete = all.every(isWhole);
    this.topics = this.isComplete ? all : all.filter(({ partitions }) => partitions.length > 0);
  }

  /** Adds the missing partitions to the results of `topics`, in the order of the request. */
  respond(results: readonly TopicResult[]): readonly TopicResponse[] {
    let next = 0;
    return this.#all.map((topic) => {
      const result = topic.partitions.length === 0 ? undefined : results[next++];
      return respondTo(topic, result?.partitions ?? []);
    });
  }
}

const isWhole = ({ partitions, requested }: SeparatedTopic<RequestPartition>): boolean =>
  partitions.length > 0 && partitions.length === requested.length;

/** A topic with only the partitions that exist. */
interface SeparatedTopic<P> extends RequestTopic<P> {
  readonly requested: readonly P[];
  /** For the requested partitions that are not in `partitions`. */
  readonly errorCode: ErrorCode;
}

function separate<P extends RequestPartition>(
  topic: RequestTopic<P>,
  image: MetadataImage,
  usesIds: boolean,
  session: Session,
): SeparatedTopic<P> {
  const known = usesIds ? image.topicById(topic.topicId) : image.topicByName(topic.name);
  const name = usesIds ? (known?.name ?? '') : topic.name;
  const topicError = errorOf(name, usesIds && known === undefined, session);
  const exists = ({ partitionIndex }: P) => known?.partitions.get(partitionIndex) !== undefined;
  const allowed = topicError === undefined ? topic.partitions : [];
  return {
    name,
    topicId: usesIds ? topic.topicId : (known?.id ?? ZERO_UUID),
    partitions: allowed.every(exists) ? allowed : allowed.filter(exists),
    requested: topic.partitions,
    errorCode: topicError ?? Errors.UNKNOWN_TOPIC_OR_PARTITION,
  };
}

/** Does not reveal whether a topic exists that the client may not read. */
function errorOf(name: string, isUnknownId: boolean, session: Session): ErrorCode | undefined {
  if (isUnknownId) return Errors.UNKNOWN_TOPIC_ID;
  if (session.isAllowed('read', { type: 'topic', name })) return undefined;
  return Errors.TOPIC_AUTHORIZATION_FAILED;
}

/** `results` are those of the existing partitions, in order. */
function respondTo(
  { name, topicId, partitions, requested, errorCode }: SeparatedTopic<RequestPartition>,
  results: TopicResult['partitions'],
): TopicResponse {
  let next = 0;
  return {
    name,
    topicId,
    partitions: requested.map((partition) => {
      const code = partition === partitions[next] ? results[next++]?.errorCode : errorCode;
      return {
        partitionIndex: partition.partitionIndex,
        errorCode: code ?? Errors.UNKNOWN_SERVER_ERROR,
      };
    }),
  };
}
