/** A connection of a virtual process. While it is blocked, no data passes in either direction. */
import type { ConnectOptions, Link, LinkOwner } from '../../../platform/platform';
import type { VirtualProcess } from './virtual-process';

export class ProcessLink implements Link, LinkOwner {
  #base: Link | undefined;
  #owner: LinkOwner | undefined;
  #remote = { address: '', port: 0 };
  /** The calls and events that were queued while the link was blocked. */
  #held: (() => void)[] = [];
  /** The socket requests the buffer for its first read immediately, even without an owner yet. */
  #firstByte: Uint8Array | undefined;
  #isPaused = false;
  #isDestroyed = false;
  #isKilled = false;

  constructor(
    private readonly nodeProcess: VirtualProcess,
    private readonly isBlocked: () => boolean,
    private readonly onRelease: () => void,
  ) {}

  /** Connects as soon as the link is not blocked. */
  connecting(
    { host, port }: ConnectOptions,
    owner: LinkOwner,
    connect: (owner: LinkOwner) => Link,
  ): void {
    this.#remote = { address: host, port };
    this.#owner = owner;
    this.#pass(() => {
      this.#base = connect(this);
      if (this.#isPaused) this.#base.pause();
    });
  }

  /** Accepts a connection as soon as the link is not blocked. */
  accepted(base: Link, accept: (link: Link) => LinkOwner): void {
    this.#base = base;
    if (this.isBlocked()) base.pause();
    this.#pass(() => {
      this.#owner = accept(this);
      if (!this.#isPaused) base.resume();
    });
  }

  /** Call this when the result of `isBlocked` may have changed. */
  update(): void {
    if (this.isBlocked()) {
      this.#base?.pause();
      return;
    }
    const held = this.#held;
    this.#held = [];
    for (const action of held) this.#pass(action);
    if (!this.#isPaused && !this.isBlocked()) this.#base?.resume();
  }

  /** The process was killed: the other side loses the connection. */
  break(): void {
    this.#isKilled = true;
    this.#held = [];
    this.#base?.destroy();
    this.onRelease();
  }

  get remoteAddress(): string {
    return this.#base?.remoteAddress ?? this.#remote.address;
  }

  get remotePort(): number {
    return this.#base?.remotePort ?? this.#remote.port;
  }

  get localAddress(): string {
    return this.#base?.localAddress ?? '';
  }

  get localPort(): number {
    return this.#base?.localPort ?? 0;
  }

  get peerName(): string | undefined {
    return this.#base?.peerName;
  }

  get queuedBytes(): number {
    return this.#base?.queuedBytes ?? 0;
  }

  write(bytes: Uint8Array, written?: (error?: Error) => void): void {
    const onWritten = written && ((error?: Error) => this.#pass(() => written(error)));
    this.#pass(() => this.#base?.write(bytes, onWritten));
  }

  pause(): void {
    this.#isPaused = true;
    this.#base?.pause();
  }

  resume(): void {
    this.#isPaused = false;
    if (!this.isBlocked()) this.#base?.resume();
  }

  end(): void {
    this.#pass(() => this.#base?.end());
  }

  destroy(how?: 'reset'): void {
    if (this.#isDestroyed) return;
    this.#isDestroyed = true;
    const base = this.#base;
    if (base !== undefined && !this.isBlocked()) {
      base.destroy(how);
      return;
    }
    // The other side learns this when the link is not blocked any more.
    this.#held = base === undefined ? [] : [() => base.destroy()];
    this.nodeProcess.runLater(() => this.#closedOnce(undefined));
  }

  opened(): void {
    this.#pass(() => this.#owner?.opened?.(this));
  }

  buffer(): Uint8Array {
    this.#firstByte = undefined;
    if (this.#owner !== undefined) return this.#owner.buffer();
    this.#firstByte = new Uint8Array(1);
    return this.#firstByte;
  }

  received(length: number): void {
    if (this.#isKilled) return;
    if (this.#firstByte !== undefined) this.#owner?.buffer().set(this.#firstByte);
    this.#owner?.received(length);
  }

  ended(): void {
    this.#pass(() => this.#owner?.ended());
  }

  closed(error?: Error): void {
    this.#pass(() => this.#closedOnce(error));
  }

  #closedOnce(error: Error | undefined): void {
    const owner = this.#owner;
    this.#owner = undefined;
    if (this.#held.length === 0) this.onRelease();
    if (!this.#isKilled) owner?.closed(error);
  }

  /** Runs `action` as soon as the link is not blocked. */
  #pass(action: () => void): void {
    if (this.#isKilled) return;
    if (this.isBlocked() || this.#held.length > 0) this.#held.push(action);
    else action();
  }
}
