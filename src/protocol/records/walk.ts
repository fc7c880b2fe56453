/**
 * Checks the (decompressed) records of a batch during validation: sizes, keys, timestamps and
 * offsets. It works in place and creates no object per record.
 */
import { int64ToNumber } from '../../base/int64';
import { invariant } from '../../base/invariant';
import * as batch from './batch';
import { CorruptRecordError, RecordTooLargeError } from './corrupt-record-error';
import type { RecordsBytes } from './record';
import { cursor, readVarint, readVarlong } from './varint';

/** A response lists at most this many invalid records. */
export const MAX_RECORD_ERRORS = 1000;

export interface WalkOptions {
  /** The maximum size of a record, without its length field. */
  readonly maxRecordBytes: number;
  readonly requiresKeys: boolean;
  /** The walk stops above this cost. Each header costs 1, and each record `recordCost`. */
  readonly maxCost: number;
  /** `undefined` if timestamps are not checked. */
  readonly timestampRange: TimestampRange | undefined;
}

/** The allowed range of timestamps. -1 is always allowed. */
interface TimestampRange {
  readonly now: number;
  readonly beforeMaxMs: bigint;
  readonly afterMaxMs: bigint;
}

export interface Walk {
  /** The greatest timestamp, at least -1; a number if it is a safe integer. */
  readonly maxTimestamp: number | bigint;
  /** The first record with that timestamp; 0 if no record has a timestamp. */
  readonly indexOfMaxTimestamp: number;
  /** Whether the offset deltas are 0, 1, 2, … */
  readonly hasConsecutiveOffsets: boolean;
  /** Indexes of the first records without a key, if a key is required. */
  readonly withoutKey: readonly number[];
  /** Indexes of the first records whose timestamp is out of range, and whose key is valid. */
  readonly outOfRange: readonly number[];
}

/**
 * Checks the decompressed records of the batch at the start of `whole`. Throws `CorruptRecordError`
 * unless their number is that in the header and they end exactly at the end of their bytes.
 */
export function walkRecords(
  whole: Uint8Array,
  records: RecordsBytes,
  options: WalkOptions,
): Walk | 'too costly' {
  const recordCount = batch.recordCount(whole, 0);
  const fast = FastTimestamps.for(whole, options.timestampRange);
  if (fast !== undefined) {
    const walk = walkWith(records, recordCount, options, fast);
    if (walk !== undefined) return walk;
  }
  const timestamps = new ExactTimestamps(whole, options.timestampRange);
  const exact = walkWith(records, recordCount, options, timestamps);
  invariant(exact !== undefined, 'every timestamp can be read exactly');
  return exact;
}

/** Reads the timestamp of each record and tracks the maximum. */
interface Timestamps {
  /** The cost of checking one record, relative to that of one header. */
  readonly recordCost: number;
  /** The greatest timestamp so far, and its record. */
  readonly greatest: number | bigint;
  readonly indexOfMax: number;
  /** Whether the last timestamp was in the allowed range. */
  isInRange: boolean;
  /**
   * Reads the timestamp delta at `position`. Returns its end, or -1 if the number is too large for
   * this class.
   */
  read(bytes: Uint8Array, position: number, index: number): number;
}

/** Returns `undefined` if a timestamp is too large for `timestamps`. */
function walkWith(
  { bytes, start, end }: RecordsBytes,
  recordCount: number,
  { requiresKeys, maxRecordBytes, maxCost }: WalkOptions,
  timestamps: Timestamps,
): Walk | 'too costly' | undefined {
  let cost = recordCount * timestamps.recordCost;
  if (cost > maxCost) return 'too costly';
  const withoutKey: number[] = [];
  const outOfRange: number[] = [];
  let hasConsecutiveOffsets = true;
  let at = start;
  for (let index = 0; index < recordCount; index++) {
    const bodySize = readVarint(bytes, at);
    const bodyAt = cursor();
    const recordEnd = bodyAt + bodySize;
    if (bodySize < 0 || recordEnd > end) throw new CorruptRecordError('incomplete record');
    if (bodySize > maxRecordBytes) throw new RecordTooLargeError(bodySize, maxRecordBytes);
    at = timestamps.read(bytes, bodyAt + 1, index);
    if (at < 0) return undefined;
    if (readVarint(bytes, at) !== index) hasConsecutiveOffsets = false;
    at = cursor();
    // Zig-zag encoding sets the lowest bit of negative numbers. A negative length means null.
    if (requiresKeys && (bytes[at] as number) & 1) addIndex(withoutKey, index);
    else if (!timestamps.isInRange) addIndex(outOfRange, index);
    at = skipField(bytes, skipField(bytes, at));
    if (bytes[at] === 0) {
      at += 1;
    } else {
      const headerCount = readVarint(bytes, at);
      cost += headerCount;
      if (cost > maxCost) return 'too costly';
      at = skipHeaders(bytes, cursor(), headerCount, recordEnd);
    }
    // Positions only increase, so one check at the end detects fields that exceed their record.
    if (at !== recordEnd) throw new CorruptRecordError('wrong size of a record');
  }
  if (at !== end) throw new CorruptRecordError('extra bytes after the last record');
  return {
    maxTimestamp: timestamps.greatest,
    indexOfMaxTimestamp: timestamps.indexOfMax,
    hasConsecutiveOffsets,
    withoutKey,
    outOfRange,
  };
}

function addIndex(invalidRecords: number[], index: number): void {
  if (invalidRecords.length < MAX_RECORD_ERRORS) invalidRecords.push(index);
}

/** Returns the position after a key or value. A negative length means null. */
function skipField(bytes: Uint8Array, position: number): number {
  const first = bytes[position] as number;
  if (first < 0x80) return position + 1 + (first & 1 ? 0 : first >> 1);
  const length = readVarint(bytes, position);
  return length > 0 ? cursor() + length : cursor();
}

function skipHeaders(
  bytes: Uint8Array,
  position: number,
  count: number,
  recordEnd: number,
): number {
  let at = position;
  if (count < 0 || count > recordEnd - at) {
    throw new CorruptRecordError(`invalid header count ${count} in a record`);
  }
  for (let index = 0; index < count; index++) {
    if (at >= recordEnd)
      throw new CorruptRecordError('a record has fewer headers than its header count');
    if ((bytes[at] as number) & 1) throw new CorruptRecordError('a header has no key');
    at = skipField(bytes, skipField(bytes, at));
  }
  return at;
}

/** Beyond this base timestamp, base plus delta may not be exact as a number. */
const SAFE_BASE = 2 ** 52;
/** A varlong with this many bytes has 49 bits. Added to a safe base, it is exact. */
const SAFE_VARLONG_BYTES = 7;

/** The base for the timestamps of the records, or the log append time. */
const baseOf = (whole: Uint8Array): number =>
  isStamped(whole) ? batch.maxTimestamp(whole, 0) : batch.baseTimestamp(whole, 0);

const isStamped = (whole: Uint8Array): boolean => batch.timestampType(whole, 0) === 'LogAppendTime';

/** Reads timestamps as numbers. This works for all except those at the ends of the int64 range. */
class FastTimestamps implements Timestamps {
  readonly recordCost = 4;
  isInRange = true;
  indexOfMax = 0;
  greatest = batch.NO_TIMESTAMP;
  readonly #base: number;
  readonly #isStamped: boolean;
  readonly #oldest: number;
  readonly #newest: number;

  static for(whole: Uint8Array, range: TimestampRange | undefined): FastTimestamps | undefined {
    return Math.abs(baseOf(whole)) <= SAFE_BASE ? new FastTimestamps(whole, range) : undefined;
  }

  private constructor(whole: Uint8Array, range: TimestampRange | undefined) {
    this.#base = baseOf(whole);
    this.#isStamped = isStamped(whole);
    // Rounded limits are greater than all timestamps here, so the result is the same.
    this.#oldest = range === undefined ? -Infinity : range.now - int64ToNumber(range.beforeMaxMs);
    this.#newest = range === undefined ? Infinity : range.now + int64ToNumber(range.afterMaxMs);
  }

  read(bytes: Uint8Array, position: number, index: number): number {
    let at = position;
    let byte = bytes[at++] as number;
    let raw = byte & 0x7f;
    for (let scale = 128; byte >= 0x80; scale *= 128) {
      if (at - position === SAFE_VARLONG_BYTES) return -1;
      byte = bytes[at++] as number;
      raw += (byte & 0x7f) * scale;
    }
    const delta = ((bytes[position] as number) & 1) === 0 ? raw / 2 : -(raw + 1) / 2;
    const timestamp = this.#isStamped ? this.#base : this.#base + delta;
    this.isInRange =
      (timestamp >= this.#oldest && timestamp <= this.#newest) || timestamp === batch.NO_TIMESTAMP;
    if (timestamp > this.greatest) {
      this.greatest = timestamp;
      this.indexOfMax = index;
    }
    return at;
  }
}

/** Reads timestamps as Kafka does, as 64-bit integers that wrap around. */
class ExactTimestamps implements Timestamps {
  readonly recordCost = 16;
  isInRange = true;
  indexOfMax = 0;
  #greatest = BigInt(batch.NO_TIMESTAMP);
  readonly #base: bigint;
  readonly #isStamped: boolean;
  readonly #range: TimestampRange | undefined;

  constructor(whole: Uint8Array, range: TimestampRange | undefined) {
    this.#isStamped = isStamped(whole);
    this.#base = this.#isStamped
      ? batch.exactMaxTimestamp(whole, 0)
      : batch.exactBaseTimestamp(whole, 0);
    this.#range = range;
  }

  get greatest(): number | bigint {
    const number = Number(this.#greatest);
    return Number.isSafeInteger(number) ? number : this.#greatest;
  }

  read(bytes: Uint8Array, position: number, index: number): number {
    const delta = readVarlong(bytes, position);
    const timestamp = this.#isStamped ? this.#base : BigInt.asIntN(64, this.#base + delta);
    this.isInRange = timestamp === BigInt(batch.NO_TIMESTAMP) || this.#allows(timestamp);
    if (timestamp > this.#greatest) {
      this.#greatest = timestamp;
      this.indexOfMax = index;
    }
    return cursor();
  }

  #allows(timestamp: bigint): boolean {
    if (this.#range === undefined) return true;
    const age = BigInt.asIntN(64, BigInt(this.#range.now) - timestamp);
    return age <= this.#range.beforeMaxMs && BigInt.asIntN(64, -age) <= this.#range.afterMaxMs;
  }
}
