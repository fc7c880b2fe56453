/**
 * What consumer groups and streams groups have in common: a partition has one owner. The owner must
 * revoke it before the next one gets it, and only the owner may commit offsets for it.
 */
import { type ErrorCode, Errors } from '../../protocol/errors';
import type { MemberName } from '../../protocol/rebalances';
import type { Caller } from '../group';
import type { CommitRequest, FetchRequest } from '../offsets';
import type { Awaited, RebalanceCause } from '../rebalance-history';
import { EpochGroup, type EpochMember } from './group';
import { EpochGroups } from './groups';
import { type Committer, commitError, fetchError } from './offset-fencing';
import type { EpochSoftState } from './soft-state';
import { Counts, Table } from './table';
import { EpochGroupUpdate } from './update';

interface EpochAssignment {
  readonly memberEpoch: number;
}

/** `Assignment` is what one member has now. */
export abstract class RevokingGroup<
  Member extends EpochMember & MemberName = EpochMember & MemberName,
  Target = unknown,
  Assignment extends EpochAssignment = EpochAssignment,
> extends EpochGroup<Member, Target> {
  /** By member id. */
  protected readonly assignments: Table<Assignment>;
  /** The partitions or active tasks that have an owner, also if it must revoke them. */
  readonly owned: Counts;
  /** How many members have all that their epoch gives them, by that epoch. */
  readonly #settled: Counts;

  constructor(groupId: string, base?: RevokingGroup<Member, Target, Assignment>) {
    super(groupId, base);
    this.assignments = new Table(base?.assignments);
    this.owned = new Counts(base?.owned);
    this.#settled = new Counts(base === undefined ? base : base.#settled);
  }

  abstract assignmentOf(memberId: string): Assignment;
  abstract isRevoking(memberId: string): boolean;
  /** Undefined if the group has no such member. */
  abstract committer(memberId: string): Committer | undefined;
  /** Whether the member neither revokes nor waits for anything. */
  protected abstract isSettled(assignment: Assignment): boolean;
  protected abstract ownedBy(assignment: Assignment): readonly string[];

  get state(): string {
    if (this.members.size === 0) return 'Empty';
    if (this.epoch > this.assignmentEpoch) return 'Assigning';
    return this.#settled.get(String(this.assignmentEpoch)) === this.members.size
      ? 'Stable'
      : 'Reconciling';
  }

  /** Whether the member has reached its target. */
  isReconciled(memberId: string): boolean {
    const assignment = this.assignmentOf(memberId);
    return this.isSettled(assignment) && assignment.memberEpoch === this.assignmentEpoch;
  }

  /** Undefined removes the assignment. */
  protected setAssignment(memberId: string, assignment: Assignment | undefined): void {
    this.#count(this.assignments.get(memberId), -1);
    this.assignments.set(memberId, assignment);
    this.#count(assignment, 1);
  }

  #count(assignment: Assignment | undefined, change: 1 | -1): void {
    if (assignment === undefined) return;
    this.owned.add(this.ownedBy(assignment), change);
    if (this.isSettled(assignment)) this.#settled.add([String(assignment.memberEpoch)], change);
  }
}

/** Adds to the timeline how long the group has waited for members that revoke. */
export abstract class RevokingGroupUpdate<
  Group extends RevokingGroup = RevokingGroup,
  Soft extends EpochSoftState = EpochSoftState,
> extends EpochGroupUpdate<Group, Soft> {
  override reportRebalance(cause: RebalanceCause, fields: Record<string, number>): void {
    // If a member that held up the previous rebalance is removed, the wait belongs to that one.
    this.#reportRevoked();
    super.reportRebalance(cause, fields);
  }

  override reportProgress(): void {
    this.#reportRevoked();
    super.reportProgress();
  }

  #reportRevoked(): void {
    const { before, group } = this;
    for (const { type, key } of this.records) {
      if (!type.endsWith('CurrentMemberAssignment') || !('memberId' in key)) continue;
      const member = before.members.get(key.memberId);
      if (member && before.isRevoking(key.memberId) && !group.isRevoking(key.memberId)) {
        this.addToTimeline({ waited: { step: 'revoke', members: [member] } });
      }
    }
  }
}

export abstract class RevokingGroups<
  Update extends RevokingGroupUpdate,
> extends EpochGroups<Update> {
  /** An empty group if there is none of this kind yet. */
  protected abstract group(groupId: string): Update['group'];

  awaited(groupId: string): Awaited {
    const group = this.group(groupId);
    const members = group.members.values().filter(({ memberId }) => group.isRevoking(memberId));
    return { step: 'revoke', members };
  }

  commitError(request: CommitRequest, caller: Caller, isTransactional: boolean): ErrorCode {
    const group = this.group(request.groupId);
    if (request.generationIdOrMemberEpoch < 0 && group.members.size === 0) return Errors.NONE;
    const member = group.committer(request.memberId);
    return commitError(member, request, caller.apiVersion, isTransactional);
  }

  fetchError(request: FetchRequest): ErrorCode {
    return fetchError(this.group(request.groupId).committer(request.memberId ?? ''), request);
  }
}

/** Why a member is removed when one of its timers expires. */
export const TIMEOUT_CAUSES = {
  session: { kind: 'member_timed_out', reason: 'session of member timed out' },
  rebalance: {
    kind: 'member_timed_out',
    reason: 'member did not finish the rebalance within its rebalance timeout',
  },
} as const;
