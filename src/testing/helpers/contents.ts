/** Converts the contents of a message, which are its key, its value and its headers. */
import { isUtf8 } from 'node:buffer';
import { addTo } from '../../base/group-by';
import type { Header } from '../../tools/admin/messages';
import { mapValues } from './map-values';
import type { Decoding, Message, NewMessage } from './types';

interface Contents<Content> {
  readonly key: Content | null;
  readonly value: Content | null;
  readonly headers: Readonly<Record<string, Content | null | (Content | null)[]>>;
}

type OptionalContents<Content> = {
  readonly [Field in keyof Contents<Content>]?: Contents<Content>[Field] | undefined;
};

/** A message for `produce` whose contents are bytes. */
export type EncodedMessage = Contents<Buffer> & Pick<NewMessage, 'partition' | 'timestamp'>;

/**
 * An internal option of the helpers that read messages. With it, they filter as usual, but return
 * the bytes regardless of the option `as`. The control port then encodes them itself.
 */
export const KEEP_BYTES = Symbol('keep bytes');

/** Text rarely contains the control characters below this one. */
const TAB = 0x09;

/** Converts the key, the value and each header. Those that are missing or null become null. */
export function mapContents<From, To>(
  message: OptionalContents<From>,
  convert: (content: From) => To,
): Contents<To> {
  const convertNullable = (content: From | null | undefined) =>
    content === null || content === undefined ? null : convert(content);
  const headers = mapValues(message.headers ?? {}, (header) =>
    Array.isArray(header) ? header.map(convertNullable) : convertNullable(header),
  );
  return { key: convertNullable(message.key), value: convertNullable(message.value), headers };
}

/** Groups the headers of a record by name. As in KafkaJS, a repeated header becomes an array. */
export function toHeaderObject(headers: readonly Header[]): Message['headers'] {
  const valuesByName = new Map<string, Header['value'][]>();
  for (const { key, value } of headers) addTo(valuesByName, key, value);
  return mapValues(Object.fromEntries(valuesByName), (values) =>
    values.length > 1 ? values : (values[0] ?? null),
  );
}

/** Lists the headers as a record has them, with one entry for each value. */
export function toHeaderList(headers: Message['headers']): Header[] {
  return Object.entries(headers).flatMap(([key, header]) => {
    const values = Array.isArray(header) ? header : [header];
    return values.map((value) => ({ key, value }));
  });
}

/** Returns base64 if the option `as` asks for it, and otherwise reads the bytes as UTF-8. */
export function toText(bytes: Buffer, decoding: Decoding | undefined): string {
  return bytes.toString(decoding === 'base64' ? 'base64' : 'utf8');
}

/** Returns a string if the bytes are valid UTF-8, and otherwise the bytes. */
export function toStringIfUtf8(bytes: Buffer): string | Buffer {
  return isUtf8(bytes) ? bytes.toString() : bytes;
}

/** Whether the bytes are not text. That includes numbers like 00 00 00 0f, though valid UTF-8. */
export function isBinary(bytes: Buffer): boolean {
  return !isUtf8(bytes) || bytes.some((byte) => byte < TAB);
}
