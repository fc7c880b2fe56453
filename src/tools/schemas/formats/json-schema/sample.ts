/**
 * A sample value. Keywords can combine in any way, so this proposes likely values and lets the
 * validator choose. If none fits, the result is the first one, and the user must correct it.
 */
import { exampleOf } from '../../../../base/value-types';
import { printDecimal } from '../decimal';
import { isObject, type Json, JsonNumber, type JsonObject, parseJson } from '../json';
import { SAMPLE_STRING, type SampleLimits } from '../sample';
import { canonical, LIMITS, type Limit, type Node, rawKeyword, type Type } from './nodes';
import { sampleMatch } from './sample-match';
import { isValid } from './validate';

/** For one value. Each of its members has its own candidates. */
const MAX_CANDIDATES = 50;

/** Our validator ignores `format`, but those of other clients check it. */
const FORMATS = new Map([
  ['date-time', exampleOf('timestamp')],
  ['date', exampleOf('date')],
  ['time', '10:00:00Z'],
  ['duration', 'P1D'],
  ['uuid', exampleOf('UUID')],
  ['email', 'name@example.com'],
  ['hostname', 'example.com'],
  ['uri', 'https://example.com/'],
  ['ipv4', '192.0.2.1'],
  ['ipv6', '2001:db8::1'],
]);

/** All these schemas apply to the same value. */
type Parts = readonly Node[];

/** `taken` has the canonical JSON of values that the result should differ from. */
export function sample(parts: Parts, limits: SampleLimits, taken?: Set<string>): Json | undefined {
  return limits.inside(parts[0] ?? {}, () => {
    const isGood = (value: Json) => fits(parts, value) && !taken?.has(canonical(value));
    // Null is the least useful sample, so it is the last choice while the sample is small.
    const isNullable = isGood(null);
    if (isNullable && !limits.includesOptional) return null;
    const tried: Json[] = [];
    for (const value of allCandidates(parts, limits)) {
      if (value !== null && isGood(value)) return value;
      if (tried.push(value) === MAX_CANDIDATES) break;
    }
    return isNullable ? null : tried[0];
  });
}

function* allCandidates(parts: Parts, limits: SampleLimits): Generator<Json> {
  for (const combination of combinations([], parts, limits)) yield* candidates(combination, limits);
}

const fits = (parts: Parts, value: Json) => parts.every((part) => isValid(part, value));

/** Follows `$ref` and `allOf`, and takes one branch of each `anyOf`, `oneOf` and `if`. */
function* combinations(done: Parts, open: Parts, limits: SampleLimits): Generator<Parts> {
  const [node, ...rest] = open.filter((one) => !done.includes(one));
  if (node === undefined) return yield done;
  const conditions = [node.then ? [node.if ?? [], node.then].flat() : [], [node.else ?? []].flat()];
  for (const ofAny of node.anyOf ?? [[]]) {
    for (const ofOne of node.oneOf ?? [[]]) {
      for (const condition of node.if ? conditions : [[]]) {
        const more = [node.$ref ?? [], node.allOf ?? [], ofAny, ofOne, condition].flat();
        if (more.length > 0) limits.count(more.length);
        yield* combinations([...done, node], [...more, ...rest], limits);
      }
    }
  }
}

function* candidates(parts: Parts, limits: SampleLimits): Generator<Json> {
  for (const part of parts) {
    const examples = rawKeyword(part, 'examples');
    if (Array.isArray(examples)) yield* examples;
    for (const text of part.const === undefined ? (part.enum ?? []) : [part.const]) {
      yield parseJson(text);
    }
  }
  for (const type of typesOf(parts)) {
    if (type === 'object') yield* objects(parts, limits);
    else if (type === 'array') yield* arrays(parts, limits);
    else if (type === 'string') yield* strings(parts, limits);
    else if (type === 'boolean') yield* [true, false];
    else if (type !== 'null') yield* numbers(parts);
  }
  for (const part of parts) {
    const fallback = rawKeyword(part, 'default');
    if (fallback !== undefined) yield fallback;
  }
}

function typesOf(parts: Parts): Iterable<Type> {
  const named = new Set(parts.flatMap(({ type }) => type ?? []));
  if (named.size > 0) return named;
  if (parts.some(({ properties, required }) => properties ?? required)) return ['object'];
  if (parts.some(({ items, prefixItems }) => items ?? prefixItems)) return ['array'];
  return ['string', 'number'];
}

const limitsIn = (parts: Parts, keyword: Limit): number[] =>
  parts.flatMap(({ limits }) => limits.get(keyword) ?? []).map((one) => Number(printDecimal(one)));
const atLeast = (parts: Parts, keyword: Limit) => Math.max(0, ...limitsIn(parts, keyword));
const atMost = (parts: Parts, keyword: Limit) => Math.min(...limitsIn(parts, keyword));

/** First with the optional members, and then without them. */
function* objects(parts: Parts, limits: SampleLimits): Generator<Json> {
  const required = new Set(parts.flatMap(({ required }) => [...(required ?? [])]));
  const declared = parts.flatMap(({ properties }) => [...(properties?.keys() ?? [])]);
  const names = new Set([...declared, ...required]);
  const isMap = parts.some((part) => part.patternProperties ?? isMapped(part));
  const wanted = Math.max(atLeast(parts, 'minProperties'), Number(isMap));
  const pattern = parts.flatMap(({ patternProperties }) => patternProperties ?? [])[0]?.[0];
  const prefix = pattern ? sampleMatch(pattern.text, 1, limits) : 'key';
  for (let number = 0; names.size < wanted; number += limits.count(1)) {
    names.add(`${prefix}${number || ''}`);
  }
  const members: JsonObject = new Map();
  for (const name of names) {
    if (!required.has(name) && !limits.includesOptional) continue;
    const own = parts.flatMap((part) => schemasOfMember(part, name));
    const value = sample(own, limits);
    if (value === undefined && required.has(name)) return;
    if (value !== undefined && (required.has(name) || fits(own, value))) members.set(name, value);
  }
  yield members;
  yield new Map([...members].filter(([name]) => required.has(name)));
}

const isMapped = (node: Node) => isObject(node.additionalProperties?.json);

function schemasOfMember(node: Node, name: string): Node[] {
  const matching = (node.patternProperties ?? []).filter(([pattern]) => pattern.isFoundIn(name));
  const own = [node.properties?.get(name) ?? [], matching.map(([, child]) => child)].flat();
  return own.length > 0 ? own : [node.additionalProperties ?? []].flat();
}

/** First with an optional item, and then without it. */
function* arrays(parts: Parts, limits: SampleLimits): Generator<Json> {
  const contained = parts.flatMap(({ contains }) => contains ?? []);
  const min = Math.max(atLeast(parts, 'minItems'), atLeast(parts, 'minContains'));
  const tuple = Math.max(1, ...parts.map(({ prefixItems }) => prefixItems?.length ?? 0));
  const length = Math.max(min, limits.includesOptional ? tuple : 0);
  const taken = parts.some(({ uniqueItems }) => uniqueItems) ? new Set<string>() : undefined;
  const items: Json[] = [];
  for (let index = 0; index < length; index++) {
    const own = parts.flatMap(
      (part) => part.prefixItems?.[index] ?? part.items ?? part.additionalItems ?? [],
    );
    const item = sample([...own, ...contained], limits, taken);
    if (item === undefined) break;
    taken?.add(canonical(item));
    items.push(item);
  }
  yield* [items, items.slice(0, min)];
}

function* strings(parts: Parts, limits: SampleLimits): Generator<Json> {
  const [min, max] = [limits.count(atLeast(parts, 'minLength')), atMost(parts, 'maxLength')];
  yield* parts.flatMap(({ format = '' }) => FORMATS.get(format) ?? []);
  for (const { text } of parts.flatMap(({ pattern }) => pattern ?? [])) {
    for (const repeats of [1, min, 0]) {
      yield sampleMatch(text, repeats, limits).padEnd(min, 'x');
    }
  }
  for (const text of [SAMPLE_STRING, 'other', 'more']) yield text.padEnd(min, 'x').slice(0, max);
}

/** Small numbers, then those around the limits. */
function numbers(parts: Parts): Json[] {
  const keywords = (Object.keys(LIMITS) as Limit[]).filter((one) => LIMITS[one] === 'number');
  const bounds = keywords.flatMap((keyword) => limitsIn(parts, keyword));
  const [divisor] = parts.flatMap(({ multipleOf }) => multipleOf ?? []);
  const step = divisor === undefined ? 1 : Number(printDecimal(divisor));
  const near = (bound: number) =>
    [1, 2, 3, 0, -1].map((by) => (Math.floor(bound / step) + by) * step);
  const middle = (Math.min(...bounds) + Math.max(...bounds)) / 2;
  return [1, ...[0, ...bounds].flatMap(near), middle]
    .filter(Number.isFinite)
    .map((number) => new JsonNumber(String(Number(number.toPrecision(15)))));
}
