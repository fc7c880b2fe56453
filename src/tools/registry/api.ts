/**
 * Runs the requests of one registry, from the port or from within the process. It gives each
 * handler what it needs, limits the memory of pending requests, and turns errors into HttpErrors.
 */
import { deferred } from '../../base/deferred';
import { SCHEMAS_TOPIC } from '../../base/ids';
import { Mutex } from '../../base/mutex';
import { inTurns } from '../../base/steps';
import type { Platform, Requester } from '../../platform/platform';
import { WorkerLostError } from '../../platform/workers/worker-lost-error';
import type { ClusterClient } from '../admin/cluster-client';
import { HttpError } from '../http/types';
import { SchemaError } from '../schemas/formats/format';
import { SchemaWorker } from '../schemas/schema-worker';
import type { Call } from './call';
import { planReset } from './deletions';
import { RegistryError, redactError } from './errors';
import { estimateBytes } from './memory';
import { Registrations } from './registrations';
import { parseBody } from './requests';
import { encodeResponse, isList, type ResponseBody } from './responses';
import { findRoute } from './routes';
import { type ReserveMemory, SchemaService } from './schemas';
import { Store } from './store';

/** The memory charged for a request, apart from its body and its printed schema. */
const REQUEST_BYTES = 32 * 1024;
/** The memory that all pending requests may reserve together. One client gets at most half. */
const MAX_TOTAL_BYTES = 2000 * REQUEST_BYTES;

/** Where a registry stores its state, and its defaults. */
export interface ApiOptions {
  readonly platform: Pick<Platform, 'clock' | 'random' | 'offload' | 'log'>;
  /**
   * Returns the Kafka client, which the registry never closes. It may throw an HttpError, and is
   * then called again for the next request.
   */
  readonly client: () => ClusterClient;
  /** `_schemas` by default. */
  readonly topic?: string | undefined;
  /** One of `COMPATIBILITY_LEVELS`, for subjects without a config. BACKWARD by default. */
  readonly compatibility?: string | undefined;
  /** How much memory the stored schemas may take. This is `ottla.registry.max.bytes`. */
  readonly maxBytes?: number | undefined;
}

interface ApiRequest {
  readonly method: string;
  readonly path: string;
  readonly query: URLSearchParams;
  readonly body: string;
}

/** Who has sent a request. */
interface Caller extends Requester {
  /** False for a client that may only write. Responses then hide what the registry has stored. */
  readonly mayRead: boolean;
}

const IN_PROCESS_CALLER: Caller = { client: 'ottla', mayRead: true };

interface PendingRequest {
  readonly client: string;
  readonly reject: (error: unknown) => void;
  reservedBytes: number;
}

/** Confluent's REST API without an HTTP server. Each expected failure is an HttpError. */
export class Api {
  /** Undefined until `options.client` first succeeds. */
  #store: Store | undefined;
  readonly #registrations = new Registrations();
  readonly #listMutex = new Mutex();
  readonly #pendingRequests = new Set<PendingRequest>();

  constructor(private readonly options: ApiOptions) {}

  /** Runs a request, and resolves with the body of a response with status 200. */
  async handle(request: ApiRequest, caller = IN_PROCESS_CALLER): Promise<ResponseBody> {
    const result = await this.call(request, caller);
    // With `format`, the schema is a new string that only this response holds. The HTTP server
    // counts that memory only if it gets the whole body at once.
    if (request.query.has('format') && !isList(result)) {
      return typeof result === 'string' ? result : JSON.stringify(result);
    }
    return encodeResponse(this.options.platform.clock, result);
  }

  /** Runs a request, and resolves with the data of the response. A list can be any iterable. */
  async call(request: ApiRequest, caller = IN_PROCESS_CALLER): Promise<unknown> {
    const { method, path, query } = request;
    const { handler, params } = findRoute(method, path);
    const { platform, compatibility = 'BACKWARD' } = this.options;
    const { clock } = platform;
    // `POST /` only shows that the registry is running, so its body is ignored.
    const hasBody = method === 'PUT' || (method === 'POST' && path !== '/');
    const worker = new SchemaWorker(platform.offload, caller);

    try {
      return await this.#runAsPending(caller, async (store, reserveMemory) => {
        let body: Call['body'] = {};
        if (hasBody) {
          body = await inTurns(clock, parseBody(request.body));
          reserveMemory(body);
        }
        const call: Call = {
          clock,
          store,
          schemas: new SchemaService(clock, worker, compatibility, reserveMemory),
          registrations: this.#registrations,
          listMutex: this.#listMutex,
          params,
          query,
          body,
          mayRead: caller.mayRead,
        };
        return store.runAndConfirmNotFound(async () => handler(call));
      });
    } catch (error) {
      throw caller.mayRead ? error : redactError(error);
    }
  }

  /** Removes all subjects, configs and modes. Ids stay readable. */
  deleteSubjects(): Promise<void> {
    const { clock } = this.options.platform;
    return this.#runAsPending(IN_PROCESS_CALLER, (store) =>
      store.write((state) => inTurns(clock, planReset(state))),
    );
  }

  /**
   * Rejects all pending requests, because the clock of a stopped node may never wake them. A write
   * that was already sent may still be stored.
   */
  close(): void {
    this.#store?.close();
    const error = new HttpError(503, 'The schema registry has stopped.');
    for (const request of this.#pendingRequests) request.reject(error);
  }

  /** Runs a task as a pending request, which has a share of the memory and which `close` ends. */
  async #runAsPending<Result>(
    caller: Caller,
    task: (store: Store, reserveMemory: ReserveMemory) => Promise<Result>,
  ): Promise<Result> {
    const { platform, client, topic = SCHEMAS_TOPIC, maxBytes } = this.options;
    this.#store ??= new Store(platform, client(), topic, maxBytes);

    // The task's own promise would not do, because `close` must be able to reject the request.
    const { promise, resolve, reject } = deferred<Result>();
    const request = { client: caller.client, reject, reservedBytes: 0 };
    const reserveMemory: ReserveMemory = (value) =>
      this.#reserveBytes(request, estimateBytes(value));
    this.#pendingRequests.add(request);
    try {
      this.#reserveBytes(request, REQUEST_BYTES);
      task(this.#store, reserveMemory).then(resolve, reject);
      return await promise;
    } catch (error) {
      throw translateError(error, caller);
    } finally {
      this.#pendingRequests.delete(request);
    }
  }

  /** Throws status 429 over the limit. Even then, the bytes count until the request ends. */
  #reserveBytes(request: PendingRequest, addedBytes: number): void {
    request.reservedBytes += addedBytes;
    let totalBytes = 0;
    for (const { client, reservedBytes } of this.#pendingRequests) {
      // A client's own requests count twice, so it gets at most half of what other clients leave.
      totalBytes += client === request.client ? 2 * reservedBytes : reservedBytes;
    }
    if (totalBytes > MAX_TOTAL_BYTES) {
      throw new HttpError(429, 'Too many requests are pending. Send fewer at once.');
    }
  }
}

/** Turns the errors of the schema worker into HttpErrors, and returns others as they are. */
function translateError(error: unknown, { signal }: Caller): unknown {
  if (signal?.aborted && error === signal.reason) {
    return new HttpError(400, 'The client has disconnected.');
  }
  if (error instanceof WorkerLostError) {
    return new HttpError(503, `The schema registry cannot parse schemas: ${error.message}.`);
  }
  if (error instanceof SchemaError) {
    return new RegistryError('invalidSchema', `Invalid schema: ${error.message}`);
  }
  return error;
}
