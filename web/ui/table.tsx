/** A table that draws only the visible rows, so that thousands of them stay smooth. */
import type { ComponentChildren } from 'preact';
import { useEffect, useId, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { param, route, setParams } from '../lib/route';
import { Icon } from './controls';

/** In pixels, the same as `--row` in the styles. */
const ROW_HEIGHT = 30;
const SPARE_ROWS = 10;
const MIN_FLEXIBLE_WIDTH = 150;

export interface Column<Row> {
  readonly title: string;
  readonly cell: (row: Row) => ComponentChildren;
  /** In pixels. Columns without a width share the rest. */
  readonly width?: number;
  /** What a column without a width needs, before optional columns get any space. */
  readonly minWidth?: number;
  readonly isNumber?: boolean;
  /** If space is short, such columns disappear, the last one first. */
  readonly isOptional?: boolean;
  /** Such columns disappear together, before any optional one. */
  readonly isMinor?: boolean;
  /** Explains the title. */
  readonly hint?: string;
  /** Lets the user sort by this column, if the table has a `sortParam`. Null comes last. */
  readonly sortBy?: (row: Row) => number | string | null;
}

interface TableProps<Row> {
  label: string;
  /** Entries that are false are left out. */
  columns: readonly (Column<Row> | false)[];
  rows: readonly Row[];
  keyOf: (row: Row) => string;
  /** The key of the row that is open. */
  selected?: string | undefined;
  /** After a click or Enter, and after an arrow key while a row is open. */
  onOpen?: (row: Row) => void;
  /** The parameter of the URL that holds the order. */
  sortParam?: string;
  /** The table is as high as its rows, up to this number. Without it, the table fills the list. */
  maxRows?: number;
  /** Appears below the titles if there are no rows. */
  empty?: ComponentChildren;
  /** Reports whether the user points at the rows or has scrolled. A live list then pauses. */
  onHold?: (isHeld: boolean) => void;
  /** Reports the rows that are drawn, as indexes from `first` to before `end`. */
  onRange?: (first: number, end: number) => void;
  rowClass?: (row: Row) => string | undefined;
}

export function Table<Row>(props: TableProps<Row>) {
  const { keyOf, selected, onOpen, sortParam, maxRows } = props;
  const id = useId();
  const box = useRef<HTMLDivElement>(null);
  const [size, setSize] = useState({ width: 0, height: 0 });
  const [topRow, setTopRow] = useState(0);
  const [isPointedAt, setPointedAt] = useState(false);
  const [cursorKey, setCursorKey] = useState(selected);

  const allColumns = props.columns.filter((column) => column !== false);
  const columns = fitting(allColumns, size.width);
  const order = sortParam && param(sortParam);
  const drawn = useRef({ rows: props.rows, at: route.value });
  const rows = useMemo(() => {
    // Refreshed data must not move another row under the pointer. A user's action may.
    // A list with `onHold` does this itself.
    // The response to a search can arrive long after the URL has changed.
    const isSearched =
      props.rows.length !== drawn.current.rows.length &&
      document.activeElement?.matches('.search input');
    const isUserChange = isSearched || drawn.current.at !== route.value;
    const all = sorted(props.rows, allColumns, order);
    const keepsOrder = isPointedAt && !props.onHold && !isUserChange;
    return keepsOrder ? inEarlierOrder(all, drawn.current.rows, keyOf) : all;
  }, [props.rows, order, isPointedAt]);
  drawn.current = { rows, at: route.value };
  const indexOf = (key?: string) =>
    key === undefined ? -1 : rows.findIndex((row) => keyOf(row) === key);
  const visibleRows = Math.ceil(size.height / ROW_HEIGHT);
  const first = Math.max(0, Math.min(topRow, rows.length - visibleRows) - SPARE_ROWS);
  const end = Math.min(rows.length, first + visibleRows + 2 * SPARE_ROWS);
  const cursor = Math.max(0, indexOf(cursorKey));

  const reveal = (index: number) => {
    const element = box.current;
    if (element === null || index < 0) return;
    // The row of column titles hides one row at the top.
    const lowest = (index + 2) * ROW_HEIGHT - element.clientHeight;
    element.scrollTop = Math.min(index * ROW_HEIGHT, Math.max(element.scrollTop, lowest));
  };

  useLayoutEffect(() => {
    const element = box.current as HTMLElement;
    const measure = () => setSize({ width: element.clientWidth, height: element.clientHeight });
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    measure();
    return () => observer.disconnect();
  }, []);
  useLayoutEffect(() => {
    if (selected === undefined) return;
    setCursorKey(selected);
    reveal(indexOf(selected));
  }, [selected, rows.length > 0]);
  // Tab visits only the links of one row. Otherwise it would take hundreds of steps to leave.
  useLayoutEffect(() => {
    for (const one of box.current?.querySelectorAll<HTMLElement>('td :is(a, button)') ?? []) {
      one.tabIndex = one.closest('.cursor') ? 0 : -1;
    }
  });
  const isHeld = isPointedAt || topRow > 0;
  useEffect(() => void props.onHold?.(isHeld), [isHeld]);
  useEffect(() => void props.onRange?.(first, end), [first, end]);

  const onKeyDown = (event: KeyboardEvent) => {
    const table = event.currentTarget as HTMLElement;
    const current = rows[cursor];
    if (current === undefined || (event.target as Element).matches('input, select')) return;
    if (event.key === 'Enter' && event.target === table) {
      event.preventDefault();
      onOpen?.(current);
      return;
    }
    const page = Math.max(1, visibleRows - 2);
    const steps = { ArrowDown: 1, ArrowUp: -1, PageDown: page, PageUp: -page };
    const step = { ...steps, Home: -rows.length, End: rows.length }[event.key];
    if (step === undefined) return;
    event.preventDefault();
    const index = Math.max(0, Math.min(rows.length - 1, cursor + step));
    const row = rows[index] as Row;
    table.focus({ preventScroll: true });
    setCursorKey(keyOf(row));
    reveal(index);
    if (selected !== undefined) onOpen?.(row);
  };
  const onClick = (event: MouseEvent, row: Row) => {
    setCursorKey(keyOf(row));
    if (!(event.target as Element).closest('a, button, input, select')) onOpen?.(row);
  };
  const gap = (count: number) =>
    // biome-ignore lint/a11y/noAriaHiddenOnFocusable: this empty row cannot get the focus
    count > 0 && <tr aria-hidden="true" style={{ height: `${count * ROW_HEIGHT}px` }} />;

  return (
    <div
      ref={box}
      class={maxRows === undefined ? 'table fills' : 'table boxed'}
      style={maxRows === undefined ? {} : { maxHeight: `${(maxRows + 1) * ROW_HEIGHT + 2}px` }}
      onScroll={(event) => setTopRow(Math.ceil(event.currentTarget.scrollTop / ROW_HEIGHT))}
    >
      <table
        // biome-ignore lint/a11y/noNoninteractiveElementToInteractiveRole: the arrow keys move in it
        role="grid"
        tabIndex={0}
        class={onOpen && 'opens'}
        style={{ minWidth: `${widthOf(columns, 0.5)}px` }}
        aria-label={props.label}
        aria-rowcount={rows.length + 1}
        aria-activedescendant={cursor >= first && cursor < end ? `${id}-${cursor}` : undefined}
        onKeyDown={onKeyDown}
      >
        <thead>
          <tr aria-rowindex={1}>
            {columns.map((column) => (
              <Title key={column.title} column={column} sortParam={sortParam} />
            ))}
          </tr>
        </thead>
        <tbody onPointerEnter={() => setPointedAt(true)} onPointerLeave={() => setPointedAt(false)}>
          {gap(first)}
          {rows.slice(first, end).map((row, offset) => (
            <tr
              key={keyOf(row)}
              id={`${id}-${first + offset}`}
              class={`${first + offset === cursor ? 'cursor' : ''} ${props.rowClass?.(row) ?? ''}`}
              aria-rowindex={first + offset + 2}
              aria-selected={onOpen && keyOf(row) === selected}
              onClick={(event) => onClick(event, row)}
            >
              {columns.map(({ title, cell, isNumber }) => (
                <td key={title} class={isNumber ? 'right' : undefined}>
                  {cell(row)}
                </td>
              ))}
            </tr>
          ))}
          {gap(rows.length - end)}
        </tbody>
      </table>
      {rows.length === 0 && props.empty && <div class="table-empty">{props.empty}</div>}
    </div>
  );
}

function Title<Row>({ column, sortParam }: { column: Column<Row>; sortParam: string | undefined }) {
  const { title, width, isNumber, hint, sortBy } = column;
  const order = sortParam && param(sortParam);
  const direction =
    order === title ? 'ascending' : order === `-${title}` ? 'descending' : undefined;
  // Numeric columns sort in descending order first.
  const isDescendingNext = direction === undefined ? isNumber : direction === 'ascending';
  const next = isDescendingNext ? `-${title}` : title;
  return (
    <th
      scope="col"
      class={isNumber ? 'right' : undefined}
      style={width === undefined ? {} : { width: `${width}px` }}
      title={hint}
      aria-sort={direction}
    >
      {sortBy && sortParam ? (
        <button type="button" onClick={() => setParams({ [sortParam]: next }, { replace: true })}>
          {title}
          {direction && <Icon name={direction === 'ascending' ? 'up' : 'down'} />}
        </button>
      ) : (
        title
      )}
    </th>
  );
}

/** Columns without a width count with this share of what they need. */
const widthOf = <Row,>(columns: readonly Column<Row>[], share: number): number =>
  columns.reduce(
    (sum, one) => sum + (one.width ?? share * (one.minWidth ?? MIN_FLEXIBLE_WIDTH)),
    0,
  );

/** Rows that were not there earlier come last. */
function inEarlierOrder<Row>(
  rows: readonly Row[],
  earlier: readonly Row[],
  keyOf: (row: Row) => string,
) {
  const places = new Map(earlier.map((row, place) => [keyOf(row), place]));
  const placeOf = (row: Row) => places.get(keyOf(row)) ?? earlier.length;
  return rows.toSorted((one, other) => placeOf(one) - placeOf(other));
}

function fitting<Row>(columns: Column<Row>[], width: number): Column<Row>[] {
  if (widthOf(columns, 1) <= width) return columns;
  const major = columns.filter(({ isMinor }) => !isMinor);
  if (major.length < columns.length) return fitting(major, width);
  const last = columns.findLastIndex(({ isOptional }) => isOptional);
  if (last < 0) return columns;
  return fitting(columns.toSpliced(last, 1), width);
}

const collator = new Intl.Collator('en', { numeric: true });

/** `order` is the title of a column, with a minus sign for the largest first. */
function sorted<Row>(rows: readonly Row[], columns: Column<Row>[], order: string | undefined) {
  const sortBy = columns.find(({ title }) => title === order?.replace(/^-/, ''))?.sortBy;
  if (sortBy === undefined) return rows;
  const sign = order?.startsWith('-') ? -1 : 1;
  return rows.toSorted((one, other) => {
    const [a, b] = [sortBy(one), sortBy(other)];
    if (a === null || b === null) return Number(a === null) - Number(b === null);
    return sign * (typeof a === 'string' ? collator.compare(a, String(b)) : a - Number(b));
  });
}
