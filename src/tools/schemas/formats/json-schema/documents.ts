/**
 * Finds what a `$ref` points to, in a schema and its references. A URL is only a name.
 *
 * Confluent's registry has one library for the drafts up to 7, and one for the later ones. The root
 * decides which one reads all documents.
 */

import { unescape as decodePercents } from 'node:querystring';
import { checkNameLength, type SchemaSource } from '../format';
import { isObject, type Json, type JsonObject, parseJson } from '../json';
import { parseSchemaJson } from '../schema-json';
import { isUri, notUri, resolved } from './uri';

/** The schema, or one of its references. */
interface Document {
  readonly root: Json;
  /** 4, 6, 7, 2019 or 2020. */
  readonly draft: number;
  /** The subschemas by their `$id`, which is not resolved against a base. */
  readonly ids: Map<string, Json>;
  /** The error for the first invalid id. Confluent's registry reports it only if it needs an id. */
  badId?: string;
}

/** `base` is the URI against which a `$ref` is resolved. It is empty if nothing has an id. */
interface Scope {
  readonly base: string;
  readonly document: Document;
}

const DRAFT =
  /^https?:\/\/json-schema\.org\/(?:draft-0([467])\/|draft\/(?:(2019)-09|(2020)-12)\/)?schema#?$/;
/** The keys below these are names, not keywords. */
const NAMING_KEYWORDS =
  /^(\$defs|definitions|properties|patternProperties|dependen(cies|tSchemas))$/;
/** Stands for the schemas of the drafts themselves. */
const ANY_SCHEMA = parseJson('{"type":["object","boolean"]}');

function textAt(json: Json, key: string): string | undefined {
  const value = isObject(json) ? json.get(key) : undefined;
  return typeof value === 'string' ? value : undefined;
}

function draftOf(json: Json): number | undefined {
  const declared = DRAFT.exec(textAt(json, '$schema') ?? '');
  return declared ? Number(declared[1] ?? declared[2] ?? declared[3] ?? 4) : undefined;
}

export class Documents {
  readonly root: Json;
  /**
   * Why Confluent's registry would reject the schema, although its meaning is clear. It is not
   * thrown at once, because other registries have such schemas and records that use them.
   */
  confluentError: string | undefined;
  private readonly draft: number;
  private readonly byUri = new Map<string, Json>();
  private readonly byName = new Map<string, Json>();
  /** The references by their URIs, and the targets that have been found. */
  private readonly known = new Map<string, Json>();
  /** The references whose names a `$ref` has used. */
  private readonly named = new Set<Json>();
  private readonly scopes = new Map<JsonObject, Scope>();

  constructor({ text, references }: SchemaSource) {
    this.root = parseSchemaJson(text);
    this.draft = draftOf(this.root) ?? 7;
    const { badId } = this.add(this.root, '');
    if (this.draft >= 2019) this.report(badId);
    const base = this.scopeOf(this.root)?.base ?? '';
    for (const { name, text } of references) {
      const root = parseSchemaJson(text, `The reference ${name}`);
      if (!isUri(name)) this.report(notUri('The name of the reference', name));
      if (this.draft < 2019 && !isObject(root))
        this.report(`The reference ${name} must be an object.`);
      const uri = this.draft < 2019 ? resolved(name, base) : name;
      this.add(root, checkNameLength(uri.replace(/#.*/s, '')));
      this.byName.set(name, root);
      this.known.set(uri, root);
    }
  }

  /** Keeps the first error in `confluentError`. */
  report(error: string | undefined): void {
    this.confluentError ??= error;
  }

  draftOf(json: Json): number {
    return this.scopeOf(json)?.document.draft ?? 7;
  }

  /** Undefined if there is nothing at `ref`. */
  target(ref: string, from: JsonObject): Json | undefined {
    const scope = this.scopeOf(from);
    if (scope === undefined) return undefined;
    this.report(isUri(ref) ? scope.document.badId : notUri('The $ref', ref));
    const found =
      this.draft < 2019 ? this.inOlderDrafts(ref, scope) : this.inNewerDrafts(ref, scope);
    if (found !== undefined && ref !== '') return found;
    if (DRAFT.test(ref.replace(/#.*/s, ''))) return ANY_SCHEMA;
    this.report(
      `Confluent's registry would not find the $ref "${ref.slice(0, 200)}". Use a pointer from ` +
        'the root (#/definitions/A) with %2B for a +, or the exact name of a reference.',
    );
    return this.asSpecified(ref, scope, (pointer) => decodePercents(pointer).split('/'));
  }

  private scopeOf(json: Json): Scope | undefined {
    return isObject(json) ? this.scopes.get(json) : undefined;
  }

  /** A pointer starts at the root even below another id, and an id counts as it was written. */
  private inOlderDrafts(ref: string, { base, document }: Scope): Json | undefined {
    const uri = resolved(ref, base);
    const [name = '', fragment = ''] = uri.split('#');
    const root = ref.startsWith('#') ? document.root : this.known.get(name);
    const found =
      document.ids.get(uri) ??
      this.scopeOf(root ?? null)?.document.ids.get(`#${fragment}`) ??
      // Anything before the first slash is ignored, so an unknown anchor means the root.
      (root && pointedAt(root, javaSteps(fragment.replace(/(?<!\/)\/+$/, '')).slice(1))) ??
      this.known.get(uri);
    if (found !== undefined && name !== '' && uri !== name) this.known.set(uri, found);
    return found;
  }

  /** The ids inside a reference count only after a `$ref` has used the name of the reference. */
  private inNewerDrafts(ref: string, scope: Scope): Json | undefined {
    const id = textAt(scope.document.root, '$id') ?? '';
    if (/#./.test(id) && ref.includes('#'))
      this.report('The $id of the root must be a URI without a fragment.');
    const found = this.asSpecified(ref, scope, javaSteps);
    const { root = this.root } = this.scopeOf(found ?? null)?.document ?? {};
    const name = ref.replace(/#.*/s, '');
    const names = [name, name.replace(/^\.\//, ''), resolved(name, scope.base)];
    if (names.some((one) => this.byName.get(one) === root)) this.named.add(root);
    return root === this.root || this.named.has(root) ? found : undefined;
  }

  private asSpecified(ref: string, { base }: Scope, stepsOf: (pointer: string) => string[]) {
    const [name = '', fragment = ''] = ref.split('#');
    const uri = name === '' ? base : resolved(name, base);
    const identified = this.byUri.get(`${uri}#${fragment}`);
    if (identified !== undefined) return identified;
    const root =
      this.byUri.get(uri) ?? this.byName.get(name) ?? this.byName.get(name.replace(/^\.\//, ''));
    if (root === undefined) return undefined;
    const [anchor, ...steps] = stepsOf(fragment);
    const start = anchor === '' ? root : this.byUri.get(`${this.scopeOf(root)?.base}#${anchor}`);
    return start === undefined ? undefined : pointedAt(start, steps);
  }

  private add(root: Json, base: string): Document {
    const declared = draftOf(root) ?? this.draft;
    const isSameLibrary = declared < 2019 === this.draft < 2019;
    const document = { root, draft: isSameLibrary ? declared : this.draft, ids: new Map() };
    if (!this.byUri.has(base)) this.byUri.set(base, root);
    this.index(root, { base, document });
    return document;
  }

  /** `isCopied` is for the root's `definitions`, which Confluent's registry copies to `$defs`. */
  private index(json: Json, outer: Scope, isCopied = false): void {
    if (Array.isArray(json)) for (const item of json) this.index(item, outer, isCopied);
    if (!isObject(json)) return;
    const { document } = outer;
    const isModern = document.draft >= 2019;
    const id = textAt(json, document.draft === 4 ? 'id' : '$id');
    const [name = '', idAnchor] = id?.split('#') ?? [];
    const scope =
      name === '' ? outer : { base: checkNameLength(resolved(name, outer.base)), document };
    this.scopes.set(json, scope);

    const anchor = textAt(json, '$anchor');
    const uris = [
      ...(id === undefined ? [] : [idAnchor ? `${scope.base}#${idAnchor}` : scope.base]),
      ...(anchor === undefined ? [] : [`${scope.base}#${anchor}`]),
    ];
    if (id !== undefined) document.ids.set(id, json);
    if (id !== undefined && !isUri(id)) document.badId ??= notUri('The id', id);
    for (const uri of uris) {
      const isRepeated = (this.byUri.get(uri) ?? json) !== json;
      if (!isRepeated) this.byUri.set(uri, json);
      if (!isModern) continue;
      if (!isUri(uri)) document.badId ??= notUri('The anchor', uri);
      if (isRepeated && json !== document.root)
        document.badId ??= `Two schemas have the id "${uri}".`;
      if (isCopied) document.badId ??= `Move the schema "${uri}" from definitions to $defs.`;
    }
    const dynamicAnchor = textAt(json, '$dynamicAnchor');
    if (dynamicAnchor) this.byUri.set(`${scope.base}#${dynamicAnchor}`, json);

    for (const [key, value] of json) {
      if (isModern && (key === 'enum' || key === 'const')) continue;
      const children = isObject(value) && NAMING_KEYWORDS.test(key) ? [...value.values()] : value;
      this.index(children, scope, isCopied || (key === 'definitions' && json === document.root));
    }
  }
}

/** Java decodes each step like the field of a form, in which `+` is a space. */
const javaSteps = (pointer: string): string[] =>
  pointer.split('/').map((step) => decodePercents(step.replaceAll('+', ' ')));

function pointedAt(root: Json, steps: string[]): Json | undefined {
  const found = steps.reduce(childAt, root);
  if (found !== undefined || steps[0] !== '$defs') return found;
  // Confluent's registry also looks for `$defs` under `definitions`.
  return ['definitions', ...steps.slice(1)].reduce(childAt, root);
}

/** One step of a JSON pointer (RFC 6901). */
function childAt(parent: Json | undefined, step: string): Json | undefined {
  if (Array.isArray(parent)) return /^\d+$/.test(step) ? parent[Number(step)] : undefined;
  return isObject(parent)
    ? parent.get(step.replaceAll('~1', '/').replaceAll('~0', '~'))
    : undefined;
}
