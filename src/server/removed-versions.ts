/** Warns of clients that work with ottla, but use API versions that Kafka 4 has removed. */

import { safeString } from '../platform/logging/log-fields';
import type { Logger } from '../platform/platform';
import { printWarning } from '../platform/process/host-process';
import type { InFlightRequest } from './connection/in-flight-request';

/** Clients choose their own ids. This limits both the memory and the number of lines. */
const MAX_CLIENT_IDS = 100;
const MAX_PRINTED_ID_LENGTH = 200;

/** Gives one warning for each client id. */
export class RemovedVersionWarnings {
  readonly #clientIds = new Set<string>();

  /** `stderr` is for embedded brokers, whose log is usually off or shown only after a failure. */
  constructor(private readonly destination: 'log' | 'stderr') {}

  /** The request has a version that Kafka 4 has removed. */
  report({ handler: { api }, apiVersion, session }: InFlightRequest, logger: Logger): void {
    const { clientId } = session;
    if (this.#clientIds.size === MAX_CLIENT_IDS || this.#clientIds.has(clientId)) return;
    this.#clientIds.add(clientId);
    const isLast = this.#clientIds.size === MAX_CLIENT_IDS;
    const fix =
      'update the client or raise its Kafka version, so that it sends version ' +
      `${api.servedVersions[0]} or later. With strict (--strict or ottla.strict=true), ottla ` +
      `closes the connection as Kafka 4 does${isLast ? '. ottla reports no further clients' : ''}`;
    if (this.destination === 'log') {
      const fields = { ...session.logFields, clientId, api: api.name, version: apiVersion, fix };
      logger.warn('client uses an API version that Kafka 4 has removed (KIP-896)', fields);
      return;
    }
    // The Python package finds this line by its "(KIP-896)".
    printWarning(
      `ottla: the client "${safeString(clientId, MAX_PRINTED_ID_LENGTH)}" uses version ` +
        `${apiVersion} of ${api.name}, which Kafka 4 has removed (KIP-896): ${fix}.`,
    );
  }
}
