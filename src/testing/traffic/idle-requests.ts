/**
 * Recognizes the requests that a consumer repeats while it has nothing to do. The journal keeps
 * only the latest of them, so that they do not push out the requests that a test looks for.
 */
import { isDeepStrictEqual } from 'node:util';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { Fetch } from '../../protocol/apis/fetch';
import type { ShareFetch } from '../../protocol/apis/share-fetch';
import type { InFlightRequest } from '../../server/connection/in-flight-request';
import type { Session } from '../../server/session';

type FetchResponse = ResponseDraft<typeof Fetch>;
type ShareFetchRequest = RequestOf<typeof ShareFetch>;

/** Detects heartbeats, empty fetches and repeated commits. */
export class IdleRequests {
  /**
   * The body of each connection's last OffsetCommit. Java's consumer commits at each interval,
   * even if its offsets have not changed.
   */
  #lastCommits = new WeakMap<Session, unknown>();

  /** Whether a successful request has made no progress. Call it before `onSuccess`. */
  isIdle({ handler, body, session }: InFlightRequest, response: unknown): boolean {
    switch (handler.api.name) {
      case 'Fetch':
        return !hasRecords(response as FetchResponse);
      case 'ShareFetch':
        return (
          !hasRecords(response as FetchResponse) && !hasAcknowledgements(body as ShareFetchRequest)
        );
      case 'OffsetCommit':
        return isDeepStrictEqual(body, this.#lastCommits.get(session));
      default:
        return handler.api.name.endsWith('Heartbeat');
    }
  }

  /** Remembers a commit, to compare the next one with it. */
  onSuccess({ handler, body, session }: InFlightRequest): void {
    if (handler.api.name === 'OffsetCommit') this.#lastCommits.set(session, body);
  }

  /** Forgets the commits, because after a reset the same offsets stand for new records. */
  reset(): void {
    this.#lastCommits = new WeakMap();
  }
}

/** Also accepts the response of a ShareFetch, which has its records in the same fields. */
function hasRecords({ responses }: FetchResponse): boolean {
  return responses.some(({ partitions }) =>
    partitions.some(({ records }) => (records?.length ?? 0) > 0),
  );
}

function hasAcknowledgements({ topics }: ShareFetchRequest): boolean {
  return topics.some(({ partitions }) =>
    partitions.some(({ acknowledgementBatches }) => acknowledgementBatches.length > 0),
  );
}
