/**
 * A connection of a virtual process. A pause or a network partition blocks it: it then stops
 * reading, and queues writes and events in their order. As with TCP, data is delayed but not lost.
 */
import type { ConnectOptions, Link, LinkOwner } from '../../../platform/platform';
import type { VirtualProcess } from './virtual-process';

/** Stands between a node and a real connection, as the node's `Link` and the real one's owner. */
export class ProcessLink implements Link, LinkOwner {
  /** The real connection. Undefined while an outgoing link has been blocked from the start. */
  #base: Link | undefined;
  /** The node's handler. Undefined before it has accepted the link, and after the close. */
  #owner: LinkOwner | undefined;
  /** The destination of an outgoing link until `#base` exists. Undefined for an incoming one. */
  #destination: Pick<ConnectOptions, 'host' | 'port'> | undefined;
  /** The calls and events that were queued while the link was blocked. */
  #queuedActions: (() => void)[] = [];
  /**
   * The socket requests the buffer for its first read immediately. If there is no owner to ask yet,
   * it gets this buffer of one byte, and `received` copies the byte to the owner.
   */
  #standInBuffer: Uint8Array | undefined;
  #isPausedByOwner = false;
  #isDestroyed = false;
  #isKilled = false;

  /** The link calls `onRelease` when it has ended and no longer needs `onBlockChange`. */
  constructor(
    private readonly nodeProcess: VirtualProcess,
    private readonly isBlocked: () => boolean,
    private readonly onRelease: () => void,
  ) {}

  /** Connects as soon as the link is not blocked. */
  connect(
    { host, port }: ConnectOptions,
    owner: LinkOwner,
    openBase: (owner: LinkOwner) => Link,
  ): void {
    this.#destination = { host, port };
    this.#owner = owner;
    this.#runWhenUnblocked(() => {
      this.#base = openBase(this);
      if (this.#isPausedByOwner) this.#base.pause();
    });
  }

  /** Accepts a connection as soon as the link is not blocked. */
  accept(base: Link, createOwner: (link: Link) => LinkOwner): void {
    this.#base = base;
    if (this.isBlocked()) base.pause();
    this.#runWhenUnblocked(() => {
      this.#owner = createOwner(this);
      if (!this.#isPausedByOwner) base.resume();
    });
  }

  /** Stops reading, or runs the queued actions. Call it whenever `isBlocked` may have changed. */
  onBlockChange(): void {
    if (this.isBlocked()) {
      this.#base?.pause();
      return;
    }

    const actions = this.#queuedActions;
    this.#queuedActions = [];
    // An action can block the link again, and the remaining ones then go back into the queue.
    for (const action of actions) this.#runWhenUnblocked(action);
    if (!this.#isPausedByOwner && !this.isBlocked()) this.#base?.resume();
  }

  /** Drops the connection of a killed process. Only the other side notices. */
  kill(): void {
    this.#isKilled = true;
    this.#queuedActions = [];
    this.#base?.destroy();
    this.onRelease();
  }

  // The node calls the following members of `Link`. An unknown address is '' with port 0.

  get remoteAddress(): string {
    return this.#base?.remoteAddress ?? this.#destination?.host ?? '';
  }

  get remotePort(): number {
    return this.#base?.remotePort ?? this.#destination?.port ?? 0;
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

  /** Does not count the writes in `#queuedActions`. */
  get queuedBytes(): number {
    return this.#base?.queuedBytes ?? 0;
  }

  write(bytes: Uint8Array, written?: (error?: Error) => void): void {
    const onWritten = written && ((error?: Error) => this.#runWhenUnblocked(() => written(error)));
    this.#runWhenUnblocked(() => this.#base?.write(bytes, onWritten));
  }

  pause(): void {
    this.#isPausedByOwner = true;
    this.#base?.pause();
  }

  resume(): void {
    this.#isPausedByOwner = false;
    if (!this.isBlocked()) this.#base?.resume();
  }

  end(): void {
    this.#runWhenUnblocked(() => this.#base?.end());
  }

  destroy(mode?: 'reset'): void {
    if (this.#isDestroyed) return;
    this.#isDestroyed = true;
    const base = this.#base;
    if (base !== undefined && !this.isBlocked()) {
      base.destroy(mode);
      return;
    }

    // The owner sees the close in the next turn, but the other side only once the block has ended.
    this.#queuedActions = [];
    if (base !== undefined) this.#queuedActions.push(() => base.destroy(mode));
    this.nodeProcess.runLater(() => this.#reportClosed());
  }

  // The real connection calls the following members of `LinkOwner`.

  opened(): void {
    this.#runWhenUnblocked(() => this.#owner?.opened?.(this));
  }

  buffer(): Uint8Array {
    this.#standInBuffer = undefined;
    if (this.#owner !== undefined) return this.#owner.buffer();
    this.#standInBuffer = new Uint8Array(1);
    return this.#standInBuffer;
  }

  /** This needs no queue, because a blocked link has paused the real connection. */
  received(length: number): void {
    if (this.#isKilled) return;
    if (this.#standInBuffer !== undefined) this.#owner?.buffer().set(this.#standInBuffer);
    this.#owner?.received(length);
  }

  ended(): void {
    this.#runWhenUnblocked(() => this.#owner?.ended());
  }

  closed(error?: Error): void {
    this.#runWhenUnblocked(() => this.#reportClosed(error));
  }

  /** Tells the owner only once, although both `destroy` and the real connection can call this. */
  #reportClosed(error?: Error): void {
    const owner = this.#owner;
    this.#owner = undefined;
    // A queued `destroy` still needs a call of `onBlockChange`.
    if (this.#queuedActions.length === 0) this.onRelease();
    if (!this.#isKilled) owner?.closed(error);
  }

  /** Runs `action` now, unless the link is blocked or earlier actions are still queued. */
  #runWhenUnblocked(action: () => void): void {
    if (this.#isKilled) return;
    if (this.isBlocked() || this.#queuedActions.length > 0) this.#queuedActions.push(action);
    else action();
  }
}
