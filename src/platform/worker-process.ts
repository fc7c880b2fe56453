/**
 * A child process that runs tasks with a memory limit. A worker thread cannot do that: if it
 * passes its heap limit with one large allocation, V8 aborts the whole process.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { deferred } from '../base/deferred';
import { errorMessage, systemErrorCode } from '../base/system-error';
import { childVariables } from './child-process';
import type { OffloadReply, OffloadRequest } from './offload-worker';
import type { Clock, Timer } from './platform';
import { WorkerCrashError, WorkerLostError } from './worker-lost-error';

const MEMORY_CHECK_MS = 10;

export interface WorkerProcessOptions {
  readonly clock: Pick<Clock, 'setTimer'>;
  /** A file that calls `serveOffload`. */
  readonly entry: string;
  /** Options of Node.js for the process. */
  readonly execArgv: readonly string[];
}

export class WorkerProcess {
  readonly #started = deferred<void>();
  readonly #exited = deferred<void>();
  /** Undefined if the system has refused to create the process. */
  readonly #child: ChildProcess | undefined;
  #task: ReturnType<typeof deferred<unknown>> | undefined;
  #memoryTimer: Timer | undefined;
  /** The resident memory before the first task. Most of it is Node.js, which processes share. */
  #baseMib = 0;
  #isAlive = true;

  /** The process may grow by `maxMib` after its start. */
  constructor(
    private readonly options: WorkerProcessOptions,
    private readonly maxMib: number,
  ) {
    try {
      this.#child = fork(options.entry, {
        // Node.js 20 would read the certificates before it runs any code.
        env: { ...childVariables(), NODE_EXTRA_CA_CERTS: undefined },
        execArgv: [
          ...options.execArgv,
          `--max-old-space-size=${maxMib}`,
          '--max-semi-space-size=4',
        ],
        serialization: 'advanced',
        // V8 prints a page of addresses when it aborts.
        stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      })
        .on('message', (message) => this.#receive(message as OffloadReply | 'ready'))
        .on('error', ({ message }) => this.#ended(message))
        .on('exit', (code, signal) => this.#ended(signal ?? `exit code ${code}`));
    } catch (error) {
      this.#ended(errorMessage(error));
    }
  }

  get isAlive(): boolean {
    return this.#isAlive;
  }

  /** Resolves when the process takes tasks. Rejects with a WorkerLostError if it cannot start. */
  get started(): Promise<void> {
    return this.#started.promise;
  }

  /**
   * Runs one task at a time, after `started`. Rejects with the error of the task, with a
   * WorkerCrashError, or with the reason of `kill`.
   */
  async run(request: OffloadRequest): Promise<unknown> {
    if (!this.#isAlive) throw new WorkerCrashError('the worker process has ended');
    // This fails only if the process is gone, and the event `exit` reports that.
    this.#child?.send(request, () => undefined);
    this.#task = deferred();
    this.#keepParentAlive(true);
    this.#watchMemory();
    return this.#task.promise;
  }

  /** Resolves when the process has ended. */
  kill(reason = new WorkerLostError('the worker process was stopped')): Promise<void> {
    if (this.#isAlive) {
      this.#fail(reason, reason);
      this.#keepParentAlive(true);
      this.#child?.kill('SIGKILL');
    }
    return this.#exited.promise;
  }

  #receive(message: OffloadReply | 'ready'): void {
    if (!this.#isAlive) return;
    this.#memoryTimer?.cancel();
    this.#keepParentAlive(false);
    if (message === 'ready') {
      this.#baseMib = this.#residentMib();
      this.#started.resolve();
    } else if ('error' in message) this.#task?.reject(message.error);
    else this.#task?.resolve(message.output);
  }

  #ended(reason: string): void {
    this.#fail(
      new WorkerLostError(`the worker process could not start: ${reason}`),
      new WorkerCrashError(`the worker process ended with ${reason}`),
    );
    this.#exited.resolve();
  }

  #fail(startError: Error, taskError: Error): void {
    this.#isAlive = false;
    this.#memoryTimer?.cancel();
    this.#started.reject(startError);
    this.#task?.reject(taskError);
  }

  /** V8's own limit does not count buffers, and it notices a huge string only afterwards. */
  #watchMemory(): void {
    this.#memoryTimer = this.options.clock.setTimer(MEMORY_CHECK_MS, () => {
      if (this.#residentMib() - this.#baseMib <= this.maxMib) return this.#watchMemory();
      void this.kill(new WorkerCrashError(`the worker process used over ${this.maxMib} MiB`));
    });
  }

  /** 0 on systems without /proc, where only the limit of V8 applies, and if the process is gone. */
  #residentMib(): number {
    try {
      const status = readFileSync(`/proc/${this.#child?.pid}/status`, 'latin1');
      return Number(/^VmRSS:\s*(\d+) kB/m.exec(status)?.[1] ?? 0) / 1024;
    } catch (error) {
      if (systemErrorCode(error) === undefined) throw error;
      return 0;
    }
  }

  #keepParentAlive(keeps: boolean): void {
    const method = keeps ? 'ref' : 'unref';
    this.#child?.[method]();
    // Bun has no such methods, and needs none.
    this.#child?.channel?.[method]?.();
  }
}
