/**
 * Parses JSON for display. Unlike `JSON.parse`, it keeps the digits of numbers and duplicate keys.
 * The result is a flat list of tokens (scalars and brackets), with indexes for their nesting.
 */
import { invariant } from '../../../src/base/invariant';
import {
  isClosing,
  isOpening,
  type JsonPath,
  type JsonToken,
  jsonTokens,
  NotJsonError,
} from '../../../src/base/json-tokens';

/** An opening or closing bracket of an object or array. */
interface Bracket {
  /** The index of its token. */
  readonly index: number;
  /** The number of keys or items. While the bracket is open, it counts those parsed so far. */
  memberCount: number;
}

export interface JsonTree {
  readonly tokens: readonly JsonToken[];
  /** For each token, the index of the opening bracket around it. The root has none. */
  readonly parentIndexes: readonly (number | undefined)[];
  /** Maps the index of each opening bracket to its closing bracket. */
  readonly closingBrackets: ReadonlyMap<number, Readonly<Bracket>>;
  /** False if the source is not valid JSON. The tree then has the tokens before the error. */
  readonly isComplete: boolean;
}

/** Parses as much of `source` as is valid JSON. */
export function parseJsonTree(source: string): JsonTree {
  const { tokens, isComplete } = readTokens(source);
  const parentIndexes: (number | undefined)[] = [];
  const closingBrackets = new Map<number, Bracket>();
  const openBrackets: Bracket[] = [];

  for (const [index, token] of tokens.entries()) {
    const enclosingBracket = openBrackets.at(-1);
    if (isClosing(token)) {
      invariant(enclosingBracket !== undefined, 'the tokenizer only closes brackets that are open');
      closingBrackets.set(enclosingBracket.index, {
        index,
        memberCount: enclosingBracket.memberCount,
      });
      openBrackets.pop();
    } else if (enclosingBracket !== undefined) {
      enclosingBracket.memberCount += 1;
    }
    parentIndexes.push(openBrackets.at(-1)?.index);
    if (isOpening(token)) openBrackets.push({ index, memberCount: 0 });
  }
  return { tokens, parentIndexes, closingBrackets, isComplete };
}

/** Returns the token at an index that came from the same tree. */
export function getToken(tree: JsonTree, index: number): JsonToken {
  const token = tree.tokens[index];
  invariant(token !== undefined, 'the index belongs to a token of this tree');
  return token;
}

/**
 * Returns the path from the root to a token, for use in filters and columns. Array indexes become
 * wildcards (null), because an item seldom has the same index in other records.
 */
export function getFieldPath(tree: JsonTree, index: number): JsonPath {
  const parentIndex = tree.parentIndexes[index];
  if (parentIndex === undefined) return [];

  // Only members of objects have a `key`. Their `step` is that key without its quotes.
  const { key, step } = getToken(tree, index);
  const isObjectMember = key !== undefined && step !== undefined;
  return [...getFieldPath(tree, parentIndex), isObjectMember ? step : null];
}

function readTokens(source: string): Pick<JsonTree, 'tokens' | 'isComplete'> {
  const tokens: JsonToken[] = [];
  try {
    for (const token of jsonTokens(source)) tokens.push(token);
    return { tokens, isComplete: true };
  } catch (error) {
    if (!(error instanceof NotJsonError)) throw error;
    return { tokens, isComplete: false };
  }
}
