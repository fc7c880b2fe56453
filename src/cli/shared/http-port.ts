/** The HTTP port of `ottla start` and `ottla cluster`: when it opens, and what they print of it. */
import { OperatorError } from '../../base/operator-error';
import type { Logger } from '../../platform/platform';
import { REGISTRY_PORT } from '../../settings/http-port';
import type { HttpPort, HttpPortOptions } from '../../tools/endpoints/port';
import type * as Registry from '../../tools/endpoints/registry';

export interface HttpUrls {
  readonly httpUrl?: string | undefined;
  readonly consoleUrl?: string | undefined;
  readonly registryUrl?: string | undefined;
}

/** A person reads the output, so the port opens without being asked for. */
export const isForPerson = ({ json }: { readonly json?: boolean }): boolean =>
  json !== true && process.stdout.isTTY === true;

export function openHttpPort(options: HttpPortOptions): Promise<HttpPort> {
  const loaded: typeof import('../../tools/endpoints/port') = require('../../tools/endpoints/port');
  return loaded.openHttpPort(options);
}

/** Undefined if the settings ask for no schema registry. Rejects with an OperatorError. */
export async function openRegistryPort(options: HttpPortOptions) {
  if (!options.properties.has(REGISTRY_PORT)) return undefined;
  const loaded: typeof Registry = require('../../tools/endpoints/registry');
  return loaded.openRegistryPort(options);
}

/** A port that nobody has asked for must not stop the broker if it is in use. */
export const warnIfClosed = <Port>(opening: Promise<Port>, log: Logger) =>
  opening.catch((error: unknown) => {
    if (!(error instanceof OperatorError) || error.cause === undefined) throw error;
    log.warn('there is no HTTP port', { reason: error.message });
    return undefined;
  });

export const consoleLine = (url: string | undefined): string =>
  `  Console  ${url ?? 'off; a broker with logins or ACLs needs --console'}`;

/** For the line of one node. */
export const metricsNote = (httpUrl: string | undefined): string =>
  httpUrl === undefined ? '' : `, ${httpUrl}/metrics`;

export const registryLines = (url: string | undefined): string[] =>
  url === undefined ? [] : [`  Registry ${url}`];

/** For a single node. None without a port. */
export const httpLines = ({ httpUrl, consoleUrl, registryUrl }: HttpUrls): string[] => [
  ...registryLines(registryUrl),
  ...(httpUrl === undefined ? [] : [consoleLine(consoleUrl), `  Metrics  ${httpUrl}/metrics`]),
];
