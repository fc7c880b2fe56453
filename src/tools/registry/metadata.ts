/**
 * Parses and compares the metadata that a client can attach to a schema. As in Confluent's
 * registry, the same text with other metadata is another schema, with an id of its own.
 */
import { isJsonObject } from './json';

/**
 * Metadata in a normal form: empty fields are left out, and arrays are sorted and have no
 * duplicates. A schema with the metadata `{}` differs from one without metadata.
 */
export interface Metadata {
  /** The tags of fields, by the path of the field. */
  readonly tags?: Readonly<Record<string, readonly string[]>>;
  readonly properties?: Readonly<Record<string, string>>;
  /**
   * The names of confidential properties. ottla stores their values unencrypted, as Confluent's
   * registry does unless a secret is configured.
   */
  readonly sensitive?: readonly string[];
}

type CreateError = (problem: string) => Error;

/** The registry sets this property to the number of the version. */
const VERSION_PROPERTY = 'confluent:version';

/**
 * Parses the field `metadata` of a request or a record. Returns undefined if it is absent, and
 * throws the result of `createError` if it is malformed.
 */
export function parseMetadata(json: unknown, createError: CreateError): Metadata | undefined {
  if (json === undefined || json === null) return undefined;
  if (!isJsonObject(json)) throw createError("'metadata' must be an object");

  const tags = parseMap(json.tags ?? {}, 'metadata.tags', parseSet, createError);
  const properties = parseMap(
    json.properties ?? {},
    'metadata.properties',
    parseString,
    createError,
  );
  const sensitive = parseSet(json.sensitive ?? [], 'metadata.sensitive', createError);
  return {
    ...(tags.size > 0 && { tags: Object.fromEntries(tags) }),
    ...(properties.size > 0 && { properties: Object.fromEntries(properties) }),
    ...(sensitive.length > 0 && { sensitive }),
  };
}

function parseMap<Item>(
  value: unknown,
  path: string,
  parseItem: (item: unknown, path: string, createError: CreateError) => Item,
  createError: CreateError,
): Map<string, Item> {
  if (!isJsonObject(value)) throw createError(`'${path}' must be an object`);
  return new Map(
    sortEntries(value).map(([name, item]) => [name, parseItem(item, path, createError)]),
  );
}

function parseSet(value: unknown, path: string, createError: CreateError): string[] {
  if (!Array.isArray(value)) throw createError(`'${path}' needs an array of strings`);
  const items = new Set(value.map((item) => parseString(item, path, createError)));
  return [...items].sort();
}

function parseString(value: unknown, path: string, createError: CreateError): string {
  // Numbers and booleans are converted, except for a number so large that it may be rounded.
  const isSafeNumber = typeof value === 'number' && Math.abs(value) <= Number.MAX_SAFE_INTEGER;
  if (typeof value === 'string' || typeof value === 'boolean' || isSafeNumber) {
    return String(value);
  }
  throw createError(`the values in '${path}' must be strings`);
}

/** Lists all names and values, in the order in which they are hashed for a schema's GUID. */
export function listMetadataStrings(metadata: Metadata): string[] {
  const { tags = {}, properties = {}, sensitive = [] } = metadata;
  const tagStrings = sortEntries(tags).flatMap(([path, names]) => [path, ...names]);
  return [...tagStrings, ...sortEntries(properties).flat(), ...sensitive];
}

/** Returns the property `confluent:version`, if the metadata has it. */
export function getVersionProperty(metadata: Metadata | undefined): string | undefined {
  return metadata?.properties?.[VERSION_PROPERTY];
}

/** Returns a copy of the metadata in which `confluent:version` has this value. */
export function addVersionProperty(metadata: Metadata | undefined, version: number): Metadata {
  const properties = { ...metadata?.properties, [VERSION_PROPERTY]: String(version) };
  return { ...metadata, properties };
}

/**
 * Returns a string that is equal for metadata that differs only in `confluent:version`, or in being
 * absent or empty. `matchesVersionAndPresence` compares those two aspects.
 */
export function toComparisonKey(metadata: Metadata = {}): string {
  const { tags = {}, properties = {}, sensitive = [] } = metadata;
  const otherProperties = sortEntries(properties).filter(([name]) => name !== VERSION_PROPERTY);
  return JSON.stringify([sortEntries(tags), otherProperties, sensitive]);
}

/** Whether requested metadata fits a stored version in what `toComparisonKey` ignores. */
export function matchesVersionAndPresence(
  requested: Metadata | undefined,
  stored: { readonly metadata?: Metadata | undefined; readonly version: number },
): boolean {
  const requestedProperty = getVersionProperty(requested);
  const storedProperty = getVersionProperty(stored.metadata);
  if (requestedProperty !== undefined) {
    return requestedProperty === (storedProperty ?? String(stored.version));
  }
  if (storedProperty !== undefined) return true;

  // Without the property on either side, absent metadata matches only absent metadata.
  return requested === undefined ? stored.metadata === undefined : stored.metadata !== undefined;
}

/** JavaScript lists keys such as "10" first, so an object cannot keep its keys sorted. */
function sortEntries<Value>(object: Readonly<Record<string, Value>>): [string, Value][] {
  return Object.entries(object).sort(([nameA], [nameB]) => (nameA < nameB ? -1 : 1));
}
