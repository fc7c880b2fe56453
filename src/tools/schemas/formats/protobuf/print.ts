/** Writes a file in the layout of Confluent's registry, because the GUID is a hash of this text. */
import { quote } from './literals';
import {
  type Block,
  childrenOf,
  type Field,
  type File,
  isMessage,
  maxOf,
  type Option,
  type Range,
  type Value,
} from './tree';

const lines = (items: readonly string[]): string => items.map((item) => `${item}\n`).join('');
const indent = (item: string): string => `  ${item.replaceAll('\n', '\n  ')}`;
/** Each section that has items starts with a line break. */
const sections = (all: readonly string[][]): string =>
  all.map((items) => (items.length === 0 ? '' : `\n${lines(items)}`)).join('');
const listed = (items: readonly string[]): string =>
  items.length === 0 ? '\n' : `\n${items.map(indent).join(',\n')}\n`;

/** Without extensions, it also leaves out all custom options except Confluent's. */
export function printText(file: File, hasExtensions = true): string {
  const isShown = ({ path: [name] }: Option) => hasExtensions || !/^\((?!confluent\.)/.test(name);
  const options = (all: readonly Option[]) =>
    all.filter(isShown).map(({ path, value }) => `${path.join('.')} = ${printValue(value)}`);
  const statements = (block: Block) => options(block.options).map((text) => `option ${text};`);
  const children = (block: Block, ...kinds: Block['kind'][]) =>
    kinds
      .filter((kind) => hasExtensions || kind !== 'extend')
      .flatMap((kind) => childrenOf(block, kind).map(printBlock));

  function inBrackets(all: readonly Option[]): string {
    // The sort is stable, so it only moves these two to the end.
    const rank = ({ path }: Option) => ['default', 'json_name'].indexOf(path[0]);
    const items = options([...all].sort((a, b) => rank(a) - rank(b)));
    return items.length === 0 ? '' : ` [${items.length === 1 ? items[0] : listed(items)}]`;
  }

  function printField({ label, type, keyType, name, number, options, group }: Field): string {
    const end = `= ${number}${inBrackets(options)}`;
    if (group !== undefined) return words(label, 'group', group.name, end, body(group));
    return `${words(label, keyType ? `map<${keyType}, ${type}>` : type, name, end)};`;
  }

  function printBlock(block: Block): string {
    if (block.kind !== 'rpc') return words(block.kind, block.name, body(block));
    const [request, response] = block.fields.map(({ label, type }) => `(${words(label, type)})`);
    const rest = statements(block).length === 0 ? '' : ` ${body({ ...block, fields: [] })}`;
    return `rpc ${block.name} ${request} returns ${response}${rest};`;
  }

  function body(block: Block): string {
    const all = [
      block.reserved.map((items) => `reserved ${printRanges(items, block)};`),
      statements(block),
      block.fields.filter(({ group }) => group === undefined).map(printField),
      children(block, 'oneof', 'rpc'),
      block.fields.filter(({ group }) => group !== undefined).map(printField),
      (hasExtensions ? block.extensions : []).map(
        ({ ranges, options }) => `extensions ${printRanges(ranges, block)}${inBrackets(options)};`,
      ),
      children(block, 'extend'),
      children(block, 'message', 'enum'),
    ];
    const parts = block.kind === 'enum' ? [all.flat()] : all;
    return `{${sections(parts.map((items) => items.map(indent)))}}`;
  }

  const imports = ['', 'public', 'weak'].flatMap((wanted) =>
    file.imports
      .filter(({ modifier }) => modifier === wanted)
      .map(({ modifier, path }) => `${words('import', modifier, quote(path))};`),
  );
  const head = [file.syntax && `syntax = "${file.syntax}";`, file.name && `package ${file.name};`];
  const rest = [
    children(file, 'message', 'enum'),
    children(file, 'extend'),
    children(file, 'service'),
  ];
  return lines(head.filter(Boolean)) + sections([imports, statements(file), ...rest]);
}

const words = (...all: string[]): string => all.filter(Boolean).join(' ');

export function printValue(value: Value): string {
  if (typeof value === 'string') return value;
  if (!isMessage(value)) return `[${listed(value.map(printValue))}]`;
  return `{${listed(Array.from(value, ([key, item]) => `${key}: ${printValue(item)}`))}}`;
}

function printRanges(items: readonly (Range | string)[], block: Block): string {
  const print = ({ start, end }: Range) =>
    end === undefined ? start : `${start} to ${end === maxOf(block) ? 'max' : end}`;
  return items.map((item) => (typeof item === 'string' ? item : print(item))).join(', ');
}
