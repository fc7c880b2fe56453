/**
 * Well-formed requests with hostile values, for every API and version that ottla serves. They are
 * derived from the message definitions, so a new API or field is covered without a change here.
 * The fuzzer sends them to a simulated node, and the benchmark sends some to a real process.
 */
import type { AnyApi, ApiListener } from '../../src/protocol/api';
import { encodeBytes } from '../../src/protocol/codec/codec';
import { writeRequestFrame } from '../../src/protocol/header';
import { type FieldType, isPresent, type Shape } from '../../src/protocol/schema';
import { MAX_STRING_BYTES } from '../../src/protocol/truncate';
import { handlers } from '../../src/server/handlers';
import { servedVersions } from '../../src/server/registry';
import { EXTREMES, request, VALID, VALID_FOR, type Values } from '../server/support/plain-requests';

export interface HostileRequest {
  /** Unique, for example `Fetch 12: long /topics/topic with 4900 /topics/partitions`. */
  readonly name: string;
  readonly api: AnyApi;
  readonly version: number;
  readonly listeners: readonly ApiListener[];
  /** It differs from another case only in one flag or code. */
  readonly isVariant: boolean;
  /**
   * Builds the frame, with its length. Fields that are not hostile name the topic `topic` and the
   * group `group`. `known` replaces fields by name, for example `{ topicId }`.
   */
  frame(known?: Values): Buffer;
}

export interface HostileSizes {
  /** The array lengths to try. The costliest requests are those that the broker just accepts. */
  readonly counts: readonly number[];
  /** The size of the largest `bytes` field, and of all strings of a request together. */
  readonly bytes: number;
}

/** Sizes just below the default limits of the broker, and far above them. */
export const FULL_SIZES: HostileSizes = {
  counts: [4_900, 9_900, 49_000, 999_000],
  bytes: 99_000_000,
};

/** The cases of all APIs. They are cheap until `frame` is called. */
export function hostileRequests(sizes: HostileSizes = FULL_SIZES): readonly HostileRequest[] {
  const served = new Map<AnyApi, { versions: readonly number[]; listeners: ApiListener[] }>();
  for (const handler of handlers) {
    const { api } = handler;
    const listeners = [
      ...(served.get(api)?.listeners ?? []),
      ...(handler.listeners ?? api.listeners),
    ];
    served.set(api, { versions: served.get(api)?.versions ?? servedVersions(handler), listeners });
  }
  return [...served].flatMap(([api, { versions, listeners }]) => {
    const [first = 0, last = 0] = versions;
    return Array.from({ length: last - first + 1 }, (_, i) => first + i).flatMap((version) =>
      [...attacksOn(api, version, sizes)].map(
        (attack): HostileRequest => ({
          name: `${api.name} ${version}: ${attack.name}`,
          api,
          version,
          listeners,
          isVariant: attack.isVariant === true,
          frame: (known = {}) => frameOf(api, version, attack, known),
        }),
      ),
    );
  });
}

/** How a request differs from a plain one. Paths look like `/topics/partitions`. */
interface Attack {
  readonly name: string;
  /** The length of the array at each path. Other arrays have one element. */
  readonly lengths?: Readonly<Record<string, number>>;
  /** The value of a scalar inside the `index`th element, or undefined for the plain value. */
  readonly value?: (field: FieldLocation, index: number, plain: unknown) => unknown;
  readonly isVariant?: true;
  readonly clientId?: string;
  readonly rewrite?: (frame: Buffer) => Buffer;
}

/** A field. For an array, `kind` is that of its elements. */
interface FieldLocation {
  readonly path: string;
  readonly kind: FieldType['kind'];
  readonly isArray: boolean;
  readonly maxLength?: number | undefined;
}

function fieldsIn(shape: Shape, version: number, parent = ''): FieldLocation[] {
  return Object.entries(shape).flatMap(([name, { spec }]) => {
    if (!isPresent(spec, version)) return [];
    const type = spec.type.kind === 'array' ? spec.type.element : spec.type;
    const place = {
      path: `${parent}/${name}`,
      kind: type.kind,
      isArray: type !== spec.type,
      maxLength: spec.maxLength,
    };
    return [place, ...(type.kind === 'struct' ? fieldsIn(type.shape, version, place.path) : [])];
  });
}

const isIn = (path: string, outer: string): boolean => `${path}/`.startsWith(`${outer}/`);
const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/'));

/** The longest topic name. */
const TOPIC_BYTES = 249;
/** V8 hashes strings of this length or more only by their length. */
const COLLIDING_BYTES = 16_384;
/** The codes include the resource types of topics, client metrics and groups. */
const VARIANTS: Readonly<Record<string, readonly unknown[]>> = {
  bool: [true],
  int8: [1, 2, 16, 32],
};
const LONGEST = 'x'.repeat(MAX_STRING_BYTES);
/** Names differ only at their end, so that comparing two of them reads both completely. */
const nameOf = (index: number, length: number): string => String(index).padStart(length, 'x');

function* attacksOn(api: AnyApi, version: number, sizes: HostileSizes): Generator<Attack> {
  const places = fieldsIn(api.request.shape, version);
  yield { name: 'longest client id', clientId: LONGEST };
  yield { name: 'longest strings', value: ({ kind }) => (kind === 'string' ? LONGEST : undefined) };
  for (const extreme of [0, 1, 2, 3]) {
    yield { name: `extreme numbers ${extreme}`, value: ({ kind }) => EXTREMES[kind]?.[extreme] };
  }
  if (version >= api.flexibleSince) {
    yield { name: 'many tagged fields', rewrite: (frame) => withTags(frame, 10_000, 0) };
    yield { name: 'largest tagged field', rewrite: (frame) => withTags(frame, 1, sizes.bytes) };
  }
  yield {
    name: 'bytes after the end',
    rewrite: (frame) => joined(frame, Buffer.alloc(sizes.bytes)),
  };
  for (const place of places) {
    const only = (value: () => unknown) => (field: FieldLocation) =>
      field.path === place.path ? value() : undefined;
    if (place.kind === 'string')
      yield { name: `longest ${place.path}`, value: only(() => LONGEST) };
    if (place.kind === 'bytes' || place.kind === 'records') {
      for (const length of [sizes.bytes, Math.floor(sizes.bytes / 25)]) {
        yield { name: `${length} bytes in ${place.path}`, value: only(() => Buffer.alloc(length)) };
      }
    }
    if (place.isArray) yield* attacksOnArray(place.path, places, sizes);
  }
}

function* attacksOnArray(
  path: string,
  places: readonly FieldLocation[],
  sizes: HostileSizes,
): Generator<Attack> {
  /** The fields of the elements, without those of arrays inside them. */
  const own = places.filter(
    (place) => place.path === path || (parentOf(place.path) === path && !place.isArray),
  );
  const key = own.find(({ kind }) => ['string', 'uuid', 'int32'].includes(kind));
  const hasNames = own.some(({ kind }) => kind === 'string');
  const distinct = (length: number) => (field: FieldLocation, index: number, plain: unknown) => {
    if (!own.some((place) => place.path === field.path)) return undefined;
    if (field.kind === 'string' && (plain !== null || field.path === key?.path))
      return nameOf(index, length);
    if (field.kind === 'uuid') return index === 0 ? undefined : `${nameOf(index, 21)}A`;
    return field.path === key?.path ? index : undefined;
  };
  const outerArrays = places.filter((p) => p.isArray && p.path !== path && isIn(path, p.path));
  const outerNames = places.filter(
    (p) => p.kind === 'string' && !p.isArray && isIn(parentOf(path), parentOf(p.path)),
  );
  // Flags and small codes choose the path through a handler.
  const variants = places.flatMap(({ path: other, kind, isArray }) =>
    isArray || !isIn(path, parentOf(other))
      ? []
      : (VARIANTS[kind] ?? []).map((value) => ({ path: other, value })),
  );
  const { maxLength } = places.find((place) => place.path === path) ?? {};
  for (const count of new Set([...sizes.counts, ...(maxLength ? [maxLength] : [])])) {
    const lengths = { [path]: count };
    yield { name: `${count} equal ${path}`, lengths };
    yield { name: `${count} different ${path}`, lengths, value: distinct(1) };
    for (const variant of variants) {
      yield {
        name: `${count} different ${path} with ${variant.path}=${variant.value}`,
        isVariant: true,
        lengths,
        value: (field, index, plain) =>
          field.path === variant.path ? variant.value : distinct(1)(field, index, plain),
      };
    }
    if (hasNames && count * TOPIC_BYTES < sizes.bytes / 2) {
      yield {
        name: `${count} ${path} with names of ${TOPIC_BYTES} bytes`,
        lengths,
        value: distinct(TOPIC_BYTES),
      };
    }
    for (const outer of outerArrays) {
      const side = Math.floor(Math.sqrt(count)) - 2;
      const lengths = { [outer.path]: side, [path]: side };
      yield {
        name: `${side} equal ${outer.path} with ${side} ${path}`,
        lengths,
        value: distinct(1),
      };
    }
  }
  const [fewest = 1] = sizes.counts;
  for (const outer of outerNames) {
    for (const [length, count] of [
      [32_000, fewest],
      [COLLIDING_BYTES, 100],
      [TOPIC_BYTES + 1, fewest],
    ] as const) {
      yield {
        name: `${outer.path} of ${length} bytes with ${count} ${path}`,
        lengths: { [path]: count },
        value: (field, index, plain) =>
          field.path === outer.path ? nameOf(0, length) : distinct(1)(field, index, plain),
      };
    }
  }
  if (!hasNames) return;
  const strings = own.filter(({ kind }) => kind === 'string').length;
  const most = Math.floor(sizes.bytes / strings / (COLLIDING_BYTES + 100));
  for (const count of new Set([Math.min(most, 50), Math.min(most, 400), most])) {
    const lengths = { [path]: count };
    yield {
      name: `${count} ${path} with colliding names`,
      lengths,
      value: distinct(COLLIDING_BYTES),
    };
  }
  yield {
    name: `${fewest} ${path} with names that are not UTF-8`,
    lengths: { [path]: fewest },
    value: distinct(TOPIC_BYTES),
    rewrite: withInvalidText,
  };
}

function frameOf(api: AnyApi, version: number, attack: Attack, known: Values): Buffer {
  const values = { ...VALID, ...known, ...VALID_FOR[api.name] };
  // An attack may need the arrays that a plain request leaves empty.
  const attacked = Object.keys(attack.lengths ?? {}).flatMap((path) => path.split('/'));
  const plain = Object.entries(values).filter(
    ([name, value]) => !(Array.isArray(value) && attacked.includes(name)),
  );
  const { shape } = api.request;
  const build = builderOf(
    shape,
    version,
    request(shape, version, Object.fromEntries(plain)),
    attack,
    '',
  );
  const frame = encodeBytes((writer) =>
    writeRequestFrame(writer, api, version, 1, attack.clientId ?? 'hostile', build(0)),
  );
  return attack.rewrite?.(frame) ?? frame;
}

/** Returns a function that builds the `index`th hostile copy of a plain struct. */
function builderOf(
  shape: Shape,
  version: number,
  plain: object,
  attack: Attack,
  parent: string,
): (index: number) => object {
  const fields = Object.entries(plain).map(
    ([name, value]): [string, (index: number) => unknown] => {
      const outer = (shape[name] as Shape[string]).spec.type;
      const type = outer.kind === 'array' ? outer.element : outer;
      const place = { path: `${parent}/${name}`, kind: type.kind, isArray: type !== outer };
      const given = place.isArray ? value?.[0] : value;
      // Producer ids are bigints in most requests, but not in all.
      const one = type.kind === 'int64' ? Number(given) : given;
      if (one === undefined) return [name, () => value];
      const build =
        type.kind === 'struct'
          ? builderOf(type.shape, version, one, attack, place.path)
          : (index: number) => attack.value?.(place, index, one) ?? one;
      if (!place.isArray) return [name, build];
      const length = attack.lengths?.[place.path] ?? 1;
      // Equal elements are the same object, so that a million of them need little memory.
      if (attack.value === undefined) return [name, () => new Array(length).fill(build(0))];
      return [name, () => Array.from({ length }, (_, index) => build(index))];
    },
  );
  return (index) => {
    const struct: Record<string, unknown> = {};
    for (const [name, build] of fields) struct[name] = build(index);
    return struct;
  };
}

/** Adds unknown tagged fields to the request header, which never has known ones. */
function withTags(frame: Buffer, count: number, length: number): Buffer {
  const at = 14 + frame.readInt16BE(12);
  const tags = encodeBytes((writer) => {
    writer.uvarint(count);
    for (let tag = 0; tag < count; tag++) {
      writer.uvarint(tag);
      writer.uvarint(length);
      writer.raw(Buffer.alloc(length));
    }
  });
  return joined(frame.subarray(0, at), tags, frame.subarray(at + 1));
}

/** Joins the parts of a frame and corrects its length. */
function joined(...parts: readonly Buffer[]): Buffer {
  const frame = Buffer.concat(parts);
  frame.writeInt32BE(frame.length - 4);
  return frame;
}

/** Each of these bytes becomes U+FFFD in the broker, which takes three bytes in a response. */
function withInvalidText(frame: Buffer): Buffer {
  const text = Buffer.alloc(TOPIC_BYTES - 9, 'x');
  for (let at = frame.indexOf(text); at >= 0; at = frame.indexOf(text, at)) {
    frame.fill(0xff, at, at + text.length);
  }
  return frame;
}
