/** The three kinds of endpoints. `mount.ts` serves them below `/api`. */
import type { HttpRequest } from '../http/types';
import type { Body } from './arguments';
import type { ConsoleContext } from './context';

/** Names of topics and groups go in the query or the body, because a group can be called `..`. */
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
  readonly changesNothing: boolean;
  handle(context: ConsoleContext, body: Body, request: HttpRequest): Data | Promise<Data>;
}

/** A GET that changes nothing. The result goes out as JSON, with each bigint as a string. */
export function read<Data>(path: string, handle: Read<Data>['handle']): Read<Data> {
  return { kind: 'read', path, handle };
}

/**
 * A GET that changes nothing, and sends one line of JSON for each item. It must end soon after
 * `request.signal` is aborted. The response begins with the first item: an error before it sets the
 * status, and a later one becomes the last line, a `Failure`.
 */
export function stream<Line>(path: string, handle: Stream<Line>['handle']): Stream<Line> {
  return { kind: 'stream', path, handle };
}

/**
 * A POST with a JSON object, by default of at most 1 MiB. Read-only mode rejects it, unless it
 * `changesNothing` and is a POST only because its input does not fit into a URL.
 */
export function action<Data>(
  path: string,
  handle: Action<Data>['handle'],
  { maxBodyBytes = 1024 * 1024, changesNothing = false } = {},
): Action<Data> {
  return { kind: 'action', path, handle, maxBodyBytes, changesNothing };
}
