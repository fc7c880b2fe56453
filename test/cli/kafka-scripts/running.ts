/** Runs Kafka's scripts in the process of the test, and stops what a test has started. */
import { PassThrough } from 'node:stream';
import { KAFKA_TOOLS } from '../../../src/cli/kafka-scripts';
import { runTool } from '../../../src/cli/kafka-scripts/run';

export const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanUp of cleanups.splice(0).reverse()) await cleanUp();
});

export async function stopAfterTest<T extends { stop(): Promise<void> }>(
  starting: Promise<T>,
): Promise<T> {
  const started = await starting;
  cleanups.push(() => started.stop());
  return started;
}

/** A tool that runs in this process. */
export class Running {
  readonly input = new PassThrough();
  readonly ended: Promise<{ exitCode: number; stdout: string; stderr: string }>;
  stdout = '';
  stderr = '';
  #stop = (_exitCode: number): void => undefined;
  #printed = (): void => undefined;

  constructor(line: string, env = {}) {
    const [name = '', ...words] = line.split(' ');
    const tool = KAFKA_TOOLS[name]?.();
    if (tool === undefined) throw new Error(`there is no tool ${name}`);
    this.ended = runTool(name, tool, words, {
      env,
      openInput: () => this.input,
      write: async (data) => this.#add('stdout', `${data}`),
      warn: (text) => this.#add('stderr', `${text}\n`),
      isOutputClosed: () => false,
      onStop: (stop) => {
        this.#stop = stop;
      },
    }).then((exitCode) => ({ exitCode, stdout: this.stdout, stderr: this.stderr }));
    cleanups.push(() => this.stop());
  }

  async until(pattern: RegExp): Promise<void> {
    while (!pattern.test(this.stdout + this.stderr)) {
      await new Promise<void>((resolve) => {
        this.#printed = resolve;
      });
    }
  }

  stop() {
    this.#stop(143);
    return this.ended;
  }

  #add(stream: 'stdout' | 'stderr', text: string): void {
    this[stream] += text;
    this.#printed();
  }
}

export function run(line: string, input = '', env = {}) {
  const running = new Running(line, env);
  running.input.end(input);
  return running.ended;
}
