/** Turns Avro's binary encoding into JSON. The time that it takes depends on the JSON's length. */
import { isUtf8 } from 'node:buffer';
import { shortestFloat } from '../decimal';
import { DataError, MAX_DECODED_LENGTH, MAX_DEPTH } from '../format';
import { bytesAsJson } from '../values';
import { logicalOfBytes, logicalOfInteger } from './logical';
import { varintAt } from './numbers';
import type { Type } from './types';

export function decode(root: Type, payload: Buffer): string {
  /** The names, keys and indexes on the way to the current value. */
  const path: (string | number)[] = [];
  let at = 0;
  let json = '';

  function fail(problem: string): never {
    const steps = path.map((step) => (typeof step === 'number' ? `[${step}]` : `.${step}`));
    const field = steps.join('').replace(/^\./, '').slice(0, 200);
    throw new DataError(`${path.length === 0 ? 'The value' : `The field ${field}`} ${problem}.`);
  }

  function write(text: string): void {
    json += text;
    if (json.length > MAX_DECODED_LENGTH) failAsTooLong();
  }

  const failAsTooLong = () => fail(`makes the JSON longer than ${MAX_DECODED_LENGTH} characters`);

  function integer(bits = 64): bigint {
    const found = varintAt(payload, at, bits) ?? fail(`lacks a valid number at byte ${at}`);
    at = found.end;
    return found.value;
  }

  function take(length = Number(integer())): Buffer {
    const left = payload.length - at;
    if (length < 0 || length > left) fail(`needs ${length} bytes, but ${left} are left`);
    at += length;
    return payload.subarray(at - length, at);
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
      if (end > MAX_DECODED_LENGTH / 2) fail(`claims to have ${end} items`);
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
        return floatAsJson(shortestFloat(take(4).readFloatLE()));
      case 'double':
        return floatAsJson(take(8).readDoubleLE());
      case 'string':
        return JSON.stringify(text());
      case 'enum':
        return JSON.stringify(choice(type.symbols, 'symbol'));
      case 'bytes':
      case 'fixed': {
        // If the whole schema is `bytes`, Confluent's serializers write no length.
        const raw = take('size' in type ? type.size : type === root ? payload.length : undefined);
        return JSON.stringify(logicalOfBytes(type)?.show(raw)) ?? bytesAsJson(raw);
      }
      default:
        return 'null';
    }
  }

  value(root);
  if (at < payload.length) fail(`ends after ${at} of ${payload.length} bytes`);
  return json;
}

const floatAsJson = (number: number): string =>
  Object.is(number, -0) ? '-0' : Number.isFinite(number) ? String(number) : `"${number}"`;
