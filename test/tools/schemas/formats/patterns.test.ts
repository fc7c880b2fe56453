/** The syntax of patterns in a JSON Schema. `patterns.slow.test.ts` has the hostile ones. */
import { DataError } from '../../../../src/tools/schemas/formats/format';
import { parseJsonSchema } from '../../../../src/tools/schemas/formats/json-schema';

const CANNOT_RUN = 'cannot run as a JavaScript regular expression';
const parse = (schema: object) =>
  parseJsonSchema({ type: 'JSON', text: JSON.stringify(schema), references: [] });

afterEach(() => jest.restoreAllMocks());

test.each([
  ['^(?!.*--)(?=.*b).+(?<!-|xy)$', 'a-b', 'bxy'],
  ['^\\p{L}+$', 'aβé', 'p{L}'],
  ['^[\\w-.]+\\_$', 'a-b._', 'a,_'],
  ['^[\\w-.]\\\\A$', 'a\\A', 'aA'],
  ['^.$', '😀', 'ab'],
  ['^(?<letter>[ab])\\k<letter>$', 'aa', 'ab'],
  // Java rejects these two patterns.
  ['^a{.*}$', 'a{b}', 'ab'],
  ['^[^[\\]]+$', 'a', '['],
])('%s accepts %j and rejects %j', (pattern, valid, invalid) => {
  const schema = parse({ pattern });
  expect(() => schema.identify('stored')).not.toThrow();
  expect(schema.encode(valid).toString()).toBe(JSON.stringify(valid));
  expect(() => schema.encode(invalid)).toThrow(DataError);
});

test.each(['(a', 'a)', '[z-a]', 'a{2,1}', 'a**', '(?P<n>a)'])(
  '%s cannot be registered',
  (pattern) => {
    expect(() => parse({ pattern }).identify('stored')).toThrow(
      `The pattern ${pattern} at #/pattern ${CANNOT_RUN}: `,
    );
    const schema = parse({ patternProperties: { [pattern]: {} } });
    expect(() => schema.identify('stored')).toThrow(CANNOT_RUN);
  },
);

test.each([
  '(?i)a',
  '^[^]]+$',
  '[]a]',
  'a++',
  '(?>a)',
  '\\Aa\\z',
  '\\Q(\\E',
  '[^\\p{Alnum}]',
  '[\\w-.]\\p{L}',
])('%s can be registered, but no value passes it unchecked', (pattern) => {
  expect(() => parse({ pattern }).identify('stored')).not.toThrow();
  expect(() => parse({ pattern }).encode('a')).toThrow(CANNOT_RUN);
  expect(() => parse({ not: { pattern } }).encode('a')).toThrow(CANNOT_RUN);
});

test.each(['^.*$', '^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==)?$', '\\w+$'])(
  '%s can search a string of 1 MB',
  (pattern) => expect(() => parse({ pattern }).encode('abcd'.repeat(250_000))).not.toThrow(),
);

test('decoding, which also runs outside a worker process, compiles no pattern', () => {
  const compile = jest.spyOn(globalThis, 'RegExp');
  const schema = parse({ patternProperties: { a: { pattern: 'b' } } });
  const payload = Buffer.from('{"a":"b"}');
  schema.decode(payload);
  schema.getValueType(payload);
  expect(compile).not.toHaveBeenCalled();
});
