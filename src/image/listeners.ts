/** Brings the many ways in which the images describe listeners into the form of Kafka 4. */

import { itemsOf } from '../base/items-of';
import { wholeNumber } from '../command/values';
import { endpointsOf, setEndpoints } from '../plan/lists';
import { type Endpoint, SECURITY_PROTOCOLS } from '../settings/listeners';
import { isKnownSetting, type Properties } from '../settings/settings';
import { take } from './container';

const PROTOCOLS = 'listener.security.protocol.map';
/** The ports of confluentinc/confluent-local, whatever it advertises. */
const CONFLUENT_LOCAL = new Map([
  ['PLAINTEXT', 29092],
  ['PLAINTEXT_HOST', 9092],
]);

/**
 * `usesAdvertisedPorts` is true for apache/kafka and cp-kafka: without `listeners`, they listen on
 * the advertised ports. The other images listen on 9092. Throws ExitError or OperatorError.
 */
export function translateListeners(
  properties: Map<string, string>,
  usesAdvertisedPorts: boolean,
): void {
  const [listeners, advertised] = (['listeners', 'advertised.listeners'] as const).map((name) => {
    // Kafka accepts an IPv6 address without brackets.
    const text = (properties.get(name) ?? '').replace(
      /\/\/([\da-f]*:[\da-f:]*):(?=\d)/gi,
      '//[$1]:',
    );
    return endpointsOf(new Map([[name, text]]), name);
  }) as [Endpoint[], Endpoint[]];

  // Before Kafka 3 and KRaft, these four settings could describe a single listener.
  const textIn = (name: string): string | undefined =>
    properties.has('process.roles') ? undefined : take(properties, name)?.trim();
  const portIn = (name: string): number | undefined => {
    const text = textIn(name);
    return text === undefined ? undefined : wholeNumber(name, text, 65_535);
  };
  const [host, advertisedHost] = [textIn('host.name'), textIn('advertised.host.name')];
  const [port, advertisedPort] = [portIn('port'), portIn('advertised.port')];
  const single = { name: 'PLAINTEXT', host: host ?? '', port: port ?? 9092 };

  const hasHostListener = [...listeners, ...advertised].some(
    ({ name }) => name === 'PLAINTEXT_HOST',
  );
  const isConfluentLocal = hasHostListener && !properties.has(PROTOCOLS);
  if (isConfluentLocal) {
    const usual = SECURITY_PROTOCOLS.map((name) => `${name}:${name}`);
    properties.set(PROTOCOLS, `${usual},PLAINTEXT_HOST:PLAINTEXT,CONTROLLER:PLAINTEXT`);
  }
  if (listeners.length === 0) {
    const derived = advertised.map(({ name, port }) => ({
      name,
      host: '',
      port: (isConfluentLocal ? CONFLUENT_LOCAL.get(name) : undefined) ?? port,
    }));
    const needsOthers = advertised.some(({ name }) => name !== 'PLAINTEXT');
    if (advertised.length > 0 && (usesAdvertisedPorts || needsOthers)) listeners.push(...derived);
    else if (advertised.length > 0 || (host ?? port ?? advertisedHost ?? advertisedPort)) {
      listeners.push(single);
    }
  }
  const plain = listeners.find(({ name }) => name === 'PLAINTEXT');
  if (advertised.length === 0 && plain !== undefined && (advertisedHost ?? advertisedPort)) {
    advertised.push({
      ...plain,
      host: advertisedHost ?? host ?? '',
      port: advertisedPort ?? plain.port,
    });
  }
  setEndpoints(properties, 'listeners', listeners);
  setEndpoints(properties, 'advertised.listeners', advertised);

  const controllers = properties.get('controller.listener.names');
  if (controllers !== undefined) {
    properties.set('controller.listener.names', itemsOf(controllers).join().toUpperCase());
  }
  // Kafka refuses both settings together, but bitnami/kafka removes the second.
  const interBroker = properties.get('inter.broker.listener.name')?.trim().toUpperCase();
  const protocol = properties.get('security.inter.broker.protocol')?.trim();
  if (interBroker !== undefined && protocolOf(properties, interBroker) === protocol) {
    properties.delete('security.inter.broker.protocol');
  }
}

/** The security protocol of a listener. Its name, if the map does not contain it. */
export function protocolOf(properties: Properties, listener: string): string {
  const pairs = itemsOf(properties.get(PROTOCOLS)).map((pair) =>
    pair.toUpperCase().split(/\s*:\s*/),
  );
  return pairs.find(([name]) => name === listener)?.[1] ?? listener;
}

/** The listeners of this node, and those of the controllers to which it connects. */
export const listenerNames = (properties: Properties): string[] => [
  ...endpointsOf(properties, 'listeners').map(({ name }) => name),
  ...itemsOf(properties.get('controller.listener.names')),
];

export const hasTlsListener = (properties: Properties): boolean =>
  listenerNames(properties).some((name) => protocolOf(properties, name).includes('SSL'));

/**
 * In a variable, people write `SASL_SSL` or `SCRAM_SHA_256` with single underscores, which become
 * dots. Returns the name of the setting that they mean.
 */
export function meantSetting(name: string, listeners: readonly string[]): string {
  const prefixOf = (listener: string): string => `listener.name.${listener.toLowerCase()}.`;
  if (!name.startsWith('listener.name.')) return name;
  const written = name.replace(/\.scram[._]sha[._](256|512)\./, '.scram-sha-$1.');
  // The mechanism PLAIN of the listener SASL is not the listener SASL_PLAIN.
  const isOfPlain = listeners.some((one) => written.startsWith(`${prefixOf(one)}plain.sasl.`));
  if (isOfPlain) return written;
  const candidates = listeners
    .map((one) => [prefixOf(one.replace(/[_-]/g, '.')), prefixOf(one)] as const)
    .filter(([dotted, real]) => dotted !== real && written.startsWith(dotted))
    .map(([dotted, real]) => written.replace(dotted, real));
  return candidates.find(isKnownSetting) ?? written;
}
