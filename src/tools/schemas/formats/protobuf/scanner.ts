/** Splits a .proto file into tokens, and reads names and literals for the parser. */

import { MAX_INT32 } from '../../../../base/limits';
import { checkNameLength, SchemaError } from '../format';
import { normalizeNumber, unquote } from './literals';
import {
  describeRejectedSpace,
  formatRejection,
  REJECTED,
  type RejectedSyntax,
} from './rejected-syntax';

/** Each level indents all lines inside it, so deep nesting would inflate the printed text. */
const MAX_NESTING = 100;
const MAX_QUOTED_TOKEN_LENGTH = 40;
const MIN_INT32 = -(2 ** 31);

/** Matches white space or one comment. */
const GAP = /\s+|\/\/[^\n]*|\/\*.*?\*\//sy;
const UNUSUAL_SPACE = /[^ \t\r\n]/;
const PADDED_BLOCK_COMMENT = /[ \t]*\/\*.*?\*\/[ \t]*/sy;

/** Matches a keyword, a name with its dots, or a number. Only an exponent may have a plus sign. */
const WORD = /[\w.-]+(?:(?<=[\d.]e)\+\d+)?/;
const STRING = /"[^"\\]*(?:\\.[^"\\]*)*"|'[^'\\]*(?:\\.[^'\\]*)*'/;
/** Any character that starts neither a word nor a complete string is a token of its own. */
const TOKEN = new RegExp(`${WORD.source}|${STRING.source}|.`, 'isy');
const WORD_START = /^[\w.-]/;
/** The second character tells a string from an unclosed quote, which is a token of its own. */
const STRING_START = /^["']./s;
const INTEGER = /^-?(\d+|0x[\da-f]+)$/i;

/**
 * A cursor with one token of lookahead. The `accept` methods consume the token only if it matches.
 * `expect` and the `read` methods throw a SchemaError with the line and column if it does not.
 * After an error, the scanner cannot be used any more.
 */
export class Scanner {
  #token = '';
  #position = 0;
  #depth = 0;
  #confluentError: string | undefined;

  constructor(private readonly text: string) {
    this.#advance();
  }

  /** The next token to be consumed. It is empty at the end of the text. */
  get token(): string {
    return this.#token;
  }

  /** The index in the text at which `token` starts. */
  get position(): number {
    return this.#position;
  }

  /** The message for the first construct that Confluent's parser would reject. */
  get confluentError(): string | undefined {
    return this.#confluentError;
  }

  get isAtEnd(): boolean {
    return this.#token === '';
  }

  get isAtWord(): boolean {
    return WORD_START.test(this.#token);
  }

  get isAtString(): boolean {
    return STRING_START.test(this.#token);
  }

  /** Consumes the next token if it equals `token`, and returns whether it did. */
  accept(token: string): boolean {
    if (this.#token !== token) return false;
    this.#advance();
    return true;
  }

  /** Consumes and returns the next token if it is among `tokens`, or else returns undefined. */
  acceptOneOf<Token extends string>(...tokens: Token[]): Token | undefined {
    const match = tokens.find((token) => token === this.#token);
    if (match !== undefined) this.#advance();
    return match;
  }

  expect(token: string): void {
    if (this.#token !== token) this.failExpecting(`"${token}"`);
    this.#advance();
  }

  /** Reads a token that matches. `expected` names it in the error, for example `a name`. */
  read(pattern: RegExp, expected: string): string {
    const token = this.#token;
    if (!pattern.test(token)) this.failExpecting(expected);
    this.#advance();
    return token;
  }

  readWord(expected: string): string {
    return this.read(WORD_START, expected);
  }

  /** Reads a name like `shop.Order`. White space and comments may surround the dots. */
  readDottedName(): string {
    let name = checkNameLength(this.readWord('a name'));
    while (this.#token.startsWith('.') || (name.endsWith('.') && this.isAtWord)) {
      this.noteRejected(REJECTED.gapInName);
      name = checkNameLength(name + this.readWord('a name'));
    }
    return name;
  }

  /** Returns the bytes of a string. Literals that follow each other form one string. */
  readString(): Buffer {
    const parts: Buffer[] = [];
    do {
      parts.push(unquote(this.read(STRING_START, 'a string')));
    } while (this.isAtString);
    return Buffer.concat(parts);
  }

  /** Reads a minus sign that stands alone. One that touches its number is part of that token. */
  readDetachedSign(): '-' | '' {
    if (this.#token !== '-') return '';
    this.noteRejected(REJECTED.gapInNumber);
    this.#advance();
    return '-';
  }

  readInt32(): number {
    if (this.#token.toLowerCase().startsWith('-0x')) this.noteRejected(REJECTED.hexNumber);
    const sign = this.readDetachedSign();
    const number = Number(sign + normalizeNumber(this.#token));
    // A token that is no number gives NaN, which fails here. One like `1.5` fails in `read`.
    const isInRange = number >= MIN_INT32 && number <= MAX_INT32;
    if (!isInRange) this.failExpecting('a 32-bit integer');
    this.read(INTEGER, 'an integer');
    return number;
  }

  /** Reads one or more items with commas between them. */
  readList<Item>(readItem: () => Item): Item[] {
    const items = [readItem()];
    while (this.accept(',')) items.push(readItem());
    return items;
  }

  /** Reads the items of one level of nesting, and the bracket that closes it. */
  readUntil(closingBracket: string, readItem: () => void): void {
    this.#depth++;
    if (this.#depth > MAX_NESTING) this.failExpecting(`at most ${MAX_NESTING} levels of nesting`);
    while (this.#token !== closingBracket && !this.isAtEnd) readItem();
    this.expect(closingBracket);
    this.#depth--;
  }

  /**
   * Reads the semicolon of a statement for which Confluent's parser takes a trailing comment as
   * documentation. That parser requires a line feed after such a block comment.
   */
  expectSemicolonAndCheckComment(): void {
    const start = this.#position + 1;
    const comment = this.#matchAt(PADDED_BLOCK_COMMENT, start);
    if (comment !== undefined && this.text[start + comment.length] !== '\n') {
      this.noteRejected(REJECTED.trailingComment, start);
    }
    this.expect(';');
  }

  /** Sets `confluentError` unless an earlier construct has set it. Parsing goes on. */
  noteRejected(syntax: RejectedSyntax, position = this.#position): void {
    this.#confluentError ??= formatRejection(syntax, this.formatLocation(position));
  }

  /** Throws a SchemaError which says that the text has `token` instead of `expected`. */
  failExpecting(expected: string): never {
    const location = this.formatLocation(this.#position);
    const actual = this.isAtEnd ? 'its end' : this.#token.slice(0, MAX_QUOTED_TOKEN_LENGTH);
    throw new SchemaError(`At ${location}, the schema has ${actual} instead of ${expected}.`);
  }

  /** Returns for example `line 3, column 7`. Both count from 1. */
  formatLocation(position: number): string {
    const precedingText = this.text.slice(0, position);
    const line = precedingText.split('\n').length;
    const column = position - precedingText.lastIndexOf('\n');
    return `line ${line}, column ${column}`;
  }

  #advance(): void {
    this.#position += this.#token.length;
    let gap = this.#matchAt(GAP, this.#position);
    while (gap !== undefined) {
      this.#checkGap(gap);
      this.#position += gap.length;
      gap = this.#matchAt(GAP, this.#position);
    }
    this.#token = this.#matchAt(TOKEN, this.#position) ?? '';
  }

  #checkGap(gap: string): void {
    const isComment = gap.startsWith('/');
    if (isComment) {
      const endsFile = this.#position + gap.length === this.text.length;
      if (endsFile && (gap === '//' || gap === '// ')) this.noteRejected(REJECTED.emptyComment);
      return;
    }
    const space = UNUSUAL_SPACE.exec(gap);
    if (space === null) return;
    this.noteRejected(describeRejectedSpace(space[0]), this.#position + space.index);
  }

  #matchAt(stickyPattern: RegExp, position: number): string | undefined {
    stickyPattern.lastIndex = position;
    return stickyPattern.exec(this.text)?.[0];
  }
}
