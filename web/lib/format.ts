/** Formats numbers, times and untrusted strings for display. */
import type { TopicPartition } from '../../src/base/ids';
import { INVISIBLE } from '../../src/base/shell-command';

export { shellCommand } from '../../src/base/shell-command';

const BYTE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB'];

/** The units above a millisecond, largest first. */
const TIME_UNITS = [
  { symbol: 'd', lengthMs: 86_400_000 },
  { symbol: 'h', lengthMs: 3_600_000 },
  { symbol: 'min', lengthMs: 60_000 },
  { symbol: 's', lengthMs: 1000 },
];

/** Adds thousands separators: `1,204`. A string is a 64-bit integer, which stays exact. */
export function formatNumber(value: number | string): string {
  const numericValue = typeof value === 'string' ? BigInt(value) : value;
  return numericValue.toLocaleString('en-US');
}

/** Formats a count with thousands separators and its noun: `1 partition` or `1,204 records`. */
export function pluralize(
  count: number,
  singularNoun: string,
  pluralNoun = `${singularNoun}s`,
): string {
  const noun = count === 1 ? singularNoun : pluralNoun;
  return `${formatNumber(count)} ${noun}`;
}

/** Rounds to one decimal place below 100, and to an integer from there on. */
export function formatRounded(value: number): string {
  // A low rate would round to 0, and look like no activity at all.
  if (value > 0 && value < 0.05) return '<0.1';
  const maximumFractionDigits = Math.abs(value) < 100 ? 1 : 0;
  return value.toLocaleString('en-US', { maximumFractionDigits });
}

/** Formats a size in the largest binary unit that fits, for example `1.5 KiB`. */
export function formatBytes(bytes: number): string {
  let exponent = 0;
  while (exponent < BYTE_UNITS.length - 1 && bytes >= 1024 ** (exponent + 1)) exponent++;
  return `${formatRounded(bytes / 1024 ** exponent)} ${BYTE_UNITS[exponent]}`;
}

/** Formats a duration in the largest unit that fits, for example `2.5 min`. */
export function formatDuration(durationMs: number): string {
  const unit = TIME_UNITS.find(({ lengthMs }) => Math.abs(durationMs) >= lengthMs);
  if (unit === undefined) return `${formatRounded(durationMs)} ms`;
  return `${formatRounded(durationMs / unit.lengthMs)} ${unit.symbol}`;
}

/** Formats the offset of the browser's time zone at a given time: `UTC+1` or `UTC+5:30`. */
export function formatTimeZone(timestampMs: number): string {
  const minutesEast = -new Date(timestampMs).getTimezoneOffset();
  if (minutesEast === 0) return 'UTC';

  const sign = minutesEast > 0 ? '+' : '-';
  const hours = Math.floor(Math.abs(minutesEast) / 60);
  const minutes = Math.abs(minutesEast) % 60;
  return minutes === 0 ? `UTC${sign}${hours}` : `UTC${sign}${hours}:${pad(minutes)}`;
}

interface TimeParts {
  /** For example `2026-01-31`. */
  readonly date: string;
  /** For example `14:05:09.250`. */
  readonly time: string;
  /** For example `UTC+1`. */
  readonly zone: string;
}

/**
 * Formats a timestamp in the browser's time zone. Returns undefined if it is outside the range of
 * `Date`, which can happen because clients choose the timestamps of their records.
 */
export function formatTimeParts(timestampMs: number): TimeParts | undefined {
  const date = new Date(timestampMs);
  if (Number.isNaN(date.getTime())) return undefined;

  const clock = `${pad(date.getHours())}:${pad(date.getMinutes())}:${pad(date.getSeconds())}`;
  return {
    date: `${date.getFullYear()}-${pad(date.getMonth() + 1)}-${pad(date.getDate())}`,
    time: `${clock}.${pad(date.getMilliseconds(), 3)}`,
    zone: formatTimeZone(timestampMs),
  };
}

function pad(value: number, digits = 2): string {
  return String(value).padStart(digits, '0');
}

/**
 * Writes invisible characters as escapes, so that two different names cannot look the same because
 * of them. With `keepLines`, line feeds and tabs stay as they are.
 */
export function escapeInvisible(text: string, { keepLines = false } = {}): string {
  return text.replace(INVISIBLE, (character) => {
    if (character === '\n') return keepLines ? character : '\\n';
    if (character === '\t') return keepLines ? character : '\\t';
    return `\\u{${character.codePointAt(0)?.toString(16)}}`;
  });
}

/** Names a partition as Kafka does: `orders-0`. The name is unique, so it can serve as a key. */
export function formatPartition({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`;
}

/** Converts the first character to upper case, and leaves the rest unchanged. */
export function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
