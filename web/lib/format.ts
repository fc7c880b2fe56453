/** Formats numbers, times and untrusted strings for display. */
import { INVISIBLE } from '../../src/base/shell-command';

export { shellCommand } from '../../src/base/shell-command';

/** Exact, also for the decimal strings that stand for 64-bit numbers: `1,204`. */
export const formatNumber = (value: number | string): string =>
  (typeof value === 'string' ? BigInt(value) : value).toLocaleString('en-US');

/** For example `1 partition` or `1,204 records`. */
export const plural = (count: number, one: string, many = `${one}s`): string =>
  `${formatNumber(count)} ${count === 1 ? one : many}`;

/** One decimal place for small numbers, and none for large ones. */
export const formatRounded = (value: number): string =>
  value > 0 && value < 0.05
    ? '<0.1'
    : value.toLocaleString('en-US', { maximumFractionDigits: Math.abs(value) < 100 ? 1 : 0 });

export function formatBytes(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB'];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${formatRounded(bytes / 1024 ** power)} ${units[power]}`;
}

const TIME_UNITS = [
  [86_400_000, 'd'],
  [3_600_000, 'h'],
  [60_000, 'min'],
  [1000, 's'],
] as const;

export function formatDuration(ms: number): string {
  const [size, unit] = TIME_UNITS.find(([size]) => Math.abs(ms) >= size) ?? [1, 'ms'];
  return `${formatRounded(ms / size)} ${unit}`;
}

const pad = (value: number, digits = 2): string => String(value).padStart(digits, '0');

/** The browser's zone at that time, for example `UTC+1` or `UTC+5:30`. */
export function zoneAt(ms: number): string {
  const east = -new Date(ms).getTimezoneOffset();
  if (east === 0) return 'UTC';
  const minutes = Math.abs(east) % 60;
  const hours = Math.floor(Math.abs(east) / 60);
  return `UTC${east > 0 ? '+' : '-'}${hours}${minutes === 0 ? '' : `:${pad(minutes)}`}`;
}

/** The parts of a local time. Undefined if no date can hold it: clients choose timestamps. */
export function timeParts(ms: number) {
  const at = new Date(ms);
  if (Number.isNaN(at.getTime())) return undefined;
  const clock = [at.getHours(), at.getMinutes(), at.getSeconds()].map((part) => pad(part));
  return {
    date: `${at.getFullYear()}-${pad(at.getMonth() + 1)}-${pad(at.getDate())}`,
    time: `${clock.join(':')}.${pad(at.getMilliseconds(), 3)}`,
    zone: zoneAt(ms),
  };
}

/** Writes invisible characters as escapes, so that one name cannot pose as another. */
export const visible = (text: string, { keepLines = false } = {}): string =>
  text.replace(INVISIBLE, (character) => {
    if (character === '\n') return keepLines ? character : '\\n';
    if (character === '\t') return keepLines ? character : '\\t';
    return `\\u{${character.codePointAt(0)?.toString(16)}}`;
  });
