/**
 * Turns JSON into Avro's binary encoding. The JSON need not name the branch of a union, so the
 * encoder tries all branches. A value that does not fit is therefore a result, not an exception.
 */
import { DataError } from '../format';
import { isObject, type Json, type JsonObject, MAX_DEPTH } from '../json';
import { appendPath, createMismatchError, formatList } from '../values';
import { type Encoded, encodeScalar, encodeString, markExact } from './encode-scalar';
import { findLogicalType, isUuidString } from './logical';
import { encodeVarint } from './numbers';
import { PairCache } from './pair-cache';
import {
  type Field,
  formatType,
  type RecordType,
  stripNamespace,
  type Type,
  type UnionType,
} from './types';

/**
 * Limits the work for one value, which nested defaults can make exponentially large. Each level of
 * nesting copies the bytes inside it, so a byte can count several times.
 */
const MAX_COPIED_BYTES = 128 * 1024 * 1024;
/** An array or a map is a series of blocks, and ends with a block of zero items. */
const END_OF_BLOCKS = markExact(encodeVarint(0));

/** How far the encoder got before it failed. A record adds one for each field that did fit. */
const PROGRESS = { wrongType: 0, unknownField: 1, wrongContent: 2 };

interface Failure {
  /** Most failures only rule out a branch, so the costly error is created on demand. */
  readonly createError: () => DataError;
  /** If no branch of a union fits, the user sees the failure with the highest progress. */
  readonly progress: number;
}

type Result = Encoded | Failure;

/** A branch of a union that a value fits. The bytes start with the index of the branch. */
interface BranchMatch extends Encoded {
  readonly branch: Type;
}

interface Location {
  /** For example `items[0].price`. */
  readonly path: string;
  readonly depth: number;
  /** Whether the value comes from a default in the schema instead of from the user. */
  readonly isDefault: boolean;
}

/**
 * Returns the bytes of the value. Throws a DataError if a field does not fit, or if the value is
 * too deep or too large.
 */
export function encode(root: Type, json: Json): Buffer {
  const result = new Encoder(root).encode(root, json, { path: '', depth: 0, isDefault: false });
  if (isFailure(result)) throw result.createError();
  return result.bytes;
}

/** Encodes one value, to which its caches and its limit of work apply. */
class Encoder {
  /** Without this cache, trying all branches of nested unions would take exponential time. */
  readonly #unionResults = new PairCache<UnionType, Json, Result>();
  /** Each default is encoded once, so an invalid one is reported with the path of its first use. */
  readonly #defaultResults = new Map<Field, Result>();
  #copiedBytes = 0;

  constructor(private readonly root: Type) {}

  encode(type: Type, json: Json, location: Location): Result {
    if (location.depth > MAX_DEPTH) throw new DataError(`The value has over ${MAX_DEPTH} levels.`);
    return this.#encodeByKind(type, json, location) ?? createTypeFailure(type, json, location);
  }

  /** Returns undefined if the JSON is not the kind of value that the type needs. */
  #encodeByKind(type: Type, json: Json, location: Location): Result | undefined {
    switch (type.kind) {
      case 'union': {
        const encodeUnion = () => this.#encodeUnion(type, json, location);
        // Equal scalars can be at different paths, so they must not share a cached failure.
        if (!isObject(json) && !Array.isArray(json)) return encodeUnion();
        return this.#unionResults.getOrCompute(type, json, encodeUnion);
      }
      case 'record':
        return isObject(json) ? this.#encodeRecord(type, json, location) : undefined;
      case 'array':
        return Array.isArray(json) ? this.#encodeItems(type.itemType, json, location) : undefined;
      case 'map':
        return isObject(json) ? this.#encodeItems(type.itemType, json, location) : undefined;
      default:
        return encodeScalar(type, json, {
          isDefault: location.isDefault,
          isRoot: type === this.root,
        });
    }
  }

  #encodeRecord(record: RecordType, json: JsonObject, location: Location): Result {
    // A valid default may have unknown fields, but in the user's value they are mistakes.
    if (!location.isDefault) {
      for (const key of json.keys()) {
        if (!record.fields.has(key)) return createUnknownFieldFailure(record, key, location);
      }
    }

    const parts: Encoded[] = [];
    for (const field of record.fields.values()) {
      const part = this.#encodeField(field, json.get(field.name), descend(location, field.name));
      if (isFailure(part)) return { ...part, progress: PROGRESS.wrongContent + parts.length };
      parts.push(part);
    }
    return this.#concat(parts);
  }

  #encodeField(field: Field, json: Json | undefined, location: Location): Result {
    if (json !== undefined) return this.encode(field.type, json, location);
    if (field.default === undefined) return createTypeFailure(field.type, undefined, location);

    let result = this.#defaultResults.get(field);
    if (result === undefined) {
      result = this.encode(field.type, field.default, { ...location, isDefault: true });
      this.#defaultResults.set(field, result);
    }
    // Decoding would show a field that the user has left out.
    return isFailure(result) ? result : { bytes: result.bytes, isExact: false };
  }

  /** Writes an array or a map as a single block. */
  #encodeItems(itemType: Type, items: Json[] | JsonObject, location: Location): Result {
    const count = Array.isArray(items) ? items.length : items.size;
    if (count === 0) return END_OF_BLOCKS;

    const parts = [markExact(encodeVarint(count))];
    for (const [key, item] of items.entries()) {
      const itemLocation = descend(location, key);
      if (typeof key === 'string') parts.push(encodeKey(key, itemLocation));
      const part = this.encode(itemType, item, itemLocation);
      if (isFailure(part)) return { ...part, progress: PROGRESS.wrongContent };
      parts.push(part);
    }
    parts.push(END_OF_BLOCKS);
    return this.#concat(parts);
  }

  /** Prefers the form that decoding gives, then Avro's `{"type": value}`, then any other form. */
  #encodeUnion(union: UnionType, json: Json, location: Location): Result {
    const matches: BranchMatch[] = [];
    let closestFailure = createTypeFailure(union, json, location);
    for (const [index, branch] of union.branches.entries()) {
      const result = this.#encodeBranch(branch, index, json, location);
      if (!isFailure(result)) matches.push({ ...result, branch });
      else if (result.progress > closestFailure.progress) closestFailure = result;
    }
    // A default cannot name its branch, so it takes the first one that fits.
    if (location.isDefault) return matches[0] ?? createTypeFailure(union, json, location);

    const exactMatches = matches.filter((match) => match.isExact);
    const exactResult = chooseMatch(exactMatches, json, location);
    if (exactResult !== undefined) return exactResult;

    const taggedResult = this.#encodeTagged(union, json, location);
    if (taggedResult !== undefined && !isFailure(taggedResult)) return taggedResult;
    // If nothing fits, the failure of the branch that the user has named says the most.
    return chooseMatch(matches, json, location) ?? taggedResult ?? closestFailure;
  }

  /** Encodes `{"type": value}`. Returns undefined unless the only key names a branch. */
  #encodeTagged(union: UnionType, json: Json, location: Location): Result | undefined {
    if (!isObject(json)) return undefined;
    const [member] = json;
    if (member === undefined || json.size > 1) return undefined;

    const [name, value] = member;
    const branch = findBranch(union, name);
    if (branch === undefined) return undefined;
    return this.#encodeBranch(branch, union.branches.indexOf(branch), value, location);
  }

  #encodeBranch(branch: Type, index: number, json: Json, location: Location): Result {
    const result = this.encode(branch, json, location);
    return isFailure(result) ? result : this.#concat([markExact(encodeVarint(index)), result]);
  }

  #concat(parts: readonly Encoded[]): Encoded {
    for (const part of parts) this.#copiedBytes += part.bytes.length;
    if (this.#copiedBytes > MAX_COPIED_BYTES) throw new DataError('The value is too large.');
    return {
      bytes: Buffer.concat(parts.map((part) => part.bytes)),
      isExact: parts.every((part) => part.isExact),
    };
  }
}

function isFailure(result: Result): result is Failure {
  return 'createError' in result;
}

function descend({ path, depth, isDefault }: Location, key: string | number): Location {
  return { path: appendPath(path, key), depth: depth + 1, isDefault };
}

/** Throws instead of returning a Failure, because no other branch could take such a key. */
function encodeKey(key: string, { path }: Location): Encoded {
  const encodedKey = encodeString(key);
  if (encodedKey === undefined) throw new DataError(`The key of ${path} is not valid Unicode.`);
  return encodedKey;
}

/** The name may lack the namespace if that leaves only one branch. */
function findBranch({ branches }: UnionType, name: string): Type | undefined {
  const fullMatch = branches.find((branch) => branch.name === name);
  if (fullMatch !== undefined) return fullMatch;
  const shortMatches = branches.filter((branch) => stripNamespace(branch.name) === name);
  return shortMatches.length === 1 ? shortMatches[0] : undefined;
}

/**
 * Returns the first match, or a failure if several matches are records or inexact.
 * Returns undefined if `matches` is empty.
 */
function chooseMatch(
  matches: readonly BranchMatch[],
  json: Json,
  { path }: Location,
): Result | undefined {
  // An exact int and long mean the same. But two records may be different events, and two inexact
  // matches may convert the value differently.
  const ambiguousMatches = matches.filter(
    ({ isExact, branch }) => !isExact || branch.kind === 'record',
  );
  if (ambiguousMatches.length <= 1) return matches[0];

  const taggedForms = ambiguousMatches.map(({ branch }) => `{"${branch.name}": …}`);
  const expected = `${formatList(taggedForms, ' or ')}, because it fits several types`;
  return {
    createError: () => createMismatchError(path, expected, json),
    progress: PROGRESS.wrongContent,
  };
}

function createUnknownFieldFailure(record: RecordType, key: string, { path }: Location): Failure {
  const createError = () => {
    const names = formatList([...record.fields.keys()]);
    return new DataError(
      `There is no field ${appendPath(path, key)}. ${record.name} has: ${names}.`,
    );
  };
  return { createError, progress: PROGRESS.unknownField };
}

/** `json` is undefined if the value is missing. */
function createTypeFailure(type: Type, json: Json | undefined, { path }: Location): Failure {
  return {
    createError: () => createMismatchError(path, describeValidValues(type), json),
    progress: PROGRESS.wrongType,
  };
}

function describeValidValues(type: Type): string {
  const logicalType = findLogicalType(type);
  if (logicalType !== undefined) return logicalType.description;
  if (isUuidString(type)) return 'a UUID';

  switch (type.kind) {
    case 'null':
      return 'null';
    case 'int':
      return 'a 32-bit integer';
    case 'long':
      return 'a 64-bit integer';
    case 'float':
    case 'double':
      return `a number that a ${type.kind} holds without rounding`;
    case 'bytes':
      return 'bytes as {"$base64":"…"}';
    case 'fixed':
      return `${type.size} bytes as {"$base64":"…"}`;
    case 'enum':
      return `one of ${formatList(type.symbols)}`;
    case 'record':
      return `a record ${type.name}`;
    case 'union':
      return formatList(type.branches.map(describeValidValues), ' or ') || 'nothing';
    case 'array':
      return `an ${formatType(type)}`;
    case 'boolean':
    case 'string':
    case 'map':
      return `a ${formatType(type)}`;
  }
}
