/** Reads the bodies of requests, and limits the memory that they take together. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { finished } from 'node:stream';
import { deferred } from '../../base/deferred';
import type { StepClock } from '../../base/steps';
import { HttpError } from './types';

/** The limit for all bodies together. Parsing them takes several times as much memory. */
const MAX_TOTAL_BYTES = 16 * 1024 * 1024;
/** A body up to this size is exempt from that limit, so large ones cannot starve it. */
const MAX_SMALL_BODY_BYTES = 16 * 1024;
/** After this time without data, a body is rejected if another one needs its memory. */
const STALLED_MS = 2_000;

interface BodySize {
  /** The Content-Length, or 0 if the request has none. */
  readonly declaredBytes: number;
  readonly receivedBytes: number;
  readonly maxBytes: number;
}

interface PartialBody {
  lastChunkMs: number;
  abort(error: HttpError): void;
}

/** The request bodies of one server, with an account of the memory that each client uses. */
export class Bodies {
  /** Only what has arrived counts. Otherwise a few headers could reserve all memory. */
  #totalBytes = 0;
  readonly #bytesByClient = new Map<string, number>();
  /** The bodies that have begun to arrive, and are not complete. */
  readonly #partialBodies = new Set<PartialBody>();

  constructor(private readonly clock: StepClock) {}

  /**
   * Reads the body and passes it to `work`. The body counts against the memory limit until `work`
   * has ended, even if the client has disconnected. Rejects with status 413 if it has more than
   * `maxBytes`, 429 if it does not fit, 408 if it stalls while its memory is needed, and 400 if it
   * is incomplete.
   */
  async use<Result>(
    response: ServerResponse,
    client: string,
    maxBytes: number,
    work: (body: Buffer) => Result | Promise<Result>,
  ): Promise<Result> {
    const { req: request } = response;
    const declaredBytes = Number(request.headers['content-length'] ?? 0);
    const makeRoom = (receivedBytes: number) =>
      this.#makeRoom(client, { declaredBytes, receivedBytes, maxBytes });

    // The declared length alone can rule the body out, before the client is asked to send it.
    makeRoom(0);
    if (expectsContinue(request)) response.writeContinue();

    const body = await this.#read(request, client, makeRoom);
    try {
      return await work(body);
    } finally {
      this.#addBytes(client, -body.length);
    }
  }

  #addBytes(client: string, bytes: number): void {
    this.#totalBytes += bytes;
    const clientBytes = (this.#bytesByClient.get(client) ?? 0) + bytes;
    if (clientBytes === 0) this.#bytesByClient.delete(client);
    else this.#bytesByClient.set(client, clientBytes);
  }

  /** Aborts stalled bodies until the rest of this one fits. Throws if it cannot fit. */
  #makeRoom(client: string, { declaredBytes, receivedBytes, maxBytes }: BodySize): void {
    const bodyBytes = Math.max(declaredBytes, receivedBytes);
    if (bodyBytes > maxBytes) {
      throw new HttpError(413, `The body is too large. Send at most ${maxBytes} bytes.`);
    }
    if (bodyBytes <= MAX_SMALL_BODY_BYTES) return;

    // A route that allows a body above the total limit must still be able to receive one.
    const limitBytes = Math.max(MAX_TOTAL_BYTES, maxBytes);
    const missingBytes = bodyBytes - receivedBytes;
    const fits = () => {
      // The total already includes the client's other bodies. Counting them twice limits it to
      // about half of the memory that other clients leave.
      const otherBodiesBytes = (this.#bytesByClient.get(client) ?? 0) - receivedBytes;
      return this.#totalBytes + otherBodiesBytes + missingBytes <= limitBytes;
    };

    for (const { lastChunkMs, abort } of this.#partialBodies) {
      if (fits()) return;
      if (this.clock.preciseMs() - lastChunkMs < STALLED_MS) continue;
      abort(new HttpError(408, 'The body has stalled. Send it without a pause.'));
    }
    if (fits()) return;
    const message = 'The pending requests have too much data. Send fewer at once.';
    throw new HttpError(429, message, { headers: { 'retry-after': '1' } });
  }

  /**
   * Calls `makeRoom` after each chunk. If that throws, it discards the rest of the body. It
   * releases the bytes of a failed body, and the caller must release those of a complete one.
   */
  #read(
    request: IncomingMessage,
    client: string,
    makeRoom: (receivedBytes: number) => void,
  ): Promise<Buffer> {
    const { promise, resolve, reject } = deferred<Buffer>();
    const chunks: Buffer[] = [];
    let receivedBytes = 0;

    // This can run twice, because a client may disconnect after its body was rejected.
    const abort = (error: unknown): void => {
      request.off('data', onData);
      this.#partialBodies.delete(partialBody);
      this.#addBytes(client, -receivedBytes);
      chunks.length = 0;
      receivedBytes = 0;
      reject(error);
    };
    const partialBody = { lastChunkMs: 0, abort };

    const onData = (chunk: Buffer): void => {
      chunks.push(chunk);
      receivedBytes += chunk.length;
      this.#addBytes(client, chunk.length);
      partialBody.lastChunkMs = this.clock.preciseMs();
      this.#partialBodies.add(partialBody);
      try {
        makeRoom(receivedBytes);
      } catch (error) {
        abort(error);
      }
    };

    request.on('data', onData);
    finished(request, (error) => {
      this.#partialBodies.delete(partialBody);
      if (error) {
        abort(new HttpError(400, `The body is incomplete: ${error.message}`));
        return;
      }
      // Emptying `chunks` frees them while the listeners of the request still exist.
      resolve(Buffer.concat(chunks.splice(0)));
    });
    return promise;
  }
}

/** Whether the body arrives in chunks, so that its length is not known in advance. */
export function isChunked({ headers }: IncomingMessage): boolean {
  return headers['transfer-encoding'] !== undefined;
}

function expectsContinue({ headers, httpVersion }: IncomingMessage): boolean {
  return httpVersion === '1.1' && /\b100-continue\b/i.test(headers.expect ?? '');
}
