/** Shows single values in the same way in all views: numbers, sizes, times and states. */
import type { ComponentChildren } from 'preact';
import type { Count } from '../../src/tools/admin/lag';
import { formatBytes, formatDuration, formatNumber, formatTimeParts } from '../lib/format';
import { getServerInfo } from '../lib/info';

/** A number from the server. A string is a 64-bit integer. Null and undefined mean unknown. */
type NumericValue = number | string | null | undefined;

/** The widths of a table cell with a time in UTC. An offset such as `+5:30` needs more. */
const TIME_WIDTH_PX = 150;
const DATE_AND_TIME_WIDTH_PX = 245;
const OFFSET_CHARACTER_WIDTH_PX = 10;

const SECOND_MS = 1000;
/** The page polls the broker's clock, so a recent event can seem to lie slightly in the future. */
const CLOCK_TOLERANCE_MS = 5000;

const UPPER_BOUND_EXPLANATION =
  'A long backlog is estimated from offsets, which include markers and compaction gaps. ' +
  'A partition without a commit counts from its start.';

interface UnknownProps {
  /** A tooltip that explains why the value is unknown. */
  reason?: string | undefined;
}

/** Stands for an unknown value, which is not the same as 0. */
export function Unknown({ reason }: UnknownProps) {
  return (
    <span class="muted" title={reason}>
      unknown
    </span>
  );
}

/** Stands for a value that does not exist, such as the lag of a topic that nobody reads. */
export function None() {
  return (
    <span class="muted" role="img" aria-label="none">
      –
    </span>
  );
}

/** Shows a number with thousands separators. */
export function Num({ value }: { value: NumericValue }) {
  if (value == null) return <Unknown />;
  return <span class="number">{formatNumber(value)}</span>;
}

interface AmountProps extends UnknownProps {
  value: Count | null | undefined;
}

/** Shows a number of records, with "up to" if the count is only an upper bound. */
export function Amount({ value, reason }: AmountProps) {
  if (value == null) return <Unknown reason={reason} />;
  if (value.isExact) return <Num value={value.count} />;
  return (
    <span title={UPPER_BOUND_EXPLANATION}>
      <span class="muted">up to </span>
      <Num value={value.count} />
    </span>
  );
}

/** Shows a rounded size, with the exact number of bytes in its tooltip. */
export function Bytes({ value }: { value: NumericValue }) {
  if (value == null) return <Unknown />;
  return (
    <span class="number" title={`${formatNumber(value)} bytes`}>
      {formatBytes(Number(value))}
    </span>
  );
}

interface TimeProps {
  /** Milliseconds since the Unix epoch. */
  ms: NumericValue;
  /** Omits the date if it is today by the broker's clock. */
  isShort?: boolean;
}

/** Shows a local time with milliseconds and the zone, or the raw number if it is out of range. */
export function Time({ ms, isShort }: TimeProps) {
  if (ms == null) return <Unknown />;
  const parts = formatTimeParts(Number(ms));
  if (parts === undefined) return <span class="number">{ms} ms</span>;

  const localTime = isShort && isToday(parts.date) ? parts.time : `${parts.date} ${parts.time}`;
  const isoTime = new Date(Number(ms)).toISOString();
  return (
    <time class="number" dateTime={isoTime} title={isoTime}>
      {localTime} <span class="muted">{parts.zone}</span>
    </time>
  );
}

/**
 * Returns the width of a column that shows these timestamps with `isShort`. It must fit the whole
 * zone, because a truncated `UTC+1` reads as UTC.
 */
export function getTimeColumnWidthPx(timestampsMs: readonly number[]): number {
  return Math.max(TIME_WIDTH_PX, ...timestampsMs.map(getTimeWidthPx));
}

function getTimeWidthPx(timestampMs: number): number {
  const parts = formatTimeParts(timestampMs);
  if (parts === undefined) return DATE_AND_TIME_WIDTH_PX;
  const offsetWidthPx = OFFSET_CHARACTER_WIDTH_PX * (parts.zone.length - 'UTC'.length);
  return (isToday(parts.date) ? TIME_WIDTH_PX : DATE_AND_TIME_WIDTH_PX) + offsetWidthPx;
}

function isToday(date: string): boolean {
  return date === formatTimeParts(getServerInfo().nowMs)?.date;
}

/** Shows how long ago the timestamp `ms` was, by the broker's clock. */
export function Age({ ms }: { ms: number }) {
  const parts = formatTimeParts(ms);
  const exactTime = parts ? `${parts.date} ${parts.time} ${parts.zone}` : '';
  return (
    <span class="number" title={exactTime}>
      {formatAge(getServerInfo().nowMs - ms)}
    </span>
  );
}

function formatAge(ageMs: number): string {
  const wholeSeconds = Math.round(Math.abs(ageMs) / SECOND_MS);
  const duration = formatDuration(wholeSeconds * SECOND_MS);
  if (ageMs < -CLOCK_TOLERANCE_MS) return `in ${duration}`;
  if (ageMs < SECOND_MS) return 'just now';
  return `${duration} ago`;
}

/** The colour of a badge or notice. Use `warning` and `danger` only for problems. */
export type Tone = 'neutral' | 'accent' | 'warning' | 'danger';

interface BadgeProps {
  tone?: Tone;
  /** A tooltip. */
  title?: string;
  children: ComponentChildren;
}

/** A short label on a coloured background, such as the state of a group. */
export function Badge({ tone = 'neutral', title, children }: BadgeProps) {
  return (
    <span class={`badge ${tone}`} title={title}>
      {children}
    </span>
  );
}
