/** An HTTP server for a list of mounts. It finds the route, and turns errors into responses. */
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { URLSearchParams } from 'node:url';
import { types } from 'node:util';
import type createRouter from 'find-my-way';
import { plainAddress } from '../../base/addresses';
import { closest } from '../../base/closest';
import { sharedTurns, type TakeTurn } from '../../base/shared-turns';
import { errorMessage } from '../../base/system-error';
import { nodeClock } from '../../platform/clock/node-clock';
import type { ListeningSocket, Logger } from '../../platform/platform';
import { FileDescriptors } from '../../platform/process/file-descriptors';
import { Bodies, isChunked } from './bodies';
import { type ConnectionOptions, serveConnections } from './connections';
import {
  createJsonResponse,
  type Handler,
  HttpError,
  type HttpRequest,
  type HttpResponse,
  type Mount,
  type Route,
} from './types';

const MAX_CONNECTIONS = 1000;
/** Anyone can open connections, and the broker needs the other file descriptors. */
const SHARE_OF_DESCRIPTORS = 1 / 8;
/** These limit how long a client may take to send its request. A route may take longer. */
const TIMEOUTS = { headersTimeout: 60_000, requestTimeout: 300_000 };
const MAX_HELD_BYTES = 64 * 1024 * 1024;
/** Node's limit of 16 KiB admits thousands of tiny headers or parameters, which cost memory. */
const MAX_HEADERS = 100;
const MAX_QUERY_PARAMETERS = 100;
/** The search for a similar route compares only this much of an unknown path. */
const MAX_COMPARED_PATH_LENGTH = 100;
/** Marks a parameter or a wildcard in the path of a route. */
const PATH_PARAMETER = /[:*]/;

export interface HttpServerOptions
  extends Partial<Pick<ConnectionOptions, 'maxConnections' | 'maxHeldBytes'>> {
  readonly host: string;
  /** 0 chooses a free port. */
  readonly port: number;
  /** A request goes to the first mount whose prefix its path has. */
  readonly mounts: readonly Mount[];
  readonly log: Logger;
  /** Builds the routers now. Otherwise the first request does, which stalls the event loop. */
  readonly isEager?: boolean;
}

type Router = createRouter.Instance<createRouter.HTTPVersion.V1>;
/** The server's own copy of a mount, which keeps its router once that is built. */
type RoutedMount = Mount & { router?: Router };

interface RouteMatch {
  readonly handler: Handler;
  readonly params: HttpRequest['params'];
}

/** What all requests of a server share. */
interface ServerContext {
  readonly mounts: readonly RoutedMount[];
  readonly bodies: Bodies;
  readonly takeTurn: TakeTurn;
  readonly log: Logger;
}

/**
 * Starts a server that does not keep the process alive. Rejects with Node's error if it cannot
 * listen.
 */
export async function startHttpServer(options: HttpServerOptions): Promise<ListeningSocket> {
  const { log, maxHeldBytes = MAX_HELD_BYTES } = options;
  const mounts = options.mounts.map((mount): RoutedMount => ({ ...mount }));
  if (options.isEager) {
    for (const mount of mounts) mount.router = buildRouter(mount);
  }

  const maxConnections =
    options.maxConnections ??
    Math.min(MAX_CONNECTIONS, new FileDescriptors().limit * SHARE_OF_DESCRIPTORS);
  const clock = nodeClock();
  const takeTurn = sharedTurns(clock);
  const connectionOptions = { maxConnections, maxHeldBytes, takeTurn, log };
  const context = { mounts, bodies: new Bodies(clock), takeTurn, log };

  const server = createServer();
  serveConnections(server, connectionOptions, (request, response) =>
    serveRequest(context, request, response),
  );
  return listen(server, options);
}

function createServer(): http.Server {
  // Node would respond to a missing Host or an unknown Expect itself, bypassing all limits.
  const server = http.createServer({ ...TIMEOUTS, requireHostHeader: false });
  // It would also ask for a body (100 Continue) before the client has been admitted.
  for (const event of ['checkExpectation', 'checkContinue']) {
    server.on(event, (request, response) => server.emit('request', request, response));
  }
  // Node silently drops further headers. One more than the limit lets `checkHead` notice them.
  server.maxHeadersCount = MAX_HEADERS + 1;
  // Idle connections never time out, because clients do not retry a POST that races with a close.
  server.keepAliveTimeout = 0;
  return server;
}

async function listen(
  server: http.Server,
  { host, port, log }: HttpServerOptions,
): Promise<ListeningSocket> {
  await new Promise<void>((resolve, reject) => {
    // Workers of `node:cluster` must not share the port.
    server.once('error', reject).listen({ host, port, exclusive: true }, resolve);
  });
  // A later error usually means that no file descriptor is free. The server recovers by itself.
  server.on('error', (error) =>
    log.recurring('warn', 'cannot accept HTTP connection', { error }, error.message),
  );
  server.unref();

  return {
    host,
    port: (server.address() as AddressInfo).port,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

async function serveRequest(
  { mounts, bodies, takeTurn, log }: ServerContext,
  request: http.IncomingMessage,
  response: http.ServerResponse,
): Promise<void> {
  const [path = ''] = String(request.url).split('?', 1);
  // The slashes make a prefix match only whole segments of the path.
  const mount = mounts.find(({ prefix }) => `${path}/`.startsWith(`${prefix}/`));
  const result = await dispatch(mount, path, response, bodies).catch((error: unknown) => {
    const toResponse = mount?.toErrorResponse ?? toErrorResponse;
    logIfBug(error, log);
    return toResponse(toHttpError(error), request.headers);
  });

  const headers = { ...mount?.headers, ...result.headers };
  // Node would keep reading the body of a rejected request, which may never end.
  if (isChunked(request) && !request.complete) response.setHeader('connection', 'close');
  try {
    await sendResponse(response, { ...result, headers }, takeTurn);
  } catch (error) {
    logIfBug(error, log);
    response.destroy();
  }
}

function checkHead({ url = '', rawHeaders, headers, httpVersion }: http.IncomingMessage): void {
  if (url.split('&', MAX_QUERY_PARAMETERS + 1).length > MAX_QUERY_PARAMETERS) {
    throw new HttpError(414, `Send at most ${MAX_QUERY_PARAMETERS} query parameters.`);
  }
  // `rawHeaders` has two entries for each header: its name and its value.
  if (rawHeaders.length > 2 * MAX_HEADERS) {
    throw new HttpError(431, `Send at most ${MAX_HEADERS} headers.`);
  }
  if (headers.host === undefined && httpVersion === '1.1') {
    throw new HttpError(400, 'HTTP/1.1 needs a Host header.');
  }
}

function buildRouter({ prefix, routes }: Mount): Router {
  // Loading the router on first use keeps start-up fast.
  const create: typeof createRouter = require('find-my-way');
  // The name of a topic can be longer than the router allows by default.
  const router = create({ maxParamLength: http.maxHeaderSize });
  // The router requires a handler but never calls it here: `dispatch` calls the stored route.
  for (const route of routes) router.on(route.method, prefix + route.path, () => undefined, route);
  return router;
}

/** Checks the request, reads its body and calls its route. */
async function dispatch(
  mount: RoutedMount | undefined,
  path: string,
  response: http.ServerResponse,
  bodies: Bodies,
): Promise<HttpResponse> {
  const { req: request } = response;
  const { headers, socket } = request;
  checkHead(request);
  if (mount === undefined) throw new HttpError(404, `There is no ${path}.`);
  for (const guard of mount.guards) guard(headers);

  const method = request.method === 'HEAD' ? 'GET' : String(request.method);
  if (method === 'GET' && isChunked(request)) {
    throw new HttpError(400, 'A GET must not have a body.');
  }
  // A request without an address could escape an ACL that denies the client's address.
  if (socket.remoteAddress === undefined) throw new HttpError(400, 'The client has disconnected.');

  const lifetime = new AbortController();
  response.once('close', () => lifetime.abort());
  const head = {
    query: new URLSearchParams(String(request.url).slice(path.length)),
    headers,
    clientHost: plainAddress(socket.remoteAddress),
    signal: lifetime.signal,
  };
  const { handler, params } = mount.accept
    ? { handler: await mount.accept(head, method, path), params: {} }
    : findRoute(mount, method, path);
  const { maxBodyBytes = 0, client = head.clientHost } = handler;
  return bodies.use(response, client, maxBodyBytes, (body) =>
    handler.handle({ ...head, params, body }),
  );
}

function findRoute(mount: RoutedMount, method: string, path: string): RouteMatch {
  // Loading the router takes as long as starting Node.js, and the control port never needs it.
  const exactRoute = mount.routes.find(
    (route) => route.method === method && mount.prefix + route.path === path,
  );
  if (exactRoute && !PATH_PARAMETER.test(path)) return { handler: exactRoute, params: {} };

  mount.router ??= buildRouter(mount);
  // The cast is safe, because an unknown method just matches no route.
  const match = mount.router.find(method as Route['method'], path);
  if (match === null) throw createMissingRouteError(mount, mount.router, path);
  return { handler: match.store as Route, params: match.params };
}

async function sendResponse(
  response: http.ServerResponse,
  result: HttpResponse,
  takeTurn: TakeTurn,
): Promise<void> {
  const { status, headers, body } = result;
  if (typeof body === 'string' || types.isUint8Array(body)) {
    response.writeHead(status, { ...headers, 'content-length': Buffer.byteLength(body) });
    await writeChunk(response, body);
  } else {
    // Hundreds of requests can wait for one source, such as a scrape of the metrics. Taking turns
    // keeps them from all resuming at once.
    await takeTurn();
    response.writeHead(status, headers);
    for await (const chunk of body) {
      await writeChunk(response, chunk);
      if (response.destroyed || response.req.method === 'HEAD') break;
    }
  }
  response.end();
}

/** Resolves when the client is ready for more, or has disconnected. */
async function writeChunk(
  response: http.ServerResponse,
  chunk: string | Uint8Array,
): Promise<void> {
  if (response.destroyed) return;
  const canWriteMore = response.write(chunk);
  if (canWriteMore) return;

  await new Promise<void>((resolve) => {
    const resume = () => {
      response.off('drain', resume).off('close', resume);
      resolve();
    };
    response.on('drain', resume).on('close', resume);
  });
}

function createMissingRouteError(
  { prefix, routes }: Mount,
  router: Router,
  path: string,
): HttpError {
  const methods = new Set(routes.map(({ method }) => method));
  const allowed = [...methods].filter((method) => router.find(method, path) !== null);
  if (allowed.length > 0) {
    const message = `Use ${allowed.join(' or ')}. With curl, add -X ${allowed[0]}.`;
    return new HttpError(405, message, { headers: { allow: allowed.join(', ') } });
  }

  const paths = routes.map((route) => prefix + route.path);
  const suggestion = closest(path.slice(0, MAX_COMPARED_PATH_LENGTH), paths);
  if (suggestion === '') return new HttpError(404, `There is no ${path}.`);
  return new HttpError(404, `There is no ${path}. Did you mean ${suggestion}?`);
}

function logIfBug(error: unknown, log: Logger): void {
  if (error instanceof HttpError) return;
  log.recurring('error', 'cannot handle HTTP request', { error }, errorMessage(error));
}

function toHttpError(error: unknown): HttpError {
  if (error instanceof HttpError) return error;
  return new HttpError(500, `ottla has a bug: ${errorMessage(error)}`);
}

function toErrorResponse({ message, fields, status, headers }: HttpError): HttpResponse {
  return createJsonResponse(JSON.stringify({ error: message, ...fields }), status, headers);
}
