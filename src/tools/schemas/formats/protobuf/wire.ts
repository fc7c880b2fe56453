/**
 * Reads and writes the framing of Protobuf's binary encoding, in which a message is a series of
 * tagged values. See https://protobuf.dev/programming-guides/encoding/.
 */
import { type DescMessage, ScalarType } from '@bufbuild/protobuf';
import { BinaryReader, type BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { DataError } from '../format';
import { describeFieldPath } from '../values';
import { type ElementType, getElementType, isGroup, isMessage, type RecordField } from './fields';

/** One tagged value. A field can occur any number of times in a message. */
export interface Occurrence {
  readonly fieldNumber: number;
  readonly wireType: WireType;
  /** The value without its tags and its length. */
  readonly body: Uint8Array;
  /** The position of its tag in the message. */
  readonly start: number;
  /** The position after its last byte. */
  readonly end: number;
}

/** Returns the wire type of one value of the field, if it is not packed. */
export function getFieldWireType(field: RecordField): WireType {
  return isGroup(field) ? WireType.StartGroup : getWireType(getElementType(field));
}

/** Returns the wire type of a value that is neither packed nor a group. */
export function getWireType(type: ElementType): WireType {
  switch (type) {
    case ScalarType.STRING:
    case ScalarType.BYTES:
      return WireType.LengthDelimited;
    case ScalarType.DOUBLE:
    case ScalarType.FIXED64:
    case ScalarType.SFIXED64:
      return WireType.Bit64;
    case ScalarType.FLOAT:
    case ScalarType.FIXED32:
    case ScalarType.SFIXED32:
      return WireType.Bit32;
    default:
      return isMessage(type) ? WireType.LengthDelimited : WireType.Varint;
  }
}

/**
 * Splits a message into its tagged values. Throws a DataError that names `path` if the bytes are
 * malformed. `onOccurrence` runs after each value, and can throw to enforce a limit.
 */
export function readOccurrences(
  bytes: Uint8Array,
  path: string,
  onOccurrence?: () => void,
): Occurrence[] {
  const reader = new BinaryReader(bytes);
  const occurrences: Occurrence[] = [];
  while (reader.pos < reader.len) {
    occurrences.push(guardRead(path, () => readOccurrence(reader)));
    onOccurrence?.();
  }
  return occurrences;
}

function readOccurrence(reader: BinaryReader): Occurrence {
  const start = reader.pos;
  const [fieldNumber, wireType] = reader.tag();
  const tagSize = reader.pos - start;
  let body =
    wireType === WireType.LengthDelimited ? reader.bytes() : reader.skip(wireType, fieldNumber);
  // Skipping a group includes its end tag. The two tags differ only in their lowest three bits, so
  // they are equally long, provided that the writer does not pad its varints.
  if (wireType === WireType.StartGroup) body = body.subarray(0, -tagSize);
  return { fieldNumber, wireType, body, start, end: reader.pos };
}

/** Writes a value with its tag, and with the length or end tag that its wire type needs. */
export function writeOccurrence(
  writer: BinaryWriter,
  fieldNumber: number,
  wireType: WireType,
  body: Uint8Array,
): void {
  writer.tag(fieldNumber, wireType);
  if (wireType === WireType.LengthDelimited) writer.uint32(body.length);
  writer.raw(body);
  if (wireType === WireType.StartGroup) writer.tag(fieldNumber, WireType.EndGroup);
}

/** Calls `read`, and turns the plain errors of the library's reader into a DataError for `path`. */
export function guardRead<Value>(path: string, read: () => Value): Value {
  try {
    return read();
  } catch (cause) {
    throw new DataError(`${describeFieldPath(path)} is cut off, or is not Protobuf.`, { cause });
  }
}

/** Throws a DataError if the message uses the legacy framing of message sets. */
export function rejectMessageSet({ proto, typeName }: DescMessage): void {
  if (proto.options?.messageSetWireFormat !== true) return;
  throw new DataError(`${typeName} has message_set_wire_format, which ottla does not support.`);
}
