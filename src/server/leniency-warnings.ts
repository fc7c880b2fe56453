/** Warns of clients that work with ottla, but may fail with Kafka because it is less lenient. */

import { safeString } from '../platform/logging/log-fields';
import type { Logger } from '../platform/platform';
import { printWarning } from '../platform/process/host-process';
import type { AnyApi } from '../protocol/api';
import type { RequestContext } from './context';

/** Clients choose their own ids. This limits both the memory and the number of lines. */
const MAX_CLIENT_IDS = 100;
const MAX_PRINTED_ID_LENGTH = 200;

/** Remembers which warnings a broker has given, so that it does not repeat them. */
export class LeniencyWarnings {
  readonly #clientIds = new Set<string>();
  #hasReportedNewTopic = false;

  /** `stderr` is for embedded brokers, whose log is usually off or shown only after a failure. */
  constructor(private readonly destination: 'log' | 'stderr') {}

  /** The request has a version that Kafka 4 has removed. Warns once for each client id. */
  reportRemovedVersion(api: AnyApi, { apiVersion, session }: RequestContext, logger: Logger): void {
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
    printWarning(
      `ottla: the client "${formatId(clientId)}" uses version ${apiVersion} of ${api.name}, ` +
        `which Kafka 4 has removed (KIP-896): ${fix}.`,
    );
  }

  /**
   * A Metadata request has created the topic, and gets it instead of Kafka's error. Warns once.
   * Consumers and producers send the same request, so the warning says what happens to each.
   */
  reportNewTopic(topic: string, { session }: RequestContext, logger: Logger): void {
    if (this.#hasReportedNewTopic) return;
    this.#hasReportedNewTopic = true;
    const { clientId } = session;
    const fix =
      'With Apache Kafka, send() retries but subscribe() fails, ' +
      "so add the topic to the option 'topics' or the flag --topics";
    if (this.destination === 'log') {
      const fields = { ...session.logFields, clientId, topic, fix };
      logger.warn('client asked for a missing topic, which ottla has created', fields);
      return;
    }
    printWarning(
      `ottla: created the missing topic "${topic}" for the client "${formatId(clientId)}". ${fix}.`,
    );
  }
}

const formatId = (clientId: string): string => safeString(clientId, MAX_PRINTED_ID_LENGTH);
