/** A worker process. It prints a line for the outcome of each transaction. */
import { type ChildProcess, spawn } from 'node:child_process';
import { createWriteStream, type WriteStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { killOnExit } from '../../../support/process';

export class Worker {
  readonly #child: ChildProcess;
  readonly #log: WriteStream;
  readonly ended: Promise<void>;

  constructor(
    [program, args]: readonly [string, string[]],
    onLine: (line: string) => void,
    logFile: string,
  ) {
    this.#child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    killOnExit(this.#child);
    this.#log = createWriteStream(logFile, { flags: 'a' });
    const { stdout, stderr } = this.#child;
    for (const [stream, isStdout] of [
      [stdout, true],
      [stderr, false],
    ] as const) {
      if (stream === null) continue;
      createInterface({ input: stream }).on('line', (line) => {
        this.#log.write(`${new Date().toISOString()} ${this.#child.pid} ${line}\n`);
        if (isStdout) onLine(line);
      });
    }
    this.ended = new Promise((resolve) => {
      this.#child.on('error', () => resolve());
      this.#child.on('close', (code, signal) => {
        this.#log.end(`${new Date().toISOString()} ${this.#child.pid} ended: ${signal ?? code}\n`);
        resolve();
      });
    });
  }

  freeze(): void {
    this.#child.kill('SIGSTOP');
  }

  resume(): void {
    this.#child.kill('SIGCONT');
  }

  /** Resolves when the process has exited. */
  async kill(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.ended;
  }
}
