/** A member of a streams group is one stream thread. It and its tasks are immutable values. */
import type { MessageOf } from '../../protocol/api';
import { JOIN_EPOCH } from '../epochs/sessions';
import type { GROUP_RECORDS } from '../records';
import type { Task } from './tasks';

/** The threads of one instance of the application have the same `processId`. */
export type Member = MessageOf<(typeof GROUP_RECORDS)['StreamsGroupMemberMetadata']['value']> & {
  readonly memberId: string;
};

/** The numbers are those of Kafka's records. They differ from those of consumer groups. */
export const MemberState = {
  /** The member has all tasks of its epoch. */
  stable: 1,
  /** The member must revoke tasks before it gets the next epoch. */
  unrevoked: 2,
  /** The member waits for tasks that other members still have. */
  unreleased: 3,
} as const;

export interface Tasks {
  /** Each task with the member epoch in which the member got it. */
  readonly active: ReadonlyMap<Task, number>;
  readonly standby: ReadonlySet<Task>;
}

/** The current assignment of a member. */
export interface Assignment {
  readonly memberEpoch: number;
  readonly previousMemberEpoch: number;
  /** One of `MemberState`. */
  readonly state: number;
  readonly assigned: Tasks;
  /** The member was told to revoke these. It has them until it confirms that. */
  readonly revoking: Tasks;
}

export const NO_TASKS: Tasks = { active: new Map(), standby: new Set() };

export const FIRST_ASSIGNMENT: Assignment = {
  memberEpoch: JOIN_EPOCH,
  previousMemberEpoch: JOIN_EPOCH,
  state: MemberState.stable,
  assigned: NO_TASKS,
  revoking: NO_TASKS,
};

export const hasTask = ({ active, standby }: Tasks, task: Task): boolean =>
  active.has(task) || standby.has(task);

/** Ignores the epochs. */
export const areSameTasks = (one: Tasks, other: Tasks): boolean =>
  one === other ||
  (one.active.size === other.active.size &&
    one.standby.size === other.standby.size &&
    [...one.active.keys()].every((task) => other.active.has(task)) &&
    [...one.standby].every((task) => other.standby.has(task)));

export const newMember = (memberId: string): Member => ({
  memberId,
  instanceId: null,
  rackId: null,
  clientId: '',
  clientHost: '',
  rebalanceTimeoutMs: -1,
  topologyEpoch: -1,
  processId: '',
  userEndpoint: null,
  clientTags: [],
});
