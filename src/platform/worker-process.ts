/**
 * A child process that runs tasks with a memory limit. A worker thread cannot do that: if it
 * passes its heap limit with one large allocation, V8 aborts the whole process.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { deferred } from '../base/deferred';
import { errorMessage, systemErrorCode } from '../base/system-error';
import { childEnvironment } from './child-process';
import type { OffloadReply, OffloadRequest } from './offload-worker';
import type { Clock, Timer } from './platform';
import { WorkerCrashError, WorkerLostError } from './worker-lost-error';

const CHECK_INTERVAL_MS = 10;
/** The unit of times in /proc (USER_HZ). */
const MS_PER_TICK = 10;

export interface WorkerProcessOptions {
  readonly clock: Pick<Clock, 'setTimer' | 'preciseMs'>;
  /** A file that calls `serveOffload`. */
  readonly entry: string;
  /** Options of Node.js for the process. */
  readonly execArgv: readonly string[];
}

export class WorkerProcess {
  readonly #started = deferred<void>();
  readonly #exited = deferred<void>();
  /** Undefined if the process could not be spawned. */
  readonly #child: ChildProcess | undefined;
  #task: ReturnType<typeof deferred<unknown>> | undefined;
  #checkTimer: Timer | undefined;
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
        env: { ...childEnvironment(), NODE_EXTRA_CA_CERTS: undefined },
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
   * WorkerCrashError, or with the reason of `kill`. Meanwhile, `onProgress` regularly gets the
   * CPU time of the task, or its elapsed time on systems without /proc.
   */
  async run(request: OffloadRequest, onProgress?: (usedMs: number) => void): Promise<unknown> {
    if (!this.#isAlive) throw new WorkerCrashError('the worker process has exited');
    // This fails only if the process is gone, and the event `exit` reports that.
    this.#child?.send(request, () => undefined);
    this.#task = deferred();
    this.#keepParentAlive(true);
    const startMs = this.#usedMs();
    this.#watch(() => onProgress?.(this.#usedMs() - startMs));
    return this.#task.promise;
  }

  /** Resolves when the process has exited. */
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
    this.#checkTimer?.cancel();
    this.#keepParentAlive(false);
    if (message === 'ready') {
      this.#baseMib = this.#residentMib();
      // If the container runs out of memory, Linux must kill this process and not the broker.
      this.#withProcFile('oom_score_adj', (path) => writeFileSync(path, '1000'));
      this.#started.resolve();
    } else if ('error' in message) this.#task?.reject(message.error);
    else this.#task?.resolve(message.output);
  }

  #ended(reason: string): void {
    this.#fail(
      new WorkerLostError(`the worker process could not start: ${reason}`),
      new WorkerCrashError(`the worker process exited with ${reason}`),
    );
    this.#exited.resolve();
  }

  #fail(startError: Error, taskError: Error): void {
    this.#isAlive = false;
    this.#checkTimer?.cancel();
    this.#started.reject(startError);
    this.#task?.reject(taskError);
  }

  /** V8's own limit does not count buffers, and it notices a huge string only afterwards. */
  #watch(onCheck: () => void): void {
    this.#checkTimer = this.options.clock.setTimer(CHECK_INTERVAL_MS, () => {
      if (this.#residentMib() - this.#baseMib > this.maxMib) {
        void this.kill(new WorkerCrashError(`the worker process used over ${this.maxMib} MiB`));
        return;
      }
      this.#watch(onCheck);
      onCheck();
    });
  }

  /** 0 on systems without /proc, where only the limit of V8 applies. */
  #residentMib(): number {
    const status = this.#withProcFile('status', (path) => readFileSync(path, 'latin1'));
    return Number(/^VmRSS:\s*(\d+) kB/m.exec(status ?? '')?.[1] ?? 0) / 1024;
  }

  /** CPU time is better than elapsed time, because a busy machine does not make it longer. */
  #usedMs(): number {
    const file = `task/${this.#child?.pid}/stat`;
    const stat = this.#withProcFile(file, (path) => readFileSync(path, 'latin1'));
    if (stat === undefined) return this.options.clock.preciseMs();
    // See proc_pid_stat(5). The name of the program ends with a parenthesis, and can have spaces.
    const [userTicks, systemTicks] = stat.slice(stat.lastIndexOf(')')).split(' ').slice(12);
    return (Number(userTicks) + Number(systemTicks)) * MS_PER_TICK;
  }

  /** Undefined if the system has no such file or forbids its use, or the process is gone. */
  #withProcFile<Result>(name: string, use: (path: string) => Result): Result | undefined {
    try {
      return use(`/proc/${this.#child?.pid}/${name}`);
    } catch (error) {
      if (systemErrorCode(error) === undefined) throw error;
      return undefined;
    }
  }

  #keepParentAlive(keeps: boolean): void {
    const method = keeps ? 'ref' : 'unref';
    this.#child?.[method]();
    // Bun has no such methods, and needs none.
    this.#child?.channel?.[method]?.();
  }
}
