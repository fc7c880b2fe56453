/** The HTTP port of `ottla start` and `ottla cluster`: when it opens, and what they print of it. */
import { OperatorError } from '../../base/operator-error';
import type { Logger } from '../../platform/platform';

export interface HttpUrls {
  readonly httpUrl?: string | undefined;
  readonly consoleUrl?: string | undefined;
  readonly registryUrl?: string | undefined;
}

/** In an interactive terminal, the HTTP port opens by default. */
export const isInteractive = ({ json }: { readonly json?: boolean }): boolean =>
  json !== true && process.stdout.isTTY === true;

/** A port that opens only by default must not stop the broker if it is in use. */
export const warnIfUnavailable = <Port>(opening: Promise<Port>, log: Logger) =>
  opening.catch((error: unknown) => {
    if (!(error instanceof OperatorError) || error.cause === undefined) throw error;
    log.warn('cannot open the HTTP port', { reason: error.message });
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
