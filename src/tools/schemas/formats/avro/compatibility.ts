/** Schema resolution of Avro's specification, with the verdicts of Apache Avro for Java. */

import { type Incompatibility, type Roles, SchemaError } from '../format';
import { MAX_DEPTH } from '../json';
import { listed } from '../values';
import { describeType, isNamed, PairMap, type RecordType, shortName, type Type } from './types';

/** A type that is used again and again would repeat its problems exponentially often. */
const MAX_PROBLEMS = 50;

/** Which other types each type can read. */
const PROMOTIONS: Partial<Record<Type['kind'], readonly string[]>> = {
  long: ['int'],
  float: ['int', 'long'],
  double: ['int', 'long', 'float'],
  bytes: ['string'],
  string: ['bytes'],
};

export function problemsReading(readerRoot: Type, writerRoot: Type, roles: Roles) {
  const compared = new PairMap<Type, Type, Incompatibility[]>();

  /** `what` starts a sentence. Paths start at these two types. */
  function compare(reader: Type, writer: Type, what: string, depth: number): Incompatibility[] {
    if (depth > MAX_DEPTH) throw new SchemaError(`The schema has more than ${MAX_DEPTH} levels.`);
    if (writer.kind === 'union') {
      return writer.branches.flatMap((branch, i) =>
        below(`/${i}`, compare(reader, branch, what, depth)),
      );
    }
    const differs = (own: string | number, other: string | number): string =>
      `${what} is ${own} in ${roles.reader}, but ${other} in ${roles.writer}.`;
    const lacks = (lost: string): string =>
      `${what} can be ${lost} in ${roles.writer}, but not in ${roles.reader}`;
    if (reader.kind === 'union') {
      let cause = '';
      for (const branch of reader.branches) {
        if (!isPromoted(branch, writer) && !isSameType(branch, writer)) continue;
        const [first] = compare(branch, writer, what, depth);
        if (first === undefined) return [];
        cause = first.reason;
      }
      return problem('MISSING_UNION_BRANCH', '', cause || `${lacks(describeType(writer))}.`);
    }
    if (reader.kind !== writer.kind) {
      if (isPromoted(reader, writer)) return [];
      return problem('TYPE_MISMATCH', '', differs(describeType(reader), describeType(writer)));
    }
    if ('of' in reader && 'of' in writer) {
      const step = reader.kind === 'array' ? 'item' : 'value';
      const inner = `Each ${step} of ${what.charAt(0).toLowerCase()}${what.slice(1)}`;
      return below(`/${step}s`, compare(reader.of, writer.of, inner, depth + 1));
    }
    const problems = isSameType(reader, writer)
      ? []
      : problem('NAME_MISMATCH', '/name', `${differs(reader.name, writer.name)} Add an alias.`);
    if (reader.kind === 'fixed' && writer.kind === 'fixed' && reader.size !== writer.size) {
      const reason = differs(`${reader.size} bytes long`, writer.size);
      problems.push(...problem('FIXED_SIZE_MISMATCH', '/size', reason));
    }
    if (reader.kind === 'enum' && writer.kind === 'enum' && reader.default === undefined) {
      const symbols = new Set(reader.symbols);
      const lost = writer.symbols.filter((symbol) => !symbols.has(symbol));
      const reason = `${lacks(listed(lost))}, where the enum ${reader.name} has no default.`;
      if (lost.length > 0) problems.push(...problem('MISSING_ENUM_SYMBOLS', '/symbols', reason));
    }
    if (reader.kind === 'record' && writer.kind === 'record') {
      problems.push(
        ...compared.memoize(reader, writer, [], () => compareFields(reader, writer, depth + 1)),
      );
    }
    return problems;
  }

  function compareFields(reader: RecordType, writer: RecordType, depth: number): Incompatibility[] {
    const problems = [...reader.fields.values()].flatMap((field, index) => {
      const [what, path] = [`The field ${field.name} of ${reader.name}`, `/fields/${index}`];
      const [old, second] = [field.name, ...field.aliases].flatMap(
        (name) => writer.fields.get(name) ?? [],
      );
      if (old === undefined) {
        const reason = `${what} has no default in ${roles.reader}, and ${roles.writer} lacks it.`;
        if (field.default !== undefined) return [];
        // Java reports a different error type if the type has a default, but still rejects it.
        const hasOwn = field.type.kind === 'enum' && field.type.default !== undefined;
        if (hasOwn) return problem('TYPE_MISMATCH', `${path}/type`, reason);
        return problem('READER_FIELD_MISSING_DEFAULT_VALUE', path, reason);
      }
      if (second === undefined)
        return below(`${path}/type`, compare(field.type, old.type, what, depth));
      const both = `both ${old.name} and ${second.name} of ${roles.writer}`;
      return problem('NAME_MISMATCH', path, `${what} matches ${both}. Remove an alias.`);
    });
    return problems.slice(0, MAX_PROBLEMS);
  }

  const problems = compare(readerRoot, writerRoot, 'The value', 0).slice(0, MAX_PROBLEMS);
  return problems.map((found) => ({ ...found, path: found.path || '/' }));
}

const isPromoted = (reader: Type, writer: Type) => PROMOTIONS[reader.kind]?.includes(writer.kind);

/** Namespaces do not count, except in an alias. */
const isSameType = (reader: Type, writer: Type): boolean =>
  reader.kind === writer.kind &&
  (shortName(reader.name) === shortName(writer.name) ||
    (isNamed(reader) && reader.aliases.includes(writer.name)));

const problem = (errorType: string, path: string, reason: string) => [{ errorType, path, reason }];
const below = (step: string, problems: readonly Incompatibility[]): Incompatibility[] =>
  problems.map((found) => ({ ...found, path: step + found.path }));
