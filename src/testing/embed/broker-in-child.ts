/**
 * `startBroker({ process: true })`. The child process is `ottla start --test`, as for the test
 * runners, and the helpers use its control port, like those of `connectBroker()`.
 */
import { join } from 'node:path';
import { deferred } from '../../base/deferred';
import { invariant } from '../../base/invariant';
import { connect } from '../control/client';
import type { StartBrokerOptions } from '../options/types';
import { isRunning, spawnCommand, stopCommand } from '../runners/broker-command';

/** The child needs the built file, even if this code runs from its TypeScript source in a test. */
const DIST_DIR = __filename.endsWith('.js') ? __dirname : join(__dirname, '../../../dist');
/** The command has printed its unused faults. `stop()` does not reject for those. */
const UNUSED_FAULTS_EXIT_CODE = 1;

/** Starts a broker in a child process. The result has the members of a `RunningBroker`. */
export async function startBrokerInChild(options: StartBrokerOptions) {
  // The command always opens its control port, and knows none of these options.
  const commandOptions = { ...options };
  for (const name of ['process', 'control', 'onLog'] as const) delete commandOptions[name];
  const command = await spawnCommand(join(DIST_DIR, 'ottla.js'), ['--json'], commandOptions);
  const { child, readyLine } = command;

  const failure = deferred<never>();
  const onCrash = (code: number | null, signal: string | null): void => {
    const reason = signal === null ? `exited with code ${code}` : `got ${signal}`;
    failure.reject(new Error(`The broker process ${reason}.`));
  };
  child.on('exit', onCrash);

  const stopOnce = async (): Promise<void> => {
    const hasCrashed = !isRunning(command);
    child.off('exit', onCrash);
    await stopCommand(command);
    if (hasCrashed || (child.exitCode ?? 0) <= UNUSED_FAULTS_EXIT_CODE) return;
    throw new Error('The broker process could not stop cleanly. It has printed the reason.');
  };
  let stopping: Promise<void> | undefined;
  const stop = (): Promise<void> => {
    stopping ??= stopOnce();
    return stopping;
  };

  const { controlUrl, controlToken, waitTimeout, node, consoleUrl, registryUrl } = readyLine;
  invariant(node !== undefined, 'startBroker() starts a single node');
  const remoteBroker = await connect(controlUrl, { token: controlToken, waitTimeout }).catch(
    async (error: unknown) => {
      await stop();
      throw error;
    },
  );
  return {
    ...remoteBroker,
    ...node,
    // JSON leaves out the fields that are undefined, but every broker has these keys.
    httpUrl: node.httpUrl,
    consoleUrl,
    registryUrl,
    controlUrl,
    controlToken,
    failed: failure.promise,
    stop,
    [Symbol.asyncDispose]: stop,
  };
}
