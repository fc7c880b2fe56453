/**
 * Compares one pair of JSON Schemas, by choosing the rules for their kinds. A shape is a schema
 * reduced to one kind. Its family is that kind, except that integers count as numbers.
 *
 * The verdicts and the error types are those of Confluent's registry, so that a change that passes
 * here passes there. Like it, the rules do not compare `if`, `contains`, `propertyNames` or
 * `format`, and use `patternProperties` only for a property that one side declares.
 */
import { invariant } from '../../../../../base/invariant';
import { getRawKeyword, type SchemaNode } from '../nodes';
import { compareArrays } from './arrays';
import { compareCombinations } from './combinations';
import type { FindConflict, Findings, Pair } from './finding';
import { compareObjects } from './objects';
import { compareEnums, compareNumberShapes, compareStrings } from './scalars';
import { formatShape, getFamily, getShape, isCombination, type Shape } from './shapes';

/** Yields the reasons why `reader` could reject a value that `writer` allows. */
export function* compareShapes(reader: Shape, writer: Shape, findConflict: FindConflict): Findings {
  if (reader.kind === 'ref' || writer.kind === 'ref') {
    yield* compareRefTargets(resolveRef(reader), resolveRef(writer), findConflict);
  } else if (isCombination(reader) && isCombination(writer)) {
    yield* compareCombinations(reader, writer, findConflict);
  } else if (getFamily(reader) === getFamily(writer)) {
    yield* compareWithinFamily(reader, writer, findConflict);
  } else {
    yield* compareAcrossFamilies(reader, writer, findConflict);
  }
}

function resolveRef(shape: Shape): Shape {
  if (shape.kind !== 'ref') return shape;
  invariant(shape.node.$ref !== undefined, 'a shape of the kind ref has a target');
  return getShape(shape.node.$ref);
}

/** Confluent's registry follows only one `$ref`, and treats a second one as a kind of its own. */
function* compareRefTargets(reader: Shape, writer: Shape, findConflict: FindConflict): Findings {
  if (reader.kind === 'ref' && writer.kind === 'ref') return;
  if (reader.kind === 'ref' || writer.kind === 'ref') {
    yield* compareAcrossFamilies(reader, writer, findConflict);
    return;
  }
  const cause = findConflict(reader, writer);
  if (cause) yield { cause };
}

function* compareWithinFamily(reader: Shape, writer: Shape, findConflict: FindConflict): Findings {
  switch (getFamily(reader)) {
    case 'object':
      return yield* compareObjects(reader.node, writer.node, findConflict);
    case 'array':
      return yield* compareArrays(reader.node, writer.node, findConflict);
    case 'string':
      return yield* compareStrings(reader.node, writer.node);
    case 'number':
      return yield* compareNumberShapes(reader, writer);
    case 'const':
    case 'enum':
      return yield* compareEnums(reader, writer);
    case 'not':
      return yield* compareNegations(reader.node, writer.node, findConflict);
    default:
      // The other kinds have no keywords that Confluent's registry compares.
      return;
  }
}

function* compareNegations(
  reader: SchemaNode,
  writer: SchemaNode,
  findConflict: FindConflict,
): Findings {
  invariant(reader.not && writer.not, 'a shape of the kind not has a negated schema');
  // The roles are swapped, because the writer must exclude all that the reader excludes.
  if (!findConflict(getShape(writer.not), getShape(reader.not))) return;
  yield {
    errorType: 'NOT_TYPE_EXTENDED',
    location: { schemaStep: 'not' },
    describe: (subject, roles) =>
      `${subject} excludes values with "not" in ${roles.reader}, ` +
      `but allows some of them in ${roles.writer}.`,
  };
}

function* compareAcrossFamilies(
  reader: Shape,
  writer: Shape,
  findConflict: FindConflict,
): Findings {
  if (writer.kind === 'nothing' || reader.kind === 'any') return;
  // Kafka Connect has changed the type with which it writes decimals.
  if (isConnectBytes(reader) && isConnectBytes(writer)) return;

  const candidates = listBranchPairs(reader, writer);
  const conflicts = candidates.flatMap((pair) => findConflict(pair.reader, pair.writer) ?? []);
  const hasCompatibleBranch = conflicts.length < candidates.length;
  if (hasCompatibleBranch) return;
  yield {
    errorType: 'TYPE_CHANGED',
    cause: conflicts.find((pair) => getFamily(pair.reader) === getFamily(pair.writer)),
    describe: (subject, roles) =>
      `${subject} is ${formatShape(reader)} in ${roles.reader}, ` +
      `but ${formatShape(writer)} in ${roles.writer}.`,
  };
}

function isConnectBytes({ node }: Shape): boolean {
  return getRawKeyword(node, 'connect.type') === 'bytes';
}

/**
 * Pairs each branch of one side with the other side, if one compatible branch is enough. That holds
 * for the choices of a reader and for the conditions of a writer. Otherwise, the list is empty.
 */
function listBranchPairs(reader: Shape, writer: Shape): Pick<Pair, 'reader' | 'writer'>[] {
  if (isCombination(reader) && (reader.kind !== 'allOf' || reader.hasSingleBranch)) {
    return [...reader.branches.values()].map((branch) => ({ reader: branch, writer }));
  }
  if (isCombination(writer) && (writer.kind === 'allOf' || writer.hasSingleBranch)) {
    return [...writer.branches.values()].map((branch) => ({ reader, writer: branch }));
  }
  return [];
}
