/**
 * Parses the options in a .proto file, whose values use Protobuf's text format. It checks only the
 * grammar, and throws a SchemaError if that is wrong. Valid syntax that Confluent's registry
 * rejects is only noted in the scanner.
 */
import { checkNameLength } from '../format';
import { quote } from './literals';
import { REJECTED } from './rejected-syntax';
import type { Scanner } from './scanner';
import { addValue, type MessageValue, type Option, type OptionValue } from './tree';

/** Matches each part of a name like `(shop.rule).min`: an extension in parentheses, or a field. */
const NAME_PART = /\(.*?\)|[^.(]+/g;
const ENDS_WITH_FIELD_AND_DOT = /\w\.$/;
const OPENING_BRACKETS = ['[', '{', '<'];

/** Parses `[a = 1, b = 2]`. Returns an empty list if the scanner is not at a bracket. */
export function parseOptionList(scanner: Scanner): Option[] {
  if (!scanner.accept('[')) return [];
  const options = scanner.readList(() => parseOption(scanner));
  scanner.expect(']');
  return options;
}

/** Parses `name = value`. */
export function parseOption(scanner: Scanner): Option {
  const [firstPart, ...otherParts] = parseName(scanner).match(NAME_PART) ?? [];
  if (firstPart === undefined) scanner.failExpecting('the name of an option');
  scanner.expect('=');
  return { path: [firstPart, ...otherParts], value: parseValue(scanner) };
}

/** Joins the tokens of a name. Dots do not end a token, but parentheses and white space do. */
function parseName(scanner: Scanner): string {
  let name = '';
  do {
    const isExtension = scanner.token === '(';
    if (ENDS_WITH_FIELD_AND_DOT.test(name)) {
      scanner.noteRejected(isExtension ? REJECTED.extensionAfterField : REJECTED.gapInName);
    }
    const part = isExtension ? parseExtensionName(scanner) : scanner.readWord('a name');
    name = checkNameLength(name + part);
  } while (name.endsWith('.') || scanner.token.startsWith('.'));
  return name;
}

function parseExtensionName(scanner: Scanner): string {
  scanner.expect('(');
  const name = scanner.readDottedName();
  scanner.expect(')');
  return `(${name})`;
}

function parseValue(scanner: Scanner): OptionValue {
  if (!scanner.accept('[')) return parseSingleValue(scanner);
  const items: OptionValue[] = [];
  while (!scanner.accept(']')) {
    items.push(parseSingleValue(scanner));
    if (scanner.token !== ']') scanner.expect(',');
  }
  return items;
}

function parseSingleValue(scanner: Scanner): OptionValue {
  if (scanner.isAtString) return quote(scanner.readString());
  if (scanner.token === '{') return parseMessage(scanner, '{', '}');
  if (scanner.token === '<') {
    scanner.noteRejected(REJECTED.angleBrackets);
    return parseMessage(scanner, '<', '>');
  }

  const sign = scanner.readDetachedSign();
  if (scanner.token.includes('+')) scanner.noteRejected(REJECTED.plusInExponent);
  return sign + scanner.readWord('a value');
}

function parseMessage(scanner: Scanner, opening: string, closing: string): MessageValue {
  const message: MessageValue = new Map();
  scanner.expect(opening);
  scanner.readUntil(closing, () => {
    const key = parseKey(scanner);
    // The colon is optional before a list or a message.
    if (scanner.token === '[') scanner.noteRejected(REJECTED.listWithoutColon);
    if (!OPENING_BRACKETS.includes(scanner.token)) scanner.expect(':');
    addValue(message, key, parseValue(scanner));
    scanner.acceptOneOf(',', ';');
  });
  return message;
}

/** A key in square brackets is an extension, or the type URL of an `Any`. */
function parseKey(scanner: Scanner): string {
  const hasBrackets = scanner.accept('[');
  let key = hasBrackets ? '[' : '';
  // A type URL such as `example.com/shop.Order` has several names with slashes between them.
  do {
    key += scanner.readDottedName();
    if (scanner.accept('/')) key += '/';
    checkNameLength(key);
  } while (key.endsWith('/'));

  if (key.includes('/')) scanner.noteRejected(REJECTED.typeUrl);
  if (!hasBrackets) return key;
  scanner.expect(']');
  return `${key}]`;
}
