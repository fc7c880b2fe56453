/** Starts the broker or cluster of `ottla exec` and `ottla start --test`. */
import { randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { invariant } from '../../base/invariant';
import { InUseError } from '../../base/operator-error';
import { clientListeners, planOf, protocolOf } from '../../broker/plan/node-plan';
import { keepProcessAlive } from '../../platform/clock/keep-alive';
import type { Platform } from '../../platform/platform';
import { withFastDefaults } from '../../settings/differences';
import { merge } from '../../settings/merge';
import { startNodes } from '../../testing/embed/start-cluster';
import { planTopics } from '../../testing/embed/topics';
import { checkCombination } from '../../testing/options/check';
import type { BrokerOptions } from '../../testing/options/types';
import { collectSettings, parseUsers } from '../../testing/options/values';
import type { HelperOptions } from '../../testing/with-helpers';
import { clientAccess, writeClientFiles } from '../client-files';
import { isComposeFile, type StartOptions } from '../commands/start-options';
import { ExitError, USAGE } from '../shared/output';
import { run } from '../start/run';
import type { Running } from '../start/run-embedded';
import { nodePlan, readSources, type Sources } from '../start/setup';
import { createDuplicateCounter } from './duplicate';
import { lockUntilExit } from './local-socket';
import { checkExports, commandVariables } from './variables';

interface Started extends Pick<Running, 'failed' | 'access'> {
  readonly broker: NonNullable<Running['helpers']>;
}

/** Like the lists of a plan, these settings describe one node. */
const PER_NODE_SETTINGS = [
  /^(broker\.rack|(metadata\.)?log\.dirs?|ottla\.format\..*)$/,
  /listener|^security\.inter\.broker\.protocol$/,
];

/** Returns the path of a file that does not exist yet, and that this process deletes at exit. */
export function reserveTemporaryFile(): string {
  const file = join(tmpdir(), `ottla-${randomUUID()}`);
  process.on('exit', () => rmSync(file, { force: true }));
  return file;
}

/**
 * Each option must have passed `checkOptions`. Rejects with an ArgumentError, ExitError or
 * OperatorError that says which option or setting is wrong.
 */
export async function startForTests(
  options: BrokerOptions,
  platform: Platform,
  duplicatesFile: string,
) {
  checkCombination('command', options);
  checkExports(options);
  if (options.clientFiles !== undefined) await lockClientFiles(resolve(options.clientFiles));
  const flags = toStartFlags(options);
  const onDuplicated = options.duplicate && createDuplicateCounter(duplicatesFile);
  const { broker, failed, access } = await keepProcessAlive(() =>
    start({ ...options, onDuplicated }, flags, platform),
  );
  const files = access && writeClientFiles(flags, access, broker.bootstrapServers);
  Object.assign(broker.env, commandVariables(options, broker, files));
  return { broker, failed, access, files };
}

/** A second broker would overwrite the files with its own address, passwords and certificate. */
async function lockClientFiles(dir: string): Promise<void> {
  if (await lockUntilExit(`client files ${dir}`)) return;
  throw new InUseError(
    `The directory ${dir} is in use.`,
    "Give each broker its own directory for 'clientFiles'.",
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
  return flags as StartOptions;
}

async function start(
  options: BrokerOptions & HelperOptions,
  flags: StartOptions,
  platform: Platform,
): Promise<Started> {
  const { nodes } = options;
  const { log, variables } = platform;
  const ofCompose = (): typeof import('../start/compose') => require('../start/compose');
  const compose = isComposeFile(flags.file) && (await ofCompose().composeOf(flags, variables, log));
  const sources = () => readSources(flags, variables, log);
  if (nodes !== undefined && (nodes > 1 || (compose && !compose.isSingleNode))) {
    const first = compose ? ofCompose().firstBroker(compose, flags, nodes) : await sources();
    return startSeveral(options, flags, first, { ...platform, variables: first.variables });
  }
  const use = flags.memory ? 'tests with one broker in memory' : 'tests';
  const setups = compose
    ? await ofCompose().composeSetups(compose, flags, platform)
    : [[{ plan: nodePlan(flags, await sources(), { use, port: '0' }), variables }]];
  const { helpers, failed, access } = await run(setups, flags, platform, options);
  invariant(helpers !== undefined, 'the broker of a command has helpers');
  return { broker: helpers, failed, access };
}

/** For `--nodes`: ottla lays out the cluster, and drops what the sources say about one node. */
async function startSeveral(
  options: BrokerOptions & HelperOptions,
  flags: StartOptions,
  { existing, set, isForKafka }: Sources,
  platform: Platform,
): Promise<Started> {
  const secured = clientListeners(existing).find(({ name }) =>
    /SASL|SSL/.test(protocolOf(existing, name) ?? ''),
  );
  if (secured !== undefined) {
    throw new ExitError(
      USAGE,
      `ottla: with --nodes, the listener ${secured.name} would lose its security. Remove ` +
        '--nodes, or use --user and --tls instead of that listener.',
    );
  }
  for (const name of ['host', 'advertisedHost'] as const) {
    if (options[name] === undefined) continue;
    throw new ExitError(USAGE, `ottla: with --nodes the host is localhost: remove '${name}'.`);
  }
  const shared = [...existing.settings].filter(
    ([name]) => !PER_NODE_SETTINGS.some((of) => of.test(name)),
  );
  const merged = merge(new Map(shared), set);
  const settings = isForKafka ? merged : withFastDefaults(merged, 'tests');
  const filesDir = options.clientFiles ?? options.dataDir;
  const accessFlags = filesDir === undefined ? flags : { ...flags, 'client-files': filesDir };
  const access = clientAccess(accessFlags, planOf(settings), platform, () => 'localhost');
  const layout = { ...options, topics: existing.topics, control: true };
  const broker = await startNodes(platform, layout, settings, access);
  return { broker, failed: broker.failed, access };
}
