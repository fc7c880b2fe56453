/** Runs the commands and scripts with which users change wurstmeister/kafka and bitnami/kafka. */
import { accessSync, constants, existsSync, readdirSync, writeFileSync } from 'node:fs';
import { systemErrorCode } from '../../base/system-error';
import type { Logger } from '../../platform/platform';
import { ExitError, USAGE } from '../shared/output';

type Variables = NodeJS.ProcessEnv;

/** The output of the command in the first variable becomes the second, unless that is set. */
const COMMANDS = [
  ['BROKER_ID_COMMAND', 'KAFKA_BROKER_ID'],
  ['KAFKA_BROKER_ID_COMMAND', 'KAFKA_BROKER_ID'],
  ['KAFKA_NODE_ID_COMMAND', 'KAFKA_CFG_NODE_ID'],
  ['KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND', 'KAFKA_CFG_CONTROLLER_QUORUM_VOTERS'],
  ['RACK_COMMAND', 'KAFKA_BROKER_RACK'],
] as const;

/** Adds the results of `HOSTNAME_COMMAND` and similar variables. Rejects with ExitError. */
export async function withCommandOutputs(given: Variables, log: Logger): Promise<Variables> {
  const variables = { ...given };
  const resultOf = async (name: string, fallback?: string): Promise<string> => {
    const { output } = await run(['-c', given[name] ?? ''], given, 'pipe');
    if (output !== '') return output;
    if (fallback === undefined) {
      throw new ExitError(USAGE, `ottla: ${name} printed nothing. Set the value directly instead.`);
    }
    log.warn('command printed nothing', { variable: name, instead: fallback });
    return fallback;
  };
  const insert = (name: string, result: string): void => {
    for (const [variable, value] of Object.entries(variables)) {
      variables[variable] = value?.replaceAll(`_{${name}}`, () => result);
    }
  };
  for (const [command, target] of COMMANDS) {
    if (given[command] && !given[target]) variables[target] = await resultOf(command);
  }
  if (given.PORT_COMMAND) insert('PORT_COMMAND', await resultOf('PORT_COMMAND'));
  if (given.HOSTNAME_COMMAND) {
    // Most of these ask Docker or a cloud for the host name, with programs that the image lacks.
    const host = await resultOf('HOSTNAME_COMMAND', 'localhost');
    insert('HOSTNAME_COMMAND', host);
    if (!given.KAFKA_LISTENERS) variables.KAFKA_ADVERTISED_HOST_NAME ||= host;
  }
  return variables;
}

/**
 * Runs `CUSTOM_INIT_SCRIPT` before each start, and the scripts in `dir` unless `marker` shows
 * that they have run before. Rejects with ExitError if one fails.
 */
export async function runInitScripts(
  variables: Variables,
  dir = '/docker-entrypoint-initdb.d',
  marker = '/bitnami/kafka/.user_scripts_initialized',
): Promise<void> {
  const runScript = async (name: string, args: readonly string[]): Promise<void> => {
    const { hasSucceeded } = await run(args, variables, 'inherit');
    if (!hasSucceeded) throw new ExitError(USAGE, `ottla: ${name} failed: see its output above.`);
  };
  const { CUSTOM_INIT_SCRIPT: script } = variables;
  if (script) await runScript('CUSTOM_INIT_SCRIPT', ['-c', script]);
  if (!existsSync(dir) || existsSync(marker)) return;
  const names = readdirSync(dir).filter((name) => name.endsWith('.sh'));
  for (const path of names.sort().map((name) => `${dir}/${name}`)) {
    await runScript(path, isExecutable(path) ? ['-c', '"$0"', path] : [path]);
  }
  if (names.length > 0) writeFileSync(marker, '');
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

/** With `inherit`, it does not wait for what a script leaves running in the background. */
function run(args: readonly string[], env: Variables, stdout: 'pipe' | 'inherit') {
  const { spawn }: typeof import('node:child_process') = require('node:child_process');
  return new Promise<{ hasSucceeded: boolean; output: string }>((resolve, reject) => {
    let output = '';
    const child = spawn('bash', args, { env, stdio: ['ignore', stdout, 'inherit'] });
    child.stdout?.setEncoding('utf8').on('data', (text) => {
      output += text;
    });
    child.on('error', reject);
    child.on('close', (code) => resolve({ hasSucceeded: code === 0, output: output.trim() }));
  });
}
