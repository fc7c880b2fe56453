/** The entry point of the Avro format. It implements the `Schema` interface of all formats. */
import type { ValueType } from '../../../../base/value-types';
import {
  type Form,
  type Incompatibility,
  type Roles,
  type Schema,
  SchemaError,
  type SchemaIdentity,
  type SchemaSource,
} from '../format';
import type { Json } from '../json';
import { SampleLimits } from '../sample';
import { findIncompatibilities } from './compatibility';
import { decode } from './decode';
import { encode } from './encode';
import { computeIdentity } from './identity';
import { Parser } from './parse';
import { printSchema } from './print';
import { createSample } from './sample';
import { isNamed, type Type } from './types';
import { toValueType } from './value-type';

/**
 * Parses a schema with its references, and throws a SchemaError if that is impossible.
 *
 * Invalid names and defaults do not throw here, because older registries accepted them and their
 * records must stay readable. `identify` reports them.
 */
export function parseAvro(source: SchemaSource): Schema {
  return new AvroSchema(source);
}

class AvroSchema implements Schema {
  readonly #source: SchemaSource;
  readonly #root: Type;
  /** The top-level types of the references, which the printed schema uses without defining them. */
  readonly #referencedNames: readonly string[];
  /** An invalid name or default, which rules out registering. `identify` returns it. */
  readonly #registrationError: string | undefined;
  /** A name for which Confluent's registry rejects even a lookup. `identify` throws it. */
  readonly #lookupError: string | undefined;
  #valueType: ValueType | undefined;

  constructor(source: SchemaSource) {
    const parser = new Parser();
    const referencedTypes = source.references.map(({ text }) => parser.parse(text));
    this.#source = source;
    this.#referencedNames = referencedTypes.filter(isNamed).map(({ name }) => name);
    this.#root = parser.parse(source.text);
    this.#registrationError = parser.registrationError;
    this.#lookupError = parser.lookupError;
  }

  /** Throws a SchemaError for an invalid name or default, except in the form `resolved`. */
  print(form: Form): string {
    // This form is never stored, so it needs no checks. It defines the referenced types itself.
    if (form === 'resolved') return printSchema(this.#root, 'stored');
    const { text, validationError } = this.identify(form);
    if (validationError !== undefined) throw new SchemaError(validationError);
    return text;
  }

  identify(form: Form): SchemaIdentity {
    if (this.#lookupError !== undefined) throw new SchemaError(this.#lookupError);
    const style = form === 'normalized' ? 'normalized' : 'stored';
    const text = printSchema(this.#root, style, this.#referencedNames);

    // Parsing the printed text keeps schemas out of the registry that it could not read back.
    const reparsed = new AvroSchema({ ...this.#source, text });
    const validationError = this.#registrationError ?? reparsed.#registrationError;
    if (style === 'stored') return { text, identity: computeIdentity(this.#root), validationError };

    // The registry stores the result of normalization like any other schema.
    return {
      text: printSchema(reparsed.#root, 'stored', this.#referencedNames),
      identity: computeIdentity(reparsed.#root),
      validationError,
    };
  }

  findIncompatibilities(writer: this, roles: Roles): Incompatibility[] {
    return findIncompatibilities(this.#root, writer.#root, roles);
  }

  decode(payload: Buffer): string {
    return decode(this.#root, payload);
  }

  getValueType(): ValueType {
    this.#valueType ??= toValueType(this.#root);
    return this.#valueType;
  }

  encode(value: Json): Buffer {
    return encode(this.#root, value);
  }

  sample(): Json | undefined {
    return createSample(this.#root, new SampleLimits());
  }
}
