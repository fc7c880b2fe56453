/** Tells the user what is going on: errors, empty pages, and data that is loading or stale. */
import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { RequestError } from '../lib/api';
import { visible } from '../lib/format';
import { isNetworkError, type Read } from '../lib/hooks';
import type { Tone } from './values';

export const Notice = ({ tone, children }: { tone?: Tone; children: ComponentChildren }) => (
  <div class={`notice ${tone ?? 'neutral'}`} role={tone === 'danger' ? 'alert' : undefined}>
    {children}
  </div>
);

/** Kafka's name for the error, and the server's message. Shows nothing without an error. */
export function ErrorBox({ error }: { error: Error | undefined }) {
  if (error === undefined) return null;
  const name = error instanceof RequestError ? error.kafkaError : undefined;
  return (
    <Notice tone="danger">
      <strong class={name ? 'error-name mono' : 'error-name'}>{name ?? 'Error'}</strong>{' '}
      {visible(error.message.replace(` (${name})`, '').slice(0, 2000))}
    </Notice>
  );
}

/** The children say what to do. */
export const Empty = ({ title, children }: { title: string; children?: ComponentChildren }) => (
  <div class="empty">
    <h2>{title}</h2>
    {children}
  </div>
);

export const Loading = () => (
  <p class="loading" role="status">
    Loading…
  </p>
);

/** Shows the data of a read once it is there. After a failure it stays, marked as stale. */
export function Loaded<T>(props: { read: Read<T>; children: (data: T) => ComponentChildren }) {
  const { data, error } = props.read;
  if (data === undefined) return error ? <ErrorBox error={error} /> : <Loading />;
  return (
    <>
      {/* The shell has one banner for a server that does not answer. */}
      {error && !isNetworkError(error) && (
        <Notice tone="warning">
          <strong>This data is stale.</strong> {visible(error.message)}
        </Notice>
      )}
      {props.children(data)}
    </>
  );
}

const announcement = signal('');
let timer: number | undefined;

/** Confirms for a few seconds that an action has worked. */
export function announce(sentence: string): void {
  announcement.value = visible(sentence.slice(0, 400));
  clearTimeout(timer);
  timer = window.setTimeout(() => {
    announcement.value = '';
  }, 6000);
}

export const Announcements = () => (
  <div class="announcements" role="status">
    {announcement.value && <p>{announcement.value}</p>}
  </div>
);
