/** Converts Kafka's uuids between 16 bytes and text: 22 characters of unpadded base64url. */
import type { Uuid } from '../base/ids';
import { invariant } from '../base/invariant';
import { TextCache } from './codec/text-cache';

export const UUID_BYTES = 16;
const uuids = new TextCache('base64url');

/** Reads the 16 bytes at `position`. */
export function readUuid(buffer: Buffer, position: number): Uuid {
  return uuids.decode(buffer, position, position + UUID_BYTES);
}

/** Writes the 16 bytes of a uuid at `position`. An invalid uuid is a bug. */
export function writeUuid(uuid: Uuid, buffer: Buffer, position: number): void {
  invariant(uuid?.length === 22, `${String(uuid)} is not a uuid`);
  const written = buffer.write(uuid, position, UUID_BYTES, 'base64url');
  invariant(written === UUID_BYTES, `${uuid} is not a uuid`);
}

/** The uuid that consists of these 16 bytes. */
export function uuidOf(bytes: Buffer): Uuid {
  invariant(bytes.length === UUID_BYTES, 'a uuid has 16 bytes');
  return readUuid(bytes, 0);
}

/** Whether text from outside (a setting, an argument or a file) is a valid uuid. */
export function isUuid(text: string): boolean {
  if (text.length !== 22) return false;
  const bytes = Buffer.from(text, 'base64url');
  return bytes.length === UUID_BYTES && bytes.toString('base64url') === text;
}
