/**
 * The syntax tree of a .proto file, which the registry prints and compares. A descriptor cannot
 * take its place, because the stored text keeps relative names, the order of options, and options
 * that no file defines. Only the parser assigns the mutable fields. Other code works on copies.
 */
import { invariant } from '../../../../base/invariant';
import { MAX_INT32 } from '../../../../base/limits';

export const MAX_FIELD_NUMBER = 2 ** 29 - 1;
/** Matches the names of Protobuf's scalar types. */
export const SCALAR_TYPE = /^(double|float|bool|string|bytes|([su]?int|s?fixed)(32|64))$/;
/** A map is a list of entries, each of which is a message with these two field numbers. */
export const MAP_KEY_NUMBER = 1;
export const MAP_VALUE_NUMBER = 2;
/**
 * These are written like options, but a descriptor has them as attributes of the field. They are
 * printed in this order, after the real options.
 */
export const PSEUDO_OPTIONS: readonly string[] = ['default', 'json_name'];

export interface File extends Block {
  /** Empty if the file has no `syntax` statement, which means proto2. */
  syntax: '' | 'proto2' | 'proto3';
  readonly imports: Import[];
  /** Why Confluent's registry would reject the file, although ottla can read it. */
  confluentError?: string | undefined;
}

export interface Import {
  readonly modifier: '' | 'public' | 'weak';
  readonly path: string;
}

export type BlockKind = 'file' | 'message' | 'enum' | 'oneof' | 'extend' | 'service' | 'rpc';

/** A file, or a declaration that can have a body in braces. */
export interface Block {
  readonly kind: BlockKind;
  /** A file has its package here, and an `extend` has the message that it extends. */
  name: string;
  /** Where the search for a name starts, like `.shop.Order`. For a type, this is its full name. */
  scope: string;
  readonly options: Option[];
  readonly fields: Field[];
  readonly blocks: Block[];
  /** One list for each `reserved` statement. */
  readonly reserved: Reservation[][];
  readonly extensions: ExtensionsStatement[];
}

/** A field of a message, a value of an enum, or the request or response of an rpc. */
export interface Field {
  readonly label: '' | 'optional' | 'required' | 'repeated' | 'stream';
  /** For a map, this is the type of its values. It is empty for a value of an enum. */
  readonly type: string;
  /** Only a map has a key type. */
  readonly keyType?: string | undefined;
  readonly name: string;
  /** The request and the response of an rpc have no number, and get 0. */
  readonly number: number;
  readonly options: readonly Option[];
  /** If the field is a group of proto2, this is the message that it declares. */
  readonly group?: Block | undefined;
}

/** A range of numbers that includes its end. A single number has no `end`. */
export interface Range {
  readonly start: number;
  readonly end?: number;
}

/** Reserved numbers, or a reserved name with its quotes. */
export type Reservation = Range | string;

export interface ExtensionsStatement {
  readonly ranges: Range[];
  readonly options: readonly Option[];
}

export interface Option {
  /** The parts of the name. For example, `(a.b).c` is `['(a.b)', 'c']`. */
  readonly path: readonly [string, ...string[]];
  readonly value: OptionValue;
}

/** A literal as it is printed (`"a"`, `1`, `SPEED`), a list, or a message. */
export type OptionValue = string | OptionValue[] | MessageValue;
export type MessageValue = Map<string, OptionValue>;

/** Returns the number that `max` stands for in a range of this block. */
export function getMaxNumber(block: Block): number {
  return block.kind === 'enum' ? MAX_INT32 : MAX_FIELD_NUMBER;
}

/** Returns the blocks of one kind that are directly inside `block`. Groups do not count. */
export function listChildren(block: Block, kind: BlockKind): Block[] {
  return block.blocks.filter((child) => child.kind === kind);
}

/** Returns all blocks that are directly inside `block`, including its groups. */
export function listChildrenAndGroups(block: Block): Block[] {
  return block.blocks.concat(listGroups(block.fields));
}

/** Returns the messages that the groups among these fields declare. */
export function listGroups(fields: readonly Field[]): Block[] {
  return fields.map((field) => field.group).filter((group) => group !== undefined);
}

/** Returns the two fields of a block of the kind `rpc`. */
export function getSignature(rpc: Block): { request: Field; response: Field } {
  const [request, response] = rpc.fields;
  invariant(request && response, 'an rpc has a request and a response');
  return { request, response };
}

/** Returns the value of the last option that has `name` as the first part of its path. */
export function findOption(options: readonly Option[], name: string): OptionValue | undefined {
  return options.filter(({ path }) => path[0] === name).at(-1)?.value;
}

/** Whether the message is the entry of a map, as in a file that was printed from a descriptor. */
export function isMapEntry(block: Block): boolean {
  return findOption(block.options, 'map_entry') === 'true';
}

/** Whether the value is a message, as opposed to a literal or a list. */
export function isMessageValue(value: OptionValue | undefined): value is MessageValue {
  return typeof value === 'object' && !Array.isArray(value);
}

/** Returns a list as it is, and wraps any other value in one. */
export function toList(value: OptionValue): OptionValue[] {
  return Array.isArray(value) ? value : [value];
}

/** Sets a key. A repeated key gets a list of its values, and an existing list grows in place. */
export function addValue(message: MessageValue, key: string, value: OptionValue): void {
  const earlierValue = message.get(key);
  if (earlierValue === undefined) {
    message.set(key, value);
    return;
  }
  const list = toList(earlierValue);
  for (const item of toList(value)) list.push(item);
  message.set(key, list);
}

/** Wraps the value in one message for each key: the keys `a` and `b` give `{ a: { b: value } }`. */
export function nestValue(keys: readonly string[], value: OptionValue): OptionValue {
  return keys.reduceRight((innerValue, key) => new Map([[key, innerValue]]), value);
}
