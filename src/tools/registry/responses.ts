/**
 * Turns a result into a response body, in pieces. The state has schemas of megabytes, and a client
 * that does not read its response must not keep a copy of them in memory.
 */
import { nextTurn } from '../../base/next-turn';
import type { StepClock } from '../../base/steps';

/** In characters. */
const PIECE_LENGTH = 16 * 1024;

/** A string is sent as it is, and anything else as JSON. A short body is one string. */
export function responseOf(clock: StepClock, result: unknown): string | AsyncIterable<string> {
  const pieces = joined(typeof result === 'string' ? slicesOf(result) : jsonOf(result));
  const first = pieces.next().value ?? '';
  if (first.length < PIECE_LENGTH) return first;
  return (async function* () {
    yield first;
    for (const piece of pieces) {
      yield piece;
      await nextTurn(clock);
    }
  })();
}

/** Only the last piece is shorter than PIECE_LENGTH. */
function* joined(parts: Iterable<string>): Generator<string, undefined> {
  let piece = '';
  for (const part of parts) {
    piece += part;
    if (piece.length < PIECE_LENGTH) continue;
    yield piece;
    piece = '';
  }
  if (piece !== '') yield piece;
}

/** Never cuts a surrogate pair, because each half would be encoded as an invalid character. */
function* slicesOf(text: string): Generator<string> {
  for (let start = 0, end = 0; start < text.length; start = end) {
    end = start + PIECE_LENGTH;
    if ((text.codePointAt(end - 1) ?? 0) > 0xffff) end += 1;
    yield text.slice(start, end);
  }
}

/** The text of `JSON.stringify` in parts, for plain data. Any iterable counts as an array. */
function* jsonOf(value: unknown): Generator<string> {
  if (typeof value === 'string' && value.length > PIECE_LENGTH) {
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
