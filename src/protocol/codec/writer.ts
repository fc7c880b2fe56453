/**
 * Writes the primitive types of Kafka's protocol. The result is a list of parts: small writes are
 * joined in one buffer; large record sets and opaque parts stay as they are.
 *
 * Methods whose names start with `put` do not check for space; call `ensure` before.
 */
import { types } from 'node:util';
import type { Uuid } from '../../base/ids';
import { invariant } from '../../base/invariant';
import type { Part, RecordsIn, UnknownTag } from '../schema';
import { MAX_STRING_BYTES } from '../truncate';
import { UUID_BYTES, writeUuid } from '../uuid';
import { copyBytes, isList, joinParts, lengthOf, recordsLength } from './parts';

/** Record sets up to this size are copied into the buffer; larger ones become separate parts. */
export const LARGEST_COPIED_PART = 16 * 1024;
/** The same for opaque parts. Larger ones are hardly ever in memory. */
const LARGEST_MOVED_PART = 4096;

const CHUNK_BYTES = 16 * 1024;
/** Up to this length, writing a string by character (40 ns) beats a native call (70 ns). */
const SHORT_STRING_LENGTH = 16;

export class Writer {
  /** The position of the next byte in the current chunk. */
  #position = 0;
  /** The start of the bytes in the current chunk that are not in `#parts` yet. */
  #start = 0;
  #chunk: Buffer;
  #view: DataView;
  #parts: Part[] = [];
  /** Total size of `#parts`. */
  #partBytes = 0;
  /** The state at the start of the current frame, for `abandonFrame`. */
  #frame: FrameMark | undefined;
  /** Where `endFrame` writes the length of the frame. Updated when the chunk is replaced. */
  #lengthView: DataView;
  #lengthPosition = 0;

  /** `chunkBytes` is the size of the buffers in which small writes are joined. */
  constructor(private readonly chunkBytes = CHUNK_BYTES) {
    this.#chunk = Buffer.allocUnsafeSlow(chunkBytes);
    this.#view = viewOf(this.#chunk);
    this.#lengthView = this.#view;
  }

  /** Bytes written since the last `take`. */
  get length(): number {
    return this.#partBytes + this.#position - this.#start;
  }

  /** Returns everything written since the last call. */
  take(): readonly Part[] {
    invariant(this.#frame === undefined, 'the current frame was not ended');
    this.seal();
    const parts = this.#parts;
    this.#parts = [];
    this.#partBytes = 0;
    return parts;
  }

  /**
   * Writes straight from the chunk to `sink`, so nothing is allocated. It does nothing if the
   * bytes are in several parts. `take` returns the bytes that `sink` has not accepted.
   */
  offerTo(sink: { tryWrite?(bytes: Uint8Array, start: number, end: number): number }): void {
    if (this.#partBytes > 0 || this.#position === this.#start) return;
    const written = sink.tryWrite?.(this.#chunk, this.#start, this.#position) ?? 0;
    if (written === this.#position - this.#start) this.#position = this.#start;
    else this.#start += written;
  }

  /** Returns the same as one buffer. Nothing written may contain opaque parts. */
  takeBytes(): Buffer {
    if (this.#parts.length > 0) return joinParts(this.take());
    const bytes = Buffer.allocUnsafeSlow(this.length);
    copyBytes(this.#chunk, this.#start, bytes, 0, bytes.length);
    this.#position = this.#start;
    return bytes;
  }

  /** Like `takeBytes`, but without a copy. So the result keeps a whole chunk in memory. */
  takeView(): Buffer {
    if (this.#parts.length > 0) return joinParts(this.take());
    const bytes = this.#chunk.subarray(this.#start, this.#position);
    this.#start = this.#position;
    return bytes;
  }

  /** Discards everything written since the last `take`. */
  drop(): void {
    this.#parts = [];
    this.#partBytes = 0;
    this.#position = this.#start;
    this.#frame = undefined;
  }

  /** Starts a frame. `endFrame` fills in its length of four bytes. */
  beginFrame(): void {
    invariant(this.#frame === undefined, 'frames cannot be nested');
    this.ensure(4);
    this.#frame = {
      chunk: this.#chunk,
      view: this.#view,
      start: this.#start,
      position: this.#position,
      parts: this.#parts.length,
      partBytes: this.#partBytes,
    };
    this.#lengthView = this.#view;
    this.#lengthPosition = this.#position;
    this.#position += 4;
  }

  endFrame(): void {
    const frame = this.#frame;
    invariant(frame !== undefined, 'there is no frame to end');
    const lengthBefore = frame.partBytes + frame.position - frame.start;
    this.#lengthView.setInt32(this.#lengthPosition, this.length - lengthBefore - 4);
    this.#frame = undefined;
  }

  /** Discards everything written since `beginFrame`, but keeps earlier frames. */
  abandonFrame(): void {
    const frame = this.#frame;
    invariant(frame !== undefined, 'there is no frame to discard');
    this.#chunk = frame.chunk;
    this.#view = frame.view;
    this.#start = frame.start;
    this.#position = frame.position;
    this.#parts.length = frame.parts;
    this.#partBytes = frame.partBytes;
    this.#frame = undefined;
  }

  /** Makes space for `length` more bytes. */
  ensure(length: number): void {
    if (this.#position + length > this.#chunk.length) this.grow(length);
  }

  putBool(value: boolean): void {
    if (typeof value !== 'boolean') invalid('bool', value);
    this.#chunk[this.#position++] = value ? 1 : 0;
  }

  putInt8(value: number): void {
    if ((value << 24) >> 24 !== value) invalid('int8', value);
    this.#chunk[this.#position++] = value;
  }

  putInt16(value: number): void {
    if ((value << 16) >> 16 !== value) invalid('int16', value);
    this.#view.setInt16(this.#position, value);
    this.#position += 2;
  }

  putUint16(value: number): void {
    if ((value & 0xffff) !== value) invalid('uint16', value);
    this.#view.setUint16(this.#position, value);
    this.#position += 2;
  }

  putInt32(value: number): void {
    if ((value | 0) !== value) invalid('int32', value);
    this.#view.setInt32(this.#position, value);
    this.#position += 4;
  }

  putInt64(value: number): void {
    if (!Number.isSafeInteger(value)) invalid('int64', value);
    this.#view.setInt32(this.#position, Math.floor(value / 0x1_0000_0000));
    this.#view.setUint32(this.#position + 4, value >>> 0);
    this.#position += 8;
  }

  putBigint64(value: bigint): void {
    if (typeof value !== 'bigint' || BigInt.asIntN(64, value) !== value) invalid('bigint64', value);
    this.#view.setBigInt64(this.#position, value);
    this.#position += 8;
  }

  putFloat64(value: number): void {
    if (typeof value !== 'number') invalid('float64', value);
    this.#view.setFloat64(this.#position, value);
    this.#position += 8;
  }

  putUuid(value: Uuid): void {
    writeUuid(value, this.#chunk, this.#position);
    this.#position += UUID_BYTES;
  }

  /** An unsigned varint of at most 32 bits, which takes at most five bytes. */
  putUvarint(value: number): void {
    let rest = value;
    while (rest > 0x7f) {
      this.#chunk[this.#position++] = (rest & 0x7f) | 0x80;
      rest >>>= 7;
    }
    this.#chunk[this.#position++] = rest;
  }

  uvarint(value: number): void {
    this.ensure(5);
    this.putUvarint(value);
  }

  int32(value: number): void {
    this.ensure(4);
    this.putInt32(value);
  }

  string(value: string): void {
    if (typeof value !== 'string') invalid('string', value);
    this.ensure(2 + 3 * value.length);
    const at = this.#position;
    this.#view.setInt16(at, this.utf8(value, at + 2));
  }

  nullableString(value: string | null): void {
    if (value === null) {
      this.ensure(2);
      this.putInt16(-1);
    } else this.string(value);
  }

  compactString(value: string): void {
    if (typeof value !== 'string') invalid('string', value);
    this.ensure(3 + 3 * value.length);
    const at = this.#position;
    const prefix = uvarintBytes(value.length + 1);
    const length = this.utf8(value, at + prefix);
    const actual = uvarintBytes(length + 1);
    // The space reserved for the length was a guess. It is right for ASCII and most other text.
    if (actual !== prefix) this.#chunk.copyWithin(at + actual, at + prefix, at + prefix + length);
    this.#position = at;
    this.putUvarint(length + 1);
    this.#position += length;
  }

  compactNullableString(value: string | null): void {
    if (value === null) this.uvarint(0);
    else this.compactString(value);
  }

  bytes(value: Uint8Array): void {
    this.int32(lengthOf(value));
    this.raw(value);
  }

  nullableBytes(value: Uint8Array | null): void {
    if (value === null) this.int32(-1);
    else this.bytes(value);
  }

  compactBytes(value: Uint8Array): void {
    this.uvarint(lengthOf(value) + 1);
    this.raw(value);
  }

  compactNullableBytes(value: Uint8Array | null): void {
    if (value === null) this.uvarint(0);
    else this.compactBytes(value);
  }

  records(value: RecordsIn): void {
    this.int32(recordsLength(value));
    this.writeParts(value);
  }

  nullableRecords(value: RecordsIn | null): void {
    if (value === null) this.int32(-1);
    else this.records(value);
  }

  compactRecords(value: RecordsIn): void {
    this.uvarint(recordsLength(value) + 1);
    this.writeParts(value);
  }

  compactNullableRecords(value: RecordsIn | null): void {
    if (value === null) this.uvarint(0);
    else this.compactRecords(value);
  }

  /** Writes bytes without a length. */
  raw(value: Uint8Array): void {
    this.ensure(value.length);
    this.#chunk.set(value, this.#position);
    this.#position += value.length;
  }

  /** Starts a tagged field. Pass the returned value to `endTag`. */
  beginTag(tag: number): number {
    this.uvarint(tag);
    return this.beginSized();
  }

  /** Ends a tagged field: inserts its length. */
  endTag(mark: number): void {
    this.#insertLength(mark, 1);
  }

  /** Starts a record, its key or its value. Pass the returned value to `endSized`. */
  beginSized(): number {
    this.ensure(1);
    this.#position++;
    return this.#position - this.#start;
  }

  /** Inserts the length as a zig-zag varint, which is twice the length. */
  endSized(mark: number): void {
    this.#insertLength(mark, 2);
  }

  #insertLength(mark: number, factor: 1 | 2): void {
    const length = this.#position - this.#start - mark;
    const extra = uvarintBytes(factor * length) - 1;
    if (extra > 0) {
      this.ensure(extra);
      const start = this.#start + mark;
      this.#chunk.copyWithin(start + extra, start, start + length);
    }
    this.#position = this.#start + mark - 1;
    this.putUvarint(factor * length);
    this.#position += length;
  }

  /** Writes the unknown tagged fields with tags from `first` to `limit` (exclusive). */
  unknownTags(tags: readonly UnknownTag[], first: number, limit: number): void {
    for (const { tag, bytes } of tags) {
      if (tag < first || tag >= limit) continue;
      this.uvarint(tag);
      this.uvarint(bytes.length);
      this.raw(bytes);
    }
  }

  /** Writes parts without a length. Large ones are not copied. */
  writeParts(value: RecordsIn): void {
    if (isList(value)) for (const part of value) this.writePart(part);
    else this.writePart(value);
  }

  private writePart(part: Part): void {
    if (part.length === 0) return;
    if (part.length <= LARGEST_COPIED_PART && this.#copy(part)) return;
    this.seal();
    this.#parts.push(part);
    this.#partBytes += part.length;
  }

  #copy(part: Part): boolean {
    if (types.isUint8Array(part)) {
      this.raw(part);
      return true;
    }
    if (part.length > LARGEST_MOVED_PART) return false;
    this.ensure(part.length);
    if (part.moveInto?.(this.#chunk, this.#position) !== true) return false;
    this.#position += part.length;
    return true;
  }

  /** Moves the bytes of the current chunk to `#parts`. */
  private seal(): void {
    if (this.#position === this.#start) return;
    this.#parts.push(this.#chunk.subarray(this.#start, this.#position));
    this.#partBytes += this.#position - this.#start;
    this.#start = this.#position;
  }

  private utf8(value: string, at: number): number {
    const length = this.ascii(value, at) ?? this.#chunk.write(value, at, 'utf8');
    if (length > MAX_STRING_BYTES) invariant(false, `a string of ${length} bytes is too long`);
    this.#position = at + length;
    return length;
  }

  private ascii(value: string, at: number): number | undefined {
    if (value.length > SHORT_STRING_LENGTH) return undefined;
    const chunk = this.#chunk;
    const { length } = value;
    for (let i = 0; i < length; i++) {
      const code = value.charCodeAt(i);
      if (code >= 0x80) return undefined;
      chunk[at + i] = code;
    }
    return length;
  }

  /** Continues in a larger or new chunk. Copies only the bytes that are not in `#parts` yet. */
  private grow(length: number): void {
    const held = this.#position - this.#start;
    const wanted = held + length;
    // Double the size, so that a long message is copied at most once in total.
    const chunk = Buffer.allocUnsafeSlow(Math.max(this.chunkBytes, held * 2, wanted));
    this.#chunk.copy(chunk, 0, this.#start, this.#position);
    const view = viewOf(chunk);
    if (this.#lengthView === this.#view && this.#lengthPosition >= this.#start) {
      this.#lengthView = view;
      this.#lengthPosition -= this.#start;
    }
    this.#chunk = chunk;
    this.#view = view;
    this.#start = 0;
    this.#position = held;
  }
}

interface FrameMark {
  readonly chunk: Buffer;
  readonly view: DataView;
  readonly start: number;
  readonly position: number;
  readonly parts: number;
  readonly partBytes: number;
}

const viewOf = (chunk: Buffer): DataView =>
  new DataView(chunk.buffer, chunk.byteOffset, chunk.length);

function uvarintBytes(value: number): number {
  if (value < 0x80) return 1;
  if (value < 0x4000) return 2;
  if (value < 0x20_0000) return 3;
  return value < 0x1000_0000 ? 4 : 5;
}

function invalid(type: string, value: unknown): never {
  invariant(false, `${String(value)} is not a valid ${type}`);
}
