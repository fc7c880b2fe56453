/** Tells the user what is going on: errors, empty pages, and data that is loading or stale. */
import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { RequestError } from '../lib/api';
import { escapeInvisible } from '../lib/format';
import { isNetworkError, type ReadState } from '../lib/hooks';
import type { Tone } from './values';

// Messages can quote very long names that a client has chosen.
const MAX_ERROR_LENGTH = 2000;
const MAX_ANNOUNCEMENT_LENGTH = 400;

const ANNOUNCEMENT_DURATION_MS = 6000;

interface NoticeProps {
  /** With `danger`, screen readers read the notice out as soon as it appears. */
  tone?: Tone;
  children: ComponentChildren;
}

/** A message in a coloured box. */
export function Notice({ tone = 'neutral', children }: NoticeProps) {
  return (
    <div class={`notice ${tone}`} role={tone === 'danger' ? 'alert' : undefined}>
      {children}
    </div>
  );
}

/** Shows an error's message and Kafka error name, or nothing if `error` is undefined. */
export function ErrorBox({ error }: { error: Error | undefined }) {
  if (error === undefined) return null;

  const kafkaError = error instanceof RequestError ? error.kafkaError : undefined;
  // The server's message may repeat the name in parentheses.
  const message = kafkaError ? error.message.replace(` (${kafkaError})`, '') : error.message;
  const nameClass = kafkaError ? 'error-name mono' : 'error-name';
  return (
    <Notice tone="danger">
      <strong class={nameClass}>{kafkaError ?? 'Error'}</strong>{' '}
      {escapeInvisible(message.slice(0, MAX_ERROR_LENGTH))}
    </Notice>
  );
}

/** Warns that the data on the screen could not be refreshed. */
export function StaleNotice({ reason }: { reason: string }) {
  return (
    <Notice tone="warning">
      <strong>This data is stale.</strong> {escapeInvisible(reason)}
    </Notice>
  );
}

interface EmptyProps {
  title: string;
  /** What the user can do next. */
  children?: ComponentChildren;
}

/** The placeholder for a list or pane that has nothing to show. */
export function Empty({ title, children }: EmptyProps) {
  return (
    <div class="empty">
      <h2>{title}</h2>
      {children}
    </div>
  );
}

/** The placeholder for pending data. The styles delay it, so that it does not flicker. */
export function Loading() {
  return (
    <p class="loading" role="status">
      Loading…
    </p>
  );
}

interface LoadedProps<T> {
  /** The result of `useRead`. */
  read: ReadState<T>;
  children: (data: T) => ComponentChildren;
}

/** Renders data once it has arrived. If a refresh fails, the data stays, marked as stale. */
export function Loaded<T>({ read, children: renderData }: LoadedProps<T>) {
  const { data, error } = read;
  if (data === undefined) return error ? <ErrorBox error={error} /> : <Loading />;
  return (
    <>
      {/* The shell shows a single banner for all network errors. */}
      {error && !isNetworkError(error) && <StaleNotice reason={error.message} />}
      {renderData(data)}
    </>
  );
}

const announcement = signal<string | undefined>(undefined);
let announcementTimer: number | undefined;

/** Confirms for a few seconds that an action has worked. It replaces any earlier announcement. */
export function announce(sentence: string): void {
  announcement.value = escapeInvisible(sentence.slice(0, MAX_ANNOUNCEMENT_LENGTH));
  clearTimeout(announcementTimer);
  announcementTimer = window.setTimeout(() => {
    announcement.value = undefined;
  }, ANNOUNCEMENT_DURATION_MS);
}

/** The live region in which the text of `announce` appears. The shell renders it once. */
export function Announcements() {
  return (
    <div class="announcements" role="status">
      {announcement.value && <p>{announcement.value}</p>}
    </div>
  );
}
