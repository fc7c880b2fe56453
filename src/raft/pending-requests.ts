/**
 * Requests of other nodes that wait for the core's response. Adds the bytes of the log or of a
 * snapshot to the responses to Fetch and FetchSnapshot.
 */
import { unreachable } from '../base/invariant';
import type { Logger } from '../platform/platform';
import type { ErrorName } from '../protocol/errors';
import { isTooManyOpenFiles } from '../storage/errors';
import type { FetchResponse, FetchSnapshotResponse, QuorumResponse } from './core/messages';
import type { Ticket } from './core/shared-state';
import type { MetadataLog } from './log/metadata-log';

/** The maximum response size, even if the request allows more. A larger batch is sent whole. */
const MAX_RESPONSE_BYTES = 8 * 1024 * 1024;

/** A response with its bytes: batches of the log, or a part of a snapshot. */
export type ServedResponse =
  | Exclude<QuorumResponse, FetchResponse | FetchSnapshotResponse>
  | (FetchResponse & { readonly bytes: Buffer })
  | (FetchSnapshotResponse & { readonly bytes: Buffer; readonly size: number });

const NOTHING = Buffer.alloc(0);

export class PendingRequests {
  readonly #log: MetadataLog;
  readonly #logger: Logger;
  readonly #waiting = new Map<Ticket, (response: ServedResponse) => void>();
  #lastTicket = 0;

  constructor(log: MetadataLog, logger: Logger) {
    this.#log = log;
    this.#logger = logger;
  }

  add(): { readonly ticket: Ticket; readonly response: Promise<ServedResponse> } {
    const ticket = ++this.#lastTicket;
    const response = new Promise<ServedResponse>((resolve) => this.#waiting.set(ticket, resolve));
    return { ticket, response };
  }

  respond(ticket: Ticket, response: QuorumResponse): void {
    const resolve = this.#waiting.get(ticket);
    if (resolve === undefined) return;
    try {
      resolve(this.#withBytes(response));
    } catch (error) {
      if (!isTooManyOpenFiles(error)) throw error;
      const event = 'quorum request failed because too many files are open';
      this.#logger.recurring('warn', event, { error });
      resolve({ kind: 'failed', error: 'KAFKA_STORAGE_ERROR' });
    }
    // After any other error, the request must stay in the map, so that `close` responds to it.
    this.#waiting.delete(ticket);
  }

  /** Responds to all waiting requests with this error. */
  close(error: ErrorName): void {
    for (const resolve of this.#waiting.values()) resolve({ kind: 'failed', error });
    this.#waiting.clear();
  }

  #withBytes(response: QuorumResponse): ServedResponse {
    switch (response.kind) {
      case 'fetch':
        return { ...response, bytes: this.#read(response) };
      case 'fetch-snapshot':
        return this.#readSnapshot(response);
      case 'failed':
      case 'vote':
      case 'begin-quorum-epoch':
      case 'end-quorum-epoch':
      case 'add-voter':
      case 'remove-voter':
      case 'update-voter':
        return response;
      default:
        return unreachable(response, 'a response of an unknown kind');
    }
  }

  #read({ outcome }: FetchResponse): Buffer {
    if (outcome.kind !== 'read') return NOTHING;
    const { from } = outcome;
    const maxBytes = Math.min(outcome.maxBytes, MAX_RESPONSE_BYTES);
    const read = this.#log.log.readBytes(from, { maxBytes, atLeastOneBatch: true });
    return read?.bytes ?? NOTHING;
  }

  #readSnapshot(response: FetchSnapshotResponse): ServedResponse {
    const { snapshot, position, maxBytes } = response;
    if (response.error !== 'NONE') return { ...response, bytes: NOTHING, size: 0 };
    // Retention may have deleted it since the core checked.
    if (!this.#log.hasSnapshotFile(snapshot)) {
      this.#logger.recurring('info', 'requested metadata snapshot was deleted', { ...snapshot });
      return { ...response, error: 'SNAPSHOT_NOT_FOUND', bytes: NOTHING, size: 0 };
    }
    const reader = this.#log.openSnapshot(snapshot);
    try {
      const { sizeBytes: size } = reader;
      if (position >= size) {
        return { ...response, error: 'POSITION_OUT_OF_RANGE', bytes: NOTHING, size };
      }
      const bytes = reader.read(position, Math.min(maxBytes, MAX_RESPONSE_BYTES));
      return { ...response, bytes, size };
    } finally {
      reader.close();
    }
  }
}
