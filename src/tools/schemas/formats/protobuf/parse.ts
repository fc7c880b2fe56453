/**
 * Reads the text of proto2 and proto3. Like Confluent's registry, it checks little more than the
 * grammar: it accepts unknown options, names with hyphens, and fields with the same number.
 *
 * That registry parses with Square's Wire, which rejects some files that protoc accepts. This
 * parser reads those too, because descriptors and stored schemas need that. It only sets
 * `confluentError`.
 */
import { checkNameLength, SchemaError } from '../format';
import { plainNumber, quote, unquote } from './literals';
import {
  addValue,
  type Block,
  type Field,
  type File,
  innerBlocks,
  MAX_INT32,
  maxOf,
  type Option,
  optionOf,
  type Range,
  SCALAR,
  type Value,
} from './tree';

/** Each level indents all its lines. */
const MAX_NESTING = 100;
/** The normalized text and the descriptor repeat the options for each range. */
const MAX_RANGES_WITH_OPTIONS = 16;

const GAP = /\s+|\/\/[^\n]*|\/\*.*?\*\//sy;
const TOKEN =
  /[\w.-]+(?:(?<=[\d.]e)\+\d+)?|"[^"\\]*(?:\\.[^"\\]*)*"|'[^'\\]*(?:\\.[^'\\]*)*'|.|$/isy;
const BLOCK_COMMENT = /[ \t]*\/\*.*?\*\/[ \t]*/sy;
const WORD = /^[\w.-]/;
const STRING = /^["']./s;
const INNER_KINDS: Partial<Record<Block['kind'], readonly Block['kind'][]>> = {
  file: ['message', 'enum', 'extend', 'service'],
  message: ['message', 'enum', 'extend', 'oneof'],
  service: ['rpc'],
};

/** What Wire rejects, and what to do about it. */
const REJECTED = {
  byteOrderMark: 'a byte order mark. Save the file as UTF-8 without one',
  trailingComment:
    'anything after a /* comment */ on this line, even the CR of a CRLF. Use // for the comment',
  emptyComment: 'an empty comment at the end of the file. Add a line break',
  gapInName: 'white space or a comment inside a name. Remove it',
  gapInNumber: 'white space or a comment after a minus sign. Remove it',
  plus: 'a plus sign in an exponent. Remove it',
  hex: 'a hexadecimal number here. Use a decimal one',
  extensionAfterField: 'an extension after a field in the name of an option. Set it in { braces }',
  angleBrackets: 'angle brackets in an option. Use braces',
  listWithoutColon: 'a list directly after its name. Add a colon',
  typeUrl: 'a type URL in an option. Set type_url and value instead',
  emptyStatement: 'an extra semicolon in a oneof. Remove it',
  group: 'a group with anything but plain fields. Use a message',
  quotedDefault: 'a default that is not a single word, except for a string. Remove the default',
  scalarArgument: 'a scalar type in an rpc. Use a message',
  keywordAsType: 'map and group as names of types. Use the full name of the type',
  secondService: 'a second service with the same name. Rename it',
};

export const parseText = (text: string): File => new Parser(text).file();

function newBlock(kind: Block['kind'], name: string): Block {
  const parts = { options: [], fields: [], blocks: [], reserved: [], extensions: [] };
  return { kind, name, scope: '', ...parts };
}

/** Runs last, because the package may follow the messages. */
function setScopes(block: Block, outer: string): void {
  const hasOwnScope = block.kind !== 'oneof' && block.kind !== 'extend' && block.name !== '';
  block.scope = hasOwnScope ? checkNameLength(`${outer}.${block.name}`) : outer;
  for (const inner of innerBlocks(block)) setScopes(inner, block.scope);
}

class Parser {
  readonly #file: File = { ...newBlock('file', ''), syntax: '', imports: [] };
  /** The next token, which is empty at the end, and its position. */
  #token = '';
  #at = 0;
  #depth = 0;
  #isInGroup = false;
  readonly #services = new Set<string>();

  constructor(private readonly text: string) {}

  file(): File {
    const file = this.#file;
    this.#next();
    if (this.#token === 'edition') this.#fail('proto2 or proto3, as editions are not supported');
    if (this.#skip('syntax')) {
      this.#expect('=');
      const at = this.#at;
      file.syntax = this.#string().toString();
      if (!/^proto[23]$/.test(file.syntax)) {
        throw new SchemaError(`At ${this.#location(at)}, the syntax must be "proto2" or "proto3".`);
      }
      this.#expect(';');
    }
    while (this.#token !== '') {
      if (this.#skip('package')) {
        file.name = this.#dottedName();
        if (/^\.|\.$/.test(file.name)) {
          throw new SchemaError(`The package ${file.name} must not start or end with a dot.`);
        }
        this.#expect(';');
      } else if (this.#skip('import')) {
        const modifier = this.#any('public', 'weak');
        const path = WORD.test(this.#token) ? this.#next() : this.#string().toString();
        file.imports.push({ modifier, path });
        this.#expect(';');
      } else this.#statement(file);
    }
    setScopes(file, '');
    return file;
  }

  #statement(block: Block): void {
    const { kind } = block;
    if (this.#isInGroup && !/^(optional|required|repeated|map)$/.test(this.#token)) {
      this.#report(REJECTED.group);
    }
    if (kind === 'oneof' && this.#token === ';') this.#report(REJECTED.emptyStatement);
    if (this.#skip(';')) return;
    const inner = INNER_KINDS[kind]?.find((word) => this.#skip(word));
    if (inner !== undefined) return void block.blocks.push(this.#block(inner));
    if (kind !== 'extend' && this.#skip('option')) block.options.push(this.#option());
    else if ((kind === 'message' || kind === 'enum') && this.#skip('reserved')) {
      const item = () => (STRING.test(this.#token) ? quote(this.#string()) : this.#range(block));
      block.reserved.push(this.#list(item));
      this.#checkTrailingComment();
    } else if (kind === 'message' && this.#skip('extensions')) {
      const ranges = this.#list(() => this.#range(block));
      if (this.#token === '[' && ranges.length > MAX_RANGES_WITH_OPTIONS) this.#fail('";"');
      block.extensions.push({ ranges, options: this.#options() });
    } else if (kind === 'enum') {
      block.fields.push({ label: '', type: '', ...this.#member() });
      this.#checkTrailingComment();
    } else if (kind === 'message' || kind === 'oneof' || kind === 'extend') {
      const field = this.#field(kind);
      block.fields.push(field);
      if (field.group !== undefined) return;
      this.#checkTrailingComment();
    } else this.#fail([...(INNER_KINDS[kind] ?? []), 'option'].join(' or '));
    this.#expect(';');
  }

  /** Call it at the semicolon. Wire takes a comment after that as documentation. */
  #checkTrailingComment(): void {
    BLOCK_COMMENT.lastIndex = this.#at + 1;
    if (!BLOCK_COMMENT.test(this.text) || this.text[BLOCK_COMMENT.lastIndex] === '\n') return;
    this.#report(REJECTED.trailingComment, this.#at + 1);
  }

  #block(kind: Block['kind']): Block {
    if (kind === 'service') {
      if (this.#services.has(this.#token)) this.#report(REJECTED.secondService);
      this.#services.add(this.#token);
    }
    const name = kind === 'extend' ? this.#dottedName() : this.#take(/^\w[\w-]*$/, 'a name');
    const block = newBlock(kind, checkNameLength(name));
    if (kind !== 'rpc') return this.#body(block);
    block.fields.push(this.#argument('request'));
    this.#expect('returns');
    block.fields.push(this.#argument('response'));
    return this.#skip(';') ? block : this.#body(block);
  }

  #body(block: Block): Block {
    this.#expect('{');
    this.#until('}', () => this.#statement(block));
    return block;
  }

  #argument(name: string): Field {
    this.#expect('(');
    const field = { label: this.#any('stream'), type: this.#dottedName(), name };
    if (SCALAR.test(field.type)) this.#report(REJECTED.scalarArgument);
    this.#expect(')');
    return { ...field, number: 0, options: [] };
  }

  #field(owner: Block['kind']): Field {
    const isProto3 = this.#file.syntax === 'proto3';
    if (isProto3 && this.#token === 'required') this.#fail('a label that proto3 has');
    const label = owner === 'oneof' ? '' : this.#any('optional', 'required', 'repeated');
    const mayBeMap = label === '';
    if (label === '' && !isProto3 && owner !== 'oneof' && this.#token !== 'map') {
      this.#fail('optional, required or repeated, because the file is proto2');
    }
    const type = this.#dottedName();
    if (type === 'map' && mayBeMap && this.#skip('<')) {
      if (/^(float|double|bytes)$/.test(this.#token)) this.#fail('a type that a key can have');
      const keyType = this.#take(SCALAR, 'a type that a key can have');
      this.#expect(',');
      const valueType = this.#dottedName();
      this.#expect('>');
      return { label, keyType, type: valueType, ...this.#member() };
    }
    if (type === 'map' || (type === 'group' && isProto3)) this.#report(REJECTED.keywordAsType);
    const member = this.#member();
    // Confluent's registry prints the default of bytes without its quotes, and parses the result.
    const value = type !== 'string' && optionOf(member.options, 'default');
    if (typeof value === 'string' && !/^"?[\w.-]+"?$/.test(value))
      this.#report(REJECTED.quotedDefault);
    if (type !== 'group' || isProto3) return { label, type, ...member };
    if (this.#isInGroup || member.options.length > 0) this.#report(REJECTED.group);
    this.#isInGroup = true;
    const group = this.#body(newBlock('message', member.name));
    this.#isInGroup = false;
    return { ...member, label, type: member.name, name: member.name.toLowerCase(), group };
  }

  #member(): Pick<Field, 'name' | 'number' | 'options'> {
    const name = this.#name();
    this.#expect('=');
    return { name, number: this.#integer(), options: this.#options() };
  }

  #range(block: Block): Range {
    const start = this.#integer();
    if (!this.#skip('to')) return { start };
    if (/^0x/i.test(this.#token)) this.#report(REJECTED.hex);
    return { start, end: this.#skip('max') ? maxOf(block) : this.#integer() };
  }

  #options(): Option[] {
    if (!this.#skip('[')) return [];
    const options = this.#list(() => this.#option());
    this.#expect(']');
    return options;
  }

  #option(): Option {
    let name = '';
    do {
      if (/\w\.$/.test(name)) {
        this.#report(this.#token === '(' ? REJECTED.extensionAfterField : REJECTED.gapInName);
      }
      const part = this.#skip('(')
        ? `(${this.#dottedName()}${this.#expect(')')}`
        : this.#take(WORD, 'a name');
      name = checkNameLength(name + part);
    } while (name.endsWith('.') || this.#token.startsWith('.'));
    const [first, ...rest] = name.match(/\(.*?\)|[^.(]+/g) ?? [];
    if (first === undefined) this.#fail('the name of an option');
    this.#expect('=');
    return { path: [first, ...rest], value: this.#value() };
  }

  #value(mayBeList = true): Value {
    if (STRING.test(this.#token)) return quote(this.#string());
    if (mayBeList && this.#skip('[')) {
      const list: Value[] = [];
      while (!this.#skip(']')) {
        list.push(this.#value(false));
        if (this.#token !== ']') this.#expect(',');
      }
      return list;
    }
    if (this.#token === '<') this.#report(REJECTED.angleBrackets);
    const opening = this.#any('{', '<');
    if (opening === '') {
      const sign = this.#sign();
      if (this.#token.includes('+')) this.#report(REJECTED.plus);
      return sign + this.#take(WORD, 'a value');
    }
    const message = new Map<string, Value>();
    this.#until(opening === '{' ? '}' : '>', () => {
      addValue(message, this.#key(), this.#value());
      this.#any(',', ';');
    });
    return message;
  }

  /** A key in square brackets is an extension, or the type in an `Any`. */
  #key(): string {
    let key = this.#any('[');
    do key = checkNameLength(key + this.#dottedName() + this.#any('/'));
    while (key.endsWith('/'));
    if (key.includes('/')) this.#report(REJECTED.typeUrl);
    if (key.startsWith('[')) key += this.#expect(']');
    if (this.#token === '[') this.#report(REJECTED.listWithoutColon);
    if (!/^[[{<]/.test(this.#token)) this.#expect(':');
    return key;
  }

  /** Strings that follow each other are one string. */
  #string(): Buffer {
    const parts = [unquote(this.#take(STRING, 'a string'))];
    while (STRING.test(this.#token)) parts.push(unquote(this.#next()));
    return Buffer.concat(parts);
  }

  /** A minus sign is a token of its own only if white space or a comment follows it. */
  #sign(): string {
    if (this.#token === '-') this.#report(REJECTED.gapInNumber);
    return this.#any('-');
  }

  #integer(): number {
    if (/^-0x/i.test(this.#token)) this.#report(REJECTED.hex);
    const number = Number(this.#sign() + plainNumber(this.#token));
    if (!(number <= MAX_INT32 && number >= -MAX_INT32 - 1)) this.#fail('a 32-bit integer');
    this.#take(/^-?(\d+|0x[\da-f]+)$/i, 'an integer');
    return number;
  }

  #name(): string {
    return checkNameLength(this.#take(/^[a-z_][\w-]*$/i, 'a name'));
  }

  /** White space and comments may surround the dots. */
  #dottedName(): string {
    let name = checkNameLength(this.#take(WORD, 'a name'));
    while (this.#token.startsWith('.') || (name.endsWith('.') && WORD.test(this.#token))) {
      this.#report(REJECTED.gapInName);
      name = checkNameLength(name + this.#next());
    }
    return name;
  }

  #list<Item>(item: () => Item): Item[] {
    const items = [item()];
    while (this.#skip(',')) items.push(item());
    return items;
  }

  #until(closing: string, step: () => void): void {
    if (++this.#depth > MAX_NESTING) this.#fail(`at most ${MAX_NESTING} levels of nesting`);
    while (!this.#skip(closing)) {
      if (this.#token === '') this.#expect(closing);
      step();
    }
    this.#depth--;
  }

  /** Returns the current token, and moves on. */
  #next(): string {
    const token = this.#token;
    this.#at += token.length;
    GAP.lastIndex = this.#at;
    for (let gap = GAP.exec(this.text); gap !== null; gap = GAP.exec(this.text)) {
      this.#checkGap(gap[0]);
      this.#at = GAP.lastIndex;
    }
    TOKEN.lastIndex = this.#at;
    this.#token = TOKEN.exec(this.text)?.[0] ?? '';
    return token;
  }

  #checkGap(gap: string): void {
    const isLast = this.#at + gap.length === this.text.length;
    if (isLast && (gap === '//' || gap === '// ')) this.#report(REJECTED.emptyComment);
    const index = gap.startsWith('/') ? -1 : gap.search(/[^ \t\r\n]/);
    if (index === -1) return;
    const code = gap.charCodeAt(index).toString(16).toUpperCase().padStart(4, '0');
    const other = `the character U+${code}. Replace it with a space`;
    this.#report(code === 'FEFF' ? REJECTED.byteOrderMark : other, this.#at + index);
  }

  /** Takes the token if it is among these. Otherwise returns an empty string. */
  #any(...tokens: string[]): string {
    return tokens.includes(this.#token) ? this.#next() : '';
  }

  #skip(token: string): boolean {
    return this.#any(token) !== '';
  }

  #expect(token: string): string {
    return this.#any(token) || this.#fail(`"${token}"`);
  }

  #take(pattern: RegExp, expected: string): string {
    return pattern.test(this.#token) ? this.#next() : this.#fail(expected);
  }

  /** Keeps the first error. `what` has the form of the values in `REJECTED`. */
  #report(what: string, at = this.#at): void {
    const problem = `Confluent's parser does not accept ${what}`;
    this.#file.confluentError ??= `At ${this.#location(at)}, ${problem}.`;
  }

  #location(at: number): string {
    const lines = this.text.slice(0, at).split('\n');
    return `line ${lines.length}, column ${(lines.at(-1)?.length ?? 0) + 1}`;
  }

  #fail(expected: string): never {
    const location = this.#location(this.#at);
    const found = this.#token === '' ? 'its end' : this.#token.slice(0, 40);
    throw new SchemaError(`At ${location}, the schema has ${found} instead of ${expected}.`);
  }
}
