/** Defines the columns of a `Table`, and decides which of them fit into the available width. */
import type { ComponentChildren } from 'preact';
import { sumBy } from '../../../src/base/sum';

/** What a column sorts by. Strings sort in natural order, and null always comes last. */
export type SortKey = number | string | null;

export interface Column<Row> {
  /** The heading. It also identifies the column, so it must be unique in the table. */
  readonly title: string;
  /** Renders the content of the cell for a row. */
  readonly cell: (row: Row) => ComponentChildren;
  /** The fixed width in pixels. Columns without one are flexible, and share the remaining space. */
  readonly width?: number;
  /** The pixels that a flexible column needs, before optional columns get any space. */
  readonly minWidth?: number;
  /** Aligns the column to the right, and makes the first click sort it in descending order. */
  readonly isNumber?: boolean;
  /** Whether the first click sorts in descending order. The default is `isNumber`. */
  readonly startsDescending?: boolean;
  /** If space is short, optional columns disappear one by one, from right to left. */
  readonly isOptional?: boolean;
  /** If space is short, all minor columns disappear together, before any optional one. */
  readonly isMinor?: boolean;
  /** A tooltip that explains the title. */
  readonly hint?: string;
  /** Lets the user sort by this column, if the table has a `sortParam`. */
  readonly sortBy?: (row: Row) => SortKey;
}

const DEFAULT_MIN_WIDTH_PX = 150;
/** If no column is left to hide, flexible columns shrink to this fraction of their `minWidth`. */
const MIN_FLEXIBLE_SCALE = 0.5;

/** Drops minor and then optional columns, until the others fit or none is left to drop. */
export function fitColumns<Row>(
  columns: readonly Column<Row>[],
  availablePx: number,
): readonly Column<Row>[] {
  if (sumWidths(columns) <= availablePx) return columns;

  const keptColumns = columns.filter(({ isMinor }) => !isMinor);
  while (sumWidths(keptColumns) > availablePx) {
    const lastOptionalIndex = keptColumns.findLastIndex(({ isOptional }) => isOptional);
    if (lastOptionalIndex < 0) break;
    keptColumns.splice(lastOptionalIndex, 1);
  }
  return keptColumns;
}

/** Returns the width below which the table scrolls horizontally instead of shrinking. */
export function getMinTableWidthPx<Row>(columns: readonly Column<Row>[]): number {
  return sumWidths(columns, MIN_FLEXIBLE_SCALE);
}

/** Adds up the widths in pixels. A flexible column counts as `flexibleScale` times its minimum. */
function sumWidths<Row>(columns: readonly Column<Row>[], flexibleScale = 1): number {
  return sumBy(
    columns,
    ({ width, minWidth = DEFAULT_MIN_WIDTH_PX }) => width ?? flexibleScale * minWidth,
  );
}
