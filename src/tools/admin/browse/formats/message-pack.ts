/**
 * Turns MessagePack into JSON text (https://github.com/msgpack/msgpack/blob/master/spec.md). It
 * builds no objects, so a length in the input allocates nothing, and keys keep their order.
 */
import { isUtf8 } from 'node:buffer';
import { wallMs } from '../../../../base/times';
import { toDate } from '../../../../platform/clock/to-date';
import { bytesAsJson, FormatError, formatDouble, formatFloat } from './format';

const MAX_DEPTH = 100;
/** One byte can become six characters. */
const MAX_LENGTH = 8 * 1024 * 1024;
const TIMESTAMP = -1;

/** The size doubles from one type code to the next. */
const sizeOf = (type: number, first: number): number => 1 << (type - first);

/** Throws a FormatError unless the bytes are exactly one value. */
export function messagePackAsJson(bytes: Buffer): string {
  let at = 0;
  /** Returns where the next `size` bytes start. */
  const take = (size: number): number => {
    if (size > bytes.length - at) throw new FormatError('it ends in the middle of a value');
    at += size;
    return at - size;
  };
  const unsigned = (size: number) => bytes.readUIntBE(take(size), size);
  const slice = (size: number) => bytes.subarray(take(size), at);
  const number = (text: string) => (Number.isFinite(Number(text)) ? text : `"${text}"`);
  // Before 2013, MessagePack had one type for strings and bytes.
  const string = (part: Buffer) => (isUtf8(part) ? JSON.stringify(`${part}`) : bytesAsJson(part));
  const extension = (size: number): string => {
    const type = bytes.readInt8(take(1));
    const data = slice(size);
    const time = type === TIMESTAMP ? timeOf(data) : undefined;
    return time ?? `{"$extension":${type},${bytesAsJson(data).slice(1)}`;
  };
  const key = (depth: number): string => {
    const text = value(depth);
    // Each level of keys inside keys would double the escapes.
    if (/^(\[|\{(?!"\$hex":"\w*"\}$))/.test(text)) {
      throw new FormatError('a map has a key that JSON cannot show');
    }
    return text.startsWith('"') ? text : JSON.stringify(text);
  };
  const members = (count: number, depth: number, isMap: boolean): string => {
    if (depth === MAX_DEPTH) throw new FormatError(`it has more than ${MAX_DEPTH} levels`);
    const items: string[] = [];
    for (let length = 0; items.length < count; ) {
      const item = isMap ? `${key(depth + 1)}:${value(depth + 1)}` : value(depth + 1);
      items.push(item);
      length += item.length + 1;
      if (length > MAX_LENGTH) throw new FormatError('it has more than 8 MiB as JSON');
    }
    return isMap ? `{${items.join()}}` : `[${items.join()}]`;
  };
  const value = (depth: number): string => {
    const type = bytes[take(1)] as number;
    if (type < 0x80) return String(type);
    if (type < 0xa0) return members(type & 0x0f, depth, type < 0x90);
    if (type < 0xc0) return string(slice(type & 0x1f));
    if (type === 0xc0) return 'null';
    if (type === 0xc1) throw new FormatError(`byte ${at} is c1, which is not a type`);
    if (type <= 0xc3) return String(type === 0xc3);
    if (type <= 0xc6) return bytesAsJson(slice(unsigned(sizeOf(type, 0xc4))));
    if (type <= 0xc9) return extension(unsigned(sizeOf(type, 0xc7)));
    if (type === 0xca) return number(formatFloat(bytes.readFloatBE(take(4))));
    if (type === 0xcb) return number(formatDouble(bytes.readDoubleBE(take(8))));
    if (type <= 0xce) return String(unsigned(sizeOf(type, 0xcc)));
    if (type === 0xcf) return String(bytes.readBigUInt64BE(take(8)));
    if (type <= 0xd2) return String(bytes.readIntBE(take(sizeOf(type, 0xd0)), sizeOf(type, 0xd0)));
    if (type === 0xd3) return String(bytes.readBigInt64BE(take(8)));
    if (type <= 0xd8) return extension(sizeOf(type, 0xd4));
    if (type <= 0xdb) return string(slice(unsigned(sizeOf(type, 0xd9))));
    if (type <= 0xdf) return members(unsigned(type % 2 === 0 ? 2 : 4), depth, type >= 0xde);
    return String(type - 0x100);
  };
  const json = value(0);
  if (at < bytes.length) throw new FormatError(`a value ends at byte ${at} of ${bytes.length}`);
  return json;
}

/** As a JSON string in ISO 8601. Undefined if the data is not a time that a Date can hold. */
function timeOf(data: Buffer): string | undefined {
  const fields = {
    4: () => [data.readUInt32BE(0), 0],
    8: () => [data.readUIntBE(3, 5) % 2 ** 34, data.readUInt32BE(0) >>> 2],
    12: () => [Number(data.readBigInt64BE(4)), data.readUInt32BE(0)],
  }[data.length];
  const [seconds = Number.NaN, nanoseconds = 0] = fields?.() ?? [];
  const date = toDate(wallMs(1000 * seconds));
  if (Number.isNaN(date.getTime()) || nanoseconds >= 1e9) return undefined;
  const fraction = String(nanoseconds)
    .padStart(9, '0')
    .replace(/(000){1,2}$/, '');
  return `"${date.toISOString().slice(0, -'000Z'.length)}${fraction}Z"`;
}
