/** The format Avro. */
import { tableOf, type ValueType } from '../../../base/value-types';
import { type Form, type Roles, type Schema, SchemaError, type SchemaSource } from '../format';
import type { Json } from '../json';
import { problemsReading } from './compatibility';
import { decode, formOf } from './decode';
import { encode } from './encode';
import { Parser } from './parse';
import { print } from './print';
import { isNamed, type Type } from './types';

/**
 * Like Confluent's registry, it refuses bad names and defaults only in a new schema. So `print`
 * throws for them, and records of a schema that an older registry has accepted stay readable.
 */
export const parseAvro = (source: SchemaSource): Schema => new AvroSchema(source);

class AvroSchema implements Schema {
  readonly #source: SchemaSource;
  readonly #type: Type;
  readonly #referenced: readonly string[];
  readonly #flaw: string | undefined;
  #valueType: ValueType | undefined;

  constructor(source: SchemaSource) {
    const parser = new Parser();
    const referenced = source.references.map(({ text }) => parser.parse(text));
    this.#source = source;
    this.#referenced = referenced.filter(isNamed).map(({ name }) => name);
    this.#type = parser.parse(source.text);
    this.#flaw = parser.flaw;
  }

  print(form: Form): string {
    if (form === 'resolved') return print(this.#type, [], 'stored');
    if (this.#flaw !== undefined) throw new SchemaError(this.#flaw);
    const text = print(this.#type, this.#referenced, form === 'normalized' ? form : 'stored');
    // This also keeps a text out of the registry that nobody could parse again.
    const again = new AvroSchema({ ...this.#source, text });
    if (again.#flaw !== undefined) throw new SchemaError(again.#flaw);
    return form === 'normalized' ? print(again.#type, this.#referenced, 'stored') : text;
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
}
