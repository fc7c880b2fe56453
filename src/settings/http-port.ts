/** The settings of a node's HTTP ports, which are needed before their modules are loaded. */
import type { Properties } from './settings';

export const HTTP_PORT = 'ottla.http.port';
export const CONSOLE_ENABLE = 'ottla.console.enable';
export const REGISTRY_PORT = 'ottla.registry.port';
export const REGISTRY_HOST = 'ottla.registry.host';
export const REGISTRY_URL = 'ottla.registry.url';
export const REGISTRY_COMPATIBILITY = 'ottla.registry.compatibility.level';
export const REGISTRY_MAX_BYTES = 'ottla.registry.max.bytes';
export const DEFAULT_REGISTRY_BYTES = 64 * 1024 * 1024;
/** Where Confluent's and Redpanda's registries listen. */
export const DEFAULT_REGISTRY_PORT = 8081;
/** The value of `ottla.http.port` that keeps the port closed. */
export const NO_HTTP_PORT = '-1';

export const disablesHttpPort = (properties: Properties): boolean =>
  properties.get(HTTP_PORT)?.trim() === NO_HTTP_PORT;

export const enablesHttpPort = (properties: Properties): boolean =>
  properties.has(HTTP_PORT)
    ? !disablesHttpPort(properties)
    : properties.get(CONSOLE_ENABLE)?.trim().toLowerCase() === 'true';

/**
 * For nodes on one machine: moves each port of the node to the next one that is not in `taken`, and
 * adds it to `taken`.
 */
export function withOwnHttpPort(properties: Properties, taken: Set<number>): Properties {
  const own = new Map(properties);
  for (const name of [HTTP_PORT, REGISTRY_PORT]) {
    let port = Number(properties.get(name));
    if (!(port > 0)) continue;
    while (taken.has(port)) port++;
    taken.add(port);
    own.set(name, String(port));
  }
  return own;
}
