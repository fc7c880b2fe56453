/** Reads the bodies of requests, and limits the memory of those that routes are working on. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { errorMessage } from '../base/system-error';
import { HttpError } from './types';

/** For each of the two sizes. A route needs several times as much, because it parses its body. */
const MAX_BYTES_IN_USE = 16 * 1024 * 1024;
/** Small bodies are counted apart, so that large ones cannot keep ordinary requests out. */
const MAX_SMALL_BYTES = 16 * 1024;

interface BodyInUse {
  readonly client: string;
  readonly length: number;
}

export class Bodies {
  readonly #inUse = new Set<BodyInUse>();

  /**
   * Reads the body and passes it to `work`. It counts until `work` has ended, even if the client
   * has left. Rejects with status 413 if it has more than `maxBytes`, and 429 if there is no room.
   */
  async use<Result>(
    response: ServerResponse,
    client: string,
    maxBytes: number,
    work: (body: Buffer) => Result | Promise<Result>,
  ): Promise<Result> {
    const { req: request } = response;
    const announced = Number(request.headers['content-length'] ?? 0);
    this.#requireRoom({ client, length: announced }, maxBytes);
    if (expectsContinue(request)) response.writeContinue();
    const body = await readBody(request, maxBytes);
    // A client that sends slowly must not hold the room, so the body counts only from here on.
    const used = { client, length: body.length };
    this.#requireRoom(used, maxBytes);
    this.#inUse.add(used);
    try {
      return await work(body);
    } finally {
      this.#inUse.delete(used);
    }
  }

  /** A client's own bodies count twice, so it gets at most half of the room that others leave. */
  #requireRoom({ client, length }: BodyInUse, maxBytes: number): void {
    if (length === 0 || length > maxBytes) return;
    let bytes = 0;
    for (const other of this.#inUse) {
      if (isSmall(other.length) !== isSmall(length)) continue;
      bytes += other.client === client ? 2 * other.length : other.length;
    }
    if (bytes + length <= Math.max(MAX_BYTES_IN_USE, maxBytes)) return;
    const message = 'The requests under way have too much data. Send fewer at once.';
    throw new HttpError(429, message, { 'retry-after': '1' });
  }
}

const isSmall = (length: number): boolean => length <= MAX_SMALL_BYTES;

const expectsContinue = ({ headers, httpVersion }: IncomingMessage): boolean =>
  httpVersion === '1.1' && /\b100-continue\b/i.test(headers.expect ?? '');

/** Also reads a body that is too large. Many clients see no response while they still send. */
async function readBody(request: IncomingMessage, maxBytes: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let length = 0;
  try {
    for await (const chunk of request as AsyncIterable<Buffer>) {
      length += chunk.length;
      if (length <= maxBytes) chunks.push(chunk);
    }
  } catch (error) {
    throw new HttpError(400, `The body is incomplete: ${errorMessage(error)}`);
  }
  if (length <= maxBytes) return Buffer.concat(chunks);
  throw new HttpError(413, `The body has ${length} bytes. Send at most ${maxBytes}.`);
}
