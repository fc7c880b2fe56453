/**
 * Selects the message of a record, since a .proto file can have many. In Confluent's format, the
 * payload starts with the path to its message: a count, and then one index for each level of
 * nesting, all as zigzag varints. A count of zero is short for the first message of the file.
 */
import type { DescFile, DescMessage } from '@bufbuild/protobuf';
import { nestedTypes } from '@bufbuild/protobuf/reflect';
import { BinaryReader, BinaryWriter } from '@bufbuild/protobuf/wire';
import { DataError } from '../format';
import { isGroup } from './fields';
import { guardRead } from './wire';

/** A tag has the wire type in its lowest bits, and the field number above them. */
const WIRE_TYPE_BITS = 3;
/** An error in the indexes concerns the whole value, whose field path is empty. */
const ROOT_PATH = '';

type Parent = DescFile | DescMessage;

interface PayloadParts {
  readonly message: DescMessage;
  /** The bytes after the indexes. */
  readonly body: Buffer;
}

/** Returns all messages of the file, including the nested ones. */
export function listMessages(file: DescFile): DescMessage[] {
  return [...nestedTypes(file)].filter((type) => type.kind === 'message');
}

/**
 * Returns the message with this name, which may lack the package. Without a name, it returns the
 * first message. Throws a DataError if there is no such message.
 */
export function selectMessage(file: DescFile, name: string | undefined): DescMessage {
  const messages = listMessages(file);
  const [firstMessage] = messages;
  if (firstMessage === undefined) throw new DataError('The schema has no message at all.');
  if (name === undefined) return firstMessage;

  const findMessage = (fullName: string) => messages.find(({ typeName }) => typeName === fullName);
  const message = findMessage(name) ?? findMessage(`${file.proto.package}.${name}`);
  if (message !== undefined) return message;
  const typeNames = messages.map(({ typeName }) => typeName).join(', ');
  throw new DataError(`The schema has no message ${name}. It has: ${typeNames}.`);
}

/**
 * Splits a payload after its indexes. Invalid indexes cause a DataError, unless the payload starts
 * with a field of the first message. Then all of it is the body of that message.
 */
export function splitPayload(file: DescFile, payload: Buffer): PayloadParts {
  const reader = new BinaryReader(payload);
  try {
    const message = readIndexes(file, reader);
    return { message, body: payload.subarray(reader.pos) };
  } catch (error) {
    if (!(error instanceof DataError)) throw error;
    // @kafkajs/confluent-schema-registry writes no indexes, but starts with a field's tag.
    const tag = guardRead(ROOT_PATH, () => new BinaryReader(payload).uint32());
    const fieldNumber = tag >>> WIRE_TYPE_BITS;
    const [firstMessage] = file.messages;
    if (!firstMessage?.fields.some((field) => field.number === fieldNumber)) throw error;
    return { message: firstMessage, body: payload };
  }
}

/** Returns the start of a payload. Throws a DataError for a group or an ambiguous index. */
export function encodeIndexes(message: DescMessage): Uint8Array {
  const indexes: number[] = [];
  for (let child: DescMessage | undefined = message; child !== undefined; child = child.parent) {
    indexes.unshift(getUnambiguousIndex(child));
  }

  const writer = new BinaryWriter();
  const isFirstMessage = indexes.length === 1 && indexes[0] === 0;
  if (isFirstMessage) return writer.sint32(0).finish();
  writer.sint32(indexes.length);
  for (const index of indexes) writer.sint32(index);
  return writer.finish();
}

function readIndexes(file: DescFile, reader: BinaryReader): DescMessage {
  const readInteger = () => guardRead(ROOT_PATH, () => reader.sint32());
  const count = readInteger();
  if (count < 0) throw new DataError('The record does not start with the indexes of its message.');
  if (count === 0) return resolveIndex(file, 0);

  let message = resolveIndex(file, readInteger());
  for (let level = 1; level < count; level++) message = resolveIndex(message, readInteger());
  return message;
}

function getUnambiguousIndex(message: DescMessage): number {
  const parent = message.parent ?? message.file;
  const index = listIndexedChildren(parent).names.indexOf(message.name);
  if (index === -1) throw new DataError(`${message.typeName} is a group, so it has no index.`);
  // This throws if readers could take the index for another message.
  resolveIndex(parent, index);
  return index;
}

/**
 * Some serializers count groups and others do not, and the stored text lacks their positions. So
 * each group can have raised the index by one, and the index is valid only if one message remains.
 */
function resolveIndex(parent: Parent, index: number): DescMessage {
  const { names, groupCount } = listIndexedChildren(parent);
  const candidateNames = index < 0 ? [] : names.slice(Math.max(0, index - groupCount), index + 1);
  const children = parent.kind === 'file' ? parent.messages : parent.nestedMessages;
  const [message, alternative] = children.filter(({ name }) => candidateNames.includes(name));

  const parentName = parent.kind === 'file' ? 'the schema' : parent.typeName;
  if (message === undefined) {
    throw new DataError(
      `The record names the message at index ${index} of ${parentName}, which does not exist.`,
    );
  }
  if (alternative !== undefined) {
    throw new DataError(
      `The record names the message at index ${index} of ${parentName}, ` +
        `which can be ${message.name} or ${alternative.name} because of a group.`,
    );
  }
  return message;
}

/**
 * Returns the names of the messages that an index counts, and how many groups are beside them. The
 * entries of maps count at the positions where the descriptor has them.
 */
function listIndexedChildren(parent: Parent): { names: string[]; groupCount: number } {
  const isFile = parent.kind === 'file';
  const children = isFile ? parent.proto.messageType : parent.proto.nestedType;
  const fields = isFile ? parent.extensions : [...parent.fields, ...parent.nestedExtensions];
  const groupNames = new Set(fields.filter(isGroup).map((field) => field.message?.name));
  const names = children.map(({ name }) => name).filter((name) => !groupNames.has(name));
  return { names, groupCount: groupNames.size };
}
