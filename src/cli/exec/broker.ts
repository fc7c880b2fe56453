/** Starts the broker or cluster of `ottla exec` and `ottla start --test`. */
import { randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { ANY_FREE_PORT } from '../../base/addresses';
import { invariant } from '../../base/invariant';
import { formatOutput } from '../../base/language';
import { getErrorText } from '../../base/localized-error';
import { InUseError } from '../../base/operator-error';
import { clientListeners, type NodePlan, planOf, protocolOf } from '../../broker/plan/node-plan';
import { keepProcessAlive } from '../../platform/clock/keep-alive';
import type { Platform } from '../../platform/platform';
import { withFastDefaults } from '../../settings/differences';
import { merge } from '../../settings/merge';
import { startNodes } from '../../testing/embed/start-cluster';
import { planTopics } from '../../testing/embed/topics';
import { checkCombination } from '../../testing/options/check';
import type { BrokerOptions } from '../../testing/options/types';
import { collectSettings, parseUsers } from '../../testing/options/values';
import { PLUMBING } from '../../testing/plumbing';
import type { HelperOptions } from '../../testing/with-helpers';
import { type ClientFiles, prepareClientAccess, writeClientFiles } from '../client-files';
import { isComposeFile, type StartOptions } from '../commands/start-options';
import { ExitError, USAGE } from '../shared/output';
import { runNodes } from '../start/run';
import type { Deployment, TestBroker } from '../start/run-embedded';
import { type NodeSetup, planNode, readSources, type Sources } from '../start/setup';
import { createDuplicateCounter } from './duplicate';
import { lockUntilExit } from './local-socket';
import { buildCommandVariables, checkExports } from './variables';

type TestOptions = BrokerOptions & HelperOptions;

export interface StartedBroker extends Pick<Deployment, 'failed' | 'access'> {
  readonly broker: TestBroker;
  /** The files that clients need for a login or for TLS, if they need either. */
  readonly files?: ClientFiles | undefined;
}

/** The nodes of a cluster cannot share their rack, log directories, formatting or listeners. */
const PER_NODE_SETTINGS = [
  /^broker\.rack$/,
  /^(metadata\.)?log\.dirs?$/,
  /^ottla\.format\./,
  /listener/,
  /^security\.inter\.broker\.protocol$/,
];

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

  const flags = toStartFlags(options);
  const onDuplicated = options.duplicate && createDuplicateCounter(duplicatesFile);
  const start = isComposeFile(flags.file) ? startFromComposeFile : startFromSettings;
  const { broker, failed, access } = await keepProcessAlive(() =>
    start({ ...options, onDuplicated }, flags, platform),
  );

  const files = access && writeClientFiles(flags, access, broker.bootstrapServers);
  Object.assign(broker.env, buildCommandVariables(options, broker, files));
  return { broker, failed, access, files };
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

/** A test broker reads files and variables with the code of `ottla start`, which takes flags. */
function toStartFlags(options: BrokerOptions): StartOptions {
  const passwords = parseUsers(options.users);
  const flags = {
    file: options.file,
    env: options.env,
    set: Array.from(collectSettings(options), ([name, value]) => `${name}=${value}`),
    plannedTopics: planTopics(options.topics),
    port: options.port?.toString(),
    host: options.host,
    'advertised-host': options.advertisedHost,
    'node-id': options.nodeId?.toString(),
    data: options.dataDir,
    memory: options.dataDir === undefined,
    user: passwords.size > 0 ? [...passwords.keys()] : undefined,
    passwords,
    'users-file': options.usersFile,
    acls: options.acls,
    tls: options.tls || undefined,
    'client-files': options.clientFiles,
    'log-level': options.logLevel,
  } satisfies { [Name in keyof StartOptions]: StartOptions[Name] | undefined };
  // The type allows only missing fields, but its readers treat undefined ones alike.
  return flags as StartOptions;
}

async function startFromComposeFile(
  options: TestOptions,
  flags: StartOptions,
  platform: Platform,
): Promise<StartedBroker> {
  // Most brokers have no compose file, and start faster without this module.
  const planner: typeof import('../start/compose') = require('../start/compose');
  const compose = await planner.readComposeFile(flags, platform.variables, platform.log);
  // `--nodes` replaces the nodes of the file, unless both ask for a single node.
  if (options.nodes !== undefined && (options.nodes > 1 || !compose.isSingleNode)) {
    const sources = planner.readFirstBroker(compose, flags, options.nodes);
    return startUniformCluster(options, flags, sources, platform);
  }
  const clusters = await planner.planComposeNodes(compose, flags, platform);
  return startPlannedNodes(options, flags, clusters, platform);
}

async function startFromSettings(
  options: TestOptions,
  flags: StartOptions,
  platform: Platform,
): Promise<StartedBroker> {
  const { log, variables } = platform;
  const sources = await readSources(flags, variables, log);
  if ((options.nodes ?? 1) > 1) return startUniformCluster(options, flags, sources, platform);

  const use = flags.memory ? 'tests with one broker in memory' : 'tests';
  const cluster = [{ plan: planNode(flags, sources, { use, port: ANY_FREE_PORT }), variables }];
  return startPlannedNodes(options, flags, [cluster], platform);
}

async function startPlannedNodes(
  options: TestOptions,
  flags: StartOptions,
  clusters: readonly NodeSetup[][],
  platform: Platform,
): Promise<StartedBroker> {
  const { helpers, failed, access } = await runNodes(clusters, flags, platform, options);
  invariant(helpers !== undefined, 'the broker of a command has helpers');
  return { broker: helpers, failed, access };
}

/** Starts the cluster of `--nodes`. ottla chooses the listeners and directories of its nodes. */
async function startUniformCluster(
  options: TestOptions,
  flags: StartOptions,
  { basePlan, overrides, usesKafkaDefaults, variables }: Sources,
  basePlatform: Platform,
): Promise<StartedBroker> {
  checkListenersAreReplaceable(options, basePlan);
  const platform = { ...basePlatform, variables };

  const sharedSettings = [...basePlan.settings].filter(
    ([name]) => !PER_NODE_SETTINGS.some((pattern) => pattern.test(name)),
  );
  const userSettings = merge(new Map(sharedSettings), overrides);
  const settings = usesKafkaDefaults ? userSettings : withFastDefaults(userSettings, 'tests');

  const filesDir = options.clientFiles ?? options.dataDir;
  const accessFlags = filesDir === undefined ? flags : { ...flags, 'client-files': filesDir };
  const access = prepareClientAccess(accessFlags, planOf(settings), platform, () => 'localhost');

  const clusterOptions = { ...options, topics: basePlan.topics, control: true };
  const broker = await startNodes(platform, clusterOptions, settings, access);
  return { broker, failed: broker.failed, access };
}

function checkListenersAreReplaceable(options: BrokerOptions, plan: NodePlan): void {
  const secureListener = clientListeners(plan).find(({ name }) =>
    /SASL|SSL/.test(protocolOf(plan, name) ?? ''),
  );
  if (secureListener !== undefined) {
    throw new ExitError(
      USAGE,
      `ottla: with --nodes, the listener ${secureListener.name} would lose its security. Remove ` +
        '--nodes, or use --user and --tls instead of that listener.',
    );
  }
  for (const name of ['host', 'advertisedHost'] as const) {
    if (options[name] === undefined) continue;
    throw new ExitError(
      USAGE,
      (language) =>
        `ottla: with --nodes the host is localhost: remove '${language.formatName(name)}'.`,
    );
  }
}
