/**
 * The entry point of a container or script that would start ZooKeeper. It runs ottla's substitute
 * instead, which is a KRaft controller behind ZooKeeper's port (docs/decisions/zookeeper.md).
 */

import { nodePlatform } from '../../../platform/node';
import { writeReadyFile } from '../../shared/ready-file';
import { exitOnFailure, stopOnSignals } from '../../shared/signals';
import type { Variables } from '../container';
import { ignoreWriteErrors, printLogLine } from '../log-lines';
import { hasBrokerVariables, mayHaveLoginsOrAcls, readZooKeeperConfig } from './config';
import { createLocalSecret } from './secret';
import { ZooKeeperSubstitute } from './substitute';

/**
 * Runs the substitute until the process gets a signal, and resolves when it listens. `configFile`
 * is a `zookeeper.properties`. Rejects with an OperatorError if a setting is invalid, a port is in
 * use, or a required secret is missing.
 */
export async function runSubstitute(variables: Variables, configFile?: string): Promise<void> {
  const signals = stopOnSignals();
  ignoreWriteErrors(process.stdout);
  const config = readZooKeeperConfig(variables, configFile);
  const platform = nodePlatform({ level: 'warn', write: printLogLine });

  // Testcontainers starts ZooKeeper in the broker's container. Both can read a generated secret
  // from a file there, so the user need not set one.
  const isNextToBroker = hasBrokerVariables(variables);
  const needsSecret = config.securedBy.length > 0 || mayHaveLoginsOrAcls(variables);
  if (isNextToBroker && needsSecret) createLocalSecret(variables);

  // Something else in the container of a broker may want the port of ZooKeeper's AdminServer.
  const adminPort = isNextToBroker ? undefined : config.adminPort;
  const substitute = await ZooKeeperSubstitute.start({ ...config, adminPort }, platform);
  exitOnFailure(substitute);

  // Scripts wait for this line of ZooKeeper's log.
  const readyLine = `binding to port 0.0.0.0/0.0.0.0:${config.clientPort}`;
  printLogLine('info', `${readyLine}: ottla is the controller in place of ZooKeeper`);
  // A container with a broker is healthy only when the broker has written the file.
  const readyFile = variables.OTTLA_READY_FILE;
  if (readyFile && !isNextToBroker) writeReadyFile(readyFile);
  signals.onNodeStarted(substitute);
}
