/** Finds what a `$ref` points to, in a schema and its references. A URL is only a name. */

import { unescape as decodePercents } from 'node:querystring';
import { limitedName, type SchemaSource } from '../format';
import { isObject, type Json, type JsonObject, parseJson } from '../json';
import { parseSchemaJson } from '../schema-json';

/** The URI against which a `$ref` is resolved, and the draft: 4, 6, 7, 2019 or 2020. */
interface Scope {
  readonly base: string;
  readonly draft: number;
}

const ROOT_SCOPE: Scope = { base: 'schema://root/', draft: 7 };
const DRAFT =
  /^https?:\/\/json-schema\.org\/(?:draft-0([467])\/|draft\/(2019|2020)-\d\d\/)?schema#?$/;
const DATA_KEYWORDS = new Set(['const', 'default', 'enum', 'examples']);
/** The keys below these are names, not keywords. */
const NAMING_KEYWORDS =
  /^(\$defs|definitions|properties|patternProperties|dependen(cies|tSchemas))$/;
/** Stands for the schemas of the drafts themselves. */
const ANY_SCHEMA = parseJson('{"type":["object","boolean"]}');

const resolved = (uri: string, base: string) =>
  limitedName(URL.canParse(uri, base) ? new URL(uri, base).href : uri);

export class Documents {
  readonly root: Json;
  private readonly byUri = new Map<string, Json>();
  private readonly byName = new Map<string, Json>();
  private readonly scopes = new Map<JsonObject, Scope>();

  constructor({ text, references }: SchemaSource) {
    this.root = this.add('The schema', text, ROOT_SCOPE);
    const { base, draft } = this.scopeOf(this.root);
    for (const { name, text } of references) {
      const scope = { base: resolved(name, base).replace(/#.*/, ''), draft };
      this.byName.set(name, this.add(`The reference ${name}`, text, scope));
    }
  }

  scopeOf(json: Json): Scope {
    return (isObject(json) && this.scopes.get(json)) || ROOT_SCOPE;
  }

  /** Undefined if there is nothing at `ref`. */
  target(ref: string, from: JsonObject): Json | undefined {
    const [name = '', fragment = ''] = ref.split('#');
    const { base } = this.scopeOf(from);
    const uri = name === '' ? base : resolved(name, base);
    const document = this.byUri.get(uri) ?? this.byName.get(name);
    if (document === undefined) return DRAFT.test(uri) ? ANY_SCHEMA : undefined;
    const [anchor, ...steps] = decodePercents(fragment).split('/');
    const start =
      anchor === '' ? document : this.byUri.get(`${this.scopeOf(document).base}#${anchor}`);
    const found = steps.reduce(childAt, start);
    if (found !== undefined || steps[0] !== '$defs') return found;
    // Confluent's registry also looks for `$defs` under `definitions`.
    return ['definitions', ...steps.slice(1)].reduce(childAt, start);
  }

  private add(what: string, text: string, scope: Scope): Json {
    const document = parseSchemaJson(text, what);
    this.name(scope.base, document);
    this.index(document, scope);
    return document;
  }

  private name(uri: string, json: Json): void {
    if (!this.byUri.has(uri)) this.byUri.set(uri, json);
  }

  private index(json: Json, { base, draft }: Scope): void {
    if (Array.isArray(json)) for (const item of json) this.index(item, { base, draft });
    if (!isObject(json)) return;
    const textAt = (key: string) => {
      const value = json.get(key);
      return typeof value === 'string' ? value : '';
    };
    const declared = DRAFT.exec(textAt('$schema'));
    if (declared !== null) draft = Number(declared[1] ?? declared[2] ?? 4);
    const [id, idAnchor] = textAt(draft === 4 ? 'id' : '$id').split('#');
    if (id && (draft >= 2019 || !json.has('$ref') || this.byUri.get(base) === json))
      base = resolved(id, base);
    this.name(base, json);
    for (const anchor of [idAnchor, textAt('$anchor'), textAt('$dynamicAnchor')]) {
      if (anchor) this.name(`${base}#${anchor}`, json);
    }
    const scope = { base, draft };
    this.scopes.set(json, scope);
    for (const [key, value] of json) {
      if (DATA_KEYWORDS.has(key)) continue;
      this.index(isObject(value) && NAMING_KEYWORDS.test(key) ? [...value.values()] : value, scope);
    }
  }
}

/** One step of a JSON pointer (RFC 6901). */
function childAt(parent: Json | undefined, step: string): Json | undefined {
  if (Array.isArray(parent)) return /^\d+$/.test(step) ? parent[Number(step)] : undefined;
  return isObject(parent)
    ? parent.get(step.replaceAll('~1', '/').replaceAll('~0', '~'))
    : undefined;
}
