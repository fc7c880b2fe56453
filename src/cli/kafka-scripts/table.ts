/** Lays out tables with the same padding as the `printf` patterns in Kafka's scripts. */

export interface Column<Row> {
  readonly heading: string;
  /** A fixed width. A longer value shifts the rest of its line to the right. */
  readonly width?: number;
  /** The column has at least this width, and grows to fit its values. Overrides `width`. */
  readonly minWidth?: number;
  /** The default is true. */
  readonly isVisible?: boolean;
  /** Returns the content of a cell. A missing value appears as a dash. */
  readonly getValue: (row: Row) => string | number | bigint | boolean | null | undefined;
}

/**
 * Returns a line with the headings, and a line for each row. A space separates the columns. A
 * column with neither `width` nor `minWidth` has no padding.
 */
export function formatTable<Row>(rows: readonly Row[], columns: readonly Column<Row>[]): string[] {
  const cellsByColumn = columns
    .filter(({ isVisible = true }) => isVisible)
    .map((column) => formatColumn(rows, column));

  const lines: string[] = [];
  const lineCount = 1 + rows.length;
  for (let index = 0; index < lineCount; index += 1) {
    lines.push(cellsByColumn.map((cells) => cells[index]).join(' '));
  }
  return lines;
}

function formatColumn<Row>(rows: readonly Row[], column: Column<Row>): string[] {
  const { heading, width = 0, minWidth, getValue } = column;
  const values = rows.map((row) => String(getValue(row) ?? '-'));
  const paddedWidth = minWidth === undefined ? width : measureWidth(values, minWidth);
  return [heading, ...values].map((value) => value.padEnd(paddedWidth));
}

/** Returns the length of the longest value, but at least `minWidth`. */
export function measureWidth(values: readonly string[], minWidth: number): number {
  return values.reduce((width, value) => Math.max(width, value.length), minWidth);
}

/** Pads every cell to the width of the longest one in its column, but at least to `minWidth`. */
export function alignCells(rows: readonly (readonly string[])[], minWidth = 0): string[][] {
  const widths: number[] = [];
  for (const row of rows) {
    for (const [column, cell] of row.entries()) {
      widths[column] = Math.max(widths[column] ?? minWidth, cell.length);
    }
  }
  return rows.map((row) => row.map((cell, column) => cell.padEnd(widths[column] ?? minWidth)));
}
