/**
 * Extracts the topics, groups and transactional ids from requests and responses. Kafka's APIs and
 * their versions use different fields for the same thing, and this file hides those differences.
 */
import type { MetadataImage } from '../../metadata/image/image';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { Fetch } from '../../protocol/apis/fetch';
import type { OffsetFetch } from '../../protocol/apis/offset-fetch';

/** The ways in which requests and responses name a topic. */
export type NamedTopic =
  | string
  | {
      readonly name?: string | null | undefined;
      readonly topic?: string | undefined;
      readonly topicName?: string | undefined;
      readonly topicId?: string | undefined;
    };

/** Returns the name of a topic. Returns an empty string for an id that belongs to no topic. */
export function resolveTopicName(topic: NamedTopic, image: MetadataImage): string {
  if (typeof topic === 'string') return topic;
  const name = topic.name || topic.topic || topic.topicName;
  if (name) return name;
  return image.topicById(topic.topicId ?? '')?.name ?? '';
}

/** The fields that hold names in the requests of any API. Fields that were not sent are empty. */
export interface RequestNames {
  readonly topicData?: readonly NamedTopic[];
  readonly topics?: readonly NamedTopic[] | null;
  readonly topicNames?: readonly NamedTopic[];
  readonly v3AndBelowTopics?: readonly NamedTopic[];
  readonly groupId?: string;
  readonly groups?: readonly (string | RequestNames)[];
  readonly groupIds?: readonly string[];
  readonly groupsNames?: readonly string[];
  readonly transactionalId?: string | null;
  readonly v3AndBelowTransactionalId?: string;
  /** In FindCoordinator, this says what `key` and `coordinatorKeys` name. */
  readonly keyType?: number;
  readonly key?: string;
  readonly coordinatorKeys?: readonly string[];
}

/** An API can name a topic, group or transactional id if it has any of the listed fields. */
export const NAME_FIELDS = {
  topic: ['topicData', 'topics', 'topicNames', 'v3AndBelowTopics'],
  group: ['groupId', 'groups', 'groupIds', 'groupsNames', 'keyType'],
  transactionalId: ['transactionalId', 'v3AndBelowTransactionalId', 'keyType'],
} satisfies Record<string, (keyof RequestNames)[]>;

/** The `keyType` with which FindCoordinator looks up groups. */
export const GROUP_KEY_TYPE = 0;
const TRANSACTION_KEY_TYPE = 1;

/** All empty results share this array, which saves an allocation per request. */
const NO_NAMES: readonly never[] = [];

/** Returns the topics in a request. */
export function getRequestTopics(request: RequestNames): readonly NamedTopic[] {
  // `topics` is empty in the versions of an API that use another field instead.
  if (request.topics?.length) return request.topics;
  const topics = request.topicData ?? request.topicNames ?? request.v3AndBelowTopics;
  return topics ?? request.groups?.flatMap(getGroupTopics) ?? NO_NAMES;
}

/** Returns the ids of the groups in a request. */
export function getRequestGroups(request: RequestNames): readonly string[] {
  if (request.groupId) return [request.groupId];
  if (request.groups) return request.groups.map(getGroupId);
  return request.groupIds ?? request.groupsNames ?? getCoordinatorKeys(request, GROUP_KEY_TYPE);
}

/** Returns the first transactional id in a request, or null if it has none. */
export function getRequestTransactionalId(request: RequestNames): string | null {
  const transactionalId = request.transactionalId || request.v3AndBelowTransactionalId;
  return transactionalId || getCoordinatorKeys(request, TRANSACTION_KEY_TYPE)[0] || null;
}

/**
 * Returns the topics of the first group. From version 8 on, a response can have several groups, but
 * a consumer asks only about its own.
 */
export const getOffsetFetchTopics = (response: ResponseDraft<typeof OffsetFetch>) =>
  response.groups?.[0]?.topics ?? response.topics ?? NO_NAMES;

/** Whether a replica sent the Fetch. From version 15 on, its id is in `replicaState` (KIP-903). */
export const isFromFollower = ({ replicaId, replicaState }: RequestOf<typeof Fetch>): boolean =>
  replicaId >= 0 || replicaState.replicaId >= 0;

/** An OffsetFetch for several groups lists the topics inside each group. */
function getGroupTopics(group: string | RequestNames): readonly NamedTopic[] {
  if (typeof group === 'string') return NO_NAMES;
  return group.topics ?? NO_NAMES;
}

function getGroupId(group: string | RequestNames): string {
  if (typeof group === 'string') return group;
  return group.groupId ?? '';
}

function getCoordinatorKeys(request: RequestNames, keyType: number): readonly string[] {
  if (request.keyType !== keyType) return NO_NAMES;
  if (request.key) return [request.key];
  return request.coordinatorKeys ?? NO_NAMES;
}
