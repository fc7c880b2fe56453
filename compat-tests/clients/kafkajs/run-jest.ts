/** Runs Jest in a checkout, shows its progress, and keeps the results if it has to stop it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { describeExit } from '../../support/process';
import { type JestReport, resultsOf, type TestResult } from './results';

export interface JestOptions {
  /** A real path, because Jest reports those. */
  readonly checkout: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** The file that gets each result at once, so that it outlives this process too. */
  readonly log: string;
  readonly timeoutMs: number;
  say(line: string): void;
}

export interface JestRun {
  /** Of the files that have finished. */
  readonly results: readonly TestResult[];
  /** Why Jest did not run to its end. */
  readonly stop: { readonly reason: string; readonly isInterrupt: boolean } | undefined;
}

type JestEvent =
  | { readonly type: 'start'; readonly path: string }
  | {
      readonly type: 'result';
      readonly file: JestReport['testResults'][number];
      readonly files: number;
    }
  | { readonly type: 'end' };

const OPTIONS = ['--ci', '--no-watchman', '--forceExit', '--maxWorkers=2'];
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const POLL_MS = 200;
const MAX_STDERR_CHARACTERS = 5_000;

export async function runJest(options: JestOptions): Promise<JestRun> {
  const { checkout, args, env, log, timeoutMs } = options;
  writeFileSync(log, '');
  const progress = new Progress(options);
  const reporter = `--reporters=${join(__dirname, 'reporter.js')}`;
  // Jest passes this option of Node.js on to its workers.
  const preload = `--require=${join(__dirname, 'preload.js')}`;
  // Jest gets a process group of its own, so that workers that hang can be killed with it.
  const jest = spawn(
    process.execPath,
    [preload, 'node_modules/jest/bin/jest.js', reporter, ...OPTIONS, ...args],
    {
      cwd: checkout,
      env: { ...process.env, ...env, JEST_EVENTS: log },
      stdio: ['ignore', 'ignore', 'pipe'],
      detached: true,
    },
  );
  let stderr = '';
  jest.stderr.on('data', (chunk: Buffer) => {
    stderr = `${stderr}${chunk}`.slice(-MAX_STDERR_CHARACTERS);
  });
  let stop: JestRun['stop'];
  const kill = (reason: string, isInterrupt: boolean): void => {
    if (stop === undefined && jest.pid !== undefined) process.kill(-jest.pid, 'SIGKILL');
    stop ??= { reason, isInterrupt };
  };
  const onSignal = (signal: string): void => kill(`${signal} has stopped Jest.`, true);
  for (const signal of SIGNALS) process.on(signal, onSignal);
  const timer = setTimeout(() => kill(`Jest took longer than ${timeoutMs} ms.`, false), timeoutMs);
  const poller = setInterval(() => progress.read(), POLL_MS);
  try {
    await once(jest, 'close');
  } finally {
    clearTimeout(timer);
    clearInterval(poller);
    // npm repeats a signal, and the second one must not end the process before its report.
    if (stop?.isInterrupt !== true) for (const signal of SIGNALS) process.off(signal, onSignal);
  }
  progress.read();
  if (!progress.hasEnded) {
    const reason = `Jest ended too early, with ${describeExit(jest)}:\n${stderr}`;
    stop ??= { reason, isInterrupt: false };
  }
  const running = [...progress.running].map((file) => `\n${file} was still running.`).join('');
  return { results: progress.results, stop: stop && { ...stop, reason: stop.reason + running } };
}

class Progress {
  readonly results: TestResult[] = [];
  readonly running = new Set<string>();
  hasEnded = false;
  #eventsRead = 0;
  #filesDone = 0;

  constructor(private readonly options: JestOptions) {}

  /** Reads the events that are new. The last line is empty, or not yet complete. */
  read(): void {
    const lines = readFileSync(this.options.log, 'utf8').split('\n').slice(this.#eventsRead, -1);
    this.#eventsRead += lines.length;
    for (const line of lines) this.#note(JSON.parse(line) as JestEvent);
  }

  #note(event: JestEvent): void {
    const { checkout, say } = this.options;
    if (event.type === 'end') this.hasEnded = true;
    if (event.type === 'start') this.running.add(relative(checkout, event.path));
    if (event.type !== 'result') return;
    const file = relative(checkout, event.file.name);
    const results = resultsOf({ testResults: [event.file] }, checkout);
    const count = (status: string): number =>
      results.filter((test) => test.status === status).length;
    this.running.delete(file);
    this.results.push(...results);
    const position = `${++this.#filesDone}/${event.files}`;
    say(`kafkajs: ${position} ${file}: ${count('passed')} passed, ${count('failed')} failed`);
  }
}
