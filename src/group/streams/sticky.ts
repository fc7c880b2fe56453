/**
 * The assignor `sticky`. The members get the same number of active tasks, give or take one. Within
 * that limit, a task stays where its state is. It runs on the main thread or on the worker thread.
 */
import { addTo } from '../../base/group-by';
import { invariant } from '../../base/invariant';
import { areSame } from '../epochs/partitions';
import type { NewTargets } from '../epochs/soft-state';
import { listsOf, type Task, type TaskLists, taskOf, tasksOf } from './tasks';

/** Plain data, so that it can go to another thread. */
export interface StickyInput {
  readonly subtopologies: readonly {
    readonly id: string;
    readonly taskCount: number;
    readonly isStateful: boolean;
  }[];
  readonly members: readonly StickyMember[];
  /** How many standby copies each stateful task should have. */
  readonly standbys: number;
}

export interface StickyMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly processId: string;
  /** Its previous target; undefined for a new member. */
  readonly target: TaskLists | undefined;
  /** The reported offsets of its local state. */
  readonly offsets: ReadonlyMap<Task, { readonly offset: bigint }>;
}

interface Thread {
  readonly member: StickyMember;
  readonly process: Process;
  readonly active: Task[];
  readonly standby: Task[];
}

interface Process {
  readonly threads: Thread[];
  /** In any role. Its threads share a state directory, so it cannot have a task twice. */
  readonly tasks: Set<Task>;
}

/** A thread that has state of a task. */
interface Holder {
  readonly thread: Thread;
  /** One of `CLAIMS`. */
  readonly claim: number;
  readonly offset: bigint;
}

const CLAIMS = { active: 2, standby: 1, onDisk: 0 };

export function assignTasks(input: StickyInput): NewTargets<TaskLists> {
  const processes = new Map<string, Process>();
  const threads = input.members.map((member) => {
    const process = processes.get(member.processId) ?? { threads: [], tasks: new Set<Task>() };
    const thread: Thread = { member, process, active: [], standby: [] };
    processes.set(member.processId, process);
    process.threads.push(thread);
    return thread;
  });
  if (threads.length === 0) return [];
  const assignor = new StickyAssignor(threads, [...processes.values()]);
  assignor.assignActive(ordersOf(input.subtopologies));
  const copies = Math.min(input.standbys, processes.size - 1);
  const stateful = ordersOf(input.subtopologies.filter(({ isStateful }) => isStateful));
  assignor.assignStandbys(stateful, copies);

  return threads.flatMap(({ member: { memberId, instanceId, target }, active, standby }) => {
    const isSame =
      target !== undefined &&
      areSame(tasksOf(target.activeTasks), active) &&
      areSame(tasksOf(target.standbyTasks), standby);
    return isSame ? [] : [{ memberId, instanceId, target: listsOf(active, standby) }];
  });
}

export const assignTasksTask = { name: 'assign-tasks', work: assignTasks };

/** The member whose heartbeat runs the assignor may get all tasks in the same turn. */
const STEPS_PER_TASK = 3;

/** About how many steps `assignTasks` takes. For each task, it may look at each thread. */
export function stepsOf({ subtopologies, members, standbys }: StickyInput): number {
  const tasks = subtopologies.reduce((sum, { taskCount }) => sum + taskCount, 0);
  const reports = members.reduce((sum, { offsets }) => sum + offsets.size + 1, 0);
  return tasks * (1 + standbys) * (STEPS_PER_TASK + Math.floor(members.length / 32)) + reports;
}

/**
 * Threads keep their tasks by partition, and get new ones by subtopology. In both ways they end up
 * with some tasks of each subtopology, which matters because some subtopologies do more work.
 */
type TaskOrders = Readonly<Record<'byPartition' | 'bySubtopology', readonly Task[]>>;

function ordersOf(subtopologies: StickyInput['subtopologies']): TaskOrders {
  const byPartition = new Map<number, Task[]>();
  const bySubtopology: Task[] = [];
  for (const { id, taskCount } of subtopologies) {
    for (let partition = 0; partition < taskCount; partition++) {
      const task = taskOf(id, partition);
      bySubtopology.push(task);
      addTo(byPartition, partition, task);
    }
  }
  return { byPartition: [...byPartition.values()].flat(), bySubtopology };
}

class StickyAssignor {
  /** For each task, the best claim comes first. */
  readonly #holders = new Map<Task, Holder[]>();
  /** Each thread may have `#share` active tasks, and `#extra` further threads may have one more. */
  #share = 0;
  #extra = 0;

  constructor(
    private readonly threads: readonly Thread[],
    private readonly processes: readonly Process[],
  ) {
    for (const thread of threads) {
      const { target, offsets } = thread.member;
      const add = (tasks: Iterable<Task>, claim: number): void => {
        for (const task of tasks) {
          addTo(this.#holders, task, { thread, claim, offset: offsets.get(task)?.offset ?? 0n });
        }
      };
      add(tasksOf(target?.activeTasks ?? []), CLAIMS.active);
      add(tasksOf(target?.standbyTasks ?? []), CLAIMS.standby);
      add(offsets.keys(), CLAIMS.onDisk);
    }
    for (const holders of this.#holders.values()) holders.sort(byClaim);
  }

  assignActive({ byPartition, bySubtopology }: TaskOrders): void {
    this.#share = Math.floor(byPartition.length / this.threads.length);
    this.#extra = byPartition.length % this.threads.length;
    const open = new Set(bySubtopology);
    // All owners keep what they can, before any other thread takes a task for its state.
    for (const minClaim of [CLAIMS.active, CLAIMS.onDisk]) {
      for (const task of byPartition) {
        const thread = open.has(task) ? this.#bestHolder(task, minClaim) : undefined;
        if (thread === undefined) continue;
        this.#assign(thread, task, 'active');
        open.delete(task);
      }
    }
    for (const task of open) this.#assign(this.#leastLoaded(task), task, 'active');
  }

  /**
   * There must be more processes than `copies`. A quota cannot work here, because the only process
   * that may take a copy can be full. So copies stay where they are, and move only if that helps.
   */
  assignStandbys({ byPartition, bySubtopology }: TaskOrders, copies: number): void {
    this.#share = Infinity;
    const open = new Map(bySubtopology.map((task) => [task, copies]));
    for (const task of byPartition) {
      for (let left = copies; left > 0; left--) {
        const thread = this.#bestHolder(task, CLAIMS.onDisk);
        if (thread === undefined) break;
        this.#assign(thread, task, 'standby');
        open.set(task, left - 1);
      }
    }
    for (const [task, left] of open) {
      for (let copy = 0; copy < left; copy++)
        this.#assign(this.#leastLoaded(task), task, 'standby');
    }
    for (let hasMoved = true; hasMoved; ) {
      hasMoved = false;
      for (const thread of this.threads) if (this.#rebalanceStandbys(thread)) hasMoved = true;
    }
  }

  /** Moves standbys to threads that have at least two tasks fewer. Returns whether it moved any. */
  #rebalanceStandbys(from: Thread): boolean {
    const { standby, process } = from;
    const before = standby.length;
    for (let at = before - 1; at >= 0; at--) {
      const task = standby[at] as Task;
      let to = from;
      for (const thread of this.threads) {
        if (countOf(thread) >= Math.min(countOf(to), countOf(from) - 1)) continue;
        if (thread.process === process || !thread.process.tasks.has(task)) to = thread;
      }
      if (to === from) continue;
      standby.splice(at, 1);
      process.tasks.delete(task);
      this.#assign(to, task, 'standby');
    }
    return standby.length < before;
  }

  #hasCapacity(thread: Thread): boolean {
    return countOf(thread) < this.#share + (this.#extra > 0 ? 1 : 0);
  }

  #assign(thread: Thread, task: Task, role: 'active' | 'standby'): void {
    if (countOf(thread) === this.#share) this.#extra--;
    thread[role].push(task);
    thread.process.tasks.add(task);
  }

  /** All threads of a process report the same state on disk. The load breaks ties. */
  #bestHolder(task: Task, minClaim: number): Thread | undefined {
    let best: Holder | undefined;
    for (const holder of this.#holders.get(task) ?? []) {
      const { thread, claim } = holder;
      if (claim < minClaim || (best !== undefined && byClaim(best, holder) < 0)) break;
      if (thread.process.tasks.has(task) || !this.#hasCapacity(thread)) continue;
      if (best === undefined || isLessLoaded(thread, best.thread)) best = holder;
    }
    return best?.thread;
  }

  #leastLoaded(task: Task): Thread {
    let best: Thread | undefined;
    for (const process of this.processes) {
      const isHeavier = best !== undefined && loadOf(process) > loadOf(best.process);
      if (isHeavier || process.tasks.has(task)) continue;
      for (const thread of process.threads) {
        if (!this.#hasCapacity(thread)) continue;
        if (best === undefined || isLessLoaded(thread, best)) best = thread;
      }
    }
    invariant(best !== undefined, 'each task and each of its standbys has an eligible thread');
    return best;
  }
}

const byClaim = (a: Holder, b: Holder): number => b.claim - a.claim || Number(b.offset - a.offset);

const countOf = ({ active, standby }: Thread): number => active.length + standby.length;

const loadOf = ({ tasks, threads }: Process): number => tasks.size / threads.length;

const isLessLoaded = (a: Thread, b: Thread): boolean =>
  (loadOf(a.process) - loadOf(b.process) || countOf(a) - countOf(b)) < 0;
