/**
 * Runs `ottla start --test`, as the packages for Python and Java do, and keeps the broker of a
 * worker from one test file to the next.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { RunnerOptions } from '../../index';
import { childEnvironment } from '../../platform/process/child-isolation';
import type { ReadyLine } from '../control/api';

const COMMAND = join(__dirname, '../../ottla.js');

export interface TestRun {
  /** The name of the test runner. */
  readonly runner: 'jest' | 'vitest' | 'node:test';
  /** It is the same in all workers of one run. */
  readonly id: string;
  /** False if there is one worker, or if the runner does not say. */
  readonly hasSeveralWorkers: boolean;
}

export interface BrokerCommand {
  readonly child: ChildProcess;
  readonly readyLine: ReadyLine;
}

/** The commands of this thread, by their options as JSON. */
const commands = new Map<string, BrokerCommand>();

/** Starts a command, unless an earlier test file has left one with these options. */
export async function ensureCommand(options: RunnerOptions, run: TestRun) {
  const key = stringifyOptions(options);
  const existing = commands.get(key);
  if (existing !== undefined && isRunning(existing)) return { ...existing, isReused: true };
  // The broker of the previous project may have the same fixed port.
  for (const [otherOptions, other] of commands) {
    if (!JSON.parse(otherOptions).shared) await stopCommand(other);
  }
  const command = await startCommand(options, run);
  commands.set(key, command);
  return { ...command, isReused: false };
}

/** A clean stop names the clients that are still connected, which would keep the runner alive. */
export async function stopCommands(): Promise<void> {
  await Promise.all(Array.from(commands.values(), stopCommand));
}

/**
 * The command validates the options, and combines them with those of `ottla exec`. It does not keep
 * this process alive, and exits with it. Rejects with the command's own message.
 */
export async function startCommand(options: RunnerOptions, run: TestRun): Promise<BrokerCommand> {
  const args = [COMMAND, 'start', '--test', `--runner=${run.runner}`];
  if (run.hasSeveralWorkers) args.push('--several-workers');
  if (options.shared) args.push(`--shared=${run.id}`);
  // These runners do not capture the log, and many tests cause warnings on purpose.
  const defaults = options.logFile === undefined ? { logLevel: 'error' } : {};
  const env = {
    ...childEnvironment(),
    OTTLA_OPTIONS: stringifyOptions(options),
    OTTLA_DEFAULT_OPTIONS: JSON.stringify(defaults),
  };
  // The child shares our standard error. A pipe would fill up while this process is blocked.
  const child = spawn(process.execPath, args, { env, stdio: ['pipe', 'pipe', 'inherit'] });
  await once(child, 'spawn');
  const lines = createInterface({ input: child.stdout });
  const { value: line } = await lines[Symbol.asyncIterator]().next();
  child.stdout.destroy();
  (child.stdin as Socket).unref?.();
  child.unref();
  if (line === undefined) throw new Error('ottla: the broker exited as it started.');
  const readyLine = JSON.parse(line);
  if (!readyLine.ready) throw new Error(readyLine.error);
  return { child, readyLine };
}

/**
 * JSON would drop a function or an undefined password, and turn a Map into `{}`. As null, the
 * command refuses them.
 */
function stringifyOptions(options: RunnerOptions): string {
  return JSON.stringify(options, function (this: unknown, _, value: unknown) {
    if (value === undefined && (this === options.users || this === options.settings)) return null;
    if (typeof value === 'bigint') return String(value);
    const type = Object.prototype.toString.call(value);
    return / (Object|Array|String|Number|Boolean|Undefined)]/.test(type) ? value : null;
  });
}

const isRunning = ({ child }: BrokerCommand): boolean =>
  child.exitCode === null && child.signalCode === null;

/** Resolves when the command has exited. A shared broker exits only after its last worker. */
async function stopCommand(command: BrokerCommand): Promise<void> {
  if (!isRunning(command)) return;
  const { child } = command;
  child.ref();
  // Writing fails only if the child is exiting already.
  child.stdin?.on('error', () => undefined).end('stop\n');
  await once(child, 'exit');
}
