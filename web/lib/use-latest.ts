/** Lets long-lived listeners use the current props without subscribing again on each render. */
import { useRef } from 'preact/hooks';

/** Returns a ref that always holds the `value` of the most recent render. */
export function useLatest<T>(value: T): { readonly current: T } {
  const latest = useRef(value);
  latest.current = value;
  return latest;
}
