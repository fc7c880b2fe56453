/**
 * Builds the sentences of explanations. A sentence stays a list of text and names until it is
 * rendered, so that the console can turn the names into links.
 * The `describe` functions return the subject that starts a sentence. The `format` functions return
 * a part for use inside one.
 */
import type { TopicPartition } from '../../base/ids';
import { INVISIBLE, shellCommand } from '../../base/shell-command';
import type { GroupDescription, Member } from '../admin/groups';

/** A name in a sentence. The kind `code` is for a setting, or another name that gets no link. */
export interface Named {
  /** What the name refers to. */
  readonly kind: 'topic' | 'group' | 'client' | 'transaction' | 'command' | 'code';
  /** The text that the sentence shows. */
  readonly name: string;
  /** What a test reads in place of a command, if an option of its broker has the same effect. */
  readonly option?: string;
}

/** Plain text, or a name. */
export type Part = string | Named;

/** Any length of text, from a few words to several sentences. */
export type Phrase = readonly Part[];

const MAX_LISTED_ITEMS = 3;
const MAX_NAME_LENGTH = 400;
const MAX_COMMAND_LENGTH = 1000;
const LINE_BREAK_AND_INDENT = /\n */g;
const FINAL_PERIOD = /\.$/;

/**
 * Builds a phrase from a tagged template, whose values can be other phrases. A line break counts as
 * one space, so that long sentences can wrap in the source code.
 */
export function msg(texts: TemplateStringsArray, ...values: (Part | Phrase | number)[]): Phrase {
  const parts: (Part | Phrase)[] = [];
  for (const [index, text] of texts.entries()) {
    parts.push(text.replace(LINE_BREAK_AND_INDENT, ' '));
    // No value follows the last text of a template.
    const value = values[index] ?? '';
    parts.push(typeof value === 'number' ? String(value) : value);
  }
  return parts.flat().filter((part) => part !== '');
}

/** Joins sentences with spaces, and leaves out those that are undefined. */
export function joinSentences(...sentences: (Phrase | undefined)[]): Phrase {
  const parts: Part[] = [];
  for (const sentence of sentences) {
    if (sentence === undefined) continue;
    if (parts.length > 0) parts.push(' ');
    parts.push(...sentence);
  }
  return parts;
}

/**
 * Turns a phrase into one line of text. Clients choose names freely, so this shortens long names
 * and escapes invisible characters: a name must neither fill nor control a terminal.
 */
export function render(phrase: Phrase): string {
  return phrase.map(renderPart).join('').replace(INVISIBLE, escapeCharacter);
}

/** Replaces commands with the options of test brokers, where there are such options. */
export function preferOptions(phrase: Phrase): Phrase {
  return phrase.map((part) => (typeof part === 'string' ? part : (part.option ?? part)));
}

function renderPart(part: Part): string {
  if (typeof part === 'string') return part;
  const { kind, name } = part;
  if (kind === 'command') {
    // A shortened command would do something else when it is pasted.
    return name.length > MAX_COMMAND_LENGTH ? 'a command that is too long to show' : name;
  }
  if (name === '') return '""';
  return name.length > MAX_NAME_LENGTH ? `${name.slice(0, MAX_NAME_LENGTH)}…` : name;
}

function escapeCharacter(character: string): string {
  const hex = (character.codePointAt(0) ?? 0).toString(16).padStart(2, '0');
  return hex.length === 2 ? `\\x${hex}` : `\\u{${hex}}`;
}

// These functions mark a name with its kind.
export const formatTopic = (name: string): Named => ({ kind: 'topic', name });
export const formatGroup = (name: string): Named => ({ kind: 'group', name });
export const formatClient = (name: string): Named => ({ kind: 'client', name });
export const formatTransaction = (name: string): Named => ({ kind: 'transaction', name });
export const formatCode = (name: string): Named => ({ kind: 'code', name });

/** Formats a command of ottla so that it is safe to paste into a POSIX shell. */
export function formatCommand(...args: string[]): Named {
  return { kind: 'command', name: shellCommand(['ottla', ...args]) };
}

/** Lists the first few items and counts the others, as in "a, b, c and 2 more". */
export function formatList<Item>(
  items: readonly Item[],
  formatItem: (item: Item) => Part | Phrase,
): Phrase {
  const entries = items.slice(0, MAX_LISTED_ITEMS).map(formatItem);
  if (items.length > MAX_LISTED_ITEMS) entries.push(`${items.length - MAX_LISTED_ITEMS} more`);

  return entries.flatMap((entry, index) => {
    if (index === 0) return entry;
    return index < entries.length - 1 ? msg`, ${entry}` : msg` and ${entry}`;
  });
}

/** Names a partition, as in "partition 0 of orders". */
export function formatPartition({ topic, partition }: TopicPartition): Phrase {
  return msg`partition ${partition} of ${formatTopic(topic)}`;
}

/** Lists the distinct topics of these partitions. */
export function formatTopics(partitions: readonly TopicPartition[]): Phrase {
  const topics = new Set(partitions.map(({ topic }) => topic));
  return formatList([...topics], formatTopic);
}

/** Names a group at the start of a sentence, as in "The share group billing". */
export function describeGroup({ group, type }: GroupDescription): Phrase {
  const noun = type === 'share' ? 'share group' : 'group';
  return msg`The ${noun} ${formatGroup(group)}`;
}

/** Names a member by its client id, and adds its member id if the client id is not unique. */
export function formatMember(
  { clientId, memberId }: Pick<Member, 'clientId' | 'memberId'>,
  { members }: GroupDescription,
): Phrase {
  const isClientIdShared = members.filter((member) => member.clientId === clientId).length > 1;
  if (!isClientIdShared) return [formatClient(clientId)];
  return msg`${formatClient(clientId)} (member ${formatCode(memberId)})`;
}

/** Names a member at the start of a sentence, as in "The member shop of billing". */
export function describeMember(member: Member, description: GroupDescription): Phrase {
  return msg`The member ${formatMember(member, description)} of ${formatGroup(description.group)}`;
}

/** Rounds a duration down to seconds, or to minutes or hours if it has at least two of them. */
export function formatDuration(durationMs: number): string {
  const seconds = Math.floor(durationMs / 1000);
  const minutes = Math.floor(seconds / 60);
  const hours = Math.floor(minutes / 60);
  if (hours >= 2) return `${hours} hours`;
  if (minutes >= 2) return `${minutes} minutes`;
  return seconds >= 1 ? `${seconds} s` : 'less than 1 s';
}

/** Says when something happened, as in "5 s ago". */
export function formatAgo(agoMs: number): string {
  return `${formatDuration(agoMs)} ago`;
}

/** Says how often something happened, as in "once" or "3 times". */
export function formatTimes(count: number): string {
  return count === 1 ? 'once' : `${count} times`;
}

/** Puts a broker's or client's message in parentheses, after a space. Returns '' without one. */
export function formatDetail(message: string | null): string {
  return message ? ` (${removeFinalPeriod(message)})` : '';
}

/** Prepares a message for use inside another sentence. */
export function removeFinalPeriod(message: string): string {
  return message.replace(FINAL_PERIOD, '');
}
