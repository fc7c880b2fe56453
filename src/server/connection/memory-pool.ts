/**
 * Memory for requests that are incomplete or have to wait. All connections share it. It is under
 * pressure above `queued.max.request.bytes`. Ordinary requests never wait for it, because anyone
 * can exhaust it. Instead, very large requests are read one at a time, and the connections that
 * hold the most memory for the longest are closed. See docs/decisions/unfinished-requests.md.
 */
import type { MonotonicMs } from '../../base/times';
import type { FrameAssembler } from '../../protocol/frame-assembler';

const MIB = 1024 * 1024;
/** Under memory pressure, larger requests are read one at a time. Clients default to 1 MiB. */
const LARGE_REQUEST_BYTES = 16 * MIB;
/** The memory reserved for ordinary requests under memory pressure. */
const RESERVE_BYTES = 64 * MIB;
/** A connection stalls if it receives less than this fraction of its buffer within this time. */
const PROGRESS_SHARE = 1 / 32;
const STALL_MS = 1_000;
/** Buffers that were just allocated are compared by their size. */
const MIN_AGE_MS = 10;
/**
 * The fraction that all unauthenticated clients share. Their buffers can be several times
 * as large as the bytes in them.
 */
const UNAUTHENTICATED_SHARE = 1 / 16;

const FIX = 'send each request without pauses, or raise queued.max.request.bytes';

export interface MemoryUser {
  closeWithReason(reason: string, fields?: { readonly fix: string }): void;
  /** The result of `mustWait` may have changed. */
  onMemoryChanged(): void;
}

type Frames = Pick<FrameAssembler, 'allocatedBytes' | 'bufferedBytes' | 'incompleteFrameBytes'>;

/** The buffer of one connection, since the connection last handled a request. */
interface BufferUsage {
  allocatedBytes: number;
  bufferedBytes: number;
  readonly sinceMs: MonotonicMs;
  /** When the connection last made progress, and how many bytes it had then. */
  progressMs: MonotonicMs;
  progressBytes: number;
}

export class RequestMemoryPool {
  readonly #usages = new Map<MemoryUser, BufferUsage>();
  #allocatedBytes = 0;
  /** Above this, connections are closed even if they make progress. */
  readonly #hardLimitBytes: number;
  /** The connections that are receiving a large request. */
  readonly #large = new Map<MemoryUser, BufferUsage>();
  /** Under memory pressure, the only one of them that may continue. */
  #onlyLarge: MemoryUser | undefined;
  /** The bytes of each client that has not authenticated, oldest first. */
  readonly #unauthenticated = new Map<MemoryUser, number>();
  #unauthenticatedBytes = 0;

  constructor(
    private readonly clock: { monotonicMs(): MonotonicMs },
    private readonly maxBytes: number,
    maxRequestBytes: number,
  ) {
    // One request can cross the limit while another one has its turn.
    this.#hardLimitBytes = maxBytes + 2 * maxRequestBytes + RESERVE_BYTES;
  }

  /** Whether the connection has to stop reading, because another large request has its turn. */
  mustWait(user: MemoryUser): boolean {
    return this.#onlyLarge !== undefined && this.#onlyLarge !== user && this.#large.has(user);
  }

  /** Call this after a connection has read or handled something. It may close any connection. */
  update(user: MemoryUser, frames: Frames, hasHandledRequest: boolean): void {
    const { allocatedBytes } = frames;
    if (allocatedBytes === 0 && this.#usages.size === 0) return;
    if (allocatedBytes === 0 || hasHandledRequest) this.#untrack(user);
    if (allocatedBytes > 0) this.#track(user, frames);
    if (this.#allocatedBytes > this.#hardLimitBytes) this.#closeCostliest();
    this.#assignTurn();
  }

  /**
   * Sets how many bytes a client holds before it has authenticated. Closes the oldest of these
   * clients if they hold too much together, so that they cannot take the memory of real users.
   */
  setUnauthenticatedBytes(user: MemoryUser, bytes: number): void {
    const all = this.#unauthenticated;
    this.#unauthenticatedBytes += bytes - (all.get(user) ?? 0);
    if (bytes === 0) {
      all.delete(user);
      return;
    }
    all.set(user, bytes);
    for (const oldest of all.keys()) {
      if (this.#unauthenticatedBytes <= this.maxBytes * UNAUTHENTICATED_SHARE) return;
      this.#close(oldest, 'clients that have not authenticated use too much memory');
    }
  }

  /** The connection has closed. */
  remove(user: MemoryUser): void {
    this.setUnauthenticatedBytes(user, 0);
    this.#untrack(user);
    this.#assignTurn();
  }

  /** Call this regularly. Under memory pressure, it closes the largest connections that stall. */
  closeStalled(): void {
    if (this.#allocatedBytes < this.maxBytes) return;
    const nowMs = this.clock.monotonicMs();
    // Spare a stalled connection if one that makes progress costs twice as much.
    let blamelessCost = 0;
    for (const [user, usage] of this.#byCost(nowMs)) {
      if (this.#allocatedBytes < this.maxBytes) break;
      if (this.mustWait(user)) continue;
      const cost = costOf(usage, nowMs);
      if (nowMs - usage.progressMs < STALL_MS) blamelessCost = Math.max(blamelessCost, cost / 2);
      else if (cost > blamelessCost || user === this.#onlyLarge) {
        this.#close(user, 'memory is low, and a request of the client has stalled');
      }
    }
    this.#assignTurn();
  }

  #track(user: MemoryUser, { allocatedBytes, bufferedBytes, incompleteFrameBytes }: Frames): void {
    const nowMs = this.clock.monotonicMs();
    let usage = this.#usages.get(user);
    if (usage === undefined) {
      usage = {
        allocatedBytes: 0,
        bufferedBytes,
        sinceMs: nowMs,
        progressMs: nowMs,
        progressBytes: bufferedBytes,
      };
      this.#usages.set(user, usage);
    }
    this.#allocatedBytes += allocatedBytes - usage.allocatedBytes;
    usage.allocatedBytes = allocatedBytes;
    usage.bufferedBytes = bufferedBytes;
    if (bufferedBytes - usage.progressBytes >= allocatedBytes * PROGRESS_SHARE) {
      usage.progressMs = nowMs;
      usage.progressBytes = bufferedBytes;
    }
    if (incompleteFrameBytes > LARGE_REQUEST_BYTES) this.#large.set(user, usage);
  }

  #untrack(user: MemoryUser): void {
    const usage = this.#usages.get(user);
    if (usage === undefined) return;
    this.#allocatedBytes -= usage.allocatedBytes;
    this.#usages.delete(user);
    this.#large.delete(user);
  }

  #close(user: MemoryUser, reason: string): void {
    this.setUnauthenticatedBytes(user, 0);
    this.#untrack(user);
    user.closeWithReason(reason, { fix: FIX });
  }

  /** Frees more than necessary, so that not every read has to sort all connections. */
  #closeCostliest(): void {
    for (const [user] of this.#byCost(this.clock.monotonicMs())) {
      if (this.#allocatedBytes <= this.#hardLimitBytes - RESERVE_BYTES / 4) return;
      this.#close(user, 'unfinished requests use too much memory');
    }
  }

  /** The costliest first. */
  #byCost(nowMs: MonotonicMs): readonly (readonly [MemoryUser, BufferUsage])[] {
    return [...this.#usages].sort(([, a], [, b]) => costOf(b, nowMs) - costOf(a, nowMs));
  }

  /** The large request with the most bytes continues, so announcing a size gains nothing. */
  #assignTurn(): void {
    const before = this.#onlyLarge;
    const isShort = this.#allocatedBytes >= this.maxBytes && this.#large.size > 0;
    if (before === undefined ? !isShort : isShort && this.#large.has(before)) return;
    const nowMs = this.clock.monotonicMs();
    this.#onlyLarge = undefined;
    let mostBytes = 0;
    for (const [user, usage] of this.#large) {
      // The time that a connection had to wait does not count against it.
      if (before !== undefined && user !== before) usage.progressMs = nowMs;
      if (!isShort || usage.bufferedBytes <= mostBytes) continue;
      mostBytes = usage.bufferedBytes;
      this.#onlyLarge = user;
    }
    for (const user of [...this.#large.keys()]) user.onMemoryChanged();
  }
}

/** How much memory a connection holds, and for how long. A healthy client releases it quickly. */
function costOf({ allocatedBytes, sinceMs }: BufferUsage, nowMs: MonotonicMs): number {
  return allocatedBytes * Math.min(nowMs - sinceMs + MIN_AGE_MS, STALL_MS);
}
