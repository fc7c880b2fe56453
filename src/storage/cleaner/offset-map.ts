/**
 * The newest offset of each key in the dirty part of a log (Kafka's SkimpyOffsetMap). It is a hash
 * table in shared memory, so that the worker thread can fill it in one task and read it in others.
 */
import { hash } from 'node:crypto';
import type { Offset } from '../../base/ids';

/** 128 bits of the key's SHA-256, then the offset plus 1 as a float64. 0 marks a free slot. */
export const SLOT_BYTES = 24;
const HASH_WORDS = 4;
const SLOT_WORDS = SLOT_BYTES / 4;
const SLOT_FLOATS = SLOT_BYTES / 8;

/** The form in which threads pass the map to each other. The memory is not copied. */
export interface SharedOffsetMap {
  readonly memory: SharedArrayBuffer;
  readonly slots: number;
  /** How many keys fit. Less than `slots`, so that every search ends at a free slot. */
  readonly capacity: number;
}

export class OffsetMap {
  readonly #slots: number;
  readonly #words: Int32Array;
  readonly #floats: Float64Array;
  /** The hash of the key that was searched last. */
  readonly #hash = new Int32Array(HASH_WORDS);
  readonly #hashBytes = new Uint8Array(this.#hash.buffer);

  constructor({ memory, slots }: SharedOffsetMap) {
    this.#slots = slots;
    this.#words = new Int32Array(memory, 0, slots * SLOT_WORDS);
    this.#floats = new Float64Array(memory, 0, slots * SLOT_FLOATS);
  }

  /** Writes only to used slots, because the system provides memory when it is first written. */
  clear(): void {
    for (let slot = 0; slot < this.#slots; slot++) {
      if (this.#offsetIn(slot) >= 0) this.#floats[offsetIndex(slot)] = 0;
    }
  }

  /** Returns true if the key is new. The caller counts the keys and stops at `capacity`. */
  put(key: Uint8Array, offset: Offset): boolean {
    const slot = this.#find(key);
    const isNew = this.#offsetIn(slot) < 0;
    if (isNew) this.#words.set(this.#hash, slot * SLOT_WORDS);
    this.#floats[offsetIndex(slot)] = offset + 1;
    return isNew;
  }

  /** -1 if the map does not have the key. */
  get(key: Uint8Array): Offset {
    return this.#offsetIn(this.#find(key));
  }

  /** The slot of the key, or the free slot that it would get. */
  #find(key: Uint8Array): number {
    // Kafka uses MD5, with which a client can make one key delete another. A string is cheaper to
    // create than a Buffer.
    const digest = hash('sha256', key, 'binary');
    for (let at = 0; at < this.#hashBytes.length; at++) this.#hashBytes[at] = digest.charCodeAt(at);
    let slot = ((this.#hash[0] as number) >>> 0) % this.#slots;
    while (this.#offsetIn(slot) >= 0 && !this.#hasHash(slot)) slot = (slot + 1) % this.#slots;
    return slot;
  }

  #hasHash(slot: number): boolean {
    for (let word = 0; word < HASH_WORDS; word++) {
      if (this.#words[slot * SLOT_WORDS + word] !== this.#hash[word]) return false;
    }
    return true;
  }

  #offsetIn(slot: number): Offset {
    return (this.#floats[offsetIndex(slot)] as number) - 1;
  }
}

const offsetIndex = (slot: number): number => (slot + 1) * SLOT_FLOATS - 1;
