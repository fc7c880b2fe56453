/** Tells the health check of the image (`image/scripts/health`) that a node runs. */
import { futimesSync, openSync, writeSync } from 'node:fs';

const TOUCH_INTERVAL_MS = 2_000;

/** The file holds the process id, and its mtime shows that the event loop is still running. */
export function writeReadyFile(path: string): void {
  const file = openSync(path, 'w');
  writeSync(file, `${process.pid}\n`);
  setInterval(() => futimesSync(file, new Date(), new Date()), TOUCH_INTERVAL_MS).unref();
}
