/** The records of a consumer group. In each function, a value of null gives a tombstone. */

import { listOf, type PartitionList, partitionKey } from '../epochs/partitions';
import type { GroupRecord } from '../records';
import type { Assignment, Member, OwnedPartitions } from './member';

export type ConsumerRecord = Extract<GroupRecord, { readonly type: `ConsumerGroup${string}` }>;
type ValueOf<Type> = Extract<ConsumerRecord, { readonly type: Type }>['value'];
type AssignmentValue = NonNullable<ValueOf<'ConsumerGroupCurrentMemberAssignment'>>;
type ListWithEpochs = AssignmentValue['assignedPartitions'];

export const epochRecord = (
  groupId: string,
  value: ValueOf<'ConsumerGroupMetadata'>,
): ConsumerRecord => ({ type: 'ConsumerGroupMetadata', key: { groupId }, value });

export const targetEpochRecord = (
  groupId: string,
  value: ValueOf<'ConsumerGroupTargetAssignmentMetadata'>,
): ConsumerRecord => ({ type: 'ConsumerGroupTargetAssignmentMetadata', key: { groupId }, value });

export const regexRecord = (
  groupId: string,
  regularExpression: string,
  value: ValueOf<'ConsumerGroupRegularExpression'>,
): ConsumerRecord => ({
  type: 'ConsumerGroupRegularExpression',
  key: { groupId, regularExpression },
  value,
});

export const memberRecord = (
  groupId: string,
  memberId: string,
  value: Member | null,
): ConsumerRecord => ({ type: 'ConsumerGroupMemberMetadata', key: { groupId, memberId }, value });

export const targetRecord = (
  groupId: string,
  memberId: string,
  topicPartitions: PartitionList | null,
): ConsumerRecord => ({
  type: 'ConsumerGroupTargetAssignmentMember',
  key: { groupId, memberId },
  value: topicPartitions && { topicPartitions },
});

export const assignmentRecord = (
  groupId: string,
  memberId: string,
  assignment: Assignment | null,
): ConsumerRecord => ({
  type: 'ConsumerGroupCurrentMemberAssignment',
  key: { groupId, memberId },
  value: assignment && {
    memberEpoch: assignment.memberEpoch,
    previousMemberEpoch: assignment.previousMemberEpoch,
    state: assignment.state,
    assignedPartitions: withEpochs(assignment.assigned),
    partitionsPendingRevocation: withEpochs(assignment.revoking),
  },
});

/** Kafka fails to load a log that has these in another order. */
export const memberTombstones = (groupId: string, memberId: string): readonly ConsumerRecord[] => [
  assignmentRecord(groupId, memberId, null),
  targetRecord(groupId, memberId, null),
  memberRecord(groupId, memberId, null),
];

/** For a group without members. Here too Kafka needs this order. */
export const groupTombstones = (groupId: string): readonly ConsumerRecord[] => [
  targetEpochRecord(groupId, null),
  // Kafka 4.0 wrote this record.
  { type: 'ConsumerGroupPartitionMetadata', key: { groupId }, value: null },
  epochRecord(groupId, null),
];

export function assignmentFromRecord(value: AssignmentValue): Assignment {
  const { memberEpoch, previousMemberEpoch, state } = value;
  const assigned = ownedOf(value.assignedPartitions, memberEpoch);
  const revoking = ownedOf(value.partitionsPendingRevocation, memberEpoch);
  return { memberEpoch, previousMemberEpoch, state, assigned, revoking };
}

/**
 * Each new epoch writes and replays the partitions of all members, although few of them change.
 * Both forms are immutable, so each is converted only once.
 */
const lists = new WeakMap<OwnedPartitions, ListWithEpochs>();
const origins = new WeakMap<ListWithEpochs, OwnedPartitions>();

/** The partitions as a record has them. */
export function withEpochs(owned: OwnedPartitions): ListWithEpochs {
  const known = lists.get(owned);
  if (known !== undefined) return known;
  const list = listOf(owned.keys()).map(({ topicId, partitions }) => ({
    topicId,
    partitions,
    assignmentEpochs: partitions.map((one) => owned.get(partitionKey(topicId, one)) ?? 0),
  }));
  lists.set(owned, list);
  origins.set(list, owned);
  return list;
}

const ownedOf = (list: ListWithEpochs, memberEpoch: number): OwnedPartitions =>
  origins.get(list) ??
  new Map(
    list.flatMap(({ topicId, partitions, assignmentEpochs }) =>
      partitions.map((partition, index) => {
        // Records of older releases have no epoch for each partition.
        const epoch = assignmentEpochs?.[index] ?? Math.max(memberEpoch, 0);
        return [partitionKey(topicId, partition), epoch] as const;
      }),
    ),
  );
