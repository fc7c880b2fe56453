/** Pretty-prints a schema, and finds the lines in which two schemas differ. */
import type { JsonToken } from '../../../src/base/json-tokens';
import { treeOf } from '../messages/json-tree';

/** An object or an array stays in one line if that is at most this long. */
const LINE_LENGTH = 72;
const MAX_INDENT = 40;
/** The search for the shortest difference takes the square of this in memory. */
const MAX_CHANGES = 2000;

/** JSON keeps its digits and the order of its keys. Any other text keeps its lines. */
export function linesOf(schema: string): string[] {
  const { tokens, closers, isComplete } = treeOf(schema);
  if (!isComplete) return schema.trimEnd().split(/\r?\n/);
  const textOf = ({ key, text, hasComma }: JsonToken) =>
    `${key === undefined ? '' : `${key}: `}${text}${hasComma ? ', ' : ''}`;
  const lines: string[] = [];
  for (let index = 0; index < tokens.length; index++) {
    const token = tokens[index] as JsonToken;
    const indent = '  '.repeat(Math.min(token.depth, MAX_INDENT));
    const last = closers.get(index)?.index ?? index;
    const members = last - index < LINE_LENGTH ? tokens.slice(index, last + 1) : [];
    const whole = members.map(textOf).join('').replace(/, $/, ',');
    // Each field gets a line of its own, so that a new field changes no other line.
    const isList = token.depth === 0 || token.step === 'fields' || token.step === 'properties';
    const fits = whole !== '' && indent.length + whole.length <= LINE_LENGTH;
    const isFolded = fits && !isList;
    lines.push(indent + (isFolded ? whole : textOf(token).replace(/, $/, ',')));
    if (isFolded) index = last;
  }
  return lines;
}

export interface Line {
  readonly kind: 'same' | 'removed' | 'added';
  readonly text: string;
}

/**
 * Myers' algorithm. A comma at the end does not count, because a new last member would change the
 * line before it. Beyond `MAX_CHANGES`, all old lines are removed and all new ones added.
 */
export function difference(before: readonly string[], after: readonly string[]): Line[] {
  const [old, next] = [before, after].map((lines) =>
    lines.map((line) => line.replace(/,$/, '')),
  ) as [string[], string[]];
  /** For each number of changes and each diagonal, how many old lines a path can pass. */
  const reach: Int32Array[] = [];
  const reached = (changes: number, diagonal: number) => reach[changes]?.[diagonal + changes] ?? -1;
  const isAdded = (changes: number, diagonal: number) =>
    reached(changes - 1, diagonal - 1) < reached(changes - 1, diagonal + 1);
  const startOf = (changes: number, diagonal: number) =>
    isAdded(changes, diagonal)
      ? reached(changes - 1, diagonal + 1)
      : reached(changes - 1, diagonal - 1) + 1;

  let diagonal = old.length - next.length;
  while (reached(reach.length - 1, diagonal) < old.length) {
    const changes = reach.length;
    if (changes > MAX_CHANGES) {
      return [
        ...before.map((text): Line => ({ kind: 'removed', text })),
        ...after.map((text): Line => ({ kind: 'added', text })),
      ];
    }
    const row = new Int32Array(2 * changes + 1).fill(-1);
    for (let own = -changes; own <= changes; own += 2) {
      let at = startOf(changes, own);
      while (at < old.length && old[at] === next[at - own]) at++;
      row[own + changes] = at;
    }
    reach.push(row);
  }

  const lines: Line[] = [];
  for (let changes = reach.length - 1; changes >= 0; changes--) {
    const start = startOf(changes, diagonal);
    for (let at = reached(changes, diagonal) - 1; at >= start; at--) {
      lines.push({ kind: 'same', text: after[at - diagonal] as string });
    }
    if (changes === 0) break;
    if (isAdded(changes, diagonal)) {
      lines.push({ kind: 'added', text: after[start - diagonal++ - 1] as string });
    } else {
      lines.push({ kind: 'removed', text: before[start - 1] as string });
      diagonal--;
    }
  }
  return lines.reverse();
}
