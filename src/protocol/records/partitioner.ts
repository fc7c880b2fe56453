/** Chooses the partition for a key, with the same result as Kafka's Java client. */
import { asBuffer } from './bytes';

const SEED = 0x9747b28c;
const MULTIPLIER = 0x5bd1e995;

export const partitionOfKey = (key: Uint8Array, partitionCount: number): number =>
  (murmur2(asBuffer(key)) & 0x7fffffff) % partitionCount;

/** Austin Appleby's MurmurHash2, 32 bits. */
function murmur2(bytes: Buffer): number {
  const rest = bytes.length % 4;
  const end = bytes.length - rest;
  let hash = SEED ^ bytes.length;
  for (let at = 0; at < end; at += 4) {
    const word = Math.imul(bytes.readInt32LE(at), MULTIPLIER);
    hash = Math.imul(hash, MULTIPLIER) ^ Math.imul(word ^ (word >>> 24), MULTIPLIER);
  }
  if (rest > 0) hash = Math.imul(hash ^ bytes.readUIntLE(end, rest), MULTIPLIER);
  hash = Math.imul(hash ^ (hash >>> 13), MULTIPLIER);
  return hash ^ (hash >>> 15);
}
