/**
 * Implements the contract of `Disk` on top of Windows' file semantics. Windows refuses to rename a
 * directory that contains an open file, and to replace an open file. It may keep the name of a
 * removed file until that is closed. Virus scanners and indexers also hold new files for a moment.
 */
import { groupBy } from '../../base/group-by';
import { invariant } from '../../base/invariant';
import { systemErrorCode } from '../../base/system-error';
import type { Disk, DiskFile } from '../platform';

/** The files of the underlying disk must have `closeNow`. */
export interface ClosableFile extends DiskFile {
  /** Like `close`, but frees the system's handle now. It blocks if an fsync is running. */
  closeNow(): void;
}

type OpenArguments = Parameters<Disk['open']>;
export type SystemDisk = Omit<Disk, 'open'> & { open(...given: OpenArguments): ClosableFile };

/** The errors that Windows returns while another program has a file open. */
const BUSY_CODES: readonly unknown[] = ['EPERM', 'EBUSY', 'EACCES'];
/** These delays block the event loop, but a failure would take the log directory offline. */
const RETRY_DELAYS_MS = [1, 2, 5, 10, 20, 50, 100, 200, 400, 800];

function blockFor(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

let removedCount = 0;

export function windowsDisk(disk: SystemDisk, pause = blockFor): Disk {
  const places = new OpenFilePaths();

  function retry<Value>(act: () => Value, codes = BUSY_CODES): Value {
    for (const ms of RETRY_DELAYS_MS) {
      try {
        return act();
      } catch (error) {
        if (!codes.includes(systemErrorCode(error))) throw error;
      }
      pause(ms);
    }
    return act();
  }

  /**
   * Removes the open files at or below `path`. They first leave their directory, because their
   * names may stay until they are closed, and keep that directory from being renamed or removed.
   */
  function removeOpenFiles(path: string): void {
    for (const [place, files] of places.within(disk.resolve(path))) {
      for (const file of files) file.ensureHandle();
      const aside = disk.resolve(`${place}/../../removed-${process.pid}-${removedCount++}.tmp`);
      retry(() => disk.rename(place, aside));
      for (const file of files) places.delete(file);
      retry(() => disk.remove(aside));
    }
  }

  function rename(from: string, to: string): void {
    const [source, target] = [disk.resolve(from), disk.resolve(to)];
    if (source === target) return;
    if (places.within(target).has(target) && disk.exists(from)) removeOpenFiles(to);
    const moved = [...places.within(source)];
    // An open file can be renamed, but not its directory.
    for (const [place, files] of moved) {
      if (place !== source) for (const file of files) file.closeHandle();
    }
    retry(() => disk.rename(from, to));
    for (const [place, files] of moved) {
      for (const file of files) places.set(file, target + place.slice(source.length));
    }
  }

  return {
    ...disk,
    open: (path, mode, ...more) => {
      const handle = retry(() => disk.open(path, mode, ...more));
      const reopen = (place: string) =>
        retry(() => disk.open(place, mode === 'read' ? 'read' : 'write'));
      const file = new MovableFile(handle, places, reopen);
      places.set(file, disk.resolve(path));
      return file;
    },
    readFile: (path) => retry(() => disk.readFile(path)),
    rename,
    remove: (path) => {
      const place = disk.resolve(path);
      if (places.within(place).has(place)) removeOpenFiles(path);
      else retry(() => disk.remove(path));
    },
    removeDir: (path) => {
      removeOpenFiles(path);
      retry(() => disk.removeDir(path), [...BUSY_CODES, 'ENOTEMPTY']);
    },
  };
}

/** Where the open files are now. All paths are resolved. */
class OpenFilePaths {
  readonly #paths = new Map<MovableFile, string>();
  /** Each file is listed under its own path and under those of all its parents. */
  readonly #below = new Map<string, Set<MovableFile>>();

  of(file: MovableFile): string | undefined {
    return this.#paths.get(file);
  }

  /** The open files at or below `path`, by their paths. A file can be open several times. */
  within(path: string): ReadonlyMap<string, readonly MovableFile[]> {
    return groupBy(this.#below.get(path) ?? [], (file) => this.#paths.get(file) as string);
  }

  set(file: MovableFile, place: string): void {
    this.delete(file);
    this.#paths.set(file, place);
    for (const path of withParents(place)) {
      this.#below.set(path, (this.#below.get(path) ?? new Set<MovableFile>()).add(file));
    }
  }

  delete(file: MovableFile): void {
    for (const path of withParents(this.#paths.get(file) ?? '')) {
      const files = this.#below.get(path);
      if (files?.delete(file) && files.size === 0) this.#below.delete(path);
    }
    this.#paths.delete(file);
  }
}

const withParents = (path: string): readonly string[] =>
  Array.from(path.matchAll(/[\\/]|$/g), ({ index }) => path.slice(0, index));

/** An open file whose handle is replaced when its directory is renamed. */
class MovableFile implements DiskFile {
  readonly path: string;
  readonly #paths: OpenFilePaths;
  readonly #open: (place: string) => ClosableFile;
  /** Undefined from `closeHandle` until the next use. */
  #handle: ClosableFile | undefined;
  /** How many fsyncs and loads are running. */
  #running = 0;
  #failedSync: Promise<void> | undefined;
  #isClosed = false;

  constructor(handle: ClosableFile, places: OpenFilePaths, open: (place: string) => ClosableFile) {
    this.path = handle.path;
    this.#handle = handle;
    this.#paths = places;
    this.#open = open;
  }

  read(into: Uint8Array, offset: number, length: number, position: number): number {
    return this.#use().read(into, offset, length, position);
  }

  async load(position: number, length: number): Promise<void> {
    const loading = this.#use().load?.(position, length);
    if (loading !== undefined) await this.#trackDuring(loading);
  }

  write(parts: readonly Uint8Array[], position: number): void {
    this.#use().write(parts, position);
  }

  truncate(length: number): void {
    this.#use().truncate(length);
  }

  length(): number {
    return this.#use().length();
  }

  sync(): Promise<void> {
    const syncing = this.#failedSync ?? this.#use().sync();
    // A new handle would not know that an fsync of the old one has failed.
    syncing.catch(() => {
      this.#failedSync = syncing;
    });
    return this.#trackDuring(syncing);
  }

  close(): void {
    this.#isClosed = true;
    this.#handle?.close();
    this.#untrackIfUnused();
  }

  closeHandle(): void {
    this.#handle?.closeNow();
    this.#handle = undefined;
  }

  ensureHandle(): void {
    if (!this.#isClosed) this.#use();
  }

  #use(): ClosableFile {
    invariant(!this.#isClosed, 'a closed file must not be used');
    this.#handle ??= this.#open(this.#paths.of(this) ?? '');
    return this.#handle;
  }

  /** The system's file stays open until its fsyncs and loads are complete. */
  #trackDuring(work: Promise<void>): Promise<void> {
    this.#running++;
    return work.finally(() => {
      this.#running--;
      this.#untrackIfUnused();
    });
  }

  #untrackIfUnused(): void {
    if (this.#isClosed && this.#running === 0) this.#paths.delete(this);
  }
}
