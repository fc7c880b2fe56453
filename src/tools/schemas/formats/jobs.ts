/**
 * Everything that a worker process does with schemas. Schemas and records are untrusted, so the
 * event loop never parses one: it uses `SchemaWorker`.
 */
import { createHash } from 'node:crypto';
import { createContext, Script } from 'node:vm';
import { NotJsonError } from '../../../base/json-tokens';
import { errorMessage, systemErrorCode } from '../../../base/system-error';
import type { ValueType } from '../../../base/value-types';
import { isWorkerProcess } from '../../../platform/workers/offload-worker';
import { TASK_TIME_LIMIT_MS } from '../../../platform/workers/worker-lost-error';
import {
  DataError,
  type Form,
  type Roles,
  type Schema,
  SchemaError,
  type SchemaIdentity,
  type SchemaSource,
  type SchemaType,
} from './format';
import { parseJson, printJson } from './json';

/** Limits the total source length of cached schemas. Parsed, they take far more memory. */
const MAX_CACHED_LENGTH = 512 * 1024;
/** The event loop must be able to take the result of one job at once. */
const MAX_RESULT_LENGTH = 1024 * 1024;
const MAX_PRINTED_LENGTH = 8 * 1024 * 1024;
const MAX_PROBLEMS = 100;
const MAX_SENTENCE_LENGTH = 2000;

/** Each format loads with its first schema. */
const PARSERS: Record<SchemaType, () => (source: SchemaSource) => Schema> = {
  AVRO: () => (require('./avro') as typeof import('./avro')).parseAvro,
  JSON: () => (require('./json-schema') as typeof import('./json-schema')).parseJsonSchema,
  PROTOBUF: () => (require('./protobuf') as typeof import('./protobuf')).parseProtobuf,
};

/** The fields of a record as JSON, or a sentence that says why it has none. */
export type Decoded =
  | { readonly json: string; readonly type: ValueType }
  | { readonly problem: string };

const call = new Script('work()');
const context = createContext();

/**
 * V8 interrupts the code wherever it is, also inside a regular expression. Throws a SchemaError
 * then, and if the stack overflows or a string gets too long. A worker process needs no
 * interruption, because its parent kills it.
 */
export function withTimeLimit<Result>(work: () => Result): Result {
  try {
    // V8's timeout counts elapsed time, so it also expires on a busy or paused machine.
    if (isWorkerProcess()) return work();
    return call.runInContext(Object.assign(context, { work }), { timeout: TASK_TIME_LIMIT_MS });
  } catch (error) {
    const isLate = systemErrorCode(error) === 'ERR_SCRIPT_EXECUTION_TIMEOUT';
    if (!isLate && (error as Error).name !== 'RangeError') throw error;
    // An interrupted schema may be left in any state.
    cache.clear();
    cachedLength = 0;
    const reason = isLate ? `it took ${TASK_TIME_LIMIT_MS / 1000} seconds` : errorMessage(error);
    throw new SchemaError(`The schema is too complex: ${reason}.`);
  }
}

/** Messages and paths quote names, which can have any length. */
const short = (text: string): string =>
  text.length > MAX_SENTENCE_LENGTH ? `${text.slice(0, MAX_SENTENCE_LENGTH)}…` : text;

function limitedText(text: string): string {
  if (text.length <= MAX_PRINTED_LENGTH) return text;
  throw new SchemaError(`The printed schema has over ${MAX_PRINTED_LENGTH} characters.`);
}

/** Keyed by the source as JSON, oldest first. */
const cache = new Map<string, Schema>();
let cachedLength = 0;

function schemaOf(source: SchemaSource): Schema {
  const key = JSON.stringify(source);
  const known = cache.get(key);
  if (known !== undefined) return known;
  // A record of `_schemas` can have any type, also `constructor`.
  if (!Object.hasOwn(PARSERS, source.type))
    throw new SchemaError(`There is no format ${source.type}.`);
  const schema = PARSERS[source.type]()(source);
  for (const oldest of cache.keys()) {
    if (cachedLength + key.length <= MAX_CACHED_LENGTH) break;
    cache.delete(oldest);
    cachedLength -= oldest.length;
  }
  cache.set(key, schema);
  cachedLength += key.length;
  return schema;
}

/** Call it, and its result, inside `withTimeLimit`. */
export function decoderOf(source: SchemaSource): (payload: Uint8Array) => Decoded {
  const problemOf = (error: unknown) => {
    if (error instanceof SchemaError || error instanceof DataError) return short(error.message);
    throw error;
  };
  try {
    const schema = schemaOf(source);
    return ({ buffer, byteOffset, byteLength }) => {
      try {
        const payload = Buffer.from(buffer, byteOffset, byteLength);
        return { json: schema.decode(payload), type: schema.typeOf(payload) };
      } catch (error) {
        return { problem: problemOf(error) };
      }
    };
  } catch (error) {
    const problem = `Its schema is not valid. ${problemOf(error)}`;
    return () => ({ problem });
  }
}

/** Call them inside `withTimeLimit`. */
export const JOBS = {
  print(source: SchemaSource, form: Form) {
    return limitedText(schemaOf(source).print(form));
  },

  /** The identity is a hash, because the registry keeps one for each version. */
  identify(source: SchemaSource, form: Form): SchemaIdentity {
    const { text, identity, validationError } = schemaOf(source).identify(form);
    return {
      text: limitedText(text),
      identity: createHash('sha256').update(identity).digest('base64'),
      validationError: validationError && short(validationError),
    };
  },

  problemsReading(reader: SchemaSource, writer: SchemaSource, roles: Roles) {
    return schemaOf(reader)
      .problemsReading(schemaOf(writer), roles)
      .slice(0, MAX_PROBLEMS)
      .map((problem) => ({ ...problem, path: short(problem.path), reason: short(problem.reason) }));
  },

  /** Decodes at least the first payload. */
  decode(source: SchemaSource, payloads: readonly Uint8Array[]) {
    const decode = decoderOf(source);
    const results: Decoded[] = [];
    let length = 0;
    for (const payload of payloads) {
      const result = decode(payload);
      results.push(result);
      length += 'json' in result ? result.json.length : 0;
      if (length > MAX_RESULT_LENGTH) break;
    }
    return results;
  },

  /** With a `problem`, the JSON is empty, or the user must correct it. */
  sample(source: SchemaSource, message: string | undefined): { json: string; problem?: string } {
    const schema = schemaOf(source);
    let json = '';
    try {
      const value = schema.sample(message);
      if (value === undefined) return { json, problem: 'The schema allows no finite value.' };
      const text = printJson(value);
      if (text.length > MAX_RESULT_LENGTH) return { json, problem: 'A sample would be too long.' };
      json = text;
      schema.encode(value, message);
      return { json };
    } catch (error) {
      if (error instanceof DataError) return { json, problem: short(error.message) };
      throw error;
    }
  },

  /** Stops at the first value that does not fit. */
  encode(source: SchemaSource, strings: readonly string[], message: string | undefined) {
    const schema = schemaOf(source);
    const payloads: Uint8Array[] = [];
    try {
      // A small Buffer is part of a pool, which would be copied with it.
      for (const text of strings) {
        payloads.push(new Uint8Array(schema.encode(parseJson(text), message)));
      }
      return { payloads };
    } catch (error) {
      if (error instanceof DataError) return { payloads, problem: error.message };
      if (!(error instanceof NotJsonError)) throw error;
      return { payloads, problem: `The value is not JSON: ${error.message}.` };
    }
  },
};
