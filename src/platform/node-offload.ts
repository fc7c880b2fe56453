/**
 * Runs tasks on one worker thread, which starts with the first task (24 ms, 8 MB) and ends when it
 * has been idle for a while. More threads would compete with the event loop for the CPU.
 */
import type { Worker } from 'node:worker_threads';
import { errorMessage } from '../base/system-error';
import type { OffloadReply, OffloadRequest } from './offload-worker';
import type { Clock, Offload, OffloadTask, Timer } from './platform';
import { WorkerLostError } from './worker-lost-error';

export interface NodeOffloadOptions {
  /** The file that the thread runs; it must call `serveOffload`. */
  readonly entry: string;
  /** Options of Node for the thread, for example a TypeScript loader. */
  readonly execArgv?: readonly string[];
  /** How long an idle thread is kept; 10 s by default. */
  readonly idleMs?: number;
}

const DEFAULT_IDLE_MS = 10_000;

export function nodeOffload(clock: Pick<Clock, 'setTimer'>, options: NodeOffloadOptions): Offload {
  return new NodeOffload(clock, options);
}

interface Waiter {
  resolve(output: unknown): void;
  reject(error: unknown): void;
}

class NodeOffload implements Offload {
  readonly #clock: Pick<Clock, 'setTimer'>;
  readonly #options: NodeOffloadOptions;
  readonly #waiting = new Map<number, Waiter>();
  #worker: Worker | undefined;
  #idleTimer: Timer | undefined;
  #lastId = 0;

  constructor(clock: Pick<Clock, 'setTimer'>, options: NodeOffloadOptions) {
    this.#clock = clock;
    this.#options = options;
  }

  run<Input, Output>(task: OffloadTask<Input, Output>, input: Input): Promise<Output> {
    this.#idleTimer?.cancel();
    this.#worker ??= this.#start();
    const worker = this.#worker;
    this.#lastId += 1;
    const request: OffloadRequest = { id: this.#lastId, task: task.name, input };
    return new Promise((resolve, reject) => {
      worker.postMessage(request);
      this.#waiting.set(request.id, { resolve: resolve as Waiter['resolve'], reject });
      worker.ref();
    });
  }

  async close(): Promise<void> {
    this.#idleTimer?.cancel();
    const worker = this.#worker;
    this.#lose(new Error('offloading was closed'));
    await worker?.terminate();
  }

  #start(): Worker {
    const { entry, execArgv = [] } = this.#options;
    const threads: typeof import('node:worker_threads') = require('node:worker_threads');
    const worker = new threads.Worker(entry, { execArgv: [...execArgv] });
    worker.on('message', (reply: OffloadReply) => this.#answer(reply));
    worker.on('error', (error) => {
      if (this.#worker === worker) this.#lose(error);
    });
    worker.on('exit', (code) => {
      if (this.#worker === worker) this.#lose(new Error(`the worker ended with code ${code}`));
    });
    return worker;
  }

  #answer(reply: OffloadReply): void {
    const waiter = this.#waiting.get(reply.id);
    this.#waiting.delete(reply.id);
    if ('error' in reply) waiter?.reject(reply.error);
    else waiter?.resolve(reply.output);
    if (this.#waiting.size > 0) return;
    this.#worker?.unref();
    const idleMs = this.#options.idleMs ?? DEFAULT_IDLE_MS;
    this.#idleTimer = this.#clock.setTimer(idleMs, () => {
      const worker = this.#worker;
      this.#worker = undefined;
      void worker?.terminate();
    });
  }

  /** Rejects all running tasks. The next task starts a new thread. */
  #lose(cause: unknown): void {
    const error = new WorkerLostError(errorMessage(cause), { cause });
    this.#worker = undefined;
    const waiting = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const waiter of waiting) waiter.reject(error);
  }
}
