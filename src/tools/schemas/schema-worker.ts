/**
 * Parses, compares and applies schemas in a worker process, because a schema can need any amount of
 * time and memory. `SchemaWorker` sends the jobs of `formats/jobs.ts`, and `schemaTask` runs them.
 */
import type { Offload, OffloadTask, Requester } from '../../platform/platform';
import { WorkerCrashError, WorkerTimeoutError } from '../../platform/workers/worker-lost-error';
import {
  DataError,
  type Form,
  type Incompatibility,
  measureSource,
  type Roles,
  SchemaError,
  type SchemaIdentity,
  type SchemaSource,
} from './formats/format';
import type * as Jobs from './formats/jobs';

/** Limits the bytes or characters of one job's records, because the event loop copies them. */
const MAX_BATCH_LENGTH = 1024 * 1024;
const MAX_BATCH_ITEMS = 1000;
/**
 * A schema with more characters goes straight to the worker for large tasks. In the worker for
 * small tasks, it would run out of time and only delay other jobs.
 */
const MAX_SMALL_SCHEMA_LENGTH = 256 * 1024;

type JobName = keyof typeof Jobs.JOBS;
type JobInput<Name extends JobName> = Parameters<(typeof Jobs.JOBS)[Name]>;
type JobOutput<Name extends JobName> = ReturnType<(typeof Jobs.JOBS)[Name]>;

interface JobRequest {
  readonly job: JobName;
  /** The arguments of the job. The first one is always a schema. */
  readonly input: JobInput<JobName>;
}

/** A SchemaError travels as its message, because an error loses its class between processes. */
type JobReply = { readonly output: unknown } | { readonly schemaError: string };

/** The task that a worker process runs for each call of a `SchemaWorker`. */
export const schemaTask: OffloadTask<JobRequest, JobReply> = {
  name: 'schema',

  isLarge({ job, input: [source] }) {
    // Records come in many jobs, and only the process for small tasks caches their schema.
    if (job === 'decode' || job === 'encode') return false;
    // Of two schemas that are compared, only the reader is measured.
    return measureSource(source) > MAX_SMALL_SCHEMA_LENGTH;
  },

  work({ job, input }) {
    // The parent process imports this file too, but does not need the formats.
    const { JOBS, withTimeLimit }: typeof Jobs = require('./formats/jobs');
    try {
      // The compiler cannot tie `input` to `job`, so it would reject a direct call.
      return { output: withTimeLimit(() => Reflect.apply(JOBS[job], undefined, input)) };
    } catch (error) {
      if (error instanceof SchemaError) return { schemaError: error.message };
      throw error;
    }
  },
};

/** The value at `index` does not fit the schema. */
export class InvalidValueError extends DataError {
  constructor(
    readonly index: number,
    message: string,
  ) {
    super(message);
  }
}

/** Runs jobs for one requester. They reject with a SchemaError for an invalid or costly schema. */
export class SchemaWorker {
  constructor(
    private readonly offload: Offload,
    /** By default, the jobs count as those of one client that converts all records. */
    private readonly requester: Requester = { client: 'records' },
  ) {}

  /** Returns the text of a schema in the given form. */
  print(source: SchemaSource, form: Form): Promise<string> {
    return this.#run('print', source, form);
  }

  /** Returns what the registry needs to store a schema or to look it up. */
  identify(source: SchemaSource, form: Form): Promise<SchemaIdentity> {
    return this.#run('identify', source, form);
  }

  /** Lists why `reader` cannot read all data of `writer`. Both must have the same format. */
  findIncompatibilities(
    reader: SchemaSource,
    writer: SchemaSource,
    roles: Roles,
  ): Promise<Incompatibility[]> {
    return this.#run('findIncompatibilities', reader, writer, roles);
  }

  /** Decodes as many payloads from `startIndex` on as fit into one job, and at least one. */
  decode(
    source: SchemaSource,
    payloads: readonly Buffer[],
    startIndex: number,
  ): Promise<Jobs.Decoded[]> {
    // Without a copy, each job would take along the whole buffer that a payload is a view of.
    const copies = takeBatch(payloads, startIndex).map((payload) => new Uint8Array(payload));
    return this.#run('decode', source, copies);
  }

  /** Encodes JSON values. Rejects with an InvalidValueError for the first that does not fit. */
  async encode(
    source: SchemaSource,
    jsonTexts: readonly string[],
    messageName?: string,
  ): Promise<Uint8Array[]> {
    const results: Uint8Array[] = [];
    while (results.length < jsonTexts.length) {
      const batch = takeBatch(jsonTexts, results.length);
      const { payloads, problem } = await this.#run('encode', source, batch, messageName);
      results.push(...payloads);
      if (problem !== undefined) throw new InvalidValueError(results.length, problem);
    }
    return results;
  }

  /** Creates a value with the required fields of a schema, or of one of its Protobuf messages. */
  sample(source: SchemaSource, messageName?: string): Promise<Jobs.Sample> {
    return this.#run('sample', source, messageName);
  }

  async #run<Name extends JobName>(job: Name, ...input: JobInput<Name>): Promise<JobOutput<Name>> {
    let reply: JobReply;
    try {
      reply = await this.offload.run(schemaTask, { job, input }, this.requester);
    } catch (error) {
      const [source] = input;
      throw translateWorkerError(error, source);
    }
    if ('schemaError' in reply) throw new SchemaError(reply.schemaError);
    // The reply has crossed a process boundary, so the compiler cannot tie it to its job.
    return reply.output as JobOutput<Name>;
  }
}

/** Returns a SchemaError if the schema has exhausted its worker, and otherwise the same error. */
function translateWorkerError(error: unknown, source: SchemaSource): unknown {
  const hint = source.type === 'JSON' ? ' A pattern in it may be the cause.' : '';
  if (error instanceof WorkerTimeoutError) {
    return new SchemaError(`The schema is too complex: ${error.message}.${hint}`);
  }
  // A signal does not say whether the system has sent it for lack of memory, or a user.
  if (error instanceof WorkerCrashError) {
    const causes = 'The schema is too complex and needs too much memory, or its process was killed';
    return new SchemaError(`${causes}: ${error.message}.${hint}`);
  }
  return error;
}

/** Takes the items for one job. The last one may exceed the limit, so a huge item gets a job. */
function takeBatch<Item extends { length: number }>(
  items: readonly Item[],
  startIndex: number,
): Item[] {
  const batch: Item[] = [];
  let totalLength = 0;
  for (const item of items.slice(startIndex, startIndex + MAX_BATCH_ITEMS)) {
    batch.push(item);
    totalLength += item.length;
    if (totalLength > MAX_BATCH_LENGTH) break;
  }
  return batch;
}
