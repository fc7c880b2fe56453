/** Starts the broker or cluster of `ottla exec`, from the same sources as `ottla start`. */
import type { KafkaNode } from '../../broker/node';
import { startNodes } from '../../embed/start-cluster';
import { checkSettingNames } from '../../embed/topics';
import type { Platform } from '../../platform/platform';
import { hostAndPort, interBrokerListenerName } from '../../settings/listeners';
import { JOURNAL_SIZE, type WithHelpers } from '../../testing/with-helpers';
import { clientAccess, type StoredAccess } from '../client-files';
import { type StartOptions, settingsOf, wholeNumber } from '../commands/start-options';
import { ExitError, USAGE } from '../output';
import { mainListener } from '../start/address-flags';
import { startWithControl } from '../start/control';
import { prepareNode } from '../start/prepare-node';
import { clusterSetup, type Defaults } from '../start/properties';

export interface CommandBroker extends WithHelpers {
  readonly bootstrapServers: string;
  readonly failed: Promise<never>;
}

interface Started {
  readonly broker: CommandBroker;
  readonly access: StoredAccess | undefined;
}

const DEFAULTS: Defaults = { use: 'tests with one broker in memory', port: '0' };

/** Rejects with an ExitError or OperatorError that says which option or setting is wrong. */
export function startForCommand(
  options: StartOptions,
  nodes: number,
  platform: Platform,
): Promise<Started> {
  // A warning would go unnoticed, because the log is printed only if the command fails.
  checkSettingNames([...settingsOf(options.set ?? []).keys()]);
  return nodes === 1 ? startOne(options, platform) : startSeveral(options, nodes, platform);
}

async function startOne(options: StartOptions, platform: Platform): Promise<Started> {
  const { node, topics, access } = await prepareNode(
    { ...options, memory: true },
    platform,
    DEFAULTS,
  );
  const properties = new Map([JOURNAL_SIZE, ...node.properties]);
  const { broker } = await startWithControl(topics, { ...node, properties }, access, addressOf);
  return { broker, access };
}

/** A client can use only one listener, because listeners may differ in their security. */
function addressOf({ listeners, services }: KafkaNode) {
  const advertised = listeners
    .filter(({ isForControllers }) => !isForControllers)
    .map(({ name, advertised }) => ({ ...advertised, name }));
  const main = mainListener(advertised, advertised, interBrokerListenerName(services.settings));
  return { brokers: [hostAndPort(main)], bootstrapServers: hostAndPort(main) };
}

async function startSeveral(
  options: StartOptions,
  brokers: number,
  base: Platform,
): Promise<Started> {
  if ((options.host ?? options['advertised-host']) !== undefined) {
    throw new ExitError(USAGE, 'ottla: with --nodes the host is localhost: remove the host.');
  }
  const port = wholeNumber('--port', options.port ?? '0', 65_536 - brokers);
  const { properties, topics, variables } = await clusterSetup(options, process.env, base.log);
  const platform = { ...base, variables };
  const access = clientAccess(
    { ...options, memory: true },
    properties,
    platform,
    () => 'localhost',
  );
  const layout = { brokers, port, topics, control: true };
  return { broker: await startNodes(platform, layout, properties, access), access };
}
