/** Converts between bytes and their forms as text. */

export const fromBase64 = (text: string): Uint8Array =>
  Uint8Array.from(atob(text), (character) => character.charCodeAt(0));

export const toBase64 = (bytes: Uint8Array): string =>
  btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));

/** Invalid bytes become U+FFFD. A byte order mark stays, because it is part of the record. */
export const toText = (bytes: Uint8Array): string =>
  new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes);

export const toHex = (bytes: Uint8Array): string =>
  Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(' ');

/** Throws if the text has anything but pairs of digits and white space. */
export function fromHex(text: string): Uint8Array {
  const digits = text.replace(/\s/g, '');
  if (/[^\da-f]/i.test(digits) || digits.length % 2 === 1) throw new Error('not hexadecimal');
  return Uint8Array.from(digits.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
}

/** Lines with the position, `perLine` bytes, and those of them that are ASCII. */
export function hexDump(bytes: Uint8Array, perLine: number): string {
  const lines = [];
  for (let at = 0; at < bytes.length; at += perLine) {
    const some = bytes.subarray(at, at + perLine);
    const ascii = String.fromCharCode(...some).replace(/[^ -~]/g, '.');
    const hex = toHex(some).padEnd(3 * perLine - 1);
    lines.push(`${at.toString(16).padStart(6, '0')}  ${hex}  ${ascii}`);
  }
  return lines.join('\n');
}
