/** The metadata of a schema, with the rules of Confluent's registry. */

/** Empty parts are left out, and arrays are sorted sets. `{}` is not the same as no metadata. */
export interface Metadata {
  /** By the path of a field. */
  readonly tags?: Readonly<Record<string, readonly string[]>>;
  readonly properties?: Readonly<Record<string, string>>;
  /** Property names. Confluent's registry encrypts their values only if a secret is configured. */
  readonly sensitive?: readonly string[];
}

/** The registry sets this property to the number of the version. */
const VERSION = 'confluent:version';

type Fail = (problem: string) => Error;

/** Reads the field of a request or a record. Throws the result of `fail` if it is malformed. */
export function metadataOf(json: unknown, fail: Fail): Metadata | undefined {
  function entries(value: unknown, path: string): [string, unknown][] {
    if (typeof value === 'object' && !Array.isArray(value)) return sortedEntries({ ...value });
    throw fail(`'${path}' must be an object`);
  }
  function string(value: unknown, path: string): string {
    // JSON.parse has already rounded a larger number.
    const isExact = typeof value === 'number' && Math.abs(value) <= Number.MAX_SAFE_INTEGER;
    if (typeof value === 'string' || typeof value === 'boolean' || isExact) return String(value);
    throw fail(`the values in '${path}' must be strings`);
  }
  function set(value: unknown, path: string): string[] {
    if (Array.isArray(value)) return [...new Set(value.map((item) => string(item, path)))].sort();
    throw fail(`'${path}' needs an array of strings`);
  }

  if (json === undefined || json === null) return undefined;
  const fields = Object.fromEntries(entries(json, 'metadata'));
  const tags = entries(fields.tags ?? {}, 'metadata.tags').map(
    ([path, names]) => [path, set(names, 'metadata.tags')] as const,
  );
  const properties = entries(fields.properties ?? {}, 'metadata.properties').map(
    ([name, value]) => [name, string(value, 'metadata.properties')] as const,
  );
  const sensitive = set(fields.sensitive ?? [], 'metadata.sensitive');
  return {
    ...(tags.length > 0 && { tags: Object.fromEntries(tags) }),
    ...(properties.length > 0 && { properties: Object.fromEntries(properties) }),
    ...(sensitive.length > 0 && { sensitive }),
  };
}

/** All names and values, in the order in which the GUID has them. */
export const stringsOf = ({ tags = {}, properties = {}, sensitive = [] }: Metadata): string[] =>
  [sortedEntries(tags), sortedEntries(properties), sensitive].flat(3);

export const versionPropertyOf = (metadata: Metadata | undefined): string | undefined =>
  metadata?.properties?.[VERSION];

export const withVersionProperty = (metadata: Metadata | undefined, version: number): Metadata => ({
  ...metadata,
  properties: { ...metadata?.properties, [VERSION]: String(version) },
});

/** Equal for metadata that differs only in `confluent:version`, or in being absent or empty. */
export function comparisonKeyOf({
  tags = {},
  properties = {},
  sensitive = [],
}: Metadata = {}): string {
  const others = sortedEntries(properties).filter(([name]) => name !== VERSION);
  return JSON.stringify([sortedEntries(tags), others, sensitive]);
}

/** Compares what `comparisonKeyOf` ignores. Either side may lack `confluent:version`. */
export function matchesVersion(
  wanted: Metadata | undefined,
  stored: { readonly metadata?: Metadata | undefined; readonly version: number },
): boolean {
  const [requested, kept] = [versionPropertyOf(wanted), versionPropertyOf(stored.metadata)];
  if (requested !== undefined) return requested === (kept ?? String(stored.version));
  return kept !== undefined || (wanted === undefined) === (stored.metadata === undefined);
}

/** JavaScript lists keys such as "10" first, so an object cannot keep its keys sorted. */
const sortedEntries = <Value>(object: Readonly<Record<string, Value>>): [string, Value][] =>
  Object.entries(object).sort(([a], [b]) => (a < b ? -1 : 1));
