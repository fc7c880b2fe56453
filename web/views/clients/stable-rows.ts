/** Keeps the rows of the Clients view's live lists from moving while the user points at them. */
import { useRef, useState } from 'preact/hooks';

/** The rows to display, and the means to pause them. */
export interface StableRows<Row> {
  readonly rows: readonly Row[];
  /** How many rows have arrived during the pause, and are not displayed yet. */
  readonly newCount: number;
  /** Pauses or resumes the list. It fits the `onHold` prop of `Table`. */
  readonly setPaused: (isPaused: boolean) => void;
}

/**
 * Makes a live list pausable. During a pause the rows still update their content, but none is
 * added, removed or moved. An empty list never pauses.
 *
 * `filterKey` identifies what the user has chosen to see. When it changes, the rows are replaced
 * even during a pause, because the user expects the filter to take effect.
 */
export function useStableRows<Row>(
  latestRows: readonly Row[],
  getKey: (row: Row) => string,
  filterKey = '',
): StableRows<Row> {
  const [isPaused, setPaused] = useState(false);
  const lastRender = useRef({ filterKey, rows: latestRows });

  const previous = lastRender.current;
  const keepsPositions = isPaused && previous.filterKey === filterKey && previous.rows.length > 0;

  const latestByKey = new Map(latestRows.map((row) => [getKey(row), row]));
  // A row that the server no longer reports keeps its last content until the pause ends.
  const refreshRow = (row: Row) => latestByKey.get(getKey(row)) ?? row;
  const rows = keepsPositions ? previous.rows.map(refreshRow) : latestRows;
  lastRender.current = { filterKey, rows };

  const displayedKeys = new Set(rows.map(getKey));
  const newKeys = [...latestByKey.keys()].filter((key) => !displayedKeys.has(key));
  return { rows, newCount: newKeys.length, setPaused };
}
