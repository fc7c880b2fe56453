/** Searches a buffer as Latin-1 text without turning all of it into one string. */

const CHUNK_BYTES = 64 * 1024;

/** Whether `test` accepts a chunk. Chunks overlap, so a match of up to `overlapBytes` is found. */
export function searchInChunks(
  bytes: Buffer,
  overlapBytes: number,
  test: (chunk: string) => boolean,
): boolean {
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES) {
    if (test(bytes.toString('latin1', at, at + CHUNK_BYTES + overlapBytes))) return true;
  }
  return false;
}
