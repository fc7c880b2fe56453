/**
 * Encodes and decodes messages. The codec of each message version is compiled on first use.
 *
 * Decoding invalid bytes always throws MalformedFrameError. Encoding an invalid value always throws
 * EncodingError: a string that is too long, a number out of range, an unexpected null, a missing
 * required field, or a value in a field that does not exist in the version and is not ignorable.
 */
import { types } from 'node:util';
import { InvariantError, invariant } from '../../base/invariant';
import type {
  AnyApi,
  AnyMessage,
  MessageDraft,
  MessageOf,
  RequestDraft,
  RequestOf,
  ResponseDraft,
  ResponseOf,
} from '../api';
import { EncodingError, MalformedFrameError } from '../errors';
import { structWithDefaults } from '../schema';
import { compileDecoder, type Decode } from './decoder';
import { compileEncoder, type Encode } from './encoder';
import { invalidFieldPath } from './invalid-field';
import { Reader } from './reader';
import { Writer } from './writer';

/** Reads a message at the reader's position. Record sets are views of the reader's buffer. */
export function readMessage<M extends AnyMessage>(
  message: M,
  version: number,
  reader: Reader,
): MessageOf<M> {
  return decoderOf(message, version)(reader) as MessageOf<M>;
}

/** Writes a message. If encoding fails, part of the message may already be written. */
export function writeMessage<M extends AnyMessage>(
  message: M,
  version: number,
  writer: Writer,
  value: MessageDraft<M>,
): void {
  const encode = encoderOf(message, version);
  try {
    encode(writer, value);
  } catch (error) {
    throw named(error, message, version, value);
  }
}

/** Decodes a message that must fill all of the bytes. */
export function decodeMessage<M extends AnyMessage>(
  message: M,
  version: number,
  bytes: Uint8Array,
): MessageOf<M> {
  const reader = new Reader(bytes);
  const value = readMessage(message, version, reader);
  if (reader.remaining > 0) throw new MalformedFrameError(`extra bytes after ${message.name}`);
  return value;
}

/** Encodes a message into a new buffer of exactly its size. */
export function encodeMessage<M extends AnyMessage>(
  message: M,
  version: number,
  value: MessageDraft<M>,
): Buffer {
  return encodeBytes((writer) => writeMessage(message, version, writer, value));
}

/** Returns everything that `write` writes in one buffer of exactly its size. */
export function encodeBytes(write: (writer: Writer) => void): Buffer {
  // Reuse one writer; only a nested call needs another one.
  const writer = spare ?? new Writer();
  spare = undefined;
  try {
    write(writer);
    return writer.takeBytes();
  } finally {
    writer.drop();
    spare = writer;
  }
}

/** Fills in the default of every missing field, as if the message had been decoded. */
export function withDefaults<M extends AnyMessage>(
  message: M,
  draft: MessageDraft<M>,
): MessageOf<M> {
  return structWithDefaults(message.shape, draft) as MessageOf<M>;
}

/** Reads a request's body, after its header. As in Kafka, extra bytes at the end are ignored. */
export function decodeRequest<A extends AnyApi>(
  api: A,
  version: number,
  reader: Reader,
): RequestOf<A> {
  return readMessage(api.request, version, reader) as RequestOf<A>;
}

/** Writes the body of a request, after its header. */
export function encodeRequest<A extends AnyApi>(
  api: A,
  version: number,
  writer: Writer,
  request: RequestDraft<A>,
): void {
  writeMessage(api.request, version, writer, request);
}

/** Reads the body of a response, after its header. */
export function decodeResponse<A extends AnyApi>(
  api: A,
  version: number,
  reader: Reader,
): ResponseOf<A> {
  return readMessage(api.response, version, reader) as ResponseOf<A>;
}

/** Writes the body of a response, after its header. */
export function encodeResponse<A extends AnyApi>(
  api: A,
  version: number,
  writer: Writer,
  response: ResponseDraft<A>,
): void {
  writeMessage(api.response, version, writer, response);
}

const decoders = new WeakMap<AnyMessage, (Decode | undefined)[]>();
const encoders = new WeakMap<AnyMessage, (Encode | undefined)[]>();
let spare: Writer | undefined;

function decoderOf(message: AnyMessage, version: number): Decode {
  return decoders.get(message)?.[version] ?? compiled(decoders, message, version, compileDecoder);
}

function encoderOf(message: AnyMessage, version: number): Encode {
  return encoders.get(message)?.[version] ?? compiled(encoders, message, version, compileEncoder);
}

function compiled<C>(
  codecs: WeakMap<AnyMessage, (C | undefined)[]>,
  message: AnyMessage,
  version: number,
  compile: (message: AnyMessage, version: number) => C,
): C {
  const { name, versions } = message;
  invariant(
    Number.isInteger(version) && version >= versions[0] && version <= versions[1],
    `${name} has no version ${version}`,
  );
  const codec = compile(message, version);
  const list = codecs.get(message) ?? [];
  codecs.set(message, list);
  list[version] = codec;
  return codec;
}

function named(error: unknown, message: AnyMessage, version: number, value: unknown): unknown {
  // Check the name: inside a test runner, Node's own TypeErrors are not `instanceof TypeError`.
  const isTypeError = types.isNativeError(error) && error.name === 'TypeError';
  if (!(error instanceof InvariantError || isTypeError)) return error;
  const path = invalidFieldPath(message.shape, version, value);
  const where = path === undefined ? '' : ` ${path}:`;
  return new EncodingError(`${message.name} ${version}:${where} ${error.message}`);
}
