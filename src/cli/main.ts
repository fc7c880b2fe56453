/**
 * Finds and runs the subcommand of `ottla`. Only `start` is imported. The others are loaded on
 * first use, so that they do not slow down the start of a broker.
 */
import { claimProcess } from '../base/own-process';
import type * as Commands from './commands';
import type { ImportYargs } from './commands';
import type * as Exec from './commands/exec';
import { runStart } from './commands/start';
import { parseStartArgs } from './commands/start-options';
import type * as StartTest from './commands/start-test';
import type * as Container from './container/command';
import type * as Redpanda from './container/redpanda/start';
import { KAFKA_TOOLS } from './kafka-scripts';
import type * as Scripts from './kafka-scripts/run';
import { ExitError, exitAfterOutput, reportFailure, USAGE } from './shared/output';

// image/build/layout.sh creates a link for each tool.
export { KAFKA_TOOLS };

/** Runs the command line for `launcher.ts`. If that fails, prints why and sets the exit code. */
export async function main(args: readonly string[], importYargs: ImportYargs): Promise<void> {
  claimProcess();
  try {
    await dispatch(args, importYargs);
  } catch (error) {
    process.exitCode = reportFailure(error);
  }
  // Whatever is still open, a CI job must end with its command.
  if (args[0] === 'exec') exitAfterOutput();
}

/** Loading yargs takes longer than starting a broker, so it gets only what nothing else handles. */
async function dispatch(args: readonly string[], importYargs: ImportYargs): Promise<void> {
  const [command = '', ...commandArgs] = args;
  const runYargs = (yargsArgs: readonly string[]): Promise<void> => {
    const { runWithYargs }: typeof Commands = require('./commands');
    return runWithYargs(yargsArgs, importYargs);
  };

  if (command === 'start' && commandArgs.includes('--test')) {
    if (commandArgs.includes('-h') || commandArgs.includes('--help')) return runYargs(args);
    const { runStartTest }: typeof StartTest = require('./commands/start-test');
    return runStartTest(commandArgs);
  }
  if (command === 'start') {
    const options = parseStartArgs(commandArgs);
    return options === undefined ? runYargs(args) : runStart(options);
  }
  if (command === 'exec') {
    const { asksForHelpOrVersion, runExec }: typeof Exec = require('./commands/exec');
    return asksForHelpOrVersion(commandArgs) ? runYargs(args) : runExec(commandArgs);
  }
  if (command === 'container') {
    if (commandArgs[0] === '-v' || commandArgs[0] === '--version') return runYargs(['-v']);
    const { runContainer }: typeof Container = require('./container/command');
    return runContainer(commandArgs);
  }
  if (command === 'rpk') {
    // The commands of rpk that start no broker run as a tool below.
    const { startAsRedpanda }: typeof Redpanda = require('./container/redpanda/start');
    const isHandled = await startAsRedpanda(args);
    if (isHandled) return;
  }

  const toolName = command.replace(/\.sh$/, '');
  const loadTool = Object.hasOwn(KAFKA_TOOLS, toolName) ? KAFKA_TOOLS[toolName] : undefined;
  if (loadTool === undefined && toolName.startsWith('kafka-')) {
    // yargs would blame the options of the script.
    const advice = 'See docs/reference/kafka-tools.md for the supported scripts.';
    throw new ExitError(USAGE, `ottla does not support ${toolName}. ${advice}`);
  }
  if (loadTool === undefined) return runYargs(args);
  const { runToolAndExit }: typeof Scripts = require('./kafka-scripts/run');
  return runToolAndExit(toolName, loadTool(), commandArgs);
}
