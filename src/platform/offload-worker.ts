/** The worker thread's part of offloading: the file that it runs calls `serveOffload`. */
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
  const port = parentPort;
  invariant(port !== null, 'serveOffload runs on a worker thread');
  port.on('message', ({ task, input }: OffloadRequest) => {
    let reply: OffloadReply;
    try {
      const work = byName.get(task) ?? rareTasks?.(task).find(({ name }) => name === task)?.work;
      invariant(work !== undefined, `the worker serves the task ${task}`);
      reply = { output: work(input as never) };
    } catch (error) {
      reply = { error };
    }
    cleanUp?.();
    port.postMessage(reply);
  });
}
