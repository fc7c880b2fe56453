/**
 * One side of a simulated connection. Written bytes wait in the sender's queue, are flushed to the
 * network, arrive in order after a delay, and are read in chunks of any size. The sender must wait
 * if the receiver does not read.
 */
import type { DiskFile, FileSender, Link, LinkOwner } from '../../../src/platform/platform';
import type { SimulatedNetworks } from './simulated-network';
import type { SimulatedProcess } from './simulated-process';

/** The receive buffer of the system. */
const WINDOW_BYTES = 256 * 1024;

export interface LinkEndpoint {
  readonly proc: SimulatedProcess;
  readonly host: string;
  readonly port: number;
}

interface Queued {
  readonly bytes: Uint8Array;
  sent: number;
  readonly written: ((error?: Error) => void) | undefined;
}

/** What is sent: bytes, the end of the stream, or a reset. */
type Packet =
  | { readonly kind: 'bytes'; readonly bytes: Buffer }
  | { readonly kind: 'end' }
  | { readonly kind: 'reset' };

export class SimulatedLink implements Link {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly localPort: number;
  readonly proc: SimulatedProcess;
  readonly place: LinkEndpoint;
  peerName?: string;

  readonly #networks: SimulatedNetworks;
  #peer: SimulatedLink | undefined;
  #owner: LinkOwner | undefined;
  /** Data that is not flushed yet. */
  #queue: Queued[] = [];
  #queuedBytes = 0;
  #isFlushScheduled = false;
  /** Flushed bytes that the peer has not read yet. */
  #unreadBytes = 0;
  /** The arrival time of the last packet. Later packets must not overtake it. */
  #lastArrivalUs = 0;
  /** Received data that is not read yet. */
  #arrived: Buffer[] = [];
  #hasEnded = false;
  #isEndSent = false;
  #isEndArrived = false;
  #isEndReported = false;
  #isPaused = false;
  #isReadScheduled = false;
  #isOpen = false;
  #isGone = false;
  #isCloseReported = false;
  #error: Error | undefined;

  constructor(
    networks: SimulatedNetworks,
    place: LinkEndpoint,
    remote: Omit<LinkEndpoint, 'proc'>,
  ) {
    this.#networks = networks;
    this.place = place;
    this.proc = place.proc;
    this.remoteAddress = remote.host;
    this.remotePort = remote.port;
    this.localAddress = place.host;
    this.localPort = place.port;
  }

  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  get isGone(): boolean {
    return this.#isGone;
  }

  /** Sets the owner. If the connection has already failed, the owner is informed. */
  own(owner: LinkOwner): void {
    this.#owner = owner;
    if (this.#isGone) this.#later(() => this.#close());
  }

  /** Sets the other side of the connection. */
  pairWith(peer: SimulatedLink): void {
    this.#peer = peer;
  }

  /** The connection is established. The side that connected is informed. */
  open(isAsked: boolean): void {
    if (this.#isGone) return;
    this.#isOpen = true;
    if (isAsked) this.#guarded(() => this.#owner?.opened?.(this));
    this.#scheduleFlush();
    this.#scheduleRead();
  }

  write(bytes: Uint8Array, written?: (error?: Error) => void): void {
    if (this.#isGone || this.#hasEnded) {
      this.#later(() => written?.(new Error('the link has ended')));
      return;
    }
    this.#queue.push({ bytes, sent: 0, written });
    this.#queuedBytes += bytes.byteLength;
    this.#scheduleFlush();
  }

  /** Like the system, it takes what fits. Simulated sockets have no descriptors, so it reads. */
  trySendFile(file: FileSender & Pick<DiskFile, 'read'>, position: number, length: number): number {
    if (this.#isGone || this.#hasEnded) return 0;
    const room = Math.max(0, WINDOW_BYTES - this.#queuedBytes);
    const bytes = Buffer.allocUnsafe(Math.min(length, room));
    const count = file.read(bytes, 0, bytes.length, position);
    if (count > 0) this.write(bytes.subarray(0, count));
    return count;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#scheduleRead();
  }

  end(): void {
    if (this.#hasEnded || this.#isGone) return;
    this.#hasEnded = true;
    this.#scheduleFlush();
  }

  destroy(): void {
    if (this.#isGone) return;
    const peer = this.#peer;
    // The system closes the connection: normally, or with a reset if there is unread data.
    const isRude = this.#arrived.length > 0 || this.#networks.rng.chance(0.3);
    if (peer !== undefined) this.#send(peer, isRude ? { kind: 'reset' } : { kind: 'end' });
    this.fail(undefined);
  }

  /** The process has ended. Its system closes the connection, unless the machine is down, too. */
  abandon(isMachineAlive: boolean): void {
    if (isMachineAlive) this.destroy();
    else this.#isGone = true;
  }

  /** Breaks the connection on both sides, as if a router had lost its state. */
  breakBoth(): void {
    this.#peer?.fail(networkError('ECONNRESET', 'read'));
    this.fail(networkError('ECONNRESET', 'read'));
  }

  /** Breaks this side of the link. The owner is informed in a separate event. */
  fail(error: Error | undefined): void {
    if (this.#isGone) return;
    this.#isGone = true;
    this.#error = error;
    this.#arrived = [];
    this.#networks.forget(this);
    this.#later(() => this.#close());
  }

  #close(): void {
    if (this.#isCloseReported || this.#owner === undefined) return;
    this.#isCloseReported = true;
    const queue = this.#queue;
    this.#queue = [];
    this.#queuedBytes = 0;
    for (const { written } of queue) {
      this.#guarded(() => written?.(this.#error ?? new Error('the link is closed')));
    }
    this.#guarded(() => this.#owner?.closed(this.#error));
  }

  #scheduleFlush(): void {
    if (this.#isFlushScheduled || !this.#isOpen || this.#isGone) return;
    this.#isFlushScheduled = true;
    this.#networks.schedule(this.#networks.rng.between(1, 40), this.proc, () => {
      this.#isFlushScheduled = false;
      this.#flush();
    });
  }

  /** Sends as much as the receive buffer can take. */
  #flush(): void {
    const peer = this.#peer;
    if (this.#isGone || peer === undefined) return;
    const parts: Uint8Array[] = [];
    const done: Queued[] = [];
    while (this.#queue.length > 0 && this.#unreadBytes < WINDOW_BYTES) {
      const first = this.#queue[0] as Queued;
      const room = WINDOW_BYTES - this.#unreadBytes;
      const part = first.bytes.subarray(first.sent, first.sent + room);
      parts.push(part);
      first.sent += part.byteLength;
      this.#unreadBytes += part.byteLength;
      this.#queuedBytes -= part.byteLength;
      if (first.sent === first.bytes.byteLength) done.push(this.#queue.shift() as Queued);
    }
    // Copy the bytes now and not when they were written, to detect buffers that are changed too
    // early.
    if (parts.length > 0) this.#send(peer, { kind: 'bytes', bytes: Buffer.concat(parts) });
    for (const { written } of done) this.#guarded(() => written?.());
    if (this.#hasEnded && this.#queue.length === 0 && !this.#isEndSent && !this.#isGone) {
      this.#isEndSent = true;
      this.#send(peer, { kind: 'end' });
      this.#closeIfBothEnded();
    }
  }

  #send(peer: SimulatedLink, packet: Packet): void {
    const arrivalUs = this.#networks.arrivalUs(this.place.host, peer.place.host);
    if (arrivalUs === undefined) return;
    this.#lastArrivalUs = Math.max(this.#lastArrivalUs + 1, arrivalUs);
    this.#networks.deliver(this.#lastArrivalUs, this, peer, () => peer.#arrive(packet));
  }

  #arrive(packet: Packet): void {
    if (this.#isGone) {
      // There is no process any more, so the sender gets a reset.
      if (packet.kind === 'bytes' && this.#peer !== undefined && !this.#peer.isGone) {
        const peer = this.#peer;
        this.#send(peer, { kind: 'reset' });
      }
      return;
    }
    switch (packet.kind) {
      case 'bytes':
        this.#arrived.push(packet.bytes);
        break;
      case 'end':
        this.#isEndArrived = true;
        break;
      case 'reset':
        this.fail(networkError('ECONNRESET', 'read'));
        return;
    }
    this.#scheduleRead();
  }

  #scheduleRead(): void {
    const isSomethingThere =
      this.#arrived.length > 0 || (this.#isEndArrived && !this.#isEndReported);
    if (!isSomethingThere || !this.#isOpen) return;
    if (this.#isReadScheduled || this.#isPaused || this.#isGone) return;
    this.#isReadScheduled = true;
    this.#networks.schedule(this.#networks.rng.between(0, 20), this.proc, () => {
      this.#isReadScheduled = false;
      if (!this.#isGone && !this.#isPaused) this.#read();
    });
  }

  #read(): void {
    const first = this.#arrived[0];
    if (first === undefined) {
      this.#reportEnd();
      return;
    }
    this.#guarded(() => {
      const into = this.#owner?.buffer() as Uint8Array;
      const length = this.#take(into);
      this.#networks.traceBytes(into.subarray(0, length));
      this.#unreadByPeer(length);
      this.#owner?.received(length);
    });
    this.#scheduleRead();
  }

  /** Copies received bytes to `into`, sometimes fewer than available. */
  #take(into: Uint8Array): number {
    const { rng } = this.#networks;
    let room = into.byteLength;
    if (rng.chance(0.1)) room = Math.min(room, rng.between(1, 64));
    let length = 0;
    while (this.#arrived.length > 0 && length < room) {
      const next = this.#arrived[0] as Buffer;
      const part = next.subarray(0, room - length);
      into.set(part, length);
      length += part.byteLength;
      if (part.byteLength === next.byteLength) this.#arrived.shift();
      else this.#arrived[0] = next.subarray(part.byteLength);
    }
    return length;
  }

  #unreadByPeer(length: number): void {
    const peer = this.#peer;
    if (peer === undefined) return;
    peer.#unreadBytes -= length;
    peer.#scheduleFlush();
  }

  #reportEnd(): void {
    if (this.#isEndReported) return;
    this.#isEndReported = true;
    this.#guarded(() => this.#owner?.ended());
    this.#closeIfBothEnded();
  }

  #closeIfBothEnded(): void {
    if (this.#isEndSent && this.#isEndReported) this.fail(undefined);
  }

  #later(action: () => void): void {
    this.#networks.schedule(0, this.proc, () => this.#guarded(action));
  }

  #guarded(action: () => void): void {
    try {
      action();
    } catch (error) {
      this.#networks.ownerFailed(this, error);
      this.destroy();
    }
  }
}

/** Creates an error like those of Node.js. */
export function networkError(code: string, syscall: string): Error {
  return Object.assign(new Error(`${syscall} ${code}`), { code, syscall });
}
