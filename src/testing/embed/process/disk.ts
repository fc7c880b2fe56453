/** The disk of a virtual process. After a kill, the process cannot change files any more. */
import type { Disk, DiskFile, DiskLock } from '../../../platform/platform';
import type { VirtualProcess } from './virtual-process';

export function processDisk(disk: Disk, nodeProcess: VirtualProcess): Disk {
  const files = new Set<DiskFile>();
  const locks = new Set<DiskLock>();
  const unsubscribes = new Set<() => void>();
  nodeProcess.addListener({
    killed: () => {
      for (const file of files) file.close();
      for (const lock of locks) lock.unlock();
      for (const stop of unsubscribes) stop();
    },
  });
  const ifAlive = <Value>(act: () => Value): Value => {
    if (nodeProcess.isKilled) throw new Error('the node was killed');
    return act();
  };
  return {
    descriptorLimit: disk.descriptorLimit,
    hasPageCache: disk.hasPageCache,
    memory: disk.memory,
    syncDurations: disk.syncDurations,
    resolve: (path) => disk.resolve(path),
    onShortage: (relieve) => {
      const stop = disk.onShortage(relieve);
      unsubscribes.add(stop);
      return stop;
    },
    assertCanOpen: (count) => ifAlive(() => disk.assertCanOpen(count)),
    open: (path, mode) => {
      const file = ifAlive(() => disk.open(path, mode));
      files.add(file);
      return processFile(file, nodeProcess, ifAlive, () => files.delete(file));
    },
    exists: (path) => ifAlive(() => disk.exists(path)),
    readFile: (path) => ifAlive(() => disk.readFile(path)),
    list: (path) => ifAlive(() => disk.list(path)),
    makeDir: (path) => ifAlive(() => disk.makeDir(path)),
    makePrivate: (path) => ifAlive(() => disk.makePrivate?.(path) ?? true),
    rename: (from, to) => ifAlive(() => disk.rename(from, to)),
    remove: (path) => ifAlive(() => disk.remove(path)),
    removeDir: (path) => ifAlive(() => disk.removeDir(path)),
    syncDir: (path) => later(nodeProcess, () => disk.syncDir(path)),
    syncFileSystem: (path) => later(nodeProcess, async () => disk.syncFileSystem?.(path) ?? false),
    replace: (path, bytes) => later(nodeProcess, () => disk.replace(path, bytes)),
    space: (path) => ifAlive(() => disk.space(path)),
    lock: (path) => {
      const lock = ifAlive(() => disk.lock(path));
      if (lock !== undefined) locks.add(lock);
      return lock;
    },
  };
}

/** It has no `writeInBackground`, because such a write could outlive a kill and the next start. */
function processFile(
  file: DiskFile,
  nodeProcess: VirtualProcess,
  ifAlive: <Value>(act: () => Value) => Value,
  onRelease: () => void,
): DiskFile {
  return {
    path: file.path,
    read: (into, offset, length, position) =>
      ifAlive(() => file.read(into, offset, length, position)),
    load: (position, length) => later(nodeProcess, async () => file.load?.(position, length)),
    write: (parts, position) => ifAlive(() => file.write(parts, position)),
    truncate: (length) => ifAlive(() => file.truncate(length)),
    length: () => ifAlive(() => file.length()),
    sync: () => later(nodeProcess, () => file.sync()),
    close: () => {
      onRelease();
      file.close();
    },
  };
}

/** Completes the operation on the disk, but notifies the process only if it is alive. */
function later<Value>(nodeProcess: VirtualProcess, act: () => Promise<Value>): Promise<Value> {
  return new Promise((resolve, reject) => {
    if (nodeProcess.isKilled) return;
    act().then(
      (value) => nodeProcess.run(() => resolve(value)),
      (error: unknown) => nodeProcess.run(() => reject(error)),
    );
  });
}
