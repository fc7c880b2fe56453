/**
 * Moves one member towards its target. First it revokes the tasks that are not in its target.
 * Then it gets the target's epoch, and each new task once that is free.
 */
import { invariant } from '../../base/invariant';
import type { StreamsGroup } from './group';
import {
  type Assignment,
  areSameTasks,
  hasTask,
  type Member,
  MemberState,
  NO_TASKS,
  type Tasks,
} from './member';
import { startRebalanceTimer, stopRebalanceTimer } from './membership';
import { assignmentRecord } from './record';
import { type Task, tasksOf } from './tasks';
import type { StreamsGroupUpdate } from './update';

/**
 * Takes the member's next step, if possible. `owned` is what the client reports as owned; null if
 * it reports nothing.
 */
export function reconcile(update: StreamsGroupUpdate, member: Member, owned: Tasks | null): void {
  const { memberId } = member;
  if (update.group.isReconciled(memberId)) return;
  const current = update.group.assignmentOf(memberId);
  const next = nextAssignment(update.group, member, owned);
  const isSameStep = next.state === current.state && next.memberEpoch === current.memberEpoch;
  const isSame = (part: 'assigned' | 'revoking') => areSameTasks(current[part], next[part]);
  if (isSameStep && isSame('assigned') && isSame('revoking')) return;
  update.write(assignmentRecord(update.groupId, memberId, next));
  // Commits are fenced by epoch and owner. Otherwise a record could be processed twice.
  invariant(next.memberEpoch >= current.memberEpoch, 'a member epoch never decreases');
  for (const task of next.assigned.active.keys()) {
    const isOnlyOwner = update.group.owned.get(task) === 1;
    invariant(isOnlyOwner || current.assigned.active.has(task), 'a member gets only free tasks');
  }
  if (next.state === MemberState.unrevoked) startRebalanceTimer(update, member);
  else stopRebalanceTimer(update, memberId);
}

/**
 * A member that joins with another process id inherits the tasks of its predecessor. The threads of
 * its new process may have some of them. It has not started any yet, so it need not revoke them.
 */
export function dropTasksOfOtherThreads(update: StreamsGroupUpdate, member: Member): void {
  const current = update.group.assignmentOf(member.memberId);
  const taken = tasksOfOtherThreads(update.group, member);
  const assigned = {
    active: new Map([...current.assigned.active].filter(([task]) => !taken.has(task))),
    standby: new Set([...current.assigned.standby].filter((task) => !taken.has(task))),
  };
  if (areSameTasks(assigned, current.assigned)) return;
  const next = { ...current, assigned, state: MemberState.unreleased };
  update.write(assignmentRecord(update.groupId, member.memberId, next));
}

/**
 * A task that only changes its role never leaves the member's lists, so the client keeps its
 * state: an active task becomes a standby at once, and a standby stays until it can become active.
 */
function nextAssignment(group: StreamsGroup, member: Member, owned: Tasks | null): Assignment {
  const current = group.assignmentOf(member.memberId);
  if (stillOwns(owned, current.revoking)) return current;
  const target = group.targetOf(member.memberId);
  const targetActive = new Set(tasksOf(target.activeTasks));
  const targetStandby = new Set(tasksOf(target.standbyTasks));

  const assigned = { active: new Map<Task, number>(), standby: new Set<Task>() };
  const revoking = { active: new Map<Task, number>(), standby: new Set<Task>() };
  for (const [task, epoch] of current.assigned.active) {
    (targetActive.has(task) ? assigned : revoking).active.set(task, epoch);
    if (targetStandby.has(task)) assigned.standby.add(task);
  }
  for (const task of current.assigned.standby) {
    (targetStandby.has(task) || targetActive.has(task) ? assigned : revoking).standby.add(task);
  }
  const previousMemberEpoch = current.memberEpoch;
  if (stillOwns(owned, revoking)) {
    // As in Kafka, a member that has finished one revocation starts the next with a new epoch.
    const step = current.state === MemberState.unrevoked ? 1 : 0;
    const memberEpoch = Math.min(previousMemberEpoch + step, group.assignmentEpoch);
    return { memberEpoch, previousMemberEpoch, state: MemberState.unrevoked, assigned, revoking };
  }

  // Nothing is left to revoke. The member takes what is free, and what it has just freed itself.
  const memberEpoch = group.assignmentEpoch;
  const inOtherThreads = tasksOfOtherThreads(group, member);
  for (const task of targetActive) {
    const isRunning = group.owned.has(task) && !current.revoking.active.has(task);
    if (isRunning || inOtherThreads.has(task)) continue;
    assigned.active.set(task, memberEpoch);
    assigned.standby.delete(task);
  }
  for (const task of targetStandby) if (!inOtherThreads.has(task)) assigned.standby.add(task);
  const isComplete =
    assigned.active.size === targetActive.size &&
    [...targetStandby].every((task) => hasTask(assigned, task));
  const state = isComplete ? MemberState.stable : MemberState.unreleased;
  return { memberEpoch, previousMemberEpoch, state, assigned, revoking: NO_TASKS };
}

/** A client that does not list its tasks may still have all of them. */
const stillOwns = (owned: Tasks | null, { active, standby }: Tasks): boolean =>
  owned === null
    ? active.size + standby.size > 0
    : [...active.keys()].some((task) => owned.active.has(task)) ||
      [...standby].some((task) => owned.standby.has(task));

/** The threads of a process share a state directory, so only one can have a task, in any role. */
function tasksOfOtherThreads(group: StreamsGroup, member: Member): ReadonlySet<Task> {
  const tasks = new Set<Task>();
  for (const { memberId, processId } of group.members.values()) {
    if (processId !== member.processId || memberId === member.memberId) continue;
    const { assigned, revoking } = group.assignmentOf(memberId);
    for (const { active, standby } of [assigned, revoking]) {
      for (const task of [...active.keys(), ...standby]) tasks.add(task);
    }
  }
  return tasks;
}
