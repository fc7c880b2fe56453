/** Adds what the node of a container needs and its settings leave open. */
import { hostname } from 'node:os';
import { isLoopback } from '../base/addresses';
import { itemsOf } from '../base/items-of';
import { isOwnAddress } from '../cli/start/outside-container';
import { completeAlone, FIRST_GENERATED_ID, OF_INTERNAL_TOPICS } from '../plan/complete';
import { endpointsOf, hasOtherNodes, setEndpoints } from '../plan/lists';
import { planOf, toSettings } from '../plan/node-plan';
import { nodeDisk } from '../platform/node-disk';
import type { Logger } from '../platform/platform';
import { parseController } from '../settings/listeners';
import type { Properties } from '../settings/settings';
import { readMetaProperties } from '../storage/folder/meta-properties';
import { dataFolder, prepareDataFolders } from './data-folder';
import { readMounts } from './volumes';

export interface Surroundings {
  /** Whether the settings were those of a broker with ZooKeeper. */
  readonly hadZooKeeper?: boolean;
}

/** Also creates the data folders. Rejects with an OperatorError if they cannot be used. */
export async function completeNode(
  given: Properties,
  log: Logger,
  { hadZooKeeper = false }: Surroundings = {},
): Promise<Properties> {
  const properties = new Map(given);
  const mounts = readMounts();
  if (!given.has('log.dirs')) properties.set('log.dirs', dataFolder(given, mounts));
  properties.delete('log.dir');
  prepareDataFolders(properties, mounts, log);
  completeAdvertised(properties);
  return hasOtherNodes(given) ? properties : singleNode(properties, hadZooKeeper, log);
}

function completeAdvertised(properties: Map<string, string>): void {
  const advertised = endpointsOf(properties, 'advertised.listeners');
  if (advertised.length === 0 && !properties.has('ottla.advertised.listeners.auto')) {
    properties.set('ottla.advertised.listeners.auto', 'true');
  }
  const { OTTLA_PUBLISHED_PORT: published, KUBERNETES_SERVICE_HOST } = process.env;
  if (published) properties.set('ottla.published.ports', published);
  // As in Kafka, an empty host means the name of the container. That works in all of its networks,
  // unlike an IP address. But in Kubernetes, only the address of a pod works.
  if (KUBERNETES_SERVICE_HOST !== undefined) return;
  const named = advertised.map((one) => ({ ...one, host: one.host || hostname() }));
  setEndpoints(properties, 'advertised.listeners', named);
}

async function singleNode(
  properties: Map<string, string>,
  hadZooKeeper: boolean,
  log: Logger,
): Promise<Properties> {
  const setDefault = (name: string, value: string): void => {
    if (!properties.has(name)) properties.set(name, value);
  };
  const [voter] = itemsOf(properties.get('controller.quorum.voters'));
  if (!properties.has('broker.id')) {
    const [folder = ''] = itemsOf(properties.get('metadata.log.dir') ?? properties.get('log.dirs'));
    const id = voter?.split('@')[0] ?? readMetaProperties(nodeDisk(), folder)?.nodeId;
    setDefault('node.id', String(id ?? (hadZooKeeper ? FIRST_GENERATED_ID : 1)));
  }
  setDefault('process.roles', 'broker,controller');
  setDefault('listeners', 'PLAINTEXT://:9092');
  const listeners = endpointsOf(properties, 'listeners');
  // With ZooKeeper, this name meant nothing, so a listener for clients can have it.
  const isTaken = hadZooKeeper && listeners.some(({ name }) => name === 'CONTROLLER');
  setDefault('controller.listener.names', isTaken ? 'OTTLA_CONTROLLER' : 'CONTROLLER');
  const controllers = itemsOf(properties.get('controller.listener.names'));

  const [server] = itemsOf(properties.get('controller.quorum.bootstrap.servers'));
  if (server !== undefined) {
    if (
      voter === undefined &&
      !(await isOwnAddress(
        parseController('controller.quorum.bootstrap.servers', server),
        planOf(properties),
      ))
    )
      return properties;
    properties.delete('controller.quorum.bootstrap.servers');
  }

  // If other containers can reach the controller, more brokers may come.
  const staysAlone =
    isLoopback(voter?.replace(/^.*@|:\d+$/g, '') ?? '') ||
    listeners.every(({ name, host }) => !controllers.includes(name) || isLoopback(host));
  const tooHigh = OF_INTERNAL_TOPICS.filter((one) => staysAlone && Number(properties.get(one)) > 1);
  if (tooHigh.length > 0) {
    log.warn('settings are lowered to 1, because there is only one broker', { settings: tooHigh });
  }
  for (const name of tooHigh) properties.delete(name);
  return toSettings(completeAlone(planOf(properties)));
}
