/** A disk in memory with a page cache that the test empties. It notes the reads that would block. */
import { diskError } from '../../src/platform/disk/disk-error';
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import type { Disk, DiskFile } from '../../src/platform/platform';

const PAGE_BYTES = 4096;

export function coldDisk() {
  const base = memoryDisk();
  const pages = new Set<string>();
  const held: (() => void)[] = [];
  const state = { blockingReads: [] as string[], loadedBytes: 0, isHeld: false, isBroken: false };
  const pagesOf = (path: string, position: number, length: number): string[] => {
    const first = Math.floor(position / PAGE_BYTES);
    const count = length === 0 ? 0 : Math.ceil((position + length) / PAGE_BYTES) - first;
    return Array.from({ length: count }, (_, at) => `${path} ${first + at}`);
  };
  const cache = (path: string, position: number, length: number): void => {
    for (const page of pagesOf(path, position, length)) pages.add(page);
  };
  const open: Disk['open'] = (path, mode) => {
    const file = base.open(path, mode);
    const hasRecords = !path.includes('__cluster_metadata');
    const cold: DiskFile = {
      path,
      read: (into, offset, length, position) => {
        if (state.isBroken && hasRecords) throw diskError('EIO', 'read', path);
        const count = file.read(into, offset, length, position);
        const isCached = pagesOf(path, position, count).every((page) => pages.has(page));
        if (!isCached && hasRecords) state.blockingReads.push(`${path} at ${position}`);
        return count;
      },
      load: async (position, length) => {
        if (state.isHeld) await new Promise<void>((resolve) => held.push(resolve));
        if (state.isBroken) throw diskError('EIO', 'read', path);
        state.loadedBytes += length;
        cache(path, position, length);
      },
      write: (parts, position) => {
        file.write(parts, position);
        cache(path, position, Buffer.concat(parts).length);
      },
      truncate: (length) => file.truncate(length),
      length: () => file.length(),
      sync: () => file.sync(),
      close: () => file.close(),
    };
    return cold;
  };
  const disk = new Proxy(base, {
    get: (target, name: keyof Disk) => {
      if (name === 'hasPageCache') return true;
      const value = name === 'open' ? open : target[name];
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
  const release = (): void => {
    state.isHeld = false;
    for (const resolve of held.splice(0)) resolve();
  };
  return { disk, state, held, evict: () => pages.clear(), release };
}
