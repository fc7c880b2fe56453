/** Checks the parts of a request. What ottla does not support is rejected here. */
import type { Steps } from '../../base/steps';
import { errorMessage } from '../../base/system-error';
import { HttpError } from '../http/types';
import { SCHEMA_TYPES, type SchemaType } from '../schemas/formats/format';
import { MAX_REFERENCES } from '../schemas/references';
import { registryError, unsupported } from './errors';
import { type Metadata, metadataOf, stringsOf } from './metadata';
import { type Content, isNumber, isReference, MAX_SUBJECT_LENGTH, type Scope } from './state';

/** JSON.parse would block the event loop with a large body that has only tiny values. */
const MAX_VALUES = 10 * MAX_REFERENCES;
/** Inherited metadata and the references of a version must fit into MAX_VALUES together. */
const MAX_METADATA_STRINGS = MAX_VALUES / 2;
/** Deeper nesting would overflow the stack in JSON.stringify. */
const MAX_LEVELS = 500;
const TOKENS_PER_STEP = 4096;
const RESERVED_SUBJECTS = ['__GLOBAL', '__EMPTY'];

/** Fields of schemas and configs, and what they are for. */
const UNSUPPORTED_FIELDS = {
  defaultMetadata: 'metadata in configs',
  overrideMetadata: 'metadata in configs',
  ruleSet: 'rules and encryption',
  defaultRuleSet: 'rules and encryption',
  overrideRuleSet: 'rules and encryption',
  aliasForDeks: 'rules and encryption',
  schemaTagsToAdd: 'tags',
  schemaTagsToRemove: 'tags',
  propagateSchemaTags: 'tags',
  alias: 'aliases',
  compatibilityGroup: 'compatibility groups',
  validateFields: 'reserved fields',
};

export type Body = Readonly<Record<string, unknown>>;

export interface SchemaRequest extends Content {
  /** -1 if there is none. */
  readonly id: number;
  /** 0 if there is none. With -1, only the latest version counts as the same schema. */
  readonly version: number;
  readonly normalize: boolean;
}

/** Whether JSON has too many values or levels for the event loop. */
export function* isTooComplex(text: string): Steps<boolean> {
  let [values, depth, isInString] = [0, 0, false];
  for (let at = 0, steps = 1; at < text.length; at++) {
    if (steps++ % TOKENS_PER_STEP === 0) yield;
    const sign = text[at];
    if (sign === '\\') at++;
    else if (sign === '"') isInString = !isInString;
    else if (isInString) continue;
    else if (sign === ']' || sign === '}') depth--;
    else if (sign === ',' || sign === '[' || sign === '{') {
      if (++values > MAX_VALUES || (sign !== ',' && ++depth > MAX_LEVELS)) return true;
    }
  }
  return false;
}

export function* bodyOf(text: string): Steps<Body> {
  if (yield* isTooComplex(text)) throw new HttpError(413, 'The body has too many values.');
  let body: unknown;
  try {
    body = JSON.parse(text.trim() || 'null');
  } catch (error) {
    throw new HttpError(400, `The body is not JSON: ${errorMessage(error)}.`);
  }
  if (body === null) throw new HttpError(422, 'The request needs a body.');
  if (typeof body !== 'object' || Array.isArray(body)) {
    throw new HttpError(400, 'The body must be a JSON object.');
  }
  rejectUnsupported(body, 'the request');
  return body as Body;
}

/** Serializers send null, `{}` or `{"domainRules":[]}` when there is nothing. */
const isEmpty = (value: unknown, depth = 0): boolean =>
  !value ||
  (typeof value === 'object' &&
    depth < 2 &&
    Object.values(value).every((child) => child !== '' && isEmpty(child, depth + 1)));

export const unsupportedIn = (fields: object) =>
  Object.entries(UNSUPPORTED_FIELDS).find(([name]) => !isEmpty((fields as Body)[name]));

export function rejectUnsupported(fields: object, where: string): void {
  const found = unsupportedIn(fields);
  if (found !== undefined) throw unsupported(`${found[1]}, but ${where} has '${found[0]}'`);
}

/** A field as a string. As in Confluent's registry, a number or a boolean will do. */
export function stringIn(body: Body, name: string): string | undefined {
  const value = body[name] ?? undefined;
  if (typeof value !== 'object') return value?.toString();
  throw new HttpError(400, `'${name}' must be a string. Put JSON into a string, with escapes.`);
}

function numberIn(body: Body, name: string, absent: number): number {
  const value = Number(stringIn(body, name) ?? absent);
  if (isNumber(value, -1)) return value;
  throw new HttpError(400, `'${name}' must be an integer from -1 to 2147483647.`);
}

function metadataIn(body: Body): Metadata | undefined {
  const fail = (problem: string) => new HttpError(400, `The metadata is not valid: ${problem}.`);
  const metadata = metadataOf(body.metadata, fail);
  if (stringsOf(metadata ?? {}).length <= MAX_METADATA_STRINGS) return metadata;
  throw fail(`it may have at most ${MAX_METADATA_STRINGS} names and values`);
}

export function schemaRequestOf(body: Body, normalize: boolean): SchemaRequest {
  const schemaType = (stringIn(body, 'schemaType') ?? 'AVRO') as SchemaType;
  if (!SCHEMA_TYPES.includes(schemaType)) {
    throw registryError('invalidSchema', `Invalid schema type. Use ${SCHEMA_TYPES.join(', ')}.`);
  }
  const listed = body.references ?? [];
  if (!Array.isArray(listed)) throw new HttpError(400, "'references' must be an array.");
  const references = listed.map((fields) => {
    const { name, subject, version } = fields ?? {};
    const reference = { name, subject, version: typeof version === 'string' ? +version : version };
    if (isReference(reference)) return { ...reference, subject: withoutContext(subject) };
    throw registryError('invalidSchema', 'Each reference needs a name, a subject and a version.');
  });
  const schema = stringIn(body, 'schema') ?? '';
  const [id, version] = [numberIn(body, 'id', -1), numberIn(body, 'version', 0)];
  return { schemaType, references, metadata: metadataIn(body), schema, id, version, normalize };
}

/** `:.:` is the default context and `:*:` stands for all, which is the same here. */
export function withoutContext(name: string): string {
  const plain = name.replace(/^:(\.:|\*:|\.$)/, '');
  if (!plain.startsWith(':.')) return plain;
  const problem = `ottla's schema registry does not support contexts, as in '${name}'`;
  throw registryError('invalidSubject', `${problem}. Use a subject that does not start with ':.'.`);
}

/** Validates the subject of a write request. Null is the global scope. */
export function validScope<Name extends Scope>(scope: Name): Name {
  if (scope === null) return scope;
  const fits = scope.length > 0 && scope.length <= MAX_SUBJECT_LENGTH;
  if (fits && !/\p{Cc}/u.test(scope) && !RESERVED_SUBJECTS.includes(scope)) return scope;
  const rule = `It needs 1 to ${MAX_SUBJECT_LENGTH} characters without control characters`;
  const reserved = `${RESERVED_SUBJECTS.join(' and ')} are reserved`;
  throw registryError('invalidSubject', `The subject is not valid. ${rule}, and ${reserved}.`);
}

/** -1 for the latest. */
export function versionOf(text: string): number {
  const number = /^\s*[+-]?\d+\s*$/.test(text) ? Number(text) : 0;
  if (number === -1 || text.trim().toLowerCase() === 'latest') return -1;
  if (isNumber(number)) return number;
  const rule = 'Use a number from 1 to 2147483647, or "latest"';
  throw registryError('invalidVersion', `'${text}' is not a valid version. ${rule}.`);
}
