/** Arithmetic that the layout code shares. */

/** Limits `value` to the range from `min` to `max`. If the range is empty, returns `max`. */
export function clamp(value: number, min: number, max: number): number {
  return Math.min(max, Math.max(min, value));
}
