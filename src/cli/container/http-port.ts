/** The HTTP port of a container: health and metrics, and optionally the console. */

import { type NodePlan, toSettings } from '../../broker/plan/node-plan';
import type { Platform } from '../../platform/platform';
import {
  CONSOLE_ENABLE,
  DEFAULT_REGISTRY_PORT,
  disablesHttpPort,
  HTTP_PORT,
  REGISTRY_HOST,
  REGISTRY_PORT,
} from '../../settings/http-port';
import type { Address } from '../../settings/listeners';
import { merge } from '../../settings/merge';
import type { Properties } from '../../settings/settings';
import type { NodeHost } from '../../tools/endpoints/node-host';
import { warnIfUnavailable } from '../shared/http-port';
import { ExitError, USAGE } from '../shared/output';
import { logLine } from './log-lines';

const DEFAULT_PORT = 8080;
const DEFAULTS: Properties = new Map([
  [HTTP_PORT, String(DEFAULT_PORT)],
  ['ottla.http.host', ''],
  [CONSOLE_ENABLE, 'false'],
]);

/** The settings that the short variables stand for. Throws ExitError. */
export function httpVariables(variables: NodeJS.ProcessEnv): Properties {
  const { OTTLA_HTTP_PORT: port, OTTLA_HTTP_ALLOWED_HOSTS: hosts } = variables;
  const registry = variables.OTTLA_REGISTRY?.trim().toLowerCase() || 'false';
  const mode = variables.OTTLA_CONSOLE?.trim().toLowerCase();
  const properties = new Map<string, string>();
  // Kubernetes sets it to a URL if there is a service `ottla-http`.
  if (port && !port.includes('://')) properties.set(HTTP_PORT, port);
  if (hosts) properties.set('ottla.http.allowed.hosts', hosts);
  if (!/^(true|false|\d+)$/.test(registry)) {
    throw new ExitError(USAGE, 'ottla: OTTLA_REGISTRY must be true, false or a port.');
  }
  if (registry !== 'false') {
    properties.set(REGISTRY_PORT, registry === 'true' ? String(DEFAULT_REGISTRY_PORT) : registry);
  }
  if (!mode) return properties;
  if (!['true', 'false', 'read-only'].includes(mode)) {
    throw new ExitError(USAGE, 'ottla: OTTLA_CONSOLE must be true, false or read-only.');
  }
  properties.set(CONSOLE_ENABLE, String(mode !== 'false'));
  if (mode === 'read-only') properties.set('ottla.console.read.only', 'true');
  return properties;
}

/** The settings that open the port. Empty if the port is disabled, or a listener uses it. */
export function httpDefaults(plan: NodePlan): Properties {
  const given = toSettings(plan);
  const isTaken = !given.has(HTTP_PORT) && plan.listeners.some(({ port }) => port === DEFAULT_PORT);
  return disablesHttpPort(given) || isTaken ? new Map() : DEFAULTS;
}

/** Only logs a warning if the default port is in use. */
export async function openContainerPort(host: NodeHost, plan: NodePlan, platform: Platform) {
  const [given, defaults] = [toSettings(plan), httpDefaults(plan)];
  if (defaults.size === 0) return;
  const opening = host.openHttpPort({ platform, properties: merge(defaults, given) });
  // Containers can share their ports with the host or with each other.
  await (given.has(HTTP_PORT) ? opening : warnIfUnavailable(opening, platform.log));
}

export const registrySettings = ({ host, port }: Address): (readonly [string, string])[] => [
  [REGISTRY_HOST, host],
  [REGISTRY_PORT, String(port)],
];

/** The settings of one registry per address. Without any, `properties` decide if there is one. */
export const registryProperties = (properties: Properties, addresses: readonly Address[]) =>
  addresses.length === 0
    ? [new Map([[REGISTRY_HOST, ''], ...properties])]
    : addresses.map((address) => new Map([...properties, ...registrySettings(address)]));

/** Logs are often collected, so they get the token only if it cannot be known otherwise. */
export function httpLogLines({ registries, httpPort }: NodeHost): string[] {
  const lines = registries.map(({ url }) => `The schema registry is at ${url}`);
  if (httpPort !== undefined) {
    const { url, consoleUrl, isTokenGiven } = httpPort;
    const link = isTokenGiven ? `${url}/#token= followed by your token` : consoleUrl;
    lines.push(`Serving /metrics, /livez and /readyz on ${url}`);
    if (consoleUrl !== undefined) lines.push(`The console is at ${link}`);
  }
  return lines.map((line) => logLine('info', line));
}
