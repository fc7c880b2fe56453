/** The disk of a virtual process. After a kill, the process cannot change files any more. */
import type { Disk, DiskFile, DiskLock } from '../../platform/platform';
import type { VirtualProcess } from './virtual-process';

export function processDisk(disk: Disk, life: VirtualProcess): Disk {
  const files = new Set<DiskFile>();
  const locks = new Set<DiskLock>();
  const relievers = new Set<() => void>();
  life.addListener({
    killed: () => {
      for (const file of files) file.close();
      for (const lock of locks) lock.unlock();
      for (const stop of relievers) stop();
    },
  });
  const alive = <Value>(act: () => Value): Value => {
    if (life.isKilled) throw new Error('the node was killed');
    return act();
  };
  return {
    descriptorLimit: disk.descriptorLimit,
    onShortage: (relieve) => {
      const stop = disk.onShortage(relieve);
      relievers.add(stop);
      return stop;
    },
    assertCanOpen: (count) => alive(() => disk.assertCanOpen(count)),
    open: (path, mode) => {
      const file = alive(() => disk.open(path, mode));
      files.add(file);
      return lifeFile(file, life, alive, () => files.delete(file));
    },
    exists: (path) => alive(() => disk.exists(path)),
    readFile: (path) => alive(() => disk.readFile(path)),
    list: (path) => alive(() => disk.list(path)),
    makeFolder: (path) => alive(() => disk.makeFolder(path)),
    rename: (from, to) => alive(() => disk.rename(from, to)),
    remove: (path) => alive(() => disk.remove(path)),
    removeFolder: (path) => alive(() => disk.removeFolder(path)),
    syncFolder: (path) => later(life, () => disk.syncFolder(path)),
    syncFileSystem: (path) => later(life, async () => disk.syncFileSystem?.(path) ?? false),
    replace: (path, bytes) => later(life, () => disk.replace(path, bytes)),
    space: (path) => alive(() => disk.space(path)),
    lock: (path) => {
      const lock = alive(() => disk.lock(path));
      if (lock !== undefined) locks.add(lock);
      return lock;
    },
  };
}

function lifeFile(
  file: DiskFile,
  life: VirtualProcess,
  alive: <Value>(act: () => Value) => Value,
  forget: () => void,
): DiskFile {
  return {
    path: file.path,
    read: (into, offset, length, position) =>
      alive(() => file.read(into, offset, length, position)),
    write: (parts, position) => alive(() => file.write(parts, position)),
    truncate: (length) => alive(() => file.truncate(length)),
    length: () => alive(() => file.length()),
    sync: () => later(life, () => file.sync()),
    close: () => {
      forget();
      file.close();
    },
  };
}

/** Completes the operation on the disk, but notifies the process only if it is alive. */
function later<Value>(life: VirtualProcess, act: () => Promise<Value>): Promise<Value> {
  return new Promise((resolve, reject) => {
    if (life.isKilled) return;
    act().then(
      (value) => life.run(() => resolve(value)),
      (error: unknown) => life.run(() => reject(error)),
    );
  });
}
