/** Helpers for operating the console with the keyboard: shortcuts and focus handling. */
import { useEffect } from 'preact/hooks';
import { useLatest } from './use-latest';

const TEXT_CONTROLS = 'input:not([type=checkbox], [type=radio]), textarea, select';

/**
 * Calls `onPress` when the user presses `key` anywhere on the page, without Ctrl, Meta or Alt. It
 * ignores events that another handler has consumed, and characters that are typed into a field.
 */
export function useShortcut(key: string, onPress: () => void): void {
  const latestOnPress = useLatest(onPress);

  useEffect(() => {
    const handleKeyDown = (event: KeyboardEvent) => {
      if (event.key !== key || event.defaultPrevented) return;
      if (event.ctrlKey || event.metaKey || event.altKey) return;
      const isCharacter = key.length === 1;
      if (isCharacter && isEventInside(event, TEXT_CONTROLS)) return;

      event.preventDefault();
      latestOnPress.current();
    };
    addEventListener('keydown', handleKeyDown);
    return () => removeEventListener('keydown', handleKeyDown);
  }, [key]);
}

/** Tells whether the target of the event, or one of its ancestors, matches a CSS selector. */
export function isEventInside({ target }: Event, selector: string): boolean {
  return target instanceof Element && target.closest(selector) !== null;
}

/** Remembers which element has the focus, and returns a function that gives it back. */
export function saveFocus(): () => void {
  const element = document.activeElement;
  return () => {
    if (element instanceof HTMLElement) element.focus();
  };
}

/** Returns a key handler that consumes Escape, so that the key does not also close a pane. */
export function createEscapeHandler(onEscape: () => void): (event: KeyboardEvent) => void {
  return (event) => {
    if (event.key !== 'Escape') return;
    event.preventDefault();
    onEscape();
  };
}
