/** The counterpart of `Array.map` for objects, with which the helpers convert JSON and headers. */

/** Copies an object and converts each value. A key like `__proto__` stays an ordinary field. */
export function mapValues<From, To>(
  object: Readonly<Record<string, From>>,
  convert: (value: From, name: string) => To,
): Record<string, To> {
  return Object.fromEntries(
    Object.entries(object).map(([name, value]) => [name, convert(value, name)]),
  );
}
