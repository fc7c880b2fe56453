/**
 * Reads and writes the URL parameters of the Messages view:
 *
 * - `topic`, `partition`, `internal`, `search` and `where` select records.
 * - `columns` and `formats` say how to show them.
 * - `from` or `before` is the cursor of a page, such as `earliest` or `offset:12`. Without either,
 *   the list is live. `order=oldest` keeps the oldest record at the top while paging.
 * - `record` and `tab` select the open record, and `pane` opens a form in its place.
 */
import { type Field, fieldText, MAX_COLUMNS } from '../../../src/base/record-filter';
import { getParam, type Params, setParams } from '../../lib/route';

/** The parameters that hold a list, with one item in each line. */
export type ListParam = 'where' | 'columns' | 'formats';

/** The parameters that the server's endpoints accept under the same name. */
type ServerParam = ListParam | 'topic' | 'partition' | 'internal' | 'search' | 'from' | 'before';

/** The parameter changes that return to the live list. */
export const LIVE_POSITION = { before: undefined, from: undefined, order: undefined } as const;

/** Matches the cursors that the buttons Older and Newer set. */
const PAGING_CURSOR = /^(offsets|row):/;
/** Matches the cursors that the user chooses in order to read forward. */
const SEEK_CURSOR = /^(earliest|offset:|time:)/;

/** Returns the current values of some parameters, to pass them on to the server. */
export function pickParams(...names: ServerParam[]): Params {
  return Object.fromEntries(names.map((name) => [name, getParam(name)]));
}

/** Tells whether a search text or a filter on a field is active. */
export function isSearchActive(): boolean {
  return getParam('search') !== undefined || getParam('where') !== undefined;
}

/** Returns the topic of the filter, unless it ends with the `*` that marks a prefix. */
export function getLiteralTopic(): string | undefined {
  const topic = getParam('topic');
  return topic?.endsWith('*') ? undefined : topic;
}

/** Removes the `*` with which a topic filter can end. */
export function stripWildcard(topicFilter: string): string {
  return topicFilter.replace(/\*$/, '');
}

/** Returns the cursor of the current page, or undefined for the live list. */
export function getCursor(): string | undefined {
  return getParam('from') ?? getParam('before');
}

/** Tells whether the list follows new records as they arrive. */
export function isLive(): boolean {
  return getCursor() === undefined;
}

/** Tells whether the list is reversed. After a seek, that puts the requested record at the top. */
export function isOldestFirst(): boolean {
  return getParam('order') === 'oldest' || SEEK_CURSOR.test(getParam('from') ?? '');
}

/** Goes to an adjacent page and keeps the order. Without a cursor, it goes to the live list. */
export function turnPage(direction: 'before' | 'from', cursor: string | undefined): void {
  const order = cursor && isOldestFirst() ? 'oldest' : undefined;
  setParams({ ...LIVE_POSITION, [direction]: cursor, order });
}

/**
 * Extends a change of the filter so that it also drops a paging cursor, which is valid only for its
 * original filter. A position that the user has chosen stays.
 */
export function withPagingReset(changes: Params): Params {
  const isPaging = PAGING_CURSOR.test(getCursor() ?? '');
  return isPaging ? { ...LIVE_POSITION, ...changes } : changes;
}

/** Returns the items of a list parameter. An absent parameter is an empty list. */
export function getListParam(name: ListParam): string[] {
  return getParam(name)?.split('\n').filter(Boolean) ?? [];
}

/** Replaces a list parameter, without duplicates. `otherChanges` share its history entry. */
export function setListParam(
  name: ListParam,
  items: readonly string[],
  otherChanges: Params = {},
): void {
  const text = [...new Set(items)].join('\n');
  const changes = { ...otherChanges, [name]: text || undefined };
  // Of the lists, only `where` changes which records are selected.
  setParams(name === 'where' ? withPagingReset(changes) : changes);
}

/** Adds a column for a field. If there are then too many, it drops the oldest. */
export function addColumn(field: Field): void {
  const columns = new Set(getListParam('columns')).add(fieldText(field));
  setListParam('columns', [...columns].slice(-MAX_COLUMNS));
}

/** Returns the format chosen for a field of a topic, or undefined for auto-detection. */
export function getChosenFormat(topic: string, field: Field): string | undefined {
  const prefix = buildFormatPrefix(topic, field);
  const choice = getListParam('formats').find((item) => item.startsWith(prefix));
  return choice?.slice(prefix.length);
}

/** Chooses the format of a field in all records of a topic. Undefined restores auto-detection. */
export function setChosenFormat(topic: string, field: Field, format: string | undefined): void {
  const prefix = buildFormatPrefix(topic, field);
  const choices = getListParam('formats').filter((item) => !item.startsWith(prefix));
  if (format !== undefined) choices.push(prefix + format);
  setListParam('formats', choices);
}

/** Builds the part before the format in an item of `formats`, such as `orders:key=long`. */
function buildFormatPrefix(topic: string, field: Field): string {
  return `${topic}:${fieldText(field)}=`;
}

/** Opens a form, and closes any open record. */
export function openPane(pane: 'export' | 'import' | 'produce'): void {
  setParams({ pane, record: undefined });
}

/** Closes the form. If it was opened from a record, that record appears again. */
export function closePane(): void {
  setParams({ pane: undefined });
}
