/** The part of offloading that runs in a worker thread or a worker process. */
import { parentPort } from 'node:worker_threads';
import { invariant } from '../base/invariant';
import type { OffloadTask } from './platform';

export interface OffloadRequest {
  readonly task: string;
  readonly input: unknown;
}

export type OffloadReply = { readonly output: unknown } | { readonly error: unknown };

type Tasks = readonly OffloadTask<never, unknown>[];

interface Options {
  /** Called only if a request names none of the other tasks, so it may load code. */
  rareTasks?(name: string): Tasks;
  /** Called after each task. */
  cleanUp?(): void;
}

/** Runs the tasks that the main thread requests, one after another. */
export function serveOffload(tasks: Tasks, { rareTasks, cleanUp }: Options = {}): void {
  const byName = new Map(tasks.map((task) => [task.name, task.work]));
  function runTask({ task, input }: OffloadRequest): OffloadReply {
    try {
      const work = byName.get(task) ?? rareTasks?.(task).find(({ name }) => name === task)?.work;
      invariant(work !== undefined, `the worker serves the task ${task}`);
      return { output: work(input as never) };
    } catch (error) {
      return { error };
    } finally {
      cleanUp?.();
    }
  }
  if (parentPort !== null) {
    parentPort.on('message', (request) => parentPort?.postMessage(runTask(request)));
    return;
  }
  // The process exits by itself when its parent does, because only the channel keeps it alive.
  process.on('message', (request) => process.send?.(runTask(request as OffloadRequest)));
  process.send?.('ready');
}
