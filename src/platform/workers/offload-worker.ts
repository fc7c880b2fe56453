/** The part of offloading that runs in a worker thread or a worker process. */
import { parentPort, Worker, workerData } from 'node:worker_threads';
import { invariant } from '../../base/invariant';
import { claimProcess } from '../../base/own-process';
import type { OffloadTask } from '../platform';
import type { Envelope } from '../process/child-isolation';

export interface OffloadRequest {
  readonly task: string;
  readonly input: unknown;
}

export type OffloadReply = { readonly output: unknown } | { readonly error: unknown };

interface TaskResult {
  readonly reply: OffloadReply;
  readonly transferList: readonly ArrayBuffer[];
}

type Tasks = readonly OffloadTask<never, unknown>[];

interface Options {
  /** Called only if a request names none of the other tasks, so it may load code. */
  rareTasks?(name: string): Tasks;
  /** Called after each task. */
  cleanUp?(): void;
}

/**
 * An idle process exits with its parent, because only the channel keeps it alive. A busy one would
 * not notice, and nobody would be left to end an endless task. So a thread runs this script. On
 * Windows, where `ppid` never changes, the system ends a child with its parent.
 */
const EXIT_WITH_PARENT = `
  const parentPid = process.ppid;
  setInterval(() => {
    if (process.ppid !== parentPid) process.kill(process.pid, 'SIGKILL');
  }, 500);
  require('node:worker_threads').parentPort.postMessage('watching');`;

let isServingParentProcess = false;

/** Whether this is a worker process, whose parent enforces the time limit of each task. */
export const isWorkerProcess = (): boolean => isServingParentProcess;

const wrap = <Message>(message: Message): Envelope<Message> => ({ ottla: message });

/** Runs the tasks that the main thread requests, one after another. */
export function serveOffload(tasks: Tasks, { rareTasks, cleanUp }: Options = {}): void {
  const byName = new Map(tasks.map((task) => [task.name, task]));
  function runTask({ task: name, input }: OffloadRequest): TaskResult {
    try {
      const task = byName.get(name) ?? rareTasks?.(name).find((rare) => rare.name === name);
      invariant(task !== undefined, `the worker serves the task ${name}`);
      const output = task.work(input as never);
      return { reply: { output }, transferList: task.outputTransferList?.(output) ?? [] };
    } catch (error) {
      return { reply: { error }, transferList: [] };
    } finally {
      cleanUp?.();
    }
  }
  if (parentPort !== null) {
    if (workerData?.isOwnProcess) claimProcess();
    parentPort.on('message', (request: OffloadRequest) => {
      const { reply, transferList } = runTask(request);
      parentPort?.postMessage(wrap(reply), transferList);
    });
    return;
  }
  claimProcess();
  isServingParentProcess = true;
  process.on('message', (request: OffloadRequest) => process.send?.(wrap(runTask(request).reply)));
  const watchdog = new Worker(EXIT_WITH_PARENT, { eval: true, execArgv: [] });
  watchdog.once('message', () => {
    watchdog.unref();
    process.send?.(wrap('ready'));
  });
}
