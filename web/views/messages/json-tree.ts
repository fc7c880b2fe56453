/** The tokens of a JSON document, and their nesting. */
import {
  isClosing,
  isOpening,
  type JsonPath,
  type JsonToken,
  jsonTokens,
  NotJsonError,
} from '../../../src/base/json-tokens';

export type JsonTree = ReturnType<typeof treeOf>;

/** If the text stops being JSON, the tree has the tokens up to there, and is not `isComplete`. */
export function treeOf(source: string) {
  const tokens: JsonToken[] = [];
  /** By index: the bracket that a token is in, and the one that closes an opening bracket. */
  const parents: number[] = [];
  const closers = new Map<number, { index: number; members: number }>();
  const open: { index: number; members: number }[] = [];
  let isComplete = true;
  try {
    for (const token of jsonTokens(source)) {
      const index = tokens.push(token) - 1;
      const closed = isClosing(token) ? open.pop() : undefined;
      const parent = open.at(-1);
      parents.push(parent?.index ?? -1);
      if (closed) closers.set(closed.index, { index, members: closed.members });
      else if (parent) parent.members += 1;
      if (isOpening(token)) open.push({ index, members: 0 });
    }
  } catch (error) {
    if (!(error instanceof NotJsonError)) throw error;
    isComplete = false;
  }
  /** It stands for any item of an array: an item seldom has the same index in other records. */
  const pathOf = (index: number): JsonPath => {
    const { key, step = null, depth = 0 } = tokens[index] ?? {};
    return depth === 0 ? [] : [...pathOf(parents[index] ?? -1), key === undefined ? null : step];
  };
  return { tokens, closers, isComplete, pathOf };
}

/** The indexes of the first `count` tokens that are not inside a folded bracket. */
export function unfolded(tree: JsonTree, isFolded: (index: number) => boolean, count: number) {
  const indexes: number[] = [];
  let index = 0;
  for (; index < tree.tokens.length && indexes.length < count; index++) {
    indexes.push(index);
    if (isFolded(index)) index = tree.closers.get(index)?.index ?? index;
  }
  return { indexes, hasMore: index < tree.tokens.length };
}
