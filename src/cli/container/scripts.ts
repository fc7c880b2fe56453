/** Runs the commands and scripts with which users change wurstmeister/kafka and bitnami/kafka. */

import { accessSync, constants, existsSync, readdirSync, writeFileSync } from 'node:fs';
import { invariant } from '../../base/invariant';
import { systemErrorCode } from '../../base/system-error';
import type { Logger } from '../../platform/platform';
import { ExitError, USAGE } from '../shared/output';
import type { Variables } from './container';

/** bitnami/kafka runs the scripts in this directory before its first start. */
export const INIT_SCRIPTS_DIR = '/docker-entrypoint-initdb.d';

/** The output of the command in `source` becomes the variable `target`, unless that is set. */
const COMMAND_VARIABLES = [
  { source: 'BROKER_ID_COMMAND', target: 'KAFKA_BROKER_ID' },
  { source: 'KAFKA_BROKER_ID_COMMAND', target: 'KAFKA_BROKER_ID' },
  { source: 'KAFKA_NODE_ID_COMMAND', target: 'KAFKA_CFG_NODE_ID' },
  {
    source: 'KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND',
    target: 'KAFKA_CFG_CONTROLLER_QUORUM_VOTERS',
  },
  { source: 'RACK_COMMAND', target: 'KAFKA_BROKER_RACK' },
];

interface BashResult {
  readonly hasSucceeded: boolean;
  /** The trimmed standard output. It is empty unless it was piped. */
  readonly output: string;
}

/**
 * Runs the commands in variables such as `PORT_COMMAND`, and returns the environment with their
 * output filled in. Rejects with an ExitError if one prints nothing, except `HOSTNAME_COMMAND`.
 */
export async function resolveCommandVariables(
  environment: Variables,
  log: Logger,
): Promise<Variables> {
  const variables = { ...environment };
  for (const { source, target } of COMMAND_VARIABLES) {
    if (environment[source] && !environment[target]) {
      variables[target] = await runRequiredCommand(source, environment);
    }
  }

  if (environment.PORT_COMMAND) {
    const port = await runRequiredCommand('PORT_COMMAND', environment);
    replacePlaceholder(variables, '_{PORT_COMMAND}', port);
  }
  if (environment.HOSTNAME_COMMAND) {
    const host = await runHostnameCommand(environment, log);
    replacePlaceholder(variables, '_{HOSTNAME_COMMAND}', host);
    if (!environment.KAFKA_LISTENERS) variables.KAFKA_ADVERTISED_HOST_NAME ||= host;
  }
  return variables;
}

async function runRequiredCommand(variable: string, environment: Variables): Promise<string> {
  const output = await runCommandInVariable(variable, environment);
  if (output !== '') return output;
  throw new ExitError(USAGE, `ottla: ${variable} printed nothing. Set the value directly instead.`);
}

async function runHostnameCommand(environment: Variables, log: Logger): Promise<string> {
  const host = await runCommandInVariable('HOSTNAME_COMMAND', environment);
  if (host !== '') return host;
  // Most such commands ask Docker or a cloud for the host name, with programs that the image lacks.
  log.warn('command printed nothing', { variable: 'HOSTNAME_COMMAND', instead: 'localhost' });
  return 'localhost';
}

/** Returns what the command prints. Only that counts, whatever its exit status is. */
async function runCommandInVariable(variable: string, environment: Variables): Promise<string> {
  const command = environment[variable];
  invariant(command !== undefined, 'the caller has checked that the variable is set');
  const { output } = await runBash(['-c', command], environment, 'pipe');
  return output;
}

function replacePlaceholder(variables: NodeJS.ProcessEnv, placeholder: string, text: string): void {
  for (const [name, value] of Object.entries(variables)) {
    // With a function as the replacement, a `$` in the text has no special meaning.
    variables[name] = value?.replaceAll(placeholder, () => text);
  }
}

/**
 * Runs `CUSTOM_INIT_SCRIPT` before each start, and the scripts in `dir` unless `markerFile` shows
 * that they have run before. Rejects with an ExitError if one fails.
 */
export async function runInitScripts(
  variables: Variables,
  dir = INIT_SCRIPTS_DIR,
  markerFile = '/bitnami/kafka/.user_scripts_initialized',
): Promise<void> {
  const customScript = variables.CUSTOM_INIT_SCRIPT;
  if (customScript) await runScript('CUSTOM_INIT_SCRIPT', ['-c', customScript], variables);
  if (!existsSync(dir) || existsSync(markerFile)) return;

  const names = readdirSync(dir).filter((name) => name.endsWith('.sh'));
  for (const name of names.sort()) {
    const path = `${dir}/${name}`;
    // An executable script runs as a program, so that its `#!` line chooses the interpreter.
    const bashArgs = isExecutable(path) ? ['-c', '"$0"', path] : [path];
    await runScript(path, bashArgs, variables);
  }
  if (names.length > 0) writeFileSync(markerFile, '');
}

async function runScript(
  name: string,
  bashArgs: readonly string[],
  variables: Variables,
): Promise<void> {
  const { hasSucceeded } = await runBash(bashArgs, variables, 'inherit');
  if (!hasSucceeded) throw new ExitError(USAGE, `ottla: ${name} failed: see its output above.`);
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch (error) {
    if (systemErrorCode(error) === 'EACCES') return false;
    throw error;
  }
}

/**
 * Resolves when bash has exited. With `pipe`, this also waits for background processes that keep
 * the output open, so scripts that may start a daemon need `inherit`.
 */
function runBash(
  args: readonly string[],
  env: Variables,
  stdout: 'pipe' | 'inherit',
): Promise<BashResult> {
  // Few containers have scripts, so the others need not load this module at startup.
  const { spawn }: typeof import('node:child_process') = require('node:child_process');
  return new Promise((resolve, reject) => {
    let output = '';
    const child = spawn('bash', args, { env, stdio: ['ignore', stdout, 'inherit'] });
    child.stdout?.setEncoding('utf8').on('data', (text) => {
      output += text;
    });
    child.on('error', reject);
    child.on('close', (code) => resolve({ hasSucceeded: code === 0, output: output.trim() }));
  });
}
