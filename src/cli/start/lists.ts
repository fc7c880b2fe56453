/** Reads and writes the lists in properties that are not complete enough for `Settings` yet. */
import { type Endpoint, hostAndPort, parseEndpoint } from '../../settings/listeners';
import type { Properties } from '../../settings/settings';

type ListenerSetting = 'listeners' | 'advertised.listeners';

/** The items of a list with commas, without empty ones. */
export const itemsOf = (text = ''): string[] =>
  text
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '');

/** Throws OperatorError. */
export const endpointsOf = (properties: Properties, setting: ListenerSetting): Endpoint[] =>
  itemsOf(properties.get(setting)).map((text) => parseEndpoint(setting, text));

export function setEndpoints(
  properties: Map<string, string>,
  setting: ListenerSetting,
  endpoints: readonly Endpoint[],
): void {
  const texts = endpoints.map((endpoint) => `${endpoint.name}://${hostAndPort(endpoint)}`);
  if (texts.length === 0) properties.delete(setting);
  else properties.set(setting, texts.join(','));
}

/** Whether the node has only one of the two roles, or there are several controllers. */
export const hasOtherNodes = (properties: Properties): boolean =>
  itemsOf(properties.get('process.roles')).length === 1 ||
  itemsOf(properties.get('controller.quorum.voters')).length > 1 ||
  itemsOf(properties.get('controller.quorum.bootstrap.servers')).length > 1;

/** Settings that say the same thing in different ways. A source overrides both with either. */
const ALTERNATIVES = [
  ['node.id', 'broker.id'],
  ['log.dirs', 'log.dir'],
  ['inter.broker.listener.name', 'security.inter.broker.protocol'],
];

/** Later sources win. */
export function merge(...sources: readonly Properties[]): Properties {
  const merged = new Map<string, string>();
  for (const source of sources) {
    const overridden = ALTERNATIVES.filter((names) => names.some((name) => source.has(name)));
    for (const name of overridden.flat()) merged.delete(name);
    for (const [name, value] of source) merged.set(name, value);
  }
  return merged;
}
