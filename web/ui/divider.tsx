/**
 * The draggable divider between a list and its detail pane. It stores the width of the pane as a
 * fraction of the window, which applies to all views and survives a reload.
 */
import { signal } from '@preact/signals';
import { clamp } from '../lib/clamp';
import { windowWidthPx } from '../lib/window';

const STORAGE_KEY = 'ottla-detail-share';
/** In a narrower window, the detail replaces the list. This must match `layout.css`. */
const MIN_TWO_PANES_WIDTH_PX = 861;
const MIN_PANE_WIDTH_PX = 340;
const DEFAULT_DETAIL = { fraction: 0.52, minWidthPx: 480, maxWidthPx: 920 };
const ARROW_KEY_STEP_PX = 32;

/** The fraction of the window that the user has given to the detail, if they have chosen one. */
const chosenFraction = signal(Number(localStorage.getItem(STORAGE_KEY)) || undefined);

/** Resizes the panes by dragging or with the keyboard. A double click or Enter resets them. */
export function Divider() {
  const toPercent = (widthPx: number) => Math.round((100 * widthPx) / windowWidthPx.value);
  return (
    // biome-ignore lint/a11y/useSemanticElements: HTML has no element for a movable separator
    <div
      class="divider"
      role="separator"
      tabIndex={0}
      aria-label="Width of the list"
      aria-orientation="vertical"
      aria-valuenow={100 - toPercent(getDetailWidthPx())}
      aria-valuemin={toPercent(MIN_PANE_WIDTH_PX)}
      aria-valuemax={100 - toPercent(MIN_PANE_WIDTH_PX)}
      title="Drag to resize. A double click resets."
      onKeyDown={handleKeyDown}
      onDblClick={resetDetailWidth}
      onPointerDown={(event) => {
        // By default, the drag would select text.
        event.preventDefault();
        event.currentTarget.setPointerCapture(event.pointerId);
      }}
      onPointerMove={({ currentTarget, pointerId, clientX }) => {
        const isDragging = currentTarget.hasPointerCapture(pointerId);
        if (isDragging) saveDetailWidth(windowWidthPx.value - clientX);
      }}
    />
  );
}

/** Returns the width of the detail pane. A component that calls this re-renders when it changes. */
export function getDetailWidthPx(): number {
  const totalPx = windowWidthPx.value;
  if (totalPx < MIN_TWO_PANES_WIDTH_PX) return totalPx;

  const { fraction, minWidthPx, maxWidthPx } = DEFAULT_DETAIL;
  const preferredPx =
    chosenFraction.value === undefined
      ? clamp(fraction * totalPx, minWidthPx, maxWidthPx)
      : chosenFraction.value * totalPx;
  return Math.round(clamp(preferredPx, MIN_PANE_WIDTH_PX, totalPx - MIN_PANE_WIDTH_PX));
}

function handleKeyDown(event: KeyboardEvent): void {
  switch (event.key) {
    case 'ArrowLeft':
      saveDetailWidth(getDetailWidthPx() + ARROW_KEY_STEP_PX);
      break;
    case 'ArrowRight':
      saveDetailWidth(getDetailWidthPx() - ARROW_KEY_STEP_PX);
      break;
    case 'Home':
      saveDetailWidth(windowWidthPx.value);
      break;
    case 'End':
      saveDetailWidth(0);
      break;
    case 'Enter':
      resetDetailWidth();
      break;
    default:
      return;
  }
  event.preventDefault();
}

/** Stores the requested width as it is. `getDetailWidthPx` applies the limits. */
function saveDetailWidth(widthPx: number): void {
  // The fraction must be positive, because a stored 0 loads as "not chosen".
  chosenFraction.value = Math.max(1, widthPx) / windowWidthPx.value;
  localStorage.setItem(STORAGE_KEY, String(chosenFraction.value));
}

function resetDetailWidth(): void {
  chosenFraction.value = undefined;
  localStorage.removeItem(STORAGE_KEY);
}
