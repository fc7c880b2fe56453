/**
 * Turns a result into a response body, in chunks. The state has schemas of megabytes, and a client
 * that does not read its response must not keep a copy of them in memory.
 */
import { nextTurn } from '../../base/next-turn';
import type { StepClock } from '../../base/steps';

/** The length of a chunk in UTF-16 code units. */
const CHUNK_LENGTH = 16 * 1024;
/** Higher code points take two code units, a surrogate pair. */
const MAX_SINGLE_UNIT_CODE_POINT = 0xffff;

/** A short body is one string. The chunks of a long one are built as the client reads them. */
export type ResponseBody = string | AsyncIterable<string>;

/** Encodes the result of a handler: a string as it is, and anything else as JSON. */
export function encodeResponse(clock: StepClock, result: unknown): ResponseBody {
  const pieces = typeof result === 'string' ? sliceText(result) : encodeJson(result);
  const chunks = joinIntoChunks(pieces);
  const firstChunk = chunks.next().value ?? '';
  if (firstChunk.length < CHUNK_LENGTH) return firstChunk;
  return streamChunks(clock, firstChunk, chunks);
}

/** Whether a value is encoded as an array, which every iterable object is. */
export function isList(value: unknown): value is Iterable<unknown> {
  return typeof value === 'object' && value !== null && Symbol.iterator in value;
}

async function* streamChunks(
  clock: StepClock,
  firstChunk: string,
  laterChunks: Iterable<string>,
): AsyncIterable<string> {
  yield firstChunk;
  for (const chunk of laterChunks) {
    yield chunk;
    await nextTurn(clock);
  }
}

/** Joins short pieces, so that only the last chunk is shorter than CHUNK_LENGTH. */
function* joinIntoChunks(pieces: Iterable<string>): Generator<string, undefined> {
  let chunk = '';
  for (const piece of pieces) {
    chunk += piece;
    if (chunk.length < CHUNK_LENGTH) continue;
    yield chunk;
    chunk = '';
  }
  if (chunk !== '') yield chunk;
}

/** Never cuts a surrogate pair, because each half would be encoded as an invalid character. */
function* sliceText(text: string): Generator<string> {
  let start = 0;
  while (start < text.length) {
    let end = start + CHUNK_LENGTH;
    const lastCodePoint = text.codePointAt(end - 1) ?? 0;
    if (lastCodePoint > MAX_SINGLE_UNIT_CODE_POINT) end += 1;
    yield text.slice(start, end);
    start = end;
  }
}

/** Returns the text of `JSON.stringify` in pieces. It supports only plain data and iterables. */
function encodeJson(value: unknown): Iterable<string> {
  if (typeof value === 'string' && value.length > CHUNK_LENGTH) return encodeLongString(value);
  if (isList(value)) return encodeList(value);
  if (typeof value === 'object' && value !== null) return encodeObject(value);
  return [JSON.stringify(value ?? null)];
}

function* encodeLongString(text: string): Generator<string> {
  yield '"';
  for (const slice of sliceText(text)) {
    const withoutQuotes = JSON.stringify(slice).slice(1, -1);
    yield withoutQuotes;
  }
  yield '"';
}

function* encodeList(items: Iterable<unknown>): Generator<string> {
  let isFirst = true;
  yield '[';
  for (const item of items) {
    if (!isFirst) yield ',';
    isFirst = false;
    yield* encodeJson(item);
  }
  yield ']';
}

function* encodeObject(object: object): Generator<string> {
  const fields = Object.entries(object).filter(([, value]) => value !== undefined);
  yield '{';
  for (const [index, [name, value]] of fields.entries()) {
    if (index > 0) yield ',';
    yield* encodeJson(name);
    yield ':';
    yield* encodeJson(value);
  }
  yield '}';
}
