/** Turns Avro's binary encoding into JSON. The time that it takes depends on the JSON's length. */
import { isUtf8 } from 'node:buffer';
import { shortestFloat } from '../../../../base/shortest-float';
import { type Form, integerForm } from '../../../../base/value-types';
import { DataError, MAX_DECODED_LENGTH } from '../format';
import { MAX_DEPTH, printJson } from '../json';
import { bytesAsJson, fieldAt, floatAsJson, pathTo } from '../values';
import { logicalOfBytes, logicalOfInteger } from './logical';
import { varintAt } from './numbers';
import type { Type } from './types';

/** An item such as null takes no bytes. A tiny record must not keep the worker busy with those. */
const MAX_LENGTH_PER_BYTE = 1024;
const MAX_LENGTH_WITHOUT_BYTES = 128 * 1024;
const MAX_CHUNKS = 4096;

const FORMS = {
  int: integerForm(32),
  long: integerForm(64),
  double: { kind: 'number' },
  fixed: { kind: 'bytes' },
};

/** What `decode` gives for a type. */
export function formOf(type: Type, rowOf: (inner: Type) => number): Form {
  if (type.kind === 'union') return { kind: 'union', of: type.branches.map(rowOf) };
  if (type.kind === 'enum') return { kind: 'enum', values: type.symbols };
  if ('of' in type) return { kind: type.kind, of: rowOf(type.of) };
  if (type.kind === 'record') {
    const fields = [...type.fields].map(([name, field]) => [name, rowOf(field.type)] as const);
    return { kind: 'record', fields };
  }
  const logical = logicalOfInteger(type) ?? logicalOfBytes(type);
  return logical?.form ?? Reflect.get(FORMS, type.kind) ?? { kind: type.kind };
}

export function decode(root: Type, payload: Buffer): string {
  const allowed = MAX_LENGTH_WITHOUT_BYTES + MAX_LENGTH_PER_BYTE * payload.length;
  const maxLength = Math.min(allowed, MAX_DECODED_LENGTH);
  /** The names, keys and indexes on the path to the current value. */
  const path: (string | number)[] = [];
  const chunks: string[] = [];
  let at = 0;
  let length = 0;
  let json = '';

  function fail(problem: string): never {
    throw new DataError(`${fieldAt(path.reduce(pathTo, '').slice(0, 200))} ${problem}.`);
  }

  function write(text: string): void {
    // Millions of tiny strings would take far more memory than their text.
    if (chunks.push(text) === MAX_CHUNKS) json += chunks.splice(0).join('');
    length += text.length;
    if (length > maxLength) fail(`makes the JSON longer than ${maxLength} characters`);
  }

  function integer(bits = 64): bigint {
    const found = varintAt(payload, at, bits) ?? fail(`lacks a valid number at byte ${at}`);
    at = found.end;
    return found.value;
  }

  function take(size = Number(integer())): Buffer {
    const left = payload.length - at;
    if (size < 0 || size > left) fail(`needs ${size} bytes, but ${left} are left`);
    at += size;
    return payload.subarray(at - size, at);
  }

  function text(): string {
    const bytes = take();
    return isUtf8(bytes) ? bytes.toString() : fail('is not valid UTF-8');
  }

  function choice<Item>(items: readonly Item[], what: string): Item {
    const index = Number(integer(32));
    return items[index] ?? fail(`has no ${what} with the index ${index}`);
  }

  function member(step: string | number, index: number, type: Type): void {
    if (index > 0) write(',');
    if (typeof step === 'string') write(`${JSON.stringify(step)}:`);
    if (path.push(step) >= MAX_DEPTH) fail(`is nested more than ${MAX_DEPTH} levels deep`);
    value(type);
    path.pop();
  }

  function blocks(type: Type, hasKeys: boolean): void {
    for (let index = 0, count = Number(integer()); count !== 0; count = Number(integer())) {
      // The size in bytes follows a negative count, for readers that skip the block.
      if (count < 0) integer();
      const end = index + Math.abs(count);
      for (; index < end; index++) member(hasKeys ? text() : index, index, type);
    }
  }

  function value(type: Type): void {
    if (type.kind === 'union') value(choice(type.branches, 'branch'));
    else if (type.kind === 'record') {
      write('{');
      let index = 0;
      for (const field of type.fields.values()) member(field.name, index++, field.type);
      write('}');
    } else if ('of' in type) {
      write(type.kind === 'map' ? '{' : '[');
      blocks(type.of, type.kind === 'map');
      write(type.kind === 'map' ? '}' : ']');
    } else write(scalar(type));
  }

  function scalar(type: Type): string {
    switch (type.kind) {
      case 'boolean':
        return ['false', 'true'][take(1).readUInt8()] ?? fail('is neither true nor false');
      case 'int':
      case 'long': {
        const raw = integer(type.kind === 'int' ? 32 : 64);
        return JSON.stringify(logicalOfInteger(type)?.show(raw)) ?? String(raw);
      }
      case 'float':
        return printJson(floatAsJson(shortestFloat(take(4).readFloatLE())));
      case 'double':
        return printJson(floatAsJson(take(8).readDoubleLE()));
      case 'string':
        return JSON.stringify(text());
      case 'enum':
        return JSON.stringify(choice(type.symbols, 'symbol'));
      case 'bytes':
      case 'fixed': {
        // If the whole schema is `bytes`, Confluent's serializers write no length.
        const raw = take('size' in type ? type.size : type === root ? payload.length : undefined);
        return JSON.stringify(logicalOfBytes(type)?.show(raw)) ?? printJson(bytesAsJson(raw));
      }
      default:
        return 'null';
    }
  }

  value(root);
  if (at < payload.length) fail(`ends after ${at} of ${payload.length} bytes`);
  return json + chunks.join('');
}
