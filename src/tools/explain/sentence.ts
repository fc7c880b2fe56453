/** A sentence in parts, so that the console can turn its names into links. */
import type { TopicPartition } from '../../base/ids';
import { shellCommand } from '../../base/shell-command';

/** docs/reference/diagnoses.md has the evidence for each. */
export type Cause =
  | 'unreachable-address'
  | 'failed-login'
  | 'failed-connection'
  | 'missing-acl'
  | 'missing-topic'
  | 'no-coordinator'
  | 'cannot-join'
  | 'duplicate-instance-id'
  | 'failed-requests'
  | 'injected-fault'
  | 'poll-interval'
  | 'session-timeout'
  | 'rebalance'
  | 'member-gone'
  | 'different-subscriptions'
  | 'no-subscription'
  | 'unassigned'
  | 'idle-members'
  | 'not-ready'
  | 'rejected-records'
  | 'under-min-isr'
  | 'not-replicated'
  | 'offline-partition'
  | 'open-transaction'
  | 'only-aborted'
  | 'deleted-records'
  | 'out-of-range'
  | 'starts-at-latest'
  | 'stuck'
  | 'fetch-min-bytes'
  | 'throttled'
  | 'full-window'
  | 'archived-records'
  | 'no-group'
  | 'no-members'
  // These only name the state of a group.
  | 'self-assigned'
  | 'empty-topic'
  | 'all-consumed'
  | 'backlog'
  | 'unknown';

/** `code` is a setting, or another name that gets no link. */
export interface Named {
  readonly kind: 'topic' | 'group' | 'client' | 'transaction' | 'command' | 'code';
  readonly name: string;
}
export type Part = string | Named;
export type Phrase = readonly Part[];

export interface Finding {
  readonly cause: Cause;
  /** False if a healthy consumer can be in this state, for example during a rebalance. */
  readonly isProblem: boolean;
  readonly parts: Phrase;
}

const MAX_LISTED = 3;
const MAX_NAME_LENGTH = 400;

const named =
  (kind: Named['kind']) =>
  (name: string): Named => ({ kind, name });
export const topic = named('topic');
export const group = named('group');
export const client = named('client');
export const transaction = named('transaction');
export const code = named('code');

/** A tag for templates. A line break counts as a space, and a value can be another phrase. */
export const msg = (strings: TemplateStringsArray, ...values: (Part | Phrase | number)[]): Phrase =>
  strings.flatMap((lines, at) => {
    const text = lines.replace(/\n */g, ' ');
    const value = values[at] ?? [];
    return [text, typeof value === 'number' ? String(value) : value].flat().filter(Boolean);
  });

export const newFinding = (cause: Cause, isProblem: boolean, parts: Phrase): Finding => ({
  cause,
  isProblem,
  parts,
});

/** Clients choose names freely, but a name must neither fill nor control a terminal. */
export const render = (parts: Phrase): string =>
  parts
    .map((part) => {
      if (typeof part === 'string') return part;
      const { name } = part;
      return name.length > MAX_NAME_LENGTH ? `${name.slice(0, MAX_NAME_LENGTH)}…` : name || '""';
    })
    .join('')
    .replace(/\p{Cc}/gu, (one) => `\\x${one.charCodeAt(0).toString(16).padStart(2, '0')}`);

/** For example `a, b, c and 2 more`. */
export function listOf<Item>(items: readonly Item[], phraseOf: (item: Item) => Part | Phrase) {
  const shown = items.slice(0, MAX_LISTED).map(phraseOf);
  if (items.length > MAX_LISTED) shown.push(`${items.length - MAX_LISTED} more`);
  return shown.flatMap(
    (one, at) => msg`${at === 0 ? '' : at < shown.length - 1 ? ', ' : ' and '}${one}`,
  );
}

export const partition = (one: TopicPartition): Phrase =>
  msg`partition ${one.partition} of ${topic(one.topic)}`;

export const topicsOf = (partitions: readonly TopicPartition[]): Phrase =>
  listOf([...new Set(partitions.map((one) => one.topic))], topic);

export const pluralize = (count: number, noun: string): string =>
  `${count} ${noun}${count === 1 ? '' : 's'}`;

export function duration(ms: number): string {
  if (ms < 1000) return 'less than 1 s';
  const minutes = Math.floor(ms / 60_000);
  if (minutes < 2) return `${Math.floor(ms / 1000)} s`;
  return minutes < 120 ? `${minutes} minutes` : `${Math.floor(minutes / 60)} hours`;
}

export const ago = (ms: number): string => `${duration(ms)} ago`;

export const times = (count: number): string => (count === 1 ? 'once' : `${count} times`);

/** A message from the broker or a client, in parentheses and without its final period. */
export const quoted = (text: string | null): string =>
  text ? ` (${text.replace(/\.$/, '')})` : '';

/** A command of ottla that is safe to paste into a POSIX shell. */
export const command = (...args: string[]): Named =>
  named('command')(shellCommand(['ottla', ...args]));
