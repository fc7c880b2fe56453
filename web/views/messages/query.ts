/** The parameters of the URL that say which records the list shows, and how it reads them. */
import { type Field, fieldText, MAX_COLUMNS } from '../../../src/base/record-filter';
import { type Params, param, setParams } from '../../lib/route';

type ListName = 'where' | 'columns' | 'formats';

export const LIVE = { before: undefined, from: undefined, order: undefined };

export const paramsOf = (...names: string[]): Params =>
  Object.fromEntries(names.map((name) => [name, param(name)]));

export const isSearch = (): boolean => (param('search') ?? param('where')) !== undefined;

/** The cursor of a page is valid only for its original filter. What the user chose stays. */
export const withoutPage = (): Params =>
  /^(offsets|row):/.test(param('before') ?? param('from') ?? '') ? LIVE : {};

export const listOf = (name: ListName): string[] => param(name)?.split('\n').filter(Boolean) ?? [];

export function setList(name: ListName, items: readonly string[], more: Params = {}): void {
  const page = name === 'where' ? withoutPage() : {};
  setParams({ ...page, ...more, [name]: [...new Set(items)].join('\n') || undefined });
}

export const addColumn = (field: Field): void =>
  setList('columns', [...listOf('columns'), fieldText(field)].slice(-MAX_COLUMNS));

const choiceStart = (topic: string, field: Field) => `${topic}:${fieldText(field)}=`;

/** For all records of the topic. Without a format, the console decides again. */
export function setFormat(topic: string, field: Field, format: string | undefined): void {
  const start = choiceStart(topic, field);
  const others = listOf('formats').filter((choice) => !choice.startsWith(start));
  setList('formats', format === undefined ? others : [...others, start + format]);
}

export function chosenFormat(topic: string, field: Field): string | undefined {
  const start = choiceStart(topic, field);
  return listOf('formats')
    .find((choice) => choice.startsWith(start))
    ?.slice(start.length);
}
