/**
 * The keyboard cursor of a `Table`: the row that the arrow keys move and that Enter opens. It is
 * stored as the key of the row, so that it stays on that row when the order changes.
 */
import type { TargetedKeyboardEvent } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { invariant } from '../../../src/base/invariant';
import { clamp } from '../../lib/clamp';
import { isEventInside } from '../../lib/keyboard';
import type { Viewport } from './viewport';

interface CursorOptions<Row> {
  readonly getKey: (row: Row) => string;
  /** The key of the open row. While a row is open, the selection and the cursor move together. */
  readonly selectedKey: string | undefined;
  readonly onOpen: ((row: Row) => void) | undefined;
  readonly viewport: Viewport;
}

interface Cursor<Row> {
  /** The index of the cursor's row. It is 0 initially, and after that row has disappeared. */
  readonly index: number;
  readonly handleKeyDown: (event: TargetedKeyboardEvent<HTMLTableElement>) => void;
  readonly handleRowClick: (event: MouseEvent, row: Row) => void;
}

/** Keeps the cursor for `rows`, and returns the event handlers that move it. */
export function useCursor<Row>(
  rows: readonly Row[],
  { getKey, selectedKey, onOpen, viewport }: CursorOptions<Row>,
): Cursor<Row> {
  const [cursorKey, setCursorKey] = useState(selectedKey);
  const findRowIndex = (key: string) => rows.findIndex((row) => getKey(row) === key);
  const index = cursorKey === undefined ? 0 : Math.max(0, findRowIndex(cursorKey));

  // A link can select a row before the rows have loaded.
  const hasRows = rows.length > 0;
  useLayoutEffect(() => {
    if (selectedKey === undefined) return;
    setCursorKey(selectedKey);
    const selectedIndex = findRowIndex(selectedKey);
    if (selectedIndex >= 0) viewport.scrollToRow(selectedIndex);
  }, [selectedKey, hasRows]);

  const moveBy = (step: number) => {
    const nextIndex = clamp(index + step, 0, rows.length - 1);
    const row = rows[nextIndex];
    invariant(row !== undefined, 'the cursor moves only in a table that has rows');
    setCursorKey(getKey(row));
    viewport.scrollToRow(nextIndex);
    if (selectedKey !== undefined) onOpen?.(row);
  };

  const handleKeyDown = (event: TargetedKeyboardEvent<HTMLTableElement>) => {
    const table = event.currentTarget;
    const row = rows[index];
    if (row === undefined || isEventInside(event, 'input, select')) return;

    const step = getStepForKeystroke(event.key, viewport);
    if (step !== undefined) {
      event.preventDefault();
      table.focus({ preventScroll: true });
      moveBy(step);
    } else if (event.key === 'Enter' && event.target === table) {
      event.preventDefault();
      onOpen?.(row);
    }
  };

  const handleRowClick = (event: MouseEvent, row: Row) => {
    setCursorKey(getKey(row));
    if (!isEventInside(event, 'a, button, input, select')) onOpen?.(row);
  };

  return { index, handleKeyDown, handleRowClick };
}

/** Returns by how many rows a key moves the cursor down, or undefined if it does not move it. */
function getStepForKeystroke(key: string, { heightInRows }: Viewport): number | undefined {
  // A page excludes two rows: the header, and the partly visible row at the bottom.
  const pageRows = Math.max(1, heightInRows - 2);
  const stepByKey: Partial<Record<string, number>> = {
    ArrowDown: 1,
    ArrowUp: -1,
    PageDown: pageRows,
    PageUp: -pageRows,
    End: Infinity,
    Home: -Infinity,
  };
  return stepByKey[key];
}
