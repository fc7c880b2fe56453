/** The Avro format. */
import { tableOf, type ValueType } from '../../../../base/value-types';
import {
  type Form,
  type Roles,
  type Schema,
  SchemaError,
  type SchemaIdentity,
  type SchemaSource,
} from '../format';
import type { Json } from '../json';
import { SampleLimits } from '../sample';
import { problemsReading } from './compatibility';
import { decode, formOf } from './decode';
import { encode } from './encode';
import { identityOf } from './identity';
import { Parser } from './parse';
import { print } from './print';
import { createSample } from './sample';
import { isNamed, type Type } from './types';

/**
 * Like Confluent's registry, it rejects bad names and defaults only in a new schema. So `print`
 * throws for them, and records of a schema that an older registry has accepted stay readable.
 */
export const parseAvro = (source: SchemaSource): Schema => new AvroSchema(source);

class AvroSchema implements Schema {
  readonly #source: SchemaSource;
  readonly #type: Type;
  readonly #referenced: readonly string[];
  readonly #validationError: string | undefined;
  readonly #confluentError: string | undefined;
  #valueType: ValueType | undefined;

  constructor(source: SchemaSource) {
    const parser = new Parser();
    const referenced = source.references.map(({ text }) => parser.parse(text));
    this.#source = source;
    this.#referenced = referenced.filter(isNamed).map(({ name }) => name);
    this.#type = parser.parse(source.text);
    this.#validationError = parser.validationError;
    this.#confluentError = parser.confluentError;
  }

  print(form: Form): string {
    if (form === 'resolved') return print(this.#type, [], 'stored');
    const { text, validationError } = this.identify(form);
    if (validationError !== undefined) throw new SchemaError(validationError);
    return text;
  }

  identify(form: Form): SchemaIdentity {
    if (this.#confluentError !== undefined) throw new SchemaError(this.#confluentError);
    const text = print(this.#type, this.#referenced, form === 'normalized' ? form : 'stored');
    // This also keeps schemas that could not be parsed again out of the registry.
    const again = new AvroSchema({ ...this.#source, text });
    const validationError = this.#validationError ?? again.#validationError;
    if (form !== 'normalized') return { text, identity: identityOf(this.#type), validationError };
    const normalized = print(again.#type, this.#referenced, 'stored');
    return { text: normalized, identity: identityOf(again.#type), validationError };
  }

  problemsReading(writer: this, roles: Roles) {
    return problemsReading(this.#type, writer.#type, roles);
  }

  decode(payload: Buffer): string {
    return decode(this.#type, payload);
  }

  typeOf(): ValueType {
    this.#valueType ??= { table: tableOf([this.#type], formOf), row: 0 };
    return this.#valueType;
  }

  encode(value: Json): Buffer {
    return encode(this.#type, value);
  }

  sample(): Json | undefined {
    return createSample(this.#type, new SampleLimits());
  }
}
