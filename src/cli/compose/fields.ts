/**
 * Narrows the untyped YAML values of a compose file to maps, lists and strings. If a value has
 * another shape, these functions throw an Error that names its field.
 */

export type Fields = Readonly<Record<string, unknown>>;

export const isMap = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Reads a map. A missing field counts as empty. */
export function readMap(field: string, value: unknown): Fields {
  if (value === undefined || value === null) return {};
  if (isMap(value)) return value;
  throw new Error(`${field} must be a map of names and values.`);
}

/** Reads a list. A missing field counts as empty. */
export function readList(field: string, value: unknown): readonly unknown[] {
  if (value === undefined || value === null) return [];
  if (Array.isArray(value)) return value;
  throw new Error(`${field} must be a list: start each item with a dash.`);
}

/** Reads any scalar as a string. A missing field counts as empty. */
export function readString(field: string, value: unknown): string {
  if (Array.isArray(value)) throw new Error(`${field} must be a string or a number, not a list.`);
  if (isMap(value)) throw new Error(`${field} must be a string or a number, not a map.`);
  return String(value ?? '');
}

/** Reads the names from a list of names, or from a map of names to options. */
export function readNames(field: string, value: unknown): string[] {
  if (isMap(value)) return Object.keys(value);
  return readList(field, value).map((name) => readString(field, name));
}

/**
 * Reads `environment`, which is a map or a list of `NAME=value`. A variable without a value maps to
 * null, which means that the user's shell provides it.
 */
export function readEnvironment(environment: unknown): Record<string, string | null> {
  if (Array.isArray(environment)) return readEnvironmentList(environment);

  const variables = new Map<string, string | null>();
  for (const [name, value] of Object.entries(readMap('environment', environment))) {
    variables.set(name, value === null ? null : readString(name, value));
  }
  return Object.fromEntries(variables);
}

function readEnvironmentList(items: readonly unknown[]): Record<string, string | null> {
  const variables = new Map<string, string | null>();
  for (const item of items) {
    if (isMap(item)) {
      // YAML also reads `- NAME=a: b` as a map, whose key then has a part of the value.
      const name = Object.keys(item)[0]?.replace(/[^\w.-].*/s, '');
      throw new Error(`${name} in environment must be \`- '${name}=value'\`, or have no dash.`);
    }
    const [name = '', ...valueParts] = readString('each item of environment', item).split('=');
    variables.set(name, valueParts.length === 0 ? null : valueParts.join('='));
  }
  return Object.fromEntries(variables);
}
