/**
 * The HTTP client for the endpoints in src/tools/console. Each `path` is the part of the URL after
 * `/api`. Components mostly read through the hooks in `hooks.ts`, which add polling and retries.
 * The page and the endpoints ship together, so responses are not validated.
 */
import { signal } from '@preact/signals';
import type { Action, Read, Stream } from '../../src/tools/console/endpoint';
import type { Failure } from '../../src/tools/console/failures';
import { formatQuery, type Params } from './route';
import { isTokenRejected, token } from './token';

/**
 * The type of a server value after JSON serialization, which turns bigints into strings. Branded
 * numbers and strings need their own branch, because they also extend `object`.
 */
export type Json<T> = T extends bigint
  ? string
  : T extends number | string
    ? T
    : T extends object
      ? { readonly [Key in keyof T]: Json<T[Key]> }
      : T;

/** The response of an endpoint: `ResponseOf<typeof listTopics>`. For a stream, this is one line. */
export type ResponseOf<Endpoint> =
  Endpoint extends Stream<infer Line>
    ? Json<Line>
    : Endpoint extends Read<infer Data> | Action<infer Data>
      ? Json<Data>
      : never;

const OK = 200;
const UNAUTHORIZED = 401;

/** A request failed. The message is meant for the user. */
export class RequestError extends Error {
  constructor(
    message: string,
    /** The HTTP status, if the server responded. */
    readonly status: number | 'no-response',
    /** Kafka's name for the error, if it has one. */
    readonly kafkaError?: string,
  ) {
    super(message);
  }

  /** Wraps a failure from a response body. Streams and partial writes fail with status 200. */
  static fromFailure(failure: Failure, status = OK): RequestError {
    return new RequestError(failure.error, status, failure.kafkaError);
  }
}

/** Whether the last request got no response. */
export const isOffline = signal(false);

/** Counts the successful POST requests of this tab. `useRead` reloads its data after each. */
export const actionCount = signal(0);

/**
 * Fetches the response of an endpoint. For a stream, it waits for the end and returns an array of
 * the lines. Rejects with a RequestError if the request fails.
 */
export async function get<T>(
  path: string,
  query: Params = {},
  abortSignal?: AbortSignal,
): Promise<T> {
  const response = await sendRequest(path, query, { signal: abortSignal ?? null });
  const isStream = response.headers.get('content-type')?.includes('ndjson');
  if (!isStream) return awaitOrMarkOffline(response.json(), abortSignal);

  const chunks: unknown[][] = [];
  for await (const lines of parseLines(response, abortSignal)) chunks.push(lines);
  return chunks.flat() as T;
}

/** Runs an action on the server and returns its result. Rejects with a RequestError if it fails. */
export async function post<T = unknown>(path: string, body: object): Promise<T> {
  const init = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  };
  const response = await sendRequest(path, {}, init);
  actionCount.value++;
  return awaitOrMarkOffline(response.json());
}

/**
 * Yields the parsed lines of a stream in the chunks in which they arrive. Throws a RequestError if
 * the stream fails, after yielding all lines before the failure. A caller that stops reading early
 * must abort `abortSignal` to close the connection.
 */
export async function* streamLines<Line>(
  path: string,
  query: Params,
  abortSignal: AbortSignal,
): AsyncGenerator<Line[]> {
  const response = await sendRequest(path, query, { signal: abortSignal });
  yield* parseLines<Line>(response, abortSignal);
}

/** Sends a request with the token. Rejects with a RequestError unless the status is 2xx. */
async function sendRequest(path: string, query: Params, init: RequestInit): Promise<Response> {
  const sentToken = token.value;
  const headers = { authorization: `Bearer ${sentToken}`, ...init.headers };
  // The URL is relative, so that the console works behind a proxy with a path prefix.
  const url = `api${path}${formatQuery(query)}`;
  const response = await awaitOrMarkOffline(fetch(url, { ...init, headers }), init.signal);
  isOffline.value = false;
  if (response.ok) return response;

  // A late response must not invalidate a token that has been set in the meantime.
  const { status } = response;
  if (status === UNAUTHORIZED && sentToken === token.value) isTokenRejected.value = true;

  // The console reports errors in JSON, but a proxy may use another format.
  const isJson = response.headers.get('content-type')?.includes('json');
  if (!isJson) throw new RequestError(`The server responded with status ${status}.`, status);
  const failure: Failure = await awaitOrMarkOffline(response.json(), init.signal);
  throw RequestError.fromFailure(failure, status);
}

/**
 * Awaits a network operation. If it fails or times out, sets `isOffline` and throws a RequestError.
 * Invalid JSON in a body counts as such a failure. If the caller cancelled the operation, rethrows
 * the original error.
 */
async function awaitOrMarkOffline<T>(
  operation: Promise<T>,
  abortSignal?: AbortSignal | null,
): Promise<T> {
  try {
    return await operation;
  } catch (error) {
    const isCancelled = abortSignal?.aborted && abortSignal.reason?.name !== 'TimeoutError';
    if (isCancelled) throw error;
    isOffline.value = true;
    throw new RequestError(
      'The server is not responding. Check that it is running.',
      'no-response',
    );
  }
}

/**
 * Parses newline-delimited JSON, and yields the lines that each network chunk completes. The server
 * ends every line with a newline, so text after the last one is incomplete and is dropped. A line
 * that is not JSON is a bug in the server, and throws a SyntaxError.
 */
async function* parseLines<Line>(
  { body }: Response,
  abortSignal?: AbortSignal,
): AsyncGenerator<Line[]> {
  if (body === null) return;
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let partialLine = '';
  while (true) {
    const { done, value: chunk } = await awaitOrMarkOffline(reader.read(), abortSignal);
    if (done) return;

    const lastNewline = chunk.lastIndexOf('\n');
    if (lastNewline < 0) {
      partialLine += chunk;
      continue;
    }
    const texts = (partialLine + chunk.slice(0, lastNewline)).split('\n');
    partialLine = chunk.slice(lastNewline + 1);
    const lines: Line[] = texts.filter((text) => text !== '').map((text) => JSON.parse(text));

    // The server sends the status before the first line, so a later failure is the last line.
    const lastLine: unknown = lines.at(-1);
    if (isFailure(lastLine)) {
      if (lines.length > 1) yield lines.slice(0, -1);
      throw RequestError.fromFailure(lastLine);
    }
    if (lines.length > 0) yield lines;
  }
}

/** Tells whether a line has only the fields of a failure. Regular lines can have `error` too. */
function isFailure(line: unknown): line is Failure {
  if (typeof line !== 'object' || line === null || !('error' in line)) return false;
  return Object.keys(line).every((key) => key === 'error' || key === 'kafkaError');
}
