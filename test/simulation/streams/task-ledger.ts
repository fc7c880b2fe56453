/**
 * Checks the task assignments that the members of a streams group received.
 *
 * A member that was removed, or that talks to a deposed coordinator, still believes that it has its
 * tasks. So only an accepted commit, which the coordinator must replicate, proves that a member is
 * current.
 */
import { Violation } from '../world/history';

/** One member's ownership of one task in one role. */
export interface TaskHold {
  readonly member: string;
  readonly processId: string;
  readonly subtopologyId: string;
  readonly partition: number;
  readonly role: 'active' | 'standby';
  /** When the member took the task, as a value of `TaskLedger.now`. */
  readonly since: number;
  /** When it sent its last commit that was accepted. It was a current member until then. */
  until?: number;
}

export const taskOf = (task: Pick<TaskHold, 'subtopologyId' | 'partition'>): string =>
  `${task.subtopologyId}_${task.partition}`;

export class TaskLedger {
  readonly counts = {
    'active tasks': 0,
    'standby tasks': 0,
    'tasks that changed their member': 0,
    'tasks that moved within a process': 0,
    'tasks of static members': 0,
    commits: 0,
    'commits with an older epoch': 0,
    'fenced members': 0,
  };
  #events = 0;
  /** The holds that a commit has proven, by task. */
  readonly #proven = new Map<string, TaskHold[]>();

  /** A number that is greater with each call. */
  now(): number {
    return ++this.#events;
  }

  /** The member still had this hold when it sent a commit that was accepted. */
  confirmed(hold: TaskHold, sentAt: number): void {
    const task = taskOf(hold);
    const proven = this.#proven.get(task) ?? [];
    this.#proven.set(task, proven);
    if (hold.until === undefined) {
      this.#count(hold, proven);
      proven.push(hold);
    }
    hold.until = sentAt;
    for (const other of proven) {
      if (other === hold || other.since > sentAt || hold.since > (other.until ?? 0)) continue;
      const both = `${other.member} (${other.role}) and ${hold.member} (${hold.role})`;
      if (other.role === 'active' && hold.role === 'active') {
        throw new Violation(`task ${task} is active on two current members: ${both}`);
      }
      if (other.processId === hold.processId) {
        throw new Violation(`process ${hold.processId} holds task ${task} twice: ${both}`);
      }
    }
  }

  #count(hold: TaskHold, earlier: readonly TaskHold[]): void {
    this.counts[`${hold.role} tasks`] += 1;
    const before = earlier.filter(({ role }) => role === hold.role).at(-1);
    if (before === undefined || before.member === hold.member) return;
    this.counts['tasks that changed their member'] += 1;
    if (before.processId === hold.processId) this.counts['tasks that moved within a process'] += 1;
  }
}
