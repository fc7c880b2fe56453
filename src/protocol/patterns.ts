/**
 * Regular expressions that clients send, in RE2 syntax. The time for a match grows only with the
 * length of the text and the size of the expression. A step, which is one character for one
 * instruction, takes up to 40 ns. The size is limited here, and a `PatternBudget` limits the steps.
 */
import { errorMessage } from '../base/system-error';
import { ApiError, Errors } from './errors';

const MAX_LENGTH = 4_096;
const MAX_SIZE = 5_000;
/** A class such as `\pL` has hundreds of ranges. */
const UNICODE_CLASS_SIZE = 200;
/** To ignore case in a range, RE2 visits each of its characters. There can be 100,000. */
const FOLDED_RANGE_SIZE = 4_000;

/** Compiling takes about as long as a match against this many characters. */
const COMPILE_STEPS = 300;
/** The work with patterns that one request may do on the event loop. */
const INLINE_STEPS = 2_000_000;
/** One task of the worker thread has this many steps, or a single string. */
const TASK_STEPS = 2_000_000;
/** All steps of one request on the worker thread, and those for one string. */
const OFFLOADED_STEPS = 500_000_000;
const STEPS_PER_TEXT = 10_000_000;

export interface Pattern {
  readonly source: string;
  /** Whether the expression matches the whole string. */
  readonly matches: (text: string) => boolean;
  /** A match takes at most this many steps for each character. */
  readonly size: number;
}

/** Throws an ApiError with INVALID_REGULAR_EXPRESSION. */
export function compilePattern(pattern: string): Pattern {
  checkedSize(pattern);
  // Loaded when it is needed, because few clients send expressions.
  const { RE2JS }: typeof import('re2js') = require('re2js');
  try {
    const compiled = RE2JS.compile(pattern);
    // `testExact` builds an automaton. For hostile expressions that takes ten times as long.
    const matches = (text: string): boolean => compiled.matcher(text).matches();
    return { source: pattern, matches, size: compiled.programSize() };
  } catch (error) {
    throw invalid(errorMessage(error));
  }
}

/**
 * For a request that works with many patterns on the event loop. When the budget is used up, both
 * methods throw an ApiError with INVALID_REGULAR_EXPRESSION.
 */
export class PatternBudget {
  #stepsLeft = INLINE_STEPS;

  compile(source: string): Pattern {
    // Even the shortest pattern costs as much as one of ten instructions.
    this.#spend(COMPILE_STEPS * (10 + checkedSize(source)));
    return compilePattern(source);
  }

  matches(pattern: Pattern, text: string): boolean {
    this.#spend(stepsOf(pattern, text));
    return pattern.matches(text);
  }

  #spend(steps: number): void {
    if (steps > this.#stepsLeft) throw tooCostly();
    this.#stepsLeft -= steps;
  }
}

interface MatchInput {
  readonly source: string;
  readonly strings: readonly string[];
}

/** Returns for each string whether the pattern matches it. */
export const matchTask = {
  name: 'match-pattern',
  work: ({ source, strings }: MatchInput): boolean[] => strings.map(compilePattern(source).matches),
} as const;

/**
 * Returns for each string whether it matches. `run` runs `matchTask` on the worker thread, with a
 * chunk of the strings at a time. Throws INVALID_REGULAR_EXPRESSION immediately if that would be
 * too expensive.
 */
export async function matchAll(
  pattern: Pattern,
  strings: readonly string[],
  run: (input: MatchInput) => Promise<readonly boolean[]>,
): Promise<boolean[]> {
  const parts: string[][] = [];
  let allSteps = 0;
  let partSteps = Infinity;
  for (const text of strings) {
    const steps = stepsOf(pattern, text);
    allSteps += steps;
    if (steps > STEPS_PER_TEXT || allSteps > OFFLOADED_STEPS) throw tooCostly();
    if (partSteps + steps > TASK_STEPS) {
      parts.push([]);
      partSteps = 0;
    }
    parts.at(-1)?.push(text);
    partSteps += steps;
  }
  const results: (readonly boolean[])[] = [];
  for (const part of parts) results.push(await run({ source: pattern.source, strings: part }));
  return results.flat();
}

const stepsOf = ({ size }: Pattern, text: string): number => size * (text.length + 1);

const tooCostly = (): ApiError => invalid('it is too expensive to match. Use a shorter one');

function checkedSize(pattern: string): number {
  if (pattern.length > MAX_LENGTH) throw invalid(`it is longer than ${MAX_LENGTH} characters`);
  const size = estimatedSize(pattern);
  if (size <= MAX_SIZE) return size;
  throw invalid('it is too expensive. Use * or + instead of {n}, and fewer Unicode classes');
}

/** RE2 compiles `x{n}` to n copies of x, so a short expression can take seconds to compile. */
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
