/** Reads and writes the lists in properties that are not complete enough for `Settings` yet. */
import { itemsOf } from '../base/items-of';
import { type Endpoint, hostAndPort, parseEndpoint } from '../settings/listeners';
import type { Properties } from '../settings/settings';

type ListenerSetting = 'listeners' | 'advertised.listeners';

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
