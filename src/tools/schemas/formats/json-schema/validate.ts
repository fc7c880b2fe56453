/** Checks a value against a schema, with exact numbers. `format` is only an annotation. */
import { aligned, atScale, type Decimal, isMultiple, parseDecimal, printDecimal } from '../decimal';
import { DataError, SchemaError } from '../format';
import { isObject, type Json, JsonNumber, type JsonObject, MAX_DEPTH } from '../json';
import { fieldAt, listed, mismatch, pathTo } from '../values';
import { canonical, isUpperLimit, LIMITS, type Node, rawKeyword, type Type } from './nodes';

/** Most failures are those of branches that are never reported, so the message is built lazily. */
interface Failure {
  readonly path: string;
  error(): DataError;
}
/** The names or indexes that a schema has looked at, for the keywords `unevaluated…`. */
type Evaluated = Set<string | number>;
type Result = { path: string; failure: Failure | undefined; evaluated: Evaluated };
type Checks = Generator<Failure | undefined>;

/** Each level of a value can pass through a few references and combinations. */
const MAX_NESTED_CHECKS = 4 * MAX_DEPTH;
/** A result that took fewer checks is not worth its memory. */
const MIN_CACHED_CHECKS = 32;
const UNITS = {
  string: 'characters',
  object: 'fields',
  array: 'items',
  contains: 'items that fit "contains"',
};

const whole = (count: number): Decimal => ({ unscaled: BigInt(count), scale: 0 });
const rejection = (path: string, says: string): Failure => ({
  path,
  error: () => new DataError(`${fieldAt(path)} ${says}.`),
});
const mustBe = (path: string, expected: string, value: Json): Failure => ({
  path,
  error: () => mismatch(path, expected, value),
});

function decimalOf(value: JsonNumber, path: string): Decimal {
  const number = parseDecimal(value.text);
  if (number === undefined) throw mismatch(path, 'a number with a smaller exponent', value);
  return number;
}

function hasType(value: Json, type: Type, path: string): boolean {
  if (value instanceof JsonNumber) {
    return (
      type === 'number' || (type === 'integer' && atScale(decimalOf(value, path), 0) !== undefined)
    );
  }
  if (value === null) return type === 'null';
  return type === (Array.isArray(value) ? 'array' : typeof value);
}

/** Throws a DataError that names the first field that does not fit. */
export function validate(root: Node, value: Json): void {
  const failure = new Validation().check(root, value, '');
  if (failure !== undefined) throw failure.error();
}

class Validation {
  private depth = 0;
  private count = 0;
  /** References can lead to a schema in many ways, whose number doubles with each level. */
  private readonly results = new Map<Node, Map<Json, Result>>();

  /** If the value fits, this adds what was evaluated to `outer`. */
  check(node: Node, value: Json, path: string, outer?: Evaluated): Failure | undefined {
    if (node.json === false) return rejection(path, 'is not allowed by the schema');
    this.count++;
    const known = this.results.get(node)?.get(value);
    // Equal strings are the same key, but a failure must name the right field.
    const { failure, evaluated } = known?.path === path ? known : this.resultOf(node, value, path);
    if (failure === undefined) for (const key of evaluated) outer?.add(key);
    return failure;
  }

  private resultOf(node: Node, value: Json, path: string): Result {
    if (++this.depth > MAX_NESTED_CHECKS) {
      throw new SchemaError(
        `The schema refers to itself more than ${MAX_NESTED_CHECKS} times for one value.`,
      );
    }
    const evaluated: Evaluated = new Set();
    const before = this.count;
    const failure = firstFailure(this.checks(node, value, path, evaluated));
    const result = { path, failure, evaluated };
    if (this.count - before >= MIN_CACHED_CHECKS) {
      this.results.set(node, (this.results.get(node) ?? new Map()).set(value, result));
    }
    this.depth--;
    return result;
  }

  private *checks(node: Node, value: Json, path: string, evaluated: Evaluated): Checks {
    if (
      node.draft >= 2019 &&
      (rawKeyword(node, '$dynamicRef') ?? rawKeyword(node, '$recursiveRef'))
    ) {
      throw new SchemaError('Values cannot be checked against $dynamicRef and $recursiveRef.');
    }
    yield* simpleChecks(node, value, path);
    const apply = (other: Node) => this.check(other, value, path, evaluated);
    if (node.$ref) yield apply(node.$ref);
    for (const part of node.allOf ?? []) yield apply(part);
    for (const keyword of ['anyOf', 'oneOf'] as const) {
      const results = node[keyword]?.map(apply);
      if (results === undefined) continue;
      const failures = results.filter((result) => result !== undefined);
      const fitting = results.length - failures.length;
      if (fitting === 0) yield noBranch(keyword, failures, path);
      if (fitting > 1 && keyword === 'oneOf')
        yield rejection(path, `fits ${fitting} branches of oneOf, but must fit only one`);
    }
    if (node.not && !this.check(node.not, value, path))
      yield rejection(path, 'fits the schema under "not"');
    const consequence = node.if && (apply(node.if) ? node.else : node.then);
    if (consequence) yield apply(consequence);
    if (isObject(value)) yield* this.objectChecks(node, value, path, evaluated);
    if (Array.isArray(value)) yield* this.arrayChecks(node, value, path, evaluated);
  }

  private *objectChecks(node: Node, value: JsonObject, path: string, evaluated: Evaluated): Checks {
    for (const name of node.required ?? []) {
      if (!value.has(name))
        yield rejection(pathTo(path, name), 'is missing, but the schema requires it');
    }
    for (const name of value.keys()) {
      for (const other of node.dependentRequired?.get(name) ?? []) {
        if (!value.has(other))
          yield rejection(pathTo(path, other), `is missing, but ${name} requires it`);
      }
      const dependent = node.dependentSchemas?.get(name);
      if (dependent) yield this.check(dependent, value, path, evaluated);
    }
    for (const [name, member] of value) {
      const at = pathTo(path, name);
      if (node.propertyNames && this.check(node.propertyNames, name, at)) {
        yield rejection(at, 'has a name that propertyNames does not allow');
      }
      const own = (node.patternProperties ?? [])
        .filter(([pattern]) => pattern.isFoundIn(name))
        .map(([, child]) => child);
      const declared = node.properties?.get(name);
      if (declared) own.unshift(declared);
      const rest =
        node.additionalProperties ?? (evaluated.has(name) ? undefined : node.unevaluatedProperties);
      for (const child of own.length === 0 && rest ? [rest] : own) {
        evaluated.add(name);
        yield this.check(child, member, at);
      }
    }
    yield* limitChecks(node, 'object', whole(value.size), path);
  }

  private *arrayChecks(node: Node, value: Json[], path: string, evaluated: Evaluated): Checks {
    let contained = 0;
    const distinct = new Set<string>();
    for (const [index, item] of value.entries()) {
      const at = pathTo(path, index);
      if (node.uniqueItems && distinct.add(canonical(item)).size <= index) {
        yield rejection(at, 'repeats an earlier item, but the items must be unique');
      }
      if (node.contains && !this.check(node.contains, item, at)) {
        contained++;
        evaluated.add(index);
      }
      const own = node.prefixItems ? (node.prefixItems[index] ?? node.additionalItems) : node.items;
      const child = own ?? (evaluated.has(index) ? undefined : node.unevaluatedItems);
      if (child === undefined) continue;
      evaluated.add(index);
      yield this.check(child, item, at);
    }
    yield* limitChecks(node, 'array', whole(value.length), path);
    if (!node.contains) return;
    if (contained === 0 && !node.limits.has('minContains'))
      yield rejection(path, `has no ${UNITS.contains}`);
    yield* limitChecks(node, 'contains', whole(contained), path);
  }
}

function firstFailure(checks: Checks): Failure | undefined {
  for (const failure of checks) if (failure !== undefined) return failure;
  return undefined;
}

/** The branch that matched furthest is most likely the one that was meant. */
function noBranch(keyword: string, failures: Failure[], path: string): Failure {
  const summary = rejection(path, `fits no branch of ${keyword}`);
  const furthest = failures.reduce((a, b) => (b.path.length > a.path.length ? b : a), summary);
  if (furthest !== summary) return furthest;
  const reasons = () =>
    [summary, ...failures.slice(0, 3)].map((failure) => failure.error().message);
  // Many branches can share this failure, so its message is built only once.
  let error: DataError | undefined;
  return { path, error: () => (error ??= new DataError(reasons().join(' ').slice(0, 1000))) };
}

function* simpleChecks(node: Node, value: Json, path: string): Checks {
  const types = [node.type ?? []].flat();
  if (node.type && !types.some((type) => hasType(value, type, path))) {
    yield mustBe(path, `of the type ${types.join(' or ')}`, value);
  }
  if (node.const !== undefined && node.const !== canonical(value))
    yield mustBe(path, node.const, value);
  const { enum: values } = node;
  if (values && !values.has(canonical(value))) {
    yield { path, error: () => mismatch(path, `one of ${listed([...values])}`, value) };
  }
  if (typeof value === 'string') {
    if (node.limits.size > 0) yield* limitChecks(node, 'string', whole([...value].length), path);
    if (node.pattern?.isFoundIn(value) === false)
      yield mustBe(path, `a string with the pattern ${node.pattern.text}`, value);
  }
  if (!(value instanceof JsonNumber)) return;
  if (node.limits.size > 0) yield* limitChecks(node, 'number', decimalOf(value, path), path);
  if (node.multipleOf && !isMultiple(decimalOf(value, path), node.multipleOf)) {
    yield mustBe(path, `a multiple of ${printDecimal(node.multipleOf)}`, value);
  }
}

function* limitChecks(
  node: Node,
  kind: keyof typeof UNITS | 'number',
  actual: Decimal,
  path: string,
): Checks {
  for (const [keyword, limit] of node.limits) {
    if (LIMITS[keyword] !== kind) continue;
    // Draft 4 has a flag beside `maximum` and `minimum`.
    const isExclusive =
      keyword.startsWith('exclusive') ||
      (node.draft === 4 && rawKeyword(node, `exclusiveM${keyword.slice(1)}`) === true);
    const [lower, upper] = isUpperLimit(keyword) ? aligned(actual, limit) : aligned(limit, actual);
    if (isExclusive ? lower < upper : lower <= upper) continue;
    const [inclusive, exclusive] = isUpperLimit(keyword)
      ? ['at most', 'less than']
      : ['at least', 'more than'];
    const bound = `${isExclusive ? exclusive : inclusive} ${printDecimal(limit)}`;
    const found = printDecimal(actual);
    if (kind === 'number') yield rejection(path, `must be ${bound}, but is ${found}`);
    else yield rejection(path, `must have ${bound} ${UNITS[kind]}, but has ${found}`);
  }
}
