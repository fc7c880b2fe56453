/** Translates the listener settings of the various images to those of Kafka 4. */

import {
  interBrokerName,
  type NodePlan,
  named,
  planOf,
  protocolOf,
  withoutSettings,
  withProtocol,
} from '../../broker/plan/node-plan';
import { isKnownSetting, type Properties } from '../../settings/settings';
import { parseInteger } from '../shared/values';
import { take } from './container';

/** The ports of confluentinc/confluent-local, whatever it advertises. */
const CONFLUENT_LOCAL = new Map([
  ['PLAINTEXT', 29092],
  ['PLAINTEXT_HOST', 9092],
]);

/**
 * `usesAdvertisedPorts` is true for apache/kafka and cp-kafka: without `listeners`, they listen on
 * the advertised ports. The other images listen on 9092. Throws ExitError or OperatorError.
 */
export function translateListeners(given: Properties, usesAdvertisedPorts: boolean): NodePlan {
  const properties = new Map(given);
  // Before Kafka 3 and KRaft, these four settings could describe a single listener.
  const textIn = (name: string): string | undefined =>
    properties.has('process.roles') ? undefined : take(properties, name)?.trim();
  const portIn = (name: string): number | undefined => {
    const text = textIn(name);
    return text === undefined ? undefined : parseInteger(name, text, 65_535);
  };
  const [host, advertisedHost] = [textIn('host.name'), textIn('advertised.host.name')];
  const [port, advertisedPort] = [portIn('port'), portIn('advertised.port')];
  const single = { name: 'PLAINTEXT', host: host ?? '', port: port ?? 9092 };

  // For the images, an empty list of listeners is the same as none.
  const written = planOf(properties);
  let plan = withoutSettings(written, ['listeners', 'advertised.listeners']);
  const [listeners, advertised] = [[...written.listeners], [...written.advertised]];
  const isConfluentLocal =
    plan.protocols.length === 0 &&
    named([...listeners, ...advertised], 'PLAINTEXT_HOST') !== undefined;
  if (isConfluentLocal) {
    plan = withProtocol(
      withProtocol(plan, 'PLAINTEXT_HOST', 'PLAINTEXT'),
      'CONTROLLER',
      'PLAINTEXT',
    );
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
  const plain = named(listeners, 'PLAINTEXT');
  if (advertised.length === 0 && plain !== undefined && (advertisedHost ?? advertisedPort)) {
    advertised.push({
      ...plain,
      host: advertisedHost ?? host ?? '',
      port: advertisedPort ?? plain.port,
    });
  }
  // Kafka rejects both settings together, but bitnami/kafka removes the second.
  const protocol = properties.get('security.inter.broker.protocol')?.trim();
  if (
    properties.has('inter.broker.listener.name') &&
    protocolOf(plan, interBrokerName(plan)) === protocol
  ) {
    plan = withoutSettings(plan, ['security.inter.broker.protocol']);
  }
  return { ...plan, listeners, advertised };
}

/**
 * In a variable, people write `SASL_SSL` or `SCRAM_SHA_256` with single underscores, which become
 * dots. Returns the name of the setting that they mean.
 */
export function intendedSetting(name: string, listeners: readonly string[]): string {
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
