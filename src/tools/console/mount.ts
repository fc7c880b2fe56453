/** Serves the console: the files of its page, and its endpoints. All access checks are here. */
import { isUtf8 } from 'node:buffer';
import { join } from 'node:path';
import { Mutex } from '../../base/mutex';
import { inTurns, type Steps } from '../../base/steps';
import { createFileRoutes } from '../http/files';
import { type HostRules, requireKnownHost, requireOwnOrigin, requireToken } from '../http/guards';
import {
  createJsonResponse,
  HttpError,
  type HttpRequest,
  type HttpResponse,
  type Mount,
  type Route,
} from '../http/types';
import { type Body, isPlainObject } from './arguments';
import type { ConsoleContext } from './context';
import type { Action, Endpoint, Read, Stream } from './endpoint';
import { ENDPOINTS } from './endpoints';
import { toFailure, toHttpError } from './failures';

/** This code runs from a bundle in dist/, except in tests, which run the sources. */
const DIST_DIR = __filename.endsWith('.js') ? __dirname : join(__dirname, '../../../dist');
const PAGE_DIR = join(DIST_DIR, 'console');

const SECURITY_HEADERS = {
  'content-security-policy':
    "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'same-origin',
  'cache-control': 'no-store',
};

/** The maximum number of concurrent requests of each kind. A tab has one stream. */
const MAX_RUNNING_REQUESTS = { read: 64, stream: 16, action: 16 };

type JsonEndpoint = Read<unknown> | Action<unknown>;

export interface ConsoleAccess {
  /** The bearer token that every request below `/api` must have. */
  readonly token: string;
  readonly hosts?: HostRules;
}

/** Creates the console's mounts. One of them takes all paths, so put them after all others. */
export function createConsoleMounts(
  context: ConsoleContext,
  access: ConsoleAccess,
  endpoints = ENDPOINTS,
): Mount[] {
  const runningCounts = { read: 0, stream: 0, action: 0 };
  // Responses are serialized one at a time, because the HTTP server limits their memory only once
  // they are complete.
  const jsonMutex = new Mutex();

  async function respond(endpoint: Endpoint, request: HttpRequest): Promise<HttpResponse> {
    const { kind } = endpoint;
    if (runningCounts[kind] >= MAX_RUNNING_REQUESTS[kind]) {
      throw new HttpError(429, 'The console has too many requests at once. Close some tabs.');
    }
    runningCounts[kind]++;
    const release = () => {
      runningCounts[kind]--;
    };

    try {
      // A stream outlives this function, so it counts as running until its last line.
      if (kind === 'stream') return await startStream(context, endpoint, request, release);
      return await respondWithJson(endpoint, request).finally(release);
    } catch (error) {
      throw toHttpError(error) ?? error;
    }
  }

  async function respondWithJson(endpoint: JsonEndpoint, request: HttpRequest) {
    const data = await callEndpoint(context, endpoint, request);
    const json = await jsonMutex.run(() => inTurns(context.platform.clock, toJsonInSteps(data)));
    return createJsonResponse(json);
  }

  return createGuardedMounts(access, respond, endpoints);
}

/** Creates mounts that serve the page, check access, and pass all API requests to `respond`. */
export function createGuardedMounts(
  { token, hosts = {} }: ConsoleAccess,
  respond: (endpoint: Endpoint, request: HttpRequest) => Promise<HttpResponse>,
  endpoints = ENDPOINTS,
): Mount[] {
  const routes = endpoints.map((endpoint): Route => {
    const route = {
      path: endpoint.path,
      handle: (request: HttpRequest) => respond(endpoint, request),
    };
    return endpoint.kind === 'action'
      ? { ...route, method: 'POST', maxBodyBytes: endpoint.maxBodyBytes }
      : { ...route, method: 'GET' };
  });

  const guards = [requireKnownHost(hosts), requireOwnOrigin(hosts)];
  const tokenGuard = requireToken(token, "the token from the console's link");
  return [
    { prefix: '/api', guards: [...guards, tokenGuard], routes, headers: SECURITY_HEADERS },
    // The files need no token, because the page finds it in the link. They contain no data.
    { prefix: '', guards, routes: createFileRoutes(PAGE_DIR), headers: SECURITY_HEADERS },
  ];
}

function callEndpoint(
  context: ConsoleContext,
  endpoint: JsonEndpoint,
  request: HttpRequest,
): unknown {
  if (endpoint.kind === 'read') return endpoint.handle(context, request);
  if (context.isReadOnly && !endpoint.changesNothing) {
    throw new HttpError(403, 'This console is read-only.');
  }
  return endpoint.handle(context, parseBody(request), request);
}

/**
 * Waits for the first item, so that an early error can still set the status. Calls `onEnd` when the
 * stream has ended or failed. That relies on the HTTP server, which starts to read each body even
 * if the client has disconnected.
 */
async function startStream(
  context: ConsoleContext,
  endpoint: Stream<unknown>,
  request: HttpRequest,
  onEnd: () => void,
): Promise<HttpResponse> {
  let iterator: AsyncIterator<unknown>;
  let item: IteratorResult<unknown>;
  try {
    iterator = endpoint.handle(context, request)[Symbol.asyncIterator]();
    item = await iterator.next();
  } catch (error) {
    onEnd();
    throw error;
  }

  async function* generateLines(): AsyncGenerator<string> {
    try {
      while (!item.done) {
        yield `${toJson(item.value)}\n`;
        item = await iterator.next();
      }
    } catch (error) {
      yield `${toJson(toFailure(error))}\n`;
    } finally {
      onEnd();
      await iterator.return?.();
    }
  }

  return {
    status: 200,
    headers: { 'content-type': 'application/x-ndjson' },
    body: generateLines(),
  };
}

/** An empty body counts as an empty object. */
function parseBody({ body }: HttpRequest): Body {
  let value: unknown;
  try {
    if (isUtf8(body)) value = JSON.parse(body.toString() || '{}');
  } catch {
    // The error below replaces the parser's, which quotes the body and so can reveal a password.
  }
  if (isPlainObject(value)) return value;
  throw new HttpError(400, 'The body must be a JSON object in UTF-8.');
}

/** Like `toJson`, with one step for each row of the outermost lists, which can have thousands. */
function* toJsonInSteps(data: unknown): Steps<string> {
  const parts: string[] = [];
  if (Array.isArray(data)) {
    for (const row of data) {
      parts.push(toJson(row));
      yield;
    }
    return `[${parts.join(',')}]`;
  }

  if (!isPlainObject(data) || 'toJSON' in data) return toJson(data);
  for (const [name, value] of Object.entries(data)) {
    if (value === undefined) continue;
    const valueJson = yield* toJsonInSteps(value);
    parts.push(`${toJson(name)}:${valueJson}`);
  }
  return `{${parts.join(',')}}`;
}

/** Serializes a value, with each bigint as a decimal string and undefined as null. */
function toJson(data: unknown): string {
  return JSON.stringify(data ?? null, (_, value) =>
    typeof value === 'bigint' ? String(value) : value,
  );
}
