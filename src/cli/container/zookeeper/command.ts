/** Runs the substitute for ZooKeeper as this process. */

import { nodePlatform } from '../../../platform/node';
import { printLine } from '../../shared/output';
import { writeReadyFile } from '../../shared/ready-file';
import { exitOnFailure, stopOnSignals } from '../../shared/signals';
import { logLine } from '../log-lines';
import { hasBrokerVariables, mayHaveLogins, readRole } from './role';
import { createLocalSecret } from './secret';
import { ZooKeeperSubstitute } from './substitute';

/** Resolves when it listens. `file` is a `zookeeper.properties`. Rejects with an OperatorError. */
export async function substituteCommand(
  variables: NodeJS.ProcessEnv,
  file?: string,
): Promise<void> {
  const signals = stopOnSignals();
  // A closed standard output loses log lines, but must not stop the controller.
  process.stdout.on('error', () => undefined);
  const role = readRole(variables, file);
  const isNextToBroker = hasBrokerVariables(variables);
  const platform = nodePlatform({
    level: 'warn',
    write: (...entry) => printLine(logLine(...entry)),
  });
  // Testcontainers starts both in one container, so nobody else needs to know their secret.
  if (isNextToBroker && (role.securedBy.length > 0 || mayHaveLogins(variables))) {
    createLocalSecret(variables);
  }
  const substitute = await ZooKeeperSubstitute.start(
    // Something else in the container of a broker may want that port.
    isNextToBroker ? { ...role, adminPort: undefined } : role,
    platform,
  );
  exitOnFailure(substitute);
  // Scripts wait for the start of this line, which ZooKeeper logs too.
  const event = `binding to port 0.0.0.0/0.0.0.0:${role.clientPort}`;
  printLine(logLine('info', `${event}: ottla is the controller in place of ZooKeeper`));
  const { OTTLA_READY_FILE: readyFile } = variables;
  if (readyFile && !isNextToBroker) writeReadyFile(readyFile);
  signals.onNodeStarted(substitute);
}
