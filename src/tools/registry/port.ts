/**
 * Opens the HTTP port of a schema registry, and checks the login and the headers of each request.
 * The rest of the registry loads with the first request, so that a broker starts quickly.
 */
import { hostAndPort, isWildcardAddress } from '../../settings/listeners';
import { type HostRules, requireKnownHost } from '../http/guards';
import { startHttpServer } from '../http/server';
import {
  type Handler,
  HttpError,
  type Mount,
  type RequestHead,
  type RequestHeaders,
} from '../http/types';
import type { Send } from '../schemas/client';
import type { Api, ApiOptions } from './api';

const MAX_BODY_BYTES = 2 * 1024 * 1024;
const DEFAULT_MEDIA_TYPE = 'application/vnd.schemaregistry.v1+json';
/** The media types of responses, in the order of preference. */
const RESPONSE_TYPES = [
  DEFAULT_MEDIA_TYPE,
  'application/vnd.schemaregistry+json',
  'application/json',
];
const REQUEST_TYPES = [...RESPONSE_TYPES, 'application/octet-stream', '*/*'];
/** A POST changes nothing at `/`, `/compatibility/…` and `/subjects/NAME`, which is a lookup. */
const READ_ONLY_POST_PATHS = /^\/(compatibility\/.*|subjects\/[^/]+\/?)?$/;
/** The first byte of the byte order mark of UTF-16LE. It never occurs in UTF-8. */
const UTF_16LE_FIRST_BYTE = 0xff;

/** Where a registry listens, and whom it admits. */
export interface RegistryOptions extends ApiOptions {
  /** The empty string stands for all interfaces. */
  readonly host: string;
  /** 0 chooses a free port. */
  readonly port: number;
  /** The allowed values of the Host header. By default, no public host name is allowed. */
  readonly hosts?: HostRules;
  /** Runs before a body is read from the port. Rejects with an HttpError to deny the request. */
  readonly authorize?: (request: RequestHead, access: 'read' | 'write') => Promise<Login>;
}

/** A client that `authorize` has admitted. */
export interface Login {
  /** This is `ANONYMOUS` if the registry has no logins. */
  readonly user: string;
  /** False for a client that may only make changes. */
  readonly mayRead: boolean;
}

const ANONYMOUS_LOGIN: Login = { user: 'ANONYMOUS', mayRead: true };

/** A running registry. */
export interface RegistryPort {
  /** For example `http://127.0.0.1:8081`. */
  readonly url: string;
  /** Runs a request within this process, and without `authorize`. */
  readonly send: Send;
  /** Removes all subjects, configs and modes. Ids stay readable. Rejects with an HttpError. */
  deleteSubjects(): Promise<void>;
  /** Fails the pending requests, and closes the port. */
  close(): Promise<void>;
}

/** Starts a registry. Rejects with Node's error if it cannot listen. */
export async function openRegistry(options: RegistryOptions): Promise<RegistryPort> {
  const { platform, host, port } = options;
  let api: Api | undefined;
  let isClosed = false;

  function loadApi(): Api {
    if (isClosed) throw new HttpError(503, 'The schema registry has stopped.');
    if (api === undefined) {
      const apiModule: typeof import('./api') = require('./api');
      api = new apiModule.Api(options);
    }
    return api;
  }

  const mounts = [createMount(options, loadApi)];
  const server = await startHttpServer({ host, port, mounts, log: platform.log });
  const urlHost = isWildcardAddress(host) ? 'localhost' : host;
  return {
    url: `http://${hostAndPort({ host: urlHost, port: server.port })}`,
    send: createInProcessSend(loadApi),
    deleteSubjects: async () => loadApi().deleteSubjects(),
    close() {
      isClosed = true;
      api?.close();
      return server.close();
    },
  };
}

function createMount({ authorize, hosts = {} }: RegistryOptions, loadApi: () => Api): Mount {
  async function accept(head: RequestHead, method: string, path: string): Promise<Handler> {
    const { query, headers, clientHost, signal } = head;
    const isRead = method === 'GET' || (method === 'POST' && READ_ONLY_POST_PATHS.test(path));
    const login = (await authorize?.(head, isRead ? 'read' : 'write')) ?? ANONYMOUS_LOGIN;
    const caller = { client: `${login.user} ${clientHost}`, signal, mayRead: login.mayRead };

    const mediaType = chooseResponseType(headers);
    if (mediaType === undefined) throw new HttpError(406, `Accept ${RESPONSE_TYPES.join(' or ')}.`);
    if (method === 'POST' || method === 'PUT') checkContentType(headers);

    return {
      maxBodyBytes: MAX_BODY_BYTES,
      client: caller.client,
      async handle({ body }) {
        const request = { method, path, query, body: decodeBody(body) };
        const responseBody = await loadApi().handle(request, caller);
        return { status: 200, headers: { 'content-type': mediaType }, body: responseBody };
      },
    };
  }

  return {
    prefix: '',
    guards: [rejectWebPages, requireKnownHost(hosts)],
    // `accept` takes all paths, because the routes load only with the first request.
    routes: [],
    accept,
    headers: { 'x-content-type-options': 'nosniff' },
    toErrorResponse,
  };
}

function createInProcessSend(loadApi: () => Api): Send {
  return async (method, url, body = '') => {
    const [path = ''] = url.split('?', 1);
    const query = new URLSearchParams(url.slice(path.length));
    try {
      if (Buffer.byteLength(body) > MAX_BODY_BYTES) {
        throw new HttpError(413, `The body is too large. Send at most ${MAX_BODY_BYTES} bytes.`);
      }
      return { value: await loadApi().call({ method, path, query, body }) };
    } catch (error) {
      if (error instanceof HttpError) return toErrorResponse(error);
      throw error;
    }
  };
}

/**
 * Keeps web pages from reaching the registry through the user's browser. A page that uses DNS
 * rebinding sends neither header with a GET, so `requireKnownHost` has to stop that one.
 */
function rejectWebPages({ origin, 'sec-fetch-site': site = 'none' }: RequestHeaders): void {
  if (origin !== undefined || site !== 'none') {
    throw new HttpError(403, 'Web pages may not use the schema registry. Send no Origin header.');
  }
}

/**
 * Windows tools start a file with a byte order mark, which Confluent's registry honors. We support
 * those of UTF-8 and UTF-16LE, and TextDecoder removes them.
 */
function decodeBody(body: Buffer): string {
  const encoding = body[0] === UTF_16LE_FIRST_BYTE ? 'utf-16le' : 'utf-8';
  return new TextDecoder(encoding).decode(body);
}

/** Returns undefined if the client accepts none of the registry's media types. */
function chooseResponseType({ accept }: RequestHeaders): string | undefined {
  const acceptedTypes = parseMediaTypes(accept);
  const exactMatch = RESPONSE_TYPES.find((type) => acceptedTypes.includes(type));
  if (exactMatch !== undefined) return exactMatch;

  const acceptsAny = acceptedTypes.some((type) => type.startsWith('*') || type === 'application/*');
  return acceptsAny ? DEFAULT_MEDIA_TYPE : undefined;
}

function checkContentType(headers: RequestHeaders): void {
  const [type = ''] = parseMediaTypes(headers['content-type']);
  if (!REQUEST_TYPES.includes(type)) {
    throw new HttpError(415, `Send the header 'Content-Type: ${DEFAULT_MEDIA_TYPE}'.`);
  }
}

/** Lists the types in a header without their parameters. A missing header stands for any type. */
function parseMediaTypes(header: RequestHeaders[string]): string[] {
  const entries = String(header || '*/*').split(',');
  return entries.map((entry) => {
    const [type = ''] = entry.split(';', 1);
    return type.trim().toLowerCase();
  });
}

/** An error that has none of Confluent's codes gets its HTTP status as `error_code`. */
function toErrorResponse(error: HttpError, requestHeaders: RequestHeaders = {}) {
  const { status, message, headers, fields } = error;
  const mediaType = chooseResponseType(requestHeaders) ?? 'application/json';
  return {
    status,
    headers: { 'content-type': mediaType, ...headers },
    body: JSON.stringify({ error_code: status, ...fields, message }),
  };
}
