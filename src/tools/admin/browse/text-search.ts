/**
 * Case-insensitive search for a string. `compileSearch` quickly tells whether raw bytes contain it,
 * and `findOccurrences` finds the positions that the console highlights. They can disagree on
 * letters with irregular cases: only the first finds `ß` in `SS`.
 */
import { searchInChunks } from '../chunked-search';
import type { Content } from './formats/formats';

/** The start and the exclusive end of a match, in characters, or in bytes for binary data. */
export type Mark = readonly [start: number, end: number];

/** The most marks that one search string or condition produces in one part of a record. */
export const MAX_MARKS = 200;
/** A RegExp can take one step per letter at each byte, so it gets only the start of a search. */
const MAX_REGEXP_LETTERS = 16;
/** A value can have many megabytes, so it is lowercased in chunks of this length. */
const CHUNK_CHARACTERS = 32 * 1024;
/** The most UTF-8 bytes that one letter can match, because its upper case can be three letters. */
const MAX_LETTER_BYTES = 9;
const DOTTED_CAPITAL_I = '\u0130';
const FINAL_SIGMA = '\u03c2';
const SIGMA = '\u03c3';

/** Returns a function that tells whether UTF-8 bytes contain `searchText`. */
export function compileSearch(searchText: string): (bytes: Buffer) => boolean {
  const letters = [...searchText];
  const prefix = new RegExp(letters.slice(0, MAX_REGEXP_LETTERS).map(toLetterPattern).join(''));
  const foldedText = foldCase(searchText);
  const maxMatchBytes = MAX_LETTER_BYTES * searchText.length;

  // A chunk is in Latin-1, so each of its characters is one byte.
  const isInChunk = (chunk: string): boolean => {
    if (!prefix.test(chunk)) return false;
    if (letters.length <= MAX_REGEXP_LETTERS) return true;
    return foldCase(Buffer.from(chunk, 'latin1').toString()).includes(foldedText);
  };
  return (bytes) => searchInChunks(bytes, maxMatchBytes, isInChunk);
}

/** Returns the first `MAX_MARKS` occurrences of `searchText` that do not overlap. */
export function findOccurrences(
  { encoding, text }: Pick<Content, 'encoding' | 'text'>,
  searchText: string,
): Mark[] {
  if (searchText === '') return [];
  const needle = foldCase(toContentText(searchText, encoding));
  const marks: Mark[] = [];
  let chunkStart = 0;
  let matchEnd = 0;
  while (chunkStart < text.length) {
    // Chunks overlap, so that a match can cross their boundary.
    const chunk = foldCase(text.slice(chunkStart, chunkStart + CHUNK_CHARACTERS + needle.length));
    let index = chunk.indexOf(needle);
    while (index >= 0) {
      matchEnd = chunkStart + index + needle.length;
      marks.push([chunkStart + index, matchEnd]);
      if (marks.length === MAX_MARKS) return marks;
      index = chunk.indexOf(needle, index + needle.length);
    }
    chunkStart = Math.max(chunkStart + CHUNK_CHARACTERS, matchEnd);
  }
  return marks;
}

/** Sorts the marks, and joins those that overlap or touch. */
export function mergeMarks(marks: readonly Mark[]): Mark[] {
  const sortedMarks = [...marks].sort(([leftStart], [rightStart]) => leftStart - rightStart);
  const ranges: { start: number; end: number }[] = [];
  for (const [start, end] of sortedMarks) {
    const lastRange = ranges.at(-1);
    if (lastRange && start <= lastRange.end) lastRange.end = Math.max(lastRange.end, end);
    else ranges.push({ start, end });
  }
  return ranges.map(({ start, end }) => [start, end]);
}

/** Makes a user's text comparable with content. Binary content has one character for each byte. */
export function toContentText(text: string, encoding: Content['encoding']): string {
  return encoding === 'bytes' ? Buffer.from(text).toString('latin1') : text;
}

/** Returns a pattern for the UTF-8 bytes of a letter in either case, such as `(?:\x61|\x41)`. */
function toLetterPattern(letter: string): string {
  const escapeBytes = (text: string) => Buffer.from(text).toString('hex').replace(/../g, '\\x$&');
  const variants = new Set([letter, letter.toLowerCase(), letter.toUpperCase()].map(escapeBytes));
  return `(?:${[...variants].join('|')})`;
}

/**
 * Lowercases each character on its own, and keeps its position. `toLowerCase` alone turns a dotted
 * I into two characters, and treats a sigma differently at the end of a word.
 */
function foldCase(text: string): string {
  return text.replaceAll(DOTTED_CAPITAL_I, 'i').toLowerCase().replaceAll(FINAL_SIGMA, SIGMA);
}
