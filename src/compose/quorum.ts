/** Gives the nodes of a compose file the ids, controllers and defaults that a cluster needs. */

import { itemsOf } from '../base/items-of';
import { plainLoginModule } from '../broker/client-access';
import { defaultControllerCount } from '../broker/local-cluster';
import { listenersIn } from '../broker/sole-node';
import { FIRST_GENERATED_ID } from '../image/complete-node';
import { hasTlsListener } from '../image/listeners';
import { DEFAULT_CLUSTER_ID } from '../image/translate';
import { endpointsOf, setEndpoints } from '../plan/lists';
import { listenerPrefix } from '../settings/listener-settings';
import { hostAndPort } from '../settings/listeners';
import type { Properties } from '../settings/settings';
import type { PlacedNode } from './addresses';
import { blaming } from './mistakes';
import { isBroker } from './read';

export interface Resources {
  /** Returns another free port each time. */
  freePort(): number;
  /** For controllers that ottla adds. */
  readonly secret: string;
}

const ADDED_LISTENER = 'OTTLA_CONTROLLER';

export const isController = (properties: Properties): boolean =>
  properties.get('process.roles')?.includes('controller') === true;

/** Throws an OperatorError that names the service. */
export function formCluster(given: readonly PlacedNode[], resources: Resources): PlacedNode[] {
  const brokers = given.filter(isBroker).length;
  const hasControllers = given.some(({ properties }) => isController(properties));
  const clusterId =
    given.map(({ properties }) => properties.get('ottla.format.cluster.id')).find(Boolean) ??
    DEFAULT_CLUSTER_ID;
  const ids = idsOf(given);
  const nodes = given.map((node, index) =>
    blaming(node.service, () => {
      const properties = new Map([
        ...defaultsOf(node.properties, brokers, clusterId),
        ...node.properties,
      ]);
      if (properties.get('ottla.format.cluster.id') !== clusterId) {
        throw new Error(`CLUSTER_ID must be ${clusterId}, as in the other nodes of its cluster.`);
      }
      if (ids.indexOf(ids[index] ?? '') < index) {
        throw new Error(`another node has the id ${ids[index]} too: change node.id or broker.id.`);
      }
      properties.delete('broker.id');
      properties.set('node.id', ids[index] ?? '');
      if (!hasControllers)
        addController(properties, index < defaultControllerCount(brokers), resources.secret);
      fixPorts(properties, resources);
      return { ...node, properties };
    }),
  );
  const voters = nodes
    .filter(({ properties }) => isController(properties))
    .map(({ properties, service }) => {
      const [name] = itemsOf(properties.get('controller.listener.names')?.toUpperCase());
      const listener = endpointsOf(properties, 'listeners').find((one) => one.name === name);
      return blaming(service, () => {
        if (listener === undefined)
          throw new Error('listeners must contain the first of controller.listener.names.');
        return `${properties.get('node.id')}@${hostAndPort({ ...listener, host: 'localhost' })}`;
      });
    });
  for (const { properties } of nodes) {
    // Unlike a dynamic quorum, a static one does not store the ports, which change with each start.
    properties.set('controller.quorum.voters', voters.join(','));
    properties.delete('controller.quorum.bootstrap.servers');
    properties.delete('controller.quorum.auto.join.enable');
    // The certificates are for the names of the containers. The nodes still check who signed them.
    if (hasTlsListener(properties)) {
      for (const name of properties.keys())
        if (name.endsWith('.ssl.endpoint.identification.algorithm')) properties.delete(name);
      properties.set('ssl.endpoint.identification.algorithm', '');
    }
  }
  return nodes;
}

function idsOf(nodes: readonly PlacedNode[]): string[] {
  const given = nodes.map(({ properties }) =>
    (properties.get('node.id') ?? properties.get('broker.id'))?.trim(),
  );
  let next = FIRST_GENERATED_ID;
  return given.map((id) => {
    if (id !== undefined && id !== '-1') return id;
    while (given.includes(String(next))) next += 1;
    return String(next++);
  });
}

/** Kafka's defaults, except where they need more brokers. */
function defaultsOf(given: Properties, brokers: number, clusterId: string): Properties {
  const replicas = Math.min(3, brokers);
  const { clients } = listenersIn(given);
  const [first = 'PLAINTEXT'] = clients;
  const isChosen = given.has('security.inter.broker.protocol') || clients.includes('PLAINTEXT');
  return new Map([
    ['ottla.format.cluster.id', clusterId],
    ['process.roles', 'broker'],
    ['controller.listener.names', 'CONTROLLER'],
    ...(isChosen || given.get('process.roles') === 'controller'
      ? []
      : [['inter.broker.listener.name', first] as const]),
    ['offsets.topic.replication.factor', String(replicas)],
    ...['transaction.state.log', 'share.coordinator.state.topic'].flatMap((topic) => {
      const factor = `${topic}.replication.factor`;
      const minIsr = Number(given.get(factor) ?? replicas) >= 3 ? '2' : '1';
      return [[factor, String(replicas)] as const, [`${topic}.min.isr`, minIsr] as const];
    }),
    // All nodes start at the same time, so the first election can be quick.
    ['controller.quorum.election.timeout.ms', '250'],
  ]);
}

/**
 * Replaces ZooKeeper, or Redpanda's own quorum. A controller can create users and delete topics, so
 * its listener needs a password that only the nodes know.
 */
function addController(properties: Map<string, string>, isVoter: boolean, secret: string): void {
  const { clients, protocolOfListener } = listenersIn(properties);
  const protocols =
    properties.get('listener.security.protocol.map') ??
    clients.flatMap((name) => (protocolOfListener(name) ? `${name}:${name}` : []));
  // No client can have this name, and so become a super user.
  const user = `ottla-${secret.slice(0, 8)}`;
  const password = secret.slice(8);
  properties.set('process.roles', isVoter ? 'broker,controller' : 'broker');
  if (isVoter)
    properties.set('listeners', `${properties.get('listeners')},${ADDED_LISTENER}://localhost:0`);
  properties.set('controller.listener.names', ADDED_LISTENER);
  properties.set(
    'listener.security.protocol.map',
    [...itemsOf(String(protocols)), `${ADDED_LISTENER}:SASL_PLAINTEXT`].join(','),
  );
  properties.set('sasl.mechanism.controller.protocol', 'PLAIN');
  properties.set(`${listenerPrefix(ADDED_LISTENER)}sasl.enabled.mechanisms`, 'PLAIN');
  properties.set(
    `${listenerPrefix(ADDED_LISTENER)}plain.sasl.jaas.config`,
    plainLoginModule([
      ['username', user],
      ['password', password],
      [`user_${user}`, password],
    ]),
  );
  if (properties.get('authorizer.class.name')) {
    properties.set(
      'super.users',
      [properties.get('super.users') || [], `User:${user}`].flat().join(';'),
    );
  }
}

/** The nodes must know each other's ports before they start. They find controllers on localhost. */
function fixPorts(properties: Map<string, string>, { freePort }: Resources): void {
  const controllers = itemsOf(properties.get('controller.listener.names')?.toUpperCase());
  const listeners = endpointsOf(properties, 'listeners').map((one) => ({
    ...one,
    port: one.port || freePort(),
  }));
  const advertised = endpointsOf(properties, 'advertised.listeners')
    .filter(({ name }) => !controllers.includes(name))
    .map((one) => ({
      ...one,
      port: one.port || (listeners.find(({ name }) => name === one.name)?.port ?? 0),
    }));
  setEndpoints(properties, 'listeners', listeners);
  setEndpoints(properties, 'advertised.listeners', advertised);
}
