/** Finds the route of a request, limits concurrent requests, and turns results into JSON. */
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
import { registryError, withoutDetails } from './errors';
import { memoryOf } from './memory';
import { Registrations } from './registrations';
import { bodyOf } from './requests';
import { responseOf } from './responses';
import { ROUTES } from './routes';
import { type Reserve, Schemas } from './schemas';
import { Store } from './store';
import { deleteAll } from './subjects';

/** The memory charged for a request, apart from its body and its printed schema. */
const REQUEST_BYTES = 32 * 1024;
const MAX_TOTAL_BYTES = 2000 * REQUEST_BYTES;

export interface ApiOptions {
  readonly platform: Pick<Platform, 'clock' | 'random' | 'offload' | 'log'>;
  /** Called with each request until it returns. It may throw an HttpError. The caller closes it. */
  readonly client: () => ClusterClient;
  /** `_schemas` by default. */
  readonly topic?: string | undefined;
  /** One of `COMPATIBILITY_LEVELS`, for subjects without a config. BACKWARD by default. */
  readonly compatibility?: string | undefined;
  /** `ottla.registry.max.bytes` */
  readonly maxBytes?: number | undefined;
}

const TABLE = Object.entries(ROUTES).map(([route, handle]) => {
  const [method = '', path = ''] = route.split(' ');
  const pattern = path
    .replace(/\/$/, '')
    .replace(/:(\w+)/g, '(?<$1>[^/]+)')
    .replace('/*', '(?:/.*)?');
  return { method, pattern: new RegExp(`^${pattern}/?$`), handle };
});

/** Who has sent a request. */
export interface Caller extends Requester {
  /** If not, the responses to its changes show nothing that the registry has stored. */
  readonly mayRead: boolean;
}

const OWN_PROCESS: Caller = { client: 'ottla', mayRead: true };

interface Request {
  readonly client: string;
  bytes: number;
}

export class Api {
  #store: Store | undefined;
  readonly #shared = { registrations: new Registrations(), lists: new Mutex() };
  /** The pending requests, keyed by the function that rejects each. */
  readonly #requests = new Map<(error: unknown) => void, Request>();

  constructor(private readonly options: ApiOptions) {}

  /** Resolves with the body of a response with status 200. Rejects with an HttpError. */
  async handle(
    method: string,
    path: string,
    query: URLSearchParams,
    text: string,
    caller?: Caller,
  ) {
    const result = await this.call(method, path, query, text, caller);
    const { clock } = this.options.platform;
    // With `format`, the schema is a new string that only this response holds. The HTTP server
    // counts that memory only if it gets the whole body at once.
    if (!query.has('format') || isList(result)) return responseOf(clock, result);
    return typeof result === 'string' ? result : JSON.stringify(result);
  }

  /** Like `handle`, but it resolves with the data of the response. A list can be any iterable. */
  async call(
    method: string,
    path: string,
    query: URLSearchParams,
    text: string,
    caller = OWN_PROCESS,
  ) {
    const { handle, params } = routeOf(method, path);
    const { platform, compatibility = 'BACKWARD' } = this.options;
    const { clock } = platform;
    const { mayRead } = caller;
    const hasBody = method === 'PUT' || (method === 'POST' && path !== '/');
    const work = new SchemaWorker(platform.offload, caller);
    return this.#run(caller, async (store, reserve) => {
      const body = hasBody ? await inTurns(clock, bodyOf(text)) : {};
      if (hasBody) reserve(body);
      const schemas = new Schemas(clock, work, compatibility, reserve);
      const call = { ...this.#shared, clock, store, schemas, params, query, body, mayRead };
      return store.confirmingAbsence(async () => handle(call));
    }).catch((error: unknown) => Promise.reject(mayRead ? error : withoutDetails(error)));
  }

  deleteSubjects(): Promise<void> {
    const { clock } = this.options.platform;
    return this.#run(OWN_PROCESS, (store) =>
      store.write((state) => inTurns(clock, deleteAll(state))),
    );
  }

  /** The clock of a node that has stopped may never wake the requests that wait. */
  close(): void {
    if (this.#store !== undefined) this.#store.isClosed = true;
    const error = new HttpError(503, 'The schema registry has stopped.');
    for (const fail of this.#requests.keys()) fail(error);
  }

  async #run<Result>(caller: Caller, work: (store: Store, reserve: Reserve) => Promise<Result>) {
    const { platform, client, topic = SCHEMAS_TOPIC, maxBytes } = this.options;
    this.#store ??= new Store(platform, client(), topic, maxBytes);
    const { promise, resolve, reject } = deferred<Result>();
    const request = { client: caller.client, bytes: 0 };
    this.#requests.set(reject, request);
    try {
      this.#reserve(request, REQUEST_BYTES);
      work(this.#store, (value) => this.#reserve(request, memoryOf(value))).then(resolve, reject);
      return await promise;
    } catch (error) {
      if (caller.signal?.aborted && error === caller.signal.reason) {
        throw new HttpError(400, 'The client has disconnected.');
      }
      if (error instanceof WorkerLostError) {
        throw new HttpError(503, `The schema registry cannot parse schemas: ${error.message}.`);
      }
      if (!(error instanceof SchemaError)) throw error;
      throw registryError('invalidSchema', `Invalid schema: ${error.message}`);
    } finally {
      this.#requests.delete(reject);
    }
  }

  /** A client's requests count twice, so it gets at most half of what other clients leave. */
  #reserve(request: Request, addedBytes: number): void {
    request.bytes += addedBytes;
    let total = 0;
    for (const { client, bytes } of this.#requests.values()) {
      total += client === request.client ? 2 * bytes : bytes;
    }
    if (total <= MAX_TOTAL_BYTES) return;
    throw new HttpError(429, 'Too many requests are pending. Send fewer at once.');
  }
}

const isList = (result: unknown) => typeof result === 'object' && Symbol.iterator in Object(result);

function routeOf(method: string, path: string) {
  const routes = TABLE.filter(({ pattern }) => pattern.test(path));
  const route = routes.find((route) => route.method === method || route.method === '*');
  if (routes.length === 0) throw new HttpError(404, `The schema registry has no ${path}.`);
  if (route === undefined) {
    const allow = routes.map((route) => route.method).join(', ');
    throw new HttpError(405, `This path accepts only ${allow}.`, { allow });
  }
  try {
    const parts = Object.entries(route.pattern.exec(path)?.groups ?? {});
    const params = Object.fromEntries(
      parts.map(([name, text]) => [name, decodeURIComponent(text)]),
    );
    return { handle: route.handle, params };
  } catch {
    throw new HttpError(400, 'The path is not valid. Write a percent sign as %25.');
  }
}
