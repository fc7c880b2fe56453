/**
 * Runs tasks whose time and memory a client controls, in two worker processes. The cost of a task
 * is unknown in advance, so each one first runs in the process for small tasks. If it needs more
 * memory, or is still running after one time slice while others wait, it starts again in the
 * process for large tasks. docs/decisions/worker-processes.md has the reasons.
 */

import type { Requester, Timer } from '../platform';
import { FairQueue } from './fair-queue';
import type { OffloadRequest } from './offload-worker';
import { WorkerCrashError, WorkerLostError } from './worker-lost-error';
import { WorkerProcess, type WorkerProcessOptions } from './worker-process';

export const TIME_SLICE_MS = 250;
/** Both processes and a busy broker must fit into a container of 512 MB. */
const SMALL_TASK_MIB = 64;
const LARGE_TASK_MIB = 128;

export interface WorkerPoolOptions extends WorkerProcessOptions {
  /** How long the process for small tasks is kept without a task. */
  readonly idleMs: number;
}

interface Job extends Requester {
  /** The position of its requester among all requesters so far. */
  readonly sequence: number;
  readonly request: OffloadRequest;
  resolve(output: unknown): void;
  reject(error: unknown): void;
}

export class WorkerPool {
  readonly #smallJobs = new FairQueue<Job>();
  readonly #largeJobs = new FairQueue<Job>();
  /** This process runs many jobs, and caches what they have parsed. */
  #smallWorker: WorkerProcess | undefined;
  /** Each job gets a new process, so that its result does not depend on earlier jobs. */
  #largeWorker: WorkerProcess | undefined;
  #hasSmallJob = false;
  #idleTimer: Timer | undefined;
  /** A request runs several tasks in a row. Its later ones must not count as new arrivals. */
  readonly #sequences = new WeakMap<Requester, number>();
  #nextSequence = 0;

  constructor(private readonly options: WorkerPoolOptions) {}

  run(request: OffloadRequest, requester: Requester, isLarge = false): Promise<unknown> {
    const sequence = this.#sequences.get(requester) ?? this.#nextSequence++;
    this.#sequences.set(requester, sequence);
    return new Promise((resolve, reject) => {
      const queue = isLarge ? this.#largeJobs : this.#smallJobs;
      queue.add({ ...requester, sequence, request, resolve, reject });
      this.#schedule();
    });
  }

  async close(): Promise<void> {
    const error = new WorkerLostError('offloading was closed');
    for (const job of this.#removeWaiting(() => true)) job.reject(error);
    this.#idleTimer?.cancel();
    await Promise.all([this.#smallWorker?.kill(error), this.#largeWorker?.kill(error)]);
  }

  #schedule(): void {
    this.#dropAbandoned();
    const small = this.#hasSmallJob ? undefined : this.#smallJobs.take();
    if (small !== undefined) void this.#runSmall(small);
    const large = this.#largeWorker === undefined ? this.#largeJobs.take() : undefined;
    if (large !== undefined) void this.#runLarge(large);
  }

  async #runSmall(job: Job): Promise<void> {
    const { clock, idleMs } = this.options;
    this.#hasSmallJob = true;
    this.#idleTimer?.cancel();
    if (!this.#smallWorker?.isAlive) {
      this.#smallWorker = new WorkerProcess(this.options, SMALL_TASK_MIB);
    }
    const worker = this.#smallWorker;
    const preemptIfDue = (usedMs: number): void => {
      if (usedMs < TIME_SLICE_MS) return;
      this.#dropAbandoned();
      if (this.#smallJobs.isEmpty) return;
      void worker.kill(new WorkerCrashError('the task has used up its time slice'));
    };
    try {
      await worker.started;
      job.resolve(await worker.run(job.request, preemptIfDue));
    } catch (error) {
      if (error instanceof WorkerCrashError) this.#largeJobs.add(job);
      else job.reject(error);
    }
    // Under a pid limit, the next process can start only when this one is gone.
    if (!worker.isAlive) await worker.kill();
    this.#hasSmallJob = false;
    if (worker.isAlive) this.#idleTimer = clock.setTimer(idleMs, () => void worker.kill());
    this.#schedule();
  }

  async #runLarge(job: Job): Promise<void> {
    const worker = new WorkerProcess(this.options, LARGE_TASK_MIB);
    this.#largeWorker = worker;
    await worker.started.then(() => worker.run(job.request)).then(job.resolve, job.reject);
    await worker.kill();
    this.#largeWorker = undefined;
    this.#schedule();
  }

  #dropAbandoned(): void {
    const abandoned = this.#removeWaiting(({ signal }) => signal?.aborted === true);
    for (const job of abandoned) job.reject(job.signal?.reason);
  }

  #removeWaiting(matches: (job: Job) => boolean): Job[] {
    return [...this.#smallJobs.remove(matches), ...this.#largeJobs.remove(matches)];
  }
}
