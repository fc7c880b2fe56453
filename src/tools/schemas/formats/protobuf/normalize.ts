/**
 * Normalizes a .proto file as Confluent's registry does for `normalize=true`, so that files with
 * the same meaning get the same text. It makes names absolute, and sorts what has no meaningful
 * order.
 */
import { invariant } from '../../../../base/invariant';
import { normalizeNumber } from './literals';
import type { Names } from './names';
import {
  addValue,
  type Block,
  type ExtensionsStatement,
  type Field,
  type File,
  isMapEntry,
  isMessageValue,
  listChildren,
  type MessageValue,
  nestValue,
  type Option,
  type OptionValue,
  type Range,
  type Reservation,
  toList,
} from './tree';

/** Matches the start of a number like `1.5e+30`, and captures what precedes the plus sign. */
const PLUS_IN_EXPONENT = /^([-\d.]+e)\+/;

/** Returns a normalized copy of the file. Throws a SchemaError if it uses an unknown type. */
export function normalizeFile(file: File, names: Names): File {
  const uniqueImports = new Map(
    file.imports.map((item) => [`${item.modifier} ${item.path}`, item]),
  );
  return {
    ...normalizeBlock(file, names),
    // The normalized text omits proto2, which is the default.
    syntax: file.syntax === 'proto3' ? file.syntax : '',
    imports: [...uniqueImports.values()].sort((a, b) => compareText(a.path, b.path)),
  };
}

function normalizeBlock(block: Block, names: Names): Block {
  return {
    ...block,
    fields:
      block.kind === 'enum' ? normalizeEnumValues(block, names) : normalizeFields(block, names),
    blocks: normalizeChildren(block, names),
    options: normalizeOptions(block.options, block, names),
    reserved: normalizeReserved(block),
    extensions: normalizeExtensionRanges(block, names),
  };
}

function normalizeEnumValues(block: Block, names: Names): Field[] {
  return block.fields
    .map((value) => ({ ...value, options: normalizeOptions(value.options, block, names) }))
    .sort((a, b) => a.number - b.number || compareText(a.name, b.name));
}

/** A repeated field of map entries becomes a `map<K, V>`, which has no label. */
function normalizeFields(block: Block, names: Names): Field[] {
  const fields = block.fields.map((field): Field => {
    const type = names.resolveFieldType(block, field);
    return {
      ...field,
      label: type.keyType === undefined ? field.label : '',
      type: type.name,
      keyType: type.keyType,
      group: field.group && normalizeBlock(field.group, names),
      options: normalizeOptions(field.options, block, names),
    };
  });
  return fields.sort((a, b) => a.number - b.number);
}

/** Drops map entries and empty oneofs, and merges the `extend` blocks for the same message. */
function normalizeChildren(block: Block, names: Names): Block[] {
  const extendBlocks = mergeExtendBlocks(block, names);
  const declarations = block.blocks.filter(({ kind }) => kind !== 'oneof' && kind !== 'extend');
  // Only oneofs are sorted. Messages keep their order, because records name them by their index.
  const oneofs = listChildren(block, 'oneof')
    .filter((oneof) => oneof.fields.length > 0)
    .map((oneof) => normalizeBlock(oneof, names))
    .sort((a, b) => getFirstFieldNumber(a) - getFirstFieldNumber(b));
  // Map entries are dropped last, so that an unknown type in one of them is still an error.
  const otherBlocks = [...declarations, ...extendBlocks]
    .map((child) => normalizeBlock(child, names))
    .filter((child) => !isMapEntry(child));
  return [...oneofs, ...otherBlocks];
}

function mergeExtendBlocks(parent: Block, names: Names): Block[] {
  const blocksByExtendee = new Map<string, Block>();
  for (const child of listChildren(parent, 'extend')) {
    const { name } = names.resolveType(child, child.name);
    const mergedBlock = blocksByExtendee.get(name) ?? { ...child, name, fields: [] };
    for (const field of child.fields) mergedBlock.fields.push(field);
    blocksByExtendee.set(name, mergedBlock);
  }
  return [...blocksByExtendee.values()];
}

function getFirstFieldNumber({ fields: [firstField] }: Block): number {
  invariant(firstField !== undefined, 'empty oneofs are dropped before sorting');
  return firstField.number;
}

/** Returns one statement for each range, followed by one for each name. */
function normalizeReserved(block: Block): Reservation[][] {
  const reservations = block.reserved.flat();
  const ranges = reservations.filter((item) => typeof item !== 'string').map(simplifyRange);
  const reservedNames = reservations.filter((item) => typeof item === 'string');
  ranges.sort((a, b) => a.start - b.start);
  reservedNames.sort();
  return [...ranges, ...reservedNames].map((reservation) => [reservation]);
}

/** Returns one statement for each range. */
function normalizeExtensionRanges(block: Block, names: Names): ExtensionsStatement[] {
  return block.extensions
    .flatMap(({ ranges, options }) => ranges.map((range) => ({ range, options })))
    .sort((a, b) => a.range.start - b.range.start)
    .map(({ range, options }) => ({
      ranges: [simplifyRange(range)],
      options: normalizeOptions(options, block, names),
    }));
}

function simplifyRange(range: Range): Range {
  return range.start === range.end ? { start: range.start } : range;
}

/**
 * Sorts the options that are used in `block`, and merges all parts of a known custom option into
 * one value. For example, `(rule).min = 1` becomes `(shop.rule) = { min: 1 }`.
 */
export function normalizeOptions(options: readonly Option[], block: Block, names: Names): Option[] {
  const resolvedOptions: Option[] = [];
  const mergedValues: MessageValue = new Map();
  for (const { path, value } of options) {
    const [declaredName, ...fieldNames] = path;
    const extension = names.findExtension(block, declaredName);
    const name = extension === undefined ? declaredName : `(${extension.name})`;
    if (extension === undefined || extension.field.label === 'repeated') {
      resolvedOptions.push({ path: [name, ...fieldNames], value });
      continue;
    }
    const keys = fieldNames.map((fieldName) => names.toTextFormatKey(block, fieldName));
    // Merging changes values in place, so it works on the copy that `normalizeValue` makes.
    mergeOption(mergedValues, {
      path: [name, ...keys],
      value: normalizeValue(value, block, names),
    });
  }
  for (const [name, value] of mergedValues) resolvedOptions.push({ path: [name], value });

  const getSortKey = (option: Option) => option.path[0].replace(/[()]/g, '');
  // Merged values are normalized a second time, because merging leaves their keys unsorted.
  return resolvedOptions
    .map(({ path, value }) => ({ path, value: normalizeValue(value, block, names) }))
    .sort((a, b) => compareText(getSortKey(a), getSortKey(b)));
}

/** `(a).b = 1` and `(a) = { b: 1 }` add to an earlier value of `(a)`. `(a) = 1` replaces it. */
function mergeOption(mergedValues: MessageValue, { path, value }: Option): void {
  const [name, ...keys] = path;
  if (keys.length > 0) {
    addNestedValue(mergedValues, name, keys, value);
  } else if (isMessageValue(value) && mergedValues.has(name)) {
    for (const [key, member] of value) addNestedValue(mergedValues, name, [key], member);
  } else {
    mergedValues.set(name, value);
  }
}

/** Adds the value below `key` and then `innerKeys`, reusing the messages that already exist. */
function addNestedValue(
  message: MessageValue,
  key: string,
  innerKeys: readonly string[],
  value: OptionValue,
): void {
  const child = message.get(key);
  const [nextKey, ...remainingKeys] = innerKeys;
  if (nextKey !== undefined && isMessageValue(child)) {
    addNestedValue(child, nextKey, remainingKeys, value);
  } else {
    addValue(message, key, nestValue(innerKeys, value));
  }
}

/** Inside a message, an empty list is dropped, and a list of one item becomes that item. */
function normalizeValue(value: OptionValue, block: Block, names: Names): OptionValue {
  // Confluent's clients cannot parse a plus sign in an exponent.
  if (typeof value === 'string') return normalizeNumber(value).replace(PLUS_IN_EXPONENT, '$1');
  if (Array.isArray(value)) return value.map((item) => normalizeValue(item, block, names));

  const message: MessageValue = new Map();
  for (const [key, member] of value) {
    const [firstItem, secondItem] = toList(member);
    if (firstItem === undefined) continue;
    const content = secondItem === undefined ? firstItem : member;
    message.set(names.toTextFormatKey(block, key), normalizeValue(content, block, names));
  }
  return new Map([...message].sort(([keyA], [keyB]) => compareText(keyA, keyB)));
}

/** Compares by UTF-16 code units, as Java does. */
function compareText(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}
