/**
 * Runs `ottla start --test`, as the packages for Python and Java do, and keeps the broker of a
 * worker from one test file to the next.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { readLine } from '../../platform/network/read-line';
import { childEnvironment } from '../../platform/process/child-isolation';
import type { ReadyLine } from '../control/api';
import type { RunnerOptions } from '../options/types';

const CLI_SCRIPT = join(__dirname, '../../ottla.js');

/**
 * What `Object.prototype.toString` returns for the values, besides null, that JSON does not
 * distort. Unlike prototypes, these tags are the same inside a runner's sandbox.
 */
const JSON_TYPE_TAGS = new Set(
  ['Object', 'Array', 'String', 'Number', 'Boolean', 'Undefined'].map((type) => `[object ${type}]`),
);

/** One invocation of a test runner, with all of its workers. */
export interface TestRun {
  /** The test runner that starts the broker, for messages about its workers. */
  readonly runner: 'jest' | 'vitest' | 'node:test';
  /** All workers of a run have the same id, by which they find a shared broker. */
  readonly id: string;
  /** The port on which the main process lends brokers to the workers (`broker-pool.ts`). */
  readonly poolPort?: number;
}

/** The broker for the next test file. */
export interface ProvidedBroker {
  readonly readyLine: ReadyLine;
  /** Whether an earlier file has used it. */
  readonly isReused: boolean;
}

/** A started `ottla start --test`. */
export interface BrokerCommand {
  readonly child: ChildProcess;
  /** The first line of its output, with the addresses of the broker. */
  readonly readyLine: ReadyLine;
  /** Whether other workers may use the same broker. */
  readonly isShared: boolean;
}

/** What a command prints instead of its `ReadyLine` if it cannot start. */
interface FailureLine {
  readonly ready: false;
  readonly error: string;
}

/** The commands of this thread, by their options as JSON. */
const commands = new Map<string, BrokerCommand>();

/**
 * Reuses the command that an earlier test file has started with these options. If there is none,
 * stops all commands that are not shared, and starts a new one. Calls that overlap each start one.
 */
export async function ensureCommand(options: RunnerOptions, run: TestRun): Promise<ProvidedBroker> {
  const key = stringifyOptions(options);
  const cachedCommand = commands.get(key);
  if (cachedCommand !== undefined && isRunning(cachedCommand)) {
    return { readyLine: cachedCommand.readyLine, isReused: true };
  }

  // The broker of the previous project may have the same fixed port.
  for (const previousCommand of commands.values()) {
    if (!previousCommand.isShared) await stopCommand(previousCommand);
  }
  const command = await startCommand(options, run);
  commands.set(key, command);
  return { readyLine: command.readyLine, isReused: false };
}

/**
 * Stops the commands of `ensureCommand`. They would also exit with this process, but a clean stop
 * names the clients that are still connected, which would keep the runner alive.
 */
export async function stopCommands(): Promise<void> {
  await Promise.all(Array.from(commands.values(), stopCommand));
}

/** Starts the command of a test runner, which combines the options with those of `ottla exec`. */
export function startCommand(
  options: RunnerOptions,
  run: TestRun,
  env?: NodeJS.ProcessEnv,
): Promise<BrokerCommand> {
  return spawnCommand(CLI_SCRIPT, buildFlags(options, run), options, env);
}

/**
 * Runs `start --test` of the executable `script`, and resolves when its broker is ready. The
 * command validates the options. It does not keep this process alive, and exits with it. If it
 * cannot start, rejects with the command's own message, if it has printed one.
 */
export async function spawnCommand(
  script: string,
  flags: readonly string[],
  options: RunnerOptions,
  env = childEnvironment(),
): Promise<BrokerCommand> {
  const child = spawn(process.execPath, [script, 'start', '--test', ...flags], {
    env: { ...env, ...buildEnvironment(options) },
    // The child shares our standard error. A pipe would fill up while this process is blocked.
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  await once(child, 'spawn');
  const line = await readLine(child.stdout);

  // Neither the child nor its pipes may keep this process alive.
  child.stdout.destroy();
  // In Node.js, a pipe is a Socket. Its declared type, Writable, does not promise `unref`.
  (child.stdin as Partial<Socket>).unref?.();
  child.unref();

  if (line === undefined) throw new Error('ottla: the broker exited as it started.');
  const status = parseStatus(line);
  if (!status.ready) throw new Error(status.error);
  return { child, readyLine: status, isShared: options.shared === true };
}

/** The command belongs to this package, so the fields of its JSON need no validation. */
function parseStatus(line: string): ReadyLine | FailureLine {
  try {
    return JSON.parse(line);
  } catch (cause) {
    throw new Error(`ottla: the broker printed an unexpected first line: ${line}`, { cause });
  }
}

function buildFlags(options: RunnerOptions, run: TestRun): string[] {
  const args = [`--runner=${run.runner}`];
  if (options.shared) args.push(`--shared=${run.id}`);
  return args;
}

function buildEnvironment(options: RunnerOptions): NodeJS.ProcessEnv {
  // The log goes straight to the terminal, and many tests cause warnings on purpose.
  const defaults = options.logFile === undefined ? { logLevel: 'error' } : {};
  return {
    OTTLA_OPTIONS: stringifyOptions(options),
    OTTLA_DEFAULT_OPTIONS: JSON.stringify(defaults),
  };
}

/**
 * Serializes the options without hiding mistakes. Plain JSON would drop a function or an undefined
 * password, and turn a Map into `{}`. Such values become null instead, which the command rejects.
 */
function stringifyOptions(options: RunnerOptions): string {
  return JSON.stringify(options, function (this: unknown, _key, value: unknown) {
    // In a replacer, `this` is the object that contains the value.
    const isPasswordOrSetting = this === options.users || this === options.settings;
    if (value === undefined && isPasswordOrSetting) return null;
    if (typeof value === 'bigint') return String(value);
    return JSON_TYPE_TAGS.has(Object.prototype.toString.call(value)) ? value : null;
  });
}

export function isRunning({ child }: BrokerCommand): boolean {
  return child.exitCode === null && child.signalCode === null;
}

/** Resolves when the command has exited. A shared broker exits only after its last worker. */
export async function stopCommand(command: BrokerCommand): Promise<void> {
  if (!isRunning(command)) return;
  const { child } = command;
  // Otherwise this process could exit during the wait below.
  child.ref();
  // Writing fails only if the child is exiting already.
  child.stdin?.on('error', () => undefined);
  child.stdin?.end('stop\n');
  await once(child, 'exit');
}
