/**
 * Runs tasks whose time and memory a client controls, in two worker processes. Nobody knows in
 * advance which tasks are long. So each one starts on the first worker, and must leave it to the
 * others after one time slice. docs/decisions/worker-processes.md has the reasons.
 */
import { FairQueue } from '../base/fair-queue';
import type { OffloadRequest } from './offload-worker';
import type { Clock, Requester, Timer } from './platform';
import { WorkerCrashError, WorkerLostError } from './worker-lost-error';
import { WorkerProcess } from './worker-process';

export const TIME_SLICE_MS = 250;

export interface WorkerPoolOptions {
  readonly clock: Pick<Clock, 'setTimer'>;
  readonly entry: string;
  readonly execArgv: readonly string[];
  /** How long an idle process is kept. */
  readonly idleMs: number;
}

interface Job extends Requester {
  readonly request: OffloadRequest;
  resolve(output: unknown): void;
  reject(error: unknown): void;
}

export class WorkerPool {
  readonly #newJobs = new FairQueue<Job>();
  /** These have used up their time slice, and start again on the worker for long jobs. */
  readonly #preemptedJobs = new FairQueue<Job>();
  #forNewJobs: Worker;
  #forLongJobs: Worker;

  constructor(options: WorkerPoolOptions) {
    this.#forNewJobs = new Worker(options, () => this.#schedule());
    this.#forLongJobs = new Worker(options, () => this.#schedule());
  }

  run(request: OffloadRequest, requester: Requester): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.#newJobs.add(requester.client, { ...requester, request, resolve, reject });
      this.#schedule();
    });
  }

  async close(): Promise<void> {
    const workers = [this.#forNewJobs, this.#forLongJobs];
    const jobs = [...this.#removeWaiting(() => true), ...workers.map(({ job }) => job)];
    for (const job of jobs) job?.reject(new WorkerLostError('offloading was closed'));
    await Promise.all(workers.map((worker) => worker.stop()));
  }

  #schedule(): void {
    for (const job of this.#removeWaiting(isAbandoned)) job.reject(job.signal?.reason);
    this.#forLongJobs.takeFrom(this.#preemptedJobs);
    const { job, isOverdue } = this.#forNewJobs;
    if (job !== undefined && isOverdue) {
      if (this.#forLongJobs.job === undefined) {
        [this.#forNewJobs, this.#forLongJobs] = [this.#forLongJobs, this.#forNewJobs];
      } else if (!this.#newJobs.isEmpty) {
        void this.#forNewJobs.stop();
        this.#preemptedJobs.add(job.client, job);
      }
    }
    this.#forNewJobs.takeFrom(this.#newJobs);
  }

  #removeWaiting(matches: (job: Job) => boolean): Job[] {
    return [...this.#newJobs.remove(matches), ...this.#preemptedJobs.remove(matches)];
  }
}

const isAbandoned = ({ signal }: Job): boolean => signal?.aborted === true;

/** Runs one job at a time. Its process starts with a job, and ends when it is idle or crashes. */
class Worker {
  job: Job | undefined;
  /** Whether `job` has run for longer than its time slice. */
  isOverdue = false;
  #process: WorkerProcess | undefined;
  /** Ends the time slice, or the idle process. */
  #timer: Timer | undefined;

  /** Calls `onChange` when a job has ended or has become overdue. */
  constructor(
    private readonly options: WorkerPoolOptions,
    private readonly onChange: () => void,
  ) {}

  /** Starts the next job, unless the worker is busy. */
  takeFrom(queue: FairQueue<Job>): void {
    if (this.job !== undefined) return;
    this.job = queue.take();
    if (this.job !== undefined) void this.#run(this.job);
  }

  /** Ends the process. The caller settles the job or queues it again. */
  async stop(): Promise<void> {
    const stopped = this.#process;
    this.#timer?.cancel();
    this.#process = undefined;
    this.job = undefined;
    await stopped?.kill();
  }

  async #run(job: Job): Promise<void> {
    const { clock, entry, execArgv, idleMs } = this.options;
    const reused = this.#process?.isAlive ? this.#process : undefined;
    this.#timer?.cancel();
    this.isOverdue = false;
    try {
      const child = reused ?? new WorkerProcess(clock, entry, execArgv);
      this.#process = child;
      await child.started;
      if (this.job !== job) return;
      this.#timer = clock.setTimer(TIME_SLICE_MS, () => {
        this.isOverdue = true;
        this.onChange();
      });
      job.resolve(await child.run(job.request));
    } catch (error) {
      if (this.job !== job) return;
      // The caches of earlier jobs may have filled the memory, so this one gets a new process.
      if (error instanceof WorkerCrashError && reused !== undefined) return this.#run(job);
      job.reject(error);
    }
    if (this.job !== job) return;
    this.job = undefined;
    this.#timer?.cancel();
    this.#timer = clock.setTimer(idleMs, () => void this.stop());
    this.onChange();
  }
}
