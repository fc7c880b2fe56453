/** Runs the stand-in for ZooKeeper as this process. */
import { writeFileSync } from 'node:fs';
import { nodePlatform } from '../../../platform/node';
import { printLine, reportCrash } from '../../output';
import { stopOnSignals } from '../../signals';
import { logLine } from '../log-lines';
import { hasBrokerVariables, readRole } from './role';
import { StandIn } from './stand-in';

/** Resolves when it listens. `file` is a `zookeeper.properties`. Rejects with an OperatorError. */
export async function standInCommand(variables: NodeJS.ProcessEnv, file?: string): Promise<void> {
  const signals = stopOnSignals();
  // If nobody reads the lines any more, they are lost, but the controller goes on.
  process.stdout.on('error', () => undefined);
  const role = readRole(variables, file);
  const isNextToBroker = hasBrokerVariables(variables);
  const standIn = await StandIn.start(
    // Something else in the container of a broker may want that port.
    isNextToBroker ? { ...role, adminPort: undefined } : role,
    nodePlatform({ level: 'warn', write: (...entry) => printLine(logLine(...entry)) }),
  );
  process.on('uncaughtException', (error) => process.exit(reportCrash(error)));
  standIn.failed.catch((error: unknown) => process.exit(reportCrash(error)));
  // Scripts wait for the first words, which ZooKeeper logs too.
  const event = `binding to port 0.0.0.0/0.0.0.0:${role.clientPort}`;
  printLine(logLine('info', `${event}: ottla is the controller in the place of ZooKeeper`));
  const { OTTLA_READY_FILE: readyFile } = variables;
  if (readyFile && !isNextToBroker) writeFileSync(readyFile, `${process.pid}\n`);
  signals.nodeRuns(standIn);
}
