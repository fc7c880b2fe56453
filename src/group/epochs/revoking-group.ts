/** A group in which each partition or active task has one owner, who revokes it for the next. */
import type { MemberName } from '../../protocol/rebalances';
import { EpochGroup, type EpochMember } from './group';
import type { Committer } from './offset-fencing';
import { OverlayCounts, OverlayMap } from './overlay-map';

export interface EpochAssignment {
  readonly memberEpoch: number;
}

/** `Assignment` is what one member has now. */
export abstract class RevokingGroup<
  Member extends EpochMember & MemberName = EpochMember & MemberName,
  Target = unknown,
  Assignment extends EpochAssignment = EpochAssignment,
> extends EpochGroup<Member, Target> {
  /** By member id. */
  protected readonly assignments: OverlayMap<Assignment>;
  /** The partitions or active tasks that have an owner, including those being revoked. */
  readonly owned: OverlayCounts;
  /** How many members have their complete assignment, by member epoch. */
  readonly #settled: OverlayCounts;

  constructor(groupId: string, base?: RevokingGroup<Member, Target, Assignment>) {
    super(groupId, base);
    this.assignments = new OverlayMap(base?.assignments);
    this.owned = new OverlayCounts(base?.owned);
    this.#settled = new OverlayCounts(base === undefined ? base : base.#settled);
  }

  abstract targetOf(memberId: string): Target;
  abstract assignmentOf(memberId: string): Assignment;
  abstract isRevoking(memberId: string): boolean;
  /** Undefined if the group has no such member. */
  abstract committer(memberId: string): Committer | undefined;
  /** Whether the member neither revokes nor waits for anything. */
  protected abstract isSettled(assignment: Assignment): boolean;
  /** A subclass may omit all that `other` owns too. Then only what moves is counted again. */
  protected abstract ownedBy(assignment: Assignment, other?: Assignment): readonly string[];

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
    const before = this.assignments.get(memberId);
    this.assignments.set(memberId, assignment);
    this.#countSettled(before, -1);
    this.#countSettled(assignment, 1);
    const old = before === undefined ? [] : this.ownedBy(before, assignment);
    const owned = assignment === undefined ? [] : this.ownedBy(assignment, before);
    // In a rebalance of a large group, most members get only a new epoch.
    if (old.length === owned.length && old.every((key, index) => key === owned[index])) return;
    this.owned.add(old, -1);
    this.owned.add(owned, 1);
  }

  #countSettled(assignment: Assignment | undefined, change: 1 | -1): void {
    if (assignment === undefined || !this.isSettled(assignment)) return;
    this.#settled.add([String(assignment.memberEpoch)], change);
  }
}
