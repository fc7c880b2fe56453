/** The default properties of a single node that is started without a complete properties file. */

import type { NodeId } from '../base/ids';
import { jaasSetting } from '../security/sasl/jaas';
import { listenerPrefix } from '../settings/listener-settings';
import { bracketIpv6, SECURITY_PROTOCOLS } from '../settings/listeners';
import type { Properties } from '../settings/settings';

export interface SingleNodeOptions {
  readonly nodeId: NodeId;
  /** A name or address; every interface if 0.0.0.0 or ::. */
  readonly host: string;
  /** 0 takes a free one. */
  readonly port: number;
  readonly controllerPort: number;
  /** Where clients are told to connect, if not to `host`. */
  readonly advertisedHost: string | undefined;
  /** Absolute. */
  readonly dataFolder: string;
}

/** Kafka's defaults, except for the settings that need more than one node. */
export function singleNodeProperties(node: SingleNodeOptions): Properties {
  const host = bracketIpv6(node.host);
  const advertised = node.advertisedHost;
  return new Map([
    ['process.roles', 'broker,controller'],
    ['node.id', String(node.nodeId)],
    ['listeners', `PLAINTEXT://${host}:${node.port},CONTROLLER://localhost:${node.controllerPort}`],
    ...(advertised === undefined
      ? []
      : ([
          ['advertised.listeners', `PLAINTEXT://${bracketIpv6(advertised)}:${node.port}`],
        ] as const)),
    ['controller.listener.names', 'CONTROLLER'],
    ['log.dirs', node.dataFolder],
    ['offsets.topic.replication.factor', '1'],
    ['transaction.state.log.replication.factor', '1'],
    ['transaction.state.log.min.isr', '1'],
    ['share.coordinator.state.topic.replication.factor', '1'],
    ['share.coordinator.state.topic.min.isr', '1'],
  ]);
}

/**
 * Lets users set `listeners` of a single node without thinking of other nodes: adds a listener for
 * controllers if there is none, and chooses the listener for brokers.
 */
export function withInternalListeners(properties: Properties): Properties {
  const { controller, hasController, clients, protocolOfListener } = listenersIn(properties);
  const result = new Map(properties);
  if (!hasController) {
    result.set('listeners', `${properties.get('listeners')},${controller}://localhost:0`);
  }
  const protocols = properties.get('listener.security.protocol.map');
  const isLeftOut = !hasController || protocols !== undefined;
  if (isLeftOut && protocolOfListener(controller) === undefined) {
    // A controller can create users and delete topics, so it must not be a way around security.
    const isOpen = clients.some((name) => protocolOfListener(name) === 'PLAINTEXT');
    const others = protocols ?? SECURITY_PROTOCOLS.map((name) => `${name}:${name}`);
    const protocol = isOpen ? 'PLAINTEXT' : 'SASL_PLAINTEXT';
    result.set('listener.security.protocol.map', `${others},${controller}:${protocol}`);
    if (!isOpen) {
      result.set(`${listenerPrefix(controller)}sasl.enabled.mechanisms`, 'PLAIN');
      result.set(jaasSetting(controller, 'PLAIN'), WITHOUT_USERS);
    }
  }
  const isChosen =
    properties.has('inter.broker.listener.name') ||
    properties.has('security.inter.broker.protocol');
  const [first] = clients;
  if (!isChosen && first !== undefined && !clients.includes('PLAINTEXT')) {
    result.set('inter.broker.listener.name', first);
  }
  return result;
}

const WITHOUT_USERS = 'org.apache.kafka.common.security.plain.PlainLoginModule required;';

/** The listeners in properties that are not complete yet. `readListeners` validates them later. */
export function listenersIn(properties: Properties) {
  const partsOf = (setting: string) =>
    (properties.get(setting) ?? '')
      .split(',')
      .map((text) => text.split(':').map((part) => part.trim().toUpperCase()));
  const names = partsOf('listeners').map(([name = '']) => name);
  const controller = properties.get('controller.listener.names') ?? '';
  const addresses = `${properties.get('advertised.listeners')},${properties.get('listeners')}`;
  return {
    controller,
    hasController: names.includes(controller),
    clients: names.filter((name) => name !== controller),
    /** The advertised ones come first. An empty host means all network interfaces. */
    hosts: Array.from(addresses.matchAll(/:\/\/\[?([^,\]]*)\]?:\d+/g), ([, host = '']) => host),
    protocolOfListener: (listener: string): string | undefined =>
      partsOf('listener.security.protocol.map').find(([name]) => name === listener)?.[1] ??
      SECURITY_PROTOCOLS.find((protocol) => protocol === listener),
  };
}
