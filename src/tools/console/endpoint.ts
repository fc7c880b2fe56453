/**
 * The console's three kinds of endpoints: reads, streams and actions. `mount.ts` serves them below
 * `/api`, and the page derives the types of its responses from their definitions.
 */
import type { HttpRequest } from '../http/types';
import type { Body } from './arguments';
import type { ConsoleContext } from './context';

const DEFAULT_MAX_BODY_BYTES = 1024 * 1024;

/**
 * A handler with a fixed path. Names of topics and groups go in the query or the body, because a
 * group can be called `..`, which would change the path.
 */
export type Endpoint = Read<unknown> | Stream<unknown> | Action<unknown>;

export interface Read<Data> {
  readonly kind: 'read';
  readonly path: string;
  handle(context: ConsoleContext, request: HttpRequest): Data | Promise<Data>;
}

export interface Stream<Line> {
  readonly kind: 'stream';
  readonly path: string;
  handle(context: ConsoleContext, request: HttpRequest): AsyncIterable<Line>;
}

export interface Action<Data> {
  readonly kind: 'action';
  readonly path: string;
  readonly maxBodyBytes: number;
  /** Whether this is a POST only because its input does not fit into a URL. */
  readonly changesNothing: boolean;
  handle(context: ConsoleContext, body: Body, request: HttpRequest): Data | Promise<Data>;
}

/** Defines a GET without side effects. It responds with JSON, in which each bigint is a string. */
export function defineRead<Data>(path: string, handle: Read<Data>['handle']): Read<Data> {
  return { kind: 'read', path, handle };
}

/**
 * Defines a GET without side effects that sends one line of JSON for each item. It must end soon
 * after `request.signal` is aborted. The response begins with the first item: an error before that
 * sets the status, and a later one becomes the last line, a `Failure`.
 */
export function defineStream<Line>(path: string, handle: Stream<Line>['handle']): Stream<Line> {
  return { kind: 'stream', path, handle };
}

/**
 * Defines a POST whose body is a JSON object. A read-only console rejects it, unless
 * `changesNothing` is set.
 */
export function defineAction<Data>(
  path: string,
  handle: Action<Data>['handle'],
  { maxBodyBytes = DEFAULT_MAX_BODY_BYTES, changesNothing = false } = {},
): Action<Data> {
  return { kind: 'action', path, handle, maxBodyBytes, changesNothing };
}
