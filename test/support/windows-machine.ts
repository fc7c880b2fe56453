/**
 * A disk in memory with the paths and the strictest rules of Windows, as Node.js sees them:
 * - Upper and lower case are the same in names, and some characters are forbidden.
 * - An open file can be renamed, but not replaced. Its directory cannot be renamed or removed.
 * - A removed file keeps its name until it is closed. A file is open until its fsync or load ends.
 * - A file that is open for reading cannot be synced.
 */
import { win32 } from 'node:path';
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import {
  type ClosableFile,
  type SystemDisk,
  windowsDisk,
} from '../../src/platform/disk/windows-disk';
import type { Disk, OpenMode } from '../../src/platform/platform';

interface Handle {
  /** The path in the disk in memory. */
  place: string;
}

const failure = (code: string, path: string): Error =>
  Object.assign(new Error(`${code}: ${path}`), { code, syscall: 'windows', path });

export class WindowsMachine {
  readonly #memory = memoryDisk();
  readonly #handles = new Set<Handle>();
  readonly #removed = new Set<string>();
  /** A virus scanner makes each rename and removal fail this often before it works. */
  refusals = 0;
  #refused = 0;
  /** The time that `disk` has waited for the virus scanner. */
  pausedMs = 0;
  /** An fsync ends with this promise. */
  sync = (): Promise<void> => Promise.resolve();

  /** What Node.js offers. Only the drive C: and the share `\\server\share` exist. */
  readonly system: SystemDisk = {
    descriptorLimit: Number.POSITIVE_INFINITY,
    onShortage: () => () => undefined,
    assertCanOpen: () => undefined,
    resolve: (path) => win32.resolve('C:\\work', path),
    open: (path, mode) => this.#open(path, mode),
    exists: (path) => this.#memory.exists(this.#place(path)),
    readFile: (path) => this.#memory.readFile(this.#place(path)),
    list: (path) => this.#memory.list(this.#place(path)),
    makeDir: (path) => {
      const { root } = win32.parse(this.system.resolve(path));
      if (!this.system.exists(root)) throw failure('ENOENT', path);
      this.#memory.makeDir(this.#place(path));
    },
    rename: (from, to) => this.#rename(this.#place(from), this.#place(to)),
    remove: (path) => {
      const place = this.#place(path);
      this.#scan(place);
      if (this.#isOpen(place)) this.#removed.add(place);
      else this.#memory.remove(place);
    },
    removeDir: (path) => {
      const place = this.#place(path);
      this.#scan(place);
      if (this.#hasOpenFiles(place)) throw failure('ENOTEMPTY', path);
      this.#memory.removeDir(place);
    },
    syncDir: (path) => this.#memory.syncDir(this.#place(path)),
    replace: (path, ...more) => this.#memory.replace(this.#place(path), ...more),
    space: (path) => this.#memory.space(this.#place(path)),
    lock: (path) => this.#memory.lock(this.#place(path)),
  };

  /** ottla's `Disk` on top of `system`. */
  readonly disk: Disk = windowsDisk(this.system, (ms) => {
    this.pausedMs += ms;
  });

  constructor() {
    this.#memory.makeDir('/C:');
    this.#memory.makeDir('/server/share');
  }

  #place(path: string): string {
    let place = '';
    for (const name of this.system.resolve(path).split('\\').filter(Boolean)) {
      if (place !== '' && /[<>:"|?*]|[. ]$/.test(name)) throw failure('EINVAL', path);
      const existing = this.#namesIn(place).find((one) => one.toLowerCase() === name.toLowerCase());
      place += `/${existing ?? name}`;
    }
    return place;
  }

  #namesIn(place: string): readonly string[] {
    try {
      return this.#memory.list(place).map(({ name }) => name);
    } catch {
      // It is not a directory. The operation itself reports that.
      return [];
    }
  }

  #open(path: string, mode: OpenMode): ClosableFile {
    const handle = { place: this.#place(path) };
    if (this.#removed.has(handle.place)) throw failure('EPERM', path);
    const file = this.#memory.open(handle.place, mode);
    this.#handles.add(handle);
    let running: Promise<unknown> | undefined;
    const closeNow = (): void => {
      file.close();
      this.#handles.delete(handle);
      const { place } = handle;
      if (!this.#isOpen(place) && this.#removed.delete(place)) this.#memory.remove(place);
    };
    let isClosed = false;
    const keepOpen = (until: Promise<unknown>): Promise<void> => {
      const last: Promise<void> = Promise.all([running, until])
        .then(() => undefined)
        .finally(() => {
          if (running !== last) return;
          running = undefined;
          if (isClosed) closeNow();
        });
      running = last;
      return last;
    };
    return {
      path,
      read: (...given) => file.read(...given),
      write: (...given) => file.write(...given),
      truncate: (length) => file.truncate(length),
      length: () => file.length(),
      load: () => keepOpen(Promise.resolve()),
      sync: () => {
        if (mode === 'read') return Promise.reject(failure('EPERM', path));
        return keepOpen(Promise.all([file.sync(), this.sync()]));
      },
      close: () => {
        isClosed = true;
        if (running === undefined) closeNow();
      },
      closeNow,
    };
  }

  #rename(from: string, to: string): void {
    this.#scan(from);
    if (this.#hasOpenFiles(from) || this.#isOpen(to) || this.#removed.has(from)) {
      throw failure('EPERM', from);
    }
    this.#memory.rename(from, to);
    for (const handle of this.#handles) if (handle.place === from) handle.place = to;
  }

  #scan(place: string): void {
    if (this.#refused++ < this.refusals) throw failure('EBUSY', place);
    this.#refused = 0;
  }

  #isOpen(path: string): boolean {
    return [...this.#handles].some(({ place }) => place === path);
  }

  #hasOpenFiles(dir: string): boolean {
    return [...this.#handles].some(({ place }) => place.startsWith(`${dir}/`));
  }
}
