/** Calls the endpoints of src/tools/console. Views mostly use the hooks in `hooks.ts` instead. */
import { signal } from '@preact/signals';
import type { Action, Read, Stream } from '../../src/tools/console/endpoint';
import type { Failure } from '../../src/tools/console/failures';
import { type Params, queryOf } from './route';
import { isRejected, token } from './token';

/** The type of a server value after JSON serialization. */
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

export class RequestError extends Error {
  constructor(
    message: string,
    /** The HTTP status, or 0 if the server did not respond. */
    readonly status: number,
    /** Kafka's name for the error, if it has one. */
    readonly kafkaError?: string,
  ) {
    super(message);
  }
}

/** Whether the last request got no response. */
export const isOffline = signal(false);

/** Runs a step that uses the network, and gives its failure a readable message. */
async function overNetwork<T>(step: Promise<T>, abort?: AbortSignal | null): Promise<T> {
  try {
    return await step;
  } catch (error) {
    if (abort?.aborted && abort.reason?.name !== 'TimeoutError') throw error;
    isOffline.value = true;
    throw new RequestError('The server is not responding. Check that it is running.', 0);
  }
}

/** Sends a request with the token. Rejects with a RequestError unless it succeeds. */
async function request(path: string, query: Params, init: RequestInit): Promise<Response> {
  const sent = token.value;
  const headers = { authorization: `Bearer ${sent}`, ...init.headers };
  // The URL is relative, so that the console works behind a proxy with a prefix.
  const url = `api${path}${queryOf(query)}`;
  const response = await overNetwork(fetch(url, { ...init, headers }), init.signal);
  isOffline.value = false;
  if (response.ok) return response;
  if (response.status === 401 && sent === token.value) isRejected.value = true;
  // A proxy may respond in another format.
  const { error, kafkaError }: Failure = response.headers.get('content-type')?.includes('json')
    ? await overNetwork(response.json(), init.signal)
    : { error: `The server responded with status ${response.status}.` };
  throw new RequestError(error, response.status, kafkaError);
}

/** `path` is the part after `/api`. A stream that ends gives an array of its lines. */
export async function get<T>(path: string, query: Params = {}, abort?: AbortSignal): Promise<T> {
  const response = await request(path, query, { signal: abort ?? null });
  const isStream = response.headers.get('content-type')?.includes('ndjson');
  if (!isStream) return overNetwork(response.json(), abort);
  const all: unknown[][] = [];
  for await (const some of linesOf(response, abort)) all.push(some);
  return all.flat() as T;
}

/** Counts the actions of this tab. After each, all reads are repeated. */
export const actionCount = signal(0);

export async function post<T = unknown>(path: string, body: object): Promise<T> {
  const headers = { 'content-type': 'application/json' };
  const response = await request(path, {}, { method: 'POST', headers, body: JSON.stringify(body) });
  actionCount.value++;
  return overNetwork(response.json());
}

/** Yields the lines of a stream in the chunks in which they arrive. */
export async function* lines<T>(
  path: string,
  query: Params,
  abort: AbortSignal,
): AsyncGenerator<T[]> {
  yield* linesOf<T>(await request(path, query, { signal: abort }), abort);
}

async function* linesOf<T>({ body }: Response, abort?: AbortSignal): AsyncGenerator<T[]> {
  if (body === null) return;
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (;;) {
    const { done, value } = await overNetwork(reader.read(), abort);
    if (done) return;
    const strings = value.split('\n');
    strings[0] = rest + strings[0];
    rest = strings.pop() ?? '';
    const parsed = strings.filter((text) => text !== '').map((text) => JSON.parse(text));
    // The status is sent before the first line, so a later failure arrives as the last line.
    const failure = isFailure(parsed.at(-1)) ? (parsed.pop() as Failure) : undefined;
    if (parsed.length > 0) yield parsed;
    if (failure) throw new RequestError(failure.error, 200, failure.kafkaError);
  }
}

const isFailure = (line: object | undefined): boolean =>
  /^error(,kafkaError)?$/.test(Object.keys(line ?? {}).join());
