/** The records of a consumer group. In each function, a value of null gives a tombstone. */

import type { PartitionList } from '../epochs/partitions';
import type { GroupRecord } from '../records';
import type { Assignment, Member } from './member';
import type { OwnedPartitions } from './owned-partitions';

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
    assignedPartitions: assignment.assigned,
    partitionsPendingRevocation: assignment.revoking,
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

/** `previous` is what the member has so far. Most records repeat its partitions. */
export function assignmentFromRecord(value: AssignmentValue, previous: Assignment): Assignment {
  const { memberEpoch, previousMemberEpoch, state, assignedPartitions } = value;
  const isSame = assignedPartitions === previous.assigned;
  const assigned = isSame ? previous.assigned : ownedOf(assignedPartitions, memberEpoch);
  const revoking = ownedOf(value.partitionsPendingRevocation, memberEpoch);
  return { memberEpoch, previousMemberEpoch, state, assigned, revoking };
}

function ownedOf(list: ListWithEpochs, memberEpoch: number): OwnedPartitions {
  if (isComplete(list)) return list;
  return list
    .filter(({ partitions }) => partitions.length > 0)
    .map(({ topicId, partitions, assignmentEpochs: epochs }) => ({
      topicId,
      partitions,
      // Records of older releases have no epoch for each partition.
      assignmentEpochs: partitions.map((_, at) => epochs?.[at] ?? Math.max(memberEpoch, 0)),
    }));
}

/** Responses send these lists too, so they must not have the fields of a newer release. */
const isComplete = (list: ListWithEpochs): list is OwnedPartitions =>
  list.every(
    ({ partitions: { length }, assignmentEpochs, unknownTags }) =>
      length > 0 && assignmentEpochs?.length === length && unknownTags === undefined,
  );
