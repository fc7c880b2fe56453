/** Runs `ottla start --test`, as the packages for Python and Java do. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { connectBroker, type RemoteBroker, type RunnerOptions } from '../../index';
import { childEnvironment } from '../../platform/child-isolation';
import type { ReadyLine } from '../control/api';

const COMMAND = join(__dirname, '../../ottla.js');

export interface TestRun {
  readonly runner: 'jest' | 'vitest' | 'node:test';
  /** It is the same in all workers of one run. */
  readonly id: string;
  /** False if there is one worker, or if the runner does not say. */
  readonly hasSeveralWorkers: boolean;
}

export interface BrokerCommand {
  readonly child: ChildProcess;
  /** A `ReadyLine`. An object would keep the sandbox of the first test file in memory. */
  readonly readyJson: string;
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
  const { value: readyJson } = await lines[Symbol.asyncIterator]().next();
  child.stdout.destroy();
  (child.stdin as Socket).unref?.();
  child.unref();
  if (readyJson === undefined) throw new Error('ottla: the broker exited as it started.');
  const { ready, error } = JSON.parse(readyJson);
  if (!ready) throw new Error(error);
  return { child, readyJson };
}

/**
 * JSON would drop a function or an undefined password, and turn a Map into `{}`. As null, the
 * command refuses them.
 */
export function stringifyOptions(options: RunnerOptions): string {
  return JSON.stringify(options, function (this: unknown, _, value: unknown) {
    if (value === undefined && (this === options.users || this === options.settings)) return null;
    if (typeof value === 'bigint') return String(value);
    const type = Object.prototype.toString.call(value);
    return / (Object|Array|String|Number|Boolean|Undefined)]/.test(type) ? value : null;
  });
}

export function connectTo(readyJson: string): Promise<RemoteBroker> {
  const { controlUrl, controlToken, waitTimeout }: ReadyLine = JSON.parse(readyJson);
  return connectBroker(controlUrl, { token: controlToken, waitTimeout });
}

export const isRunning = ({ child }: BrokerCommand): boolean =>
  child.exitCode === null && child.signalCode === null;

/** Resolves when the command has exited. A shared broker exits only after its last worker. */
export async function stopCommand(command: BrokerCommand): Promise<void> {
  if (!isRunning(command)) return;
  const { child } = command;
  child.ref();
  // Writing fails only if the child is exiting already.
  child.stdin?.on('error', () => undefined).end('stop\n');
  await once(child, 'exit');
}
