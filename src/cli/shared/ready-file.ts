/** Tells the health check of the image (`image/scripts/health`) that a node runs. */
import { futimesSync, openSync, writeSync } from 'node:fs';

const TOUCH_INTERVAL_MS = 2_000;

/**
 * Writes the process id to the file, and keeps touching it until the process exits. A recent
 * modification time shows that the event loop is still running.
 */
export function writeReadyFile(path: string): void {
  const fd = openSync(path, 'w');
  writeSync(fd, `${process.pid}\n`);
  setInterval(() => futimesSync(fd, new Date(), new Date()), TOUCH_INTERVAL_MS).unref();
}

/**
 * Returns a path for data that only this container may read or write, or undefined outside the
 * image. It is next to the ready file, whose directory is in memory and belongs to one container.
 */
export function getPrivateFilePath(
  variables: NodeJS.ProcessEnv,
  extension: 'secret' | 'passwords' | 'address',
): string | undefined {
  const readyFile = variables.OTTLA_READY_FILE;
  return readyFile ? `${readyFile}.${extension}` : undefined;
}
