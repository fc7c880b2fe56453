/** Implements `Schema` for JSON Schema, drafts 4 to 2020-12. A record's payload is plain JSON. */
import { isUtf8 } from 'node:buffer';
import { compactJson, NotJsonError } from '../../../../base/json-tokens';
import { ANY_TYPE, type ValueType } from '../../../../base/value-types';
import {
  DataError,
  type Form,
  type Incompatibility,
  type Roles,
  type Schema,
  SchemaError,
  type SchemaIdentity,
  type SchemaSource,
} from '../format';
import { type Json, printJson } from '../json';
import { SampleLimits } from '../sample';
import { mapNumbers, printSchemaJson } from '../schema-json';
import { compareSchemas } from './compatibility';
import { Documents } from './documents';
import { toStoredNumber } from './equality';
import { type LoadedSchema, loadSchema } from './load';
import { createSample } from './sample';
import { validate } from './validate';
import { toValueType } from './value-type';

/**
 * Parses a schema and its references, and throws a SchemaError if one is not JSON. The keywords are
 * checked only when a method needs them. So records can be decoded even if their schema refers to
 * an arbitrary URL, which other registries allow.
 */
export function parseJsonSchema(source: SchemaSource): Schema {
  return new JsonSchema(new Documents(source));
}

class JsonSchema implements Schema {
  #loadedSchema: LoadedSchema | undefined;
  #valueType: ValueType | undefined;

  constructor(private readonly documents: Documents) {}

  print(form: Form): string {
    const { json } = this.#load().root;
    return printSchemaJson(mapNumbers(json, toStoredNumber, { sortKeys: form === 'normalized' }));
  }

  identify(form: Form): SchemaIdentity {
    // Loading must come first, because it finds most of the errors that Confluent would report.
    const { patterns } = this.#load();
    const { confluentError } = this.documents;
    if (confluentError !== undefined) throw new SchemaError(confluentError);
    for (const pattern of patterns) pattern.checkSyntax();

    const text = this.print(form);
    return { text, identity: text };
  }

  findIncompatibilities(writer: this, roles: Roles): Incompatibility[] {
    return compareSchemas(this.#load().root, writer.#load().root, roles);
  }

  decode(payload: Buffer): string {
    if (!isUtf8(payload)) throw new DataError('The record is not JSON: it is not UTF-8.');
    try {
      return compactJson(payload.toString());
    } catch (error) {
      if (!(error instanceof NotJsonError)) throw error;
      throw new DataError(`The record is not JSON: ${error.message}.`);
    }
  }

  getValueType(): ValueType {
    try {
      this.#valueType ??= toValueType(this.#load().root);
    } catch (error) {
      if (!(error instanceof SchemaError)) throw error;
      // The records of an invalid schema are still readable, only without types.
      this.#valueType = ANY_TYPE;
    }
    return this.#valueType;
  }

  encode(value: Json): Buffer {
    validate(this.#load().root, value);
    return Buffer.from(printJson(value));
  }

  sample(): Json | undefined {
    return createSample(this.#load().root, new SampleLimits());
  }

  #load(): LoadedSchema {
    this.#loadedSchema ??= loadSchema(this.documents);
    return this.#loadedSchema;
  }
}
