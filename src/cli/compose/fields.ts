/** Checks the shape of the fields in a compose file. Each Error names its field. */

export type Fields = Readonly<Record<string, unknown>>;

export const isMap = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** A missing field is an empty map. */
export function mapOf(field: string, value: unknown): Fields {
  if (value === undefined || value === null) return {};
  if (isMap(value)) return value;
  throw new Error(`${field} must be a map of names and values.`);
}

/** A missing field is an empty list. */
export function listOf(field: string, value: unknown): readonly unknown[] {
  if (value === undefined || value === null) return [];
  if (Array.isArray(value)) return value;
  throw new Error(`${field} must be a list: start each item with a dash.`);
}

/** A missing field is an empty string. */
export function stringOf(field: string, value: unknown): string {
  if (typeof value !== 'object' || value === null) return String(value ?? '');
  throw new Error(
    `${field} must be a string or a number, not ${Array.isArray(value) ? 'a list' : 'a map'}.`,
  );
}

/** For a field that is either a list of names, or a map from names to options. */
export const namesOf = (field: string, value: unknown): string[] =>
  isMap(value) ? Object.keys(value) : listOf(field, value).map((name) => stringOf(field, name));

/** The field `environment` in either form. A value is null if the file leaves it to the shell. */
export function environmentOf(environment: unknown): Record<string, string | null> {
  if (!Array.isArray(environment)) {
    const entries = Object.entries(mapOf('environment', environment));
    return Object.fromEntries(
      entries.map(([name, value]) => [name, value === null ? null : stringOf(name, value)]),
    );
  }
  return Object.fromEntries(
    environment.map((line) => {
      if (isMap(line)) {
        const [name] = Object.keys(line);
        throw new Error(`${name} in environment must be \`- ${name}=value\`, or have no dash.`);
      }
      const [name = '', ...value] = stringOf('each item of environment', line).split('=');
      return [name, value.length === 0 ? null : value.join('=')];
    }),
  );
}
