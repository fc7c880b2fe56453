/**
 * Turns Avro's binary encoding into JSON text. The time that this takes grows with the length of
 * the JSON, so the limit on that length also limits the work that a hostile record can cause.
 */
import { isUtf8 } from 'node:buffer';
import { shortestFloat } from '../../../../base/shortest-float';
import { DataError, MAX_DECODED_LENGTH } from '../format';
import { MAX_DEPTH, printJson } from '../json';
import { appendPath, describeFieldPath, toBytesJson, toFloatJson } from '../values';
import { findBytesLogicalType, findIntegerLogicalType } from './logical';
import { decodeVarint, type IntegerKind } from './numbers';
import {
  type CollectionType,
  isCollection,
  type RecordType,
  type ScalarType,
  type Type,
} from './types';

/**
 * An item such as null takes no bytes, so a tiny record can stand for any amount of JSON. Each
 * record may therefore produce a base length, and some more characters for each of its bytes.
 */
const BASE_JSON_LENGTH = 128 * 1024;
const JSON_LENGTH_PER_BYTE = 1024;
/** Millions of tiny strings would take far more memory than their text, so they are joined. */
const MAX_PENDING_CHUNKS = 4096;
const MAX_QUOTED_PATH_LENGTH = 200;

/** Returns the payload as JSON. Throws a DataError that names the field which does not fit. */
export function decode(root: Type, payload: Buffer): string {
  return new Decoder(root, payload).decode();
}

/** The `read` methods return what they consume. The `decode` methods append it to the JSON. */
class Decoder {
  readonly #maxJsonLength: number;
  /** The field names, map keys and array indexes that lead to the current value. */
  readonly #path: (string | number)[] = [];
  #position = 0;
  #json = '';
  #pendingChunks: string[] = [];
  /** The length of `#json` and `#pendingChunks` together. */
  #jsonLength = 0;

  constructor(
    private readonly root: Type,
    private readonly payload: Buffer,
  ) {
    const allowedLength = BASE_JSON_LENGTH + JSON_LENGTH_PER_BYTE * payload.length;
    this.#maxJsonLength = Math.min(allowedLength, MAX_DECODED_LENGTH);
  }

  decode(): string {
    this.#decodeValue(this.root);
    const size = this.payload.length;
    if (this.#position < size) {
      throw new DataError(`The value ends after ${this.#position} of ${size} bytes.`);
    }
    this.#joinPendingChunks();
    return this.#json;
  }

  /** What an error message calls the current value, for example `The field items[0].price`. */
  get #label(): string {
    return describeFieldPath(this.#path.reduce(appendPath, '').slice(0, MAX_QUOTED_PATH_LENGTH));
  }

  #decodeValue(type: Type): void {
    if (type.kind === 'union') this.#decodeValue(this.#readChoice(type.branches, 'branch'));
    else if (type.kind === 'record') this.#decodeRecord(type);
    else if (isCollection(type)) this.#decodeCollection(type);
    else this.#append(this.#readScalarAsJson(type));
  }

  #decodeRecord(record: RecordType): void {
    this.#append('{');
    let isFirst = true;
    for (const field of record.fields.values()) {
      if (!isFirst) this.#append(',');
      this.#decodeMember(field.name, field.type);
      isFirst = false;
    }
    this.#append('}');
  }

  /** The items come in blocks, and an empty block ends the collection. */
  #decodeCollection(collection: CollectionType): void {
    const isMap = collection.kind === 'map';
    this.#append(isMap ? '{' : '[');
    let remainingInBlock = this.#readBlockItemCount();
    for (let index = 0; remainingInBlock > 0; index++) {
      const key = isMap ? this.#readString() : index;
      if (index > 0) this.#append(',');
      this.#decodeMember(key, collection.itemType);
      remainingInBlock--;
      if (remainingInBlock === 0) remainingInBlock = this.#readBlockItemCount();
    }
    this.#append(isMap ? '}' : ']');
  }

  /** A string is the key of a member in an object. A number is an index, for error messages. */
  #decodeMember(key: string | number, type: Type): void {
    if (typeof key === 'string') this.#append(`${JSON.stringify(key)}:`);
    this.#path.push(key);
    // The root value is a level too, but has no entry in the path.
    if (this.#path.length >= MAX_DEPTH) {
      throw new DataError(`${this.#label} is nested more than ${MAX_DEPTH} levels deep.`);
    }
    this.#decodeValue(type);
    this.#path.pop();
  }

  #readScalarAsJson(type: ScalarType): string {
    switch (type.kind) {
      case 'null':
        return 'null';
      case 'boolean':
        return String(this.#readBoolean());
      case 'int':
      case 'long':
        return formatInteger(type, this.#readInteger(type.kind));
      case 'float':
        return printJson(toFloatJson(shortestFloat(this.#readRaw(4).readFloatLE())));
      case 'double':
        return printJson(toFloatJson(this.#readRaw(8).readDoubleLE()));
      case 'string':
        return JSON.stringify(this.#readString());
      case 'enum':
        return JSON.stringify(this.#readChoice(type.symbols, 'symbol'));
      case 'fixed':
        return formatBytes(type, this.#readRaw(type.size));
      case 'bytes':
        // If the whole schema is `bytes`, Confluent's serializers write no length.
        if (type === this.root) return formatBytes(type, this.#readRaw(this.payload.length));
        return formatBytes(type, this.#readBytes());
    }
  }

  #readBlockItemCount(): number {
    const count = Number(this.#readInteger('long'));
    // The size in bytes follows a negative count, for readers that skip the block.
    if (count < 0) this.#readInteger('long');
    return Math.abs(count);
  }

  #readChoice<Choice>(choices: readonly Choice[], noun: 'branch' | 'symbol'): Choice {
    const index = Number(this.#readInteger('int'));
    const choice = choices[index];
    if (choice !== undefined) return choice;
    throw new DataError(`${this.#label} has no ${noun} with the index ${index}.`);
  }

  #readBoolean(): boolean {
    const byte = this.#readRaw(1).readUInt8();
    if (byte > 1) throw new DataError(`${this.#label} is neither true nor false.`);
    return byte === 1;
  }

  #readInteger(kind: IntegerKind): bigint {
    const varint = decodeVarint(this.payload, this.#position, kind);
    if (varint === undefined) {
      throw new DataError(`${this.#label} lacks a valid number at byte ${this.#position}.`);
    }
    this.#position = varint.end;
    return varint.value;
  }

  #readString(): string {
    const bytes = this.#readBytes();
    if (!isUtf8(bytes)) throw new DataError(`${this.#label} is not valid UTF-8.`);
    return bytes.toString();
  }

  #readBytes(): Buffer {
    const size = Number(this.#readInteger('long'));
    return this.#readRaw(size);
  }

  #readRaw(size: number): Buffer {
    const start = this.#position;
    const remainingBytes = this.payload.length - start;
    if (size < 0 || size > remainingBytes) {
      throw new DataError(`${this.#label} needs ${size} bytes, but ${remainingBytes} are left.`);
    }
    this.#position += size;
    return this.payload.subarray(start, this.#position);
  }

  #append(text: string): void {
    this.#jsonLength += text.length;
    if (this.#jsonLength > this.#maxJsonLength) {
      throw new DataError(
        `${this.#label} makes the JSON longer than ${this.#maxJsonLength} characters.`,
      );
    }
    this.#pendingChunks.push(text);
    if (this.#pendingChunks.length === MAX_PENDING_CHUNKS) this.#joinPendingChunks();
  }

  #joinPendingChunks(): void {
    this.#json += this.#pendingChunks.join('');
    this.#pendingChunks = [];
  }
}

function formatInteger(type: Type, integer: bigint): string {
  const logicalValue = findIntegerLogicalType(type)?.toJson(integer);
  return logicalValue === undefined ? String(integer) : printJson(logicalValue);
}

function formatBytes(type: Type, bytes: Buffer): string {
  return printJson(findBytesLogicalType(type)?.toJson(bytes) ?? toBytesJson(bytes));
}
