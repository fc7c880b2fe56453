/**
 * Compares two versions of a schema line by line, with the algorithm from E. Myers, "An O(ND)
 * Difference Algorithm and Its Variations" (1986).
 *
 * A path consumes both texts from the top. Equal lines are free, and each added or removed line
 * costs one edit. A path's diagonal is its index in the old text minus its index in the new text.
 */
import { invariant } from '../../../src/base/invariant';

/** A line of either version. A line that both have carries the text of the new version. */
export interface DiffLine {
  readonly kind: 'same' | 'removed' | 'added';
  readonly text: string;
}

/** `trace[edits][diagonal + edits]` is the furthest index in the old text that a path reaches. */
type Trace = readonly Int32Array[];

interface Edit {
  readonly kind: 'removed' | 'added';
  /** The index in the old text right after the edit. */
  readonly oldIndex: number;
}

/** The size of the trace grows with the square of the number of edits. */
const MAX_EDITS = 2000;
/** Marks a diagonal without a path. It is below all indexes, so any real path wins against it. */
const UNREACHED = -1;

/**
 * Returns the lines of both texts with the fewest additions and removals. Beyond `MAX_EDITS`, it
 * gives up, and reports all old lines as removed and all new lines as added.
 */
export function diffLines(oldLines: readonly string[], newLines: readonly string[]): DiffLine[] {
  const trace = traceShortestPath(
    oldLines.map(stripTrailingComma),
    newLines.map(stripTrailingComma),
  );
  if (trace !== undefined) return backtrack(trace, oldLines, newLines);
  return [
    ...oldLines.map((text): DiffLine => ({ kind: 'removed', text })),
    ...newLines.map((text): DiffLine => ({ kind: 'added', text })),
  ];
}

/** Appending a JSON member adds a comma to the line before it, which must not count as a change. */
function stripTrailingComma(line: string): string {
  return line.endsWith(',') ? line.slice(0, -1) : line;
}

/** Allows one more edit in each round, until a path reaches the end of both texts. */
function traceShortestPath(
  oldLines: readonly string[],
  newLines: readonly string[],
): Trace | undefined {
  const finalDiagonal = oldLines.length - newLines.length;
  const trace: Int32Array[] = [];

  for (let edits = 0; edits <= MAX_EDITS; edits++) {
    const furthestIndexes = new Int32Array(2 * edits + 1).fill(UNREACHED);
    // Each edit changes the diagonal by one, so a round reaches only every other diagonal.
    for (let diagonal = -edits; diagonal <= edits; diagonal += 2) {
      let oldIndex = edits === 0 ? 0 : chooseLastEdit(trace, edits, diagonal).oldIndex;
      while (oldIndex < oldLines.length && oldLines[oldIndex] === newLines[oldIndex - diagonal]) {
        oldIndex++;
      }
      furthestIndexes[diagonal + edits] = oldIndex;
    }
    trace.push(furthestIndexes);
    if (getFurthestIndex(trace, edits, finalDiagonal) >= oldLines.length) return trace;
  }
  return undefined;
}

/** Follows the shortest path from the end of both texts to their start, and collects its lines. */
function backtrack(
  trace: Trace,
  oldLines: readonly string[],
  newLines: readonly string[],
): DiffLine[] {
  const reversedLines: DiffLine[] = [];
  const remainingOldLines = [...oldLines];
  const remainingNewLines = [...newLines];

  const takeLastLine = (kind: DiffLine['kind']) => {
    const text = kind === 'removed' ? remainingOldLines.pop() : remainingNewLines.pop();
    invariant(text !== undefined, 'the shortest path stays within both texts');
    if (kind === 'same') remainingOldLines.pop();
    reversedLines.push({ kind, text });
  };

  for (let edits = trace.length - 1; edits > 0; edits--) {
    const edit = chooseLastEdit(trace, edits, remainingOldLines.length - remainingNewLines.length);
    while (remainingOldLines.length > edit.oldIndex) takeLastLine('same');
    takeLastLine(edit.kind);
  }
  while (remainingOldLines.length > 0) takeLastLine('same');
  return reversedLines.reverse();
}

/** A path enters a diagonal from one of its two neighbours. Picks the one that gets further. */
function chooseLastEdit(trace: Trace, edits: number, diagonal: number): Edit {
  const indexBeforeRemoval = getFurthestIndex(trace, edits - 1, diagonal - 1);
  const indexBeforeAddition = getFurthestIndex(trace, edits - 1, diagonal + 1);
  return indexBeforeRemoval < indexBeforeAddition
    ? { kind: 'added', oldIndex: indexBeforeAddition }
    : { kind: 'removed', oldIndex: indexBeforeRemoval + 1 };
}

function getFurthestIndex(trace: Trace, edits: number, diagonal: number): number {
  return trace[edits]?.[diagonal + edits] ?? UNREACHED;
}
