/** Starts and stops child processes. */
import { type ChildProcess, spawn } from 'node:child_process';

export interface Finished {
  /** It is null if a signal has ended the process. */
  readonly exitCode: number | null;
  /** It is present only if a signal has ended the process. */
  readonly signalCode?: NodeJS.Signals;
  readonly stdout: string;
  readonly stderr: string;
}

export interface RunOptions {
  /** The standard input of the process. */
  readonly input?: string | Buffer;
  /** After this time, the process is killed and the promise rejects. The default is 120 s. */
  readonly timeoutMs?: number;
  /** Changes to the environment variables of this process. `undefined` removes a variable. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  readonly cwd?: string;
}

/** Runs a program. Rejects if it cannot be started or takes too long. */
export function run(
  program: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<Finished> {
  const { input, timeoutMs = 120_000, env, cwd } = options;
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { env: { ...process.env, ...env }, cwd });
    killOnExit(child);
    const stdout: Buffer[] = [];
    const stderr: Buffer[] = [];
    const timer = setTimeout(() => {
      child.kill('SIGKILL');
      reject(new Error(`${program} ${args.join(' ')} took longer than ${timeoutMs} ms`));
    }, timeoutMs);
    child.stdout.on('data', (chunk: Buffer) => stdout.push(chunk));
    child.stderr.on('data', (chunk: Buffer) => stderr.push(chunk));
    child.stdin.on('error', () => undefined);
    child.on('error', (error) => {
      clearTimeout(timer);
      reject(error);
    });
    child.on('close', (exitCode, signalCode) => {
      clearTimeout(timer);
      const output = { stdout: `${Buffer.concat(stdout)}`, stderr: `${Buffer.concat(stderr)}` };
      resolve(signalCode === null ? { exitCode, ...output } : { exitCode, signalCode, ...output });
    });
    child.stdin.end(input);
  });
}

/** Like `run`, but rejects with the output if the exit code is not 0. */
export async function runOrThrow(
  program: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<Finished> {
  return requireSuccess(await run(program, args, options), program, args);
}

/** Returns the output. Throws it if the exit code is not 0. */
export function requireSuccess(
  finished: Finished,
  program: string,
  args: readonly string[],
): Finished {
  if (finished.exitCode === 0) return finished;
  const printed = `${finished.stdout}\n${finished.stderr}`.trim();
  throw new Error(`${program} ${args.join(' ')} ended with ${describeExit(finished)}:\n${printed}`);
}

/** Names the signal that has ended a process, or else its exit code. */
export function describeExit({ exitCode, signalCode }: Finished | Server | ChildProcess): string {
  return signalCode ?? `exit code ${exitCode}`;
}

/** Returns whether a program is on the PATH. */
export async function isInstalled(program: string): Promise<boolean> {
  return (await run('sh', ['-c', `command -v ${program}`])).exitCode === 0;
}

const running = new Set<ChildProcess>();
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL');
});

/** Kills the child process when this process exits. */
export function killOnExit(child: ChildProcess): void {
  running.add(child);
  child.once('close', () => running.delete(child));
}

/** A process that runs until it is stopped. */
export class Server {
  readonly #child: ChildProcess;
  readonly #ended: Promise<void>;
  #output = '';
  #stdout = '';
  #stderr = '';

  constructor(
    program: string,
    args: readonly string[],
    env: RunOptions['env'] = {},
    cwd?: string,
    stdin?: number | 'pipe',
  ) {
    this.#child = spawn(program, args, {
      env: { ...process.env, ...env },
      stdio: [stdin ?? 'ignore', 'pipe', 'pipe'],
      cwd,
    });
    killOnExit(this.#child);
    // A write fails if the process has ended, and `until` reports that.
    this.#child.stdin?.on('error', () => undefined);
    // Any number of calls of `until` may wait at the same time.
    this.#child.stdout?.setMaxListeners(0);
    this.#child.stderr?.setMaxListeners(0);
    this.#child.stdout?.on('data', (chunk: Buffer) => {
      this.#output += chunk;
      this.#stdout += chunk;
    });
    this.#child.stderr?.on('data', (chunk: Buffer) => {
      this.#output += chunk;
      this.#stderr += chunk;
    });
    this.#ended = new Promise((resolve) => {
      this.#child.on('error', () => resolve());
      this.#child.on('close', () => resolve());
    });
  }

  get pid(): number {
    return this.#child.pid ?? -1;
  }

  /** The whole output so far. */
  get output(): string {
    return this.#output;
  }

  get stdout(): string {
    return this.#stdout;
  }

  get stderr(): string {
    return this.#stderr;
  }

  get exitCode(): number | null {
    return this.#child.exitCode;
  }

  /** The signal that has ended the process. */
  get signalCode(): NodeJS.Signals | null {
    return this.#child.signalCode;
  }

  /** Use this instead of `exitCode`, which stays null if a signal has ended the process. */
  get hasEnded(): boolean {
    return this.exitCode !== null || this.signalCode !== null;
  }

  /** Resolves when the output matches. Rejects if the process ends before that. */
  until(pattern: RegExp, timeoutMs = 120_000): Promise<RegExpExecArray> {
    return new Promise((resolve, reject) => {
      const stop = (): void => {
        clearTimeout(timer);
        this.#child.stdout?.off('data', look);
        this.#child.stderr?.off('data', look);
      };
      const look = (): void => {
        const match = pattern.exec(this.#output);
        if (match === null) return;
        stop();
        resolve(match);
      };
      const timer = setTimeout(() => {
        stop();
        reject(new Error(`no ${pattern} within ${timeoutMs} ms in:\n${this.#output}`));
      }, timeoutMs);
      this.#child.stdout?.on('data', look);
      this.#child.stderr?.on('data', look);
      void this.#ended.then(() => {
        stop();
        const exit = describeExit(this);
        reject(new Error(`the server ended with ${exit} before ${pattern}:\n${this.#output}`));
      });
      look();
    });
  }

  /** Writes to the standard input, which must be a pipe. */
  write(text: string): void {
    this.#child.stdin?.write(text);
  }

  /** Closes the standard input, which must be a pipe. */
  closeInput(): void {
    this.#child.stdin?.end();
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  /** Resolves when the process has ended. */
  get ended(): Promise<void> {
    return this.#ended;
  }

  /** Stops the process, and kills it after a minute. */
  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    this.#child.kill(signal);
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), 60_000);
    await this.#ended;
    clearTimeout(timer);
  }
}
