/** Formats commands for users to paste. The console also runs this file. */

/** Control characters, and those that reorder text or have no width. Emoji need U+200D. */
export const INVISIBLE = /(?!\u200d)[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu;

/**
 * A command line for a POSIX shell. No argument can escape its quotes or start another command, not
 * even in a shell that does not know `$'…'` (dash) or has escapes between single quotes (fish).
 */
export const shellCommand = (words: readonly (string | number)[]): string =>
  words.map((word) => quote(String(word))).join(' ');

function quote(word: string): string {
  if (/^[\w.,:/@%+-][\w.,:=/@%+-]*$/.test(word)) return word;
  if (word.search(INVISIBLE) < 0) return `'${word.replace(/'|\\(?![^'\\])/g, "'\\$&'")}'`;
  // A terminal acts on pasted control characters even between quotes.
  return `$'${word.replace(/['\\]/g, inHex).replace(INVISIBLE, inHex)}'`;
}

const inHex = (text: string): string =>
  Array.from(
    new TextEncoder().encode(text),
    (byte) => `\\x${byte.toString(16).padStart(2, '0')}`,
  ).join('');
