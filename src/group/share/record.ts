/** The records of a share group in `__consumer_offsets`, and the values that they hold. */
import type { Uuid } from '../../base/ids';
import type { EpochMember } from '../epochs/group';
import type { GroupRecord } from '../records';

export type ShareRecord = Extract<GroupRecord, { readonly type: `ShareGroup${string}` }>;
type ValueOf<Type> = NonNullable<Extract<ShareRecord, { readonly type: Type }>['value']>;
type TopicsValue = ValueOf<'ShareGroupStatePartitionMetadata'>;

export type Member = ValueOf<'ShareGroupMemberMetadata'> & EpochMember;
export type Assignment = Omit<ValueOf<'ShareGroupCurrentMemberAssignment'>, 'state'>;

/** What the share coordinator has stored for one topic of a group. */
export interface KnownTopic {
  readonly topicName: string;
  /** These partitions have state. Only they are assigned to members. */
  readonly initialized: readonly number[];
  /** These may have state, because their initialization has begun. */
  readonly initializing: readonly number[];
  /** A deletion has begun, so any partition may still have state. */
  readonly isDeleting: boolean;
}

export type KnownTopics = ReadonlyMap<Uuid, KnownTopic>;

export const newTopic = (topicName: string): KnownTopic => ({
  topicName,
  initialized: [],
  initializing: [],
  isDeleting: false,
});

/** The only state that a member of a share group can have. */
const STABLE = 0;

export const assignmentRecord = (
  groupId: string,
  memberId: string,
  assignment: Assignment,
): ShareRecord => ({
  type: 'ShareGroupCurrentMemberAssignment',
  key: { groupId, memberId },
  value: { ...assignment, state: STABLE },
});

export function topicsRecord(groupId: string, topics: KnownTopics): ShareRecord {
  const all = Array.from(topics, ([topicId, topic]) => ({ topicId, ...topic }));
  const listOf = (field: 'initialized' | 'initializing') =>
    all.flatMap(({ topicId, topicName, [field]: partitions }) =>
      partitions.length === 0 ? [] : { topicId, topicName, partitions },
    );
  const value = {
    initializingTopics: listOf('initializing'),
    initializedTopics: listOf('initialized'),
    deletingTopics: all.flatMap(({ topicId, topicName, isDeleting }) =>
      isDeleting ? { topicId, topicName } : [],
    ),
  };
  return { type: 'ShareGroupStatePartitionMetadata', key: { groupId }, value };
}

export function topicsFromRecord(value: TopicsValue): KnownTopics {
  const topics = new Map<Uuid, KnownTopic>();
  const add = (topicId: Uuid, topicName: string, fields: Partial<KnownTopic>) =>
    topics.set(topicId, { ...(topics.get(topicId) ?? newTopic(topicName)), ...fields });
  for (const { topicId, topicName, partitions } of value.initializedTopics) {
    add(topicId, topicName, { initialized: partitions });
  }
  for (const { topicId, topicName, partitions } of value.initializingTopics) {
    add(topicId, topicName, { initializing: partitions });
  }
  for (const { topicId, topicName } of value.deletingTopics) {
    add(topicId, topicName, { isDeleting: true });
  }
  return topics;
}

/** Kafka fails to load a log that has these in another order. */
export const memberTombstones = (groupId: string, memberId: string): readonly ShareRecord[] => [
  { type: 'ShareGroupCurrentMemberAssignment', key: { groupId, memberId }, value: null },
  { type: 'ShareGroupTargetAssignmentMember', key: { groupId, memberId }, value: null },
  { type: 'ShareGroupMemberMetadata', key: { groupId, memberId }, value: null },
];

/** For a group without members. Here too Kafka needs this order. */
export const groupTombstones = (groupId: string): readonly ShareRecord[] => [
  { type: 'ShareGroupTargetAssignmentMetadata', key: { groupId }, value: null },
  { type: 'ShareGroupStatePartitionMetadata', key: { groupId }, value: null },
  { type: 'ShareGroupMetadata', key: { groupId }, value: null },
];
