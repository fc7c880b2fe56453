/**
 * Builds the KRaft settings of a cluster that was written for ZooKeeper: those of the controllers,
 * which run in the substitute for ZooKeeper, and those of the brokers that join them.
 */

import { nodeJaasConfig } from '../../../broker/plan/client-access';
import { completeSingleNode, INTERNAL_TOPIC_SETTINGS } from '../../../broker/plan/complete-plans';
import {
  clientListeners,
  type NodePlan,
  planOf,
  toSettings,
  withoutSettings,
  withProtocol,
  withSettings,
} from '../../../broker/plan/node-plan';
import { listenerPrefix } from '../../../settings/listener-settings';
import type { Address, Endpoint } from '../../../settings/listeners';
import type { Properties } from '../../../settings/settings';
import { ALL_INTERFACES } from '../listeners';
import type { Admission, Cluster } from './messages';

/** The controllers' listener. Brokers with ZooKeeper can have their own one named CONTROLLER. */
const CONTROLLER_LISTENER = 'ZOOKEEPER';
/**
 * Nodes must be super users of the controller. If they were anonymous, every anonymous client
 * would be one too, because the controller authorizes the requests that brokers forward.
 */
const NODE_USER = 'ottla-zookeeper-node';
/** The name in the certificate of the controllers. Nodes check only who has signed it. */
export const CONTROLLER_CERTIFICATE_NAME = 'controller';

/**
 * Matches the settings that a KRaft controller uses. Users set them on their brokers, because in
 * ZooKeeper mode one of the brokers was the controller.
 */
const CONTROLLER_SETTINGS = [
  /^(num\.partitions|default\.replication\.factor|delete\.topic\.enable|min\.insync\.replicas)$/,
  /^(auto\.leader|leader\.imbalance|unclean\.leader|delegation\.token|group|compression)\./,
  /^(log\.(?!dirs?$).*|message\.max\.bytes|broker\.session\.timeout\.ms)$/,
  /^(authorizer\.class\.name|super\.users|allow\.everyone\.if\.no\.acl\.found)$/,
  /^ottla\.(strict|compatibility\.level|broker\.lost\..*|metadata\..*)$/,
];
/**
 * This setting is passed on only with a shared secret, because it contains passwords and can name a
 * file that the controller reads.
 */
const SCRAM_USERS_SETTING = 'ottla.format.add.scram';

/** Matches the settings for TLS keys, stores, cipher suites and protocol versions. */
const TLS_SETTING = /^ssl\.(key|trust|cipher|enabled)/;

/** A controller of the quorum. */
export type Voter = Address & { readonly id: number };

/** What a node needs in order to connect to the controllers. */
interface QuorumAccess extends Pick<Admission, 'clusterId' | 'password' | 'authority'> {
  readonly controllers: readonly Voter[];
}

interface ControllerOptions {
  /** The password with which nodes log in to the controllers. */
  readonly password: string;
  readonly self: Voter;
  readonly controllers: readonly Voter[];
  readonly dataDir: string;
}

/** Selects those settings of a broker that belong to the controller in KRaft. */
export function pickControllerSettings(
  settings: Iterable<readonly [string, string]>,
  { hasSecret }: { hasSecret: boolean },
): Record<string, string> {
  const isForController = (name: string): boolean =>
    name === SCRAM_USERS_SETTING
      ? hasSecret
      : CONTROLLER_SETTINGS.some((pattern) => pattern.test(name));
  return Object.fromEntries([...settings].filter(([name]) => isForController(name)));
}

/** Returns the complete settings of the controller `self` of a cluster. */
export function buildControllerProperties(
  cluster: Cluster,
  { password, self, controllers, dataDir }: ControllerOptions,
): Properties {
  const { id: clusterId, certificate } = cluster;
  // The settings are filtered again here, because without a secret anybody can have sent them.
  // Only a cluster with a secret has a certificate.
  const hasSecret = certificate !== undefined;
  const brokerSettings = pickControllerSettings(Object.entries(cluster.settings), { hasSecret });
  const properties = new Map([
    ...Object.entries(brokerSettings),
    ['process.roles', 'controller'],
    ['node.id', String(self.id)],
    ['log.dirs', dataDir],
    ['sasl.enabled.mechanisms', 'PLAIN'],
    // The authorizer skips an empty first entry.
    ['super.users', `${brokerSettings['super.users'] ?? ''};User:${NODE_USER}`],
  ]);
  if (certificate) {
    properties.set('ssl.keystore.type', 'PEM');
    properties.set('ssl.keystore.key', certificate.key);
    properties.set('ssl.keystore.certificate.chain', certificate.certificate);
  }

  const plan = { ...planOf(properties), advertised: [{ ...self, name: CONTROLLER_LISTENER }] };
  const authority = certificate?.authority;
  const memberPlan = addQuorumAccess(plan, { clusterId, password, authority, controllers });
  const options = { host: ALL_INTERFACES, controllerPort: () => self.port, hasOthers: true };
  return toSettings(completeSingleNode(memberPlan, options));
}

/** Turns the complete plan of a standalone node into the settings of a broker in the cluster. */
export function buildBrokerProperties(
  standalonePlan: NodePlan,
  userPlan: NodePlan,
  admission: Admission,
): Properties {
  // The standalone plan limits internal topics to one replica. In a cluster, the user decides.
  const basePlan = withoutSettings(standalonePlan, [...INTERNAL_TOPIC_SETTINGS, 'broker.id']);
  const settings = new Map(basePlan.settings);
  for (const [name, value] of userPlan.settings) {
    if (INTERNAL_TOPIC_SETTINGS.includes(name)) settings.set(name, value);
  }
  settings.set('node.id', String(admission.brokerId));

  const { controllerNames } = standalonePlan;
  const listeners = clientListeners(standalonePlan);
  const advertised = standalonePlan.advertised.filter(
    ({ name }) => !controllerNames.includes(name),
  );
  if (admission.authority !== undefined) moveTlsToListeners(settings, listeners);

  const plan = { ...standalonePlan, roles: ['broker'], listeners, advertised, settings };
  return toSettings(addQuorumAccess(plan, admission));
}

function addQuorumAccess(
  plan: NodePlan,
  { clusterId, password, authority, controllers }: QuorumAccess,
): NodePlan {
  const prefix = listenerPrefix(CONTROLLER_LISTENER);
  const settings = new Map([
    ['ottla.format.cluster.id', clusterId],
    ['sasl.mechanism.controller.protocol', 'PLAIN'],
    [`${prefix}plain.sasl.jaas.config`, nodeJaasConfig(NODE_USER, password)],
  ]);
  if (authority !== undefined) {
    settings.set(`${prefix}ssl.truststore.type`, 'PEM');
    settings.set(`${prefix}ssl.truststore.certificates`, authority);
    // An empty value turns off the check of the host name, which the certificate does not contain.
    settings.set(`${prefix}ssl.endpoint.identification.algorithm`, '');
  }

  // A cluster with a secret has TLS. Without it, an impostor controller would get the password, and
  // control over the brokers.
  const protocol = authority === undefined ? 'SASL_PLAINTEXT' : 'SASL_SSL';
  const memberPlan = { ...plan, controllerNames: [CONTROLLER_LISTENER], voters: controllers };
  return withSettings(withProtocol(memberPlan, CONTROLLER_LISTENER, protocol), settings);
}

/**
 * Limits the broker's TLS settings to its own listeners. Otherwise the connections to the
 * controllers would inherit its stores, which they cannot unset.
 */
function moveTlsToListeners(properties: Map<string, string>, listeners: readonly Endpoint[]): void {
  const tlsSettings = [...properties].filter(([setting]) => TLS_SETTING.test(setting));
  for (const [setting, value] of tlsSettings) {
    properties.delete(setting);
    for (const { name } of listeners) {
      const listenerSetting = listenerPrefix(name) + setting;
      if (!properties.has(listenerSetting)) properties.set(listenerSetting, value);
    }
  }
}
