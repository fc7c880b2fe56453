/**
 * Builds the graph of a JSON Schema from its documents, and gives the keywords of all drafts one
 * form. Like Confluent's registry, it checks the types of keywords, and allows unknown keywords.
 */
import { fromInteger } from '../decimal';
import { SchemaError } from '../format';
import { isObject, type Json, JsonNumber, type JsonObject } from '../json';
import { findDynamicRefError, findKeywordError } from './confluent-errors';
import type { Documents } from './documents';
import { belongsToOtherDraft, isModernDraft } from './drafts';
import { toCanonicalJson } from './equality';
import {
  readBoolean,
  readList,
  readMap,
  readNames,
  readNumber,
  readObject,
  readString,
  readTypes,
} from './keyword-values';
import {
  COMBINATORS,
  getRawKeyword,
  isLimit,
  type Limit,
  type PatternProperty,
  type SchemaNode,
  SUBSCHEMA_KEYWORDS,
} from './nodes';
import { Pattern } from './pattern';

/** The graph does not keep these keywords, but their values must have the right type. */
const DISCARDED_STRINGS = [
  'title',
  'description',
  'id',
  '$id',
  '$schema',
  '$dynamicRef',
  '$dynamicAnchor',
];
const DISCARDED_BOOLEANS = ['readOnly', 'writeOnly', 'deprecated'];

export interface LoadedSchema {
  readonly root: SchemaNode;
  /** All patterns in the graph. Loading does not compile them, so they may be invalid. */
  readonly patterns: readonly Pattern[];
}

/** A node whose keywords have not been read yet. */
interface PendingNode {
  readonly node: SchemaNode;
  readonly json: JsonObject;
  readonly path: string;
}

/**
 * Loads the root schema and all that it refers to. Throws a SchemaError if the schema is invalid.
 * What only Confluent's registry would reject goes to `documents.confluentError` instead.
 */
export function loadSchema(documents: Documents): LoadedSchema {
  return new Loader(documents).load();
}

class Loader {
  readonly #nodes = new Map<Json, SchemaNode>();
  /** The loader uses a queue instead of recursion, because a chain of `$ref`s has no limit. */
  readonly #queue: PendingNode[] = [];
  readonly #patterns: Pattern[] = [];

  constructor(private readonly documents: Documents) {}

  load(): LoadedSchema {
    const root = this.#getOrQueueNode(this.documents.root, '#');
    // The root's `$schema` must be a string in any draft. `Documents` has already used its value.
    const draftUrl = getRawKeyword(root, '$schema');
    if (draftUrl !== undefined) readString(draftUrl, '#/$schema');

    // The loop also reaches the nodes that are queued while it runs.
    for (const pending of this.#queue) this.#fillNode(pending);
    return { root, patterns: this.#patterns };
  }

  /**
   * Returns the node of a subschema. A new node is empty until the queue reaches it. This is an
   * arrow function, because `readList` and `readMap` take it as a callback.
   */
  readonly #getOrQueueNode = (json: Json, path: string): SchemaNode => {
    if (!isObject(json) && typeof json !== 'boolean') {
      throw new SchemaError(`The value at ${path} must be an object, true or false.`);
    }
    const existingNode = this.#nodes.get(json);
    if (existingNode !== undefined) return existingNode;

    const node: SchemaNode = { json, draft: this.documents.getDraft(json), limits: new Map() };
    this.#nodes.set(json, node);
    if (isObject(json)) this.#queue.push({ node, json, path });
    return node;
  };

  #fillNode(pending: PendingNode): void {
    const { node, json, path } = pending;
    const isModern = isModernDraft(node.draft);
    this.documents.noteConfluentError(findKeywordError(json, node.draft, path));

    this.#readRef(pending);
    // Up to draft 7, the keywords beside a `$ref` do not count.
    if (node.$ref && !isModern) return;

    for (const [keyword, value] of json) {
      if (belongsToOtherDraft(keyword, node.draft)) continue;
      if (isModern && isIgnoredInModernDraft(json, keyword)) continue;
      this.#readKeyword(node, keyword, value, `${path}/${keyword}`);
    }
    // Beside a single schema in `items`, `"additionalItems": false` forbids nothing.
    if (node.items && node.additionalItems?.json === false) delete node.additionalItems;

    if (isModern) {
      this.documents.noteConfluentError(findDynamicRefError(this.documents, json, path));
      if (json === this.documents.root) this.#queueDefinitions(json);
      normalizeModernArray(node);
    } else {
      this.#readDependencies(pending);
    }
  }

  #readRef({ node, json, path }: PendingNode): void {
    const value = json.get('$ref');
    if (value === undefined) return;

    const ref = readString(value, `${path}/$ref`);
    const target = this.documents.resolveRef(ref, json);
    if (target === undefined) {
      throw new SchemaError(
        `${path}/$ref points to ${ref}, which is not in the schema or its references.`,
      );
    }
    // The target's own path is unknown here, so messages about it start with the `$ref`.
    node.$ref = this.#getOrQueueNode(target, ref);
  }

  #readKeyword(node: SchemaNode, keyword: string, value: Json, path: string): void {
    if (isOneOf(SUBSCHEMA_KEYWORDS, keyword)) {
      node[keyword] = this.#getOrQueueNode(value, path);
    } else if (isOneOf(COMBINATORS, keyword) || keyword === 'prefixItems') {
      node[keyword] = readList(value, path, this.#getOrQueueNode);
    } else if (keyword === 'properties' || keyword === 'dependentSchemas') {
      node[keyword] = readMap(value, path, this.#getOrQueueNode);
    } else if (keyword === '$defs') {
      // Definitions must be valid even if nothing refers to them.
      readMap(value, path, this.#getOrQueueNode);
    } else if (keyword === 'items') {
      this.#readItems(node, value, path);
    } else if (keyword === 'patternProperties') {
      node.patternProperties = this.#readPatternProperties(value, path);
    } else if (keyword === 'pattern') {
      node.pattern = this.#addPattern(readString(value, path), path);
    } else {
      readPlainKeyword(node, keyword, value, path);
    }
  }

  /** Before draft 2020, `items` can be a list, which means the same as `prefixItems`. */
  #readItems(node: SchemaNode, value: Json, path: string): void {
    if (Array.isArray(value) && node.draft < 2020) {
      node.prefixItems = readList(value, path, this.#getOrQueueNode);
    } else {
      node.items = this.#getOrQueueNode(value, path);
    }
  }

  #readPatternProperties(value: Json, path: string): PatternProperty[] {
    const schemas = readMap(value, path, this.#getOrQueueNode);
    return [...schemas].map(([text, schema]) => ({
      pattern: this.#addPattern(text, path),
      schema,
    }));
  }

  #addPattern(text: string, path: string): Pattern {
    const pattern = new Pattern(text, path);
    this.#patterns.push(pattern);
    return pattern;
  }

  /** Splits `dependencies` into the two keywords that replaced it in draft 2019. */
  #readDependencies({ node, json, path }: PendingNode): void {
    const value = json.get('dependencies');
    if (value === undefined) return;

    const keywordPath = `${path}/dependencies`;
    const nameLists: JsonObject = new Map();
    const schemas: JsonObject = new Map();
    for (const [name, dependency] of readObject(value, keywordPath)) {
      if (Array.isArray(dependency)) nameLists.set(name, dependency);
      else schemas.set(name, dependency);
    }
    node.dependentRequired = readMap(nameLists, keywordPath, readNames);
    node.dependentSchemas = readMap(schemas, keywordPath, this.#getOrQueueNode);
  }

  /** Confluent's registry takes the root's `definitions` for `$defs`, so it checks unused ones. */
  #queueDefinitions(root: JsonObject): void {
    const definitions = root.get('definitions');
    if (isObject(definitions)) readMap(definitions, '#/definitions', this.#getOrQueueNode);
  }
}

/** Reads a keyword that has neither subschemas nor patterns. It skips an unknown one. */
function readPlainKeyword(node: SchemaNode, keyword: string, value: Json, path: string): void {
  if (isLimit(keyword)) readLimit(node, keyword, value, path);
  else if (keyword === 'type') node.type = readTypes(value, path);
  else if (keyword === 'enum') node.enum = new Set(readList(value, path, toCanonicalJson));
  else if (keyword === 'const') node.const = toCanonicalJson(value);
  else if (keyword === 'format') node.format = readString(value, path);
  else if (keyword === 'multipleOf') node.multipleOf = readNumber(value, path);
  else if (keyword === 'uniqueItems') node.uniqueItems = readBoolean(value, path);
  else if (keyword === 'required') node.required = readNames(value, path);
  else if (keyword === 'dependentRequired') node[keyword] = readMap(value, path, readNames);
  else if (DISCARDED_STRINGS.includes(keyword)) readString(value, path);
  else if (DISCARDED_BOOLEANS.includes(keyword)) readBoolean(value, path);
}

function readLimit(node: SchemaNode, keyword: Limit, value: Json, path: string): void {
  // In draft 4, the exclusive limits are only flags that modify `maximum` and `minimum`.
  if (node.draft === 4 && keyword.startsWith('exclusive')) readBoolean(value, path);
  else node.limits.set(keyword, readNumber(value, path));
}

/** From draft 2019 on, Confluent's registry skips some keywords where they can have no effect. */
function isIgnoredInModernDraft(json: JsonObject, keyword: string): boolean {
  if (keyword === 'then' || keyword === 'else') return !json.has('if');
  if (keyword === 'additionalItems') return !Array.isArray(json.get('items'));
  const isContainsLimit = keyword === 'minContains' || keyword === 'maxContains';
  return isContainsLimit && !(json.get(keyword) instanceof JsonNumber);
}

/**
 * Adds the default of `minContains`, and turns `items` after a tuple into `additionalItems`. A
 * boolean `items` without a tuple counts as following an empty one.
 */
function normalizeModernArray(node: SchemaNode): void {
  if (node.contains && !node.limits.has('minContains')) {
    node.limits.set('minContains', fromInteger(1));
  }
  if (node.items && (node.prefixItems || typeof node.items.json === 'boolean')) {
    node.prefixItems ??= [];
    node.additionalItems = node.items;
    delete node.items;
  }
}

function isOneOf<Keyword extends string>(
  keywords: readonly Keyword[],
  text: string,
): text is Keyword {
  return keywords.some((keyword) => keyword === text);
}
