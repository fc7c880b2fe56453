/**
 * A child process that runs tasks with a memory limit. A worker thread cannot do that: if it
 * passes its heap limit with one large allocation, V8 aborts the whole process.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { deferred } from '../base/deferred';
import { systemErrorCode } from '../base/system-error';
import { childVariables } from './child-process';
import type { OffloadReply, OffloadRequest } from './offload-worker';
import type { Clock, Timer } from './platform';
import { WorkerCrashError, WorkerLostError } from './worker-lost-error';

/** Two of these processes and a broker fit into a container of 512 MB. */
const MAX_MEMORY_MIB = 128;
const MEMORY_CHECK_MS = 10;

export class WorkerProcess {
  /** Resolves when the process takes tasks. Rejects with a WorkerLostError if it cannot start. */
  readonly #started = deferred<void>();
  readonly #exited = deferred<void>();
  readonly #child: ChildProcess;
  #task: ReturnType<typeof deferred<unknown>> | undefined;
  #memoryTimer: Timer | undefined;
  /** The resident memory before the first task. Most of it is Node.js, which processes share. */
  #baseMib = 0;
  #isAlive = true;

  /** `entry` is a file that calls `serveOffload`. `execArgv` are options of Node.js. */
  constructor(
    private readonly clock: Pick<Clock, 'setTimer'>,
    entry: string,
    execArgv: readonly string[],
  ) {
    this.#child = fork(entry, {
      // Node.js 20 would read the certificates before it runs any code.
      env: { ...childVariables(), NODE_EXTRA_CA_CERTS: undefined },
      execArgv: [...execArgv, `--max-old-space-size=${MAX_MEMORY_MIB}`, '--max-semi-space-size=4'],
      serialization: 'advanced',
      // V8 prints a page of addresses when it aborts.
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    });
    this.#child.on('message', (message) => this.#receive(message as OffloadReply | 'ready'));
    this.#child.on('error', ({ message }) => this.#ended(message));
    this.#child.on('exit', (code, signal) => this.#ended(signal ?? `exit code ${code}`));
  }

  get isAlive(): boolean {
    return this.#isAlive;
  }

  /** Rejects with a WorkerLostError if the process cannot start. */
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
    this.#child.send(request, () => undefined);
    this.#task = deferred();
    this.#keepParentAlive(true);
    this.#watchMemory();
    return this.#task.promise;
  }

  /** Resolves when the process has ended. */
  kill(reason = new WorkerLostError('the worker process was stopped')): Promise<void> {
    this.#fail(reason, reason);
    this.#keepParentAlive(true);
    this.#child.kill('SIGKILL');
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

  #fail(ofStart: Error, ofTask: Error): void {
    this.#isAlive = false;
    this.#memoryTimer?.cancel();
    this.#started.reject(ofStart);
    this.#task?.reject(ofTask);
  }

  /** V8's own limit does not count buffers, and it notices a huge string only afterwards. */
  #watchMemory(): void {
    this.#memoryTimer = this.clock.setTimer(MEMORY_CHECK_MS, () => {
      if (this.#residentMib() - this.#baseMib <= MAX_MEMORY_MIB) return this.#watchMemory();
      void this.kill(new WorkerCrashError(`the worker process used over ${MAX_MEMORY_MIB} MiB`));
    });
  }

  /** 0 on systems without /proc, where only the limit of V8 applies, and if the process is gone. */
  #residentMib(): number {
    try {
      const status = readFileSync(`/proc/${this.#child.pid}/status`, 'latin1');
      return Number(/^VmRSS:\s*(\d+) kB/m.exec(status)?.[1] ?? 0) / 1024;
    } catch (error) {
      if (systemErrorCode(error) === undefined) throw error;
      return 0;
    }
  }

  #keepParentAlive(keeps: boolean): void {
    const method = keeps ? 'ref' : 'unref';
    this.#child[method]();
    // Bun has no such methods, and needs none.
    this.#child.channel?.[method]?.();
  }
}
