/**
 * One connection to a broker or controller. Several requests can be in flight at once; their
 * responses arrive in the order of the requests.
 */
import { invariant } from '../base/invariant';
import { systemErrorCode } from '../base/system-error';
import type { Clock, Link, Network, Timer, TlsSettings } from '../platform/platform';
import type { AnyApi, RequestDraft, ResponseOf, Versions } from '../protocol/api';
import { ApiVersions } from '../protocol/apis';
import { BufferPool } from '../protocol/buffer-pool';
import { decodeResponse, encodeBytes } from '../protocol/codec/codec';
import { Reader } from '../protocol/codec/reader';
import { Errors, errorName, MalformedFrameError } from '../protocol/errors';
import { FrameAssembler, keepFrame, SharedBuffer } from '../protocol/frame-assembler';
import { readResponseHeader, writeRequestFrame } from '../protocol/header';
import type { SaslClient } from '../security/sasl/sasl-client';
import { authenticate } from './sasl';

/** What all channels of a process share. */
export interface ChannelContext {
  readonly clock: Pick<Clock, 'setTimer' | 'sleep'>;
  readonly network: Pick<Network, 'connect'>;
  readonly buffers: ChannelBuffers;
}

export interface ChannelBuffers {
  /** Every channel reads from its socket into this buffer. */
  readonly shared: SharedBuffer;
  /** Responses that have not arrived completely wait in buffers of this pool. */
  readonly buffers: BufferPool;
}

export const channelBuffers = (): ChannelBuffers => ({
  shared: new SharedBuffer(),
  buffers: new BufferPool(),
});

export interface ChannelOptions {
  readonly host: string;
  readonly port: number;
  /** Called for each connection. Without it, the connection is plaintext. */
  readonly tls?: (() => TlsSettings | undefined) | undefined;
  /** Called for each authentication. Without it, this node does not authenticate with SASL. */
  readonly sasl?: (() => SaslClient) | undefined;
  readonly clientId: string;
  readonly connectTimeoutMs: number;
  /** The channel is closed if a response takes longer, as in Kafka's clients. */
  readonly requestTimeoutMs: number;
  /** The channel is closed if a response is larger. The default is 256 MiB. */
  readonly maxResponseBytes?: number;
  /** The channel increments them. Several channels can share them. */
  readonly counters?: ChannelCounters | undefined;
}

export class ChannelCounters {
  requests = 0;
  responses = 0;
  sentBytes = 0;
  receivedBytes = 0;

  sent(frameBytes: number): void {
    this.requests += 1;
    this.sentBytes += frameBytes;
  }

  received(frameBytes: number): void {
    this.responses += 1;
    this.receivedBytes += frameBytes;
  }
}

const DEFAULT_MAX_RESPONSE_BYTES = 256 * 1024 * 1024;
/** When to re-authenticate, as a fraction of the session lifetime. */
const REAUTHENTICATE_AFTER = 0.85;
export const SOFTWARE = { clientSoftwareName: 'ottla', clientSoftwareVersion: '0' };

/**
 * - `unreachable`: the connection could not be opened
 * - `unauthenticated`: the other node rejected the SASL credentials
 * - `closed`: the connection was closed before the response arrived
 * - `timed-out`: no response arrived in time
 * - `malformed`: the response is not valid
 * - `unsupported`: there is no version of the request that both nodes support
 */
export type ChannelFailure =
  | 'unreachable'
  | 'unauthenticated'
  | 'closed'
  | 'timed-out'
  | 'malformed'
  | 'unsupported';

export class ChannelError extends Error {
  override readonly name = 'ChannelError';

  constructor(
    readonly failure: ChannelFailure,
    message: string,
    cause?: unknown,
  ) {
    super(message, { cause });
  }

  /** The host is reachable, but no process listens on the port. */
  get isConnectionRefused(): boolean {
    const { failure, cause } = this;
    return failure === 'unreachable' && systemErrorCode(cause) === 'ECONNREFUSED';
  }
}

/** Rejects with a ChannelError if the response is late. */
export function withResponseTimeout<T>(
  clock: Pick<Clock, 'setTimer'>,
  who: string,
  response: Promise<T>,
  timeoutMs: number,
): Promise<T> {
  let timer: Timer;
  return new Promise<T>((resolve, reject) => {
    const late = () => reject(new ChannelError('timed-out', `${who} does not respond`));
    timer = clock.setTimer(timeoutMs, late);
    response.then(resolve, reject);
  }).finally(() => timer.cancel());
}

export interface RequestOptions {
  /** Replaces the `requestTimeoutMs` of the channel. */
  readonly timeoutMs?: number;
  /** Copies the response out of the shared buffer. By default, into new memory. */
  readonly copyFrame?: CopyFrame;
}

export type CopyFrame = (buffer: Buffer, start: number, end: number) => Buffer;

/** `newest` is the newest version that both nodes support. It needs `fetchApiVersions`. */
export type RequestVersion = number | 'newest';

interface PendingRequest {
  readonly api: AnyApi;
  readonly version: number;
  readonly correlationId: number;
  readonly timer: Timer;
  readonly copyFrame: CopyFrame;
  resolve(response: unknown): void;
  reject(error: ChannelError): void;
}

export class Channel {
  readonly host: string;
  readonly port: number;
  readonly #context: ChannelContext;
  readonly #options: ChannelOptions;
  readonly #assembler: FrameAssembler;
  readonly #link: Link;
  readonly #pending: PendingRequest[] = [];
  readonly #closeListeners: (() => void)[] = [];
  #connecting: { resolve(): void; reject(error: ChannelError): void } | undefined;
  #isOpened = false;
  /** Requests wait until this node has authenticated. */
  #authentication: Promise<void> | undefined;
  #reauthentication: Timer | undefined;
  #failure: ChannelError | undefined;
  #lastCorrelationId = 0;
  #apiVersions: ReadonlyMap<number, Versions> | undefined;

  /** Rejects with a ChannelError (`unreachable` or `unauthenticated`). */
  static async connect(context: ChannelContext, options: ChannelOptions): Promise<Channel> {
    const channel = new Channel(context, options);
    const timer = context.clock.setTimer(options.connectTimeoutMs, () => {
      channel.#fail(new ChannelError('unreachable', `connecting to ${channel.#name} timed out`));
    });
    try {
      await new Promise<void>((resolve, reject) => {
        channel.#connecting = { resolve, reject };
      });
    } finally {
      timer.cancel();
    }
    if (options.sasl !== undefined) await channel.#authenticate(options.sasl);
    if (channel.#failure !== undefined) throw channel.#failure;
    return channel;
  }

  private constructor(context: ChannelContext, options: ChannelOptions) {
    const { host, port, tls, maxResponseBytes = DEFAULT_MAX_RESPONSE_BYTES } = options;
    this.host = host;
    this.port = port;
    this.#context = context;
    this.#options = options;
    this.#assembler = new FrameAssembler(
      { ...context.buffers, maxFrameBytes: maxResponseBytes },
      { onFrame: (buffer, start, end) => this.#onResponse(buffer, start, end) },
    );
    this.#link = context.network.connect(
      { host, port, tls: tls?.() },
      {
        opened: () => this.#onOpened(),
        buffer: () => this.#assembler.buffer(),
        received: (length) => this.#onReceived(length),
        ended: () => this.#link.end(),
        closed: (error) => this.#onClosed(error),
      },
    );
  }

  get isClosed(): boolean {
    return this.#failure !== undefined;
  }

  /** Calls `listener` when the channel is closed, or at once if it already is. */
  onClosed(listener: () => void): void {
    if (this.isClosed) listener();
    else this.#closeListeners.push(listener);
  }

  /** Fetches the versions that the other node supports. Requests can use `newest` afterwards. */
  async fetchApiVersions(): Promise<void> {
    let response = await this.request(ApiVersions, ApiVersions.servedVersions[1], SOFTWARE);
    if (response.errorCode === Errors.UNSUPPORTED_VERSION) {
      const supported = response.apiKeys.find(({ apiKey }) => apiKey === ApiVersions.key);
      const version = Math.min(supported?.maxVersion ?? 0, ApiVersions.servedVersions[1]);
      response = await this.request(ApiVersions, version, SOFTWARE);
    }
    if (response.errorCode !== Errors.NONE) {
      const error = errorName(response.errorCode);
      throw new ChannelError('unsupported', `${this.#name} responded to ApiVersions with ${error}`);
    }
    this.#apiVersions = new Map(
      response.apiKeys.map(({ apiKey, minVersion, maxVersion }) => [
        apiKey,
        [minVersion, maxVersion],
      ]),
    );
  }

  /** The versions that the other node supports, by API key. Needs `fetchApiVersions`. */
  get apiVersions(): ReadonlyMap<number, Versions> | undefined {
    return this.#apiVersions;
  }

  /** The newest version that both nodes support; undefined if there is none. */
  latestUsableVersion(api: AnyApi): number | undefined {
    invariant(this.#apiVersions !== undefined, 'the API versions are fetched first');
    const supported = this.#apiVersions.get(api.key);
    if (supported === undefined) return undefined;
    const version = Math.min(supported[1], api.servedVersions[1]);
    return version >= Math.max(supported[0], api.servedVersions[0]) ? version : undefined;
  }

  /** Rejects with a ChannelError. */
  request<A extends AnyApi>(
    api: A,
    version: RequestVersion,
    body: RequestDraft<A>,
    options: RequestOptions = {},
  ): Promise<ResponseOf<A>> {
    if (this.#authentication === undefined) return this.#request(api, version, body, options);
    return this.#authentication.then(() => this.request(api, version, body, options));
  }

  /** Closes the connection at once. Pending requests are rejected. */
  close(): void {
    this.#fail(
      new ChannelError('closed', `the connection to ${this.#name} was closed by this node`),
    );
  }

  #request<A extends AnyApi>(
    api: A,
    version: RequestVersion,
    body: RequestDraft<A>,
    options: RequestOptions = {},
  ): Promise<ResponseOf<A>> {
    return new Promise((resolve, reject) => {
      const sent = this.#send(api, version, body);
      const { timeoutMs = this.#options.requestTimeoutMs, copyFrame = keepFrame } = options;
      const pending: PendingRequest = {
        ...sent,
        api,
        copyFrame,
        timer: this.#context.clock.setTimer(timeoutMs, () => this.#onTimeout(pending)),
        resolve: resolve as PendingRequest['resolve'],
        reject,
      };
      this.#pending.push(pending);
    });
  }

  /** Closes the channel if it fails. Re-authenticates before the session ends (KIP-368). */
  async #authenticate(createClient: () => SaslClient): Promise<void> {
    this.#authentication = authenticate(createClient, (...request) => this.#request(...request))
      .then((lifetimeMs) => {
        if (lifetimeMs === 0 || this.isClosed) return;
        const delayMs = lifetimeMs * REAUTHENTICATE_AFTER;
        this.#reauthentication = this.#context.clock.setTimer(delayMs, () => {
          void this.#authenticate(createClient);
        });
      })
      .catch((error: unknown) => {
        if (error instanceof ChannelError) return this.#fail(error);
        const message = `${this.#name} rejected this node's SASL credentials: ${String(error)}`;
        this.#fail(new ChannelError('unauthenticated', message, error));
      });
    await this.#authentication;
    this.#authentication = undefined;
  }

  get #name(): string {
    return `${this.host}:${this.port}`;
  }

  #send<A extends AnyApi>(
    api: A,
    requestedVersion: RequestVersion,
    body: RequestDraft<A>,
  ): { readonly version: number; readonly correlationId: number } {
    if (this.#failure !== undefined) throw this.#failure;
    const version =
      requestedVersion === 'newest' ? this.latestUsableVersion(api) : requestedVersion;
    if (version === undefined) {
      const message = `${this.#name} and this node have no version of ${api.name} in common`;
      throw new ChannelError('unsupported', message);
    }
    this.#lastCorrelationId = (this.#lastCorrelationId + 1) & 0x7fffffff;
    const correlationId = this.#lastCorrelationId;
    const { clientId } = this.#options;
    const frame = encodeBytes((writer) =>
      writeRequestFrame(writer, api, version, correlationId, clientId, body),
    );
    this.#link.write(frame);
    this.#options.counters?.sent(frame.length);
    return { version, correlationId };
  }

  #onOpened(): void {
    this.#isOpened = true;
    this.#connecting?.resolve();
  }

  #onReceived(length: number): void {
    try {
      this.#assembler.onReceived(length);
    } catch (error) {
      if (!(error instanceof MalformedFrameError)) throw error;
      this.#fail(new ChannelError('malformed', `${this.#name} sent invalid data`, error));
    }
  }

  #onResponse(buffer: Buffer, start: number, end: number): boolean {
    const pending = this.#pending.shift();
    if (pending === undefined) throw new MalformedFrameError('a response without a request');
    pending.timer.cancel();
    // Four bytes with the length come before `start`.
    this.#options.counters?.received(4 + end - start);
    try {
      // The caller continues in a later microtask, when the buffer may contain other bytes.
      pending.resolve(decode(pending, new Reader(pending.copyFrame(buffer, start, end))));
    } catch (error) {
      const message = `${this.#name} sent an invalid response to ${pending.api.name}`;
      pending.reject(new ChannelError('malformed', message, error));
      throw error;
    }
    return true;
  }

  #onTimeout({ api }: PendingRequest): void {
    // The responses to later requests come after this one, so they are lost too.
    const message = `${this.#name} did not respond to ${api.name} in time`;
    this.#fail(new ChannelError('timed-out', message));
  }

  #onClosed(error: Error | undefined): void {
    const failure = this.#isOpened ? 'closed' : 'unreachable';
    const event = this.#isOpened ? 'was closed' : 'could not be opened';
    this.#fail(new ChannelError(failure, `the connection to ${this.#name} ${event}`, error));
  }

  #fail(error: ChannelError): void {
    if (this.#failure !== undefined) return;
    this.#failure = error;
    this.#reauthentication?.cancel();
    this.#link.destroy();
    this.#assembler.close();
    this.#connecting?.reject(error);
    for (const { timer, reject } of this.#pending.splice(0)) {
      timer.cancel();
      reject(error);
    }
    for (const listener of this.#closeListeners.splice(0)) listener();
  }
}

function decode({ api, version, correlationId }: PendingRequest, reader: Reader): unknown {
  const id = readResponseHeader(reader, api, version);
  if (id !== correlationId) {
    throw new MalformedFrameError(`a response to request ${id} instead of ${correlationId}`);
  }
  if (api === ApiVersions && isUnsupportedVersion(reader)) {
    // A node that does not support the version responds in version 0 (KIP-511).
    return decodeResponse(api, 0, reader);
  }
  return decodeResponse(api, version, reader);
}

function isUnsupportedVersion(reader: Reader): boolean {
  const { position } = reader;
  const errorCode = reader.int16();
  reader.position = position;
  return errorCode === Errors.UNSUPPORTED_VERSION;
}
