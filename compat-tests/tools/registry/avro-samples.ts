/** Random Avro schemas, mutations of them, and values. A seed determines all of them. */
import { seededRandom } from '../../../test/support/seeded-random';

/** A schema, and ways to make values of it. */
export interface Sample {
  readonly schema: unknown;
  /** The names of a union's branches must differ. */
  readonly name: string;
  /** As `decode` gives it. */
  value(depth: number): unknown;
  /** As a schema has it for a field. */
  fallback(): unknown;
}

/** `textOf` writes these digits as a number, which JavaScript could not hold. */
const raw = (digits: string | bigint): string => `#${digits}#`;
export const textOf = (json: unknown): string => JSON.stringify(json).replace(/"#(.+?)#"/g, '$1');

const TEXTS = [
  '',
  'a',
  'NaN',
  '12',
  'grüße 🦦',
  '"\\/\n\u000b\u001f\u007f',
  '/* x */',
  '__proto__',
];
const FLOATS = ['0.1', '-1.5', '7', '16777216', '3.4028235e38', '1e-7', '1.1754944e-37', '-0.0'];
const DOUBLES = [...FLOATS, '0.30000000000000004', '1e7', '0.00099', '1.7976931348623157e308'];
const PRIMITIVES = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'];
const JUNK = [
  ...[null, true, 0, -1, 2 ** 31, raw('1.0'), raw('1E2'), raw('-0'), [], {}, ['A'], [[]], { a: 1 }],
  ...['', 'a-b', '1a', 'é', 'a.b', '.A', 'a..b', 'a.int', 'T1', 'p.T1', 'f1', '1', '1.5', 'NaN'],
  ...['record', 'error', 'enum', 'array', 'map', 'fixed', 'union', 'IGNORE', ...PRIMITIVES],
];
const KEYS = 'type name namespace doc aliases default order size scale items 1 a'.split(' ');

export class Samples {
  readonly below: (bound: number) => number;
  readonly #named: Sample[] = [];
  readonly #hasAnyDefaults: boolean;
  #names = 0;

  /** Java accepts a default of any branch of a union, but can use only one of the first. */
  constructor(seed: number, hasAnyDefaults = true) {
    this.#hasAnyDefaults = hasAnyDefaults;
    this.below = seededRandom(seed);
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.below(items.length)] as Item;
  }

  /** It may use the named types of earlier samples. */
  type(depth: number, space = ''): Sample {
    const choice = this.below(depth === 0 ? 6 : 13);
    if (choice < 2) return this.#primitive(this.pick(PRIMITIVES));
    if (choice < 4) return this.#logical(space);
    if (choice === 4 && this.#named.length > 0) {
      // A type without a namespace has no full name by which other namespaces could use it.
      const named = this.pick(this.#named);
      if (named.name.includes('.') || space === '') return { ...named, schema: named.name };
    }
    if (choice < 6) return this.below(2) ? this.#enum(space) : this.#fixed(space, this.below(4));
    if (choice < 8) return this.#collection(this.type(depth - 1, space));
    return choice < 10 ? this.#union(depth, space) : this.record(depth, space);
  }

  record(depth: number, enclosing = ''): Sample {
    const { keys, name, space } = this.#name(enclosing);
    const types = this.#some(4, () => this.type(depth - 1, space));
    // The first field tells the records of a union apart.
    const members = [this.#primitive('int'), ...types].map((type, index) => ({
      key: index === 0 ? `of${this.#names++}` : index === 3 ? '__proto__' : `f${index}`,
      type,
    }));
    const fields: object[] = members.map(({ key, type }) => ({
      ...this.#notes(),
      ...(this.below(2) ? { default: type.fallback() } : {}),
      ...(this.below(6) ? {} : { order: this.pick(['ascending', 'descending', 'ignore']) }),
      type: type.schema,
      name: key,
    }));
    const isRecursive = this.below(4) === 0;
    if (isRecursive) fields.push({ name: 'next', type: ['null', name], default: null });
    const value = (level: number): unknown => ({
      ...Object.fromEntries(members.map(({ key, type }) => [key, type.value(level + 1)])),
      ...(isRecursive ? { next: level < 3 && this.below(2) ? value(level + 1) : null } : {}),
    });
    const fallback = () => Object.fromEntries(members.map((f) => [f.key, f.type.fallback()]));
    return this.#defined({ schema: { fields, type: 'record', ...keys }, name, value, fallback });
  }

  /** Changes one place of a schema: as people do, or, if `isWild`, in any way. */
  changed(schema: unknown, isWild: boolean): unknown {
    const root = { schema: JSON.parse(JSON.stringify(schema)) };
    const places: [Record<string, unknown>, string][] = [];
    JSON.stringify(root, function (this: Record<string, unknown>, key, value) {
      if (key !== '') places.push([this, key]);
      return isWild || !['default', 'x', 'doc'].includes(key) ? value : null;
    });
    const [parent, key] = this.pick(places);
    const [old, choice] = [parent[key], this.below(4)];
    if (choice === 0 && parent !== root) {
      if (Array.isArray(parent)) parent.splice(Number(key), 1);
      else delete parent[key];
    } else if (choice === 1 && Array.isArray(old)) old.reverse();
    else if (isWild && choice === 2 && typeof old === 'object' && old !== null) {
      Object.assign(old, { [this.pick(KEYS)]: this.pick(JUNK) });
    } else if (isWild) parent[key] = this.below(4) ? this.pick(JUNK) : this.#copyOf(places);
    else if (key === 'name') {
      Object.assign(parent, { name: this.pick(['Other', 'f1']) }, choice > 1 && { aliases: [old] });
    } else if (key === 'size') parent[key] = 12;
    else if (key === 'namespace') parent[key] = 'other';
    else parent[key] = choice === 2 ? ['null', old] : this.pick(PRIMITIVES);
    return root.schema;
  }

  #copyOf(places: readonly [Record<string, unknown>, string][]): unknown {
    const [parent, key] = this.pick(places);
    return JSON.parse(JSON.stringify(parent[key]));
  }

  #primitive(name: string): Sample {
    const [value, fallback = value] = {
      null: [() => null],
      boolean: [() => this.below(2) === 0],
      int: [() => raw(this.#integer(32))],
      long: [() => raw(this.#integer(64))],
      float: [() => this.#float(FLOATS), () => raw(this.pick(DOUBLES))],
      double: [() => this.#float(DOUBLES), () => raw(this.pick(DOUBLES))],
      bytes: [() => this.#bytes(this.below(5)), () => this.pick(['', '\u000eÿ'])],
      string: [() => this.pick(TEXTS)],
    }[name] as [() => unknown, (() => unknown)?];
    return {
      schema: this.below(4) ? name : { ...this.#notes(), type: name },
      name,
      value,
      fallback,
    };
  }

  #logical(space: string): Sample {
    const [unit, digits] = this.pick(Object.entries({ millis: 3, micros: 6, nanos: 9 }));
    const moment = () => new Date((this.below(2 ** 33) - 2 ** 32) * 1000).toISOString();
    const time = (length: number) => `${moment().slice(11, 19)}.${this.#digits(length)}`;
    const local = () => `${moment().slice(0, 10)}T${time(digits)}`;
    const uuid = () => [8, 4, 4, 4, 12].map((n) => `${this.#digits(n - 1)}f`).join('-');
    const scale = this.below(4);
    const decimal = () => {
      const fraction = scale === 0 ? '' : `.${this.#digits(scale - 1)}1`;
      return `${this.#integer(this.pick([8, 9, 70]))}${fraction}`;
    };
    const part = () => this.pick([0, 7, 2 ** 32 - 1]);
    const [base, logicalType, value] = this.pick<[string | number, string, () => unknown]>([
      ['int', 'date', () => moment().slice(0, 10)],
      ['int', 'time-millis', () => time(3)],
      ['long', 'time-micros', () => time(6)],
      ['long', `timestamp-${unit}`, () => `${local()}Z`],
      ['long', `local-timestamp-${unit}`, local],
      [this.pick(['string', 16]), 'uuid', uuid],
      [this.pick(['bytes', 11]), 'decimal', decimal],
      ['bytes', 'big-decimal', decimal],
      [12, 'duration', () => ({ months: part(), days: part(), milliseconds: part() })],
    ]);
    const keys = { ...(logicalType === 'decimal' && { scale, precision: 25 }), logicalType };
    if (typeof base === 'number') return this.#fixed(space, base, keys, value);
    return { ...this.#primitive(base), schema: { ...keys, type: base }, value };
  }

  #enum(enclosing: string): Sample {
    const { keys, name } = this.#name(enclosing);
    const symbols = ['A', 'b', '_C'].slice(this.below(3));
    const schema = { symbols, ...(this.below(3) ? {} : { default: '_C' }), ...keys, type: 'enum' };
    const value = () => this.pick(symbols);
    return this.#defined({ schema, name, value, fallback: value });
  }

  #fixed(space: string, size: number, more = {}, value = (): unknown => this.#bytes(size)): Sample {
    const { keys, name } = this.#name(space);
    const schema = { ...more, size, ...keys, type: 'fixed' };
    return this.#defined({ schema, name, value, fallback: () => 'é'.repeat(size) });
  }

  #collection({ schema, value, fallback }: Sample): Sample {
    const isMap = this.below(2) === 0;
    const filled = (most: number, item: () => unknown) =>
      isMap
        ? Object.fromEntries(this.#some(most, () => [this.pick(TEXTS), item()]))
        : this.#some(most, item);
    const name = isMap ? 'map' : 'array';
    return {
      schema: { ...this.#notes(), [isMap ? 'values' : 'items']: schema, type: name },
      name,
      value: (depth) => filled(depth < 2 ? 12 : 2, () => value(depth + 1)),
      fallback: () => filled(2, fallback),
    };
  }

  #union(depth: number, space: string): Sample {
    const branches = this.below(2) ? [this.#primitive('null')] : [];
    for (let count = 1 + this.below(3); count > 0 || branches.length === 0; count--) {
      const defined = this.#named.length;
      const branch = this.type(depth - 1, space);
      if ([...branches.map(({ name }) => name), 'union'].includes(branch.name)) {
        this.#named.length = defined;
      } else branches.push(branch);
    }
    return {
      schema: branches.map(({ schema }) => schema),
      name: 'union',
      value: (level) => this.pick(branches).value(level),
      fallback: () => this.pick(this.#hasAnyDefaults ? branches : branches.slice(0, 1)).fallback(),
    };
  }

  #name(enclosing: string) {
    const [short, own] = [`T${this.#names++}`, this.pick(['p', 'p.q', '', undefined, undefined])];
    const space = own ?? enclosing;
    const name = space === '' ? short : `${space}.${short}`;
    const keys = space !== '' && this.below(3) === 0 ? { name } : { name: short, namespace: own };
    return { keys: { ...this.#notes(), ...keys }, name, space };
  }

  #notes(): object {
    return this.pick([
      ...[{}, {}, {}, {}, { doc: this.pick(TEXTS) }, { aliases: ['Z', 'p.B', 'Z'] }],
      { z: raw(this.pick(DOUBLES)), x: { b: [raw(this.#integer(64)), { d: 1, c: null }], a: '' } },
    ]);
  }

  #defined(sample: Sample): Sample {
    this.#named.push(sample);
    return sample;
  }

  #integer(bits: number): bigint {
    const limit = 2n ** BigInt(bits - 1);
    const any = BigInt.asIntN(1 + this.below(bits), BigInt(`1${this.#digits(30)}`));
    return this.pick([any, any, any, -limit, limit - 1n]);
  }

  #float = (texts: readonly string[]) =>
    this.below(5) ? raw(this.pick(texts)) : this.pick(['NaN', 'Infinity', '-Infinity']);
  #digits = (length: number) => Array.from({ length }, () => this.below(10)).join('');
  #some = <Item>(most: number, item: () => Item) =>
    Array.from({ length: this.below(most + 1) }, item);
  #bytes = (length: number) => ({
    $base64: Buffer.from(Array.from({ length }, () => this.below(256))).toString('base64'),
  });
}
