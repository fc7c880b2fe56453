/** Tracks the size and scroll position of a `Table`, to work out which rows it must render. */
import type { RefObject } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { invariant } from '../../../src/base/invariant';
import { clamp } from '../../lib/clamp';

/** The height of every row, including the header. This must match `--row` in `base.css`. */
export const ROW_HEIGHT_PX = 30;
/** The extra rows on each side of the visible ones, so that scrolling shows no blank space. */
const OVERSCAN_ROWS = 10;

export interface Viewport {
  readonly widthPx: number;
  /** How many rows fit, including the header and a partly visible row. */
  readonly heightInRows: number;
  /** The index of the first row to render. */
  readonly startIndex: number;
  /** The index after the last row to render. */
  readonly endIndex: number;
  readonly isScrolled: boolean;
  /** The container must call this when it scrolls. */
  readonly handleScroll: (event: { currentTarget: HTMLElement }) => void;
  /** Scrolls as little as possible to make a row fully visible. */
  readonly scrollToRow: (index: number) => void;
}

/** Observes the scrolling container of a table with `rowCount` rows. */
export function useViewport(
  containerRef: RefObject<HTMLElement | null>,
  rowCount: number,
): Viewport {
  const { widthPx, heightPx } = useElementSize(containerRef);
  const [scrolledRows, setScrolledRows] = useState(0);

  const heightInRows = Math.ceil(heightPx / ROW_HEIGHT_PX);
  // After the list has shrunk, the last scroll position can lie beyond its end.
  const topIndex = Math.min(scrolledRows, rowCount - heightInRows);
  const startIndex = Math.max(0, topIndex - OVERSCAN_ROWS);
  const endIndex = Math.min(rowCount, startIndex + heightInRows + 2 * OVERSCAN_ROWS);

  return {
    widthPx,
    heightInRows,
    startIndex,
    endIndex,
    isScrolled: scrolledRows > 0,
    handleScroll({ currentTarget }) {
      // Rounding up makes `isScrolled` true from the first pixel.
      setScrolledRows(Math.ceil(currentTarget.scrollTop / ROW_HEIGHT_PX));
    },
    scrollToRow(index) {
      const container = containerRef.current;
      if (container === null) return;
      // The sticky header covers the height of one row.
      const bodyHeightPx = container.clientHeight - ROW_HEIGHT_PX;
      const rowTopPx = index * ROW_HEIGHT_PX;
      const rowBottomPx = rowTopPx + ROW_HEIGHT_PX;
      container.scrollTop = clamp(container.scrollTop, rowBottomPx - bodyHeightPx, rowTopPx);
    },
  };
}

function useElementSize(elementRef: RefObject<HTMLElement | null>) {
  const [size, setSize] = useState({ widthPx: 0, heightPx: 0 });

  useLayoutEffect(() => {
    const element = elementRef.current;
    invariant(element !== null, 'the element is mounted before layout effects run');
    const measure = () => setSize({ widthPx: element.clientWidth, heightPx: element.clientHeight });
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    measure();
    return () => observer.disconnect();
  }, []);

  return size;
}
