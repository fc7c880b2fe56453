/**
 * Indexes the subschemas of JSON Schema documents by their ids and anchors, and remembers the base
 * URI of each. `documents.ts` resolves `$ref`s with this index.
 */
import { checkNameLength } from '../format';
import { getString, isObject, type Json, type JsonObject } from '../json';
import { type Draft, getIdKeyword, isModernDraft } from './drafts';
import { describeInvalidUri, isUri, resolveUri, splitFragment } from './uri';

/** The keys below these keywords are names, so a key such as `enum` has no meaning there. */
const KEYWORDS_WITH_NAMES = new Set([
  '$defs',
  'definitions',
  'properties',
  'patternProperties',
  'dependencies',
  'dependentSchemas',
]);

/** The schema itself, or one of its references. */
interface Document {
  readonly root: Json;
  readonly draft: Draft;
  /** The subschemas by their id as written, without a base. Of duplicates, the last counts. */
  readonly schemasById: Map<string, Json>;
  /** The message for the first invalid id. Confluent's registry reports it only if it needs ids. */
  idError?: string | undefined;
}

/** Where a subschema is. */
export interface Scope {
  readonly document: Document;
  /** The URI against which its `$ref` is resolved. It is empty if nothing has an id. */
  readonly baseUri: string;
  /** Whether it is below the root's `definitions`, which Confluent's registry copies to `$defs`. */
  readonly isInDefinitions: boolean;
}

/** One index covers a schema and all its references, because they share their URIs. */
export class UriIndex {
  readonly #schemasByUri = new Map<string, Json>();
  readonly #scopes = new Map<JsonObject, Scope>();

  /** Indexes a document whose own address is `baseUri`. Throws a SchemaError for a huge URI. */
  addDocument(root: Json, draft: Draft, baseUri: string): Document {
    const document: Document = { root, draft, schemasById: new Map() };
    // The first schema that claims a URI keeps it.
    if (!this.#schemasByUri.has(baseUri)) this.#schemasByUri.set(baseUri, root);
    this.#visit(root, { document, baseUri, isInDefinitions: false });
    return document;
  }

  /** Finds the schema with this resolved id, which may end with an anchor. */
  findSchema(uri: string): Json | undefined {
    return this.#schemasByUri.get(uri);
  }

  /** Finds the scope of an indexed object. Other values, such as the schema `true`, have none. */
  findScope(json: Json | undefined): Scope | undefined {
    return isObject(json) ? this.#scopes.get(json) : undefined;
  }

  #visit(json: Json, outerScope: Scope): void {
    if (Array.isArray(json)) {
      for (const item of json) this.#visit(item, outerScope);
      return;
    }
    if (!isObject(json)) return;

    const scope = this.#addId(json, outerScope);
    this.#scopes.set(json, scope);
    this.#addAnchors(json, scope);

    const { draft, root } = scope.document;
    for (const [keyword, value] of json) {
      // These keywords hold data, in which an `$id` is just a field.
      if (isModernDraft(draft) && (keyword === 'enum' || keyword === 'const')) continue;
      const hasNames = isObject(value) && KEYWORDS_WITH_NAMES.has(keyword);
      const children = hasNames ? [...value.values()] : value;
      const entersDefinitions = keyword === 'definitions' && json === root;
      this.#visit(children, entersDefinitions ? { ...scope, isInDefinitions: true } : scope);
    }
  }

  /** Indexes the id of a schema, if it has one, and returns the scope inside the schema. */
  #addId(json: JsonObject, outerScope: Scope): Scope {
    const { document } = outerScope;
    const id = getString(json, getIdKeyword(document.draft));
    if (id === undefined) return outerScope;

    document.schemasById.set(id, json);
    if (!isUri(id)) document.idError ??= describeInvalidUri('id', id);

    const { resource, fragment } = splitFragment(id);
    let { baseUri } = outerScope;
    if (resource !== '') baseUri = checkNameLength(resolveUri(resource, baseUri));
    const scope = { ...outerScope, baseUri };
    this.#addUri(fragment === '' ? baseUri : `${baseUri}#${fragment}`, json, scope);
    return scope;
  }

  #addAnchors(json: JsonObject, scope: Scope): void {
    const anchor = getString(json, '$anchor');
    if (anchor !== undefined) this.#addUri(`${scope.baseUri}#${anchor}`, json, scope);

    const dynamicAnchor = getString(json, '$dynamicAnchor');
    // Unlike `$anchor`, this replaces an earlier schema with the same URI, and is never an error.
    if (dynamicAnchor) this.#schemasByUri.set(`${scope.baseUri}#${dynamicAnchor}`, json);
  }

  /** Indexes a URI unless it is taken, and notes in `idError` why Confluent would reject it. */
  #addUri(uri: string, json: JsonObject, { document, isInDefinitions }: Scope): void {
    const owner = this.#schemasByUri.get(uri) ?? json;
    this.#schemasByUri.set(uri, owner);
    if (!isModernDraft(document.draft)) return;

    if (!isUri(uri)) {
      document.idError ??= describeInvalidUri('anchor', uri);
    } else if (owner !== json && json !== document.root) {
      document.idError ??= `Two schemas have the id "${uri}".`;
    } else if (isInDefinitions) {
      // The copy that Confluent's registry puts in `$defs` would have the same URI.
      document.idError ??= `Move the schema "${uri}" from definitions to $defs.`;
    }
  }
}
