/** Parses, compares and applies schemas in a worker process. */
import type { Offload, OffloadTask, Requester } from '../../platform/platform';
import { WorkerCrashError, WorkerTimeoutError } from '../../platform/workers/worker-lost-error';
import {
  DataError,
  type Form,
  type Roles,
  SchemaError,
  type SchemaSource,
  sourceLength,
} from './formats/format';
import type * as Work from './formats/jobs';

type Jobs = typeof Work.JOBS;

/** Limits the input of one job, because the event loop has to copy it. */
const MAX_JOB_LENGTH = 1024 * 1024;
const MAX_JOB_ITEMS = 1000;
/** A larger schema would use up its time slice, and so delay others for nothing. */
const MAX_SMALL_LENGTH = 256 * 1024;

export const schemaTask: OffloadTask<
  { readonly job: keyof Jobs; readonly input: unknown[] },
  { readonly output: unknown } | { readonly invalid: string }
> = {
  name: 'schema',
  isLarge({ job, input }) {
    // Records come in many jobs, which need the cache of the process for small tasks.
    if (job === 'decode' || job === 'encode') return false;
    return sourceLength(input[0] as SchemaSource) > MAX_SMALL_LENGTH;
  },
  work({ job, input }) {
    const { JOBS, withTimeLimit }: typeof Work = require('./formats/jobs');
    try {
      return { output: withTimeLimit(() => Reflect.apply(JOBS[job], undefined, input)) };
    } catch (error) {
      // An error loses its class on the way to another process.
      if (error instanceof SchemaError) return { invalid: error.message };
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

/** All methods reject with a SchemaError if a schema is invalid or too complex. */
export class SchemaWorker {
  constructor(
    private readonly offload: Offload,
    private readonly requester: Requester = { client: 'records' },
  ) {}

  print(source: SchemaSource, form: Form): Promise<string> {
    return this.#run('print', source, form);
  }

  identify(source: SchemaSource, form: Form) {
    return this.#run('identify', source, form);
  }

  /** Both schemas must have the same format. */
  problemsReading(reader: SchemaSource, writer: SchemaSource, roles: Roles) {
    return this.#run('problemsReading', reader, writer, roles);
  }

  /** Has results for some payloads from `start` on, at least for one. */
  decode(source: SchemaSource, payloads: readonly Buffer[], start: number) {
    // Without a copy, each job would take along the whole batch that a payload is part of.
    const copies = nextJob(payloads, start).map((payload) => new Uint8Array(payload));
    return this.#run('decode', source, copies);
  }

  sample(source: SchemaSource, message?: string) {
    return this.#run('sample', source, message);
  }

  /** `strings` are JSON. Also rejects with an InvalidValueError. */
  async encode(source: SchemaSource, strings: readonly string[], message?: string) {
    const results: Uint8Array[] = [];
    while (results.length < strings.length) {
      const job = nextJob(strings, results.length);
      const { payloads, problem } = await this.#run('encode', source, job, message);
      results.push(...payloads);
      if (problem !== undefined) throw new InvalidValueError(results.length, problem);
    }
    return results;
  }

  async #run<Job extends keyof Jobs>(job: Job, ...input: Parameters<Jobs[Job]>) {
    const running = this.offload.run(schemaTask, { job, input }, this.requester);
    const result = await running.catch((error: unknown) => {
      const { type } = input[0];
      const hint = type === 'JSON' ? ' A pattern in it may be the cause.' : '';
      if (error instanceof WorkerTimeoutError) {
        return { invalid: `The schema is too complex: ${error.message}.${hint}` };
      }
      if (!(error instanceof WorkerCrashError)) throw error;
      return { invalid: `The schema is too complex: it needs too much memory.${hint}` };
    });
    if ('invalid' in result) throw new SchemaError(result.invalid);
    return result.output as ReturnType<Jobs[Job]>;
  }
}

function nextJob<Item extends { length: number }>(items: readonly Item[], start: number): Item[] {
  let length = 0;
  return items.slice(start, start + MAX_JOB_ITEMS).filter((item) => {
    const fits = length <= MAX_JOB_LENGTH;
    length += item.length;
    return fits;
  });
}
