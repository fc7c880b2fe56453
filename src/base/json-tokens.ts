/**
 * Reads JSON without changing it: numbers keep their digits, and keys their order and repetitions.
 * The console's page uses this file too, so it needs nothing of Node.js.
 */

/** A value without children, or a bracket. */
export interface JsonToken {
  /** As in the source, so a string has its quotes and escapes. */
  readonly text: string;
  /** The key before it, as in the source. Only members of objects have one. */
  readonly key: string | undefined;
  /** Where the value is, as a JSON pointer (RFC 6901), for example `/items/0/id`. */
  readonly pointer: string;
  readonly depth: number;
  /** Whether a comma follows. */
  readonly hasComma: boolean;
}

export class NotJsonError extends Error {
  override readonly name = 'NotJsonError';
}

const MAX_DEPTH = 1000;
const SPACE = /[ \t\r\n]*/y;
const WORD = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
// biome-ignore lint/suspicious/noControlCharactersInRegex: JSON forbids them in strings.
const PLAIN = /[^"\\\x00-\x1f]*/y;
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

  const open: { readonly pointer: string; readonly closer: string; members: number }[] = [];
  for (let hasComma = false, needsValue = true; needsValue || open.length > 0; ) {
    const parent = open.at(-1);
    let text: string;
    let key: string | undefined;
    let pointer = parent?.pointer ?? '';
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
        pointer += `/${unquoted(key).replaceAll('~', '~0').replaceAll('/', '~1')}`;
      } else if (parent !== undefined) pointer += `/${parent.members++}`;
      if (source[at] === '{' || source[at] === '[') {
        if (open.length === MAX_DEPTH) fail(`at most ${MAX_DEPTH} levels`);
        text = source.charAt(at++);
        yield { text, key, pointer, depth: open.length, hasComma: false };
        open.push({ pointer, closer: text === '{' ? '}' : ']', members: 0 });
        hasComma = false;
        continue;
      }
      text = takeScalar();
    }
    hasComma = open.length > 0 && takeSign(',');
    needsValue = hasComma;
    yield { text, key, pointer, depth: open.length, hasComma };
  }
  take(SPACE);
  if (at < source.length) fail('the end');
}

/** The text of a token without quotes and escapes. Anything but a string stays as it is. */
export function unquoted(text: string): string {
  if (!text.startsWith('"')) return text;
  return text.includes('\\') ? JSON.parse(text) : text.slice(1, -1);
}

/**
 * The JSON text at each pointer without white space, or undefined if nothing is there. Of a
 * repeated key, the last counts. Throws like `jsonTokens`.
 */
export function jsonAt(source: string, pointers: readonly string[]): (string | undefined)[] {
  const fields = pointers.map((pointer) => ({ pointer, text: '', isOpen: false }));
  for (const { text, key, pointer, hasComma } of jsonTokens(source)) {
    for (const field of fields) {
      if (field.pointer === pointer) {
        field.text = field.isOpen ? field.text + text : text;
        field.isOpen = text === '{' || text === '[';
      } else if (field.isOpen) {
        field.text += `${key === undefined ? '' : `${key}:`}${text}${hasComma ? ',' : ''}`;
      }
    }
  }
  return fields.map(({ text }) => text || undefined);
}
