/**
 * The disk of a virtual process. Code of a killed node can still be running, and must not touch the
 * files that the next start uses. So after a kill, synchronous calls throw, and asynchronous ones
 * never settle.
 */
import type { Disk, DiskFile, DiskLock } from '../../../platform/platform';
import type { VirtualProcess } from './virtual-process';

/** Wraps `disk` for one process. A kill closes its files and releases its locks. */
export function createProcessDisk(disk: Disk, nodeProcess: VirtualProcess): Disk {
  const files = new Set<DiskFile>();
  // A released lock stays in this set, because a second `unlock` has no effect.
  const locks = new Set<DiskLock>();
  const unsubscribeCallbacks = new Set<() => void>();
  // The work of a killed node never ends, so it cannot give back the bytes that it has counted.
  // Files outlive the process, and count in the account of `disk`.
  const memory = disk.memory?.createChild();
  nodeProcess.addListener({
    onKill: () => {
      for (const file of files) file.close();
      for (const lock of locks) lock.unlock();
      for (const unsubscribe of unsubscribeCallbacks) unsubscribe();
      memory?.close();
    },
  });

  return {
    descriptorLimit: disk.descriptorLimit,
    hasPageCache: disk.hasPageCache,
    memory,
    syncDurations: disk.syncDurations,
    resolve: (path) => disk.resolve(path),
    onShortage: (relieve) => {
      const unsubscribe = disk.onShortage(relieve);
      unsubscribeCallbacks.add(unsubscribe);
      return unsubscribe;
    },
    assertCanOpen: (count) => runSync(nodeProcess, () => disk.assertCanOpen(count)),
    open: (path, mode) => {
      const file = runSync(nodeProcess, () => disk.open(path, mode));
      files.add(file);
      return createProcessFile(file, nodeProcess, () => files.delete(file));
    },
    exists: (path) => runSync(nodeProcess, () => disk.exists(path)),
    readFile: (path) => runSync(nodeProcess, () => disk.readFile(path)),
    list: (path) => runSync(nodeProcess, () => disk.list(path)),
    makeDir: (path) => runSync(nodeProcess, () => disk.makeDir(path)),
    // A disk without this method has no permissions to restrict, which counts as success.
    makePrivate: (path) => runSync(nodeProcess, () => disk.makePrivate?.(path) ?? true),
    rename: (from, to) => runSync(nodeProcess, () => disk.rename(from, to)),
    remove: (path) => runSync(nodeProcess, () => disk.remove(path)),
    removeDir: (path) => runSync(nodeProcess, () => disk.removeDir(path)),
    syncDir: (path) => runAsync(nodeProcess, () => disk.syncDir(path)),
    // False means that the disk cannot sync a whole file system.
    syncFileSystem: (path) =>
      runAsync(nodeProcess, async () => disk.syncFileSystem?.(path) ?? false),
    replace: (path, bytes) => runAsync(nodeProcess, () => disk.replace(path, bytes)),
    space: (path) => runSync(nodeProcess, () => disk.space(path)),
    lock: (path) => {
      const lock = runSync(nodeProcess, () => disk.lock(path));
      if (lock !== undefined) locks.add(lock);
      return lock;
    },
  };
}

/** The wrapper omits `writeInBackground`, because such a write could outlive a kill. */
function createProcessFile(
  file: DiskFile,
  nodeProcess: VirtualProcess,
  onClose: () => void,
): DiskFile {
  return {
    path: file.path,
    read: (into, offset, length, position) =>
      runSync(nodeProcess, () => file.read(into, offset, length, position)),
    load: (position, length) => runAsync(nodeProcess, async () => file.load?.(position, length)),
    write: (parts, position) => runSync(nodeProcess, () => file.write(parts, position)),
    truncate: (length) => runSync(nodeProcess, () => file.truncate(length)),
    length: () => runSync(nodeProcess, () => file.length()),
    sync: () => runAsync(nodeProcess, () => file.sync()),
    close: () => {
      onClose();
      file.close();
    },
  };
}

function runSync<Value>(nodeProcess: VirtualProcess, operation: () => Value): Value {
  if (nodeProcess.isKilled) throw new Error('the node was killed');
  return operation();
}

/** An operation that has begun always completes, but only a running process gets its result. */
function runAsync<Value>(
  nodeProcess: VirtualProcess,
  operation: () => Promise<Value>,
): Promise<Value> {
  return new Promise((resolve, reject) => {
    if (nodeProcess.isKilled) return;
    operation().then(
      (value) => nodeProcess.run(() => resolve(value)),
      (error: unknown) => nodeProcess.run(() => reject(error)),
    );
  });
}
