/** The state of the browser window. A component that reads a signal re-renders when it changes. */
import { signal } from '@preact/signals';

/** False while the tab is in the background or the window is minimized. */
export const isTabVisible = signal(!document.hidden);
document.addEventListener('visibilitychange', () => {
  isTabVisible.value = !document.hidden;
});

/** The width of the viewport, for layouts that CSS alone cannot compute. */
export const windowWidthPx = signal(innerWidth);
addEventListener('resize', () => {
  windowWidthPx.value = innerWidth;
});
