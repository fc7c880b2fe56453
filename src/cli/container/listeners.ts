/** Translates the listener settings of the various images to those of Kafka 4. */

import { hostname } from 'node:os';
import { DEFAULT_PORT } from '../../base/addresses';
import {
  hasTlsListener,
  interBrokerName,
  type NodePlan,
  named,
  planOf,
  protocolOf,
  withoutSettings,
  withProtocol,
} from '../../broker/plan/node-plan';
import { localHost } from '../../platform/network/local-host';
import { listenerPrefix } from '../../settings/listener-settings';
import type { Endpoint } from '../../settings/listeners';
import { isKnownSetting, type Properties } from '../../settings/settings';
import { parsePort } from '../shared/values';
import { takeSetting } from './container';

/** As in Kafka's `listeners`, an empty host binds all network interfaces. */
export const ALL_INTERFACES = '';

/** The ports of confluentinc/confluent-local, whatever it advertises. */
const CONFLUENT_LOCAL_PORTS = new Map([
  ['PLAINTEXT', 29092],
  ['PLAINTEXT_HOST', 9092],
]);

/** Matches a SCRAM mechanism in a setting's name that has dots or underscores instead of dashes. */
const MISSPELLED_SCRAM = /\.scram[._]sha[._](256|512)\./;

interface ListenerOptions {
  /**
   * True for apache/kafka and cp-kafka: without `listeners`, they listen on the advertised ports.
   * The other images listen on 9092.
   */
  readonly usesAdvertisedPorts: boolean;
}

/** Before Kafka 3 and KRaft, four settings could describe a single PLAINTEXT listener. */
interface LegacyListener {
  readonly host?: string | undefined;
  readonly advertisedHost?: string | undefined;
  readonly port?: number | undefined;
  readonly advertisedPort?: number | undefined;
}

/**
 * Parses the settings into a plan, and adds the listeners that the original image would derive.
 * Throws an ExitError or OperatorError if a port or an address is malformed.
 */
export function translateListeners(userProperties: Properties, options: ListenerOptions): NodePlan {
  const properties = new Map(userProperties);
  const legacy = properties.has('process.roles') ? {} : takeLegacyListener(properties);
  const userPlan = planOf(properties);

  let { listeners, advertised } = userPlan;
  if (listeners.length === 0) listeners = deriveListeners(userPlan, legacy, options);
  if (advertised.length === 0) advertised = deriveAdvertisedListeners(listeners, legacy);

  // For the images, an empty list of listeners is the same as none.
  let plan = withoutSettings(userPlan, ['listeners', 'advertised.listeners']);
  if (isForConfluentLocal(userPlan)) {
    plan = withProtocol(plan, 'PLAINTEXT_HOST', 'PLAINTEXT');
    plan = withProtocol(plan, 'CONTROLLER', 'PLAINTEXT');
  }
  return { ...dropRedundantProtocol(plan), listeners, advertised };
}

function takeLegacyListener(properties: Map<string, string>): LegacyListener {
  const takeText = (name: string): string | undefined => takeSetting(properties, name)?.trim();
  const takePort = (name: string): number | undefined => {
    const text = takeText(name);
    return text === undefined ? undefined : parsePort(name, text);
  };
  return {
    host: takeText('host.name'),
    advertisedHost: takeText('advertised.host.name'),
    port: takePort('port'),
    advertisedPort: takePort('advertised.port'),
  };
}

/** confluent-local defines the protocol of PLAINTEXT_HOST itself, so its users do not. */
function isForConfluentLocal({ protocols, listeners, advertised }: NodePlan): boolean {
  return (
    protocols.length === 0 && named([...listeners, ...advertised], 'PLAINTEXT_HOST') !== undefined
  );
}

function deriveListeners(
  plan: NodePlan,
  legacy: LegacyListener,
  { usesAdvertisedPorts }: ListenerOptions,
): Endpoint[] {
  const { host, port, advertisedHost, advertisedPort } = legacy;
  const plaintextListener = {
    name: 'PLAINTEXT',
    host: host ?? ALL_INTERFACES,
    port: port ?? DEFAULT_PORT,
  };
  if (plan.advertised.length === 0) {
    // A port of 0 alone does not describe a listener, so the node gets its default one.
    const hasLegacySettings = Boolean(host ?? port ?? advertisedHost ?? advertisedPort);
    return hasLegacySettings ? [plaintextListener] : [];
  }

  const isOnlyPlaintext = plan.advertised.every(({ name }) => name === 'PLAINTEXT');
  if (isOnlyPlaintext && !usesAdvertisedPorts) return [plaintextListener];

  const fixedPorts = isForConfluentLocal(plan) ? CONFLUENT_LOCAL_PORTS : undefined;
  return plan.advertised.map((endpoint) => ({
    name: endpoint.name,
    host: ALL_INTERFACES,
    port: fixedPorts?.get(endpoint.name) ?? endpoint.port,
  }));
}

function deriveAdvertisedListeners(
  listeners: readonly Endpoint[],
  { host, advertisedHost, advertisedPort }: LegacyListener,
): Endpoint[] {
  const listener = named(listeners, 'PLAINTEXT');
  const hasAdvertisedAddress = Boolean(advertisedHost ?? advertisedPort);
  if (listener === undefined || !hasAdvertisedAddress) return [];
  // The node fills in an empty advertised host at startup.
  return [
    { ...listener, host: advertisedHost ?? host ?? '', port: advertisedPort ?? listener.port },
  ];
}

/**
 * Removes `security.inter.broker.protocol` if `inter.broker.listener.name` implies the same
 * protocol. Kafka rejects the pair, but files for bitnami/kafka have it, because that image removes
 * the protocol too.
 */
function dropRedundantProtocol(plan: NodePlan): NodePlan {
  if (!plan.settings.has('inter.broker.listener.name')) return plan;
  const protocol = plan.settings.get('security.inter.broker.protocol')?.trim();
  const isRedundant = protocolOf(plan, interBrokerName(plan)) === protocol;
  return isRedundant ? withoutSettings(plan, ['security.inter.broker.protocol']) : plan;
}

/**
 * Returns the name of the `listener.name.*` setting that the user means. In a variable, people
 * write `SASL_SSL` or `SCRAM_SHA_256` with single underscores, which turn into dots.
 */
export function correctListenerSetting(name: string, listenerNames: readonly string[]): string {
  if (!name.startsWith('listener.name.')) return name;
  const setting = name.replace(MISSPELLED_SCRAM, '.scram-sha-$1.');

  // The mechanism PLAIN of the listener SASL is not the listener SASL_PLAIN.
  const isForPlainMechanism = listenerNames.some((listener) =>
    setting.startsWith(`${listenerPrefix(listener)}plain.sasl.`),
  );
  if (isForPlainMechanism) return setting;

  for (const listener of listenerNames) {
    const prefix = listenerPrefix(listener);
    const dottedPrefix = listenerPrefix(listener.replace(/[_-]/g, '.'));
    if (dottedPrefix === prefix || !setting.startsWith(dottedPrefix)) continue;
    const candidate = setting.replace(dottedPrefix, prefix);
    if (isKnownSetting(candidate)) return candidate;
  }
  return setting;
}

/** Whether any listener of the node binds this port. */
export function listensOnPort({ listeners }: NodePlan, port: number): boolean {
  return listeners.some((listener) => listener.port === port);
}

/**
 * Returns the host for a listener that advertises none. With TLS that is the container's name,
 * because certificates do not contain the IP addresses that Docker chooses.
 */
export function getDefaultAdvertisedHost(plan: NodePlan): string {
  return hasTlsListener(plan) ? hostname() : localHost();
}
