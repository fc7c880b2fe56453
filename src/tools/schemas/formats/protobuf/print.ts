/**
 * Prints a .proto file byte for byte as Confluent's registry does, because the GUID of a schema is
 * a hash of that text.
 */
import { quote } from './literals';
import {
  type Block,
  type BlockKind,
  type Field,
  type File,
  getMaxNumber,
  getSignature,
  type Import,
  listChildren,
  type Option,
  type OptionValue,
  PSEUDO_OPTIONS,
  type Range,
  type Reservation,
} from './tree';

const IMPORT_ORDER: readonly Import['modifier'][] = ['', 'public', 'weak'];

/** Returns the text of the file, in which statements of the same kind stand together. */
export function printFile(file: File): string {
  const header: string[] = [];
  if (file.syntax !== '') header.push(`syntax = "${file.syntax}";`);
  if (file.name !== '') header.push(`package ${file.name};`);

  const sections = [
    printImports(file),
    printOptionStatements(file),
    printChildren(file, 'message', 'enum'),
    printChildren(file, 'extend'),
    printChildren(file, 'service'),
  ];
  return terminateLines(header) + joinSections(sections);
}

/** Like `printFile`, but leaves out extensions, and all custom options except Confluent's. */
export function printFileWithoutExtensions(file: File): string {
  return printFile({ ...file, ...removeExtensions(file) });
}

/** Prints the value of an option in Protobuf's text format. */
export function printValue(value: OptionValue): string {
  if (typeof value === 'string') return value;
  if (Array.isArray(value)) return `[${joinItems(value.map(printValue))}]`;
  const members = Array.from(value, ([key, member]) => `${key}: ${printValue(member)}`);
  return `{${joinItems(members)}}`;
}

function removeExtensions(block: Block): Block {
  const isStandardOrConfluent = ({ path: [name] }: Option) =>
    !name.startsWith('(') || name.startsWith('(confluent.');
  return {
    ...block,
    options: block.options.filter(isStandardOrConfluent),
    fields: block.fields.map((field) => ({
      ...field,
      options: field.options.filter(isStandardOrConfluent),
      group: field.group && removeExtensions(field.group),
    })),
    blocks: block.blocks.filter((child) => child.kind !== 'extend').map(removeExtensions),
    extensions: [],
  };
}

function printImports(file: File): string[] {
  return [...file.imports]
    .sort((a, b) => IMPORT_ORDER.indexOf(a.modifier) - IMPORT_ORDER.indexOf(b.modifier))
    .map(({ modifier, path }) => `${joinWords('import', modifier, quote(path))};`);
}

function printChildren(block: Block, ...kinds: BlockKind[]): string[] {
  return kinds.flatMap((kind) => listChildren(block, kind)).map(printBlock);
}

function printBlock(block: Block): string {
  if (block.kind === 'rpc') return printRpc(block);
  return `${block.kind} ${block.name} ${printBody(block)}`;
}

function printRpc(rpc: Block): string {
  const { request, response } = getSignature(rpc);
  const requestType = joinWords(request.label, request.type);
  const responseType = joinWords(response.label, response.type);
  const signature = `rpc ${rpc.name} (${requestType}) returns (${responseType})`;
  if (rpc.options.length === 0) return `${signature};`;
  return `${signature} ${wrapInBraces([printOptionStatements(rpc)])};`;
}

function printBody(block: Block): string {
  const sections = [
    block.reserved.map((reservations) => `reserved ${printRanges(reservations, block)};`),
    printOptionStatements(block),
    block.fields.filter((field) => field.group === undefined).map(printField),
    printChildren(block, 'oneof', 'rpc'),
    block.fields.filter((field) => field.group !== undefined).map(printField),
    block.extensions.map(
      ({ ranges, options }) =>
        `extensions ${printRanges(ranges, block)}${printOptionList(options)};`,
    ),
    printChildren(block, 'extend'),
    printChildren(block, 'message', 'enum'),
  ];
  // An enum has no blank lines between its sections.
  return wrapInBraces(block.kind === 'enum' ? [sections.flat()] : sections);
}

function printField({ label, type, keyType, name, number, options, group }: Field): string {
  const assignment = `= ${number}${printOptionList(options)}`;
  if (group !== undefined) {
    return joinWords(label, 'group', group.name, assignment, printBody(group));
  }
  const fullType = keyType === undefined ? type : `map<${keyType}, ${type}>`;
  return `${joinWords(label, fullType, name, assignment)};`;
}

function printRanges(items: readonly Reservation[], block: Block): string {
  return items
    .map((item) => (typeof item === 'string' ? item : printRange(item, block)))
    .join(', ');
}

function printRange({ start, end }: Range, block: Block): string {
  if (end === undefined) return String(start);
  return end === getMaxNumber(block) ? `${start} to max` : `${start} to ${end}`;
}

function printOptionStatements(block: Block): string[] {
  return block.options.map((option) => `option ${printOption(option)};`);
}

/** Prints a space and the options in brackets, or nothing if there are none. */
function printOptionList(options: readonly Option[]): string {
  if (options.length === 0) return '';
  const ordinaryOptions = options.filter(({ path }) => !PSEUDO_OPTIONS.includes(path[0]));
  const pseudoOptions = PSEUDO_OPTIONS.flatMap((name) =>
    options.filter(({ path }) => path[0] === name),
  );
  const items = [...ordinaryOptions, ...pseudoOptions].map(printOption);
  return items.length === 1 ? ` [${items[0]}]` : ` [${joinItems(items)}]`;
}

function printOption({ path, value }: Option): string {
  return `${path.join('.')} = ${printValue(value)}`;
}

function wrapInBraces(sections: readonly string[][]): string {
  const indentedSections = sections.map((lines) => lines.map(indent));
  return `{${joinSections(indentedSections)}}`;
}

/** Starts each section with a line break, and skips the empty ones. */
function joinSections(sections: readonly string[][]): string {
  return sections
    .filter((lines) => lines.length > 0)
    .map((lines) => `\n${terminateLines(lines)}`)
    .join('');
}

function terminateLines(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join('');
}

/** Lays out the inside of brackets, with one indented item on each line. */
function joinItems(items: readonly string[]): string {
  return items.length === 0 ? '\n' : `\n${items.map(indent).join(',\n')}\n`;
}

function joinWords(...words: string[]): string {
  return words.filter((word) => word !== '').join(' ');
}

function indent(text: string): string {
  return `  ${text.replaceAll('\n', '\n  ')}`;
}
