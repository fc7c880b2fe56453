/**
 * Turns a result into a response body, in chunks. The state has schemas of megabytes, and a client
 * that does not read its response must not keep a copy of them in memory.
 */
import { nextTurn } from '../../base/next-turn';
import type { StepClock } from '../../base/steps';

/** In characters. */
const CHUNK_LENGTH = 16 * 1024;

/** A string is sent as it is, and anything else as JSON. A short body is one string. */
export function responseOf(clock: StepClock, result: unknown): string | AsyncIterable<string> {
  const chunks = joined(typeof result === 'string' ? slicesOf(result) : jsonOf(result));
  const first = chunks.next().value ?? '';
  if (first.length < CHUNK_LENGTH) return first;
  return (async function* () {
    yield first;
    for (const chunk of chunks) {
      yield chunk;
      await nextTurn(clock);
    }
  })();
}

/** Only the last chunk is shorter than CHUNK_LENGTH. */
function* joined(parts: Iterable<string>): Generator<string, undefined> {
  let chunk = '';
  for (const part of parts) {
    chunk += part;
    if (chunk.length < CHUNK_LENGTH) continue;
    yield chunk;
    chunk = '';
  }
  if (chunk !== '') yield chunk;
}

/** Never cuts a surrogate pair, because each half would be encoded as an invalid character. */
function* slicesOf(text: string): Generator<string> {
  for (let start = 0, end = 0; start < text.length; start = end) {
    end = start + CHUNK_LENGTH;
    if ((text.codePointAt(end - 1) ?? 0) > 0xffff) end += 1;
    yield text.slice(start, end);
  }
}

/** The text of `JSON.stringify` in parts, for plain data. Any iterable counts as an array. */
function* jsonOf(value: unknown): Generator<string> {
  if (typeof value === 'string' && value.length > CHUNK_LENGTH) {
    yield '"';
    for (const slice of slicesOf(value)) yield JSON.stringify(slice).slice(1, -1);
    yield '"';
  } else if (typeof value !== 'object' || value === null) yield JSON.stringify(value ?? null);
  else if (Symbol.iterator in value) {
    let count = 0;
    yield '[';
    for (const item of value as Iterable<unknown>) {
      if (count++ > 0) yield ',';
      yield* jsonOf(item);
    }
    yield ']';
  } else {
    const members = Object.entries(value).filter(([, member]) => member !== undefined);
    yield '{';
    for (const [at, [name, member]] of members.entries()) {
      if (at > 0) yield ',';
      yield* jsonOf(name);
      yield ':';
      yield* jsonOf(member);
    }
    yield '}';
  }
}
