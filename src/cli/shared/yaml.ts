/** Parses YAML that can contain passwords, so no error or warning quotes the text. */
import type { Node, ParseOptions, SchemaOptions, ToJSOptions } from 'yaml';

/** The parser's messages for these codes are fixed. Its other messages can quote a value. */
const SAFE_ERROR_CODE = /INDENT|IMPLICIT_KEY|MISSING_CHAR|DUPLICATE_KEY|MULTIPLE_DOCS/;
const GENERAL_REASON = 'Unexpected text. Put a value with special characters in single quotes';
/** Settings can hold 64-bit numbers, which must keep all their digits. */
const OPTIONS = { intAsBigInt: true, prettyErrors: false, logLevel: 'error' } as const;

/**
 * Throws an Error with the reason and the position of the first syntax error. If a field has the
 * tag `!override` or `!reset`, its map also gets the key `!NAME`, and `!reset` removes the field.
 */
export function parseYaml(
  text: string,
  options?: ParseOptions & SchemaOptions & ToJSOptions,
): unknown {
  // Loading the parser on first use keeps startup fast.
  const yaml: typeof import('yaml') = require('yaml');
  const lineCounter = new yaml.LineCounter();
  const createError = (reason: string, offset = 0) => {
    const { line, col } = lineCounter.linePos(offset);
    return new Error(`line ${line}, column ${col}: ${reason}.`);
  };
  const document = yaml.parseDocument(text, { ...options, ...OPTIONS, lineCounter });
  const [error] = document.errors;
  if (error !== undefined) {
    const reason = SAFE_ERROR_CODE.test(error.code) ? error.message : GENERAL_REASON;
    throw createError(reason, error.pos[0]);
  }

  const nodesByAnchor = new Map<string, Node>();
  yaml.visit(document, {
    Value(_key, node) {
      if (node.anchor) nodesByAnchor.set(node.anchor, node);
    },
    // A password that starts with `*` is an alias, whose name `toJS` would report.
    Alias(_key, { source, range }) {
      const reason = 'Unknown alias. Define its anchor first, or quote a value that starts with *';
      if (!nodesByAnchor.has(source)) throw createError(reason, range?.[0]);
    },
    // Objects have no tags, so a field with Compose's `!override` or `!reset` gets a key `!NAME`.
    Pair(_key, { key, value }, path) {
      const node = yaml.isAlias(value) ? nodesByAnchor.get(value.source) : value;
      const tag = yaml.isNode(node) ? node.tag : undefined;
      const map = path.at(-1);
      if (yaml.isMap(map) && (tag === '!override' || tag === '!reset')) map.set(`!${key}`, null);
      return tag === '!reset' ? yaml.visit.REMOVE : undefined;
    },
  });
  return document.toJS(options);
}
