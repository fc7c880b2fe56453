/** The `.log` file of a segment. Appends at the end, reads anywhere. */
import { invariant } from '../../base/invariant';
import { systemErrorCode } from '../../base/system-error';
import type { DiskFile, FileSender } from '../../platform/platform';
import type { OpaqueBytes } from '../../protocol/schema';
import { StorageError } from '../errors';
import type { OpenFiles } from '../files/open-files';
import type { ReadBuffer } from './read-buffer';
import { type BackgroundWrites, WriteQueue } from './write-queue';

/**
 * If a reader or an fsync needs bytes that another thread is still writing, they are written twice.
 * That is likely to happen again, for example with followers. So this many appends write at once.
 */
export const APPENDS_AFTER_CATCHING_UP = 100;

export interface FileLoader {
  /** See `PageCache.load`. */
  loadBytes(start: number, end: number): Promise<unknown> | undefined;
}

/** Bytes of a file that are being sent. They can be read until `release`, which is called once. */
export interface FileSlice extends OpaqueBytes {
  /** Reading may have to open the file again, and throws if that fails. */
  readonly file: Pick<DiskFile, 'read'> & FileSender & FileLoader;
  readonly position: number;
  /** If fewer bytes can be read, the log was truncated meanwhile: close the connection. */
  readonly length: number;
  release(): void;
}

/** The file is opened by its path whenever it is needed. Close it before you replace it. */
export class DataFile {
  /** Set it if you rename the file while it is in use. */
  path: string;
  readonly #openFiles: OpenFiles;
  #handle: DiskFile | undefined;
  #size: number;
  #truncationCount = 0;
  #hasUnsyncedChanges = false;
  /** How many slices are being sent. */
  #slices = 0;
  #isClosed = false;
  /** Set while another thread writes to the file. */
  #queue: WriteQueue | undefined;
  #foregroundAppendsLeft = 0;

  private constructor(path: string, openFiles: OpenFiles, mode: 'create' | 'write') {
    this.path = path;
    this.#openFiles = openFiles;
    this.#handle = openFiles.open(this, path, mode);
    this.#size = this.#handle.length();
  }

  /** Creates an empty file. If the file exists, its contents are removed. */
  static create(path: string, openFiles: OpenFiles): DataFile {
    const file = new DataFile(path, openFiles, 'create');
    file.truncate(0);
    file.markUnsynced();
    return file;
  }

  static open(path: string, openFiles: OpenFiles): DataFile {
    return new DataFile(path, openFiles, 'write');
  }

  get size(): number {
    return this.#size;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get truncationCount(): number {
    return this.#truncationCount;
  }

  get hasUnsyncedChanges(): boolean {
    return this.#hasUnsyncedChanges;
  }

  /** For changes that a previous process may not have synced. */
  markUnsynced(): void {
    this.#hasUnsyncedChanges = true;
  }

  /**
   * Writes all `bytes` at once. If that fails, the file gets its old length back.
   *
   * With `background`, it may leave the write to another thread, and later appends may have
   * to follow. Then it returns the promise of `WriteQueue.add`. The bytes can be read and synced at
   * once, but the file cannot be truncated until the promise has settled.
   */
  append(bytes: Uint8Array, background?: BackgroundWrites): Promise<void> | undefined {
    const file = this.#open();
    this.#hasUnsyncedChanges = true;
    const written = this.#queueFor(file, bytes.length, background)?.add(bytes, this.#size);
    if (written === undefined) {
      this.catchUp();
      try {
        file.write([bytes], this.#size);
      } catch (error) {
        this.#restoreSize();
        throw error;
      }
    }
    this.#size += bytes.length;
    return written;
  }

  /** Makes sure that the file has all appended bytes before `end`. */
  catchUp(end = this.#size): void {
    if (this.#queue === undefined || end <= this.#queue.unwrittenFrom) return;
    this.#foregroundAppendsLeft = APPENDS_AFTER_CATCHING_UP;
    this.#queue.writeNow();
  }

  /** Returns how many bytes were read. They are fewer than `length` only at the end of the file. */
  readAt(into: Uint8Array, offset: number, length: number, position: number): number {
    this.catchUp(position + length);
    return this.#open().read(into, offset, length, position);
  }

  /** Only for `PageCache`. */
  async load(position: number, length: number): Promise<void> {
    const count = Math.min(length, this.#size - position);
    if (count > 0) await this.#open().load?.(position, count);
  }

  /** Only for `FileSlice`. */
  sendTo(socket: number, position: number, length: number): number | undefined {
    return this.#open().sendTo?.(socket, position, length);
  }

  /** The slice can be read until it is released, even if the file is deleted meanwhile. */
  slice(position: number, length: number, buffer: ReadBuffer, loader?: FileLoader): FileSlice {
    invariant(position + length <= this.#size, 'a slice is within its file');
    this.catchUp(position + length);
    this.#slices++;
    return new DataFileSlice(this, position, length, buffer, loader);
  }

  /** Only for `FileSlice.release`. */
  sliceReleased(): void {
    this.#slices--;
    if (this.#isClosed && this.#slices === 0) this.closeHandle();
  }

  truncate(length: number): void {
    if (length === this.#size) return;
    invariant(this.#queue === undefined, 'no other thread writes to a file that is truncated');
    this.#hasUnsyncedChanges = true;
    this.#truncationCount++;
    const file = this.#open();
    // Even a previous process may have sent bytes that a client has not read yet.
    file.unshare?.(length);
    file.truncate(length);
    this.#size = length;
  }

  /** Everything written so far survives a power loss when this resolves. */
  async sync(): Promise<void> {
    if (!this.#hasUnsyncedChanges) return;
    const file = this.#open();
    this.catchUp();
    this.#hasUnsyncedChanges = false;
    await file.sync();
  }

  /** Frees the file descriptor. The next use opens the file again. */
  closeHandle(): void {
    // The other thread needs it. `#writesEnded` takes care of it later.
    if (this.#queue !== undefined) return;
    this.#handle?.close();
    this.#handle = undefined;
  }

  /** Afterwards only the slices that exist can be read. */
  close(): void {
    if (this.#isClosed) return;
    this.#queue?.discard(new StorageError(`${this.path} is closed`));
    if (this.#slices === 0) this.closeHandle();
    else this.#keepOpenForSlices();
    this.#isClosed = true;
    this.#openFiles.untrack(this);
  }

  /** Undefined if this thread should write the bytes. */
  #queueFor(file: DiskFile, bytes: number, background?: BackgroundWrites): WriteQueue | undefined {
    const isPreferred = background?.isPreferred(file, bytes) === true;
    if (this.#queue !== undefined && this.#queue.unwrittenFrom < this.#size) return this.#queue;
    if (this.#foregroundAppendsLeft > 0 && background?.mode !== 'always') {
      this.#foregroundAppendsLeft--;
      return undefined;
    }
    if (!isPreferred || !background.hasRoom(bytes)) return undefined;
    this.#queue ??= new WriteQueue(file, background, () => this.#writesEnded());
    return this.#queue;
  }

  #writesEnded(): void {
    this.#queue = undefined;
    if (!this.#isClosed) this.#openFiles.touch(this);
    else if (this.#slices === 0) this.closeHandle();
  }

  #keepOpenForSlices(): void {
    try {
      this.#open();
    } catch (error) {
      // Reading the slices throws then. That closes their connections, and the clients fetch again.
      if (systemErrorCode(error) === undefined) throw error;
    }
  }

  #open(): DiskFile {
    if (this.#handle === undefined) {
      // The path may belong to another file by now.
      if (this.#isClosed) throw new StorageError(`${this.path} is closed`);
      this.#handle = this.#openFiles.open(this, this.path, 'write');
    } else if (!this.#isClosed) {
      this.#openFiles.touch(this);
    }
    return this.#handle;
  }

  #restoreSize(): void {
    try {
      this.#handle?.truncate(this.#size);
    } catch {
      // The caller reports the failed write and takes the directory offline. Recovery truncates.
    }
  }
}

/** Holds no file descriptor, because one response can have slices of thousands of files. */
class DataFileSlice implements FileSlice {
  readonly #data: DataFile;
  readonly #buffer: ReadBuffer;
  readonly #loader: FileLoader | undefined;
  /** After a truncation, other batches can be at the same positions. */
  readonly #truncationCount: number;
  readonly position: number;
  readonly length: number;
  #isReleased = false;

  constructor(
    data: DataFile,
    position: number,
    length: number,
    buffer: ReadBuffer,
    loader: FileLoader | undefined,
  ) {
    this.#data = data;
    this.#loader = loader;
    this.#truncationCount = data.truncationCount;
    this.#buffer = buffer;
    this.position = position;
    this.length = length;
  }

  get file(): FileSlice['file'] {
    return this;
  }

  read(into: Uint8Array, offset: number, length: number, position: number): number {
    if (this.#data.truncationCount !== this.#truncationCount) return 0;
    return this.#buffer.read(this.#data, into, offset, length, position);
  }

  moveInto(into: Uint8Array, offset: number): boolean {
    const { position, length } = this;
    if (this.#buffer.indexOf(this.#data, position, length) < 0) return false;
    if (this.read(into, offset, length, position) < length) return false;
    this.release();
    return true;
  }

  sendTo(socket: number, position: number, length: number): number | undefined {
    if (this.#data.truncationCount !== this.#truncationCount) return 0;
    return this.#data.sendTo(socket, position, length);
  }

  loadBytes(start: number, end: number): Promise<unknown> | undefined {
    return this.#loader?.loadBytes(start, end);
  }

  release(): void {
    invariant(!this.#isReleased, 'a slice is released once');
    this.#isReleased = true;
    this.#data.sliceReleased();
  }
}

/** Reads a slice and releases it. */
export function takeBytes(slice: FileSlice): Buffer {
  try {
    const bytes = Buffer.allocUnsafe(slice.length);
    return bytes.subarray(0, slice.file.read(bytes, 0, slice.length, slice.position));
  } finally {
    slice.release();
  }
}
