/** Opens the port of a schema registry. Everything else loads with the first request. */
import { hostAndPort, isWildcardAddress } from '../../settings/listeners';
import { type HostRules, requireKnownHost } from '../http/guards';
import { startHttpServer } from '../http/server';
import {
  type Guard,
  type Handler,
  HttpError,
  type RequestHead,
  type RequestHeaders,
} from '../http/types';
import type { Send } from '../schemas/client';
import type * as Lazy from './api';

const MAX_BODY_BYTES = 2 * 1024 * 1024;
const MEDIA_TYPES = [
  'application/vnd.schemaregistry.v1+json',
  'application/vnd.schemaregistry+json',
  'application/json',
];
/** The POST requests that change nothing. */
const READ_ONLY_POSTS = /^\/(compatibility\/.*|subjects\/[^/]+\/?)?$/;

export interface RegistryOptions extends Lazy.ApiOptions {
  /** The empty string stands for all interfaces. */
  readonly host: string;
  /** 0 chooses a free port. */
  readonly port: number;
  /** By default, it accepts no public host name. */
  readonly hosts?: HostRules;
  /** Runs before a body is read from the port. Rejects with an HttpError to deny the request. */
  readonly authorize?: (request: RequestHead, access: 'read' | 'write') => Promise<Login>;
}

/** A client that `authorize` has admitted. */
export interface Login {
  /** `ANONYMOUS` without logins. */
  readonly user: string;
  readonly mayRead: boolean;
}

const ANONYMOUS_LOGIN: Login = { user: 'ANONYMOUS', mayRead: true };

export interface RegistryPort {
  /** For example `http://127.0.0.1:8081`. */
  readonly url: string;
  /** Within this process, and without `authorize`. */
  readonly send: Send;
  /** Removes all subjects, configs and modes. Ids stay readable. Rejects with an HttpError. */
  deleteSubjects(): Promise<void>;
  close(): Promise<void>;
}

/** Rejects with Node's error if it cannot listen. */
export async function openRegistry(options: RegistryOptions): Promise<RegistryPort> {
  const { platform, host, authorize } = options;
  let api: Lazy.Api | undefined;
  let isClosed = false;

  function load(): Lazy.Api {
    if (isClosed) throw new HttpError(503, 'The schema registry has stopped.');
    api ??= new (require('./api') as typeof Lazy).Api(options);
    return api;
  }

  async function accept(request: RequestHead, method: string, path: string): Promise<Handler> {
    const { query, headers, clientHost, signal } = request;
    const reads = method === 'GET' || (method === 'POST' && READ_ONLY_POSTS.test(path));
    const { user, mayRead } =
      (await authorize?.(request, reads ? 'read' : 'write')) ?? ANONYMOUS_LOGIN;
    const caller = { client: `${user} ${clientHost}`, signal, mayRead };
    const type = acceptedType(headers);
    if (type === undefined) throw new HttpError(406, `Accept ${MEDIA_TYPES.join(' or ')}.`);
    if (method === 'POST' || method === 'PUT') checkContentType(headers);
    return {
      maxBodyBytes: MAX_BODY_BYTES,
      client: caller.client,
      async handle({ body }) {
        const result = await load().handle(method, path, query, textOf(body), caller);
        return { status: 200, headers: { 'content-type': type }, body: result };
      },
    };
  }

  const send: Send = async (method, url, body = '') => {
    const [path = ''] = url.split('?', 1);
    try {
      if (body.length > MAX_BODY_BYTES) {
        throw new HttpError(413, `The body is too large. Send at most ${MAX_BODY_BYTES} bytes.`);
      }
      const query = new URLSearchParams(url.slice(path.length));
      return { value: await load().call(method, path, query, body) };
    } catch (error) {
      if (error instanceof HttpError) return errorResponse(error, {});
      throw error;
    }
  };

  const mount = {
    prefix: '',
    guards: [rejectWebPages, requireKnownHost(options.hosts ?? {})],
    routes: [],
    accept,
    headers: { 'x-content-type-options': 'nosniff' },
    errorResponse,
  };
  const { log } = platform;
  const server = await startHttpServer({ host, port: options.port, mounts: [mount], log });
  const name = isWildcardAddress(host) ? 'localhost' : host;
  return {
    url: `http://${hostAndPort({ host: name, port: server.port })}`,
    send,
    deleteSubjects: async () => load().deleteSubjects(),
    close() {
      isClosed = true;
      api?.close();
      return server.close();
    },
  };
}

/** A page that uses DNS rebinding sends neither header with a GET, so the host is checked too. */
const rejectWebPages: Guard = ({ origin, 'sec-fetch-site': site = 'none' }) => {
  if (origin !== undefined || site !== 'none') {
    throw new HttpError(403, 'Web pages may not use the schema registry. Send no Origin header.');
  }
};

/** Windows tools start a file with a byte order mark, and Confluent's registry follows it. */
const textOf = (body: Buffer): string =>
  new TextDecoder(body[0] === 0xff ? 'utf-16le' : 'utf-8').decode(body);

const typesIn = (header: RequestHeaders[string]): string[] =>
  String(header || '*/*')
    .split(',')
    .map((type) => type.split(';', 1).join().trim().toLowerCase());

function acceptedType({ accept }: RequestHeaders): string | undefined {
  const accepted = typesIn(accept);
  const takesAny = accepted.some((type) => type.startsWith('*') || type === 'application/*');
  return (
    MEDIA_TYPES.find((type) => accepted.includes(type)) ?? (takesAny ? MEDIA_TYPES[0] : undefined)
  );
}

function checkContentType(headers: RequestHeaders): void {
  const [type = ''] = typesIn(headers['content-type']);
  if ([...MEDIA_TYPES, 'application/octet-stream', '*/*'].includes(type)) return;
  throw new HttpError(415, `Send the header 'Content-Type: ${MEDIA_TYPES[0]}'.`);
}

function errorResponse({ status, message, headers, fields }: HttpError, request: RequestHeaders) {
  return {
    status,
    headers: { 'content-type': acceptedType(request) ?? 'application/json', ...headers },
    body: JSON.stringify({ error_code: status, ...fields, message }),
  };
}
