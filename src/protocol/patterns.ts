/**
 * Regular expressions that clients send, in RE2 syntax. The time for a match grows only with the
 * length of the text and the size of the expression, and that size is limited here.
 */
import { errorMessage } from '../base/system-error';
import { ApiError, Errors } from './errors';

const MAX_LENGTH = 4_096;
const MAX_SIZE = 5_000;
/** A class such as `\pL` has hundreds of ranges. */
const UNICODE_CLASS_SIZE = 200;
/** To ignore case in a range, RE2 visits each of its characters. There can be 100,000. */
const FOLDED_RANGE_SIZE = 4_000;

export interface Pattern {
  /** Whether the expression matches the whole text. */
  readonly matches: (text: string) => boolean;
  /** A match takes at most this many steps for each character. */
  readonly size: number;
}

/** Throws an ApiError with INVALID_REGULAR_EXPRESSION. */
export function compilePattern(pattern: string): Pattern {
  if (pattern.length > MAX_LENGTH) throw invalid(`it is longer than ${MAX_LENGTH} characters`);
  if (estimatedSize(pattern) > MAX_SIZE) {
    throw invalid('it is too expensive. Use * or + instead of {n}, and fewer Unicode classes');
  }
  // Loaded when it is needed, because few clients send expressions.
  const { RE2JS }: typeof import('re2js') = require('re2js');
  try {
    const compiled = RE2JS.compile(pattern);
    // `testExact` builds an automaton. For hostile expressions that takes ten times as long.
    return { matches: (text) => compiled.matcher(text).matches(), size: compiled.programSize() };
  } catch (error) {
    throw invalid(errorMessage(error));
  }
}

/**
 * RE2 compiles `x{n}` to n copies of x, so a short expression can take seconds to compile.
 */
function estimatedSize(pattern: string): number {
  const count = (part: RegExp): number => pattern.match(part)?.length ?? 0;
  const foldedRanges = /\(\?[a-zA-Z]*i/.test(pattern) ? count(/-(\\x\{|[^ -~])/g) : 0;
  let size = count(/\\p/gi) * UNICODE_CLASS_SIZE + foldedRanges * FOLDED_RANGE_SIZE;
  /** The size at each open parenthesis. */
  const starts: number[] = [];
  /** The size of what a repetition at this position would repeat. */
  let last = 0;
  for (const [token, min, max] of pattern.matchAll(TOKEN)) {
    if (min !== undefined) {
      const copies = Math.max(Number(min), Number(max ?? 0), 1);
      // Each optional copy needs one more instruction.
      const repeated = last * copies + copies - Number(min);
      size += repeated - last;
      last = repeated;
    } else if (token === '(') starts.push(size++);
    else if (token === ')') last = ++size - (starts.pop() ?? 0);
    else if (/^([*+?]|\(\?|\\Q)/.test(token)) {
      // A repetition after these can still apply to what came before them.
      size += token.length;
      last += 1;
    } else {
      size += 1;
      last = 1;
    }
    if (size > MAX_SIZE) break;
  }
  return size;
}

const TOKENS = {
  repetition: /\{(\d{1,9})(?:,(\d{0,9}))?\}/,
  quotedText: /\\Q.*?(?:\\E|$)/,
  escape: /\\x\{\w*\}|\\./,
  characterClass: /\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]])*\]?/,
  flags: /\(\?[\w-]*\)/,
  character: /./,
};
const TOKEN = new RegExp(
  Object.values(TOKENS)
    .map(({ source }) => source)
    .join('|'),
  'gs',
);

const invalid = (reason: string): ApiError =>
  new ApiError(Errors.INVALID_REGULAR_EXPRESSION, `The regular expression is invalid: ${reason}`);
