/** Recognizes the requests that a consumer repeats while it has nothing to do. */
import { isDeepStrictEqual } from 'node:util';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { Fetch } from '../../protocol/apis/fetch';
import type { ShareFetch } from '../../protocol/apis/share-fetch';
import type { InFlightRequest } from '../../server/connection/in-flight-request';
import type { Session } from '../../server/session';

export class IdleRequests {
  /** Java's consumer commits at each interval, even if its offsets have not changed. */
  #lastCommits = new WeakMap<Session, unknown>();

  /** Call it once for each request that has succeeded. */
  isIdle({ handler, body, session }: InFlightRequest, response: unknown): boolean {
    switch (handler.api.name) {
      case 'Fetch':
        return !hasRecords(response);
      case 'ShareFetch':
        return !hasRecords(response) && !hasAcknowledgements(body);
      case 'OffsetCommit': {
        const previous = this.#lastCommits.get(session);
        this.#lastCommits.set(session, body);
        return isDeepStrictEqual(body, previous);
      }
      default:
        return handler.api.name.endsWith('Heartbeat');
    }
  }

  /** After a reset, the same offsets stand for new records. */
  reset(): void {
    this.#lastCommits = new WeakMap();
  }
}

const hasRecords = (response: unknown): boolean =>
  (response as ResponseDraft<typeof Fetch>).responses.some(({ partitions }) =>
    partitions.some(({ records }) => (records?.length ?? 0) > 0),
  );

const hasAcknowledgements = (body: unknown): boolean =>
  (body as RequestOf<typeof ShareFetch>).topics.some(({ partitions }) =>
    partitions.some(({ acknowledgementBatches }) => acknowledgementBatches.length > 0),
  );
