/** The broker that `ottla start --test` runs for its parent process. */

import { invariant } from '../../base/invariant';
import { workerFile } from '../../broker/worker-file';
import { openLogFile } from '../../platform/logging/log-file';
import { nodePlatform } from '../../platform/node';
import type { ReadyLine } from '../../testing/control/api';
import { buildInfo } from '../../testing/control/methods';
import type { BrokerOptions } from '../../testing/options/types';
import { FAILED, printError } from '../shared/output';
import { exitOnFailure } from '../shared/signals';
import { describeUnusedFaults, reserveTemporaryFile, startForTests } from './broker';
import { printDuplicates } from './duplicate';

/** A running broker. This process may own it, or only pass on the addresses of another's. */
export interface ChildBroker {
  /** What the parent needs to connect. The command prints it as JSON. */
  readonly readyLine: ReadyLine;
  /** Call it once, when the parent no longer needs the broker. Resolves with the exit code. */
  end(options: EndOptions): Promise<number>;
}

export interface EndOptions {
  /** Whether to shut down even a broker in memory, which otherwise just ends with its process. */
  readonly stopsCleanly: boolean;
}

/**
 * Starts a broker in this process. When it ends, it prints how many records the option `duplicate`
 * has affected. With `execDuplicatesFile`, it counts them there for `ottla exec` to print instead.
 */
export async function startChildBroker(
  options: BrokerOptions,
  execDuplicatesFile?: string,
): Promise<ChildBroker> {
  const { logLevel, logFile, duplicate, dataDir } = options;
  const platform = nodePlatform({
    level: logLevel ?? (logFile === undefined ? 'warn' : 'info'),
    onLog: logFile === undefined ? (line) => process.stderr.write(line) : openLogFile(logFile),
    workerFile,
  });
  const duplicatesFile = execDuplicatesFile ?? reserveTemporaryFile();
  const { broker, failed } = await startForTests(options, platform, duplicatesFile);
  exitOnFailure({ failed });

  const { controlUrl, controlToken } = broker;
  invariant(controlUrl && controlToken, 'a test broker of the command has a control port');
  const { pid } = process;
  const readyLine: ReadyLine = { ready: true, ...buildInfo(broker), controlUrl, controlToken, pid };
  if ('advertised' in broker) {
    const { host, port, advertised, httpUrl } = broker;
    readyLine.node = { host, port, advertised, httpUrl };
  }
  return {
    readyLine,
    async end({ stopsCleanly }) {
      const unusedFaults = await describeUnusedFaults(broker);
      if (unusedFaults !== undefined) printError(`ottla: ${unusedFaults}`);
      // A count of 0 is not a failure, because this broker may have served only some tests.
      if (duplicate?.length && !execDuplicatesFile) printDuplicates(duplicatesFile, duplicate);
      if (stopsCleanly || dataDir !== undefined) await broker.stop();
      return unusedFaults === undefined ? 0 : FAILED;
    },
  };
}
