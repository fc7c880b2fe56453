/** What must be known of the HTTP port before its module is loaded. */
import type { Properties } from './settings';

export const HTTP_PORT = 'ottla.http.port';
export const CONSOLE_ENABLE = 'ottla.console.enable';
/** The value of `ottla.http.port` that keeps the port closed. */
export const NO_HTTP_PORT = '-1';

export const refusesHttpPort = (properties: Properties): boolean =>
  properties.get(HTTP_PORT)?.trim() === NO_HTTP_PORT;

export const asksForHttpPort = (properties: Properties): boolean =>
  properties.has(HTTP_PORT)
    ? !refusesHttpPort(properties)
    : properties.get(CONSOLE_ENABLE)?.trim().toLowerCase() === 'true';

/** For nodes on one machine: if `taken` has the node's port, it gets the next one. Adds that. */
export function withOwnHttpPort(properties: Properties, taken: Set<number>): Properties {
  let port = Number(properties.get(HTTP_PORT));
  if (!(port > 0)) return properties;
  while (taken.has(port)) port++;
  taken.add(port);
  return new Map([...properties, [HTTP_PORT, String(port)]]);
}
