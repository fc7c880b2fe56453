/**
 * Configures what a container serves over HTTP: health checks and metrics by default, and the
 * console and schema registries on request.
 */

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
import type { Variables } from './container';
import { ALL_INTERFACES, listensOnPort } from './listeners';
import { formatLogLine } from './log-lines';

const DEFAULT_HTTP_PORT = 8080;
const HTTP_DEFAULTS: Properties = new Map([
  [HTTP_PORT, String(DEFAULT_HTTP_PORT)],
  ['ottla.http.host', ALL_INTERFACES],
  [CONSOLE_ENABLE, 'false'],
]);

/**
 * Translates shorthand variables such as `OTTLA_CONSOLE` to the settings that they stand for.
 * Throws an ExitError if `OTTLA_REGISTRY` or `OTTLA_CONSOLE` has an invalid value.
 */
export function translateHttpVariables(variables: Variables): Properties {
  const { OTTLA_HTTP_PORT: port, OTTLA_HTTP_ALLOWED_HOSTS: allowedHosts } = variables;
  const properties = new Map<string, string>();
  // Kubernetes sets the variable to a URL if there is a service `ottla-http`.
  if (port && !port.includes('://')) properties.set(HTTP_PORT, port);
  if (allowedHosts) properties.set('ottla.http.allowed.hosts', allowedHosts);

  const registryPort = readRegistryPort(variables);
  if (registryPort !== undefined) properties.set(REGISTRY_PORT, registryPort);

  const consoleMode = readConsoleMode(variables);
  if (consoleMode !== undefined) properties.set(CONSOLE_ENABLE, String(consoleMode !== 'false'));
  if (consoleMode === 'read-only') properties.set('ottla.console.read.only', 'true');
  return properties;
}

function readRegistryPort(variables: Variables): string | undefined {
  const value = variables.OTTLA_REGISTRY?.trim().toLowerCase();
  if (!value || value === 'false') return undefined;
  if (value === 'true') return String(DEFAULT_REGISTRY_PORT);
  if (/^\d+$/.test(value)) return value;
  throw new ExitError(USAGE, 'ottla: OTTLA_REGISTRY must be true, false or a port.');
}

function readConsoleMode(variables: Variables): 'true' | 'false' | 'read-only' | undefined {
  const mode = variables.OTTLA_CONSOLE?.trim().toLowerCase();
  if (!mode) return undefined;
  if (mode === 'true' || mode === 'false' || mode === 'read-only') return mode;
  throw new ExitError(USAGE, 'ottla: OTTLA_CONSOLE must be true, false or read-only.');
}

/**
 * Returns the defaults that open the HTTP port. There are none if the user has disabled it, or if
 * it would collide with a Kafka listener on the default port.
 */
export function getHttpDefaults(plan: NodePlan): Properties {
  return shouldOpenHttpPort(plan) ? HTTP_DEFAULTS : new Map();
}

function shouldOpenHttpPort(plan: NodePlan): boolean {
  const properties = toSettings(plan);
  const isPortTaken = !properties.has(HTTP_PORT) && listensOnPort(plan, DEFAULT_HTTP_PORT);
  return !disablesHttpPort(properties) && !isPortTaken;
}

/**
 * Opens the HTTP port. Rejects if a port that the user chose is in use. For the default port that
 * only causes a warning, because containers can share their ports with the host or each other.
 */
export async function openHttpPortIfEnabled(
  host: NodeHost,
  plan: NodePlan,
  platform: Platform,
): Promise<void> {
  if (!shouldOpenHttpPort(plan)) return;

  const userProperties = toSettings(plan);
  const opening = host.openHttpPort({ platform, properties: merge(HTTP_DEFAULTS, userProperties) });
  if (userProperties.has(HTTP_PORT)) await opening;
  else await warnIfUnavailable(opening, platform.log);
}

/** Returns the settings that make a node serve a schema registry at this address. */
export function toRegistrySettings({ host, port }: Address): Properties {
  return new Map([
    [REGISTRY_HOST, host],
    [REGISTRY_PORT, String(port)],
  ]);
}

/**
 * Returns the settings of one schema registry for each address. Without addresses, the node's own
 * `properties` decide whether it serves one.
 */
export function planRegistries(
  properties: Properties,
  addresses: readonly Address[],
): Properties[] {
  if (addresses.length === 0) return [new Map([[REGISTRY_HOST, ALL_INTERFACES], ...properties])];
  return addresses.map((address) => new Map([...properties, ...toRegistrySettings(address)]));
}

/** Returns the log lines that tell the user the URLs of the open ports. */
export function formatHttpLines({ registries, httpPort }: NodeHost): string[] {
  const lines = registries.map(({ url }) => `The schema registry is at ${url}`);
  if (httpPort !== undefined) {
    const { url, consoleUrl, isTokenGiven } = httpPort;
    lines.push(`Serving /metrics, /livez and /readyz on ${url}`);
    if (consoleUrl !== undefined) {
      // Logs are often collected, so they get the token only if the user cannot know it otherwise.
      const link = isTokenGiven ? `${url}/#token= followed by your token` : consoleUrl;
      lines.push(`The console is at ${link}`);
    }
  }
  return lines.map((line) => formatLogLine('info', line));
}
