/** Turns JSON into Avro's binary encoding. */

import { UUID_PATTERN } from '../../../../base/format-uuid';
import { unscaledOf } from '../decimal';
import { DataError } from '../format';
import { isObject, type Json, JsonNumber, type JsonObject, MAX_DEPTH } from '../json';
import { bytesOfJson, floatOfJson, listed, mismatch, pathTo, utf8Of } from '../values';
import { isUuidString, logicalOfBytes, logicalOfInteger } from './logical';
import { varint } from './numbers';
import {
  describeType,
  type Field,
  PairMap,
  type RecordType,
  shortName,
  type Type,
  type Union,
} from './types';

/** `isExact` says that decoding gives the value in the same form, without added defaults. */
type Encoded = { readonly bytes: Buffer; readonly isExact: boolean };
/** Unions try their branches, so a mismatch must be cheap. `progress` finds the closest branch. */
type Mismatch = { readonly error: () => DataError; readonly progress: number };
type Result = Encoded | Mismatch;

interface Location {
  readonly path: string;
  readonly depth: number;
  /** A default has the forms of Avro's specification: no logical types, and bytes in a string. */
  readonly isDefault: boolean;
}

/** Defaults of defaults can make a small value exponentially large. Each level copies once. */
const MAX_COPIED_BYTES = 128 * 1024 * 1024;
const NOTHING = Buffer.alloc(0);
const END_OF_BLOCKS = exact(varint(0));

export function encode(root: Type, given: Json): Buffer {
  const chosen = new PairMap<Union, Json, Result | undefined>();
  const defaults = new Map<Field, Result>();
  let copied = 0;

  function joined(parts: readonly Encoded[]): Encoded {
    for (const { bytes } of parts) copied += bytes.length;
    if (copied > MAX_COPIED_BYTES) throw new DataError('The value is too large.');
    const bytes = Buffer.concat(parts.map((part) => part.bytes));
    return { bytes, isExact: parts.every((part) => part.isExact) };
  }

  function value(type: Type, json: Json | undefined, location: Location): Result {
    if (location.depth > MAX_DEPTH) throw new DataError(`The value has over ${MAX_DEPTH} levels.`);
    if (json === undefined) return wrong(type, json, location);
    if (type.kind === 'union') {
      const choose = () => union(type, json, location);
      const hasChildren = isObject(json) || Array.isArray(json);
      return (hasChildren ? chosen.memoize(type, json, undefined, choose) : undefined) ?? choose();
    }
    if (type.kind === 'record' && isObject(json)) return record(type, json, location);
    if (type.kind === 'array' && Array.isArray(json))
      return block(type.of, json.entries(), location);
    if (type.kind === 'map' && isObject(json)) return block(type.of, json, location);
    // If the whole schema is `bytes`, Confluent's serializers write no length.
    return scalar(type, json, location.isDefault, type !== root) ?? wrong(type, json, location);
  }

  function record(type: RecordType, json: JsonObject, location: Location): Result {
    for (const key of json.keys()) {
      if (location.isDefault || type.fields.has(key)) continue;
      const error = () => {
        const known = `${type.name} has: ${listed([...type.fields.keys()])}`;
        return new DataError(`There is no field ${pathTo(location.path, key)}. ${known}.`);
      };
      return { error, progress: 1 };
    }
    const parts: Encoded[] = [];
    for (const field of type.fields.values()) {
      const child = json.get(field.name);
      const at = inside(location, field.name);
      const part = child === undefined ? defaultOf(field, at) : value(field.type, child, at);
      if ('error' in part) return { ...part, progress: 2 + parts.length };
      parts.push(part);
    }
    return joined(parts);
  }

  function defaultOf(field: Field, location: Location): Result {
    if (field.default === undefined) return wrong(field.type, undefined, location);
    const result =
      defaults.get(field) ?? value(field.type, field.default, { ...location, isDefault: true });
    defaults.set(field, result);
    return { ...result, isExact: false };
  }

  function block(type: Type, items: Iterable<[string | number, Json]>, location: Location): Result {
    const parts: Encoded[] = [];
    let count = 0;
    for (const [key, item] of items) {
      const at = inside(location, key);
      const name = typeof key === 'number' ? NOTHING : textBytes(key);
      if (name === undefined) throw new DataError(`The key of ${at.path} is not valid Unicode.`);
      const part = value(type, item, at);
      if ('error' in part) return { ...part, progress: 2 };
      parts.push(exact(name), part);
      count += 1;
    }
    return count === 0 ? END_OF_BLOCKS : joined([exact(varint(count)), ...parts, END_OF_BLOCKS]);
  }

  /** Prefers the form that decoding gives, then Avro's `{"type": value}`, then the other forms. */
  function union(type: Union, json: Json, location: Location): Result {
    const attempt = (branch: Type, index: number, inner: Json) => {
      const result = value(branch, inner, location);
      return { branch, ...('error' in result ? result : joined([exact(varint(index)), result])) };
    };
    const attempts = type.branches.map((branch, index) => attempt(branch, index, json));
    const fits = attempts.filter((result) => 'bytes' in result);
    const exacts = fits.filter(({ isExact }) => isExact);
    if (location.isDefault) return fits[0] ?? wrong(type, json, location);
    const [member] = exacts.length === 0 && isObject(json) && json.size === 1 ? json : [];
    const named = member && branchNamed(type, member[0]);
    if (member && named) {
      const wrapped = attempt(named, type.branches.indexOf(named), member[1]);
      if ('bytes' in wrapped || fits.length === 0) return wrapped;
    }
    const best = exacts.length > 0 ? exacts : fits;
    // An int and a long mean the same, but two records may be different events.
    const ambiguous = best.filter(({ isExact, branch }) => !isExact || branch.kind === 'record');
    if (ambiguous.length > 1) {
      const forms = ambiguous.map(({ branch }) => `{"${branch.name}": …}`);
      const expected = `${listed(forms, ' or ')}, because it fits several types`;
      return { error: () => mismatch(location.path, expected, json), progress: 2 };
    }
    const closer = (a: Result, b: Result) =>
      'error' in a && 'error' in b && b.progress > a.progress ? b : a;
    return best[0] ?? attempts.reduce(closer, wrong(type, json, location));
  }

  const result = value(root, given, { path: '', depth: 0, isDefault: false });
  if ('error' in result) throw result.error();
  return result.bytes;
}

/** The namespace may be left out if no other branch has the same name. */
function branchNamed({ branches }: Union, key: string): Type | undefined {
  const [first, second] = branches.filter(({ name }) => shortName(name) === key);
  return branches.find(({ name }) => name === key) ?? (second ? undefined : first);
}

function scalar(
  type: Type,
  json: Json,
  isDefault: boolean,
  hasLength: boolean,
): Encoded | undefined {
  const isNumber = json instanceof JsonNumber;
  switch (type.kind) {
    case 'null':
      return json === null ? exact(NOTHING) : undefined;
    case 'boolean':
      return typeof json === 'boolean' ? exact(Buffer.of(Number(json))) : undefined;
    case 'int':
    case 'long': {
      const logical = logicalOfInteger(type);
      const read = isDefault ? undefined : logical?.read(json);
      const hasDigits = isNumber || (type.kind === 'long' && !isDefault);
      const raw = read ?? (hasDigits ? unscaledOf(json, 0) : undefined);
      if (raw === undefined || BigInt.asIntN(type.kind === 'int' ? 32 : 64, raw) !== raw) break;
      const isExact = logical ? logical.show(raw) === json : isNumber && json.text === `${raw}`;
      return { bytes: varint(raw), isExact };
    }
    case 'float':
    case 'double': {
      if (isDefault && !isNumber) break;
      // Only a default may be rounded, as in Java.
      const stored = isDefault && isNumber ? Number(json.text) : floatOfJson(json, type.kind);
      if (stored === undefined) break;
      const bytes = Buffer.alloc(type.kind === 'float' ? 4 : 8);
      bytes[type.kind === 'float' ? 'writeFloatLE' : 'writeDoubleLE'](stored);
      // Decoding gives this many digits without an exponent only for a long.
      return { bytes, isExact: !isNumber || !/^-?\d{16,}$/.test(json.text) };
    }
    case 'string': {
      if (
        typeof json !== 'string' ||
        (isUuidString(type) && !isDefault && !UUID_PATTERN.test(json))
      )
        break;
      const bytes = textBytes(json);
      return bytes && exact(bytes);
    }
    case 'enum': {
      const index = typeof json === 'string' ? type.symbols.indexOf(json) : -1;
      return index === -1 ? undefined : exact(varint(index));
    }
    case 'bytes':
    case 'fixed': {
      const logical = logicalOfBytes(type);
      const read = isDefault ? undefined : logical?.read(json);
      const latin1 =
        isDefault && typeof json === 'string' ? Buffer.from(json, 'latin1') : undefined;
      const raw = isDefault ? latin1 : (read ?? bytesOfJson(json));
      if (raw === undefined || (type.kind === 'fixed' && raw.length !== type.size)) break;
      const bytes = type.kind === 'bytes' && hasLength ? withLength(raw) : raw;
      const isExact = read ? isObject(json) || logical?.show(raw) === json : !logical;
      return { bytes, isExact };
    }
  }
  return undefined;
}

function expectedOf(type: Type): string {
  if (type.kind === 'union') return listed(type.branches.map(expectedOf), ' or ') || 'nothing';
  if (type.kind === 'enum') return `one of ${listed(type.symbols)}`;
  const logical = logicalOfInteger(type) ?? logicalOfBytes(type);
  if (logical !== undefined || isUuidString(type)) return logical?.expected ?? 'a UUID';
  if (type.kind === 'fixed') return `${type.size} bytes as {"$base64":"…"}`;
  const words: Partial<Record<Type['kind'], string>> = {
    null: 'null',
    int: 'a 32-bit integer',
    long: 'a 64-bit integer',
    float: 'a number that a float holds without rounding',
    double: 'a number that a double holds without rounding',
    bytes: 'bytes as {"$base64":"…"}',
    record: `a record ${type.name}`,
  };
  return words[type.kind] ?? `${type.kind === 'array' ? 'an' : 'a'} ${describeType(type)}`;
}

const wrong = (type: Type, json: Json | undefined, { path }: Location): Mismatch => ({
  error: () => mismatch(path, expectedOf(type), json),
  progress: 0,
});

function inside({ path, depth, isDefault }: Location, step: string | number): Location {
  return { path: pathTo(path, step), depth: depth + 1, isDefault };
}

function exact(bytes: Buffer): Encoded {
  return { bytes, isExact: true };
}

const withLength = (bytes: Buffer): Buffer => Buffer.concat([varint(bytes.length), bytes]);

function textBytes(text: string): Buffer | undefined {
  const bytes = utf8Of(text);
  return bytes && withLength(bytes);
}
