/** Searches a buffer as Latin-1 text without turning all of it into one string. */

const CHUNK_BYTES = 64 * 1024;

/**
 * Returns whether `hasMatch` accepts any chunk of `bytes`. Each chunk extends `overlapBytes` into
 * the next, so a match of up to that length is also found across a boundary.
 */
export function searchInChunks(
  bytes: Buffer,
  overlapBytes: number,
  hasMatch: (chunk: string) => boolean,
): boolean {
  for (let start = 0; start < bytes.length; start += CHUNK_BYTES) {
    const chunk = bytes.toString('latin1', start, start + CHUNK_BYTES + overlapBytes);
    if (hasMatch(chunk)) return true;
  }
  return false;
}
