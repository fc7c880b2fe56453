/**
 * Reads the text of proto2 and proto3. Like Confluent's registry, it checks little more than the
 * grammar: it accepts unknown options, names with hyphens, and fields with the same number.
 */
import { limitedName, SchemaError } from '../format';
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
const WORD = /^[\w.-]/;
const STRING = /^["']./s;
const INNER_KINDS: Partial<Record<Block['kind'], readonly Block['kind'][]>> = {
  file: ['message', 'enum', 'extend', 'service'],
  message: ['message', 'enum', 'extend', 'oneof'],
  service: ['rpc'],
};

export const parseText = (text: string): File => new Parser(text).file();

function newBlock(kind: Block['kind'], name: string): Block {
  const parts = { options: [], fields: [], blocks: [], reserved: [], extensions: [] };
  return { kind, name, scope: '', ...parts };
}

/** Runs last, because the package may follow the messages. */
function setScopes(block: Block, outer: string): void {
  const hasOwnScope = block.kind !== 'oneof' && block.kind !== 'extend' && block.name !== '';
  block.scope = hasOwnScope ? limitedName(`${outer}.${block.name}`) : outer;
  for (const inner of innerBlocks(block)) setScopes(inner, block.scope);
}

class Parser {
  readonly #file: File = { ...newBlock('file', ''), syntax: '', imports: [] };
  /** The next token, which is empty at the end, and its position. */
  #token = '';
  #at = 0;
  #depth = 0;

  constructor(private readonly text: string) {}

  file(): File {
    const file = this.#file;
    this.#next();
    if (this.#token === 'edition') this.#fail('proto2 or proto3, as editions are not supported');
    if (this.#skip('syntax')) {
      this.#expect('=');
      file.syntax = this.#take(/^["']proto[23]["']$/, '"proto2" or "proto3"').slice(1, -1);
      this.#expect(';');
    }
    while (this.#token !== '') {
      if (file.name === '' && this.#skip('package')) {
        file.name = this.#dottedName();
        this.#expect(';');
      } else if (this.#skip('import')) {
        const modifier = this.#any('public', 'weak');
        file.imports.push({ modifier, path: this.#string().toString() });
        this.#expect(';');
      } else this.#statement(file);
    }
    setScopes(file, '');
    return file;
  }

  #statement(block: Block): void {
    const { kind } = block;
    if (this.#skip(';')) return;
    const inner = INNER_KINDS[kind]?.find((word) => this.#skip(word));
    if (inner !== undefined) return void block.blocks.push(this.#block(inner));
    if (kind !== 'extend' && this.#skip('option')) block.options.push(this.#option());
    else if ((kind === 'message' || kind === 'enum') && this.#skip('reserved')) {
      const item = () => (STRING.test(this.#token) ? quote(this.#string()) : this.#range(block));
      block.reserved.push(this.#list(item));
    } else if (kind === 'message' && this.#skip('extensions')) {
      const ranges = this.#list(() => this.#range(block));
      if (this.#token === '[' && ranges.length > MAX_RANGES_WITH_OPTIONS) this.#fail('";"');
      block.extensions.push({ ranges, options: this.#options() });
    } else if (kind === 'enum') block.fields.push({ label: '', type: '', ...this.#member() });
    else if (kind === 'message' || kind === 'oneof' || kind === 'extend') {
      const field = this.#field(kind);
      block.fields.push(field);
      if (field.group !== undefined) return;
    } else this.#fail([...(INNER_KINDS[kind] ?? []), 'option'].join(' or '));
    this.#expect(';');
  }

  #block(kind: Block['kind']): Block {
    const block = newBlock(kind, kind === 'extend' ? this.#dottedName() : this.#name());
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
    this.#expect(')');
    return { ...field, number: 0, options: [] };
  }

  #field(owner: Block['kind']): Field {
    const isProto3 = this.#file.syntax === 'proto3';
    if (isProto3 && this.#token === 'required') this.#fail('a label that proto3 has');
    const label = owner === 'oneof' ? '' : this.#any('optional', 'required', 'repeated');
    const mayBeMap = label === '' && owner === 'message';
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
    const member = this.#member();
    if (type !== 'group' || isProto3) return { label, type, ...member };
    const group = this.#body(newBlock('message', member.name));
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
      const opening = this.#any('(');
      name = limitedName(name + opening + this.#dottedName() + (opening && this.#expect(')')));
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
    const opening = this.#any('{', '<');
    if (opening === '') return this.#any('-') + this.#take(WORD, 'a value');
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
    do key = limitedName(key + this.#dottedName() + this.#any('/'));
    while (key.endsWith('/'));
    if (key.startsWith('[')) key += this.#expect(']');
    if (!/^[[{<]/.test(this.#token)) this.#expect(':');
    return key;
  }

  /** Strings that follow each other are one string. */
  #string(): Buffer {
    const parts = [unquote(this.#take(STRING, 'a string'))];
    while (STRING.test(this.#token)) parts.push(unquote(this.#next()));
    return Buffer.concat(parts);
  }

  #integer(): number {
    const number = Number(this.#any('-') + plainNumber(this.#token));
    if (!(number <= MAX_INT32 && number >= -MAX_INT32 - 1)) this.#fail('an integer of 32 bits');
    this.#take(/^-?(\d+|0x[\da-f]+)$/i, 'an integer');
    return number;
  }

  #name(): string {
    return limitedName(this.#take(/^[a-z_][\w-]*$/i, 'a name'));
  }

  /** There may be gaps around the dots. */
  #dottedName(): string {
    let name = limitedName(this.#take(WORD, 'a name'));
    while (this.#token.startsWith('.') || (name.endsWith('.') && WORD.test(this.#token))) {
      name = limitedName(name + this.#next());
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
    while (GAP.test(this.text)) this.#at = GAP.lastIndex;
    TOKEN.lastIndex = this.#at;
    this.#token = TOKEN.exec(this.text)?.[0] ?? '';
    return token;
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

  #fail(expected: string): never {
    const lines = this.text.slice(0, this.#at).split('\n');
    const place = `line ${lines.length}, column ${(lines.at(-1)?.length ?? 0) + 1}`;
    const found = this.#token === '' ? 'its end' : this.#token.slice(0, 40);
    throw new SchemaError(`At ${place}, the schema has ${found} instead of ${expected}.`);
  }
}
