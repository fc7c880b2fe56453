/**
 * Locks the `.lock` file of a log directory. This is the same lock of the operating system that
 * Java's `FileChannel.tryLock` uses (fcntl on Unix), so ottla and Apache Kafka cannot use a
 * directory at the same time. The system releases the lock when the process exits, even by a crash.
 */
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { systemErrorCode } from '../../base/system-error';
import type { DiskLock } from '../platform';

const WHOLE_FILE = 0;
/** POSIX allows the first two if another process holds the lock. Windows returns EBUSY. */
const LOCKED_CODES: readonly unknown[] = ['EAGAIN', 'EACCES', 'EBUSY'];

/** Returns undefined if another process or broker has locked the file. */
export function lockFile(path: string): DiskLock | undefined {
  const native = loadNative();
  if (native === undefined) return { isEnforced: false, unlock: () => undefined };
  const descriptor = fs.openSync(path, fs.constants.O_RDWR | fs.constants.O_CREAT);
  try {
    native.tryLock(descriptor, 0, WHOLE_FILE, true);
  } catch (error) {
    fs.closeSync(descriptor);
    if (LOCKED_CODES.includes(systemErrorCode(error))) return undefined;
    throw error;
  }
  return { isEnforced: true, unlock: onlyOnce(() => fs.closeSync(descriptor)) };
}

interface NativeLocks {
  /** Throws if another process holds the lock. */
  tryLock(descriptor: number, offset: number, length: number, isExclusive: boolean): void;
}

/** Undefined if the package has no build for this machine, for example with musl. */
function loadNative(): NativeLocks | undefined {
  // The package calls a function of libuv that Deno lacks, which would crash the process.
  if (process.versions.deno !== undefined) return undefined;
  // The builds for Linux need glibc.
  if (fs.existsSync('/etc/alpine-release')) return undefined;
  try {
    // The package's own loader reads 15 files to find this one, which takes a tenth of startup.
    const { platform, arch } = process;
    // With a package name, Node.js would search for a missing build in all parent directories.
    const packageDir = dirname(require.resolve('fs-native-extensions/package.json'));
    return require(join(packageDir, `prebuilds/${platform}-${arch}/fs-native-extensions.node`));
  } catch {
    // The caller sees `isEnforced: false`, and the broker logs a warning at startup.
    return undefined;
  }
}

function onlyOnce(action: () => void): () => void {
  let isDone = false;
  return () => {
    if (isDone) return;
    isDone = true;
    action();
  };
}
