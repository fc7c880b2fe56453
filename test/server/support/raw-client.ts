/** A client that sends raw bytes over a simulated network and collects the responses. */
import type { Link, LinkOwner, Network } from '../../../src/platform/platform';
import type { AnyApi, RequestDraft, ResponseOf } from '../../../src/protocol/api';
import { decodeResponse, encodeBytes } from '../../../src/protocol/codec/codec';
import { Reader } from '../../../src/protocol/codec/reader';
import { readResponseHeader, writeRequestFrame } from '../../../src/protocol/header';

/** A received response that is not decoded yet. */
export interface RawResponse {
  readonly correlationId: number;
  readonly frame: Buffer;
}

/** Some tests open thousands of clients. They can share this, because each copies what it reads. */
const READ_BUFFER = Buffer.alloc(1024 * 1024);

export class RawClient implements LinkOwner {
  readonly link: Link;
  isOpen = false;
  isClosed = false;
  hasEnded = false;
  /** How often bytes arrived. Responses that were written together arrive together. */
  arrivals = 0;
  receivedBytes = 0;
  #bytes = Buffer.alloc(0);
  readonly #responses: RawResponse[] = [];
  #nextCorrelationId = 1;

  constructor(network: Network, host: string, port: number) {
    this.link = network.connect({ host, port }, this);
  }

  /** Whether a response has arrived only in part. */
  get isInFrame(): boolean {
    return this.#bytes.length > 0;
  }

  /** Sends a request; returns its correlation id. */
  send<A extends AnyApi>(api: A, version: number, request: RequestDraft<A>): number {
    const correlationId = this.#nextCorrelationId;
    this.#nextCorrelationId += 1;
    this.link.write(requestBytes(api, version, request, correlationId));
    return correlationId;
  }

  /** Returns and removes the responses received so far, oldest first. */
  responses(): RawResponse[] {
    return this.#responses.splice(0);
  }

  /** Decodes the response received so far. There must be exactly one. */
  response<A extends AnyApi>(api: A, version: number): ResponseOf<A> {
    const responses = this.responses();
    if (responses.length !== 1) throw new Error(`${responses.length} responses have come`);
    return decodeRawResponse(api, version, responses[0] as RawResponse);
  }

  opened(): void {
    this.isOpen = true;
  }

  buffer(): Uint8Array {
    return READ_BUFFER;
  }

  received(length: number): void {
    this.arrivals += 1;
    this.receivedBytes += length;
    this.#bytes = Buffer.concat([this.#bytes, READ_BUFFER.subarray(0, length)]);
    while (this.#bytes.length >= 4) {
      const end = 4 + this.#bytes.readInt32BE(0);
      if (this.#bytes.length < end) return;
      const frame = this.#bytes.subarray(4, end);
      // A message of a SASL mechanism can be empty.
      const correlationId = frame.length === 0 ? 0 : frame.readInt32BE(0);
      this.#responses.push({ correlationId, frame });
      this.#bytes = this.#bytes.subarray(end);
    }
  }

  ended(): void {
    this.hasEnded = true;
    this.link.end();
  }

  closed(): void {
    this.isClosed = true;
  }
}

export function requestBytes<A extends AnyApi>(
  api: A,
  version: number,
  request: RequestDraft<A>,
  correlationId = 1,
): Buffer {
  return encodeBytes((writer) =>
    writeRequestFrame(writer, api, version, correlationId, 'raw', request),
  );
}

export function decodeRawResponse<A extends AnyApi>(
  api: A,
  version: number,
  { frame }: RawResponse,
): ResponseOf<A> {
  const reader = new Reader(frame);
  readResponseHeader(reader, api, version);
  const response = decodeResponse(api, version, reader);
  if (reader.remaining > 0) throw new Error('the response has trailing bytes');
  return response;
}
