/** Encodes and decodes the client in an Envelope (KIP-590): its principal and its address. */
import { message } from '../../protocol/api';
import { encodeBytes, readMessage, writeMessage } from '../../protocol/codec/codec';
import { Reader } from '../../protocol/codec/reader';
import { MalformedFrameError } from '../../protocol/errors';
import { bool, string } from '../../protocol/schema';
import type { Principal } from '../../security/principal';

/** The format of Kafka's default principals. A version (int16) precedes it. */
const PrincipalData = message({
  name: 'DefaultPrincipalData',
  versions: [0, 0],
  flexible: 0,
  dropsUnknownTags: true,
  fields: { type: string, name: string, tokenAuthenticated: bool },
});
const VERSION = 0;
const IPV4_BYTES = 4;
const IPV6_BYTES = 16;

export const encodePrincipal = ({ type, name, isTokenAuthenticated }: Principal): Buffer =>
  encodeBytes((writer) => {
    writer.ensure(2);
    writer.putInt16(VERSION);
    const tokenAuthenticated = isTokenAuthenticated === true;
    writeMessage(PrincipalData, VERSION, writer, { type, name, tokenAuthenticated });
  });

/** Returns undefined if the bytes are not a valid principal. */
export function decodePrincipal(bytes: Uint8Array | null): Principal | undefined {
  if (bytes === null) return undefined;
  const reader = new Reader(bytes);
  try {
    if (reader.int16() !== VERSION) return undefined;
    const { type, name, tokenAuthenticated } = readMessage(PrincipalData, VERSION, reader);
    return { type, name, ...(tokenAuthenticated && { isTokenAuthenticated: true }) };
  } catch (error) {
    if (error instanceof MalformedFrameError) return undefined;
    throw error;
  }
}

/** Returns the 4 or 16 bytes of an address, or 0.0.0.0 if it is not a valid one. */
export function encodeAddress(host: string): Buffer {
  const text = host.replace(/%.*/s, '');
  if (!text.includes(':')) {
    const parts = text.split('.').map(Number);
    const isAddress = parts.length === IPV4_BYTES && parts.every((part) => part >= 0 && part < 256);
    return Buffer.from(isAddress ? parts : [0, 0, 0, 0]);
  }
  const mapped = /^(?:0*:)*ffff:(\d+\.\d+\.\d+\.\d+)$/i.exec(text);
  return mapped === null ? ipv6Bytes(text) : encodeAddress(mapped[1] ?? '');
}

/** Returns undefined if the bytes are not an address. */
export function decodeAddress(bytes: Uint8Array): string | undefined {
  if (bytes.length === IPV4_BYTES) return [...bytes].join('.');
  if (bytes.length !== IPV6_BYTES) return undefined;
  const { buffer, byteOffset } = bytes;
  const view = new DataView(buffer, byteOffset, IPV6_BYTES);
  return Array.from({ length: IPV6_BYTES / 2 }, (_, at) =>
    view.getUint16(at * 2).toString(16),
  ).join(':');
}

function ipv6Bytes(text: string): Buffer {
  const [head = '', tail] = text.split('::');
  const groupsOf = (part: string): number[] =>
    part === '' ? [] : part.split(':').map((group) => Number.parseInt(group, 16));
  const first = groupsOf(head);
  const last = tail === undefined ? [] : groupsOf(tail);
  const missing = Math.max(0, IPV6_BYTES / 2 - first.length - last.length);
  const bytes = Buffer.alloc(IPV6_BYTES);
  [...first, ...new Array<number>(missing).fill(0), ...last].slice(0, 8).forEach((group, at) => {
    bytes.writeUInt16BE(Number.isNaN(group) ? 0 : group & 0xffff, at * 2);
  });
  return bytes;
}
