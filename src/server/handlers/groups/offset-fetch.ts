/**
 * OffsetFetch 0–10: returns the committed offsets of a group. Version 2 can return all topics,
 * version 7 only stable offsets, version 8 several groups (KIP-709), and version 10 uses topic ids
 * (KIP-848).
 */
import { ZERO_UUID } from '../../../base/ids';
import type { FetchRequest, FetchResponse } from '../../../group/offsets';
import type { MetadataImage } from '../../../metadata/image/image';
import type { RequestOf } from '../../../protocol/api';
import { OffsetFetch } from '../../../protocol/apis/offset-fetch';
import { type ErrorCode, Errors, errorCodeOf } from '../../../protocol/errors';
import type { Element } from '../../../protocol/schema';
import { serve } from '../../handler';
import type { Services } from '../../services';
import type { Session } from '../../session';
import { mapInTurns } from '../../turns';
import { coordinatorTopic } from '../topics/auto-topic-creation';

type Request = RequestOf<typeof OffsetFetch>;
type Topics = NonNullable<FetchRequest['topics']>;
type ResponseTopic = Element<FetchResponse['topics']>;

const FIRST_WITH_GROUPS = 8;
const FIRST_WITH_IDS = 10;

export const offsetFetch = serve({
  api: OffsetFetch,
  checks: {
    'DESCRIBE on the group': 'GROUP_AUTHORIZATION_FAILED for the group',
    'DESCRIBE on each requested topic': 'TOPIC_AUTHORIZATION_FAILED for the topic',
    'DESCRIBE on each topic, if all are requested': 'the response does not contain the topic',
  },
  async handle(request, { apiVersion, session }, services) {
    const requested =
      apiVersion >= FIRST_WITH_GROUPS ? deduplicateGroups(request.groups) : [onlyGroup(request)];
    const groups = await mapInTurns(requested, services.clock, (group) =>
      fetchGroup(group, request.requireStable, apiVersion, session, services),
    );
    if (apiVersion >= FIRST_WITH_GROUPS) return { groups };
    const [group] = groups;
    const errorCode = group?.errorCode ?? Errors.NONE;
    if (errorCode !== Errors.NONE) return OffsetFetch.errorResponse(request, errorCode, apiVersion);
    return {
      topics: (group?.topics ?? []).map(({ name = '', partitions }) => ({ name, partitions })),
    };
  },
});

function onlyGroup({ groupId, topics }: Request): FetchRequest {
  const named = topics?.map((topic) => ({ ...topic, topicId: ZERO_UUID })) ?? null;
  return { groupId, memberId: null, memberEpoch: -1, topics: named };
}

async function fetchGroup(
  requested: FetchRequest,
  requireStable: boolean,
  apiVersion: number,
  session: Session,
  services: Services,
): Promise<FetchResponse> {
  const { groupId } = requested;
  if (!session.isAllowed('describe', { type: 'group', name: groupId })) {
    return { groupId, topics: [], errorCode: Errors.GROUP_AUTHORIZATION_FAILED };
  }
  // Version 0 used ZooKeeper, so the client has not sent FindCoordinator.
  if (apiVersion === 0) await coordinatorTopic(services.groups.topic.name, services);
  const image = services.image();
  const usesIds = apiVersion >= FIRST_WITH_IDS;
  const each = requested.topics === null ? null : deduplicate(requested.topics, usesIds);
  const topics = usesIds ? (each?.map((topic) => named(topic, image)) ?? null) : each;
  const errorOf = ({ name = '' }: { readonly name?: string | undefined }): ErrorCode => {
    if (usesIds && name === '') return Errors.UNKNOWN_TOPIC_ID;
    const isAllowed = session.isAllowed('describe', { type: 'topic', name });
    return isAllowed ? Errors.NONE : Errors.TOPIC_AUTHORIZATION_FAILED;
  };
  const known = topics?.filter((topic) => errorOf(topic) === Errors.NONE) ?? null;
  const response = await services.groups
    .request<FetchResponse>(groupId, (all, ticket) =>
      all.fetchOffsets({ ...requested, topics: known }, requireStable, ticket),
    )
    .catch((error) => ({ groupId, topics: [], errorCode: fetchError(errorCodeOf(error)) }));
  if (response.errorCode) return response;
  if (topics !== null) {
    const failed = topics.filter((topic) => errorOf(topic) !== Errors.NONE);
    const errors = failed.map((topic) => failedTopic(topic, errorOf(topic)));
    return { ...response, topics: [...response.topics, ...errors] };
  }
  const visible = response.topics.filter((topic) => errorOf(topic) === Errors.NONE);
  return { ...response, topics: usesIds ? withIds(visible, image) : visible };
}

/**
 * Combines duplicate groups. A group remains at most twice: with all of its named topics, and with
 * a request for all topics.
 */
function deduplicateGroups(groups: Request['groups']): readonly FetchRequest[] {
  const byKey = new Map<string, { group: FetchRequest; topics: Element<Topics>[] | null }>();
  for (const group of groups) {
    const key = `${group.topics === null}:${group.groupId}`;
    const known = byKey.get(key);
    if (known === undefined) byKey.set(key, { group, topics: group.topics && [...group.topics] });
    else for (const topic of group.topics ?? []) known.topics?.push(topic);
  }
  return Array.from(byKey.values(), ({ group, topics }) => ({ ...group, topics }));
}

/** Removes duplicate partitions, because a small request could otherwise cause a huge response. */
function deduplicate(topics: Topics, usesIds: boolean): Topics {
  const byKey = new Map<string, { topic: Element<Topics>; indexes: Set<number> }>();
  for (const topic of topics) {
    const key = usesIds ? topic.topicId : topic.name;
    const { indexes } = byKey.get(key) ?? { indexes: new Set<number>() };
    for (const index of topic.partitionIndexes) indexes.add(index);
    if (!byKey.has(key)) byKey.set(key, { topic, indexes });
  }
  return [...byKey.values()].map(({ topic, indexes }) => ({
    ...topic,
    partitionIndexes: [...indexes],
  }));
}

const named = (topic: Element<FetchRequest['topics']>, image: MetadataImage) => ({
  ...topic,
  name: image.topicById(topic.topicId)?.name ?? '',
});

/** Responses with topic ids omit topics that do not exist any more. */
function withIds(topics: readonly ResponseTopic[], image: MetadataImage): readonly ResponseTopic[] {
  return topics.flatMap((topic) => {
    const topicId = image.topicByName(topic.name ?? '')?.id;
    return topicId === undefined ? [] : [{ ...topic, topicId }];
  });
}

function failedTopic(
  { name, topicId, partitionIndexes }: Element<FetchRequest['topics']>,
  errorCode: ErrorCode,
) {
  return {
    name,
    topicId,
    partitions: partitionIndexes.map((partitionIndex) => ({
      partitionIndex,
      committedOffset: -1n,
      metadata: '',
      errorCode,
    })),
  };
}

/** Consumers before 3.9 do not retry after COORDINATOR_NOT_AVAILABLE. */
const fetchError = (code: ErrorCode): ErrorCode =>
  code === Errors.COORDINATOR_NOT_AVAILABLE ? Errors.NOT_COORDINATOR : code;
