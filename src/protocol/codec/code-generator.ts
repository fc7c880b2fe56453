/**
 * Generates the JavaScript code that encodes or decodes one version of a message. The code depends
 * only on ottla's own message definitions, never on input.
 */
import type { AnyMessage } from '../api';
import type { ScalarKind, Shape } from '../schema';

/** The encoded size of each type of fixed size. */
export const FIXED_BYTES = {
  bool: 1,
  int8: 1,
  int16: 2,
  uint16: 2,
  int32: 4,
  int64: 8,
  bigint64: 8,
  float64: 8,
  uuid: 16,
} as const satisfies Partial<Record<ScalarKind, number>>;

export abstract class CodeGenerator {
  protected readonly isFlexible: boolean;
  readonly #functions: string[] = [];
  readonly #names = new Map<Shape, string>();
  /** Values that the generated code refers to as k[0], k[1], …. */
  readonly #constants: unknown[] = [];

  constructor(
    protected readonly message: AnyMessage,
    protected readonly version: number,
  ) {
    this.isFlexible = version >= message.flexibleSince;
  }

  /** Returns the function for the whole message. */
  compile(): unknown {
    const root = this.struct(this.message.shape);
    const code = `'use strict';\n${this.#functions.join('\n')}\nreturn ${root};`;
    return new Function('k', code)(this.#constants);
  }

  /** The parameters and the statements of the function for a struct. */
  protected abstract structFunction(shape: Shape): {
    readonly parameters: string;
    readonly lines: readonly string[];
  };

  /** Generates the function for a struct on first use, and returns its name. */
  protected struct(shape: Shape): string {
    const known = this.#names.get(shape);
    if (known !== undefined) return known;
    const name = `struct${this.#names.size}`;
    this.#names.set(shape, name);
    const { parameters, lines } = this.structFunction(shape);
    this.#functions.push(`function ${name}(${parameters}) {\n${lines.join('\n')}\n}`);
    return name;
  }

  protected constant(value: unknown): string {
    this.#constants.push(value);
    return `k[${this.#constants.length - 1}]`;
  }

  /** The Reader or Writer method for a type of variable size, such as `compactNullableString`. */
  protected method(name: string, canBeNull: boolean, isInflexible = false): string {
    const isCompact = this.isFlexible && !isInflexible;
    const words = [...(isCompact ? ['compact'] : []), ...(canBeNull ? ['nullable'] : []), name];
    return words.map((word, i) => (i === 0 ? word : capitalize(word))).join('');
  }
}

export const hasVariableSize = (kind: ScalarKind): boolean => !(kind in FIXED_BYTES);

export const capitalize = (word: string): string => `${word[0]?.toUpperCase()}${word.slice(1)}`;
