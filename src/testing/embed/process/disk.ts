/**
 * The disk of a virtual process. Code of a killed node can still be running, and must not touch the
 * files that the next start uses. So after a kill, synchronous calls throw, and asynchronous ones
 * never settle.
 */
import type { Disk, DiskFile, DiskLock } from '../../../platform/platform';
import type { VirtualProcess } from './virtual-process';

/** What a process holds, and the operating system would release if a real one were killed. */
interface Resources {
  readonly files: Set<DiskFile>;
  readonly locks: Set<DiskLock>;
  readonly unsubscribeCallbacks: Set<() => void>;
}

/** Wraps `disk` for one process. A kill closes its files and releases its locks. */
export function createProcessDisk(disk: Disk, nodeProcess: VirtualProcess): Disk {
  const { files, locks, unsubscribeCallbacks } = trackResources(nodeProcess);
  return {
    descriptorLimit: disk.descriptorLimit,
    hasPageCache: disk.hasPageCache,
    memory: disk.memory,
    syncDurations: disk.syncDurations,
    resolve: (path) => disk.resolve(path),
    onShortage: (relieve) => {
      const unsubscribe = disk.onShortage(relieve);
      unsubscribeCallbacks.add(unsubscribe);
      return unsubscribe;
    },
    assertCanOpen: (count) => runIfAlive(nodeProcess, () => disk.assertCanOpen(count)),
    open: (path, mode) => {
      const file = runIfAlive(nodeProcess, () => disk.open(path, mode));
      files.add(file);
      return createProcessFile(file, nodeProcess, () => files.delete(file));
    },
    exists: (path) => runIfAlive(nodeProcess, () => disk.exists(path)),
    readFile: (path) => runIfAlive(nodeProcess, () => disk.readFile(path)),
    list: (path) => runIfAlive(nodeProcess, () => disk.list(path)),
    makeDir: (path) => runIfAlive(nodeProcess, () => disk.makeDir(path)),
    makePrivate: (path) => runIfAlive(nodeProcess, () => disk.makePrivate?.(path) ?? true),
    rename: (from, to) => runIfAlive(nodeProcess, () => disk.rename(from, to)),
    remove: (path) => runIfAlive(nodeProcess, () => disk.remove(path)),
    removeDir: (path) => runIfAlive(nodeProcess, () => disk.removeDir(path)),
    syncDir: (path) => runAsync(nodeProcess, () => disk.syncDir(path)),
    syncFileSystem: (path) =>
      runAsync(nodeProcess, async () => disk.syncFileSystem?.(path) ?? false),
    replace: (path, bytes) => runAsync(nodeProcess, () => disk.replace(path, bytes)),
    space: (path) => runIfAlive(nodeProcess, () => disk.space(path)),
    lock: (path) => {
      const lock = runIfAlive(nodeProcess, () => disk.lock(path));
      if (lock !== undefined) locks.add(lock);
      return lock;
    },
  };
}

/** Returns empty sets, whose contents are released when the process is killed. */
function trackResources(nodeProcess: VirtualProcess): Resources {
  const resources: Resources = {
    files: new Set(),
    locks: new Set(),
    unsubscribeCallbacks: new Set(),
  };
  nodeProcess.addListener({
    onKill: () => {
      for (const file of resources.files) file.close();
      for (const lock of resources.locks) lock.unlock();
      for (const unsubscribe of resources.unsubscribeCallbacks) unsubscribe();
    },
  });
  return resources;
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
      runIfAlive(nodeProcess, () => file.read(into, offset, length, position)),
    load: (position, length) => runAsync(nodeProcess, async () => file.load?.(position, length)),
    write: (parts, position) => runIfAlive(nodeProcess, () => file.write(parts, position)),
    truncate: (length) => runIfAlive(nodeProcess, () => file.truncate(length)),
    length: () => runIfAlive(nodeProcess, () => file.length()),
    sync: () => runAsync(nodeProcess, () => file.sync()),
    close: () => {
      onClose();
      file.close();
    },
  };
}

function runIfAlive<Value>(nodeProcess: VirtualProcess, operation: () => Value): Value {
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
