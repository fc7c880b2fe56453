/** The HTTP port of a container: health and metrics for everybody, and the console if asked for. */

import type { KafkaNode } from '../broker/node';
import { openHttpPort, warnIfClosed } from '../command/http-port';
import { ExitError, USAGE } from '../command/output';
import type { HttpPort } from '../http-port/port';
import { type NodePlan, toSettings } from '../plan/node-plan';
import type { Platform } from '../platform/platform';
import { CONSOLE_ENABLE, HTTP_PORT, refusesHttpPort } from '../settings/http-port';
import { merge } from '../settings/merge';
import type { Properties } from '../settings/settings';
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
  const mode = variables.OTTLA_CONSOLE?.trim().toLowerCase();
  const properties = new Map<string, string>();
  // Kubernetes sets it to a URL if there is a service `ottla-http`.
  if (port && !port.includes('://')) properties.set(HTTP_PORT, port);
  if (hosts) properties.set('ottla.http.allowed.hosts', hosts);
  if (!mode) return properties;
  if (!['true', 'false', 'read-only'].includes(mode)) {
    throw new ExitError(USAGE, 'ottla: OTTLA_CONSOLE must be true, false or read-only.');
  }
  properties.set(CONSOLE_ENABLE, String(mode !== 'false'));
  if (mode === 'read-only') properties.set('ottla.console.read.only', 'true');
  return properties;
}

/** Undefined if the port is off, or if it is the default one and cannot be opened. */
export async function openContainerPort(
  plan: NodePlan,
  platform: Platform,
  node: () => KafkaNode | undefined,
): Promise<HttpPort | undefined> {
  const given = toSettings(plan);
  if (refusesHttpPort(given)) return undefined;
  const options = { platform, properties: merge(DEFAULTS, given), node };
  if (given.has(HTTP_PORT)) return openHttpPort(options);
  if (plan.listeners.some(({ port }) => port === DEFAULT_PORT)) return undefined;
  // Containers can share their ports with the host or with each other.
  return warnIfClosed(openHttpPort(options), platform.log);
}

/** Logs are often collected, so they get the token only if it cannot be known otherwise. */
export function httpLogLines(port: HttpPort | undefined): string[] {
  if (port === undefined) return [];
  const { url, consoleUrl, isTokenGiven } = port;
  const link = isTokenGiven ? `${url}/#token= followed by your token` : consoleUrl;
  return [
    `Serving /metrics, /livez and /readyz on ${url}`,
    ...(consoleUrl === undefined ? [] : [`The console is at ${link}`]),
  ].map((line) => logLine('info', line));
}
