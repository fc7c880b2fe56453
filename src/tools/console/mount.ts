/** Serves the console: the files of its page, and its endpoints. All access checks are here. */
import { isUtf8 } from 'node:buffer';
import { join } from 'node:path';
import { Mutex } from '../../base/mutex';
import { inTurns, type Steps } from '../../base/steps';
import { fileRoutes } from '../http/files';
import { type HostRules, requireKnownHost, requireOwnOrigin, requireToken } from '../http/guards';
import {
  HttpError,
  type HttpRequest,
  type HttpResponse,
  jsonResponse,
  type Mount,
  type Route,
} from '../http/types';
import { type Body, isBody } from './arguments';
import type { ConsoleContext } from './context';
import type { Endpoint } from './endpoint';
import { ENDPOINTS } from './endpoints';
import { failureOf, httpErrorOf } from './failures';

/** The bundles are in dist/. Tests run the sources. */
const PAGE_DIR = join(__dirname, __filename.endsWith('.js') ? '.' : '../../../dist', 'console');

const HEADERS = {
  'content-security-policy':
    "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'same-origin',
  'cache-control': 'no-store',
};

/** The maximum number of concurrent requests of each kind. A tab has one stream. */
const MAX_RUNNING = { read: 64, stream: 16, action: 16 };

export interface ConsoleAccess {
  readonly token: string;
  readonly hosts?: HostRules;
}

/** The second mount takes all paths, so put these after all others. */
export function consoleMounts(
  context: ConsoleContext,
  access: ConsoleAccess,
  endpoints?: readonly Endpoint[],
): Mount[] {
  const running = { read: 0, stream: 0, action: 0 };
  // The HTTP server limits the memory of responses, but only once they are complete.
  const printing = new Mutex();
  const handlerOf = (endpoint: Endpoint) => async (request: HttpRequest) => {
    const { kind } = endpoint;
    if (running[kind] >= MAX_RUNNING[kind]) {
      throw new HttpError(429, 'The console has too many requests at once. Close some tabs.');
    }
    running[kind]++;
    try {
      return await respond(context, endpoint, request, printing, () => running[kind]--);
    } catch (error) {
      running[kind]--;
      throw httpErrorOf(error) ?? error;
    }
  };
  return guardedMounts(access, handlerOf, endpoints);
}

/** Like `consoleMounts`, for a caller that handles the requests in its own way. */
export function guardedMounts(
  { token, hosts = {} }: ConsoleAccess,
  handlerOf: (endpoint: Endpoint) => Route['handle'],
  endpoints = ENDPOINTS,
): Mount[] {
  const routes = endpoints.map((endpoint): Route => {
    const route = { path: endpoint.path, handle: handlerOf(endpoint) };
    return endpoint.kind === 'action'
      ? { ...route, method: 'POST', maxBodyBytes: endpoint.maxBodyBytes }
      : { ...route, method: 'GET' };
  });
  const guards = [requireKnownHost(hosts), requireOwnOrigin(hosts)];
  const hasToken = requireToken(token, "the token from the console's link");
  return [
    { prefix: '/api', guards: [...guards, hasToken], routes, headers: HEADERS },
    // The files need no token, because the page finds it in the link. They contain no data.
    { prefix: '', guards, routes: fileRoutes(PAGE_DIR), headers: HEADERS },
  ];
}

/** Unless it rejects, it calls `done` when the endpoint has finished its work. */
async function respond(
  context: ConsoleContext,
  endpoint: Endpoint,
  request: HttpRequest,
  printing: Mutex,
  done: () => void,
): Promise<HttpResponse> {
  if (endpoint.kind === 'stream') {
    const items = endpoint.handle(context, request)[Symbol.asyncIterator]();
    const body = lines(await items.next(), items, done);
    return { status: 200, headers: { 'content-type': 'application/x-ndjson' }, body };
  }
  if (endpoint.kind === 'action' && context.isReadOnly && !endpoint.changesNothing) {
    throw new HttpError(403, 'This console is read-only.');
  }
  const data = await (endpoint.kind === 'read'
    ? endpoint.handle(context, request)
    : endpoint.handle(context, bodyOf(request), request));
  const json = await printing.run(() => inTurns(context.platform.clock, jsonInSteps(data)));
  const response = jsonResponse(json);
  done();
  return response;
}

async function* lines(
  first: IteratorResult<unknown>,
  items: AsyncIterator<unknown>,
  done: () => void,
): AsyncGenerator<string> {
  try {
    for (let item = first; !item.done; item = await items.next()) yield `${jsonOf(item.value)}\n`;
  } catch (error) {
    yield `${jsonOf(failureOf(error))}\n`;
  } finally {
    done();
    await items.return?.();
  }
}

function bodyOf({ body }: HttpRequest): Body {
  let value: unknown;
  try {
    if (isUtf8(body)) value = JSON.parse(body.toString() || '{}');
  } catch {
    // The parser's message quotes the body, which can contain a password.
  }
  if (isBody(value)) return value;
  throw new HttpError(400, 'The body must be a JSON object in UTF-8.');
}

/** Like `jsonOf`, with one step for each row of a list, because there can be thousands. */
function* jsonInSteps(data: unknown): Steps<string> {
  const parts: string[] = [];
  if (Array.isArray(data)) {
    for (const row of data) {
      parts.push(jsonOf(row));
      yield;
    }
    return `[${parts.join()}]`;
  }
  if (!isBody(data) || 'toJSON' in data) return jsonOf(data);
  for (const [name, value] of Object.entries(data)) {
    if (value !== undefined) parts.push(`${jsonOf(name)}:${yield* jsonInSteps(value)}`);
  }
  return `{${parts.join()}}`;
}

const jsonOf = (data: unknown): string =>
  JSON.stringify(data ?? null, (_, value) => (typeof value === 'bigint' ? String(value) : value));
