/**
 * Request and response headers, and complete frames. The header version depends only on the API and
 * its version.
 */
import { type AnyApi, type MessageOf, message, type RequestDraft, type ResponseDraft } from './api';
import { ApiVersions, apiByKey } from './apis';
import { encodeRequest, encodeResponse, readMessage, writeMessage } from './codec/codec';
import type { Reader } from './codec/reader';
import type { Writer } from './codec/writer';
import { MalformedFrameError } from './errors';
import { int16, int32, string } from './schema';

export const RequestHeader = message({
  name: 'RequestHeader',
  versions: [0, 2],
  flexible: 2,
  dropsUnknownTags: true,
  fields: {
    requestApiKey: int16,
    requestApiVersion: int16,
    correlationId: int32,
    // Never compact, so that a node can read it without knowing the version (KIP-482).
    clientId: string.nullable().since(1).inflexible(),
  },
});

export const ResponseHeader = message({
  name: 'ResponseHeader',
  versions: [0, 1],
  flexible: 1,
  dropsUnknownTags: true,
  fields: {
    correlationId: int32,
  },
});

/** A request header and the API that it names. */
export type ParsedRequestHeader = MessageOf<typeof RequestHeader> & { readonly api: AnyApi };

/**
 * Reads a request header; the body follows. The API version may be unsupported. An unknown API key
 * throws MalformedFrameError, because the format of its header is unknown.
 */
export function readRequestHeader(reader: Reader): ParsedRequestHeader {
  // Every request has a header, and reading it here is faster than the generated decoder.
  const key = reader.int16();
  const version = reader.int16();
  const api = apiByKey(key);
  if (api === undefined) throw new MalformedFrameError(`unknown API key ${key}`);
  const correlationId = reader.int32();
  const clientId = reader.nullableString();
  const tagCount = requestHeaderVersion(api, version) === 2 ? reader.tagCount() : 0;
  for (let index = 0; index < tagCount; index++) {
    reader.uvarint();
    reader.skip(reader.uvarint());
  }
  return { api, requestApiKey: key, requestApiVersion: version, correlationId, clientId };
}

function writeRequestHeader(
  writer: Writer,
  api: AnyApi,
  version: number,
  correlationId: number,
  clientId: string | null,
): void {
  writeMessage(RequestHeader, requestHeaderVersion(api, version), writer, {
    requestApiKey: api.key,
    requestApiVersion: version,
    correlationId,
    clientId,
  });
}

/** Reads a response header and returns its correlation id; the body follows. */
export function readResponseHeader(reader: Reader, api: AnyApi, version: number): number {
  return readMessage(ResponseHeader, responseHeaderVersion(api, version), reader).correlationId;
}

function writeResponseHeader(
  writer: Writer,
  api: AnyApi,
  version: number,
  correlationId: number,
): void {
  // By hand, because every response has one. Version 1 ends with the number of tagged fields.
  writer.int32(correlationId);
  if (responseHeaderVersion(api, version) === 1) writer.uvarint(0);
}

/** Writes a complete frame: length, header and body. Writes nothing if encoding fails. */
export function writeRequestFrame<A extends AnyApi>(
  writer: Writer,
  api: A,
  version: number,
  correlationId: number,
  clientId: string | null,
  request: RequestDraft<A>,
): void {
  writeFrame(writer, () => {
    writeRequestHeader(writer, api, version, correlationId, clientId);
    encodeRequest(api, version, writer, request);
  });
}

/** Writes a complete frame: length, header and body. Writes nothing if encoding fails. */
export function writeResponseFrame<A extends AnyApi>(
  writer: Writer,
  api: A,
  version: number,
  correlationId: number,
  response: ResponseDraft<A>,
): void {
  writeFrame(writer, () => {
    writeResponseHeader(writer, api, version, correlationId);
    encodeResponse(api, version, writer, response);
  });
}

/** Writes a complete frame around an encoded header and body. */
export function writeEncodedFrame(writer: Writer, bytes: Uint8Array): void {
  writeFrame(writer, () => writer.raw(bytes));
}

const requestHeaderVersion = (api: AnyApi, version: number): number =>
  version >= api.flexibleSince ? 2 : 1;

/**
 * ApiVersions always uses header version 0, because the client does not know yet which versions the
 * node supports (KIP-511).
 */
const responseHeaderVersion = (api: AnyApi, version: number): number =>
  version >= api.flexibleSince && api.key !== ApiVersions.key ? 1 : 0;

function writeFrame(writer: Writer, write: () => void): void {
  writer.beginFrame();
  try {
    write();
  } catch (error) {
    writer.abandonFrame();
    throw error;
  }
  writer.endFrame();
}
