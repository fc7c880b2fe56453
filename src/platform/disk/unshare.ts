/** Protects bytes that were sent with sendfile(2) from a truncation of their file. */
import * as fs from 'node:fs';
import { systemErrorCode } from '../../base/system-error';

/** Direct I/O works with this alignment on all common disks. */
export const BLOCK_BYTES = 4096;

/** Node.js 20 has this constructor of ES2024. */
const GrowingBuffer: new (length: number, options: { maxByteLength: number }) => ArrayBuffer =
  ArrayBuffer;

/**
 * A socket references the pages of the page cache until its client has read them. A truncation
 * removes whole pages from the cache, which does no harm. But it fills the rest of the page at
 * `position` with zeros, and the next append writes there. Such a page can have 2 MiB.
 *
 * A direct write makes Linux take that page out of the cache, even if a socket references it. So
 * this writes the same bytes again. It can make the file longer, so truncate it at `position`
 * afterwards.
 */
export function unshare(file: number, position: number): void {
  const start = position - (position % BLOCK_BYTES);
  const direct = ignoreUnsupported(() =>
    fs.openSync(`/proc/self/fd/${file}`, fs.constants.O_WRONLY | fs.constants.O_DIRECT),
  );
  if (direct === undefined) return;
  try {
    // Direct I/O needs an aligned address. A buffer that can grow has pages of its own.
    const block = new Uint8Array(new GrowingBuffer(BLOCK_BYTES, { maxByteLength: BLOCK_BYTES }));
    fs.readSync(file, block, 0, BLOCK_BYTES, start);
    ignoreUnsupported(() => fs.writeSync(direct, block, 0, BLOCK_BYTES, start));
  } finally {
    fs.closeSync(direct);
  }
}

/** Where direct I/O does not work or /proc is missing, `isSafeToSend` has prevented sendfile. */
function ignoreUnsupported(act: () => number): number | undefined {
  try {
    return act();
  } catch (error) {
    const code = systemErrorCode(error);
    if (code === 'EINVAL' || code === 'ENOENT') return undefined;
    throw error;
  }
}
