/**
 * Pretty-prints schemas. The registry stores Avro and JSON schemas in one line, which is hard to
 * read and useless for a line-by-line comparison.
 */
import type { JsonToken } from '../../../src/base/json-tokens';
import { parseJsonTree } from '../messages/json-tree';

/** An object or array stays in one line if that line is at most this long. */
const MAX_INLINE_LENGTH = 72;
/** Deeper levels get no more indentation, which bounds the output for deeply nested input. */
const MAX_INDENT_LEVELS = 40;

/**
 * Formats a schema as lines. JSON is indented, and keeps the digits of its numbers and the order of
 * its keys. Any other text, such as Protobuf, keeps its own lines.
 */
export function formatSchemaLines(schema: string): string[] {
  const { tokens, closingBrackets, isComplete: isJson } = parseJsonTree(schema);
  if (!isJson) return schema.trimEnd().split(/\r?\n/);

  const lines: string[] = [];
  let nextUnprintedIndex = 0;
  for (const [index, token] of tokens.entries()) {
    if (index < nextUnprintedIndex) continue;

    const closingIndex = closingBrackets.get(index)?.index;
    // Each token has at least one character, so counting them rules out large values cheaply.
    const mayFitInLine = closingIndex !== undefined && closingIndex - index < MAX_INLINE_LENGTH;
    if (mayFitInLine && !isAlwaysExpanded(token)) {
      const line = formatLine(tokens.slice(index, closingIndex + 1), token.depth);
      if (line.length <= MAX_INLINE_LENGTH) {
        lines.push(line);
        nextUnprintedIndex = closingIndex + 1;
        continue;
      }
    }
    lines.push(formatLine([token], token.depth));
  }
  return lines;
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
