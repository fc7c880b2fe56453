/**
 * Orders the rows of a `Table`. A URL parameter holds the order: the title of a column, with a
 * leading minus sign for descending order.
 */
import { useMemo, useRef } from 'preact/hooks';
import { getParam, route, setParams } from '../../lib/route';
import type { Column, SortKey } from './columns';

interface SortOrder {
  readonly columnTitle: string;
  readonly direction: 'ascending' | 'descending';
}

const collator = new Intl.Collator('en', { numeric: true });

/** Reads the order from the URL. Returns undefined if the user has not chosen one. */
export function getSortOrder(sortParam: string | undefined): SortOrder | undefined {
  if (sortParam === undefined) return undefined;
  const text = getParam(sortParam);
  if (text === undefined) return undefined;
  if (text.startsWith('-')) return { columnTitle: text.slice(1), direction: 'descending' };
  return { columnTitle: text, direction: 'ascending' };
}

/** Sorts by a column, or reverses the order if the table is already sorted by it. */
export function toggleSortOrder<Row>(sortParam: string, column: Column<Row>): void {
  const { title, isNumber, startsDescending = isNumber } = column;
  const order = getSortOrder(sortParam);
  const isCurrentColumn = order?.columnTitle === title;
  const sortsDescending = isCurrentColumn ? order.direction === 'ascending' : startsDescending;
  setParams({ [sortParam]: sortsDescending ? `-${title}` : title }, { replace: true });
}

interface SortOptions<Row> {
  readonly columns: readonly Column<Row>[];
  readonly order: SortOrder | undefined;
  readonly getKey: (row: Row) => string;
  /** Keeps refreshed rows in their current positions. Actions of the user still reorder them. */
  readonly isFrozen: boolean;
}

/** Returns the rows in the order in which the table shows them. */
export function useSortedRows<Row>(
  rows: readonly Row[],
  { columns, order, getKey, isFrozen }: SortOptions<Row>,
): readonly Row[] {
  const lastRender = useRef({ rows, route: route.value });

  // `columns` and `getKey` are new on each render, so as dependencies they would defeat the memo.
  // So if `sortBy` reads data outside its row, a change of that data alone does not sort again.
  const orderedRows = useMemo(() => {
    const sortedRows = sortRows(rows, columns, order);
    if (!isFrozen) return sortedRows;

    const previousRows = lastRender.current.rows;
    const hasNavigated = lastRender.current.route !== route.value;
    // The response to a search can arrive long after the URL has changed. It shows as a
    // different number of rows while the search box has the focus.
    const looksLikeSearchResult =
      rows.length !== previousRows.length && document.activeElement?.matches('.search input');
    if (hasNavigated || looksLikeSearchResult) return sortedRows;
    return restoreOrder(sortedRows, previousRows, getKey);
  }, [rows, order?.columnTitle, order?.direction, isFrozen]);

  lastRender.current = { rows: orderedRows, route: route.value };
  return orderedRows;
}

/** Sorts by the column that `order` names. Without an order, the rows stay as they are. */
export function sortRows<Row>(
  rows: readonly Row[],
  columns: readonly Column<Row>[],
  order: SortOrder | undefined,
): readonly Row[] {
  if (order === undefined) return rows;
  const sortBy = columns.find(({ title }) => title === order.columnTitle)?.sortBy;
  // The URL can name a column that does not exist or is not sortable.
  if (sortBy === undefined) return rows;
  return rows.toSorted((left, right) => compareSortKeys(sortBy(left), sortBy(right), order));
}

function compareSortKeys(left: SortKey, right: SortKey, { direction }: SortOrder): number {
  // Null comes last in both directions.
  if (left === right) return 0;
  if (left === null) return 1;
  if (right === null) return -1;

  const difference =
    typeof left === 'string' ? collator.compare(left, String(right)) : left - Number(right);
  return direction === 'ascending' ? difference : -difference;
}

/** Puts `rows` into the order of `previousRows`. New rows come last. */
function restoreOrder<Row>(
  rows: readonly Row[],
  previousRows: readonly Row[],
  getKey: (row: Row) => string,
): Row[] {
  const indexByKey = new Map(previousRows.map((row, index) => [getKey(row), index]));
  const getPreviousIndex = (row: Row) => indexByKey.get(getKey(row)) ?? previousRows.length;
  return rows.toSorted((left, right) => getPreviousIndex(left) - getPreviousIndex(right));
}
