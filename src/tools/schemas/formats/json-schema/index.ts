/** JSON Schema, drafts 4 to 2020-12. A record is plain JSON. */
import { isUtf8 } from 'node:buffer';
import { compactJson, NotJsonError } from '../../../../base/json-tokens';
import { ANY_TYPE, type ValueType } from '../../../../base/value-types';
import {
  DataError,
  type Form,
  type Roles,
  type Schema,
  SchemaError,
  type SchemaIdentity,
  type SchemaSource,
} from '../format';
import { type Json, printJson } from '../json';
import { SampleLimits } from '../sample';
import { mapNumbers, printSchemaJson } from '../schema-json';
import { incompatibilities } from './compatibility';
import { Documents } from './documents';
import { asStored, load, type Node } from './nodes';
import { createSample } from './sample';
import { validate } from './validate';
import { valueTypeOf } from './value-type';

class JsonSchema implements Schema {
  private loaded: ReturnType<typeof load> | undefined;
  private valueType: ValueType | undefined;

  constructor(private readonly documents: Documents) {}

  /** Not needed to decode, because other registries have schemas that refer to any URL. */
  private root(): Node {
    this.loaded ??= load(this.documents);
    return this.loaded.root;
  }

  print(form: Form): string {
    return printSchemaJson(mapNumbers(this.root().json, asStored, form === 'normalized'));
  }

  identify(form: Form): SchemaIdentity {
    // Printing loads the schema, which finds most of the errors.
    const text = this.print(form);
    const { confluentError } = this.documents;
    if (confluentError !== undefined) throw new SchemaError(confluentError);
    for (const pattern of this.loaded?.patterns ?? []) pattern.checkSyntax();
    return { text, identity: text };
  }

  problemsReading(writer: this, roles: Roles) {
    return incompatibilities(this.root(), writer.root(), roles);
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

  typeOf(): ValueType {
    try {
      this.valueType ??= valueTypeOf(this.root());
    } catch (error) {
      if (!(error instanceof SchemaError)) throw error;
      this.valueType = ANY_TYPE;
    }
    return this.valueType;
  }

  encode(value: Json): Buffer {
    validate(this.root(), value);
    return Buffer.from(printJson(value));
  }

  sample(): Json | undefined {
    return createSample(this.root(), new SampleLimits());
  }
}

/** Only checks that the strings are JSON. All methods but `decode` and `typeOf` check the rest. */
export const parseJsonSchema = (source: SchemaSource): Schema =>
  new JsonSchema(new Documents(source));
