/**
 * A connection over a socket of `node:net`. If possible, the socket reads directly into the memory
 * of the connection's owner (`onread`). This is 2 to 4 times as fast as 'data' events, which
 * allocate 64 KiB for each read. On Windows and in Bun, it uses 'data' events. With TLS, it copies
 * each decrypted record to the owner.
 */
import fs from 'node:fs';
import type { Socket } from 'node:net';
import timers from 'node:timers';
import { plainAddress } from '../../base/addresses';
import { asError, systemErrorCode } from '../../base/system-error';
import { type OnRead, stopReading } from '../node-internals';
import type { FileSender, Link, LinkOwner, Logger } from '../platform';
import type { AcceptBursts } from './accept-bursts';

const { setImmediate } = timers;
const { writeSync } = fs;

/**
 * After this many bytes the other sockets get a turn, because libuv reads one socket up to 32 times
 * in a row. With 64 KiB requests on 8 connections this reduces the p99 latency from 23 to 3.6 ms.
 */
export const READ_BUDGET_BYTES = 1024 * 1024;
/** A 'data' event counts as at least this much, because a TLS record can hold a single byte. */
const MIN_CHUNK_COST_BYTES = 1024;
/** After a read of this size, more of the same request probably waits in the socket. */
const LONG_READ_BYTES = 16 * 1024;

export interface LinkAddresses {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly localPort: number;
}

export class NodeLink implements Link {
  remoteAddress: string;
  remotePort: number;
  readonly localAddress: string;
  localPort: number;
  peerName: string | undefined;

  #owner: LinkOwner | undefined;
  #socket: Socket | undefined;
  /** The socket of a TLS handshake that has not finished. */
  #handshake: Socket | undefined;
  /** Calls that the owner made inside `accept`, before the socket was attached. */
  #early: (() => void)[] = [];
  /** The file descriptor of the socket; -1 if all writes must go through the stream. */
  #descriptor = -1;
  #error: Error | undefined;
  #isPaused = false;
  #isParked = false;
  #isReceiving = false;
  #isDestroyed = false;
  #hasEnded = false;
  /** The peer has ended its side, but the owner has not been notified yet. */
  #isEndWaiting = false;
  #budgetBytes = READ_BUDGET_BYTES;
  /** Bytes that were read, but not passed on, because the link was paused in between. */
  #rest: Uint8Array | undefined;
  readonly #log: Logger;
  readonly #bursts: AcceptBursts;

  constructor(addresses: LinkAddresses, log: Logger, bursts: AcceptBursts) {
    this.remoteAddress = plainAddress(addresses.remoteAddress);
    this.remotePort = addresses.remotePort;
    this.localAddress = plainAddress(addresses.localAddress);
    this.localPort = addresses.localPort;
    this.#log = log;
    this.#bursts = bursts;
  }

  get queuedBytes(): number {
    return this.#socket?.writableLength ?? 0;
  }

  write(bytes: Uint8Array, written?: (error?: Error) => void): void {
    const socket = this.#socket;
    if (socket === undefined) {
      this.#early.push(() => this.write(bytes, written));
    } else if (this.#hasEnded) {
      // The stream would emit an error event, although the link is closing anyway.
      setImmediate(() => this.#guarded(() => written?.(new Error('the link has ended'))));
    } else if (written === undefined) {
      socket.write(bytes);
    } else {
      socket.write(bytes, (error) => this.#guarded(() => written(error ?? undefined)));
    }
  }

  /** Writes to the descriptor, which costs much less CPU time than a write to Node's stream. */
  tryWrite(bytes: Uint8Array, start: number, end: number): number {
    if (!this.#mayUseDescriptor()) return 0;
    try {
      return writeSync(this.#descriptor, bytes, start, end - start);
    } catch (error) {
      if (systemErrorCode(error) !== 'EAGAIN') this.#socket?.destroy(asError(error));
      return 0;
    }
  }

  trySendFile(file: FileSender, position: number, length: number): number | undefined {
    if (this.#descriptor < 0) return undefined;
    if (!this.#mayUseDescriptor()) return 0;
    return file.sendTo(this.#descriptor, position, length);
  }

  #mayUseDescriptor(): boolean {
    const socket = this.#socket;
    // After `destroy`, the system may have given the number to another file.
    if (this.#descriptor < 0 || socket === undefined || socket.destroyed) return false;
    return !this.#hasEnded && socket.writableLength === 0;
  }

  pause(): void {
    if (this.#isPaused) return;
    this.#isPaused = true;
    if (!this.#isReceiving) this.#socket?.pause();
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    if (!this.#isReceiving) this.#continueReading();
  }

  end(): void {
    if (this.#socket === undefined) {
      this.#early.push(() => this.end());
      return;
    }
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#socket.end();
  }

  destroy(how?: 'reset'): void {
    this.#isDestroyed = true;
    this.#rest = undefined;
    const socket = this.#socket;
    if (socket === undefined && this.#handshake === undefined) {
      this.#early.push(() => this.destroy());
    } else if (socket === undefined || 'encrypted' in socket) {
      // Node emits the events of a TLS socket while OpenSSL is still reading. Destroying the socket
      // there can free OpenSSL's state, which causes a segmentation fault.
      this.#hasEnded = true;
      stopReading(socket ?? this.#handshake);
      setImmediate(() => (this.#socket ?? this.#handshake)?.destroy());
    } else if (how === 'reset') socket.resetAndDestroy();
    else socket.destroy();
  }

  /** Closes the link. Its owner gets the first error. */
  fail(error: Error): void {
    this.#error ??= error;
    // Node keeps a TLS socket open after an error in the protocol.
    if (this.#socket?.destroyed !== true) this.destroy();
  }

  /** Must be called before `attach`. */
  own(owner: LinkOwner): void {
    this.#owner = owner;
  }

  /** The `onread` option of the socket. */
  readonly onRead: OnRead = {
    buffer: () => this.#buffer(),
    callback: (length) => {
      this.#receive(length);
      return this.#isReading();
    },
  };

  /**
   * Takes bytes that are valid only during this call. Returns whether the socket may keep reading.
   * Even if not, Node still passes on all TLS records that it has read.
   */
  decrypted(bytes: Uint8Array): boolean {
    const earlier = this.#rest;
    if (earlier === undefined) this.#feed(bytes);
    if (this.#rest === undefined) return this.#isReading();
    this.#rest = Buffer.concat(earlier === undefined ? [this.#rest] : [earlier, bytes]);
    return false;
  }

  /**
   * Until `attach` or `handshakeFailed`, the owner can only destroy the link. Returns false if it
   * already has.
   */
  startHandshake(socket: Socket): boolean {
    this.#handshake = socket;
    if (!this.#isDestroyed) return true;
    socket.on('close', () => this.handshakeFailed());
    socket.destroy();
    return false;
  }

  /** Closes the link and tells its owner. */
  handshakeFailed(error?: Error): void {
    const isExpected = this.#isDestroyed;
    this.destroy();
    this.#early = [];
    this.#guarded(() => this.#owner?.closed(isExpected ? undefined : error));
  }

  /**
   * `usesDataEvents` means that the socket was created without `onread` and emits 'data' events.
   * Pass the `descriptor` of a connected socket without TLS to enable `tryWrite`.
   */
  attach(socket: Socket, usesDataEvents: boolean, descriptor = -1): void {
    this.#descriptor = descriptor;
    this.#socket = socket;
    socket.on('error', (error) => this.fail(error));
    socket.on('end', () => {
      this.#isEndWaiting = true;
      this.#reportEnd();
    });
    socket.on('close', () => {
      this.#isDestroyed = true;
      this.#rest = undefined;
      this.#guarded(() => this.#owner?.closed(this.#error));
    });
    if (usesDataEvents) socket.on('data', (chunk: Uint8Array) => this.#feed(chunk));
    const early = this.#early;
    this.#early = [];
    for (const action of early) action();
  }

  /** Notifies the owner that the link is connected. */
  opened(addresses: Partial<LinkAddresses>): void {
    this.localPort = addresses.localPort ?? 0;
    this.remoteAddress = plainAddress(addresses.remoteAddress ?? this.remoteAddress);
    if (!this.#isDestroyed) this.#guarded(() => this.#owner?.opened?.(this));
  }

  /** Starts reading, unless the owner has paused the link. */
  start(): void {
    if (this.#isPaused) this.#socket?.pause();
    else this.#socket?.resume();
  }

  #isReading(): boolean {
    return !this.#isPaused && !this.#isParked && !this.#isDestroyed;
  }

  #receive(length: number): void {
    this.#isReceiving = true;
    this.#guarded(() => this.#owner?.received(length));
    this.#isReceiving = false;
    this.#budgetBytes -= length;
    if (this.#budgetBytes <= 0 || (this.#bursts.isRunning && length < LONG_READ_BYTES))
      this.#park();
  }

  #feed(chunk: Uint8Array): void {
    this.#budgetBytes -= Math.max(MIN_CHUNK_COST_BYTES - chunk.byteLength, 0);
    let rest = chunk;
    while (rest.byteLength > 0 && this.#isReading()) {
      const into = this.#buffer();
      const length = Math.min(into.byteLength, rest.byteLength);
      into.set(rest.subarray(0, length));
      rest = rest.subarray(length);
      this.#receive(length);
    }
    if (this.#isReading() || this.#isDestroyed) return;
    if (rest.byteLength > 0) this.#rest = rest;
    this.#socket?.pause();
  }

  /** Stops reading until the other sockets, and new connections, have had their turn. */
  #park(): void {
    this.#budgetBytes = READ_BUDGET_BYTES;
    if (this.#isParked) return;
    this.#isParked = true;
    this.#bursts.afterwards(() => {
      this.#isParked = false;
      this.#continueReading();
    });
  }

  #continueReading(): void {
    const rest = this.#rest;
    if (rest !== undefined && this.#isReading()) {
      this.#rest = undefined;
      this.#feed(rest);
    }
    if (this.#rest === undefined && this.#isReading()) this.#socket?.resume();
    this.#reportEnd();
  }

  /** A paused stream emits 'end' too. The owner would then drop the requests that still wait. */
  #reportEnd(): void {
    if (!this.#isEndWaiting || this.#rest !== undefined || !this.#isReading()) return;
    this.#isEndWaiting = false;
    this.#guarded(() => this.#owner?.ended());
  }

  #buffer(): Uint8Array {
    let buffer: Uint8Array | undefined;
    if (!this.#isDestroyed) {
      this.#guarded(() => {
        buffer = this.#owner?.buffer();
      });
    }
    // Node requests a buffer even if the link is closing.
    return buffer ?? Buffer.allocUnsafe(1);
  }

  /** If the owner throws, only its own link is closed. */
  #guarded(call: () => void): void {
    try {
      call();
    } catch (error) {
      const { remoteAddress, remotePort } = this;
      const told = { error, remoteAddress, remotePort };
      const event = 'connection closed after an internal error';
      this.#log.recurring('error', event, told, String(error));
      this.destroy();
    }
  }
}
