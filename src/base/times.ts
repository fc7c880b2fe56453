/** Two time types that must not be mixed: one for deadlines, one for timestamps. */

declare const monotonic: unique symbol;
declare const wall: unique symbol;

/** Milliseconds since an arbitrary point. Never jumps. Only for deadlines and durations. */
export type MonotonicMs = number & { readonly [monotonic]: true };

/** Milliseconds since 1970-01-01T00:00:00Z. Can jump. Only for timestamps. */
export type WallMs = number & { readonly [wall]: true };

export const monotonicMs = (value: number): MonotonicMs => value as MonotonicMs;
export const wallMs = (value: number): WallMs => value as WallMs;

export const after = (from: MonotonicMs, durationMs: number): MonotonicMs =>
  monotonicMs(from + durationMs);

/** The length of each unit of time, by its symbol. */
export const UNITS_MS = { ms: 1, s: 1e3, m: 6e4, h: 36e5, d: 864e5, w: 6048e5 };
const DURATION_PART = /(\d{1,16}(?:\.\d{1,16})?) ?(ms|s|m|h|d|w) ?/g;

/** The length of a duration such as `90s` or `1h 30m`. Undefined for any other string. */
export function parseDurationMs(duration: string): number | undefined {
  if (duration === '' || duration.replace(DURATION_PART, '') !== '') return undefined;
  let ms = 0;
  for (const [, count, unit] of duration.matchAll(DURATION_PART)) {
    ms += Number(count) * UNITS_MS[unit as keyof typeof UNITS_MS];
  }
  return ms;
}
