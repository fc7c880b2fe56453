/**
 * The contract between the HTTP server and the modules that offer routes. It imports nothing, so a
 * module can use it without loading the server.
 */

/** The routes below one path, and the rules for who may use them. */
export interface Mount {
  /** For example `/metrics`. The empty string stands for all paths. */
  readonly prefix: string;
  /** The guards run in this order, before the route is looked up and before the body is read. */
  readonly guards: readonly Guard[];
  readonly routes: readonly Route[];
  /** The headers to add to every response, including errors. */
  readonly headers?: ResponseHeaders;
  /**
   * Takes all requests instead of `routes`, for a module that finds its routes by itself. It runs
   * before the body is read, so it can check a login. Rejects with an HttpError to deny the
   * request.
   */
  accept?(request: RequestHead, method: string, path: string): Promise<Handler>;
  /** Replaces the default error response, for an API that prescribes the shape of its errors. */
  toErrorResponse?(error: HttpError, headers: RequestHeaders): HttpResponse;
}

/** Throws an HttpError if the request is not allowed. */
export type Guard = (headers: RequestHeaders) => void;

/** Keyed by the lower-case header name. */
export type RequestHeaders = Readonly<Record<string, string | string[] | undefined>>;

type ResponseHeaders = Readonly<Record<string, string>>;

/** The handler for one method and path of a mount. */
export interface Route {
  /** A route for GET also handles HEAD. */
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  /** The part after the prefix, in the syntax of find-my-way: `/topics/:name`. */
  readonly path: string;
  /** A larger body gets status 413. By default, the route accepts no body. */
  readonly maxBodyBytes?: number;
  /** Throws an HttpError for expected failures. Any other error counts as a bug. */
  handle(request: HttpRequest): HttpResponse | Promise<HttpResponse>;
}

/** The handler for a request that a mount has accepted. */
export interface Handler extends Pick<Route, 'maxBodyBytes' | 'handle'> {
  /** Identifies the client for the limit on the memory of bodies. The default is its address. */
  readonly client?: string;
}

/** What is known of a request before its body is read. */
export type RequestHead = Omit<HttpRequest, 'params' | 'body'>;

export interface HttpRequest {
  /** The parts of the path that the route has named. */
  readonly params: Readonly<Record<string, string | undefined>>;
  readonly query: URLSearchParams;
  readonly headers: RequestHeaders;
  readonly body: Buffer;
  /** The IP address of the client, in the form that ACLs have. */
  readonly clientHost: string;
  /** Aborted when the client disconnects, the server closes, or the response is complete. */
  readonly signal: AbortSignal;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: ResponseHeaders;
  /**
   * The server pulls the next chunk when the client has read the last one, and stops when the
   * client disconnects. If a chunk fails, the client sees an incomplete response.
   */
  readonly body: string | Uint8Array | AsyncIterable<string | Uint8Array>;
}

/** An expected failure. The client gets the status, the headers and `{"error": message}`. */
export class HttpError extends Error {
  readonly headers: ResponseHeaders;
  /** The fields of the body besides `error`. */
  readonly fields: Readonly<Record<string, unknown>>;

  constructor(
    readonly status: number,
    message: string,
    { headers = {}, fields = {} }: Partial<Pick<HttpError, 'headers' | 'fields'>> = {},
  ) {
    super(message);
    this.headers = headers;
    this.fields = fields;
  }
}

/** Creates a response from JSON that is already serialized. */
export function createJsonResponse(
  json: string,
  status = 200,
  headers: ResponseHeaders = {},
): HttpResponse {
  return {
    status,
    headers: { 'content-type': 'application/json; charset=utf-8', ...headers },
    body: `${json}\n`,
  };
}
