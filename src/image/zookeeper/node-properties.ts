/** The settings that make a controller of a stand-in, and a KRaft broker of a ZooKeeper broker. */

import { itemsOf } from '../../base/items-of';
import { plainLoginModule } from '../../plan/client-access';
import { OF_INTERNAL_TOPICS } from '../../plan/complete';
import { endpointsOf, setEndpoints } from '../../plan/lists';
import { listenerPrefix } from '../../settings/listener-settings';
import { bracketIpv6, SECURITY_PROTOCOLS } from '../../settings/listeners';
import type { Properties } from '../../settings/settings';
import type { Address, Admission, Cluster } from './messages';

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
const OF_CONTROLLER = [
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
      name === SCRAM_USERS ? hasSecret : OF_CONTROLLER.some((pattern) => pattern.test(name)),
    ),
  );

type Voter = Address & { readonly id: number };

/** Without TLS, whoever took the address of a controller would get the password and the brokers. */
const protocolFor = (authority: string | undefined): string =>
  `${LISTENER}:${authority === undefined ? 'SASL_PLAINTEXT' : 'SASL_SSL'}`;

const quorumProperties = (
  { clusterId, password, authority }: Pick<Admission, 'clusterId' | 'password' | 'authority'>,
  voters: readonly Voter[],
) =>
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
    ...(authority !== undefined && {
      [`${listenerPrefix(LISTENER)}ssl.truststore.type`]: 'PEM',
      [`${listenerPrefix(LISTENER)}ssl.truststore.certificates`]: authority,
      [`${listenerPrefix(LISTENER)}ssl.endpoint.identification.algorithm`]: '',
    }),
  });

export function controllerProperties(
  cluster: Cluster,
  password: string,
  self: Voter,
  voters: readonly Voter[],
  folder: string,
): Properties {
  const { id: clusterId, certificate } = cluster;
  // Without a secret, anybody can send settings, so filter them here too.
  const settings = settingsForController(
    Object.entries(cluster.settings),
    certificate !== undefined,
  );
  return new Map([
    ...Object.entries({
      ...settings,
      'process.roles': 'controller',
      'node.id': String(self.id),
      'log.dirs': folder,
      listeners: `${LISTENER}://:${self.port}`,
      'advertised.listeners': `${LISTENER}://${self.host}:${self.port}`,
      'listener.security.protocol.map': protocolFor(certificate?.authority),
      'sasl.enabled.mechanisms': 'PLAIN',
      'super.users': `${settings['super.users'] ?? ''};User:${USER}`,
      ...(certificate && {
        'ssl.keystore.type': 'PEM',
        'ssl.keystore.key': certificate.key,
        'ssl.keystore.certificate.chain': certificate.certificate,
      }),
    }),
    ...quorumProperties({ clusterId, password, authority: certificate?.authority }, voters),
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
  if (admission.authority !== undefined) moveTlsToListeners(properties);
  const protocols =
    single.get('listener.security.protocol.map') ??
    SECURITY_PROTOCOLS.map((name) => `${name}:${name}`);
  return new Map([
    ...properties,
    ['process.roles', 'broker'],
    ['node.id', String(admission.brokerId)],
    ['listener.security.protocol.map', `${protocols},${protocolFor(admission.authority)}`],
    ...quorumProperties(admission, admission.controllers),
  ]);
}

/** The connections to the controllers would inherit the broker's stores, and cannot unset them. */
function moveTlsToListeners(properties: Map<string, string>): void {
  for (const [setting, value] of properties) {
    if (!/^ssl\.(key|trust|cipher|enabled)/.test(setting)) continue;
    properties.delete(setting);
    for (const { name } of endpointsOf(properties, 'listeners')) {
      const own = listenerPrefix(name) + setting;
      if (!properties.has(own)) properties.set(own, value);
    }
  }
}
