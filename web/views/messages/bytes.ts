/** Converts between bytes and their string encodings. */
import type { Marks } from './marks';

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

/**
 * Lines with the position, `perLine` bytes, and those of them that are ASCII. The marks of bytes
 * become marks in that text.
 */
export function hexDump(bytes: Uint8Array, perLine: number, ofBytes: Marks) {
  const marks: number[][] = [];
  let text = '';
  for (let at = 0; at < bytes.length; at += perLine) {
    const some = bytes.subarray(at, at + perLine);
    const own = ofBytes
      .map(
        ([from = 0, to = 0]) => [Math.max(0, from - at), Math.min(some.length, to - at)] as const,
      )
      .filter(([from, to]) => from < to);
    text += `${at > 0 ? '\n' : ''}${at.toString(16).padStart(6, '0')}  `;
    for (const [from, to] of own) marks.push([text.length + 3 * from, text.length + 3 * to - 1]);
    text += `${toHex(some).padEnd(3 * perLine - 1)}  `;
    for (const [from, to] of own) marks.push([text.length + from, text.length + to]);
    text += String.fromCharCode(...some).replace(/[^ -~]/g, '.');
  }
  return { text, marks };
}
