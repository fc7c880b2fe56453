/** What `normalize` does: it sorts what has no order, and makes names absolute. */
import { plainNumber } from './literals';
import type { Names } from './names';
import {
  addValue,
  type Block,
  type Field,
  type File,
  isMapEntry,
  isMessage,
  type Option,
  type Range,
  type Value,
} from './tree';

const byText = (a: string, b: string): number => (a < b ? -1 : Number(a > b));
const startOf = (item: Range | string): number => (typeof item === 'string' ? 2 ** 32 : item.start);
const byStart = (a: Range | string, b: Range | string): number =>
  startOf(a) - startOf(b) || byText(String(a), String(b));
const shortest = (range: Range): Range =>
  range.start === range.end ? { start: range.start } : range;

/** Throws a SchemaError if the file uses an unknown type. */
export function normalize(file: File, names: Names): File {
  const imports = new Map(file.imports.map((item) => [`${item.modifier} ${item.path}`, item]));
  return {
    ...normalizeBlock(file, names),
    syntax: file.syntax === 'proto3' ? file.syntax : '',
    imports: [...imports.values()].sort((a, b) => byText(a.path, b.path)),
  };
}

function normalizeBlock(block: Block, names: Names): Block {
  const options = (all: readonly Option[]) => normalizeOptions(all, block, names);
  const fields = block.fields.map((field): Field => {
    if (block.kind === 'enum') return { ...field, options: options(field.options) };
    const { name: type, keyType } = names.typeOfField(block, field);
    const label = keyType === undefined ? field.label : '';
    const group = field.group && normalizeBlock(field.group, names);
    return { ...field, label, type, keyType, group, options: options(field.options) };
  });

  // Messages keep their order, because records name them by their index.
  const blocks: Block[] = [];
  const oneofs: Block[] = [];
  const extended = new Map<string, Block>();
  for (const inner of block.blocks) {
    if (inner.kind === 'extend') {
      const { name } = names.type(inner, inner.name);
      const merged = extended.get(name) ?? { ...inner, name, fields: [] };
      for (const field of inner.fields) merged.fields.push(field);
      extended.set(name, merged);
    } else if (inner.kind !== 'oneof') blocks.push(inner);
    else if (inner.fields.length > 0) oneofs.push(normalizeBlock(inner, names));
  }
  oneofs.sort((a, b) => (a.fields[0]?.number ?? 0) - (b.fields[0]?.number ?? 0));
  const others = [...blocks, ...extended.values()].map((inner) => normalizeBlock(inner, names));

  const byName = (a: Field, b: Field) => (block.kind === 'enum' ? byText(a.name, b.name) : 0);
  return {
    ...block,
    options: options(block.options),
    fields: fields.sort((a, b) => a.number - b.number || byName(a, b)),
    blocks: oneofs.concat(others.filter((inner) => !isMapEntry(inner))),
    reserved: block.reserved
      .flat()
      .sort(byStart)
      .map((item) => [typeof item === 'string' ? item : shortest(item)]),
    extensions: block.extensions
      .flatMap((statement) => statement.ranges.map((range) => ({ ...statement, range })))
      .sort((a, b) => byStart(a.range, b.range))
      .map((item) => ({ ranges: [shortest(item.range)], options: options(item.options) })),
  };
}

/** All parts of a known custom option become one value: `(a).b = 1` is `(p.a) = { b: 1 }`. */
export function normalizeOptions(options: readonly Option[], user: Block, names: Names): Option[] {
  function normalizeValue(value: Value): Value {
    // Confluent's clients cannot parse a plus sign in an exponent.
    if (typeof value === 'string') return plainNumber(value).replace(/^([-\d.]+e)\+/, '$1');
    if (Array.isArray(value)) return value.map(normalizeValue);
    const entries = [...value].flatMap(([key, item]): [string, Value][] => {
      const [first, second] = [item].flat();
      if (first === undefined) return [];
      return [[keyOf(key, user, names), normalizeValue(second === undefined ? first : item)]];
    });
    return new Map(entries.sort(([a], [b]) => byText(a, b)));
  }

  const separate: Option[] = [];
  const merged = new Map<string, Value>();
  for (const { path, value } of options) {
    const [first, ...rest] = path;
    const extension = names.extension(user, first);
    const name = extension === undefined ? first : `(${extension.name})`;
    if (extension === undefined || extension.field.label === 'repeated') {
      separate.push({ path: [name, ...rest], value });
      continue;
    }
    const keys = rest.map((key) => keyOf(key, user, names));
    // `mergeAt` changes what it is given, so it gets a copy.
    const copy = normalizeValue(value);
    if (keys.length > 0) mergeAt(merged, [name, ...keys], copy);
    else if (!isMessage(copy) || !merged.has(name)) merged.set(name, copy);
    else for (const [key, item] of copy) mergeAt(merged, [name, key], item);
  }
  const bare = ({ path }: Option) => path[0].replace(/[()]/g, '');
  return separate
    .concat(Array.from(merged, ([name, value]) => ({ path: [name], value })))
    .map(({ path, value }) => ({ path, value: normalizeValue(value) }))
    .sort((a, b) => byText(bare(a), bare(b)));
}

/** How a message in an option names a field or an extension. */
export function keyOf(name: string, user: Block, names: Names): string {
  return /^[([]/.test(name) ? `[${names.extension(user, name)?.name ?? name.slice(1, -1)}]` : name;
}

function mergeAt(message: Map<string, Value>, [key = '', ...rest]: string[], value: Value): void {
  const earlier = message.get(key);
  if (rest.length === 0) addValue(message, key, value);
  else if (isMessage(earlier)) mergeAt(earlier, rest, value);
  else addValue(message, key, nested(rest, value));
}

/** The value inside one message for each key. */
export const nested = (keys: readonly string[], value: Value): Value =>
  keys.reduceRight((inner, key) => new Map([[key, inner]]), value);
