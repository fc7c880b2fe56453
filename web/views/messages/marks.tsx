/** Highlights what the search and the filters have found. The server says where that is. */
import type { ComponentChildren } from 'preact';
import { visible } from '../../lib/format';

/** Sorted ranges of characters, each with an exclusive end. */
export type Marks = readonly (readonly number[])[];

interface MarkedProps {
  text: string;
  marks: Marks | undefined;
  /** The offset of `text` in the full string to which the marks refer. */
  at?: number;
  keepLines?: boolean;
}

export function Marked({ text, marks = [], at = 0, keepLines = false }: MarkedProps) {
  const shown = (from: number, to?: number) => visible(text.slice(from, to), { keepLines });
  const parts: ComponentChildren[] = [];
  let done = 0;
  for (const [from = 0, to = 0] of marks) {
    if (to <= at || from >= at + text.length) continue;
    const start = Math.max(0, from - at);
    parts.push(shown(done, start), <mark>{shown(start, to - at)}</mark>);
    done = to - at;
  }
  return <>{[...parts, shown(done)]}</>;
}

/** Moves marks of bytes to their digits, where each byte has two of them and a space. */
export const inHex = (marks: Marks = []): Marks =>
  marks.map(([from = 0, to = 0]) => [3 * from, 3 * to - 1]);
