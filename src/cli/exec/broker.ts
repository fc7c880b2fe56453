/** Starts the broker or cluster of `ottla exec` and `ottla start --test`. */
import { randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { invariant } from '../../base/invariant';
import { formatOutput } from '../../base/language';
import { getErrorText } from '../../base/localized-error';
import { InUseError } from '../../base/operator-error';
import { keepProcessAlive } from '../../platform/clock/keep-alive';
import type { Platform } from '../../platform/platform';
import { toTestOptions } from '../../testing/embed/node-setup';
import { checkCombination } from '../../testing/options/check';
import type { BrokerOptions } from '../../testing/options/types';
import { PLUMBING } from '../../testing/plumbing';
import { type ClientFiles, writeClientFiles } from '../client-files';
import { runNodes } from '../start/run';
import type { Deployment, TestBroker } from '../start/run-embedded';
import { planClusters } from '../start/sources';
import { createDuplicateCounter } from './duplicate';
import { lockUntilExit } from './local-socket';
import { buildCommandVariables, checkExports } from './variables';

export interface StartedBroker extends Pick<Deployment, 'failed' | 'access' | 'nodes'> {
  readonly broker: TestBroker;
  /** The files that clients need for a login or for TLS, if they need either. */
  readonly files?: ClientFiles | undefined;
}

/**
 * Starts a broker or cluster with the test helpers, and adds the variables for its clients to
 * `broker.env`. It counts the records of the option `duplicate` in `duplicatesFile`.
 *
 * Each option must have passed `checkOptions`. Rejects with an ArgumentError, ExitError or
 * OperatorError that says which option or setting is wrong.
 */
export async function startForTests(
  options: BrokerOptions,
  platform: Platform,
  duplicatesFile: string,
): Promise<StartedBroker> {
  checkCombination('command', options);
  checkExports(options);
  if (options.clientFiles !== undefined) await lockClientFiles(resolve(options.clientFiles));

  const onDuplicated = options.duplicate && createDuplicateCounter(duplicatesFile);
  const nodeOptions = toTestOptions({ ...options, onDuplicated, control: true });
  const {
    helpers: broker,
    failed,
    access,
    nodes,
  } = await keepProcessAlive(async () =>
    runNodes(await planClusters(nodeOptions, platform), nodeOptions, platform),
  );
  invariant(broker !== undefined, 'a broker with a control port has helpers');

  const files = access && writeClientFiles(access, broker.bootstrapServers);
  Object.assign(broker.env, buildCommandVariables(options, broker, files));
  return { broker, failed, access, nodes, files };
}

/** Returns a message about the injected faults that never hit a request, if there are any. */
export async function describeUnusedFaults(broker: TestBroker): Promise<string | undefined> {
  try {
    await broker[PLUMBING].checkFaults();
    return undefined;
  } catch (error) {
    // The check reports unused faults by rejecting. The user should see any other failure too.
    return formatOutput(getErrorText(error));
  }
}

/**
 * Returns the path of a file that does not exist yet, and that this process deletes at exit. The
 * name is random, so that no other user can create the file first.
 */
export function reserveTemporaryFile(): string {
  const file = join(tmpdir(), `ottla-${randomUUID()}`);
  process.on('exit', () => rmSync(file, { force: true }));
  return file;
}

/** A second broker would overwrite the files with its own address, passwords and certificate. */
async function lockClientFiles(dir: string): Promise<void> {
  const hasLock = await lockUntilExit(`client files ${dir}`);
  if (hasLock) return;
  throw new InUseError(
    `The directory ${dir} is in use.`,
    (language) => `Give each broker its own directory for '${language.formatName('clientFiles')}'.`,
  );
}
