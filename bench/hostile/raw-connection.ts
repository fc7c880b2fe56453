/** A connection that sends any bytes, and does not decode the responses. */
import { connect, type Socket } from 'node:net';

export class RawConnection {
  /** Resolves when the connection has ended, for any reason. */
  readonly closed: Promise<undefined>;
  readonly #socket: Socket;
  #chunks: Buffer[] = [];
  #missingBytes: number | undefined;
  #respond: (response: Buffer | undefined) => void = () => undefined;

  constructor(port: number) {
    this.#socket = connect({ port, host: '127.0.0.1', noDelay: true });
    this.#socket.on('data', (chunk) => this.#receive(chunk));
    // `close` follows each error.
    this.#socket.on('error', () => undefined);
    this.closed = new Promise((resolve) => this.#socket.once('close', () => resolve(undefined)));
    void this.closed.then(() => this.#respond(undefined));
  }

  /**
   * Sends the bytes. Resolves with the next response, including its length, or with undefined if
   * the connection ends first. Only one call may wait at a time.
   */
  request(bytes: Buffer): Promise<Buffer | undefined> {
    if (this.#socket.destroyed) return this.closed;
    this.#socket.write(bytes);
    return new Promise((resolve) => {
      this.#respond = resolve;
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #receive(chunk: Buffer): void {
    this.#chunks.push(chunk);
    if (this.#missingBytes === undefined) {
      const start = Buffer.concat(this.#chunks);
      if (start.length >= 4) this.#missingBytes = 4 + start.readInt32BE(0) - start.length;
    } else {
      this.#missingBytes -= chunk.length;
    }
    if (this.#missingBytes === undefined || this.#missingBytes > 0) return;
    this.#respond(Buffer.concat(this.#chunks));
    this.#chunks = [];
    this.#missingBytes = undefined;
  }
}
