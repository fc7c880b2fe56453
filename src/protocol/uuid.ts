/** Converts Kafka's uuids between 16 bytes and text: 22 characters of unpadded base64url. */
import type { Uuid } from '../base/ids';
import { invariant } from '../base/invariant';
import { StringCache } from './codec/string-cache';

export const UUID_BYTES = 16;
const UUID_LENGTH = 22;
const ALPHABET = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';
/** By the code of a character, its value; -1 if it is not in the alphabet. */
const DIGITS = new Int8Array(128).map((_, code) => ALPHABET.indexOf(String.fromCharCode(code)));
const uuids = new StringCache('base64url');

/** Reads the 16 bytes at `position`. `view` is a view of `buffer`. */
export function readUuid(buffer: Buffer, view: DataView, position: number): Uuid {
  return uuids.decode(buffer, view, position, position + UUID_BYTES);
}

/** Writes the 16 bytes of a uuid at `position`. An invalid uuid is a bug. */
export function writeUuid(uuid: Uuid, buffer: Buffer, position: number): void {
  if (uuid?.length !== UUID_LENGTH) invariant(false, `${String(uuid)} is not a uuid`);
  // For so few bytes, this loop is several times as fast as a call of `buffer.write`.
  let bits = 0;
  let bitCount = 0;
  for (let index = 0, at = position; index < UUID_LENGTH; index++) {
    const digit = DIGITS[uuid.charCodeAt(index)] ?? -1;
    if (digit < 0) invariant(false, `${uuid} is not a uuid`);
    bits = (bits << 6) | digit;
    bitCount += 6;
    if (bitCount < 8) continue;
    bitCount -= 8;
    buffer[at++] = bits >> bitCount;
  }
}

/** The uuid that consists of these 16 bytes. */
export function uuidOf(bytes: Buffer): Uuid {
  invariant(bytes.length === UUID_BYTES, 'a uuid has 16 bytes');
  return bytes.toString('base64url');
}

/** Whether an untrusted string (a setting, an argument or a file) is a valid uuid. */
export function isUuid(text: string): boolean {
  if (text.length !== UUID_LENGTH) return false;
  const bytes = Buffer.from(text, 'base64url');
  return bytes.length === UUID_BYTES && bytes.toString('base64url') === text;
}
