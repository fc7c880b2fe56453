/**
 * Parses the bodies, subjects and version numbers of requests, as leniently as Confluent's registry
 * does. Invalid input causes an HttpError.
 */

import { MAX_INT32 } from '../../base/limits';
import type { Steps } from '../../base/steps';
import { errorMessage } from '../../base/system-error';
import { HttpError } from '../http/types';
import { SCHEMA_TYPES, type SchemaType } from '../schemas/formats/format';
import type { Reference } from '../schemas/references';
import { RegistryError } from './errors';
import { isJsonObject, isTooComplex, type JsonFields, MAX_JSON_VALUES } from './json';
import { listMetadataStrings, type Metadata, parseMetadata } from './metadata';
import {
  CONTEXT_PREFIX,
  type Content,
  isInt32AtLeast,
  isReference,
  LATEST_VERSION,
  MAX_SUBJECT_LENGTH,
} from './model';
import { rejectUnsupportedFields } from './unsupported';

/** Inherited metadata and the references of a version must fit into one record together. */
const MAX_METADATA_STRINGS = MAX_JSON_VALUES / 2;
const RESERVED_SUBJECTS = ['__GLOBAL', '__EMPTY'];
const CONTROL_CHARACTER = /\p{Cc}/u;
const DECIMAL_INTEGER = /^[+-]?\d+$/;
/** `:.:` or a lone `:.` is the default context. `:*:` stands for all, which is the same here. */
const DEFAULT_CONTEXT_PREFIX = /^:(\.:|\*:|\.$)/;

/** Clients may send this id instead of leaving the field out. */
const NO_ID = -1;
/** Clients may send this version instead of leaving the field out. */
const NO_VERSION = 0;

/** The body of a request that registers, looks up or checks a schema. */
export interface SchemaRequest extends Content {
  /** The id that an import wants for the schema. */
  readonly id: number | undefined;
  /** The number to register under. With LATEST_VERSION, older versions never count as a match. */
  readonly version: number | undefined;
  readonly normalize: boolean;
}

/** Parses a body, which must be a JSON object without unsupported fields. */
export function* parseBody(text: string): Steps<JsonFields> {
  if (yield* isTooComplex(text)) throw new HttpError(413, 'The body has too many values.');

  let body: unknown;
  try {
    // An empty body gets the same response as `null`.
    body = JSON.parse(text.trim() || 'null');
  } catch (error) {
    throw new HttpError(400, `The body is not JSON: ${errorMessage(error)}.`);
  }
  if (body === null) throw new HttpError(422, 'The request needs a body.');
  if (!isJsonObject(body)) throw new HttpError(400, 'The body must be a JSON object.');
  rejectUnsupportedFields(body, 'the request');
  return body;
}

/** Validates the fields around a schema. It does not parse the schema itself. */
export function parseSchemaFields(body: JsonFields): Omit<SchemaRequest, 'normalize'> {
  return {
    schemaType: readSchemaType(body),
    references: readReferences(body),
    schema: readString(body, 'schema') ?? '',
    id: readInteger(body, 'id', NO_ID),
    version: readInteger(body, 'version', NO_VERSION),
    metadata: readMetadata(body),
  };
}

/** Whether a request has a schema that is not blank. */
export function hasSchemaText({ schema }: SchemaRequest): boolean {
  return schema.trim() !== '';
}

/** Reads an optional field as a string. A number or a boolean is converted. */
export function readString(body: JsonFields, name: string): string | undefined {
  const value = body[name];
  if (value === undefined || value === null) return undefined;
  if (typeof value !== 'object') return String(value);
  throw new HttpError(400, `'${name}' must be a string. Put JSON into a string, with escapes.`);
}

/** Reads an id or a version number. Both can be -1, which is NO_ID or LATEST_VERSION. */
function readInteger(body: JsonFields, name: string, absentValue: number): number | undefined {
  const text = readString(body, name);
  if (text === undefined || text.trim() === '') return undefined;
  const value = parseDecimalInteger(text);
  if (value === absentValue) return undefined;
  if (isInt32AtLeast(value, -1)) return value;
  throw new HttpError(400, `'${name}' must be an integer from -1 to ${MAX_INT32}.`);
}

function readSchemaType(body: JsonFields): SchemaType {
  const name = readString(body, 'schemaType') ?? 'AVRO';
  const schemaType = SCHEMA_TYPES.find((type) => type === name);
  if (schemaType !== undefined) return schemaType;
  throw new RegistryError('invalidSchema', `Invalid schema type. Use ${SCHEMA_TYPES.join(', ')}.`);
}

function readReferences(body: JsonFields): Reference[] {
  const references = body.references ?? [];
  if (!Array.isArray(references)) throw new HttpError(400, "'references' must be an array.");
  return references.map(parseReference);
}

function parseReference(json: unknown): Reference {
  const fields = isJsonObject(json) ? json : {};
  const version =
    typeof fields.version === 'string' ? parseDecimalInteger(fields.version) : fields.version;
  const reference: unknown = { name: fields.name, subject: fields.subject, version };
  if (isReference(reference)) return { ...reference, subject: stripContext(reference.subject) };
  throw new RegistryError('invalidSchema', 'Each reference needs a name, a subject and a version.');
}

function readMetadata(body: JsonFields): Metadata | undefined {
  const createError = (problem: string) =>
    new HttpError(400, `The metadata is not valid: ${problem}.`);
  const metadata = parseMetadata(body.metadata, createError);
  if (metadata !== undefined && listMetadataStrings(metadata).length > MAX_METADATA_STRINGS) {
    throw createError(`it may have at most ${MAX_METADATA_STRINGS} names and values`);
  }
  return metadata;
}

/** Removes the prefix of the default context from a subject, and rejects any other context. */
export function stripContext(qualifiedSubject: string): string {
  const subject = qualifiedSubject.replace(DEFAULT_CONTEXT_PREFIX, '');
  if (!subject.startsWith(CONTEXT_PREFIX)) return subject;
  throw new RegistryError(
    'invalidSubject',
    `ottla's schema registry does not support contexts, as in '${qualifiedSubject}'. ` +
      `Use a subject that does not start with '${CONTEXT_PREFIX}'.`,
  );
}

/** Checks the name of a subject that a request is about to write. */
export function checkSubjectName(subject: string): void {
  const isValid =
    subject.length > 0 &&
    subject.length <= MAX_SUBJECT_LENGTH &&
    !CONTROL_CHARACTER.test(subject) &&
    !RESERVED_SUBJECTS.includes(subject);
  if (isValid) return;
  throw new RegistryError(
    'invalidSubject',
    `The subject is not valid. It needs 1 to ${MAX_SUBJECT_LENGTH} characters without control ` +
      `characters, and ${RESERVED_SUBJECTS.join(' and ')} are reserved.`,
  );
}

/** Parses the version in a path. Both "latest" and "-1" become LATEST_VERSION. */
export function parseVersionNumber(text: string): number {
  const word = text.trim().toLowerCase();
  if (word === 'latest') return LATEST_VERSION;

  const version = parseDecimalInteger(word);
  if (version === LATEST_VERSION || isInt32AtLeast(version, 1)) return version;
  throw new RegistryError(
    'invalidVersion',
    `'${text}' is not a valid version. Use a number from 1 to ${MAX_INT32}, or "latest".`,
  );
}

/** `Number` alone would also accept a blank string, `0x10` and `1e3`. */
function parseDecimalInteger(text: string): number | undefined {
  return DECIMAL_INTEGER.test(text.trim()) ? Number(text) : undefined;
}
