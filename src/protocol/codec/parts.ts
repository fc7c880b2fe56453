/** An encoded message is a list of parts: buffers, and data that only the connection can read. */
import { types } from 'node:util';
import { invariant } from '../../base/invariant';
import type { OpaqueBytes, Part, RecordsIn } from '../schema';

/** Joins the parts into one buffer. They must all be buffers. */
export function joinParts(parts: readonly Part[]): Buffer {
  return Buffer.concat(
    parts.map((part) => {
      invariant(types.isUint8Array(part), 'opaque parts cannot be joined');
      return part;
    }),
  );
}

/** The total size of a record set. */
export function recordsLength(value: RecordsIn): number {
  if (!isList(value)) return lengthOf(value);
  let length = 0;
  for (const part of value) length += lengthOf(part);
  return length;
}

export const isList = (value: RecordsIn): value is readonly Part[] => Array.isArray(value);

export function lengthOf(value: OpaqueBytes): number {
  if (typeof value?.length !== 'number') invariant(false, `${String(value)} is not valid as bytes`);
  return value.length;
}

/** Up to this length, a loop is faster than creating the view that a native copy needs. */
const SHORT_COPY_BYTES = 128;

/** Copies `length` bytes between two different buffers. */
export function copyBytes(
  from: Uint8Array,
  start: number,
  into: Uint8Array,
  at: number,
  length: number,
): void {
  if (length === from.length) into.set(from, at);
  else if (length > SHORT_COPY_BYTES) into.set(from.subarray(start, start + length), at);
  else for (let i = 0; i < length; i++) into[at + i] = from[start + i] as number;
}

/** A substitute for an array of structs whose `length` elements are already encoded. */
export class EncodedElements {
  readonly bytes: number;

  constructor(
    readonly length: number,
    readonly parts: readonly Part[],
  ) {
    this.bytes = recordsLength(parts);
  }
}
