/** The topics, groups and transactional ids that a request of any API names. */
import type { MetadataImage } from '../../metadata/image/image';
import type { RequestOf } from '../../protocol/api';
import type { Fetch } from '../../protocol/apis/fetch';

/** The ways in which requests and responses name a topic. */
export type NamedTopic =
  | string
  | {
      readonly name?: string | null | undefined;
      readonly topic?: string | undefined;
      readonly topicName?: string | undefined;
      readonly topicId?: string | undefined;
    };

/** Empty if no topic has the id. */
export const topicName = (named: NamedTopic, image: MetadataImage): string =>
  typeof named === 'string'
    ? named
    : named.name ||
      named.topic ||
      named.topicName ||
      (image.topicById(named.topicId ?? '')?.name ?? '');

/** The fields that hold names in the requests of any API. Fields that were not sent are empty. */
export interface Names {
  readonly topicData?: readonly NamedTopic[];
  readonly topics?: readonly NamedTopic[] | null;
  readonly topicNames?: readonly NamedTopic[];
  readonly v3AndBelowTopics?: readonly NamedTopic[];
  readonly groupId?: string;
  readonly groups?: readonly (string | Names)[];
  readonly groupIds?: readonly string[];
  readonly groupsNames?: readonly string[];
  readonly transactionalId?: string | null;
  readonly v3AndBelowTransactionalId?: string;
  /** FindCoordinator: 0 for groups, 1 for transactional ids. */
  readonly keyType?: number;
  readonly key?: string;
  readonly coordinatorKeys?: readonly string[];
}

/** A request can only name one of these if its API has one of the fields. */
export const NAME_FIELDS = {
  topic: ['topicData', 'topics', 'topicNames', 'v3AndBelowTopics'],
  group: ['groupId', 'groups', 'groupIds', 'groupsNames', 'keyType'],
  transactionalId: ['transactionalId', 'v3AndBelowTransactionalId', 'keyType'],
} satisfies Record<string, (keyof Names)[]>;

const NONE: readonly never[] = [];

export function topicsOf(names: Names): readonly NamedTopic[] {
  if (names.topics?.length) return names.topics;
  const topics = names.topicData ?? names.topicNames ?? names.v3AndBelowTopics;
  return topics ?? names.groups?.flatMap((group) => (group as Names).topics ?? NONE) ?? NONE;
}

export function groupsOf(names: Names): readonly string[] {
  if (names.groupId) return [names.groupId];
  const ids = names.groups?.map((one) => (typeof one === 'string' ? one : (one.groupId ?? '')));
  return ids ?? names.groupIds ?? names.groupsNames ?? keysOf(names, 0);
}

export const isFromFollower = ({ replicaId, replicaState }: RequestOf<typeof Fetch>): boolean =>
  replicaId >= 0 || replicaState.replicaId >= 0;

export const transactionalIdOf = (names: Names): string | null =>
  names.transactionalId || names.v3AndBelowTransactionalId || keysOf(names, 1)[0] || null;

function keysOf({ keyType, key, coordinatorKeys = NONE }: Names, type: number): readonly string[] {
  if (keyType !== type) return NONE;
  return key ? [key] : coordinatorKeys;
}
