/**
 * Runs the regular expressions of `pattern` and `patternProperties` with `RegExp`.
 *
 * A hostile pattern can make V8 backtrack or compile for years, or abort the process. So patterns
 * are compiled only in a worker process, which its parent kills at a deadline
 * (docs/decisions/worker-processes.md).
 *
 * Confluent's registry uses Java's syntax. A pattern with syntax that only Java has can be
 * registered, because Java's serializers validate records themselves. Matching it is an error.
 */
import { errorMessage } from '../../../../base/system-error';
import { isWorkerProcess } from '../../../../platform/workers/offload-worker';
import { abbreviate, SchemaError } from '../format';

const MAX_QUOTED_LENGTH = 100;
/** Only ottla's own tests run the TypeScript sources, for which there is no worker process. */
const RUNS_FROM_SOURCES = __filename.endsWith('.ts');

/**
 * Matches Java's inline flags `(?i)`, atomic groups `(?>a)` and possessive quantifiers `a++`. A
 * false match, such as `[*+]`, only delays a syntax error until the pattern is used.
 */
const JAVA_OPERATOR = /\(\?[idmsuxU>-]|[*+?}]\+/;
/** Matches escapes such as `\A` and `\p{L}`, which `RegExp` without `u` takes for plain letters. */
const MISREAD_ESCAPE = /\\(?:[aAeGhHNpPQRVXzZ]|x\{)/;
/** Matches the start of `[]a]` and `[^]]`. In Java, that `]` is a member and not the end. */
const MISREAD_CLASS = /(?<!\\)\[\^?\]/;

/** A regular expression of a schema. It compiles on first use, so any process can create one. */
export class Pattern {
  #regExp: RegExp | undefined;

  /** `path` is the location of the keyword in the schema, such as `#/properties/id/pattern`. */
  constructor(
    readonly text: string,
    private readonly path: string,
  ) {}

  /** Throws a SchemaError if the pattern is invalid, unless Java's syntax may be the reason. */
  checkSyntax(): void {
    if (JAVA_OPERATOR.test(this.text) || hasMisreadSyntax(this.text)) return;
    try {
      compile(this.text);
    } catch (error) {
      throw this.#toSchemaError(error);
    }
  }

  /** Searches anywhere in `value`. Throws a SchemaError if `RegExp` cannot run the pattern. */
  isFoundIn(value: string): boolean {
    try {
      this.#regExp ??= compile(this.text);
      // V8 generates code for the first match, so that can also fail for a huge pattern.
      return this.#regExp.test(value);
    } catch (error) {
      throw this.#toSchemaError(error);
    }
  }

  #toSchemaError(error: unknown): SchemaError {
    if (error instanceof SchemaError) return error;
    // V8's message repeats the whole pattern before the reason.
    const reason = errorMessage(error).split(': ').at(-1);
    return new SchemaError(
      `The pattern ${abbreviate(this.text, MAX_QUOTED_LENGTH)} at ${this.path} ` +
        `cannot run as a JavaScript regular expression: ${reason}.`,
    );
  }
}

/** Compiles with the flag `u`, which `\p{L}` needs, or else without it, which `[\w-.]` needs. */
function compile(pattern: string): RegExp {
  if (!isWorkerProcess() && !RUNS_FROM_SOURCES) {
    throw new SchemaError("A pattern can run only in ottla's worker process, which is missing.");
  }
  try {
    return new RegExp(pattern, 'u');
  } catch (error) {
    // Without the flag, such a pattern would compile, but match the wrong strings.
    if (hasMisreadSyntax(pattern)) throw error;
    return new RegExp(pattern);
  }
}

function hasMisreadSyntax(pattern: string): boolean {
  const withoutEscapedBackslashes = pattern.replaceAll('\\\\', '');
  return [MISREAD_ESCAPE, MISREAD_CLASS].some((syntax) => syntax.test(withoutEscapedBackslashes));
}
