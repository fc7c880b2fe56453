/** The command `ottla`. `launcher.ts` loads and calls it. */

import { claimProcess } from '../base/own-process';
import type { ImportYargs } from './commands';
import { startCommand } from './commands/start';
import { parseStart } from './commands/start-options';
import { KAFKA_TOOLS } from './kafka-scripts';
import { reportFailure } from './shared/output';

// image/build/layout.sh creates a link for each tool.
export { KAFKA_TOOLS };

export async function main(args: readonly string[], importYargs: ImportYargs): Promise<void> {
  claimProcess();
  try {
    await run(args, importYargs);
  } catch (error) {
    process.exitCode = reportFailure(error);
  }
}

/** Loading yargs takes longer than the start of a broker, so `start` and `exec` do not use it. */
async function run(args: readonly string[], importYargs: ImportYargs): Promise<void> {
  if (args[0] === 'start' && args.includes('--test')) {
    if (args.some((arg) => /^(-h|--help)$/.test(arg))) return withYargs(args, importYargs);
    const {
      startTestCommand,
    }: typeof import('./commands/start-test') = require('./commands/start-test');
    return startTestCommand(args.slice(1));
  }
  const options = args[0] === 'start' ? parseStart(args.slice(1)) : undefined;
  if (options !== undefined) {
    await startCommand(options);
    return;
  }
  if (args[0] === 'container') {
    if (args[1] === '-v' || args[1] === '--version') return withYargs(['-v'], importYargs);
    const container: typeof import('./container/command') = require('./container/command');
    await container.containerCommand(args.slice(1));
    return;
  }
  if (args[0] === 'rpk') {
    const {
      startAsRedpanda,
    }: typeof import('./container/redpanda/start') = require('./container/redpanda/start');
    if (await startAsRedpanda(args)) return;
  }
  if (args[0] === 'exec') {
    const {
      execCommand,
      findHelpOrVersion,
    }: typeof import('./commands/exec') = require('./commands/exec');
    const infoFlag = findHelpOrVersion(args.slice(1));
    if (infoFlag === undefined) return execCommand(args.slice(1));
    return withYargs(['exec', infoFlag], importYargs);
  }
  const name = args[0]?.replace(/\.sh$/, '') ?? '';
  const loadTool = KAFKA_TOOLS[name];
  if (loadTool !== undefined && Object.hasOwn(KAFKA_TOOLS, name)) {
    const { toolCommand }: typeof import('./kafka-scripts/run') = require('./kafka-scripts/run');
    await toolCommand(name, loadTool(), args.slice(1));
    return;
  }
  await withYargs(args, importYargs);
}

function withYargs(args: readonly string[], importYargs: ImportYargs): Promise<void> {
  const commands: typeof import('./commands') = require('./commands');
  return commands.runWithYargs(args, importYargs);
}
