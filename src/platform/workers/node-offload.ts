/**
 * Runs tasks on up to two worker threads. A thread starts when a task finds none idle (24 ms,
 * 8 MB), and exits when it has been idle for a while. A request has one task at a time, so it
 * cannot occupy both. More threads would multiply the memory that hostile batches can take.
 */
import type { Worker } from 'node:worker_threads';
import { isOwnProcess } from '../../base/own-process';
import { errorMessage } from '../../base/system-error';
import type { Clock, Offload, OffloadTask, Requester, Timer } from '../platform';
import { childEnvironment, unwrapMessages } from '../process/child-isolation';
import type { OffloadReply, OffloadRequest } from './offload-worker';
import { WorkerLostError } from './worker-lost-error';
import type * as Pool from './worker-pool';

export interface NodeOffloadOptions {
  /** The file that a thread or process runs; it must call `serveOffload`. */
  readonly entry: string;
  /** Options of Node for the thread, for example a TypeScript loader. */
  readonly execArgv?: readonly string[];
  /** How long an idle thread is kept; 10 s by default. */
  readonly idleMs?: number;
}

const DEFAULT_IDLE_MS = 10_000;
const MAX_THREADS = 2;
/** How long a task waits for a thread before its `tryInline` runs. */
const MAX_WAIT_MS = 25;
/** Decompressed batches are freed only when V8 collects this space, so it is small. */
const YOUNG_GENERATION_MB = 6;

export function nodeOffload(clock: Clock, options: NodeOffloadOptions): Offload {
  const [usual, slow] = [new NodeOffload(clock, options), new NodeOffload(clock, options)];
  let processes: Pool.WorkerPool | undefined;
  return {
    run<Input, Output>(task: OffloadTask<Input, Output>, input: Input, requester?: Requester) {
      if (requester === undefined) return (task.isSlow ? slow : usual).run(task, input);
      const { WorkerPool }: typeof Pool = require('./worker-pool');
      processes ??= new WorkerPool({ clock, execArgv: [], idleMs: DEFAULT_IDLE_MS, ...options });
      const isLarge = task.isLarge?.(input);
      return processes.run({ task: task.name, input }, requester, isLarge) as Promise<Output>;
    },
    close: async () => void (await Promise.all([usual.close(), slow.close(), processes?.close()])),
  };
}

interface Job {
  readonly request: OffloadRequest;
  readonly transferList: readonly ArrayBuffer[];
  /** Runs while the job waits in the queue. */
  timer?: Timer;
  tryInline(): unknown;
  resolve(output: unknown): void;
  reject(error: unknown): void;
}

interface Thread {
  readonly worker: Worker;
  /** Undefined while the thread is idle. */
  job?: Job | undefined;
  /** Terminates the idle thread. */
  timer?: Timer;
}

class NodeOffload implements Offload {
  readonly #clock: Pick<Clock, 'setTimer'>;
  readonly #options: NodeOffloadOptions;
  /** Jobs that are not assigned to a thread yet, oldest first. */
  readonly #queue: Job[] = [];
  #threads: Thread[] = [];

  constructor(clock: Pick<Clock, 'setTimer'>, options: NodeOffloadOptions) {
    this.#clock = clock;
    this.#options = options;
  }

  run<Input, Output>(task: OffloadTask<Input, Output>, input: Input): Promise<Output> {
    return new Promise((resolve, reject) => {
      const job: Job = {
        request: { task: task.name, input },
        transferList: task.transferList?.(input) ?? [],
        tryInline: () => task.tryInline?.(input),
        resolve: resolve as Job['resolve'],
        reject,
      };
      this.#queue.push(job);
      this.#assignJobs();
      if (this.#queue.length === 0) return;
      job.timer = this.#clock.setTimer(MAX_WAIT_MS, () => {
        if (settleInline(job)) this.#queue.splice(this.#queue.indexOf(job), 1);
      });
    });
  }

  async close(): Promise<void> {
    const error = new WorkerLostError('offloading was closed');
    for (const job of this.#queue.splice(0)) {
      job.timer?.cancel();
      job.reject(error);
    }
    await Promise.all(this.#threads.map((thread) => this.#end(thread, error)));
  }

  #assignJobs(): void {
    while (this.#queue.length > 0) {
      const idle = this.#threads.find(({ job }) => job === undefined);
      if (idle === undefined && this.#threads.length === MAX_THREADS) return;
      const job = this.#queue.shift() as Job;
      job.timer?.cancel();
      try {
        this.#assign(job, idle ?? this.#start());
      } catch (error) {
        if (!settleInline(job)) job.reject(error);
      }
    }
  }

  #assign(job: Job, thread: Thread): void {
    thread.worker.postMessage(job.request, job.transferList);
    thread.worker.ref();
    thread.job = job;
    thread.timer?.cancel();
  }

  #createWorker(): Worker {
    const { entry, execArgv = [] } = this.#options;
    const threads: typeof import('node:worker_threads') = require('node:worker_threads');
    try {
      return new threads.Worker(entry, {
        env: childEnvironment(),
        execArgv: [...execArgv],
        workerData: { isOwnProcess: isOwnProcess() },
        resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MB },
      });
    } catch (cause) {
      // A pid limit counts threads too. Callers would blame any other error on the task's input.
      const message = `the worker thread could not start: ${errorMessage(cause)}`;
      throw new WorkerLostError(message, { cause });
    }
  }

  #start(): Thread {
    const worker = this.#createWorker();
    worker.unref();
    const thread: Thread = { worker };
    const lose = (cause: unknown): void => {
      if (!this.#threads.includes(thread)) return;
      void this.#end(thread, new WorkerLostError(errorMessage(cause), { cause }));
      this.#assignJobs();
    };
    worker.on(
      'message',
      unwrapMessages((reply: OffloadReply) => this.#onReply(thread, reply)),
    );
    worker.on('error', lose);
    worker.on('exit', (code) => lose(new Error(`the worker exited with code ${code}`)));
    this.#threads.push(thread);
    return thread;
  }

  #onReply(thread: Thread, reply: OffloadReply): void {
    if (!this.#threads.includes(thread)) return;
    if ('error' in reply) thread.job?.reject(reply.error);
    else thread.job?.resolve(reply.output);
    thread.job = undefined;
    thread.worker.unref();
    const idleMs = this.#options.idleMs ?? DEFAULT_IDLE_MS;
    thread.timer = this.#clock.setTimer(idleMs, () => void this.#end(thread));
    this.#assignJobs();
  }

  /** Rejects the task of the thread, if it has one. */
  #end(thread: Thread, error?: Error): Promise<unknown> {
    this.#threads = this.#threads.filter((other) => other !== thread);
    thread.timer?.cancel();
    thread.job?.reject(error);
    return thread.worker.terminate();
  }
}

/** Returns false if the job still needs a thread. */
function settleInline(job: Job): boolean {
  try {
    const output = job.tryInline();
    if (output === undefined) return false;
    job.resolve(output);
  } catch (error) {
    job.reject(error);
  }
  return true;
}
