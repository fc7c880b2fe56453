/** The records of a streams group. In each function, a value of null gives a tombstone. */
import type { GroupRecord } from '../records';
import type { Assignment, Member, Tasks } from './member';
import { listOf, type TaskList, type TaskLists, taskOf, tasksOf } from './tasks';

export type StreamsRecord = Extract<GroupRecord, { readonly type: `StreamsGroup${string}` }>;
type ValueOf<Type> = Extract<StreamsRecord, { readonly type: Type }>['value'];
export type EpochValue = NonNullable<ValueOf<'StreamsGroupMetadata'>>;
export type TopologyValue = NonNullable<ValueOf<'StreamsGroupTopology'>>;
type AssignmentValue = NonNullable<ValueOf<'StreamsGroupCurrentMemberAssignment'>>;
type ListWithEpochs = AssignmentValue['activeTasks'];

export const epochRecord = (groupId: string, value: EpochValue | null): StreamsRecord => ({
  type: 'StreamsGroupMetadata',
  key: { groupId },
  value,
});

export const topologyRecord = (groupId: string, value: TopologyValue | null): StreamsRecord => ({
  type: 'StreamsGroupTopology',
  key: { groupId },
  value,
});

export const targetEpochRecord = (
  groupId: string,
  value: ValueOf<'StreamsGroupTargetAssignmentMetadata'>,
): StreamsRecord => ({ type: 'StreamsGroupTargetAssignmentMetadata', key: { groupId }, value });

export const memberRecord = (
  groupId: string,
  memberId: string,
  value: Member | null,
): StreamsRecord => ({ type: 'StreamsGroupMemberMetadata', key: { groupId, memberId }, value });

export const targetRecord = (
  groupId: string,
  memberId: string,
  value: TaskLists | null,
): StreamsRecord => ({
  type: 'StreamsGroupTargetAssignmentMember',
  key: { groupId, memberId },
  value,
});

export const assignmentRecord = (
  groupId: string,
  memberId: string,
  assignment: Assignment | null,
): StreamsRecord => ({
  type: 'StreamsGroupCurrentMemberAssignment',
  key: { groupId, memberId },
  value: assignment && {
    memberEpoch: assignment.memberEpoch,
    previousMemberEpoch: assignment.previousMemberEpoch,
    state: assignment.state,
    activeTasks: activeList(assignment.assigned),
    standbyTasks: standbyList(assignment.assigned),
    warmupTasks: [],
    activeTasksPendingRevocation: activeList(assignment.revoking),
    standbyTasksPendingRevocation: standbyList(assignment.revoking),
    warmupTasksPendingRevocation: [],
  },
});

/** Kafka fails to load a log that has these in another order. */
export const memberTombstones = (groupId: string, memberId: string): readonly StreamsRecord[] => [
  assignmentRecord(groupId, memberId, null),
  targetRecord(groupId, memberId, null),
  memberRecord(groupId, memberId, null),
];

/** For a group without members, in Kafka's order. */
export const groupTombstones = (groupId: string): readonly StreamsRecord[] => [
  targetEpochRecord(groupId, null),
  epochRecord(groupId, null),
  topologyRecord(groupId, null),
];

const assignments = new WeakMap<AssignmentValue, Assignment>();

/** Each new record is replayed twice: into the draft of the group, and into the group itself. */
export function assignmentFromRecord(value: AssignmentValue): Assignment {
  const assignment = assignments.get(value) ?? readAssignment(value);
  assignments.set(value, assignment);
  return assignment;
}

function readAssignment(value: AssignmentValue): Assignment {
  const { memberEpoch, previousMemberEpoch, state } = value;
  const read = (activeTasks: ListWithEpochs, standbyTasks: TaskList): Tasks => {
    const active = new Map<string, number>();
    for (const { subtopologyId, partitions, assignmentEpochs } of activeTasks) {
      partitions.forEach((partition, index) => {
        // Records of older releases have no epoch for each task.
        const epoch = assignmentEpochs?.[index] ?? Math.max(memberEpoch, 0);
        active.set(taskOf(subtopologyId, partition), epoch);
      });
    }
    return { active, standby: new Set(tasksOf(standbyTasks)) };
  };
  const assigned = read(value.activeTasks, value.standbyTasks);
  const revoking = read(value.activeTasksPendingRevocation, value.standbyTasksPendingRevocation);
  return { memberEpoch, previousMemberEpoch, state, assigned, revoking };
}

const activeList = ({ active }: Tasks): ListWithEpochs =>
  listOf(active.keys()).map(({ subtopologyId, partitions }) => ({
    subtopologyId,
    partitions,
    assignmentEpochs: partitions.map((one) => active.get(taskOf(subtopologyId, one)) ?? 0),
  }));

const standbyList = ({ standby }: Tasks): ListWithEpochs =>
  listOf(standby).map((tasks) => ({ ...tasks, assignmentEpochs: [] }));
