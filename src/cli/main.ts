/**
 * Finds and runs the subcommand of `ottla`. Only `start` is imported. The others are loaded on
 * first use, so that they do not slow down the start of a broker.
 */
import { claimProcess } from '../base/own-process';
import type { ImportYargs } from './commands';
import { runStart } from './commands/start';
import { parseStartArgs } from './commands/start-options';
import { KAFKA_TOOLS } from './kafka-scripts';
import { reportFailure } from './shared/output';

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
}

/** Loading yargs takes longer than starting a broker, so it gets only what nothing else handles. */
async function dispatch(args: readonly string[], importYargs: ImportYargs): Promise<void> {
  const [command = '', ...commandArgs] = args;
  const runYargs = (yargsArgs: readonly string[]): Promise<void> => {
    const commands: typeof import('./commands') = require('./commands');
    return commands.runWithYargs(yargsArgs, importYargs);
  };

  if (command === 'start' && args.includes('--test')) {
    if (args.includes('-h') || args.includes('--help')) return runYargs(args);
    const startTest: typeof import('./commands/start-test') = require('./commands/start-test');
    return startTest.runStartTest(commandArgs);
  }
  if (command === 'start') {
    const options = parseStartArgs(commandArgs);
    return options === undefined ? runYargs(args) : runStart(options);
  }
  if (command === 'exec') {
    const exec: typeof import('./commands/exec') = require('./commands/exec');
    const infoFlag = exec.findHelpOrVersion(commandArgs);
    return infoFlag === undefined ? exec.runExec(commandArgs) : runYargs(['exec', infoFlag]);
  }
  if (command === 'container') {
    if (commandArgs[0] === '-v' || commandArgs[0] === '--version') return runYargs(['-v']);
    const container: typeof import('./container/command') = require('./container/command');
    return container.runContainer(commandArgs);
  }
  if (command === 'rpk') {
    const rpk: typeof import('./container/redpanda/start') = require('./container/redpanda/start');
    const isHandled = await rpk.startAsRedpanda(args);
    if (isHandled) return;
  }

  const toolName = command.replace(/\.sh$/, '');
  const loadTool = Object.hasOwn(KAFKA_TOOLS, toolName) ? KAFKA_TOOLS[toolName] : undefined;
  if (loadTool === undefined) return runYargs(args);
  const scripts: typeof import('./kafka-scripts/run') = require('./kafka-scripts/run');
  return scripts.runToolAndExit(toolName, loadTool(), commandArgs);
}
