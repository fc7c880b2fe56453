/** Highlights the matches of the search and the filters. The server reports their positions. */
import type { ComponentChildren } from 'preact';
import { escapeInvisible } from '../../lib/format';

/** A range of characters or bytes to highlight. Marks in a list are sorted and do not overlap. */
export interface Mark {
  readonly start: number;
  /** The end is exclusive. */
  readonly end: number;
}

/** In hexadecimal text, each byte takes two digits and a space. */
export const HEX_CHARACTERS_PER_BYTE = 3;

interface MarkedTextProps {
  text: string;
  marks: readonly Mark[];
  /** Where `text` starts in the full string to which the marks refer. */
  offset?: number;
  /** Shows line feeds and tabs as they are, instead of as escapes. */
  keepLines?: boolean;
}

/** Shows untrusted text with its marks highlighted. */
export function MarkedText({ text, marks, offset = 0, keepLines = false }: MarkedTextProps) {
  const formatRange = (start: number, end: number) =>
    escapeInvisible(text.slice(start, end), { keepLines });
  const nodes: ComponentChildren[] = [];
  let position = 0;
  for (const { start, end } of sliceMarks(marks, offset, text.length)) {
    nodes.push(formatRange(position, start), <mark>{formatRange(start, end)}</mark>);
    position = end;
  }
  nodes.push(formatRange(position, text.length));
  return <>{nodes}</>;
}

/** Converts the pairs in which the server sends marks. */
export function parseMarks(pairs: readonly (readonly [start: number, end: number])[] = []): Mark[] {
  return pairs.map(([start, end]) => ({ start, end }));
}

/** Returns the parts of the marks that fall into a slice, relative to the start of that slice. */
export function sliceMarks(marks: readonly Mark[], offset: number, length: number): Mark[] {
  return marks
    .filter(({ start, end }) => end > offset && start < offset + length)
    .map(({ start, end }) => ({
      start: Math.max(0, start - offset),
      end: Math.min(length, end - offset),
    }));
}

/** Converts marks of bytes to marks in their hexadecimal text, without the trailing space. */
export function toHexMarks(byteMarks: readonly Mark[]): Mark[] {
  return byteMarks.map(({ start, end }) => ({
    start: HEX_CHARACTERS_PER_BYTE * start,
    end: HEX_CHARACTERS_PER_BYTE * end - 1,
  }));
}
