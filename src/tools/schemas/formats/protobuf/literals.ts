/**
 * Reads and writes the string and number literals of .proto files. A string literal can hold any
 * bytes, so this file works on Latin-1 strings, in which each character stands for one byte.
 */
import { isUtf8 } from 'node:buffer';
import { SchemaError } from '../format';

const CHARACTERS_BY_ESCAPE = new Map([
  ['\\a', '\x07'],
  ['\\b', '\b'],
  ['\\f', '\f'],
  ['\\n', '\n'],
  ['\\r', '\r'],
  ['\\t', '\t'],
  ['\\v', '\v'],
  ['\\\\', '\\'],
  ["\\'", "'"],
  ['\\"', '"'],
]);
const ESCAPES_BY_CHARACTER = new Map(
  Array.from(CHARACTERS_BY_ESCAPE, ([sequence, character]) => [character, sequence]),
);

/** Matches control characters, quotes and backslashes. */
const UNSAFE_IN_UTF8 = /[^ -\xff]|["'\\]/g;
/** Matches quotes, backslashes, and all bytes that are not printable ASCII. */
const UNSAFE_IN_ASCII = /[^ -~]|["'\\]/g;
/** Adjacent `\u` escapes match together, because two of them can form a surrogate pair. */
const ESCAPE_SEQUENCE =
  /(?:\\u[\da-fA-F]{4})+|\\(?:U[\da-fA-F]{8}|[xX][\da-fA-F]{1,2}|[0-7]{1,3}|.)/gs;
const OCTAL_ESCAPE = /^\\[0-7]/;
const HEX_ESCAPE = /^\\x/i;
/** A `\u` without its digits does not match, and so counts as an unknown escape. */
const UNICODE_ESCAPE = /^\\u./i;
const MAX_CODE_POINT = 0x10ffff;

/** The limit of 32 digits keeps the conversion of a hostile literal cheap. */
const HEX_INTEGER = /^0x[\da-f]{1,32}$/i;
const OCTAL_INTEGER = /^0[0-7]{0,32}$/;
const DECIMAL_INTEGER = /^[1-9]\d*$/;
const NUMBER_START = /^\.?\d/;

/** Returns a literal in double quotes. It escapes bytes beyond ASCII unless all are UTF-8. */
export function quote(content: string | Uint8Array): string {
  const bytes = Buffer.from(content);
  const text = isUtf8(bytes) ? escapeMatches(bytes, UNSAFE_IN_UTF8) : escapeToAscii(bytes);
  return `"${text}"`;
}

/** Escapes the bytes so that only printable ASCII remains. It adds no quotes. */
export function escapeToAscii(bytes: Buffer): string {
  return escapeMatches(bytes, UNSAFE_IN_ASCII);
}

function escapeMatches(bytes: Buffer, unsafeBytes: RegExp): string {
  const latin1 = bytes.toString('latin1').replace(unsafeBytes, (character) => {
    const octal = character.charCodeAt(0).toString(8).padStart(3, '0');
    return ESCAPES_BY_CHARACTER.get(character) ?? `\\${octal}`;
  });
  return Buffer.from(latin1, 'latin1').toString();
}

/**
 * Returns the bytes of a literal in quotes. An unknown escape stands for its character, and an
 * octal one keeps its lowest 8 bits. Throws a SchemaError for a `\x` without digits, or for a code
 * point beyond Unicode.
 */
export function unquote(literal: string): Buffer {
  const latin1 = Buffer.from(literal.slice(1, -1)).toString('latin1');
  return Buffer.from(latin1.replace(ESCAPE_SEQUENCE, decodeEscape), 'latin1');
}

function decodeEscape(sequence: string): string {
  const afterBackslash = sequence.slice(1);
  if (OCTAL_ESCAPE.test(sequence)) return String.fromCharCode(Number.parseInt(afterBackslash, 8));
  if (HEX_ESCAPE.test(sequence)) return decodeHexDigits(sequence);
  if (UNICODE_ESCAPE.test(sequence)) {
    return Buffer.from(decodeHexDigits(sequence)).toString('latin1');
  }
  return CHARACTERS_BY_ESCAPE.get(sequence) ?? afterBackslash;
}

/** Returns the characters of a `\x` or `\U` escape, or of a run of `\u` escapes. */
function decodeHexDigits(sequence: string): string {
  let text = '';
  for (const digits of sequence.slice(2).split('\\u')) {
    const codePoint = Number.parseInt(digits, 16);
    if (Number.isNaN(codePoint) || codePoint > MAX_CODE_POINT) {
      throw new SchemaError(`A string has the invalid escape sequence ${sequence}.`);
    }
    text += String.fromCodePoint(codePoint);
  }
  return text;
}

/** Writes a number in its shortest decimal form. Returns any other literal as it is. */
export function normalizeNumber(literal: string): string {
  const sign = literal.startsWith('-') ? '-' : '';
  const magnitude = literal.slice(sign.length);
  if (HEX_INTEGER.test(magnitude)) return sign + BigInt(magnitude).toString();
  if (OCTAL_INTEGER.test(magnitude)) return sign + BigInt(`0o${magnitude}`).toString();
  if (DECIMAL_INTEGER.test(magnitude) || !NUMBER_START.test(magnitude)) return literal;

  const number = Number(literal);
  // `String` would drop the sign of -0, and turn `1e999` into `Infinity`.
  return Number.isFinite(number) && !Object.is(number, -0) ? String(number) : literal;
}
