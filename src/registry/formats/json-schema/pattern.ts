/** The regular expressions of a schema. Confluent's registry takes the syntax of Java. */
import { SchemaError } from '../format';

/** Quoted text, an escape, flags, an atomic group, or a possessive quantifier. */
const JAVA_ONLY = /\\Q[\s\S]*?(?:\\E|$)|(\\[\s\S])|(\()\?(?:[a-zA-Z-]+(?::|(?=\)))|>)|([*+?}])\+/g;

function unlessInvalid<T>(compile: () => T): T | undefined {
  try {
    return compile();
  } catch {
    return undefined;
  }
}

function compileLinear(text: string) {
  const { RE2JS }: typeof import('re2js') = require('re2js');
  return unlessInvalid(() => RE2JS.compile(RE2JS.translateRegExp(text), RE2JS.LOOKBEHINDS));
}

export const isPattern = (text: string): boolean =>
  (unlessInvalid(() => new RegExp(text.replace(JAVA_ONLY, '$1$2$3'))) ?? compileLinear(text)) !==
  undefined;

export class Pattern {
  private compiled: { test(text: string): boolean } | undefined;

  constructor(readonly text: string) {}

  /** re2js has no lookaheads and backreferences. For those, only the limit of `work.ts` helps. */
  isFoundIn(value: string): boolean {
    this.compiled ??=
      compileLinear(this.text) ??
      unlessInvalid(() => new RegExp(this.text, 'u')) ??
      unlessInvalid(() => new RegExp(this.text));
    if (this.compiled !== undefined) return this.compiled.test(value);
    throw new SchemaError(`Only Java can run the pattern ${this.text}.`);
  }
}
