/**
 * Turns MessagePack into JSON text (https://github.com/msgpack/msgpack/blob/master/spec.md). It
 * builds no objects, so a length in the input allocates nothing, and keys keep their order.
 */
import { isUtf8 } from 'node:buffer';
import { wallMs } from '../../../../base/times';
import { toDate } from '../../../../platform/clock/to-date';
import { FormatError, formatBytes, formatDouble, formatFloat } from './format';

const MAX_DEPTH = 100;
/** Limits the output, because one byte can become six characters. */
const MAX_CHARACTERS = 8 * 1024 * 1024;
const TIMESTAMP_EXTENSION = -1;
const NANOSECONDS_PER_SECOND = 1e9;
/** Matches the output of `formatBytes`. */
const BYTES_JSON = /^\{"\$hex":"\w*"\}$/;

/** The first type code of each family in the specification. A family ends where the next starts. */
const CODES = {
  fixMap: 0x80,
  fixArray: 0x90,
  fixStr: 0xa0,
  nil: 0xc0,
  neverUsed: 0xc1,
  false: 0xc2,
  true: 0xc3,
  bin: 0xc4,
  ext: 0xc7,
  float32: 0xca,
  float64: 0xcb,
  uint: 0xcc,
  uint64: 0xcf,
  int: 0xd0,
  int64: 0xd3,
  fixExt: 0xd4,
  str: 0xd9,
  array16: 0xdc,
  array32: 0xdd,
  map16: 0xde,
  map32: 0xdf,
  negativeFixInt: 0xe0,
} as const;

/** Converts MessagePack to JSON. Throws a FormatError unless the bytes are exactly one value. */
export function decodeMessagePack(bytes: Buffer): string {
  return new MessagePackReader(bytes).readDocument();
}

class MessagePackReader {
  #position = 0;

  constructor(private readonly bytes: Buffer) {}

  readDocument(): string {
    const json = this.#readValue(0);
    if (this.#position < this.bytes.length) {
      throw new FormatError(`a value ends at byte ${this.#position} of ${this.bytes.length}`);
    }
    return json;
  }

  /** Returns the next value as JSON. `depth` is the number of maps and arrays around it. */
  #readValue(depth: number): string {
    const code = this.#readUnsigned(1);
    // The code of a "fix" type contains its value or its length.
    if (code < CODES.fixMap) return String(code);
    if (code < CODES.fixArray) return this.#readItems('map', code - CODES.fixMap, depth);
    if (code < CODES.fixStr) return this.#readItems('array', code - CODES.fixArray, depth);
    if (code < CODES.nil) return this.#readString(code - CODES.fixStr);
    if (code >= CODES.negativeFixInt) return String(code - 0x100);

    const { bytes } = this;
    switch (code) {
      case CODES.nil:
        return 'null';
      case CODES.neverUsed:
        // The message counts bytes from 1.
        throw new FormatError(`byte ${this.#position} is c1, which is not a type`);
      case CODES.false:
        return 'false';
      case CODES.true:
        return 'true';
      case CODES.float32:
        return quoteUnlessFinite(formatFloat(bytes.readFloatBE(this.#advance(4))));
      case CODES.float64:
        return quoteUnlessFinite(formatDouble(bytes.readDoubleBE(this.#advance(8))));
      case CODES.uint64:
        return String(bytes.readBigUInt64BE(this.#advance(8)));
      case CODES.int64:
        return String(bytes.readBigInt64BE(this.#advance(8)));
      case CODES.array16:
        return this.#readItems('array', this.#readUnsigned(2), depth);
      case CODES.array32:
        return this.#readItems('array', this.#readUnsigned(4), depth);
      case CODES.map16:
        return this.#readItems('map', this.#readUnsigned(2), depth);
      case CODES.map32:
        return this.#readItems('map', this.#readUnsigned(4), depth);
      default:
        return this.#readSizedValue(code);
    }
  }

  /** Reads a type whose consecutive codes mean a value or a length of 1, 2, 4, … bytes. */
  #readSizedValue(code: number): string {
    const getSize = (firstCode: number) => 1 << (code - firstCode);
    if (code >= CODES.str) return this.#readString(this.#readUnsigned(getSize(CODES.str)));
    if (code >= CODES.fixExt) return this.#readExtension(getSize(CODES.fixExt));
    if (code >= CODES.int) return String(this.#readSigned(getSize(CODES.int)));
    if (code >= CODES.uint) return String(this.#readUnsigned(getSize(CODES.uint)));
    if (code >= CODES.ext) return this.#readExtension(this.#readUnsigned(getSize(CODES.ext)));
    return formatBytes(this.#readBytes(this.#readUnsigned(getSize(CODES.bin))));
  }

  #readItems(kind: 'map' | 'array', count: number, depth: number): string {
    if (depth === MAX_DEPTH) throw new FormatError(`it has more than ${MAX_DEPTH} levels`);
    const items: string[] = [];
    let characters = 0;
    while (items.length < count) {
      const item = kind === 'map' ? this.#readMapEntry(depth + 1) : this.#readValue(depth + 1);
      items.push(item);
      characters += item.length + 1;
      if (characters > MAX_CHARACTERS) throw new FormatError('it has more than 8 MiB as JSON');
    }
    return kind === 'map' ? `{${items.join(',')}}` : `[${items.join(',')}]`;
  }

  #readMapEntry(depth: number): string {
    const key = this.#readValue(depth);
    // JSON needs quoted keys. Nested ones are refused, as each level would double the escapes.
    const isNested = key.startsWith('[') || (key.startsWith('{') && !BYTES_JSON.test(key));
    if (isNested) throw new FormatError('a map has a key that JSON cannot show');
    const quotedKey = key.startsWith('"') ? key : JSON.stringify(key);
    return `${quotedKey}:${this.#readValue(depth)}`;
  }

  #readString(size: number): string {
    const data = this.#readBytes(size);
    // Before 2013, MessagePack had one type for strings and bytes.
    return isUtf8(data) ? JSON.stringify(data.toString()) : formatBytes(data);
  }

  #readExtension(size: number): string {
    const type = this.#readSigned(1);
    const data = this.#readBytes(size);
    const time = type === TIMESTAMP_EXTENSION ? formatTimestamp(data) : undefined;
    return time ?? `{"$extension":${type},"$hex":"${data.toString('hex')}"}`;
  }

  #readUnsigned(size: number): number {
    return this.bytes.readUIntBE(this.#advance(size), size);
  }

  #readSigned(size: number): number {
    return this.bytes.readIntBE(this.#advance(size), size);
  }

  #readBytes(size: number): Buffer {
    const start = this.#advance(size);
    return this.bytes.subarray(start, start + size);
  }

  /** Moves past the next `size` bytes, and returns where they start. */
  #advance(size: number): number {
    const start = this.#position;
    if (size > this.bytes.length - start) throw new FormatError('it ends in the middle of a value');
    this.#position += size;
    return start;
  }
}

/** Quotes a formatted NaN or infinity, because JSON has no numbers for them. */
function quoteUnlessFinite(text: string): string {
  return Number.isFinite(Number(text)) ? text : `"${text}"`;
}

/** Returns a JSON string in ISO 8601, or undefined if the data is no time that a Date can hold. */
function formatTimestamp(data: Buffer): string | undefined {
  const time = parseTimestamp(data);
  if (time === undefined || time.nanoseconds >= NANOSECONDS_PER_SECOND) return undefined;
  const date = toDate(wallMs(1000 * time.seconds));
  if (Number.isNaN(date.getTime())) return undefined;

  // The fraction has 3, 6 or 9 digits, as few as possible.
  const fraction = String(time.nanoseconds)
    .padStart(9, '0')
    .replace(/(000){1,2}$/, '');
  return `"${date.toISOString().slice(0, -'000Z'.length)}${fraction}Z"`;
}

function parseTimestamp(data: Buffer): { seconds: number; nanoseconds: number } | undefined {
  switch (data.length) {
    case 4:
      return { seconds: data.readUInt32BE(0), nanoseconds: 0 };
    case 8:
      // The first 30 bits are the nanoseconds, and the other 34 the seconds.
      return { seconds: data.readUIntBE(3, 5) % 2 ** 34, nanoseconds: data.readUInt32BE(0) >>> 2 };
    case 12:
      return { seconds: Number(data.readBigInt64BE(4)), nanoseconds: data.readUInt32BE(0) };
    default:
      return undefined;
  }
}
