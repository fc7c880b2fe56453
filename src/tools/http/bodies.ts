/** Reads the bodies of requests, and limits the memory that they take together. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { finished } from 'node:stream';
import { deferred } from '../../base/deferred';
import type { StepClock } from '../../base/steps';
import { HttpError } from './types';

/** A route needs several times as much, because it parses its body. */
const MAX_TOTAL_BYTES = 16 * 1024 * 1024;
/** A body up to this size is always accepted, so large ones cannot starve ordinary requests. */
const MAX_SMALL_BYTES = 16 * 1024;
/** After this time without data, a body is rejected if another one needs its memory. */
const STALLED_MS = 2_000;

interface PartialBody {
  lastChunkMs: number;
  abort(error: HttpError): void;
}

export class Bodies {
  /** Only what has arrived counts. Otherwise a few headers could reserve all memory. */
  #totalBytes = 0;
  readonly #bytesByClient = new Map<string, number>();
  /** The bodies that have begun to arrive, and are not complete. */
  readonly #partialBodies = new Set<PartialBody>();

  constructor(private readonly clock: StepClock) {}

  /**
   * Reads the body and passes it to `work`. It counts until `work` has ended, even if the client
   * has disconnected. Rejects with status 413 if it has more than `maxBytes`, and 429 if it does
   * not fit.
   */
  async use<Result>(
    response: ServerResponse,
    client: string,
    maxBytes: number,
    work: (body: Buffer) => Result | Promise<Result>,
  ): Promise<Result> {
    const { req: request } = response;
    const declared = Number(request.headers['content-length'] ?? 0);
    const check = (arrived: number): void => {
      const length = Math.max(declared, arrived);
      if (length > maxBytes) {
        throw new HttpError(413, `The body is too large. Send at most ${maxBytes} bytes.`);
      }
      if (length <= MAX_SMALL_BYTES) return;
      const limit = Math.max(MAX_TOTAL_BYTES, maxBytes);
      // A client's other bodies count twice, so it gets at most half of what others leave.
      const ownBytes = () => (this.#bytesByClient.get(client) ?? 0) - arrived;
      this.#freeMemory(() => this.#totalBytes + ownBytes() + length - arrived <= limit);
    };
    check(0);
    if (expectsContinue(request)) response.writeContinue();
    const body = await this.#read(request, client, check);
    try {
      return await work(body);
    } finally {
      this.#count(client, -body.length);
    }
  }

  #count(client: string, bytes: number): void {
    this.#totalBytes += bytes;
    const own = (this.#bytesByClient.get(client) ?? 0) + bytes;
    if (own === 0) this.#bytesByClient.delete(client);
    else this.#bytesByClient.set(client, own);
  }

  /** Aborts stalled bodies until `fits` is true. Throws if that is not enough. */
  #freeMemory(fits: () => boolean): void {
    for (const { lastChunkMs, abort } of this.#partialBodies) {
      if (fits()) return;
      if (this.clock.preciseMs() - lastChunkMs < STALLED_MS) continue;
      abort(new HttpError(408, 'The body has stalled. Send it without a pause.'));
    }
    if (fits()) return;
    const message = 'The pending requests have too much data. Send fewer at once.';
    throw new HttpError(429, message, { 'retry-after': '1' });
  }

  /** Calls `check` after each chunk. If that throws, the rest of the body is discarded. */
  #read(request: IncomingMessage, client: string, check: (arrived: number) => void) {
    const { promise, resolve, reject } = deferred<Buffer>();
    const chunks: Buffer[] = [];
    let length = 0;
    const abort = (error: unknown): void => {
      request.off('data', onData);
      this.#partialBodies.delete(partial);
      this.#count(client, -length);
      chunks.length = 0;
      length = 0;
      reject(error);
    };
    const partial = { lastChunkMs: 0, abort };
    const onData = (chunk: Buffer): void => {
      chunks.push(chunk);
      length += chunk.length;
      this.#count(client, chunk.length);
      partial.lastChunkMs = this.clock.preciseMs();
      this.#partialBodies.add(partial);
      try {
        check(length);
      } catch (error) {
        abort(error);
      }
    };
    finished(request.on('data', onData), (error) => {
      this.#partialBodies.delete(partial);
      if (error) abort(new HttpError(400, `The body is incomplete: ${error.message}`));
      else resolve(Buffer.concat(chunks.splice(0)));
    });
    return promise;
  }
}

export const isChunked = ({ headers }: IncomingMessage): boolean =>
  headers['transfer-encoding'] !== undefined;

const expectsContinue = ({ headers, httpVersion }: IncomingMessage): boolean =>
  httpVersion === '1.1' && /\b100-continue\b/i.test(headers.expect ?? '');
