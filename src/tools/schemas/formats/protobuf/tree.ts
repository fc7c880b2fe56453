/**
 * A .proto file as it is written. A descriptor cannot take its place, because the stored text keeps
 * relative names and the order of options, and because it may have options that nobody defines.
 */

/** A literal as it is printed (`"a"`, `1`, `SPEED`), a list, or a message. */
export type Value = string | Value[] | Map<string, Value>;

export interface Option {
  /** `(a.b).c` is `['(a.b)', 'c']`. `default` and `json_name` count as options. */
  readonly path: readonly [string, ...string[]];
  readonly value: Value;
}

/** Also a value of an enum, whose type is empty, and the request or response of an rpc. */
export interface Field {
  /** `optional`, `required`, `repeated`, `stream` or empty. */
  readonly label: string;
  /** For a map, this is the type of its values. */
  readonly type: string;
  readonly keyType?: string | undefined;
  readonly name: string;
  readonly number: number;
  readonly options: readonly Option[];
  readonly group?: Block | undefined;
}

/** Includes its end. A single number has none. */
export interface Range {
  readonly start: number;
  readonly end?: number;
}

export interface Block {
  readonly kind: 'file' | 'message' | 'enum' | 'oneof' | 'extend' | 'service' | 'rpc';
  /** For a file, this is its package. */
  name: string;
  /** Where the search for a name starts, like `.p.M`. For a type, this is its full name. */
  scope: string;
  readonly options: Option[];
  readonly fields: Field[];
  readonly blocks: Block[];
  /** One list for each statement. Names have their quotes. */
  readonly reserved: (Range | string)[][];
  readonly extensions: { readonly ranges: Range[]; readonly options: readonly Option[] }[];
}

export interface File extends Block {
  /** Empty if the file does not name it, which means proto2. */
  syntax: string;
  /** The modifier is `public`, `weak` or empty. */
  readonly imports: { readonly modifier: string; readonly path: string }[];
  /** Why Confluent's registry would reject the file, although ottla can read it. */
  confluentError?: string | undefined;
}

export const MAX_FIELD_NUMBER = 2 ** 29 - 1;
export const MAX_INT32 = 2 ** 31 - 1;
export const SCALAR = /^(double|float|bool|string|bytes|([su]?int|s?fixed)(32|64))$/;

/** What `max` stands for in a range. */
export const maxOf = ({ kind }: Block): number => (kind === 'enum' ? MAX_INT32 : MAX_FIELD_NUMBER);

export const childrenOf = (block: Block, kind: Block['kind']): Block[] =>
  block.blocks.filter((child) => child.kind === kind);

/** The blocks directly inside this one, with those of its groups. */
export const innerBlocks = (block: Block): Block[] =>
  block.blocks.concat(block.fields.flatMap(({ group }) => group ?? []));

export const optionOf = (options: readonly Option[], name: string): Value | undefined =>
  options.filter(({ path }) => path[0] === name).at(-1)?.value;

/** A descriptor has such a message for each map, and the text that is made of it keeps them. */
export const isMapEntry = (block: Block): boolean =>
  optionOf(block.options, 'map_entry') === 'true';

/** A key that is set again becomes a list. */
export function addValue(message: Map<string, Value>, key: string, value: Value): void {
  const earlier = message.get(key);
  if (earlier === undefined) return void message.set(key, value);
  const list = Array.isArray(earlier) ? earlier : [earlier];
  for (const item of [value].flat()) list.push(item);
  message.set(key, list);
}

export const isMessage = (value: Value | undefined): value is Map<string, Value> =>
  typeof value === 'object' && !Array.isArray(value);
