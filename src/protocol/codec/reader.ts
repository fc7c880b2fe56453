/**
 * Reads the primitive types of Kafka's protocol from a range of a buffer. Throws
 * MalformedFrameError for everything beyond the range or the limits. `reset` allows reuse for the
 * next message.
 */
import type { Uuid } from '../../base/ids';
import { MalformedFrameError } from '../errors';
import { asBuffer } from '../records/bytes';
import type { UnknownTag } from '../schema';
import { MAX_STRING_BYTES, truncate } from '../truncate';
import { readUuid, UUID_BYTES } from '../uuid';
import { maxBytesFor, nameCost, OverBudgetError } from './budget';
import { StringCache } from './string-cache';

/** The maximum number of array elements and tagged fields in a message without a `limit`. */
const MAX_ITEMS = 1_000_000;
/** More than any message has. It is a small integer, which V8 stores unboxed. */
const NO_LIMIT = 2 ** 30 - 1;
/** Decoding text that is not ASCII, and encoding it again, takes this many times as long. */
const NON_ASCII_COST = 8;
const PARSING_COST = 3;
/** The maximum number of tagged fields in a struct. */
const MAX_TAGGED_FIELDS = 10_000;

/** A string of this size cannot exceed the limit, even if every byte is replaced by U+FFFD. */
const ALWAYS_FITTING_BYTES = Math.floor(MAX_STRING_BYTES / 3);
/** Up to this size, it does not matter what a string contains. */
const SHORT_BYTES = 64;
const NOTHING = Buffer.alloc(0);
const strings = new StringCache('utf8');

export class Reader {
  /** The position of the next byte to read. */
  position = 0;
  /** The end of the readable range (exclusive). */
  end = 0;
  #buffer: Buffer = NOTHING;
  #view: DataView = new DataView(NOTHING.buffer, NOTHING.byteOffset, 0);
  #itemsLeft = MAX_ITEMS;
  #bytesLeft = NO_LIMIT;
  /**
   * The cost of the names in the structs that are being read. Handlers repeat them for each element
   * of the arrays that follow: in keys, records and messages.
   */
  outerNames = 0;

  constructor(buffer?: Uint8Array) {
    if (buffer !== undefined) this.reset(buffer, 0, buffer.length);
  }

  /** Starts reading another message: the bytes of `buffer` from `start` to `end` (exclusive). */
  reset(buffer: Uint8Array, start: number, end: number): this {
    if (buffer !== this.#buffer) {
      this.#buffer = asBuffer(buffer);
      this.#view = viewOf(this.#buffer);
    }
    this.position = start;
    this.end = end;
    this.#itemsLeft = MAX_ITEMS;
    this.#bytesLeft = NO_LIMIT;
    this.outerNames = 0;
    return this;
  }

  /**
   * Sets the budget of a request until the next `reset`. Reading throws OverBudgetError after
   * `maxItems` array elements, tagged fields and record sets, or too many other bytes.
   */
  limit(maxItems: number): this {
    this.#itemsLeft = maxItems;
    this.#bytesLeft = Math.min(maxBytesFor(maxItems), NO_LIMIT);
    return this;
  }

  /** Charges a string that handlers may use as a key. */
  name<Text extends string | null>(text: Text): Text {
    if (text === null) return text;
    const cost = nameCost(text.length);
    this.outerNames += cost;
    this.spendBytes(cost);
    return text;
  }

  /** Charges a value that handlers may parse, such as a list in a setting. */
  text<Text extends string | null>(text: Text): Text {
    if (text !== null) this.spendBytes(PARSING_COST * text.length);
    return text;
  }

  get remaining(): number {
    return this.end - this.position;
  }

  bool(): boolean {
    return this.int8() !== 0;
  }

  int8(): number {
    return this.#view.getInt8(this.take(1));
  }

  int16(): number {
    return this.#view.getInt16(this.take(2));
  }

  uint16(): number {
    return this.#view.getUint16(this.take(2));
  }

  int32(): number {
    return this.#view.getInt32(this.take(4));
  }

  int64(): number {
    const at = this.take(8);
    const high = this.#view.getInt32(at);
    const value = high * 0x1_0000_0000 + this.#view.getUint32(at + 4);
    if (high > 0x1f_ffff || value < -Number.MAX_SAFE_INTEGER) fail('number is beyond 2^53');
    return value;
  }

  bigint64(): bigint {
    return this.#view.getBigInt64(this.take(8));
  }

  float64(): number {
    return this.#view.getFloat64(this.take(8));
  }

  uuid(): Uuid {
    return readUuid(this.#buffer, this.#view, this.take(UUID_BYTES));
  }

  /** An unsigned varint of at most 32 bits. */
  uvarint(): number {
    let value = 0;
    for (let scale = 1; scale < 2 ** 35; scale *= 128) {
      const byte = this.#buffer[this.take(1)] as number;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (value > 0xffff_ffff) break;
        return value;
      }
    }
    return fail('varint has more than 32 bits');
  }

  string(): string {
    return this.utf8(this.int16()) ?? fail('string must not be null');
  }

  nullableString(): string | null {
    return this.utf8(this.int16());
  }

  compactString(): string {
    return this.utf8(this.uvarint() - 1) ?? fail('string must not be null');
  }

  compactNullableString(): string | null {
    return this.utf8(this.uvarint() - 1);
  }

  bytes(): Buffer {
    return this.copy(this.int32()) ?? fail('bytes must not be null');
  }

  nullableBytes(): Buffer | null {
    return this.copy(this.int32());
  }

  compactBytes(): Buffer {
    return this.copy(this.uvarint() - 1) ?? fail('bytes must not be null');
  }

  compactNullableBytes(): Buffer | null {
    return this.copy(this.uvarint() - 1);
  }

  records(): Buffer {
    return this.slice(this.int32()) ?? fail('records must not be null');
  }

  nullableRecords(): Buffer | null {
    return this.slice(this.int32());
  }

  compactRecords(): Buffer {
    return this.slice(this.uvarint() - 1) ?? fail('records must not be null');
  }

  compactNullableRecords(): Buffer | null {
    return this.slice(this.uvarint() - 1);
  }

  /** The number of elements of an array whose elements need at least `elementBytes` each. */
  count(elementBytes: number): number {
    return this.bounded(this.int32(), elementBytes);
  }

  /** The same, but -1 stands for null. */
  nullableCount(elementBytes: number): number {
    const count = this.int32();
    return count === -1 ? -1 : this.bounded(count, elementBytes);
  }

  compactCount(elementBytes: number): number {
    return this.bounded(this.uvarint() - 1, elementBytes);
  }

  /** The same, but -1 stands for null. */
  compactNullableCount(elementBytes: number): number {
    const count = this.uvarint() - 1;
    return count === -1 ? -1 : this.bounded(count, elementBytes);
  }

  checkLength(count: number, maxLength: number): void {
    if (count > maxLength)
      fail(`an array has ${count} elements, but at most ${maxLength} are allowed`);
  }

  /** The number of tagged fields of a struct. */
  tagCount(): number {
    const count = this.uvarint();
    if (count > MAX_TAGGED_FIELDS || count * 2 > this.remaining) fail('too many tagged fields');
    if (count > 0) this.spendItems(count);
    return count;
  }

  /** Limits reading to the next `length` bytes. Pass the returned value to `leave`. */
  enter(length: number): number {
    const outerEnd = this.end;
    if (length > this.remaining) fail('length exceeds the frame');
    this.end = this.position + length;
    return outerEnd;
  }

  /** Ends the limit that `enter` set. All of its bytes must have been read. */
  leave(outerEnd: number): void {
    if (this.position !== this.end) fail('extra bytes in a tagged field');
    this.end = outerEnd;
  }

  skip(length: number): void {
    this.take(length);
    this.spendBytes(length);
  }

  /** Copies a tagged field without decoding it. */
  unknownTag(tag: number, length: number): UnknownTag {
    return { tag, bytes: this.copy(length) ?? fail('tagged field has no length') };
  }

  /** A view of the next `length` bytes. It is valid as long as the buffer is. */
  view(length: number): Buffer {
    const start = this.take(length);
    return this.#buffer.subarray(start, start + length);
  }

  private take(length: number): number {
    const start = this.position;
    const next = start + length;
    if (next > this.end) fail('length exceeds the frame');
    this.position = next;
    return start;
  }

  private utf8(length: number): string | null {
    if (length === -1) return null;
    if (length < 0 || length > MAX_STRING_BYTES) fail('invalid string length');
    const start = this.take(length);
    const text = strings.decode(this.#buffer, this.#view, start, start + length);
    const isAscii = text.length === length && (length <= SHORT_BYTES || !text.includes('\uFFFD'));
    this.spendBytes(isAscii ? length : NON_ASCII_COST * length);
    if (length <= ALWAYS_FITTING_BYTES || Buffer.byteLength(text) <= MAX_STRING_BYTES) return text;
    // The bytes were not UTF-8: each invalid byte became U+FFFD, which takes three bytes. Truncate
    // the text, because otherwise it could not be sent in a response or written to a log.
    return truncate(text, MAX_STRING_BYTES);
  }

  private copy(length: number): Buffer | null {
    if (length === -1) return null;
    if (length < 0) fail('invalid length of bytes');
    const start = this.take(length);
    this.spendBytes(length);
    // Do not use Node's buffer pool: a small copy that lives long would keep 8 KiB alive.
    const copy = Buffer.allocUnsafeSlow(length);
    this.#buffer.copy(copy, 0, start, start + length);
    return copy;
  }

  private slice(length: number): Buffer | null {
    if (length === -1) return null;
    if (length < 0) fail('invalid length of records');
    this.spendItems(1);
    return this.view(length);
  }

  private bounded(count: number, elementBytes: number): number {
    if (count < 0) fail('array must not be null');
    if (count * elementBytes > this.remaining) fail('array length exceeds the frame');
    this.spendItems(count);
    this.spendBytes(count * this.outerNames);
    return count;
  }

  private spendItems(count: number): void {
    if (count > this.#itemsLeft) throw new OverBudgetError('too many array elements');
    this.#itemsLeft -= count;
  }

  private spendBytes(count: number): void {
    if (count > this.#bytesLeft) throw new OverBudgetError('too many or too long names and values');
    this.#bytesLeft -= count;
  }
}

function fail(what: string): never {
  throw new MalformedFrameError(what);
}

const viewOf = (buffer: Uint8Array): DataView =>
  new DataView(buffer.buffer, buffer.byteOffset, buffer.length);
