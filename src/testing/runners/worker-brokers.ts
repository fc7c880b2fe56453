/** Gives the test files of Jest and Vitest the broker of their worker. */
import { runInThisContext } from 'node:vm';
import type { RemoteBroker, RunnerOptions } from '../../index';
import { PLUMBING } from '../plumbing';
import type { TestRun } from './broker-command';
import { connectToCommand } from './test-broker';

// A runner can give each test file a sandbox with new globals and modules. The commands outlive
// it, and must not keep it in memory, so Node.js itself loads their module.
const realProcess: NodeJS.Process = runInThisContext('process');
const realRequire = realProcess.getBuiltinModule('node:module').createRequire(__filename);
const commands: typeof import('./broker-command') = realRequire('./broker-command');
const pool: typeof import('./broker-pool') = realRequire('./broker-pool');

/**
 * Starts a broker for the next test file, or reuses that of the previous file. A reset first
 * removes what that file has left, unless the broker is shared or keeps its data in a `dataDir`.
 */
export async function provideBroker(options: RunnerOptions, run: TestRun): Promise<RemoteBroker> {
  const { readyLine, isReused } = await (run.poolPort === undefined
    ? commands.ensureCommand(options, run)
    : pool.borrowCommand(run.poolPort, run.id));
  const broker = await connectToCommand(readyLine);
  // `resetBeforeEach: false` keeps data only within a file, because files run in any order.
  const keepsData = options.shared || (options.dataDir !== undefined && !options.resetBeforeEach);
  if (isReused && !keepsData) await broker[PLUMBING].resetForReuse();
  return broker;
}

/** Stops the brokers that `provideBroker` has started in this thread. */
export const stopBrokers = commands.stopCommands;
