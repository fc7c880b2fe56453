/**
 * Reads JSON without changing it: numbers keep their digits, and keys keep their order and
 * duplicates. The console also runs this file in the browser, so it must not use Node.js APIs.
 */

/** A value without children, or a bracket. */
export interface JsonToken {
  /** As in the source, so a string has its quotes and escapes. */
  readonly text: string;
  /** The key before it, as in the source. Only members of objects have one. */
  readonly key: string | undefined;
  /** Its key without quotes, or its index in an array. The root and closing brackets have none. */
  readonly step: string | undefined;
  /** Where `text` starts in the source. */
  readonly at: number;
  readonly depth: number;
  /** Whether a comma follows. */
  readonly hasComma: boolean;
}

/** Keys and indexes, from the root down. Null is a wildcard. */
export type JsonPath = readonly (string | null)[];

export class NotJsonError extends Error {
  override readonly name = 'NotJsonError';
}

const MAX_DEPTH = 1000;
const TOKENS_PER_JOIN = 4096;
const SPACE = /[ \t\r\n]*/y;
const WORD = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
// biome-ignore lint/suspicious/noControlCharactersInRegex: JSON forbids them in strings.
const PLAIN = /[^"\\\x00-\x1f]*/y;
const NUMBER = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d{1,15}))?$/;
const ESCAPE = /\\(?:["\\/bfnrt]|u[\da-fA-F]{4})/y;

/** Throws a NotJsonError where the text stops being JSON, or is nested more than 1,000 deep. */
export function* jsonTokens(source: string): Generator<JsonToken> {
  let at = 0;
  const take = (pattern: RegExp): boolean => {
    pattern.lastIndex = at;
    if (!pattern.test(source)) return false;
    at = pattern.lastIndex;
    return true;
  };
  const takeSign = (sign: string): boolean => {
    take(SPACE);
    if (source[at] !== sign) return false;
    at += 1;
    return true;
  };
  const fail = (expected: string): never => {
    throw new NotJsonError(`expected ${expected} at character ${at + 1}`);
  };
  const takeScalar = (): string => {
    const start = at;
    if (source[at] === '"') {
      at += 1;
      do take(PLAIN);
      while (take(ESCAPE));
      if (source[at] !== '"') fail('the end of a string');
      at += 1;
    } else if (!take(WORD)) fail('a value');
    return source.slice(start, at);
  };

  const open: { readonly closer: string; members: number }[] = [];
  for (let hasComma = false, needsValue = true; needsValue || open.length > 0; ) {
    const parent = open.at(-1);
    let text: string;
    let key: string | undefined;
    let step: string | undefined;
    if (parent !== undefined && !hasComma && takeSign(parent.closer)) {
      text = parent.closer;
      open.pop();
    } else {
      if (!needsValue) fail(`a comma or ${parent?.closer}`);
      take(SPACE);
      if (parent?.closer === '}') {
        key = source[at] === '"' ? takeScalar() : fail('a key');
        if (!takeSign(':')) fail('a colon');
        take(SPACE);
        step = unquoted(key);
      } else if (parent !== undefined) step = String(parent.members++);
      if (source[at] === '{' || source[at] === '[') {
        if (open.length === MAX_DEPTH) fail(`at most ${MAX_DEPTH} levels`);
        text = source.charAt(at++);
        yield { text, key, step, at: at - 1, depth: open.length, hasComma: false };
        open.push({ closer: text === '{' ? '}' : ']', members: 0 });
        hasComma = false;
        continue;
      }
      text = takeScalar();
    }
    const start = at - text.length;
    hasComma = open.length > 0 && takeSign(',');
    needsValue = hasComma;
    yield { text, key, step, at: start, depth: open.length, hasComma };
  }
  take(SPACE);
  if (at < source.length) fail('the end');
}

/** The text of a token without quotes and escapes. Anything but a string stays as it is. */
export function unquoted(text: string): string {
  if (!text.startsWith('"')) return text;
  return text.includes('\\') ? JSON.parse(text) : text.slice(1, -1);
}

export const isOpening = ({ text }: JsonToken): boolean => text === '{' || text === '[';
export const isClosing = ({ text }: JsonToken): boolean => text === '}' || text === ']';

/**
 * The values at a path as they are in the source, and where each starts. A duplicate key yields
 * several values. Throws like `jsonTokens`, also after it has yielded values.
 */
export function* jsonAt(source: string, path: JsonPath): Generator<{ text: string; at: number }> {
  // How many of the open brackets are on the path, and where the innermost of them is.
  let onPath = 0;
  let start = 0;
  for (const token of jsonTokens(source)) {
    const { text, at, depth } = token;
    if (isClosing(token)) {
      if (depth >= onPath) continue;
      onPath = depth;
      if (depth === path.length) yield { text: source.slice(start, at + 1), at: start };
    } else if (depth === onPath && depth <= path.length) {
      if (depth > 0 && (path[depth - 1] ?? token.step) !== token.step) continue;
      if (isOpening(token)) [onPath, start] = [depth + 1, at];
      else if (depth === path.length) yield { text, at };
    }
  }
}

/** Without white space. It stops as soon as it has `maxLength` characters or more. */
export function compactJson(source: string, maxLength = Infinity): string {
  let compact = '';
  let length = 0;
  // With `+=` for each token, V8 would keep an object for each of them.
  const parts: string[] = [];
  for (const { key, text, hasComma } of jsonTokens(source)) {
    const part = `${key === undefined ? '' : `${key}:`}${text}${hasComma ? ',' : ''}`;
    if (parts.push(part) === TOKENS_PER_JOIN) compact += parts.splice(0).join('');
    length += part.length;
    if (length >= maxLength) break;
  }
  return compact + parts.join('');
}

export const isJsonNumber = (text: string): boolean => NUMBER.test(text);

/**
 * Negative if the first number is less, and 0 if they are equal. It is exact for any number of
 * digits. NaN unless both strings are numbers.
 */
export function compareNumbers(first: string, second: string): number {
  const [a, b] = [decimalOf(first), decimalOf(second)];
  if (a === undefined || b === undefined) return Number.NaN;
  if (a.sign !== b.sign || a.sign === 0) return a.sign - b.sign;
  if (a.exponent !== b.exponent) return a.sign * (a.exponent - b.exponent);
  const [left, right] = [
    a.digits.padEnd(b.digits.length, '0'),
    b.digits.padEnd(a.digits.length, '0'),
  ];
  return left === right ? 0 : left < right ? -a.sign : a.sign;
}

/** The digits after the point that a number needs: 1 for 12.50, and -2 for 300. */
export function scaleOf(text: string): number {
  const { digits = '', exponent = 0 } = decimalOf(text) ?? {};
  return digits === '' ? -Infinity : digits.search(/[1-9]0*$/) + 1 - exponent;
}

/** The number is `sign` times 0.`digits` times ten to the `exponent`. */
function decimalOf(text: string) {
  const [, minus, whole, fraction = '', exponent = '0'] = NUMBER.exec(text) ?? [];
  if (whole === undefined) return undefined;
  const digits = (whole + fraction).replace(/^0+/, '');
  const sign = digits === '' ? 0 : minus ? -1 : 1;
  return { sign, digits, exponent: Number(exponent) + digits.length - fraction.length };
}
