/** Starts the broker or cluster of `ottla exec`, from the same sources as `ottla start`. */
import { invariant } from '../../base/invariant';
import type { KafkaNode } from '../../broker/node';
import { ExitError, USAGE } from '../../command/output';
import { settingsOf, wholeNumber } from '../../command/values';
import { startNodes } from '../../embed/start-cluster';
import { checkSettingNames } from '../../embed/topics';
import type { Platform } from '../../platform/platform';
import { hostAndPort, interBrokerListenerName } from '../../settings/listeners';
import { JOURNAL_SIZE, type WithHelpers } from '../../testing/with-helpers';
import { clientAccess, type StoredAccess } from '../client-files';
import { isComposeFile, type StartOptions } from '../commands/start-options';
import { mainListener } from '../start/address-flags';
import { startWithControl } from '../start/control';
import { prepareNode } from '../start/prepare-node';
import { clusterSetup, type Defaults, type NodeSetup, nodeSetup } from '../start/properties';

export interface CommandBroker extends WithHelpers {
  readonly bootstrapServers: string;
  readonly failed: Promise<never>;
}

interface Started {
  readonly broker: CommandBroker;
  readonly access: StoredAccess | undefined;
}

const DEFAULTS: Defaults = { use: 'tests with one broker in memory', port: '0' };

/**
 * `nodes` is undefined without `--nodes`. Rejects with an ExitError or OperatorError that says
 * which option or setting is wrong.
 */
export async function startForCommand(
  given: StartOptions,
  nodes: number | undefined,
  platform: Platform,
): Promise<Started> {
  // A warning would go unnoticed, because the log is printed only if the command fails.
  checkSettingNames([...settingsOf(given.set ?? []).keys()]);
  const { log } = platform;
  const options = { ...given, memory: true };
  if (!isComposeFile(options.file)) {
    return nodes === undefined || nodes === 1
      ? startOne(options, await nodeSetup(options, process.env, log, DEFAULTS), platform)
      : startSeveral(options, nodes, await clusterSetup(given, process.env, log), platform);
  }
  const {
    readCompose,
    singleNodeSetup,
    sharedSetup,
    startClusters,
  }: typeof import('../../compose') = require('../../compose');
  const file = await readCompose(options, process.env, log);
  if (file.isSingleNode && (nodes ?? 1) === 1) {
    return startOne(options, await singleNodeSetup(file, options, log), platform);
  }
  if (nodes !== undefined)
    return startSeveral(options, nodes, sharedSetup(file, given, nodes), platform);
  const { helpers, failed } = await startClusters(file, options, platform, true);
  invariant(helpers !== undefined, 'the cluster has helpers');
  return { broker: Object.assign(helpers, { failed }), access: undefined };
}

async function startOne(
  options: StartOptions,
  setup: NodeSetup,
  platform: Platform,
): Promise<Started> {
  const { node, access } = prepareNode(options, setup, platform);
  const properties = new Map([JOURNAL_SIZE, ...node.properties]);
  const { broker } = await startWithControl(
    setup.topics,
    { ...node, properties },
    access,
    (started) => addressOf(started, setup),
  ).catch((error: unknown) => Promise.reject(setup.explain?.(error) ?? error));
  return { broker, access };
}

/** A client can use only one listener, because listeners may differ in their security. */
function addressOf({ listeners, services }: KafkaNode, setup: NodeSetup) {
  const advertised = listeners
    .filter(({ isForControllers }) => !isForControllers)
    .map(({ name, advertised }) => ({ ...advertised, name }));
  const main =
    advertised.find(({ name }) => name === setup.mainListener) ??
    mainListener(advertised, advertised, interBrokerListenerName(services.settings));
  return { brokers: [hostAndPort(main)], bootstrapServers: hostAndPort(main) };
}

async function startSeveral(
  options: StartOptions,
  brokers: number,
  { properties, topics, variables }: NodeSetup,
  base: Platform,
): Promise<Started> {
  if ((options.host ?? options['advertised-host']) !== undefined) {
    throw new ExitError(USAGE, 'ottla: with --nodes the host is localhost: remove the host.');
  }
  const port = wholeNumber('--port', options.port ?? '0', 65_536 - brokers);
  const platform = { ...base, variables };
  const access = clientAccess(options, properties, platform, () => 'localhost');
  const layout = { brokers, port, topics, control: true };
  return { broker: await startNodes(platform, layout, properties, access), access };
}
