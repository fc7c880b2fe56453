/** The settings that turn a substitute into a controller, and a ZooKeeper broker into KRaft. */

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
import type { Address } from '../../../settings/listeners';
import type { Properties } from '../../../settings/settings';
import type { Admission, Cluster } from './messages';

/** Not CONTROLLER, because brokers with ZooKeeper can have a listener of that name. */
const LISTENER = 'ZOOKEEPER';
/**
 * Nodes must be super users of the controller. If they were anonymous, every anonymous client
 * would be one too, because the controller authorizes the requests that brokers forward.
 */
const USER = 'ottla-zookeeper-node';
/** In the certificate of the controllers. Nodes check only who has signed it. */
export const CONTROLLER_NAME = 'controller';

/** With ZooKeeper, a broker was the controller. So the brokers have the controller's settings. */
const CONTROLLER_SETTING = [
  /^(num\.partitions|default\.replication\.factor|delete\.topic\.enable|min\.insync\.replicas)$/,
  /^(auto\.leader|leader\.imbalance|unclean\.leader|delegation\.token|group|compression)\./,
  /^(log\.(?!dirs?$).*|message\.max\.bytes|broker\.session\.timeout\.ms)$/,
  /^(authorizer\.class\.name|super\.users|allow\.everyone\.if\.no\.acl\.found)$/,
  /^ottla\.(strict|compatibility\.level|broker\.lost\..*|metadata\..*)$/,
];
/** It contains passwords, and can name a file that the controller reads. */
const SCRAM_USERS = 'ottla.format.add.scram';

export const settingsForController = (
  all: Iterable<readonly [string, string]>,
  hasSecret: boolean,
) =>
  Object.fromEntries(
    [...all].filter(([name]) =>
      name === SCRAM_USERS ? hasSecret : CONTROLLER_SETTING.some((pattern) => pattern.test(name)),
    ),
  );

type Voter = Address & { readonly id: number };

function inQuorum(
  plan: NodePlan,
  { clusterId, password, authority }: Pick<Admission, 'clusterId' | 'password' | 'authority'>,
  voters: readonly Voter[],
): NodePlan {
  const settings = Object.entries({
    'ottla.format.cluster.id': clusterId,
    'sasl.mechanism.controller.protocol': 'PLAIN',
    [`${listenerPrefix(LISTENER)}plain.sasl.jaas.config`]: nodeJaasConfig(USER, password),
    ...(authority !== undefined && {
      [`${listenerPrefix(LISTENER)}ssl.truststore.type`]: 'PEM',
      [`${listenerPrefix(LISTENER)}ssl.truststore.certificates`]: authority,
      [`${listenerPrefix(LISTENER)}ssl.endpoint.identification.algorithm`]: '',
    }),
  });
  // Without TLS, an impostor controller would get the password, and control over the brokers.
  const protocol = authority === undefined ? 'SASL_PLAINTEXT' : 'SASL_SSL';
  const member = { ...plan, controllerNames: [LISTENER], voters };
  return withSettings(withProtocol(member, LISTENER, protocol), settings);
}

export function controllerProperties(
  cluster: Cluster,
  password: string,
  self: Voter,
  voters: readonly Voter[],
  dir: string,
): Properties {
  const { id: clusterId, certificate } = cluster;
  // Without a secret, anybody can send settings, so filter them here too.
  const settings = settingsForController(
    Object.entries(cluster.settings),
    certificate !== undefined,
  );
  const own = Object.entries({
    ...settings,
    'process.roles': 'controller',
    'node.id': String(self.id),
    'log.dirs': dir,
    'sasl.enabled.mechanisms': 'PLAIN',
    'super.users': `${settings['super.users'] ?? ''};User:${USER}`,
    ...(certificate && {
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.key': certificate.key,
      'ssl.keystore.certificate.chain': certificate.certificate,
    }),
  });
  const plan = { ...planOf(new Map(own)), advertised: [{ ...self, name: LISTENER }] };
  const member = inQuorum(plan, { clusterId, password, authority: certificate?.authority }, voters);
  return toSettings(
    completeSingleNode(member, { host: '', controllerPort: () => self.port, hasOthers: true }),
  );
}

/** Turns the complete plan of a single node into the settings of a broker in the cluster. */
export function brokerProperties(single: NodePlan, given: NodePlan, admission: Admission) {
  const settings = new Map(
    withoutSettings(single, [...INTERNAL_TOPIC_SETTINGS, 'broker.id']).settings,
  );
  for (const entry of given.settings)
    if (INTERNAL_TOPIC_SETTINGS.includes(entry[0])) settings.set(...entry);
  settings.set('node.id', String(admission.brokerId));
  const listeners = clientListeners(single);
  if (admission.authority !== undefined) moveTlsToListeners(settings, listeners);
  const advertised = single.advertised.filter(({ name }) => !single.controllerNames.includes(name));
  const plan = { ...single, roles: ['broker'], listeners, advertised, settings };
  return toSettings(inQuorum(plan, admission, admission.controllers));
}

/** The connections to the controllers would inherit the broker's stores, and cannot unset them. */
function moveTlsToListeners(
  properties: Map<string, string>,
  listeners: NodePlan['listeners'],
): void {
  for (const [setting, value] of properties) {
    if (!/^ssl\.(key|trust|cipher|enabled)/.test(setting)) continue;
    properties.delete(setting);
    for (const { name } of listeners) {
      const own = listenerPrefix(name) + setting;
      if (!properties.has(own)) properties.set(own, value);
    }
  }
}
