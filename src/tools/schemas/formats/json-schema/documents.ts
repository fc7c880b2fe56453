/**
 * Finds what a `$ref` points to in a JSON Schema and its references. A URL is only a name, and is
 * never fetched.
 *
 * Confluent's registry has one library for the drafts up to 7 ("legacy") and one for the later ones
 * ("modern"), and the root decides which one reads all documents. Both deviate from the
 * specification. So a `$ref` is first resolved as that library would do it, and then as specified.
 */
import { checkNameLength, type SchemaSource } from '../format';
import { getString, isObject, type Json, type JsonObject, parseJson } from '../json';
import { parseSchemaJson } from '../schema-json';
import { DEFAULT_DRAFT, type Draft, isModernDraft, parseDraftUrl } from './drafts';
import { followSteps, type Pointer, parseJavaPointer, parsePointer } from './pointer';
import { describeInvalidUri, isUri, MAX_QUOTED_URI_LENGTH, resolveUri, splitFragment } from './uri';
import { type Scope, UriIndex } from './uri-index';

/** Replaces the meta-schema of a draft as the target of a `$ref`. */
const META_SCHEMA_STUB = parseJson('{"type":["object","boolean"]}');
/** The lookbehind keeps the search linear for a long run of slashes. */
const TRAILING_SLASHES = /(?<!\/)\/+$/;
const NON_EMPTY_FRAGMENT = /#./;
/** The root has no address unless it declares an id. */
const NO_BASE_URI = '';

/** Resolves the `$ref`s of a schema and its references, and notes what Confluent would reject. */
export class Documents {
  readonly root: Json;
  readonly #rootDraft: Draft;
  readonly #index = new UriIndex();
  readonly #referencesByName = new Map<string, Json>();
  /** For the drafts up to 7: the references and the targets found so far, by their URIs. */
  readonly #legacyTargets = new Map<string, Json>();
  /** For the later drafts: the references whose names a `$ref` has used so far. */
  readonly #openedReferences = new Set<Json>();
  #confluentError: string | undefined;

  /** Throws a SchemaError if a document is not JSON, or has a URI that is too long. */
  constructor({ text, references }: SchemaSource) {
    this.root = parseSchemaJson(text);
    this.#rootDraft = findDeclaredDraft(this.root) ?? DEFAULT_DRAFT;
    const { idError } = this.#index.addDocument(this.root, this.#rootDraft, NO_BASE_URI);
    // Up to draft 7, this error counts only once `resolveRef` needs the ids.
    if (this.#isModern) this.noteConfluentError(idError);
    for (const reference of references) this.#addReference(reference.name, reference.text);
  }

  /**
   * The first reason why Confluent's registry would reject the schema, although its meaning is
   * clear. It is not thrown, because other registries have such schemas and records that use them.
   */
  get confluentError(): string | undefined {
    return this.#confluentError;
  }

  get #isModern(): boolean {
    return isModernDraft(this.#rootDraft);
  }

  /** Sets `confluentError`, unless there already is one. */
  noteConfluentError(message: string | undefined): void {
    this.#confluentError ??= message;
  }

  /** Returns the draft of a subschema's document. `true` and `false` get the default draft. */
  getDraft(json: Json): Draft {
    return this.#index.findScope(json)?.document.draft ?? DEFAULT_DRAFT;
  }

  /**
   * Returns the target of a `$ref` in the subschema `referrer`, or undefined if there is none. It
   * sets `confluentError` if Confluent's registry would reject the `$ref`. The order of calls
   * matters, because both libraries remember what earlier `$ref`s have reached.
   */
  resolveRef(ref: string, referrer: JsonObject): Json | undefined {
    const scope = this.#index.findScope(referrer);
    // An object that is not in the index has no base URI against which to resolve.
    if (scope === undefined) return undefined;
    // Resolving needs the ids of the document, so an invalid one now counts in any draft.
    this.noteConfluentError(isUri(ref) ? scope.document.idError : describeInvalidUri('$ref', ref));

    const target = this.#isModern
      ? this.#resolveModern(ref, scope)
      : this.#resolveLegacy(ref, scope);
    // An empty `$ref` is valid, but Confluent's registry does not find its target.
    if (target !== undefined && ref !== '') return target;
    if (parseDraftUrl(splitFragment(ref).resource) !== undefined) return META_SCHEMA_STUB;

    this.noteConfluentError(
      `Confluent's registry would not find the $ref "${ref.slice(0, MAX_QUOTED_URI_LENGTH)}". ` +
        'Use a pointer from the root (#/definitions/A) with %2B for a +, ' +
        'or the exact name of a reference.',
    );
    return this.#resolveAsSpecified(ref, scope, parsePointer);
  }

  #addReference(name: string, text: string): void {
    const reference = parseSchemaJson(text, `The reference ${name}`);
    if (!isUri(name)) this.noteConfluentError(describeInvalidUri('name of the reference', name));
    if (!this.#isModern && !isObject(reference)) {
      this.noteConfluentError(`The reference ${name} must be an object.`);
    }

    const rootUri = this.#index.findScope(this.root)?.baseUri ?? NO_BASE_URI;
    const uri = this.#isModern ? name : resolveUri(name, rootUri);
    const baseUri = checkNameLength(splitFragment(uri).resource);
    this.#index.addDocument(reference, this.#chooseDraft(reference), baseUri);
    this.#referencesByName.set(name, reference);
    this.#legacyTargets.set(uri, reference);
  }

  /** A reference keeps its own draft only if the library that reads the root supports it. */
  #chooseDraft(reference: Json): Draft {
    const draft = findDeclaredDraft(reference) ?? this.#rootDraft;
    return isModernDraft(draft) === this.#isModern ? draft : this.#rootDraft;
  }

  /** Up to draft 7, ids count as written, and a pointer starts at the root even below an id. */
  #resolveLegacy(ref: string, { baseUri, document }: Scope): Json | undefined {
    const uri = resolveUri(ref, baseUri);
    const { resource, fragment } = splitFragment(uri);
    const root = ref.startsWith('#') ? document.root : this.#legacyTargets.get(resource);
    // A reference that is the schema `false` has no fragments, and is itself the target.
    const target =
      document.schemasById.get(uri) ??
      (root && this.#findLegacyFragment(root, fragment)) ??
      this.#legacyTargets.get(uri);

    // A later `$ref` can reach this target by its full URI, even from another document.
    const hasResourceAndFragment = resource !== '' && uri !== resource;
    if (target !== undefined && hasResourceAndFragment) this.#legacyTargets.set(uri, target);
    return target;
  }

  #findLegacyFragment(root: Json, fragment: string): Json | undefined {
    const anchoredSchema = this.#index.findScope(root)?.document.schemasById.get(`#${fragment}`);
    if (anchoredSchema !== undefined) return anchoredSchema;
    // The library ignores anything before the first slash, so an unknown anchor means the root.
    const { steps } = parseJavaPointer(fragment.replace(TRAILING_SLASHES, ''));
    return followSteps(root, steps);
  }

  /** From draft 2019 on, the ids in a reference count only after a `$ref` has used its name. */
  #resolveModern(ref: string, scope: Scope): Json | undefined {
    const rootId = getString(scope.document.root, '$id') ?? '';
    if (NON_EMPTY_FRAGMENT.test(rootId) && ref.includes('#')) {
      this.noteConfluentError('The $id of the root must be a URI without a fragment.');
    }

    const target = this.#resolveAsSpecified(ref, scope, parseJavaPointer);
    // A target without a scope, such as the schema `true`, counts as part of the root.
    const targetRoot = this.#index.findScope(target)?.document.root ?? this.root;
    const { resource } = splitFragment(ref);
    const spellings = [resource, stripDotSlash(resource), resolveUri(resource, scope.baseUri)];
    if (spellings.some((name) => this.#referencesByName.get(name) === targetRoot)) {
      this.#openedReferences.add(targetRoot);
    }
    return targetRoot === this.root || this.#openedReferences.has(targetRoot) ? target : undefined;
  }

  #resolveAsSpecified(
    ref: string,
    { baseUri }: Scope,
    parseFragment: (fragment: string) => Pointer,
  ): Json | undefined {
    const { resource, fragment } = splitFragment(ref);
    const resourceUri = resource === '' ? baseUri : resolveUri(resource, baseUri);
    const anchoredSchema = this.#index.findSchema(`${resourceUri}#${fragment}`);
    if (anchoredSchema !== undefined) return anchoredSchema;

    const root =
      this.#index.findSchema(resourceUri) ??
      this.#referencesByName.get(resource) ??
      this.#referencesByName.get(stripDotSlash(resource));
    if (root === undefined) return undefined;

    const { anchor, steps } = parseFragment(fragment);
    const start = anchor === '' ? root : this.#findAnchor(root, anchor);
    return start === undefined ? undefined : followSteps(start, steps);
  }

  #findAnchor(root: Json, anchor: string): Json | undefined {
    const scope = this.#index.findScope(root);
    return scope && this.#index.findSchema(`${scope.baseUri}#${anchor}`);
  }
}

function findDeclaredDraft(root: Json): Draft | undefined {
  const url = getString(root, '$schema');
  return url === undefined ? undefined : parseDraftUrl(url);
}

function stripDotSlash(path: string): string {
  return path.replace(/^\.\//, '');
}
