/**
 * A child process that runs tasks with limits on memory and time. A worker thread cannot do that:
 * if it passes its heap limit with one large allocation, V8 aborts the whole process.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { deferred } from '../../base/deferred';
import { errorMessage, systemErrorCode } from '../../base/system-error';
import type { Clock, Timer } from '../platform';
import { childEnvironment, unwrapMessages } from '../process/child-isolation';
import type { OffloadReply, OffloadRequest } from './offload-worker';
import {
  TASK_TIME_LIMIT_MS,
  WorkerCrashError,
  WorkerLostError,
  WorkerTimeoutError,
} from './worker-lost-error';

const CHECK_INTERVAL_MS = 10;
/** If a check comes later, we were blocked or paused, and the child may have waited for us. */
const MAX_COUNTED_INTERVAL_MS = 50;
/** How long a process that owes us a message may be stopped or asleep. */
const STALL_LIMIT_MS = 10_000;
/** Generous, because without /proc a slow start looks like one that hangs. */
const START_LIMIT_MS = 30_000;
/** Even SIGKILL does not end a process that is frozen, or that waits for a broken disk. */
const EXIT_LIMIT_MS = 2_000;
/** The unit of times in /proc (USER_HZ). */
const MS_PER_TICK = 10;

export interface WorkerProcessOptions {
  readonly clock: Pick<Clock, 'setTimer' | 'preciseMs'>;
  /** A file that calls `serveOffload`. */
  readonly entry: string;
  /** Options of Node.js for the process. */
  readonly execArgv: readonly string[];
}

interface CpuState {
  readonly usedMs: number;
  /** Whether the main thread is running or waiting for a CPU. */
  readonly isRunnable: boolean;
}

export class WorkerProcess {
  readonly #started = deferred<void>();
  readonly #exited = deferred<void>();
  /** Undefined if the process could not be spawned. */
  readonly #child: ChildProcess | undefined;
  #task: ReturnType<typeof deferred<unknown>> | undefined;
  /** Triggers the next check, or ends the wait for a killed process. */
  #timer: Timer | undefined;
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
        .on(
          'message',
          unwrapMessages((message: OffloadReply | 'ready') => this.#receive(message)),
        )
        .on('error', ({ message }) => this.#ended(message))
        .on('exit', (code, signal) => this.#ended(signal ?? `exit code ${code}`));
    } catch (error) {
      this.#ended(errorMessage(error));
      return;
    }
    this.#watch((usedMs) => {
      if (usedMs >= START_LIMIT_MS) this.#killUnresponsive(START_LIMIT_MS);
    });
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
   * WorkerCrashError, a WorkerTimeoutError, a WorkerLostError if the process hangs, or the reason
   * of `kill`. Meanwhile, `onProgress` regularly gets the time that the task has used.
   */
  async run(request: OffloadRequest, onProgress?: (usedMs: number) => void): Promise<unknown> {
    if (!this.#isAlive) throw new WorkerCrashError('the worker process has exited');
    // This fails only if the process is gone, and the event `exit` reports that.
    this.#child?.send(request, () => undefined);
    this.#task = deferred();
    this.#keepParentAlive(true);
    this.#watch((usedMs) => {
      // V8's own limit does not count buffers, and it notices a huge string only afterwards.
      if (this.#residentMib() - this.#baseMib > this.maxMib) {
        void this.kill(new WorkerCrashError(`the worker process used over ${this.maxMib} MiB`));
      } else if (usedMs >= TASK_TIME_LIMIT_MS) {
        void this.kill(new WorkerTimeoutError(`it took ${TASK_TIME_LIMIT_MS / 1000} seconds`));
      } else {
        onProgress?.(usedMs);
      }
    });
    return this.#task.promise;
  }

  /** Resolves when the process has exited, or after `EXIT_LIMIT_MS`. */
  kill(reason = new WorkerLostError('the worker process was stopped')): Promise<void> {
    if (this.#isAlive) {
      this.#fail(reason, reason);
      this.#keepParentAlive(true);
      this.#timer = this.options.clock.setTimer(EXIT_LIMIT_MS, () => {
        this.#keepParentAlive(false);
        this.#exited.resolve();
      });
      // After a failed spawn there is no pid, and the signal could hit our own process group.
      if (this.#child?.pid !== undefined) this.#child.kill('SIGKILL');
    }
    return this.#exited.promise;
  }

  #killUnresponsive(limitMs: number): void {
    const problem = `the worker process did not respond for ${limitMs / 1000} seconds`;
    const advice = 'Try again, and check the limit on processes and threads';
    void this.kill(new WorkerLostError(`${problem} and was killed. ${advice}`));
  }

  #receive(message: OffloadReply | 'ready'): void {
    if (!this.#isAlive) return;
    this.#timer?.cancel();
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
    this.#timer?.cancel();
    this.#started.reject(startError);
    this.#task?.reject(taskError);
  }

  /**
   * Checks the process until its next message, and kills it if it stalls. `onCheck` gets the CPU
   * time since this call, or the elapsed time on systems without /proc. Waiting for a CPU counts
   * neither as CPU time nor as a stall, so a busy machine causes no timeout.
   */
  #watch(onCheck: (usedMs: number) => void): void {
    const { clock } = this.options;
    const initialCpu = this.#readCpuState();
    let lastCheckMs = clock.preciseMs();
    let usedMs = 0;
    let stalledMs = 0;
    const check = (): void => {
      const nowMs = clock.preciseMs();
      const intervalMs = Math.min(nowMs - lastCheckMs, MAX_COUNTED_INTERVAL_MS);
      lastCheckMs = nowMs;
      const cpu = this.#readCpuState();
      usedMs = cpu && initialCpu ? cpu.usedMs - initialCpu.usedMs : usedMs + intervalMs;
      if (cpu?.isRunnable === false) stalledMs += intervalMs;
      this.#timer = clock.setTimer(CHECK_INTERVAL_MS, check);
      if (stalledMs >= STALL_LIMIT_MS) this.#killUnresponsive(STALL_LIMIT_MS);
      else onCheck(usedMs);
    };
    this.#timer = clock.setTimer(CHECK_INTERVAL_MS, check);
  }

  /** 0 on systems without /proc, where only the limit of V8 applies. */
  #residentMib(): number {
    const status = this.#withProcFile('status', (path) => readFileSync(path, 'latin1'));
    return Number(/^VmRSS:\s*(\d+) kB/m.exec(status ?? '')?.[1] ?? 0) / 1024;
  }

  /** Undefined on systems without /proc. */
  #readCpuState(): CpuState | undefined {
    const file = `task/${this.#child?.pid}/stat`;
    const stat = this.#withProcFile(file, (path) => readFileSync(path, 'latin1'));
    if (stat === undefined) return undefined;
    // See proc_pid_stat(5). The name of the program ends with a parenthesis, and can have spaces.
    const [state, ...fields] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const [userTicks, systemTicks] = fields.slice(10);
    const usedMs = (Number(userTicks) + Number(systemTicks)) * MS_PER_TICK;
    return { usedMs, isRunnable: state === 'R' };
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
