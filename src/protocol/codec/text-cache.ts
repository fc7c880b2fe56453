/**
 * Remembers the texts that were decoded last. Clients repeat the same client id, topics, group and
 * member id in every request. Comparing bytes is cheaper than creating a string, and a string that
 * was used before already has the hash that every lookup in a Map needs.
 */

const SLOTS = 1024;
/** Enough for a member id. Longer texts are decoded every time. */
const SLOT_BYTES = 96;
/** Names that are similar usually differ at their end. */
const HASHED_BYTES = 8;

export class TextCache {
  readonly #bytes = new Uint8Array(SLOTS * SLOT_BYTES);
  readonly #lengths = new Uint8Array(SLOTS);
  readonly #texts = new Array<string>(SLOTS).fill('');

  constructor(private readonly encoding: 'utf8' | 'base64url') {}

  /** The same result as `buffer.toString(encoding, start, end)`. */
  decode(buffer: Buffer, start: number, end: number): string {
    const length = end - start;
    if (length > SLOT_BYTES) return buffer.toString(this.encoding, start, end);
    let hash = length;
    for (let at = Math.max(start, end - HASHED_BYTES); at < end; at++) {
      hash = (Math.imul(hash, 31) + (buffer[at] as number)) | 0;
    }
    const slot = hash & (SLOTS - 1);
    const known = this.#bytes;
    const first = slot * SLOT_BYTES;
    let same = 0;
    while (same < length && known[first + same] === buffer[start + same]) same++;
    if (same < length || this.#lengths[slot] !== length) {
      for (let at = same; at < length; at++) known[first + at] = buffer[start + at] as number;
      this.#lengths[slot] = length;
      this.#texts[slot] = buffer.toString(this.encoding, start, end);
    }
    return this.#texts[slot] as string;
  }
}
