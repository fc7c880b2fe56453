/** Parses YAML that can contain passwords, so no error or warning quotes the text. */
import type { Document, ParseOptions, SchemaOptions } from 'yaml';

/** The parser's messages for these codes are fixed. Its other messages can quote a value. */
const SAFE_ERROR_CODE = /INDENT|IMPLICIT_KEY|MISSING_CHAR|DUPLICATE_KEY|MULTIPLE_DOCS/;
const ADVICE = 'Put a value with special characters in single quotes';

/** Throws an Error with the reason and the position of the first syntax error. */
export function parseYamlDocument(text: string, options?: ParseOptions & SchemaOptions): Document {
  // Loading the parser on first use keeps startup fast.
  const { LineCounter, isAlias, parseDocument, visit }: typeof import('yaml') = require('yaml');
  const lineCounter = new LineCounter();
  const createError = (reason: string, offset = 0) => {
    const { line, col } = lineCounter.linePos(offset);
    return new Error(`line ${line}, column ${col}: ${reason}.`);
  };
  // Settings can hold 64-bit numbers, which must keep all their digits.
  const document = parseDocument(text, { ...options, intAsBigInt: true, lineCounter, prettyErrors: false, logLevel: 'error' });
  const [error] = document.errors;
  if (error !== undefined) {
    const reason = SAFE_ERROR_CODE.test(error.code) ? error.message : `Unexpected text. ${ADVICE}`;
    throw createError(reason, error.pos[0]);
  }

  // A password that starts with `*` is an alias, whose name the parser would report later.
  const anchors = new Set<string | undefined>();
  visit(document, {
    Node(_key, node) {
      if (!isAlias(node)) anchors.add(node.anchor);
      else if (!anchors.has(node.source)) {
        throw createError(`The alias has no anchor. ${ADVICE}`, node.range?.[0]);
      }
    },
  });
  return document;
}
