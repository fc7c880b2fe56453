/** Strings and numbers as .proto files write them. */
import { isUtf8 } from 'node:buffer';
import { SchemaError } from '../format';

const LETTERS = 'abfnrtv\\\'"';
const CHARACTERS = '\x07\b\f\n\r\t\v\\\'"';
const ESCAPE = /(?:\\u[\da-fA-F]{4})+|\\(?:U[\da-fA-F]{8}|[xX][\da-fA-F]{1,2}|[0-7]{1,3}|.)/gs;

/** With `isAscii`, or if the bytes are not UTF-8, all bytes beyond ASCII get escapes too. */
export function quote(content: string | Uint8Array, isAscii = false): string {
  const bytes = Buffer.from(content);
  const special = isAscii || !isUtf8(bytes) ? /[^ -~]|["'\\]/g : /[^ -\xff]|["'\\]/g;
  const escaped = bytes.toString('latin1').replace(special, (character) => {
    const octal = character.charCodeAt(0).toString(8).padStart(3, '0');
    return `\\${LETTERS[CHARACTERS.indexOf(character)] ?? octal}`;
  });
  return `"${Buffer.from(escaped, 'latin1')}"`;
}

export function unquote(literal: string): Buffer {
  const bytes = Buffer.from(literal.slice(1, -1)).toString('latin1');
  return Buffer.from(bytes.replace(ESCAPE, unescaped), 'latin1');
}

/** Returns one character for each byte. */
function unescaped(sequence: string): string {
  const letter = sequence.charAt(1);
  if (/[0-7]/.test(letter)) return String.fromCharCode(Number.parseInt(sequence.slice(1), 8));
  if (!/^\\(x|u.)/i.test(sequence)) return CHARACTERS[LETTERS.indexOf(letter)] ?? letter;
  const codes = sequence.slice(2).split('\\u');
  const characters = codes.map((digits) => {
    const code = Number.parseInt(digits, 16);
    if (code <= 0x10ffff) return String.fromCodePoint(code);
    throw new SchemaError(`A string has the invalid escape sequence ${sequence}.`);
  });
  const text = characters.join('');
  return /x/i.test(letter) ? text : Buffer.from(text).toString('latin1');
}

/** Writes a number in its shortest decimal form. Returns any other literal as it is. */
export function plainNumber(literal: string): string {
  const [, sign, digits] = /^(-?)(0x[\da-f]{1,32}|0[0-7]{0,32}|[1-9]\d*)$/i.exec(literal) ?? [];
  if (digits?.startsWith('0')) return `${sign}${BigInt(digits.replace(/^0(?=\d)/, '0o'))}`;
  if (digits !== undefined || !/^-?\.?\d/.test(literal)) return literal;
  const number = Number(literal);
  return Number.isFinite(number) && !Object.is(number, -0) ? String(number) : literal;
}
