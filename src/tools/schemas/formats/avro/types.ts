/** A parsed Avro schema. Each use of a name is the object that defines it, so there are cycles. */
import type { Json, JsonObject } from '../json';
import { listed } from '../values';

export const PRIMITIVES = 'null boolean int long float double bytes string'.split(' ');

interface Common {
  /** The full name of a named type, and otherwise the kind. It is unique in a union. */
  readonly name: string;
  /** The keys that Avro's parser does not know, also those of a logical type. */
  readonly custom: JsonObject;
}

interface Documented extends Common {
  readonly doc: string | undefined;
  readonly aliases: readonly string[];
}

export interface Field extends Documented {
  readonly type: Type;
  readonly default: Json | undefined;
  readonly order: string;
}

export interface RecordType extends Documented {
  readonly kind: 'record';
  readonly isError: boolean;
  readonly fields: ReadonlyMap<string, Field>;
}

export type NamedType =
  | RecordType
  | (Documented & { kind: 'enum'; symbols: readonly string[]; default: string | undefined })
  | (Documented & { kind: 'fixed'; size: number });

export type Primitive = Common & {
  kind: 'null' | 'boolean' | 'int' | 'long' | 'float' | 'double' | 'bytes' | 'string';
};
export type Union = Common & { kind: 'union'; branches: readonly Type[] };
export type Type = Primitive | NamedType | Union | (Common & { kind: 'array' | 'map'; of: Type });

export const isNamed = (type: Type): type is NamedType => 'aliases' in type;
export const shortName = (name: string): string => name.slice(name.lastIndexOf('.') + 1);
export const namespaceOf = (name: string): string =>
  name.slice(0, Math.max(0, name.lastIndexOf('.')));

/** For a sentence, for example `int`, `array of shop.Item` or `null or string`. */
export function describeType(type: Type): string {
  if (type.kind === 'union') return listed(type.branches.map(describeType), ' or ') || 'nothing';
  return 'of' in type ? `${type.kind} of ${describeType(type.of)}` : type.name;
}

/** Recursive types would take exponential time without memoizing the results for pairs. */
export class PairMap<First, Second, Value> {
  readonly #rows = new Map<First, Map<Second, Value>>();

  /** While `compute` runs, the same pair has the value `provisional`. */
  memoize(first: First, second: Second, provisional: Value, compute: () => Value): Value {
    const row = this.#rows.get(first) ?? new Map<Second, Value>();
    const known = row.get(second);
    if (known !== undefined) return known;
    this.#rows.set(first, row.set(second, provisional));
    const value = compute();
    row.set(second, value);
    return value;
  }
}
