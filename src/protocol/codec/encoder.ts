/** Compiles the encoder of one message version into JavaScript code that calls a Writer. */
import { invariant } from '../../base/invariant';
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
import { truncateToFit } from '../truncate';
import { CodeGenerator, capitalize, FIXED_BYTES, hasVariableSize } from './code-generator';
import { isOptional } from './invalid-field';
import { EncodedElements } from './parts';
import type { Writer } from './writer';

/** Writes one message. `writeMessage` turns the error for an invalid value into EncodingError. */
export type Encode = (writer: Writer, value: unknown) => void;

export function compileEncoder(message: AnyMessage, version: number): Encode {
  return new EncoderGenerator(message, version).compile() as Encode;
}

/** Whether the value equals the default of its field. */
function isDefault(spec: FieldSpec, value: unknown): boolean {
  const expected = defaultOf(spec);
  if (value === expected || value === undefined) return true;
  if (value === null || expected === null) return false;
  switch (spec.type.kind) {
    case 'array':
    case 'bytes':
    case 'records':
      return (value as { length: number }).length === 0;
    case 'struct':
      return isDefaultStruct(spec.type.shape, value as Readonly<Record<string, unknown>>);
    default:
      return false;
  }
}

const isDefaultStruct = (shape: Shape, value: Readonly<Record<string, unknown>>): boolean =>
  Object.entries(shape).every(([name, { spec }]) => isDefault(spec, value[name]));

class EncoderGenerator extends CodeGenerator {
  protected structFunction(shape: Shape) {
    const fields = Object.entries(shape);
    const lines = fields.map(([field, { spec }], i) => this.take(spec, field, `f${i}`));
    lines.push(...this.regular(fields.map(([, { spec }]) => spec)));
    return { parameters: 'w, v', lines };
  }

  /** The statement that reads a field of the value, or rejects a field that the version lacks. */
  private take(spec: FieldSpec, field: string, variable: string): string {
    if (!isPresent(spec, this.version)) {
      if (spec.isIgnorable) return '';
      const reject = this.constant(() =>
        invariant(false, `version ${this.version} has no field ${field}`),
      );
      const isDefault = this.isDefaultCall(spec, `v.${field}`);
      return `if (v.${field} !== undefined && !${isDefault}) ${reject}();`;
    }
    if (!isOptional(spec)) return `const ${variable} = v.${field};`;
    return `let ${variable} = v.${field};
      if (${variable} === undefined) ${variable} = ${this.constant(defaultOf(spec))};`;
  }

  /**
   * The statements that write the fields in order and then the tagged fields. Space for consecutive
   * fields of fixed size is reserved at once.
   */
  private regular(specs: readonly FieldSpec[]): string[] {
    const lines: string[] = [];
    let run: string[] = [];
    let runBytes = 0;
    const endRun = () => {
      if (runBytes > 0) lines.push(`w.ensure(${runBytes});`, ...run);
      run = [];
      runBytes = 0;
    };
    specs.forEach((spec, i) => {
      if (!isPresent(spec, this.version) || isTagged(spec, this.version)) return;
      const fixed = fixedBytes(spec.type);
      if (fixed === undefined) endRun();
      (fixed === undefined ? lines : run).push(this.write(spec, `f${i}`));
      runBytes += fixed ?? 0;
    });
    const tagged = specs.some((s) => isPresent(s, this.version) && isTagged(s, this.version));
    if (this.isFlexible && !tagged && !this.message.keepsUnknownTags) {
      run.push('w.putInt8(0);');
      runBytes += 1;
    }
    endRun();
    if (this.isFlexible && (tagged || this.message.keepsUnknownTags)) lines.push(this.tags(specs));
    if (!this.isFlexible && this.message.keepsUnknownTags) lines.push(this.noTags());
    return lines;
  }

  /** A statement that writes a field from its variable. */
  private write(spec: FieldSpec, variable: string): string {
    const { type } = spec;
    const canBeNull = isNullable(spec, this.version);
    if (type.kind === 'array') return this.array(type.element, variable, canBeNull);
    if (type.kind === 'struct') {
      const value = `${this.struct(type.shape)}(w, ${variable});`;
      if (!canBeNull) return value;
      // A null struct is marked by a byte, but in a tagged field by a varint.
      const nothing = isTagged(spec, this.version) ? 0 : -1;
      return `w.ensure(1);
        if (${variable} === null) w.putInt8(${nothing}); else { w.putInt8(1); ${value} }`;
    }
    const value = spec.isTruncated ? `${this.constant(truncateToFit)}(${variable})` : variable;
    return this.scalar(type.kind, value, canBeNull, spec.isInflexible);
  }

  private array(element: FieldType, variable: string, canBeNull: boolean): string {
    const fixed = fixedBytes(element) ?? 0;
    const count = this.isFlexible
      ? `w.putUvarint(${variable}.length + 1);`
      : `w.putInt32(${variable}.length);`;
    const value =
      element.kind === 'struct'
        ? `${this.struct(element.shape)}(w, ${variable}[i]);`
        : this.scalar(element.kind as ScalarKind, `${variable}[i]`, false, false);
    const encoded = `if (${variable} instanceof ${this.constant(EncodedElements)})
      w.writeParts(${variable}.parts); else`;
    const whole = `w.ensure(5 + ${fixed} * ${variable}.length); ${count}
      ${element.kind === 'struct' ? encoded : ''}
      for (let i = 0; i < ${variable}.length; i++) { ${value} }`;
    if (!canBeNull) return whole;
    const nothing = this.isFlexible ? 'w.uvarint(0);' : 'w.int32(-1);';
    return `if (${variable} === null) ${nothing} else { ${whole} }`;
  }

  private scalar(
    kind: ScalarKind,
    value: string,
    canBeNull: boolean,
    isInflexible: boolean,
  ): string {
    if (!hasVariableSize(kind)) return `w.put${capitalize(kind)}(${value});`;
    return `w.${this.method(kind, canBeNull, isInflexible)}(${value});`;
  }

  /** The statements that write the tagged fields whose values are not the default. */
  private tags(specs: readonly FieldSpec[]): string {
    const tagged = specs
      .map((spec, i) => ({ spec, variable: `f${i}`, has: `has${i}`, tag: spec.tag?.number ?? 0 }))
      .filter(({ spec }) => isPresent(spec, this.version) && isTagged(spec, this.version))
      .sort((a, b) => a.tag - b.tag);
    const lines = tagged.map(
      ({ spec, variable, has }) => `const ${has} = !${this.isDefaultCall(spec, variable)};`,
    );
    const counts = tagged.map(({ has }) => `(${has} ? 1 : 0)`);
    const keeps = this.message.keepsUnknownTags;
    if (keeps) lines.push('const unknown = v.unknownTags;');
    if (keeps) counts.push('(unknown === undefined ? 0 : unknown.length)');
    lines.push(`w.uvarint(${counts.join(' + ')});`);
    let next = 0;
    const others = (limit: string) =>
      keeps ? `if (unknown !== undefined) w.unknownTags(unknown, ${next}, ${limit});` : '';
    for (const { spec, variable, has, tag } of tagged) {
      lines.push(others(String(tag)));
      lines.push(
        `if (${has}) {
          const mark = w.beginTag(${tag}); w.ensure(${fixedBytes(spec.type) ?? 0});
          ${this.write(spec, variable)} w.endTag(mark); }`,
      );
      next = tag + 1;
    }
    lines.push(others('Infinity'));
    return lines.join('\n');
  }

  private noTags(): string {
    const reject = this.constant(() =>
      invariant(false, `version ${this.version} cannot keep unknown tagged fields`),
    );
    return `if (v.unknownTags !== undefined && v.unknownTags.length > 0) ${reject}();`;
  }

  private isDefaultCall(spec: FieldSpec, value: string): string {
    const expected = defaultOf(spec);
    if (expected === null) return `(${value} === null)`;
    switch (spec.type.kind) {
      case 'struct':
      case 'records': {
        // Comparing field by field is slow, and most values are the default itself.
        const compare = this.constant((found: unknown) => isDefault(spec, found));
        return `(${value} === ${this.constant(expected)} || ${compare}(${value}))`;
      }
      case 'array':
      case 'bytes':
        return `(${value} !== null && ${value}.length === 0)`;
      default:
        return `(${value} === ${this.constant(expected)})`;
    }
  }
}

const fixedBytes = (type: FieldType): number | undefined =>
  type.kind in FIXED_BYTES ? FIXED_BYTES[type.kind as keyof typeof FIXED_BYTES] : undefined;
