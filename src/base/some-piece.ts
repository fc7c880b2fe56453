/** Searches a buffer as Latin-1 text without turning all of it into one string. */

const PIECE_BYTES = 64 * 1024;

/** Whether `test` accepts a piece. Pieces overlap, so a match of up to `overlapBytes` is found. */
export function somePiece(
  bytes: Buffer,
  overlapBytes: number,
  test: (piece: string) => boolean,
): boolean {
  for (let at = 0; at < bytes.length; at += PIECE_BYTES) {
    if (test(bytes.toString('latin1', at, at + PIECE_BYTES + overlapBytes))) return true;
  }
  return false;
}
