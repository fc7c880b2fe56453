/**
 * Pretty-prints schemas. The registry stores Avro and JSON schemas in one line, which is hard to
 * read and useless for a line-by-line comparison. The produce form lays out its JSON the same way.
 */
import type { JsonToken } from '../../../src/base/json-tokens';
import { getToken, type JsonTree, parseJsonTree } from '../messages/json-tree';

/** An object or array stays in one line if that line is at most this long. */
const MAX_INLINE_LENGTH = 72;
/** Deeper levels get no more indentation, which bounds the output for deeply nested input. */
const MAX_INDENT_LEVELS = 40;

/**
 * Formats a schema as lines. JSON is indented, and keeps the digits of its numbers and the order of
 * its keys. Any other text, such as Protobuf, keeps its own lines.
 */
export function formatSchemaLines(schema: string): string[] {
  const tree = parseJsonTree(schema);
  const isJson = tree.isComplete;
  if (!isJson) return schema.trimEnd().split(/\r?\n/);

  const lines: string[] = [];
  let index = 0;
  while (index < tree.tokens.length) {
    const lineTokens = selectLineTokens(tree, index);
    lines.push(formatLine(lineTokens, getToken(tree, index).depth));
    index += lineTokens.length;
  }
  return lines;
}

/** Returns the whole object or array at `index` if it fits in a line, or else just one token. */
function selectLineTokens(tree: JsonTree, index: number): JsonToken[] {
  const token = getToken(tree, index);
  const closingIndex = tree.closingBrackets.get(index)?.index;
  if (closingIndex === undefined || isAlwaysExpanded(token)) return [token];
  // Each token has at least one character, so counting them rules out large values cheaply.
  if (closingIndex - index >= MAX_INLINE_LENGTH) return [token];

  const valueTokens = tree.tokens.slice(index, closingIndex + 1);
  return formatLine(valueTokens, token.depth).length <= MAX_INLINE_LENGTH ? valueTokens : [token];
}

/** Each field of a schema gets a line of its own, so that adding one changes no other line. */
function isAlwaysExpanded({ depth, step: memberName }: JsonToken): boolean {
  return depth === 0 || memberName === 'fields' || memberName === 'properties';
}

function formatLine(tokens: readonly JsonToken[], depth: number): string {
  let line = '  '.repeat(Math.min(depth, MAX_INDENT_LEVELS));
  for (const { key, text, hasComma } of tokens) {
    if (key !== undefined) line += `${key}: `;
    line += text;
    if (hasComma) line += ', ';
  }
  return line.trimEnd();
}
