/** Serializes messages for a response of the control port, without losing a byte or a digit. */
import { isUtf8 } from 'node:buffer';
import { mapping, type Steps } from '../../base/steps';
import type { ValueType } from '../../base/value-types';
import type { Decoded } from '../../tools/schemas/formats/jobs';
import { getDecodedJson } from '../../tools/schemas/messages';
import { mapContents } from '../helpers/contents';
import type { ReadMessage } from '../helpers/decoded';
import { RawJson, stringifyExactly } from '../helpers/exact-json';
import { mapValues } from '../helpers/map-values';

/** The fields of a request that decide how its messages are returned. */
export interface MessageFormat {
  readonly as: 'string' | 'json' | 'base64';
  /** Whether to add the field `decoded` to the messages that have a schema id. */
  readonly decoded: boolean;
}

/** The description of all types in one schema. */
export type TypeTable = ValueType['table'];

/**
 * A decoded key or value in a response. A type table can be long, so a response contains each one
 * only once. Later parts have its index, which counts the tables in the order of their appearance.
 */
export type CompactDecoded =
  | {
      readonly json: string;
      readonly type: { readonly table: TypeTable | number; readonly row: number };
    }
  | { readonly problem: string };

/** Returns the JSON array of the messages. With `as: 'json'`, the helper has checked each value. */
export function* stringifyMessages(
  messages: readonly ReadMessage[],
  format: MessageFormat,
): Steps<string> {
  const tableIndexes = new Map<TypeTable, number>();
  const items = yield* mapping(messages, (message) => {
    const fields = toJsonFields(message, format);
    if (format.decoded && message.decoded !== undefined) {
      fields.decoded = mapValues(message.decoded, (part) => internTypeTable(part, tableIndexes));
    }
    return stringifyExactly(fields);
  });
  return `[${items.join(',')}]`;
}

function toJsonFields(message: ReadMessage, format: MessageFormat): Record<string, unknown> {
  const { decoded: _decoded, ...publicFields } = message;
  const contents = mapContents(message, (bytes: Buffer) => encodeBytes(bytes, format));
  const fields: Record<string, unknown> = { ...publicFields, ...contents };
  if (format.as !== 'json') return fields;

  const keyJson = getDecodedJson(message, 'key');
  const valueJson = getDecodedJson(message, 'value') ?? message.value?.toString();
  if (keyJson !== undefined) fields.key = new RawJson(keyJson);
  if (valueJson !== undefined) fields.value = new RawJson(valueJson);
  return fields;
}

function encodeBytes(bytes: Buffer, format: MessageFormat): string | { $base64: string } {
  if (format.as === 'base64') return bytes.toString('base64');
  return isUtf8(bytes) ? bytes.toString() : { $base64: bytes.toString('base64') };
}

/** Replaces a type table that `tableIndexes` has with its index, and registers a new one there. */
function internTypeTable(part: Decoded, tableIndexes: Map<TypeTable, number>): CompactDecoded {
  if ('problem' in part) return part;
  const { table, row } = part.type;
  const index = tableIndexes.get(table);
  if (index === undefined) tableIndexes.set(table, tableIndexes.size);
  return { ...part, type: { table: index ?? table, row } };
}
