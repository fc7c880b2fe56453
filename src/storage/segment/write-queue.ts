/**
 * The bytes at the end of a file that another thread is writing, or will write next. See
 * docs/decisions/background-writes.md.
 */
import type { DiskFile } from '../../platform/platform';
import { BufferPool } from '../../protocol/buffer-pool';

/** The limits on queued bytes for all files together, and for the next write of one file. */
const MAX_BYTES = 32 * 1024 * 1024;
const MAX_WRITE_BYTES = 16 * 1024 * 1024;

/** `ottla.background.writes` */
export type BackgroundWriteMode = 'auto' | 'always' | 'never';

/** The state that the write queues of all logs share. */
export class BackgroundWrites {
  /** For the copies of the batches. */
  readonly buffers = new BufferPool();
  readonly #running = new Set<Promise<void>>();

  constructor(readonly mode: BackgroundWriteMode = 'auto') {}

  /** Whether another thread should write an append of this size to the file. */
  isPreferred(file: DiskFile, bytes: number): boolean {
    if (this.mode === 'auto') return file.prefersBackground?.(bytes) === true;
    return this.mode === 'always' && file.writeInBackground !== undefined;
  }

  /** `waitingBytes` already wait for the same write. */
  hasRoom(bytes: number, waitingBytes = 0): boolean {
    if (waitingBytes + bytes > MAX_WRITE_BYTES) return false;
    return this.buffers.allocatedBytes + bytes <= MAX_BYTES;
  }

  /** One read often brings several requests. They share a write, because it starts after them. */
  start(work: () => Promise<void>): void {
    const running: Promise<void> = Promise.resolve()
      .then(work)
      .finally(() => this.#running.delete(running));
    this.#running.add(running);
  }

  /** Close the logs first. Resolves when no thread writes to their files any more. */
  async ended(): Promise<void> {
    await Promise.all(this.#running);
  }
}

/** One write. It has copies of appends that follow each other. */
class Write {
  /** Empty once this thread has written them. */
  parts: Buffer[] = [];
  readonly buffers: Buffer[] = [];
  position = 0;
  length = 0;
  resolve: () => void = () => undefined;
  reject: (error: unknown) => void = () => undefined;
  readonly done = new Promise<void>((resolve, reject) => {
    this.resolve = resolve;
    this.reject = reject;
  });

  constructor() {
    // If an append fails after its bytes were added, the directory is offline and nobody waits.
    this.done.catch(() => undefined);
  }
}

/** One write runs at a time, so the file never has a hole. */
export class WriteQueue {
  readonly #file: DiskFile;
  readonly #shared: BackgroundWrites;
  readonly #onEnded: () => void;
  #running: Write | undefined;
  #next: Write | undefined;

  /** `file` must have `writeInBackground`, and stay open until `onEnded`. Call `add` at once. */
  constructor(file: DiskFile, shared: BackgroundWrites, onEnded: () => void) {
    this.#file = file;
    this.#shared = shared;
    this.#onEnded = onEnded;
    shared.start(() => this.#run());
  }

  /** Where the first byte belongs that may not be in the file yet. */
  get unwrittenFrom(): number {
    const first = this.#running?.parts.length ? this.#running : this.#next;
    return first?.parts.length ? first.position : Number.POSITIVE_INFINITY;
  }

  /**
   * Takes a copy of `bytes`, which belong at the end of the file. Resolves when they are in the
   * file and no thread writes them any more. Returns undefined if there is no room for them.
   */
  add(bytes: Uint8Array, position: number): Promise<void> | undefined {
    const { length } = bytes;
    if (!this.#shared.hasRoom(length, this.#next?.length)) return undefined;
    this.#next ??= new Write();
    const write = this.#next;
    const buffer = this.#shared.buffers.allocate(length);
    buffer.set(bytes);
    if (write.parts.length === 0) write.position = position;
    write.parts.push(buffer.subarray(0, length));
    write.buffers.push(buffer);
    write.length += length;
    return write.done;
  }

  /**
   * Writes everything on this thread. It cannot wait for the running write, or stop it. But that
   * does no harm, because it writes the same bytes to the same position.
   */
  writeNow(): void {
    for (const write of [this.#running, this.#next]) {
      if (write === undefined || write.parts.length === 0) continue;
      this.#file.write(write.parts, write.position);
      write.parts = [];
    }
  }

  /** Drops the appends that no thread has started to write. Their promise rejects with `error`. */
  discard(error: unknown): void {
    if (this.#next === undefined) return;
    this.#release(this.#next);
    this.#next.reject(error);
    this.#next = undefined;
  }

  async #run(): Promise<void> {
    for (let write = this.#next; write !== undefined; write = this.#next) {
      this.#running = write;
      this.#next = undefined;
      try {
        const { parts, position } = write;
        if (parts.length > 0) await this.#file.writeInBackground?.(parts, position);
        write.resolve();
      } catch (error) {
        write.reject(error);
        this.discard(error);
      }
      this.#release(write);
    }
    this.#onEnded();
  }

  #release({ buffers }: Write): void {
    for (const buffer of buffers) this.#shared.buffers.release(buffer);
  }
}
