/** Starts the broker or cluster of `ottla exec` and `ottla start --test`. */
import { invariant } from '../../base/invariant';
import { clientListeners, planOf, protocolOf } from '../../broker/plan/node-plan';
import { keepProcessAlive } from '../../platform/keep-alive';
import type { Platform } from '../../platform/platform';
import { withFastDefaults } from '../../settings/differences';
import { merge } from '../../settings/merge';
import { startNodes } from '../../testing/embed/start-cluster';
import { checkSettingNames } from '../../testing/embed/topics';
import { clientAccess, writeClientFiles } from '../client-files';
import { isComposeFile, type StartOptions } from '../commands/start-options';
import { ExitError, USAGE } from '../shared/output';
import { parseInteger, settingsOf } from '../shared/values';
import { run } from '../start/run';
import type { Running } from '../start/run-embedded';
import { type Defaults, flagProperties, nodePlan, readSources, type Sources } from '../start/setup';
import { startDuplicating } from './duplicate';
import { checkExports, commandVariables } from './variables';

interface Started extends Pick<Running, 'failed' | 'access'> {
  readonly broker: NonNullable<Running['helpers']>;
}

interface TestOptions extends StartOptions {
  readonly nodes?: string;
  readonly duplicate?: readonly string[];
}

/** Like the lists of a plan, these settings describe one node. */
const PER_NODE_SETTINGS = [
  /^(broker\.rack|(metadata\.)?log\.dirs?|ottla\.format\..*)$/,
  /listener|^security\.inter\.broker\.protocol$/,
];
const DEFAULTS: Defaults = { use: 'tests with one broker in memory', port: '0' };
const MAX_NODES = 100;

/** Rejects with an ExitError or OperatorError that says which option or setting is wrong. */
export async function startForTests(options: TestOptions, platform: Platform) {
  const nodes =
    options.nodes === undefined ? undefined : parseInteger('--nodes', options.nodes, MAX_NODES, 1);
  checkExports(options);
  const duplicate = options.duplicate && startDuplicating(options.duplicate);
  const { broker, failed, access } = await keepProcessAlive(() => start(options, nodes, platform));
  const files = access && writeClientFiles(options, access, broker.bootstrapServers);
  const variables = commandVariables(options, broker, access, files);
  return { broker, failed, access, files, variables, duplicate };
}

/** `nodes` is undefined without `--nodes`. */
async function start(
  given: StartOptions,
  nodes: number | undefined,
  platform: Platform,
): Promise<Started> {
  // A warning would go unnoticed, because the log is usually shown only if a test fails.
  checkSettingNames([...settingsOf(given.set ?? []).keys()]);
  const options = { ...given, memory: true };
  const { log, variables } = platform;
  const ofCompose = (): typeof import('../start/compose') => require('../start/compose');
  const compose =
    isComposeFile(options.file) && (await ofCompose().composeOf(options, variables, log));
  const sources = () => readSources(options, variables, log);
  if (nodes !== undefined && (nodes > 1 || (compose && !compose.isSingleNode))) {
    const first = compose ? ofCompose().firstBroker(compose, options, nodes) : await sources();
    return startSeveral(options, nodes, first, { ...platform, variables: first.variables });
  }
  const setups = compose
    ? await ofCompose().composeSetups(compose, options, platform)
    : [[{ plan: nodePlan(options, await sources(), DEFAULTS), variables }]];
  const { helpers, failed, access } = await run(setups, options, platform, true);
  invariant(helpers !== undefined, 'the broker of a command has helpers');
  return { broker: helpers, failed, access };
}

/** For `--nodes`: ottla lays out the cluster, and drops what the sources say about one node. */
async function startSeveral(
  options: StartOptions,
  brokers: number,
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
  if ((options.host ?? options['advertised-host']) !== undefined) {
    throw new ExitError(USAGE, 'ottla: with --nodes the host is localhost: remove the host.');
  }
  const shared = [...existing.settings].filter(
    ([name]) => !PER_NODE_SETTINGS.some((of) => of.test(name)),
  );
  const merged = merge(new Map(shared), set, flagProperties({ ...options, memory: false }));
  const settings = isForKafka ? merged : withFastDefaults(merged, 'tests');
  const ports = parsePorts(options.port ?? '0', brokers);
  const access = clientAccess(options, planOf(settings), platform, () => 'localhost');
  const layout = { brokers, topics: existing.topics, control: true };
  const broker = await startNodes(platform, layout, settings, access, ports);
  return { broker, failed: broker.failed, access };
}

function parsePorts(text: string, brokers: number): number[] {
  if (!text.includes(',')) return [parseInteger('--port', text, 65_536 - brokers)];
  const ports = text.split(',').map((port) => parseInteger('--port', port, 65_535));
  const fixed = ports.filter((port) => port !== 0);
  if (ports.length === brokers && new Set(fixed).size === fixed.length) return ports;
  throw new ExitError(USAGE, `ottla: --port needs 1 or ${brokers} different ports, not '${text}'.`);
}
