/**
 * Decides whether one Avro schema can read the data of another. It follows "Schema Resolution" in
 * Avro's specification, and gives the verdicts and error types of Apache Avro for Java.
 */
import { type Incompatibility, type Roles, SchemaError } from '../format';
import { MAX_DEPTH } from '../json';
import { formatList } from '../values';
import { PairCache } from './pair-cache';
import {
  type CollectionType,
  type EnumType,
  type Field,
  type FixedType,
  formatType,
  ITEM_KEYS,
  isCollection,
  isNamed,
  type RecordType,
  stripNamespace,
  type Type,
  type UnionType,
} from './types';

/** Without a limit, a type that is used at many levels repeats its problems exponentially. */
const MAX_PROBLEMS = 50;

/** For each kind of reader, the other kinds that it can read. */
const PROMOTIONS: Partial<Record<Type['kind'], readonly Type['kind'][]>> = {
  long: ['int'],
  float: ['int', 'long'],
  double: ['int', 'long', 'float'],
  bytes: ['string'],
  string: ['bytes'],
};

/** The place in the schemas at which two types are compared. */
interface Location {
  /** What messages call the place, for example `The field id of Order`. */
  readonly label: string;
  readonly depth: number;
}

/**
 * Returns up to MAX_PROBLEMS reasons why `reader` cannot read all data of `writer`, or an empty
 * list if it can. Throws a SchemaError if the schemas are nested too deeply.
 */
export function findIncompatibilities(reader: Type, writer: Type, roles: Roles): Incompatibility[] {
  const problems = new Comparison(roles).compare(reader, writer, {
    label: 'The value',
    depth: 0,
  });
  return problems
    .slice(0, MAX_PROBLEMS)
    .map((problem) => ({ ...problem, path: problem.path || '/' }));
}

/**
 * Has one method for each rule. The paths in a result are relative to the compared types, which
 * have the empty path. The result for two records is thus valid wherever the schemas use them.
 */
class Comparison {
  /** A recursive use of a record adds no problem to those that its first use reports. */
  readonly #recordResults = new PairCache<RecordType, RecordType, Incompatibility[]>({
    resultOnCycle: [],
  });

  constructor(private readonly roles: Roles) {}

  compare(reader: Type, writer: Type, location: Location): Incompatibility[] {
    if (location.depth > MAX_DEPTH) {
      throw new SchemaError(`The schema has more than ${MAX_DEPTH} levels.`);
    }
    if (writer.kind === 'union') return this.#compareWriterUnion(reader, writer, location);
    if (reader.kind === 'union') return this.#compareReaderUnion(reader, writer, location);
    if (reader.kind !== writer.kind) return this.#checkPromotion(reader, writer, location);
    return [
      ...this.#compareNames(reader, writer, location),
      ...this.#compareContents(reader, writer, location),
    ];
  }

  /** The data can have any branch of the writer, so the reader must read all of them. */
  #compareWriterUnion(reader: Type, writer: UnionType, location: Location): Incompatibility[] {
    return writer.branches.flatMap((branch, index) =>
      prefixPaths(`/${index}`, this.compare(reader, branch, location)),
    );
  }

  /**
   * It is enough that one branch of the reader can read the data. Otherwise the union counts as a
   * single problem, which borrows the first reason of the last branch that was tried.
   */
  #compareReaderUnion(reader: UnionType, writer: Type, location: Location): Incompatibility[] {
    let branchProblem: Incompatibility | undefined;
    for (const branch of reader.branches) {
      if (!canPromote(branch, writer) && !matchesKindAndName(branch, writer)) continue;
      branchProblem = this.compare(branch, writer, location)[0];
      if (branchProblem === undefined) return [];
    }

    const reason =
      branchProblem?.reason ??
      `${location.label} can be ${formatType(writer)} in ${this.roles.writer}, ` +
        `but not in ${this.roles.reader}.`;
    return [{ errorType: 'MISSING_UNION_BRANCH', path: '', reason }];
  }

  #checkPromotion(reader: Type, writer: Type, { label }: Location): Incompatibility[] {
    if (canPromote(reader, writer)) return [];
    const reason =
      `${label} is ${formatType(reader)} in ${this.roles.reader}, ` +
      `but ${formatType(writer)} in ${this.roles.writer}.`;
    return [{ errorType: 'TYPE_MISMATCH', path: '', reason }];
  }

  #compareNames(reader: Type, writer: Type, { label }: Location): Incompatibility[] {
    if (matchesKindAndName(reader, writer)) return [];
    const reason =
      `${label} is ${reader.name} in ${this.roles.reader}, ` +
      `but ${writer.name} in ${this.roles.writer}. Add an alias.`;
    return [{ errorType: 'NAME_MISMATCH', path: '/name', reason }];
  }

  /** Compares two types of the same kind. */
  #compareContents(reader: Type, writer: Type, location: Location): Incompatibility[] {
    if (isCollection(reader) && isCollection(writer)) {
      return this.#compareItems(reader, writer, location);
    }
    if (reader.kind === 'fixed' && writer.kind === 'fixed') {
      return this.#compareSizes(reader, writer, location);
    }
    if (reader.kind === 'enum' && writer.kind === 'enum') {
      return this.#compareSymbols(reader, writer, location);
    }
    if (reader.kind === 'record' && writer.kind === 'record') {
      const compareFields = () => this.#compareFields(reader, writer, location.depth + 1);
      return this.#recordResults.getOrCompute(reader, writer, compareFields);
    }
    // Primitive types have no content.
    return [];
  }

  #compareItems(
    reader: CollectionType,
    writer: CollectionType,
    { label, depth }: Location,
  ): Incompatibility[] {
    const noun = reader.kind === 'array' ? 'item' : 'value';
    const itemLocation = { label: `Each ${noun} of ${uncapitalize(label)}`, depth: depth + 1 };
    const problems = this.compare(reader.itemType, writer.itemType, itemLocation);
    return prefixPaths(`/${ITEM_KEYS[reader.kind]}`, problems);
  }

  #compareSizes(reader: FixedType, writer: FixedType, { label }: Location): Incompatibility[] {
    if (reader.size === writer.size) return [];
    const reason =
      `${label} is ${reader.size} bytes long in ${this.roles.reader}, ` +
      `but ${writer.size} in ${this.roles.writer}.`;
    return [{ errorType: 'FIXED_SIZE_MISMATCH', path: '/size', reason }];
  }

  #compareSymbols(reader: EnumType, writer: EnumType, { label }: Location): Incompatibility[] {
    if (reader.default !== undefined) return [];
    const readerSymbols = new Set(reader.symbols);
    const missingSymbols = writer.symbols.filter((symbol) => !readerSymbols.has(symbol));
    if (missingSymbols.length === 0) return [];

    const reason =
      `${label} can be ${formatList(missingSymbols)} in ${this.roles.writer}, ` +
      `but not in ${this.roles.reader}, where the enum ${reader.name} has no default.`;
    return [{ errorType: 'MISSING_ENUM_SYMBOLS', path: '/symbols', reason }];
  }

  /** A reader skips the fields that only the writer has, so those need no check. */
  #compareFields(reader: RecordType, writer: RecordType, depth: number): Incompatibility[] {
    const problems = [...reader.fields.values()].flatMap((field, index) => {
      const location = { label: `The field ${field.name} of ${reader.name}`, depth };
      return prefixPaths(`/fields/${index}`, this.#compareField(field, writer, location));
    });
    return problems.slice(0, MAX_PROBLEMS);
  }

  #compareField(readerField: Field, writer: RecordType, location: Location): Incompatibility[] {
    // An alias that repeats the field's own name also counts as a second match.
    const [writerField, secondMatch] = [readerField.name, ...readerField.aliases]
      .map((name) => writer.fields.get(name))
      .filter((field) => field !== undefined);
    if (writerField === undefined) return this.#checkReaderOnlyField(readerField, location);
    if (secondMatch !== undefined) {
      const reason =
        `${location.label} matches both ${writerField.name} and ${secondMatch.name} ` +
        `of ${this.roles.writer}. Remove an alias.`;
      return [{ errorType: 'NAME_MISMATCH', path: '', reason }];
    }
    return prefixPaths('/type', this.compare(readerField.type, writerField.type, location));
  }

  #checkReaderOnlyField(field: Field, { label }: Location): Incompatibility[] {
    if (field.default !== undefined) return [];
    const { reader, writer } = this.roles;
    const reason = `${label} has no default in ${reader}, and ${writer} lacks it.`;
    // The default of an enum does not replace that of the field, but it changes Java's error type.
    if (field.type.kind === 'enum' && field.type.default !== undefined) {
      return [{ errorType: 'TYPE_MISMATCH', path: '/type', reason }];
    }
    return [{ errorType: 'READER_FIELD_MISSING_DEFAULT_VALUE', path: '', reason }];
  }
}

function canPromote(reader: Type, writer: Type): boolean {
  return PROMOTIONS[reader.kind]?.includes(writer.kind) ?? false;
}

/** Names match regardless of their namespaces, but an alias must be the writer's full name. */
function matchesKindAndName(reader: Type, writer: Type): boolean {
  if (reader.kind !== writer.kind) return false;
  if (stripNamespace(reader.name) === stripNamespace(writer.name)) return true;
  return isNamed(reader) && reader.aliases.includes(writer.name);
}

function prefixPaths(prefix: string, problems: readonly Incompatibility[]): Incompatibility[] {
  return problems.map((problem) => ({ ...problem, path: prefix + problem.path }));
}

function uncapitalize(text: string): string {
  return text.charAt(0).toLowerCase() + text.slice(1);
}
