/**
 * Everything that a worker process does with schemas. Schemas and records are untrusted, so the
 * event loop never parses one, but asks for these jobs through `SchemaWorker`. The jobs limit the
 * texts in their results, because the event loop has to receive a result in one piece.
 */
import { createHash } from 'node:crypto';
import { types } from 'node:util';
import { createContext, Script } from 'node:vm';
import { NotJsonError } from '../../../base/json-tokens';
import { errorMessage, systemErrorCode } from '../../../base/system-error';
import type { ValueType } from '../../../base/value-types';
import { isWorkerProcess } from '../../../platform/workers/offload-worker';
import { TASK_TIME_LIMIT_MS } from '../../../platform/workers/worker-lost-error';
import {
  abbreviate,
  DataError,
  type Form,
  type Incompatibility,
  MAX_INCOMPATIBILITIES,
  type Roles,
  type Schema,
  SchemaError,
  type SchemaIdentity,
  type SchemaSource,
} from './format';
import { parseJson, printJson } from './json';
import { SchemaCache } from './schema-cache';

/** Limits the characters of a sample. A decoded batch ends with the record that exceeds it. */
const MAX_JSON_LENGTH = 1024 * 1024;
const MAX_SCHEMA_TEXT_LENGTH = 8 * 1024 * 1024;
const MAX_MESSAGE_LENGTH = 2000;

/** The fields of a record as JSON, or a sentence that says why it could not be decoded. */
export type Decoded =
  | { readonly json: string; readonly type: ValueType }
  | { readonly problem: string };

/** A value for a user to edit. */
export interface Sample {
  /** The value, or an empty string if there is none. */
  readonly json: string;
  /** Why there is no value, or what the user must correct in it. */
  readonly problem?: string;
}

interface EncodedBatch {
  readonly payloads: Uint8Array[];
  /** Why the value after the last payload does not fit. */
  readonly problem?: string;
}

const schemaCache = new SchemaCache();
/** Node.js has a timeout only for scripts, so `runInterruptibly` calls its work through one. */
const workScript = new Script('work()');
const workContext = createContext();

/** The jobs by name. Call them inside `withTimeLimit`. */
export const JOBS = {
  print(source: SchemaSource, form: Form): string {
    return checkPrintedLength(schemaCache.getOrParse(source).print(form));
  },

  /** Returns the identity as a hash, because the registry keeps one for each version. */
  identify(source: SchemaSource, form: Form): SchemaIdentity {
    const { text, identity, validationError } = schemaCache.getOrParse(source).identify(form);
    return {
      text: checkPrintedLength(text),
      identity: createHash('sha256').update(identity).digest('base64'),
      validationError: validationError && limitMessage(validationError),
    };
  },

  /** Lists up to MAX_INCOMPATIBILITIES reasons why `reader` cannot read the data of `writer`. */
  findIncompatibilities(
    reader: SchemaSource,
    writer: SchemaSource,
    roles: Roles,
  ): Incompatibility[] {
    const readerSchema = schemaCache.getOrParse(reader);
    const writerSchema = schemaCache.getOrParse(writer);
    const incompatibilities = readerSchema.findIncompatibilities(writerSchema, roles);
    return incompatibilities.slice(0, MAX_INCOMPATIBILITIES).map(({ errorType, path, reason }) => ({
      errorType,
      path: limitMessage(path),
      reason: limitMessage(reason),
    }));
  },

  /** Decodes payloads until the result is full, and at least the first one. */
  decode(source: SchemaSource, payloads: readonly Uint8Array[]): Decoded[] {
    const decodeOne = createSchemaDecoder(source);
    const results: Decoded[] = [];
    let totalLength = 0;
    for (const payload of payloads) {
      const result = decodeOne(payload);
      results.push(result);
      // Problems need no counting, because each is short and `SchemaWorker` limits the payloads.
      if ('json' in result) totalLength += result.json.length;
      if (totalLength > MAX_JSON_LENGTH) break;
    }
    return results;
  },

  /** Encodes JSON values, up to the first one that does not fit. */
  encode(source: SchemaSource, jsonTexts: readonly string[], messageName?: string): EncodedBatch {
    const schema = schemaCache.getOrParse(source);
    const payloads: Uint8Array[] = [];
    try {
      for (const text of jsonTexts) {
        const payload = schema.encode(parseJson(text), messageName);
        // A small Buffer is a view of a pool, all of which would be sent to the parent.
        payloads.push(new Uint8Array(payload));
      }
      return { payloads };
    } catch (error) {
      if (error instanceof DataError) return { payloads, problem: limitMessage(error.message) };
      if (!(error instanceof NotJsonError)) throw error;
      return { payloads, problem: `The value is not JSON: ${error.message}.` };
    }
  },

  /** Creates a sample, and encodes it once to find out whether the user must correct it. */
  sample(source: SchemaSource, messageName?: string): Sample {
    const schema = schemaCache.getOrParse(source);
    // If only the encoding fails, the user gets the value together with its problem.
    let json = '';
    try {
      const value = schema.sample(messageName);
      if (value === undefined) return { json: '', problem: 'The schema allows no finite value.' };

      json = printJson(value);
      if (json.length > MAX_JSON_LENGTH) {
        return { json: '', problem: 'A sample would be too long.' };
      }
      schema.encode(value, messageName);
      return { json };
    } catch (error) {
      if (error instanceof DataError) return { json, problem: limitMessage(error.message) };
      throw error;
    }
  },
};

/**
 * Returns a function that decodes the payloads of one schema. An invalid schema or payload results
 * in a problem, not in an error. Create and call the decoder inside `withTimeLimit`.
 */
export function createSchemaDecoder(source: SchemaSource): (payload: Uint8Array) => Decoded {
  try {
    const schema = schemaCache.getOrParse(source);
    return (payload) => decodePayload(schema, payload);
  } catch (error) {
    if (!isInputError(error)) throw error;
    const problem = `Its schema is not valid. ${limitMessage(error.message)}`;
    return () => ({ problem });
  }
}

/**
 * Runs `work`, and throws a SchemaError if it takes too long, overflows the stack or builds too
 * long a string. In a worker process, the parent enforces the time limit by killing the process.
 */
export function withTimeLimit<Result>(work: () => Result): Result {
  try {
    return isWorkerProcess() ? work() : runInterruptibly(work);
  } catch (error) {
    const isTimeout = systemErrorCode(error) === 'ERR_SCRIPT_EXECUTION_TIMEOUT';
    // V8 gives its overflows no code, so any RangeError counts, and the message quotes it. It can
    // come from another context, where `instanceof` would miss it.
    const isOverflow = types.isNativeError(error) && error.name === 'RangeError';
    if (!isTimeout && !isOverflow) throw error;

    // An interrupted schema may be left in any state.
    schemaCache.clear();
    const reason = isTimeout ? `it took ${TASK_TIME_LIMIT_MS / 1000} seconds` : errorMessage(error);
    throw new SchemaError(`The schema is too complex: ${reason}.`);
  }
}

/**
 * Enforces the time limit without a worker process. This is only the fallback, because the timeout
 * counts elapsed time, and so can expire merely because the machine is busy.
 */
function runInterruptibly<Result>(work: () => Result): Result {
  workContext.work = work;
  try {
    return workScript.runInContext(workContext, { timeout: TASK_TIME_LIMIT_MS });
  } finally {
    // The closure would keep the job's input in memory.
    workContext.work = undefined;
  }
}

function decodePayload(schema: Schema, bytes: Uint8Array): Decoded {
  const payload = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  try {
    return { json: schema.decode(payload), type: schema.getValueType(payload) };
  } catch (error) {
    if (!isInputError(error)) throw error;
    return { problem: limitMessage(error.message) };
  }
}

function isInputError(error: unknown): error is SchemaError | DataError {
  return error instanceof SchemaError || error instanceof DataError;
}

/** Messages and paths quote names from the schema, which can have any length. */
function limitMessage(message: string): string {
  return abbreviate(message, MAX_MESSAGE_LENGTH);
}

function checkPrintedLength(text: string): string {
  if (text.length <= MAX_SCHEMA_TEXT_LENGTH) return text;
  throw new SchemaError(`The printed schema has over ${MAX_SCHEMA_TEXT_LENGTH} characters.`);
}
