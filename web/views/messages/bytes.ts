/** Converts the bytes of keys, values and headers to and from base64, hexadecimal and text. */

/** Decodes base64. Throws if the text is invalid. */
export function fromBase64(text: string): Uint8Array {
  return Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
}

/** Encodes bytes as base64 with padding. */
export function toBase64(bytes: Uint8Array): string {
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
}

/** Decodes UTF-8. Invalid bytes become U+FFFD. Keeps a byte order mark, which is data. */
export function decodeUtf8(bytes: Uint8Array): string {
  return new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes);
}

/** Formats bytes as pairs of digits with spaces between them, for example `00 ff 1a`. */
export function toHex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(' ');
}

/** Parses pairs of hexadecimal digits, and ignores white space. Throws on other input. */
export function fromHex(text: string): Uint8Array {
  const digits = text.replace(/\s/g, '');
  const hasInvalidDigit = /[^\da-f]/i.test(digits);
  if (hasInvalidDigit || digits.length % 2 === 1) throw new Error('not hexadecimal');

  const pairs = digits.match(/../g) ?? [];
  return Uint8Array.from(pairs, (pair) => Number.parseInt(pair, 16));
}
