/** The HTTP port of `ottla start` and `ottla cluster`: when it opens, and what they print of it. */
import { OperatorError } from '../../base/operator-error';
import type { Logger } from '../../platform/platform';

/** The URLs that a node or cluster serves. Each is undefined if that service is off. */
export interface HttpUrls {
  readonly httpUrl?: string | undefined;
  readonly consoleUrl?: string | undefined;
  readonly registryUrl?: string | undefined;
}

/** Whether a person reads the output in a terminal. If so, the HTTP port opens by default. */
export const isInteractive = ({ json }: { readonly json?: boolean }): boolean =>
  json !== true && process.stdout.isTTY === true;

/**
 * Waits for a port that the user has not asked for. If it is unavailable, logs a warning and
 * resolves with undefined, because that must not stop the broker.
 */
export async function warnIfUnavailable<Port>(
  pendingPort: Promise<Port>,
  log: Logger,
): Promise<Port | undefined> {
  try {
    return await pendingPort;
  } catch (error) {
    // A failure to listen has the system's error as its cause, unlike an invalid setting.
    const isListenError = error instanceof OperatorError && error.cause !== undefined;
    if (!isListenError) throw error;
    log.warn('cannot open the HTTP port', { reason: error.message });
    return undefined;
  }
}

/** Returns the lines about the schema registry and the console, as far as their ports are open. */
export function formatServiceLines({ httpUrl, consoleUrl, registryUrl }: HttpUrls): string[] {
  const lines: string[] = [];
  if (registryUrl !== undefined) lines.push(`  Registry ${registryUrl}`);
  if (httpUrl !== undefined) {
    lines.push(`  Console  ${consoleUrl ?? 'off; a broker with logins or ACLs needs --console'}`);
  }
  return lines;
}

/** Adds the URL of the metrics to the line about a node of a cluster, if it has an HTTP port. */
export const appendMetricsUrl = (line: string, httpUrl: string | undefined): string =>
  httpUrl === undefined ? line : `${line}, ${httpUrl}/metrics`;
