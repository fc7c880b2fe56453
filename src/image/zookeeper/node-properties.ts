/** The settings that make a controller of a stand-in, and a KRaft broker of a ZooKeeper broker. */

import { itemsOf } from '../../base/items-of';
import { plainLoginModule } from '../../broker/client-access';
import { endpointsOf, setEndpoints } from '../../plan/lists';
import { listenerPrefix } from '../../settings/listener-settings';
import { bracketIpv6, SECURITY_PROTOCOLS } from '../../settings/listeners';
import type { Properties } from '../../settings/settings';
import { OF_INTERNAL_TOPICS } from '../complete-node';
import type { Address, Admission, Cluster } from './messages';

/** Not CONTROLLER, because brokers with ZooKeeper can have a listener of that name. */
const LISTENER = 'ZOOKEEPER';
/**
 * Nodes must be super users of the controller. If they were anonymous, every anonymous client
 * would be one too, because the controller authorizes the requests that brokers forward.
 */
const USER = 'ottla-zookeeper-node';

/** With ZooKeeper, a broker was the controller. So the brokers have the controller's settings. */
const OF_CONTROLLER = [
  /^(num\.partitions|default\.replication\.factor|delete\.topic\.enable|min\.insync\.replicas)$/,
  /^(auto\.leader|leader\.imbalance|unclean\.leader|delegation\.token|group|compression)\./,
  /^(log\.(?!dirs?$).*|message\.max\.bytes|broker\.session\.timeout\.ms)$/,
  /^(authorizer\.class\.name|super\.users|allow\.everyone\.if\.no\.acl\.found)$/,
  /^ottla\.(strict|compatibility\.level|format\.add\.scram|broker\.lost\..*|metadata\..*)$/,
];

export const settingsForController = (all: Iterable<readonly [string, string]>) =>
  Object.fromEntries([...all].filter(([name]) => OF_CONTROLLER.some((one) => one.test(name))));

type Voter = Address & { readonly id: number };

const quorumProperties = (clusterId: string, password: string, voters: readonly Voter[]) =>
  Object.entries({
    'ottla.format.cluster.id': clusterId,
    'controller.listener.names': LISTENER,
    'controller.quorum.voters': voters
      .map(({ id, host, port }) => `${id}@${bracketIpv6(host)}:${port}`)
      .join(','),
    'sasl.mechanism.controller.protocol': 'PLAIN',
    [`${listenerPrefix(LISTENER)}plain.sasl.jaas.config`]: plainLoginModule([
      ['username', USER],
      ['password', password],
      [`user_${USER}`, password],
    ]),
  });

export function controllerProperties(
  cluster: Cluster,
  self: Voter,
  voters: readonly Voter[],
  folder: string,
): Properties {
  // Anybody can send settings, so filter them here too.
  const settings = settingsForController(Object.entries(cluster.settings));
  return new Map([
    ...Object.entries({
      ...settings,
      'process.roles': 'controller',
      'node.id': String(self.id),
      'log.dirs': folder,
      listeners: `${LISTENER}://:${self.port}`,
      'advertised.listeners': `${LISTENER}://${self.host}:${self.port}`,
      'listener.security.protocol.map': `${LISTENER}:SASL_PLAINTEXT`,
      'sasl.enabled.mechanisms': 'PLAIN',
      'super.users': `${settings['super.users'] ?? ''};User:${USER}`,
    }),
    ...quorumProperties(cluster.id, cluster.password, voters),
  ]);
}

/** Turns the complete settings of a single node into those of a broker in the cluster. */
export function brokerProperties(single: Properties, given: Properties, admission: Admission) {
  const properties = new Map(single);
  for (const name of [...OF_INTERNAL_TOPICS, 'broker.id']) properties.delete(name);
  for (const entry of given) if (OF_INTERNAL_TOPICS.includes(entry[0])) properties.set(...entry);
  const controllers = itemsOf(single.get('controller.listener.names'));
  for (const setting of ['listeners', 'advertised.listeners'] as const) {
    const kept = endpointsOf(single, setting).filter(({ name }) => !controllers.includes(name));
    setEndpoints(properties, setting, kept);
  }
  const protocols =
    single.get('listener.security.protocol.map') ??
    SECURITY_PROTOCOLS.map((name) => `${name}:${name}`);
  return new Map([
    ...properties,
    ['process.roles', 'broker'],
    ['node.id', String(admission.brokerId)],
    ['listener.security.protocol.map', `${protocols},${LISTENER}:SASL_PLAINTEXT`],
    ...quorumProperties(admission.clusterId, admission.password, admission.controllers),
  ]);
}
