/**
 * Parses a regular expression in the syntax of `java.util.regex.Pattern`, which Confluent's
 * registry uses. It differs from JavaScript's: `{` must start a repetition, `[` nests inside a
 * class, and an unknown escape is an error.
 */
import { SchemaError } from '../format';
import { MAX_DEPTH } from '../json';
import { type CharacterTest, escapedClass, namedClass } from './pattern-classes';

/** A number is a code point. `flags` are the letters of the flags that are on, as in `(?i)`. */
export type Part =
  | number
  | { kind: 'class'; test: CharacterTest; size: number }
  | { kind: 'anchor'; name: string; flags: string }
  | { kind: 'backreference'; group: number; flags: string }
  | { kind: 'sequence' | 'choice'; parts: Part[] }
  | { kind: 'repeat'; body: Part; min: number; max: number; isLazy: boolean }
  | { kind: 'group'; body: Part; group: number }
  | { kind: 'atomic'; body: Part }
  | { kind: 'lookahead'; body: Part; isNegated: boolean }
  | { kind: 'lookbehind'; body: Part; isNegated: boolean; maxLength: number };

export interface Syntax {
  readonly root: Part;
  /** The numbers of the groups that backreferences name. */
  readonly referenced: ReadonlySet<number>;
}

/** Throws a SchemaError. Its message is a clause, which the caller puts into a sentence. */
export const parsePattern = (source: string): Syntax => new Parser(source).parse();

const MAX_LENGTH = 100_000;
const MAX_INT = 2 ** 31 - 1;
const CONTROLS: Record<string, number> = { a: 7, t: 9, n: 10, f: 12, r: 13, e: 27 };
const EMPTY: Part = { kind: 'sequence', parts: [] };

export const isLineEnd: CharacterTest = (code) =>
  code === 10 || code === 13 || code === 0x85 || code === 0x2028 || code === 0x2029;

const codeOf = (character: string) => character.codePointAt(0) ?? 0;
const classOf = (test: CharacterTest, size = 1): Part => ({ kind: 'class', test, size });
const not =
  (test: CharacterTest): CharacterTest =>
  (code) =>
    !test(code);
const between =
  (first: number, last: number): CharacterTest =>
  (code) =>
    code >= first && code <= last;
const [ANY, NOT_LINE_END] = [classOf(() => true), classOf(not(isLineEnd))];
const LINE_BREAK: Part = {
  kind: 'choice',
  parts: [
    { kind: 'sequence', parts: [13, 10] },
    classOf((code) => isLineEnd(code) || code === 11 || code === 12),
  ],
};

/** For what is valid, but needs tables that JavaScript does not have. */
const onlyInJava =
  (what: string): CharacterTest =>
  () => {
    throw new SchemaError(`only Java can run ${what}`);
  };

/** With the flag `i`, the result also accepts the other case: of ASCII, or with `u` of Unicode. */
export function withCase(test: CharacterTest, flags: string): CharacterTest {
  if (!flags.includes('i')) return test;
  return (code) => {
    if (code > 127 && !/u/i.test(flags)) return test(code);
    const character = String.fromCodePoint(code);
    const forms = [character, character.toLowerCase(), character.toUpperCase()];
    return forms.some((form) => form.length === character.length && test(codeOf(form)));
  };
}

/** The most code points that a part can match. NaN if Java rejects it in a lookbehind. */
function maxLengthOf(part: Part, isRepeated = false): number {
  if (typeof part === 'number' || part.kind === 'class') return 1;
  if (part.kind === 'backreference') return Number.NaN;
  if (part.kind === 'group' || part.kind === 'atomic') return maxLengthOf(part.body, isRepeated);
  if (part.kind === 'repeat') {
    const length = maxLengthOf(part.body, isRepeated || part.max > 1);
    const isEndless = part.max === Infinity && length > 1;
    if (isEndless || (isRepeated && part.min !== part.max)) return Number.NaN;
    return length === 0 ? 0 : length * part.max;
  }
  if (!('parts' in part)) return 0;
  const lengths = part.parts.map((inner) => maxLengthOf(inner, isRepeated));
  if (part.kind === 'sequence') return lengths.reduce((a, b) => a + b, 0);
  return isRepeated ? Number.NaN : lengths.reduce((a, b) => Math.max(a, b));
}

class Parser {
  readonly #text: string;
  #at = 0;
  #depth = 0;
  #flags = '';
  #groups = 0;
  readonly #names = new Map<string, number>();
  readonly #referenced = new Set<number>();

  constructor(source: string) {
    if (source.length > MAX_LENGTH) throw new SchemaError(`it has over ${MAX_LENGTH} characters`);
    // Quoted text can be anywhere, also in a class, so it becomes escapes first.
    this.#text = source.replace(/\\Q(.*?)(?:\\E|$)|\\./gs, (found, quoted?: string) =>
      quoted === undefined
        ? found
        : quoted.replace(/[^a-zA-Z]/gu, (character) => `\\x{${codeOf(character).toString(16)}}`),
    );
  }

  parse(): Syntax {
    const root = this.#choice();
    if (this.#take(')')) this.#fail('a ) closes no group');
    return { root, referenced: this.#referenced };
  }

  #fail(problem: string): never {
    const before = this.#text.slice(Math.max(0, this.#at - 20), this.#at);
    throw new SchemaError(`at the end of "${before}", ${problem}`);
  }

  /** Empty at the end. With the flag `x`, it skips white space and comments. */
  #peek(): string {
    while (this.#flags.includes('x') && this.#match(/[\t-\r ]+|#.*/y));
    return this.#text.charAt(this.#at);
  }

  #take(character: string): boolean {
    if (this.#peek() !== character) return false;
    this.#at++;
    return true;
  }

  #match(token: RegExp): RegExpExecArray | null {
    token.lastIndex = this.#at;
    const found = token.exec(this.#text);
    if (found !== null) this.#at = token.lastIndex;
    return found;
  }

  #codePoint(): number {
    const code = this.#text.codePointAt(this.#at) ?? this.#fail('the pattern ends too early');
    this.#at += code > 0xffff ? 2 : 1;
    return code;
  }

  #nested<Result>(read: () => Result): Result {
    if (++this.#depth > MAX_DEPTH) throw new SchemaError(`it has over ${MAX_DEPTH} levels`);
    const result = read();
    this.#depth--;
    return result;
  }

  #choice(): Part {
    const first = this.#sequence();
    const parts = [first];
    while (this.#take('|')) parts.push(this.#sequence());
    return parts.length === 1 ? first : { kind: 'choice', parts };
  }

  #sequence(): Part {
    const parts: Part[] = [];
    while (!['', '|', ')'].includes(this.#peek())) {
      const flags = this.#match(/\(\?([idmsuxUc]*)(?:-([idmsuxUc]*))?\)/y);
      if (flags === null) parts.push(this.#repeated(this.#atom()));
      else this.#setFlags(flags);
    }
    return parts.length > 1 ? { kind: 'sequence', parts } : (parts[0] ?? EMPTY);
  }

  #setFlags([, on = '', off = '']: RegExpExecArray): void {
    this.#flags = [...new Set(this.#flags + on)].filter((flag) => !off.includes(flag)).join('');
  }

  #atom(): Part {
    const next = this.#peek();
    // Java lets a count repeat nothing, so it accepts `a{2}{3}`.
    if (next === '{') return EMPTY;
    const start = this.#at;
    const code = this.#codePoint();
    if ('*+?'.includes(next)) this.#fail(`a ${next} has nothing to repeat`);
    if (next === '(') return this.#nested(() => this.#group());
    if (next === '[') {
      const test = this.#nested(() => this.#class());
      return classOf(withCase(test, this.#flags), this.#at - start);
    }
    if (next === '.') return this.#flags.includes('s') ? ANY : NOT_LINE_END;
    if (next === '^' || next === '$') return { kind: 'anchor', name: next, flags: this.#flags };
    const special = next === '\\' ? this.#escapeOutsideClass() : undefined;
    if (special !== undefined) return special;
    const found = next === '\\' ? this.#escape() : code;
    if (typeof found !== 'number') return classOf(withCase(found, this.#flags));
    return this.#flags.includes('i')
      ? classOf(withCase(between(found, found), this.#flags))
      : found;
  }

  #repeated(body: Part): Part {
    const sign = this.#peek();
    if (!['*', '+', '?', '{'].includes(sign)) return body;
    this.#at++;
    const [min, max] =
      sign === '{' ? this.#count() : [sign === '+' ? 1 : 0, sign === '?' ? 1 : Infinity];
    const isLazy = this.#take('?');
    const repeat: Part = { kind: 'repeat', body, min, max, isLazy };
    return !isLazy && this.#take('+') ? { kind: 'atomic', body: repeat } : repeat;
  }

  #count(): [min: number, max: number] {
    const [, min, max = min] =
      this.#match(/(\d+)(?:,(\d*))?\}/y) ?? this.#fail('a { that starts no count must be \\{');
    const highest = Number(max || min);
    if (highest < Number(min) || highest > MAX_INT) this.#fail('the count is out of range');
    return [Number(min), max === '' ? Infinity : highest];
  }

  #group(): Part {
    const outerFlags = this.#flags;
    const body = () => {
      const part = this.#choice();
      if (!this.#take(')')) this.#fail('a group is not closed');
      this.#flags = outerFlags;
      return part;
    };
    if (!this.#take('?')) return { kind: 'group', group: ++this.#groups, body: body() };
    if (this.#take('>')) return { kind: 'atomic', body: body() };
    const [, behind, sign] = this.#match(/(<?)([=!])/y) ?? [];
    if (sign !== undefined) {
      const look = { body: body(), isNegated: sign === '!' };
      if (!behind) return { kind: 'lookahead', ...look };
      const maxLength = maxLengthOf(look.body);
      if (Number.isNaN(maxLength)) this.#fail('a lookbehind has no obvious maximum length');
      return { kind: 'lookbehind', ...look, maxLength };
    }
    if (this.#peek() === '<') {
      const name = this.#groupName();
      if (this.#names.has(name)) this.#fail('two groups have the same name');
      this.#names.set(name, ++this.#groups);
      return { kind: 'group', group: this.#groups, body: body() };
    }
    const flags = this.#match(/([idmsuxUc]*)(?:-([idmsuxUc]*))?:/y);
    this.#setFlags(flags ?? this.#fail('this kind of group is unknown'));
    return body();
  }

  #groupName(): string {
    const [, name] = this.#match(/<([a-zA-Z][a-zA-Z\d]*)>/y) ?? [];
    return name ?? this.#fail('the name of a group must have only letters and digits');
  }

  /** Reads what follows a `[`. */
  #class(): CharacterTest {
    const isNegated = this.#match(/\^/y) !== null;
    /** The operands of `&&`, each with its members. */
    const operands: CharacterTest[][] = [];
    let members: CharacterTest[] = [];
    // A `]` at the start is a member.
    while (operands.length === 0 || !this.#take(']')) {
      if (this.#peek() === '') this.#fail('a class is not closed. Inside one, write [ as \\[');
      if (this.#match(/&&/y)) {
        if (operands.length === 0 && /[\]&]/.test(this.#peek())) this.#fail('&& has no operand');
        members = [];
        continue;
      }
      if (members.length === 0) operands.push(members);
      members.push(this.#take('[') ? this.#nested(() => this.#class()) : this.#range());
    }
    const test: CharacterTest = (code) => operands.every((all) => all.some((one) => one(code)));
    // `(?i)[^a]` must reject both cases.
    return isNegated ? not(withCase(test, this.#flags)) : test;
  }

  #range(): CharacterTest {
    const member = () => (this.#take('\\') ? this.#escape() : this.#codePoint());
    // At an end of a range, `\v` is one character instead of a class.
    const first = this.#match(/\\v(?=-)/y) ? 11 : member();
    if (typeof first !== 'number') return first;
    if (this.#peek() !== '-' || !this.#match(/-(?![[\]])/y)) return between(first, first);
    const last = this.#match(/\\v/y) ? 11 : member();
    if (typeof last !== 'number' || last < first) this.#fail('the range is not valid');
    return between(first, last);
  }

  #escapeOutsideClass(): Part | undefined {
    const flags = this.#flags;
    const [graphemes] = this.#match(/X|b\{g\}/y) ?? [];
    if (graphemes !== undefined) return classOf(onlyInJava(`\\${graphemes}`));
    const [name] = this.#match(/[AbBGzZ]/y) ?? [];
    if (name !== undefined) return { kind: 'anchor', name, flags };
    if (this.#match(/R/y)) return LINE_BREAK;
    let group = Number(this.#match(/[1-9]/y)?.[0] ?? 0);
    if (group === 0) {
      if (!this.#match(/k/y)) return undefined;
      group = this.#names.get(this.#groupName()) ?? this.#fail('no earlier group has this name');
    } else {
      // More digits belong to the number as long as there is such a group.
      while (/\d/.test(this.#peek()) && Number(group + this.#peek()) <= this.#groups) {
        group = Number(group + String.fromCodePoint(this.#codePoint()));
      }
    }
    this.#referenced.add(group);
    return { kind: 'backreference', group, flags };
  }

  /** Reads what follows a backslash, and returns a code point or a class. */
  #escape(): number | CharacterTest {
    const [, high, low] = this.#match(/u([dD][89abAB]\w\w)\\u([dD][c-fC-F]\w\w)/y) ?? [];
    const hex = high ?? this.#match(/x[\da-fA-F]{2}|x\{[\da-fA-F]+\}|u[\da-fA-F]{4}/y)?.[0];
    if (hex !== undefined) {
      const code = Number(`0x${hex.replace(/^[xu]\{?|\}$/g, '')}`);
      const paired = low ? 0x10000 + (code - 0xd800) * 0x400 + Number(`0x${low}`) - 0xdc00 : code;
      return paired <= 0x10ffff ? paired : this.#fail('there is no such code point');
    }
    const [octal] = this.#match(/0(?:[0-3][0-7]{2}|[0-7]{1,2})/y) ?? [];
    if (octal !== undefined) return Number.parseInt(octal, 8);
    if (this.#match(/N\{[^}]+\}/y)) return onlyInJava('\\N');
    const code = this.#codePoint();
    const letter = String.fromCodePoint(code);
    if (!/[a-zA-Z\d]/.test(letter)) return code;
    if (letter === 'c') return this.#codePoint() ^ 64;
    const lower = letter.toLowerCase();
    const test = lower === 'p' ? this.#property() : escapedClass(lower, this.#flags.includes('U'));
    if (test === undefined) return CONTROLS[letter] ?? this.#fail('the escape is not valid');
    return letter === lower ? test : not(withCase(test, this.#flags));
  }

  #property(): CharacterTest {
    const [, long, short = ''] = this.#match(/\{([^}]*)\}|(.)/y) ?? [];
    const name = long ?? short;
    if (/^(?:In[A-Za-z]|(?:blk|block)=)/.test(name)) return onlyInJava('a Unicode block');
    const test = namedClass(name, this.#flags.includes('U'));
    return test ?? this.#fail('the property is unknown. Names look like L, IsLetter or IsLatin');
  }
}
