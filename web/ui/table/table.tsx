/** The table of all views. It renders only the visible rows, so that thousands scroll smoothly. */
import type { ComponentChildren, RefObject } from 'preact';
import { useEffect, useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Icon } from '../controls';
import { type Column, fitColumns, getMinTableWidthPx } from './columns';
import { useCursor } from './cursor';
import { getSortOrder, toggleSortOrder, useSortedRows } from './sorting';
import { ROW_HEIGHT_PX, useViewport } from './viewport';

const HEADER_ROWS = 1;
const BORDER_WIDTH_PX = 1;

interface TableProps<Row> {
  /** The accessible name. */
  label: string;
  /** The table skips entries that are false, so callers can write `condition && column`. */
  columns: readonly (Column<Row> | false)[];
  rows: readonly Row[];
  /** Returns a unique key that identifies a row across refreshes. */
  getKey: (row: Row) => string;
  /** The key of the row that is open. */
  selectedKey?: string | undefined;
  /** Runs after a click or Enter, and after an arrow key while a row is open. */
  onOpen?: (row: Row) => void;
  /** The URL parameter that holds the sort order. Without it, the user cannot sort. */
  sortParam?: string;
  /** Makes the table as high as its rows, up to this number. By default, it fills its parent. */
  maxRows?: number;
  /** Appears below the header if there are no rows. */
  empty?: ComponentChildren;
  /**
   * Reports whether the user points at the rows or has scrolled, so that a live list can pause.
   * Without this callback, the table itself keeps the order while the user points at it. With it,
   * the caller does, but a row still moves if the value by which the user sorts changes.
   */
  onHold?: (isHeld: boolean) => void;
  /** Reports which rows are rendered. `endIndex` is exclusive. */
  onRenderedRangeChange?: (startIndex: number, endIndex: number) => void;
}

/** A sortable table with keyboard navigation, which hides columns when space is short. */
export function Table<Row>(props: TableProps<Row>) {
  const { label, getKey, selectedKey, sortParam, maxRows, empty } = props;
  const { onOpen, onHold, onRenderedRangeChange } = props;
  const tableId = useId();
  const containerRef = useRef<HTMLDivElement>(null);
  const [isHovered, setHovered] = useState(false);

  const allColumns = props.columns.filter((column) => column !== false);
  const rows = useSortedRows(props.rows, {
    columns: allColumns,
    order: getSortOrder(sortParam),
    getKey,
    // A refresh must not move another row under the pointer.
    isFrozen: isHovered && onHold === undefined,
  });
  const viewport = useViewport(containerRef, rows.length);
  const { startIndex, endIndex } = viewport;
  const visibleColumns = fitColumns(allColumns, viewport.widthPx);
  const cursor = useCursor(rows, { getKey, selectedKey, onOpen, viewport });
  const isCursorRendered = cursor.index >= startIndex && cursor.index < endIndex;
  useTabStopsInCursorRow(containerRef);

  const isHeld = isHovered || viewport.isScrolled;
  // The callbacks are not dependencies, because callers may create new ones in each render.
  useEffect(() => {
    onHold?.(isHeld);
  }, [isHeld]);
  useEffect(() => {
    onRenderedRangeChange?.(startIndex, endIndex);
  }, [startIndex, endIndex]);

  const getRowId = (index: number) => `${tableId}-${index}`;
  const renderRow = (row: Row, index: number) => (
    <tr
      key={getKey(row)}
      id={getRowId(index)}
      class={index === cursor.index ? 'cursor' : undefined}
      // ARIA counts rows from 1.
      aria-rowindex={HEADER_ROWS + index + 1}
      aria-selected={onOpen && getKey(row) === selectedKey}
      onClick={(event) => cursor.handleRowClick(event, row)}
    >
      {visibleColumns.map(({ title, cell, isNumber }) => (
        <td key={title} class={isNumber ? 'right' : undefined}>
          {cell(row)}
        </td>
      ))}
    </tr>
  );

  return (
    <div ref={containerRef} {...getContainerStyling(maxRows)} onScroll={viewport.handleScroll}>
      <table
        // biome-ignore lint/a11y/noNoninteractiveElementToInteractiveRole: it handles arrow keys
        role="grid"
        tabIndex={0}
        class={onOpen && 'opens'}
        style={{ minWidth: `${getMinTableWidthPx(visibleColumns)}px` }}
        aria-label={label}
        aria-rowcount={HEADER_ROWS + rows.length}
        aria-activedescendant={isCursorRendered ? getRowId(cursor.index) : undefined}
        onKeyDown={cursor.handleKeyDown}
      >
        <thead>
          <tr aria-rowindex={1}>
            {visibleColumns.map((column) => (
              <HeaderCell key={column.title} column={column} sortParam={sortParam} />
            ))}
          </tr>
        </thead>
        <tbody onPointerEnter={() => setHovered(true)} onPointerLeave={() => setHovered(false)}>
          <SpacerRow rowCount={startIndex} />
          {rows.slice(startIndex, endIndex).map((row, index) => renderRow(row, startIndex + index))}
          <SpacerRow rowCount={rows.length - endIndex} />
        </tbody>
      </table>
      {rows.length === 0 && empty && <div class="table-empty">{empty}</div>}
    </div>
  );
}

function getContainerStyling(maxRows: number | undefined) {
  if (maxRows === undefined) return { class: 'table fills' };
  const maxHeightPx = (HEADER_ROWS + maxRows) * ROW_HEIGHT_PX + 2 * BORDER_WIDTH_PX;
  return { class: 'table boxed', style: { maxHeight: `${maxHeightPx}px` } };
}

/** Lets Tab visit only the cursor's row. Otherwise, leaving the table takes hundreds of presses. */
function useTabStopsInCursorRow(containerRef: RefObject<HTMLElement | null>): void {
  useLayoutEffect(() => {
    const controls = containerRef.current?.querySelectorAll<HTMLElement>('td :is(a, button)') ?? [];
    for (const control of controls) control.tabIndex = control.closest('.cursor') ? 0 : -1;
  });
}

interface HeaderCellProps<Row> {
  column: Column<Row>;
  sortParam: string | undefined;
}

function HeaderCell<Row>({ column, sortParam }: HeaderCellProps<Row>) {
  const { title, width, isNumber, hint, sortBy } = column;
  const order = getSortOrder(sortParam);
  const direction = order?.columnTitle === title ? order.direction : undefined;
  const arrow = direction && <Icon name={direction === 'ascending' ? 'up' : 'down'} />;
  return (
    <th
      scope="col"
      class={isNumber ? 'right' : undefined}
      style={width === undefined ? {} : { width: `${width}px` }}
      title={hint}
      aria-sort={direction}
    >
      {sortBy && sortParam ? (
        <button type="button" onClick={() => toggleSortOrder(sortParam, column)}>
          {title}
          {arrow}
        </button>
      ) : (
        title
      )}
    </th>
  );
}

/** Takes up the height of rows that are not rendered, so that the scroll bar is accurate. */
function SpacerRow({ rowCount }: { rowCount: number }) {
  if (rowCount === 0) return null;
  // biome-ignore lint/a11y/noAriaHiddenOnFocusable: this empty row cannot get the focus
  return <tr aria-hidden="true" style={{ height: `${rowCount * ROW_HEIGHT_PX}px` }} />;
}
