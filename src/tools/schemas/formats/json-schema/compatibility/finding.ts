/**
 * The vocabulary of the JSON Schema comparison. A rule looks at one part of the reader's schema and
 * one of the writer's, and yields a finding for each reason why the reader could reject a value
 * that the writer allows.
 */
import type { Roles } from '../../format';
import type { SchemaNode } from '../nodes';
import { getShape, type Shape } from './shapes';

/** A part of each schema. The pair is incompatible if it has findings. */
export interface Pair {
  readonly reader: Shape;
  readonly writer: Shape;
  readonly findings: readonly Finding[];
}

/**
 * Compares two nested parts for a rule. Returns their pair if it is known to be incompatible. If
 * that turns out only later, the rule runs again, so a rule must not have side effects.
 */
export type FindConflict = (reader: Shape, writer: Shape) => Pair | undefined;

export type Finding = Violation | NestedConflict;
export type Findings = Generator<Finding, void>;

/** A change that breaks a rule. */
export interface Violation {
  /** Confluent's name for the change, such as `TYPE_CHANGED`. */
  readonly errorType: string;
  readonly location?: Location;
  /** The pair of branches that best explains why no branch of a combination fits. */
  readonly cause?: Pair | undefined;
  /** Returns the sentence for the user. `subject` is `The value`, or like `The property a.b`. */
  describe(subject: string, roles: Roles): string;
}

/** Points to an incompatible pair of subschemas, whose own findings have the reasons. */
interface NestedConflict {
  readonly location?: Location;
  readonly cause: Pair;
}

/** Where a finding is, relative to its pair. */
export interface Location {
  /** The step in the schema, such as `properties/a`. */
  readonly schemaStep: string;
  /** The step in the data, such as `.a` or `[0]`. It is absent for the pair's own value. */
  readonly valueStep?: string;
}

/** Yields a finding at `location` if two subschemas are incompatible. */
export function* compareSubschemas(
  reader: SchemaNode,
  writer: SchemaNode,
  location: Location,
  findConflict: FindConflict,
): Findings {
  const cause = findConflict(getShape(reader), getShape(writer));
  if (cause) yield { cause, location };
}

/** Spells a keyword as Confluent's error types do: `maxLength` becomes `MAX_LENGTH`. */
export function toErrorPrefix(keyword: string): string {
  return keyword.replace(/[A-Z]/g, '_$&').toUpperCase();
}

/** Returns the items that are not in `excluded`, in their order. */
export function subtract(items: Iterable<string>, excluded: ReadonlySet<string>): string[] {
  return [...items].filter((item) => !excluded.has(item));
}
