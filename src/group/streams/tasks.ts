/** Sets of tasks: as lists by subtopology in messages and records, and as keys in maps. */
import { addTo } from '../../base/group-by';

export type TaskList = readonly {
  readonly subtopologyId: string;
  readonly partitions: readonly number[];
}[];

/** As messages and records have them. Like Kafka 4.4, ottla never assigns warm-up tasks. */
export type TaskLists = Readonly<Record<'activeTasks' | 'standbyTasks' | 'warmupTasks', TaskList>>;

/** The id of the subtopology, an underscore and the number of the partition: `1_0`. */
export type Task = string;

export const taskOf = (subtopologyId: string, partition: number): Task =>
  `${subtopologyId}_${partition}`;

export const tasksOf = (list: TaskList): Task[] =>
  list.flatMap(({ subtopologyId, partitions }) =>
    partitions.map((partition) => taskOf(subtopologyId, partition)),
  );

/** The subtopologies are in the order of their ids, and their partitions in ascending order. */
export function listOf(tasks: Iterable<Task>): TaskList {
  const bySubtopology = new Map<string, number[]>();
  for (const task of tasks) {
    const at = task.lastIndexOf('_');
    addTo(bySubtopology, task.slice(0, at), Number(task.slice(at + 1)));
  }
  return [...bySubtopology.keys()].sort().map((subtopologyId) => ({
    subtopologyId,
    partitions: bySubtopology.get(subtopologyId)?.sort((a, b) => a - b) ?? [],
  }));
}

export const listsOf = (active: Iterable<Task>, standby: Iterable<Task>): TaskLists => ({
  activeTasks: listOf(active),
  standbyTasks: listOf(standby),
  warmupTasks: [],
});

export const NO_TASK_LISTS = listsOf([], []);
