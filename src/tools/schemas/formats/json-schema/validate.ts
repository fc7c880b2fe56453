/**
 * Checks a value against a JSON Schema before it is produced. This file applies subschemas to the
 * value and its members, and `assertions.ts` has the other keywords. `format` is not checked.
 */
import { DataError, SchemaError } from '../format';
import { isObject, type Json, type JsonObject, MAX_DEPTH } from '../json';
import { appendPath } from '../values';
import { checkAssertions, checkCount, createFailure, type Failure } from './assertions';
import { isModernDraft } from './drafts';
import { toCanonicalJson } from './equality';
import { type Combinator, getRawKeyword, type SchemaNode } from './nodes';

/** Each level of a value can pass through a few references and combinations. */
const MAX_EVALUATION_DEPTH = 4 * MAX_DEPTH;
/** A result that took fewer nested evaluations is not worth its memory. */
const MIN_EVALUATIONS_TO_CACHE = 32;
/** For a value that fits no branch, the message gives the reasons of this many branches. */
const MAX_REPORTED_BRANCHES = 3;
/** Summaries quote those of nested branches, so each is cut off after this many characters. */
const MAX_SUMMARY_LENGTH = 1000;

/** The application of one schema to one value. */
interface Evaluation {
  readonly node: SchemaNode;
  readonly value: Json;
  readonly path: string;
  /** The names or indexes that a keyword has covered. `unevaluated…` applies to the others. */
  readonly evaluatedKeys: Set<string | number>;
  failure?: Failure | undefined;
}

/**
 * Throws a DataError that names the first field that does not fit. Throws a SchemaError if the
 * schema cannot check the value, for example because of a `$dynamicRef`.
 */
export function validate(root: SchemaNode, value: Json): void {
  const { failure } = new Validator().evaluate(root, value, '');
  if (failure !== undefined) throw failure.toError();
}

/** Validates one record. Each `check…` method returns the first failure, if there is one. */
class Validator {
  /** An exception does not restore this, because it ends the use of the validator. */
  #depth = 0;
  #evaluationCount = 0;
  /** References can lead to a schema in many ways, whose number doubles with each level. */
  readonly #cache = new Map<SchemaNode, Map<Json, Evaluation>>();

  evaluate(node: SchemaNode, value: Json, path: string): Evaluation {
    if (node.json === false) {
      const failure = createFailure(path, (field) => `${field} is not allowed by the schema.`);
      return { node, value, path, evaluatedKeys: new Set(), failure };
    }
    this.#evaluationCount += 1;
    const cached = this.#cache.get(node)?.get(value);
    // Equal strings in different fields share an entry, but a failure must name its own field.
    if (cached?.path === path) return cached;

    const initialCount = this.#evaluationCount;
    const evaluation: Evaluation = { node, value, path, evaluatedKeys: new Set() };
    this.#depth += 1;
    evaluation.failure = this.#checkKeywords(evaluation);
    this.#depth -= 1;
    const nestedCount = this.#evaluationCount - initialCount;
    if (nestedCount >= MIN_EVALUATIONS_TO_CACHE) this.#addToCache(evaluation);
    return evaluation;
  }

  #addToCache(evaluation: Evaluation): void {
    const evaluationsByValue = this.#cache.get(evaluation.node) ?? new Map<Json, Evaluation>();
    evaluationsByValue.set(evaluation.value, evaluation);
    this.#cache.set(evaluation.node, evaluationsByValue);
  }

  #fits(node: SchemaNode, value: Json, path: string): boolean {
    return this.evaluate(node, value, path).failure === undefined;
  }

  #checkKeywords(evaluation: Evaluation): Failure | undefined {
    const { node, value, path } = evaluation;
    if (this.#depth > MAX_EVALUATION_DEPTH) {
      throw new SchemaError(
        `The schema refers to itself more than ${MAX_EVALUATION_DEPTH} times for one value.`,
      );
    }
    if (hasDynamicRef(node)) {
      throw new SchemaError('Values cannot be checked against $dynamicRef and $recursiveRef.');
    }

    const failure =
      checkAssertions(node, value, path) ??
      this.#applySubschema(evaluation, node.$ref) ??
      this.#checkAllOf(evaluation) ??
      this.#checkChoice(evaluation, 'anyOf') ??
      this.#checkChoice(evaluation, 'oneOf') ??
      this.#checkNot(evaluation) ??
      this.#checkConditional(evaluation);
    if (failure) return failure;

    // The members come last, because `unevaluated…` depends on all subschemas above.
    if (isObject(value)) return this.#checkObject(evaluation, value);
    if (Array.isArray(value)) return this.#checkArray(evaluation, value);
    return undefined;
  }

  /** Applies a subschema to the same value. If it fits, its evaluated keys count for `parent`. */
  #applySubschema(parent: Evaluation, subschema: SchemaNode | undefined): Failure | undefined {
    if (subschema === undefined) return undefined;
    const { failure, evaluatedKeys } = this.evaluate(subschema, parent.value, parent.path);
    if (failure) return failure;
    for (const key of evaluatedKeys) parent.evaluatedKeys.add(key);
    return undefined;
  }

  #checkAllOf(evaluation: Evaluation): Failure | undefined {
    for (const branch of evaluation.node.allOf ?? []) {
      const failure = this.#applySubschema(evaluation, branch);
      if (failure) return failure;
    }
    return undefined;
  }

  #checkChoice(evaluation: Evaluation, keyword: 'anyOf' | 'oneOf'): Failure | undefined {
    const { node, path } = evaluation;
    const branches = node[keyword];
    if (branches === undefined) return undefined;

    // Even `anyOf` tries all branches, because each one that fits adds evaluated keys.
    const failures: Failure[] = [];
    for (const branch of branches) {
      const failure = this.#applySubschema(evaluation, branch);
      if (failure) failures.push(failure);
    }

    const fitCount = branches.length - failures.length;
    if (fitCount === 0) return summarizeBranchFailures(keyword, failures, path);
    if (fitCount === 1 || keyword === 'anyOf') return undefined;
    return createFailure(
      path,
      (field) => `${field} fits ${fitCount} branches of oneOf, but must fit only one.`,
    );
  }

  #checkNot({ node, value, path }: Evaluation): Failure | undefined {
    if (node.not === undefined || !this.#fits(node.not, value, path)) return undefined;
    return createFailure(path, (field) => `${field} fits the schema under "not".`);
  }

  #checkConditional(evaluation: Evaluation): Failure | undefined {
    const { node } = evaluation;
    if (node.if === undefined) return undefined;
    const meetsCondition = this.#applySubschema(evaluation, node.if) === undefined;
    return this.#applySubschema(evaluation, meetsCondition ? node.then : node.else);
  }

  #checkObject(evaluation: Evaluation, object: JsonObject): Failure | undefined {
    return (
      checkRequired(evaluation, object) ??
      this.#checkDependencies(evaluation, object) ??
      this.#checkProperties(evaluation, object) ??
      checkCount(evaluation.node, 'object', object.size, evaluation.path)
    );
  }

  #checkDependencies(evaluation: Evaluation, object: JsonObject): Failure | undefined {
    const { node, path } = evaluation;
    for (const name of object.keys()) {
      for (const requiredName of node.dependentRequired?.get(name) ?? []) {
        if (object.has(requiredName)) continue;
        return createFailure(
          appendPath(path, requiredName),
          (field) => `${field} is missing, but ${name} requires it.`,
        );
      }
      const failure = this.#applySubschema(evaluation, node.dependentSchemas?.get(name));
      if (failure) return failure;
    }
    return undefined;
  }

  #checkProperties(evaluation: Evaluation, object: JsonObject): Failure | undefined {
    const { node, path, evaluatedKeys } = evaluation;
    for (const [name, value] of object) {
      const propertyPath = appendPath(path, name);
      if (node.propertyNames && !this.#fits(node.propertyNames, name, propertyPath)) {
        return createFailure(
          propertyPath,
          (field) => `${field} has a name that propertyNames does not allow.`,
        );
      }
      for (const schema of findPropertySchemas(evaluation, name)) {
        evaluatedKeys.add(name);
        const { failure } = this.evaluate(schema, value, propertyPath);
        if (failure) return failure;
      }
    }
    return undefined;
  }

  #checkArray(evaluation: Evaluation, items: readonly Json[]): Failure | undefined {
    const { node, path, evaluatedKeys } = evaluation;
    const earlierItems = new Set<string>();
    let containedCount = 0;
    for (const [index, item] of items.entries()) {
      const itemPath = appendPath(path, index);
      if (node.uniqueItems) {
        const canonicalItem = toCanonicalJson(item);
        if (earlierItems.has(canonicalItem)) {
          return createFailure(
            itemPath,
            (field) => `${field} repeats an earlier item, but the items must be unique.`,
          );
        }
        earlierItems.add(canonicalItem);
      }
      if (node.contains && this.#fits(node.contains, item, itemPath)) {
        containedCount += 1;
        evaluatedKeys.add(index);
      }

      const schema = findItemSchema(evaluation, index);
      if (schema === undefined) continue;
      evaluatedKeys.add(index);
      const { failure } = this.evaluate(schema, item, itemPath);
      if (failure) return failure;
    }
    return (
      checkCount(node, 'array', items.length, path) ?? checkContains(evaluation, containedCount)
    );
  }
}

function hasDynamicRef(node: SchemaNode): boolean {
  if (!isModernDraft(node.draft)) return false;
  return Boolean(getRawKeyword(node, '$dynamicRef') ?? getRawKeyword(node, '$recursiveRef'));
}

function checkRequired({ node, path }: Evaluation, object: JsonObject): Failure | undefined {
  for (const name of node.required ?? []) {
    if (object.has(name)) continue;
    return createFailure(
      appendPath(path, name),
      (field) => `${field} is missing, but the schema requires it.`,
    );
  }
  return undefined;
}

function checkContains({ node, path }: Evaluation, containedCount: number): Failure | undefined {
  if (node.contains === undefined) return undefined;
  if (containedCount === 0 && !node.limits.has('minContains')) {
    return createFailure(path, (field) => `${field} has no items that fit "contains".`);
  }
  return checkCount(node, 'contains', containedCount, path);
}

function findPropertySchemas({ node, evaluatedKeys }: Evaluation, name: string): SchemaNode[] {
  const schemas: SchemaNode[] = [];
  const declaredSchema = node.properties?.get(name);
  if (declaredSchema) schemas.push(declaredSchema);
  for (const { pattern, schema } of node.patternProperties ?? []) {
    if (pattern.isFoundIn(name)) schemas.push(schema);
  }

  if (schemas.length > 0) return schemas;
  if (node.additionalProperties) return [node.additionalProperties];
  if (node.unevaluatedProperties && !evaluatedKeys.has(name)) return [node.unevaluatedProperties];
  return [];
}

function findItemSchema(
  { node, evaluatedKeys }: Evaluation,
  index: number,
): SchemaNode | undefined {
  const schema = node.prefixItems ? (node.prefixItems[index] ?? node.additionalItems) : node.items;
  if (schema !== undefined) return schema;
  return evaluatedKeys.has(index) ? undefined : node.unevaluatedItems;
}

/**
 * Prefers a failure deep inside the value, because the user most likely meant that branch. The
 * number of characters in a path serves as an estimate of its depth.
 */
function summarizeBranchFailures(
  keyword: Combinator,
  failures: readonly Failure[],
  path: string,
): Failure {
  const summary = createFailure(path, (field) => `${field} fits no branch of ${keyword}.`);
  let likeliest = summary;
  for (const failure of failures) {
    if (failure.path.length > likeliest.path.length) likeliest = failure;
  }
  if (likeliest !== summary) return likeliest;

  // Many outer branches can share this failure, so its message is built only once.
  let error: DataError | undefined;
  const toError = (): DataError => {
    error ??= joinFailures([summary, ...failures.slice(0, MAX_REPORTED_BRANCHES)]);
    return error;
  };
  return { path, toError };
}

function joinFailures(failures: readonly Failure[]): DataError {
  const sentences = failures.map((failure) => failure.toError().message);
  return new DataError(sentences.join(' ').slice(0, MAX_SUMMARY_LENGTH));
}
