/**
 * Which changes are compatible. The verdicts and the names of the errors are those of Confluent's
 * registry, so that a change that passes here passes there. Like it, the rules do not look into
 * `if`, `contains`, `propertyNames` and `patternProperties`, and do not compare `format`.
 */
import { type Decimal, isMultiple, printDecimal } from '../decimal';
import type { Roles } from '../format';
import { isUpperLimit, LIMITS, type Limit, type Node, type Rest, rawKeyword } from './nodes';
import { familyOf, type Shape, shapeOf, valuesOf } from './shapes';

export interface Pair {
  readonly reader: Shape;
  readonly writer: Shape;
  readonly findings: readonly Finding[];
}

/** `step` is the path segment in the schema, and `member` in the data: `properties/a` and `.a`. */
interface Location {
  readonly step?: string;
  readonly member?: string;
}

/** An incompatibility, a nested pair that is incompatible, or both if the pair is the cause. */
export interface Finding extends Location {
  readonly errorType?: string;
  /** Continues a sentence that starts with the property. */
  readonly says?: string;
  readonly cause?: Pair | undefined;
}

type Findings = Generator<Finding>;

const IS_REQUIRED = 'is required without a default';

const constantOf = (keyword: string) => keyword.replace(/[A-Z]/g, '_$&').toUpperCase();
/** Confluent's registry drops a default beside only a `$ref`, and from draft 2019 on also null. */
const hasDefault = (node: Node) =>
  rawKeyword(node, 'default') !== undefined &&
  shapeOf(node).kind !== 'ref' &&
  (node.draft < 2019 || rawKeyword(node, 'default') !== null);
const isAny = (node: Node) => shapeOf(node).kind === 'any';
const followed = (shape: Shape) =>
  shape.kind === 'ref' && shape.node.$ref ? shapeOf(shape.node.$ref) : shape;
const lacking = (all: Iterable<string>, some: { has(key: string): boolean } | undefined) =>
  [...all].filter((key) => !some?.has(key));

/** Java's `intValue()`, which drops the fraction and all but 32 bits. */
function intOf({ unscaled, scale }: Decimal): number {
  const factor = 10n ** BigInt(Math.abs(scale));
  return Number(BigInt.asIntN(32, scale < 0 ? unscaled * factor : unscaled / factor));
}

/** Confluent's registry compares the bounds of numbers as doubles, and counts as ints. */
const asCompared = (keyword: Limit, limit: Decimal): number =>
  LIMITS[keyword] === 'number' ? Number(printDecimal(limit)) : intOf(limit);

/** Confluent's registry divides ints. Where that would fail, the exact numbers decide. */
function changeOfDivisor(now: Decimal, old: Decimal | undefined): string | undefined {
  if (old === undefined) return 'ADDED';
  if (printDecimal(now) === printDecimal(old)) return undefined;
  const [a, b] = [intOf(now), intOf(old)];
  if (b !== 0) return a % b === 0 ? 'EXPANDED' : b % a === 0 ? undefined : 'CHANGED';
  if (isMultiple(old, now)) return undefined;
  return isMultiple(now, old) ? 'EXPANDED' : 'CHANGED';
}

function described(shape: Shape): string {
  if (shape.kind === 'any') return 'anything';
  if (shape.kind === 'nothing') return 'forbidden';
  if (shape.kind === 'ref') return 'a $ref to a $ref';
  if (shape.branches === undefined) return shape.kind;
  const kinds = [...new Set([...shape.branches.values()].map(({ kind }) => kind))];
  return `${shape.kind}(${kinds.join(', ')})`;
}

/** The schema for what a node does not declare: false if it is closed, true if it is open. */
function restOf(additional: Node | undefined, unevaluated: Node | undefined): Node | boolean {
  const unlessClosed = (node: Node) => (node.json === false ? false : node);
  if (additional !== undefined && additional.json !== true) return unlessClosed(additional);
  return unevaluated === undefined || isAny(unevaluated) ? true : unlessClosed(unevaluated);
}

function undeclaredProperty(node: Node, name: string): Node | boolean {
  const [, matching] = node.patternProperties?.find(([pattern]) => pattern.isFoundIn(name)) ?? [];
  const rest = restOf(node.additionalProperties, node.unevaluatedProperties);
  // With any pattern, Confluent's registry no longer counts an object as open.
  return matching ?? (rest === true ? !node.patternProperties?.length : rest);
}

export class Rules {
  constructor(
    private readonly roles: Roles,
    /** Returns the pair if it is known to be incompatible. */
    readonly failure: (reader: Shape, writer: Shape) => Pair | undefined,
  ) {}

  *findings(reader: Shape, writer: Shape): Findings {
    if (reader.kind === 'ref' || writer.kind === 'ref') {
      // Confluent's registry follows only one `$ref`, and takes a second one as a kind of its own.
      const [now, old] = [followed(reader), followed(writer)];
      const cause = now.kind !== 'ref' && old.kind !== 'ref' && this.failure(now, old);
      if (cause) yield { cause };
      if ((now.kind === 'ref') !== (old.kind === 'ref')) yield* this.otherKinds(now, old);
    } else if (reader.branches && writer.branches) yield* this.combinations(reader, writer);
    else if (familyOf(reader) !== familyOf(writer)) yield* this.otherKinds(reader, writer);
    else {
      const [now, old] = [reader.node, writer.node];
      if (reader.kind === 'object') yield* this.objects(now, old);
      if (reader.kind === 'array') yield* this.arrays(now, old);
      yield* this.limits(familyOf(reader), now, old);
      yield* this.scalars(reader, writer);
    }
  }

  private differs(
    errorType: string,
    inReader: string,
    inWriter: string,
    location?: Location,
  ): Finding {
    const { reader, writer } = this.roles;
    return {
      errorType,
      says: `${inReader} in ${reader}, but ${inWriter} in ${writer}`,
      ...location,
    };
  }

  private *below(now: Node, old: Node, location: Location): Findings {
    const cause = this.failure(shapeOf(now), shapeOf(old));
    if (cause) yield { cause, ...location };
  }

  private *otherKinds(reader: Shape, writer: Shape): Findings {
    if (writer.kind === 'nothing' || reader.kind === 'any') return;
    // Kafka Connect has changed how it writes decimals.
    if ([reader, writer].every(({ node }) => rawKeyword(node, 'connect.type') === 'bytes')) return;
    const { branches, count } = reader.branches ? reader : writer;
    const isOneEnough =
      count === 1 || (reader.branches ? reader.kind !== 'allOf' : writer.kind === 'allOf');
    const failures = [...(isOneEnough ? (branches?.values() ?? []) : [])].map((branch) =>
      reader.branches ? this.failure(branch, writer) : this.failure(reader, branch),
    );
    if (failures.includes(undefined)) return;
    const cause = failures.find((pair) => pair && familyOf(pair.reader) === familyOf(pair.writer));
    yield { ...this.differs('TYPE_CHANGED', `is ${described(reader)}`, described(writer)), cause };
  }

  private *combinations(reader: Shape, writer: Shape): Findings {
    const now = reader.branches ?? new Map<string, Shape>();
    const old = writer.branches ?? new Map<string, Shape>();
    const isWider =
      reader.kind === 'anyOf' ||
      (writer.count === 1 && (reader.count === 1 || reader.kind === 'oneOf')) ||
      (reader.count === 1 && writer.kind === 'allOf');
    if (reader.kind !== writer.kind && !isWider) {
      const is = `is ${described(reader)}`;
      return yield this.differs('COMBINED_TYPE_CHANGED', is, described(writer));
    }
    const [more, fewer] = [now.size > old.size, now.size < old.size];
    if ((more && reader.kind === 'allOf') || (fewer && writer.kind !== 'allOf')) {
      const errorType = more ? 'PRODUCT_TYPE_EXTENDED' : 'SUM_TYPE_NARROWED';
      const counted = (shape: Shape) => `${shape.branches?.size} of ${described(shape)}`;
      const has = `has ${more ? 'more conditions' : 'fewer choices'}: ${counted(reader)}`;
      yield this.differs(errorType, has, counted(writer));
    }
    const { first, free } = this.pairUp(now, old);
    if (first === undefined || free.size === 0) return;
    const similar = [...free].find((branch) => familyOf(branch) === familyOf(first));
    const { reader: here, writer: there } = this.roles;
    yield {
      errorType: 'COMBINED_TYPE_SUBSCHEMAS_CHANGED',
      says: `has a part (${first.kind}) in ${there} that no part in ${here} accepts`,
      cause: similar && this.failure(similar, first),
    };
  }

  /**
   * Pairs each old branch with a different new one (Kuhn's algorithm). `first` is the first old
   * branch without a partner, and `free` has the new branches without one.
   */
  private pairUp(now: ReadonlyMap<string, Shape>, old: ReadonlyMap<string, Shape>) {
    const partners = new Map<Shape, Shape>();
    const free = new Set(now.values());
    const take = (candidate: Shape | undefined, branch: Shape): boolean => {
      if (candidate === undefined || this.failure(candidate, branch)) return false;
      partners.set(candidate, branch);
      return free.delete(candidate);
    };
    const assign = (branch: Shape, tried: Set<Shape>): boolean => {
      for (const candidate of free) if (take(candidate, branch)) return true;
      for (const [candidate, partner] of partners) {
        if (tried.has(candidate) || this.failure(candidate, branch)) continue;
        if (!assign(partner, tried.add(candidate))) continue;
        partners.set(candidate, branch);
        return true;
      }
      return false;
    };
    // Most branches have not changed, so a large combination needs few comparisons.
    const changed = [...old].filter(([text, branch]) => !take(now.get(text), branch));
    let first: Shape | undefined;
    for (const [at, [, branch]] of changed.entries()) {
      // If too few old branches remain to take all free ones, the verdict cannot change.
      if (free.size === 0 || (first && free.size > changed.length - at)) break;
      if (!assign(branch, new Set())) first ??= branch;
    }
    return { first, free };
  }

  private *limits(family: string, now: Node, old: Node): Findings {
    for (const [step, limit] of now.limits) {
      if (LIMITS[step] !== family) continue;
      const [before, has] = [old.limits.get(step), `has ${step} ${printDecimal(limit)}`];
      if (before === undefined) {
        yield this.differs(`${constantOf(step)}_ADDED`, has, 'none', { step });
        continue;
      }
      const [a, b] = [asCompared(step, limit), asCompared(step, before)];
      if (isUpperLimit(step) ? a >= b : a <= b) continue;
      const errorType = `${constantOf(step)}_${a < b ? 'DECREASED' : 'INCREASED'}`;
      yield this.differs(errorType, has, printDecimal(before), { step });
    }
  }

  private *scalars(reader: Shape, writer: Shape): Findings {
    const [now, old, kind] = [reader.node, writer.node, familyOf(reader)];
    if (kind === 'string' && now.pattern && now.pattern.text !== old.pattern?.text) {
      const errorType = old.pattern ? 'PATTERN_CHANGED' : 'PATTERN_ADDED';
      const has = `has the pattern ${now.pattern.text}`;
      yield this.differs(errorType, has, old.pattern?.text ?? 'none', { step: 'pattern' });
    }
    const [divisor, before] = [now.multipleOf, old.multipleOf];
    const change = kind === 'number' && divisor && changeOfDivisor(divisor, before);
    if (divisor && change) {
      const has = `has multipleOf ${printDecimal(divisor)}`;
      const had = before ? printDecimal(before) : 'none';
      yield this.differs(`MULTIPLE_OF_${change}`, has, had, { step: 'multipleOf' });
    }
    if (reader.kind === 'integer' && writer.kind === 'number')
      yield this.differs('TYPE_NARROWED', 'is integer', 'number');
    if (kind === 'const' || kind === 'enum') {
      const [inReader, inWriter] = [valuesOf(reader), valuesOf(writer)];
      const [lost] = lacking(inWriter, inReader);
      if (lost !== undefined) {
        const change = lacking(inReader, inWriter).length > 0 ? 'CHANGED' : 'NARROWED';
        yield this.differs(`ENUM_ARRAY_${change}`, `cannot be ${lost}`, 'can be', { step: kind });
      }
    }
    if (kind === 'not' && now.not && old.not && this.failure(shapeOf(old.not), shapeOf(now.not))) {
      const excludes = 'excludes values with "not"';
      yield this.differs('NOT_TYPE_EXTENDED', excludes, 'allows some of them', { step: 'not' });
    }
  }

  private *objects(now: Node, old: Node): Findings {
    const none = new Map<string, Node>();
    const [inReader, inWriter] = [now.properties ?? none, old.properties ?? none];
    for (const name of new Set([...inWriter.keys(), ...inReader.keys()])) {
      const [child, before] = [inReader.get(name), inWriter.get(name)];
      const location = { step: `properties/${name}`, member: `.${name}` };
      const isRequired = now.required?.has(name);
      const needsValue = isRequired && child && !hasDefault(child);
      if (child && before) {
        if (needsValue && !old.required?.has(name)) {
          const where = { ...location, step: `required/${name}` };
          yield this.differs('REQUIRED_ATTRIBUTE_ADDED', IS_REQUIRED, 'optional', where);
        }
        yield* this.below(child, before, location);
      } else if (before) {
        yield* this.removed('PROPERTY', undeclaredProperty(now, name), before, location);
      } else if (child) {
        const rest = undeclaredProperty(old, name);
        const required = needsValue ? 'REQUIRED_PROPERTY' : 'REQUIRED_PROPERTY_WITH_DEFAULT';
        const what = rest !== true ? 'PROPERTY' : isRequired ? required : 'OPTIONAL_PROPERTY';
        yield* this.added(what, child, rest, location);
        if (rest !== true && needsValue) {
          const errorType = 'REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL';
          yield this.differs(errorType, IS_REQUIRED, 'not declared', location);
        }
      }
    }
    yield* this.dependencies(now, old);
    yield* this.rest('additionalProperties', now, old);
    yield* this.rest('unevaluatedProperties', now, old);
  }

  private *dependencies(now: Node, old: Node): Findings {
    for (const [name, names] of now.dependentRequired ?? []) {
      const before = old.dependentRequired?.get(name);
      const added = lacking(names, before);
      if (added.length === 0) continue;
      const change = lacking(before ?? [], names).length > 0 ? 'CHANGED' : 'EXTENDED';
      const errorType = `DEPENDENCY_ARRAY_${before?.size ? change : 'ADDED'}`;
      const location = { step: `dependencies/${name}`, member: `.${name}` };
      yield this.differs(errorType, `requires ${added.join(', ')}`, 'not', location);
    }
    for (const [name, child] of now.dependentSchemas ?? []) {
      const before = old.dependentSchemas?.get(name);
      const location = { step: `dependencies/${name}`, member: `.${name}` };
      if (before) yield* this.below(child, before, { step: location.step });
      else
        yield this.differs('DEPENDENCY_SCHEMA_ADDED', 'has a dependent schema', 'none', location);
    }
  }

  private *arrays(now: Node, old: Node): Findings {
    if (now.items && old.items) {
      yield* this.below(now.items, old.items, { step: 'items', member: '[]' });
    } else if (now.items) {
      yield this.differs('SCHEMA_ADDED', 'has a schema for its items', 'none', { step: 'items' });
    }
    const restNow = restOf(now.additionalItems, now.unevaluatedItems);
    const restBefore = restOf(old.additionalItems, old.unevaluatedItems);
    const [inReader = [], inWriter = []] = [now.prefixItems, old.prefixItems];
    for (let index = 0; index < Math.max(inReader.length, inWriter.length); index++) {
      const [child, before] = [inReader[index], inWriter[index]];
      const location = { step: `items/${index}`, member: `[${index}]` };
      if (child && before) yield* this.below(child, before, location);
      else if (before) yield* this.removed('ITEM', restNow, before, location);
      else if (child) yield* this.added('ITEM', child, restBefore, location);
    }
    yield* this.rest('additionalItems', now, old);
    yield* this.rest('unevaluatedItems', now, old);
    if (now.uniqueItems && !old.uniqueItems) {
      const location = { step: 'uniqueItems' };
      yield this.differs('UNIQUE_ITEMS_ADDED', 'must have unique items', 'not', location);
    }
    if (now.contains || now.draft < 2019) yield* this.limits('contains', now, old);
  }

  private *added(what: string, child: Node, rest: Node | boolean, location: Location): Findings {
    if (rest === true && !isAny(child)) {
      const closing = what === 'ITEM' ? 'additionalItems' : 'additionalProperties';
      const errorType = `${what}_ADDED_TO_OPEN_CONTENT_MODEL`;
      const open = this.differs(errorType, 'has a schema', 'can have any value', location);
      yield { ...open, says: `${open.says}, which does not have "${closing}": false` };
    }
    if (typeof rest === 'boolean') return;
    for (const finding of this.below(child, rest, location)) {
      yield finding;
      const errorType = `${what}_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL`;
      yield this.differs(
        errorType,
        'is declared',
        'falls under a schema with other values',
        location,
      );
    }
  }

  private *removed(what: string, rest: Node | boolean, before: Node, location: Location): Findings {
    if (rest === false && before.json !== false) {
      const errorType = `${what}_REMOVED_FROM_CLOSED_CONTENT_MODEL`;
      yield this.differs(errorType, 'is not allowed', 'declared', location);
    }
    if (typeof rest === 'boolean') return;
    for (const finding of this.below(rest, before, location)) {
      yield finding;
      const errorType = `${what}_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL`;
      const falls = 'falls under a schema that rejects some of its values';
      yield this.differs(errorType, falls, 'is declared', location);
    }
  }

  private *rest(step: Rest, now: Node, old: Node): Findings {
    const [child, before] = [now[step], old[step]];
    if (child === undefined || before?.json === false) return;
    // Confluent's registry takes a new `unevaluated…` as a restriction, even if it is `true`.
    if (child.json === true && (before !== undefined || step.startsWith('additional'))) return;
    const name = constantOf(step);
    if (child.json === false) {
      yield this.differs(`${name}_REMOVED`, `has "${step}": false`, 'not', { step });
    } else if (before === undefined || before.json === true) {
      yield this.differs(`${name}_NARROWED`, `has a schema for ${step}`, 'none', { step });
    } else yield* this.below(child, before, { step, member: step.endsWith('Items') ? '[]' : '.*' });
  }
}
