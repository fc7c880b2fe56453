/** Compiles the decoder of one message version into JavaScript code that calls a Reader. */
import type { AnyMessage } from '../api';
import {
  defaultOf,
  type FieldSpec,
  type FieldType,
  isNullable,
  isPresent,
  isTagged,
  type ScalarKind,
  type Shape,
} from '../schema';
import { CodeGenerator, FIXED_BYTES, hasVariableSize } from './code-generator';
import type { Reader } from './reader';

/** Reads one message. Throws MalformedFrameError if it is invalid. */
export type Decode = (reader: Reader) => unknown;

export function compileDecoder(message: AnyMessage, version: number): Decode {
  return new DecoderGenerator(message, version).compile() as Decode;
}

/** The smallest encoded size of a value. It limits how many elements an array can have. */
function minEncodedBytes(type: FieldType, version: number, isFlexible: boolean): number {
  switch (type.kind) {
    case 'struct':
      return minStructBytes(type.shape, version, isFlexible);
    case 'string':
      return isFlexible ? 1 : 2;
    case 'bytes':
    case 'records':
    case 'array':
      return isFlexible ? 1 : 4;
    default:
      return FIXED_BYTES[type.kind];
  }
}

function minStructBytes(shape: Shape, version: number, isFlexible: boolean): number {
  let total = isFlexible ? 1 : 0;
  for (const { spec } of Object.values(shape)) {
    if (!isPresent(spec, version) || isTagged(spec, version)) continue;
    const canBeNull = spec.type.kind === 'struct' && isNullable(spec, version);
    total += canBeNull ? 1 : minEncodedBytes(spec.type, version, isFlexible && !spec.isInflexible);
  }
  return total;
}

class DecoderGenerator extends CodeGenerator {
  protected structFunction(shape: Shape) {
    const fields = Object.entries(shape);
    const lines = fields.map(([, { spec }], i) => this.field(spec, `f${i}`));
    if (this.isFlexible) lines.push(this.tags(fields.map(([, { spec }]) => spec)));
    const value = `{ ${fields.map(([field], i) => `${field}: f${i}`).join(', ')} }`;
    lines.push(
      this.isFlexible && this.message.keepsUnknownTags
        ? `const value = ${value};
          if (unknown !== undefined) value.unknownTags = unknown;
          return value;`
        : `return ${value};`,
    );
    return { parameters: 'r', lines };
  }

  private field(spec: FieldSpec, variable: string): string {
    if (isPresent(spec, this.version) && !isTagged(spec, this.version)) {
      return `let ${this.read(spec, variable)}`;
    }
    return `let ${variable} = ${this.constant(defaultOf(spec))};`;
  }

  /** A statement that reads a field into its variable. */
  private read(spec: FieldSpec, variable: string): string {
    const { type } = spec;
    const canBeNull = isNullable(spec, this.version);
    if (type.kind === 'array') return this.array(type.element, variable, canBeNull, spec.maxLength);
    if (type.kind === 'struct') {
      const value = `${this.struct(type.shape)}(r)`;
      if (!canBeNull) return `${variable} = ${value};`;
      // A null struct is marked by a byte, but in a tagged field by a varint.
      const mark = isTagged(spec, this.version) ? 'r.uvarint() === 0' : 'r.int8() < 0';
      return `${variable} = ${mark} ? null : ${value};`;
    }
    const value = `r.${this.scalar(type.kind, canBeNull, spec.isInflexible)}()`;
    return `${variable} = ${spec.isText ? `r.text(${value})` : this.charged(type, value)};`;
  }

  /** In a request, a string is charged as a name. */
  private charged({ kind }: FieldType, value: string): string {
    return kind === 'string' && this.message.isRequest ? `r.name(${value})` : value;
  }

  private array(
    element: FieldType,
    variable: string,
    canBeNull: boolean,
    maxLength: number | undefined,
  ): string {
    const count = this.method('count', canBeNull);
    const bytes = minEncodedBytes(element, this.version, this.isFlexible);
    const value =
      element.kind === 'struct'
        ? `${this.struct(element.shape)}(r)`
        : this.charged(element, `r.${this.scalar(element.kind as ScalarKind, false)}()`);
    const whole = `${variable} = new Array(n); const names = r.outerNames;
      for (let i = 0; i < n; i++) { ${variable}[i] = ${value}; r.outerNames = names; }`;
    const rest = canBeNull ? `if (n === -1) ${variable} = null; else { ${whole} }` : whole;
    const check = maxLength === undefined ? '' : `r.checkLength(n, ${maxLength});`;
    return `${variable}; { const n = r.${count}(${bytes}); ${check} ${rest} }`;
  }

  /** The method of Reader that reads a scalar type. */
  private scalar(kind: ScalarKind, canBeNull: boolean, isInflexible = false): string {
    return hasVariableSize(kind) ? this.method(kind, canBeNull, isInflexible) : kind;
  }

  /** The statements that read the tagged fields at the end of a struct. */
  private tags(specs: readonly FieldSpec[]): string {
    const cases = specs.flatMap((spec, i) =>
      isPresent(spec, this.version) && isTagged(spec, this.version)
        ? [
            `case ${spec.tag?.number}: { const end = r.enter(n); ${this.read(spec, `f${i}`)}
            r.leave(end); break; }`,
          ]
        : [],
    );
    const other = this.message.keepsUnknownTags
      ? '(unknown ??= []).push(r.unknownTag(tag, n));'
      : 'r.skip(n);';
    return `let unknown;
      for (let left = r.tagCount(); left > 0; left--) {
        const tag = r.uvarint(), n = r.uvarint();
        switch (tag) { ${cases.join('\n')} default: ${other} }
      }`;
  }
}
