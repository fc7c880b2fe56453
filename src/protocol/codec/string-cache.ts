/**
 * Caches recently decoded strings. Clients repeat the same client id, topics, group and
 * member id in every request. Comparing bytes is cheaper than creating a string, and a string that
 * was used before already has the hash that every lookup in a Map needs.
 */

const SLOT_BITS = 10;
const SLOTS = 2 ** SLOT_BITS;
/** Enough for a member id. Longer strings are decoded every time. */
const SLOT_BYTES = 96;
/** We compare four bytes at a time, which is as fast as comparing one. */
const WORD_BYTES = 4;
/** A slot has the length of its string, the last word, and the words before that. */
const SLOT_WORDS = 1 + SLOT_BYTES / WORD_BYTES;
/** 2^32 divided by the golden ratio, which spreads similar words over the slots. */
const MIXER = 0x9e3779b1 | 0;

export class StringCache {
  readonly #words = new Int32Array(SLOTS * SLOT_WORDS);
  readonly #strings = new Array<string>(SLOTS).fill('');

  constructor(private readonly encoding: 'utf8' | 'base64url') {}

  /** The same result as `buffer.toString(encoding, start, end)`. `view` is a view of `buffer`. */
  decode(buffer: Buffer, view: DataView, start: number, end: number): string {
    const length = end - start;
    if (length > SLOT_BYTES) return buffer.toString(this.encoding, start, end);
    if (length === 0) return '';
    // The last word may overlap the one before it. Names that are similar usually differ there.
    const lastAt = length - WORD_BYTES;
    const last = lastAt < 0 ? shortWord(view, start, end) : view.getInt32(start + lastAt, true);
    const before = lastAt < WORD_BYTES ? 0 : view.getInt32(start + lastAt - WORD_BYTES, true);
    const slot = Math.imul(last + Math.imul(before + length, MIXER), MIXER) >>> (32 - SLOT_BITS);
    const words = this.#words;
    const first = slot * SLOT_WORDS;
    let isKnown = words[first] === length && words[first + 1] === last;
    for (let at = 0; at < lastAt; at += WORD_BYTES) {
      const word = view.getInt32(start + at, true);
      const index = first + 2 + (at >> 2);
      if (words[index] === word) continue;
      words[index] = word;
      isKnown = false;
    }
    if (!isKnown) {
      words[first] = length;
      words[first + 1] = last;
      this.#strings[slot] = buffer.toString(this.encoding, start, end);
    }
    return this.#strings[slot] as string;
  }
}

/** Up to three bytes as one number. */
function shortWord(view: DataView, start: number, end: number): number {
  let word = 0;
  for (let at = start; at < end; at++) word = (word << 8) | view.getUint8(at);
  return word;
}
