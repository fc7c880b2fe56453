/** Shows single values: names, numbers, times and states. */
import type { ComponentChildren } from 'preact';
import type { Count } from '../../src/tools/admin/lag';
import { formatBytes, formatDuration, formatNumber, timeParts, visible } from '../lib/format';
import { info } from '../lib/info';
import { href } from '../lib/route';

/** No screen shows more of a name. An id can have 32,767 characters. */
const MAX_NAME = 300;
const SHORT_NAME = 16;
const TAIL = 8;

function shown(text: string): string {
  const half = MAX_NAME / 2;
  return visible(text.length > MAX_NAME ? `${text.slice(0, half)}…${text.slice(-half)}` : text);
}

/** An untrusted string on one line. If too long, it loses its middle: names differ at the end. */
export function Name({ text }: { text: string }) {
  if (text === '') return <span class="muted">(empty)</span>;
  const whole = shown(text);
  const characters = [...whole];
  const tail = characters.length > SHORT_NAME ? characters.splice(-TAIL).join('') : '';
  return (
    <span class="name" title={whole}>
      <span>{characters.join('')}</span>
      {tail && <span class="name-tail">{tail}</span>}
    </span>
  );
}

/** A name as a link. The label keeps screen readers from reading it in two parts. */
export const NameLink = ({ text, to }: { text: string; to: string }) => (
  <a class="name-link" href={to} aria-label={text === '' ? undefined : shown(text)}>
    <Name text={text} />
  </a>
);

export const TopicLink = ({ topic }: { topic: string }) => (
  <NameLink text={topic} to={href('topics', { topic })} />
);

export const GroupLink = ({ group }: { group: string }) => (
  <NameLink text={group} to={href('groups', { group })} />
);

/** Only ottla has a page for clients. */
export const ClientLink = ({ clientId }: { clientId: string }) =>
  info().isInBroker ? (
    <NameLink text={clientId} to={href('clients', { clientId })} />
  ) : (
    <Name text={clientId} />
  );

/** Stands for an unknown value, which is not the same as 0. */
export const Unknown = ({ why }: { why?: string | undefined }) => (
  <span class="muted" title={why}>
    unknown
  </span>
);

/** Stands for a value that does not exist, such as the lag of a topic that nobody reads. */
export const None = () => (
  <span class="muted" role="img" aria-label="none">
    –
  </span>
);

type Maybe<T> = T | null | undefined;

/** A string is a 64-bit number, which stays exact. */
export const Num = ({ value }: { value: Maybe<number | string> }) =>
  value == null ? <Unknown /> : <span class="number">{formatNumber(value)}</span>;

/** A number of records. One that is only an upper bound says so. */
export function Amount({ value, why }: { value: Maybe<Count>; why?: string }) {
  if (value == null) return <Unknown why={why} />;
  if (value.isExact) return <Num value={value.count} />;
  return (
    <span title={WHY_AT_MOST}>
      <span class="muted">up to </span>
      <Num value={value.count} />
    </span>
  );
}

const WHY_AT_MOST =
  'A long backlog is estimated from offsets, which include markers and compaction gaps. ' +
  'A partition without a commit counts from its start.';

export const Bytes = ({ value }: { value: Maybe<number | string> }) =>
  value == null ? (
    <Unknown />
  ) : (
    <span class="number" title={`${formatNumber(value)} bytes`}>
      {formatBytes(Number(value))}
    </span>
  );

/** With milliseconds and the zone. `isShort` leaves out the date if it is the broker's today. */
export function Time({ ms, isShort }: { ms: Maybe<number | string>; isShort?: boolean }) {
  if (ms == null) return <Unknown />;
  const parts = timeParts(Number(ms));
  if (parts === undefined) return <span class="number">{ms} ms</span>;
  const isToday = isShort && parts.date === timeParts(info().nowMs)?.date;
  const iso = new Date(Number(ms)).toISOString();
  return (
    <time class="number" dateTime={iso} title={iso}>
      {isToday ? parts.time : `${parts.date} ${parts.time}`} <span class="muted">{parts.zone}</span>
    </time>
  );
}

/** How long ago something happened, by the broker's clock. */
export function Age({ ms }: { ms: number }) {
  const age = info().nowMs - ms;
  const rounded = formatDuration(Math.round(Math.abs(age) / 1000) * 1000);
  // The page learns the broker's time only every few seconds.
  const text = age < -5000 ? `in ${rounded}` : age < 1000 ? 'just now' : `${rounded} ago`;
  return (
    <span class="number" title={Object.values(timeParts(ms) ?? {}).join(' ')}>
      {text}
    </span>
  );
}

/** `warning` and `danger` only indicate problems. */
export type Tone = 'neutral' | 'accent' | 'warning' | 'danger';

export function Badge(props: { tone?: Tone; title?: string; children: ComponentChildren }) {
  return (
    <span class={`badge ${props.tone ?? 'neutral'}`} title={props.title}>
      {props.children}
    </span>
  );
}
