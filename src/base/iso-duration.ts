/** Reads ISO 8601 durations such as `P1DT2H30M`, which Kafka's settings and tools use. */

const DURATION = /^P(?=.)(?:(\d+)D)?(?:T(?=.)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d{0,9})?)S)?)?$/i;
/** A day, an hour, a minute and a second. */
const UNITS_MS = [86_400_000, 3_600_000, 60_000, 1000];

/**
 * Returns integer milliseconds, or undefined if `text` is not a duration, or has a sign. As in
 * Java's `Duration`, days are the largest unit.
 */
export function isoDurationMs(text: string): number | undefined {
  const amounts = DURATION.exec(text.replace(',', '.'))?.slice(1);
  if (amounts === undefined) return undefined;
  return Math.floor(UNITS_MS.reduce((sum, unit, at) => sum + unit * Number(amounts[at] ?? 0), 0));
}
