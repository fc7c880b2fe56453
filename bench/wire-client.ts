/** A simple client for several nodes. It retries immediately, on any node. */
import { Channel, channelBuffers } from '../src/client/channel';
import { nodePlatform } from '../src/platform/node';
import type { AnyApi, RequestDraft, ResponseOf } from '../src/protocol/api';

const CONNECT_TIMEOUT_MS = 500;

const channelPlatform = { ...nodePlatform(), buffers: channelBuffers() };

export class WireClient {
  readonly #ports: readonly number[];
  readonly #requestTimeoutMs: number;
  readonly #channels = new Map<number, Promise<Channel>>();
  #next = 0;

  constructor(ports: readonly number[], requestTimeoutMs: number) {
    this.#ports = ports;
    this.#requestTimeoutMs = requestTimeoutMs;
  }

  /** Rejects with ChannelError. */
  async request<A extends AnyApi>(
    port: number,
    api: A,
    body: RequestDraft<A>,
  ): Promise<ResponseOf<A>> {
    const channel = await this.#channel(port);
    return channel.request(api, 'newest', body);
  }

  /** Sends the request to the next node each time. Rejects with ChannelError. */
  requestAny<A extends AnyApi>(api: A, body: RequestDraft<A>): Promise<ResponseOf<A>> {
    this.#next = (this.#next + 1) % this.#ports.length;
    return this.request(this.#ports[this.#next] as number, api, body);
  }

  close(): void {
    for (const channel of this.#channels.values()) {
      channel.then(
        (opened) => opened.close(),
        // The connection was never established.
        () => undefined,
      );
    }
  }

  #channel(port: number): Promise<Channel> {
    const known = this.#channels.get(port);
    if (known !== undefined) return known;
    const opening = this.#open(port);
    const forget = (): void => {
      if (this.#channels.get(port) === opening) this.#channels.delete(port);
    };
    this.#channels.set(port, opening);
    opening.then((channel) => channel.onClosed(forget), forget);
    return opening;
  }

  async #open(port: number): Promise<Channel> {
    const channel = await Channel.connect(channelPlatform, {
      host: '127.0.0.1',
      port,
      clientId: 'bench',
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
      requestTimeoutMs: this.#requestTimeoutMs,
    });
    await channel.fetchApiVersions();
    return channel;
  }
}
