/** Where Confluent's registry 8.3.1 departs from the specification of JSON Schema. */
import { parseJsonSchema } from '../../../../src/tools/schemas/formats/json-schema';

type References = Record<string, object | boolean>;
const parse = (schema: object | string, references: References = {}) =>
  parseJsonSchema({
    type: 'JSON',
    text: typeof schema === 'string' ? schema : JSON.stringify(schema),
    references: Object.entries(references).map(([name, json]) => ({
      name,
      text: JSON.stringify(json),
    })),
  });

const MODERN = { $schema: 'https://json-schema.org/draft/2020-12/schema' };
const STRING = { type: 'string' };
const ref = (name: string) => ({ $ref: `#/definitions/${name}` });
const defining = (name: string) => ({ items: ref(name), definitions: { [name]: STRING } });

test.each<[object | string, string, References?]>([
  [defining('Record<string,any>'), 'is not a valid URI'],
  [{ ...MODERN, ...defining('a b') }, 'is not a valid URI'],
  [defining('100%'), 'is not a valid URI'],
  [defining('a+b'), 'with %2B for a +'],
  [{ $id: 'Order Created' }, 'is not a valid URI'],
  [{ $id: 'http://x/{id}' }, 'is not a valid URI'],
  [{ $id: '1:a' }, 'is not a valid URI'],
  [{ $id: 'a[0]' }, 'is not a valid URI'],
  [{ items: { $id: 'a|b' } }, 'is not a valid URI'],
  [{ ...defining('A'), examples: [{ $id: 'a b' }] }, 'is not a valid URI'],
  [{ ...MODERN, examples: [{ $id: 'a b' }] }, 'is not a valid URI'],
  [{}, 'is not a valid URI', { 'a b': {} }],
  [{ $ref: 'a' }, 'must be an object', { a: true }],
  [{ items: { $ref: '' } }, 'would not find'],
  [{ $ref: './a.json' }, 'would not find', { 'a.json': {} }],
  [{ $id: 'urn:a', items: { $ref: 'urn:a#/x' }, x: {} }, 'would not find'],
  [{ $id: 'http://x/r', items: { $ref: 'a' }, x: { $id: 'a' } }, 'would not find'],
  [{ items: { $id: 'a', items: { $ref: '#/x' }, x: {} } }, 'would not find'],
  [{ ...MODERN, $ref: 'http://x/a' }, 'would not find', { a: { $id: 'http://x/a' } }],
  [{ ...MODERN, $id: '#a', ...defining('A') }, 'must be a URI without a fragment'],
  [{ ...MODERN, items: { $id: 'a' }, not: { $id: 'a' } }, 'Two schemas have the id "a"'],
  [{ ...MODERN, definitions: { a: { $id: 'a' } } }, 'from definitions to $defs'],
  [{ ...MODERN, $dynamicAnchor: 'a', items: { $dynamicRef: '#a' } }, 'does not contain it'],
  [{ $schema: 'https://json-schema.org/draft/2019-09/schema', items: [{}] }, 'Use prefixItems'],
  [{ ...MODERN, deprecated: 'since 2' }, 'must be true or false'],
  [{ maxLength: 4294967295 }, '#/maxLength must be an integer up to 2147483647'],
  ['{"minItems":1.0}', 'without a fraction'],
  ['{"maxProperties":1e2}', 'or an exponent'],
  ['{"multipleOf":1e-400}', 'must be more than 0'],
])('%j is rejected: %s', (schema, message, references = {}) => {
  expect(() => parse(schema, references).identify('stored')).toThrow(message);
});

test.each<object>([
  { items: ref('A'), definitions: { A: { $id: 'acme.A', items: ref('B') }, B: STRING } },
  defining('Größe[0]'),
  { items: { $ref: '#/' } },
  { items: { $ref: '#unknown' } },
  { items: ref('A/'), definitions: { A: {} } },
  { examples: [{ $id: 'a b' }] },
  { maxLength: 2147483647 },
  { items: { ...MODERN, items: [{}] } },
  { ...MODERN, maxLength: 4294967295, minItems: 1.5, multipleOf: 0 },
  { ...MODERN, else: { $ref: '#/nothing' }, items: { definitions: { a: 1 } } },
])('%j is accepted', (schema) => {
  expect(parse(schema).identify('stored').text).toBe(JSON.stringify(schema));
});

test('a schema that only another registry accepts is still printed, and checks records', () => {
  const schema = parse({ $id: 'a b', maxItems: 4294967295, ...defining('Record<string,any>') });
  expect(schema.print('resolved')).toContain('"a b"');
  expect(schema.encode(['a']).toString()).toBe('["a"]');
  expect(() => schema.encode([true])).toThrow('must be of the type string');
});

const definitions = { A: ref('B'), B: STRING, C: ref('D'), D: { type: 'integer' } };
const holding = (a: object, more = {}) => ({ properties: { a }, definitions, ...more });
const requiring = (a: object) => holding(a, { ...MODERN, required: ['a'] });
const formats = (...names: string[]) => ({ anyOf: names.map((format) => ({ ...STRING, format })) });

test.each<[object | string, object | string, string]>([
  [holding(ref('B')), holding(ref('A')), 'TYPE_CHANGED'],
  [holding(ref('A')), holding(STRING), 'TYPE_CHANGED'],
  [holding(ref('A')), holding(ref('C')), ''],
  [holding(ref('B')), holding(STRING), ''],
  ['{"maximum":9223372036854776000}', '{"maximum":9223372036854775807}', ''],
  [{ ...MODERN, maxLength: 5 }, { ...MODERN, maxLength: 4294967295 }, 'MAX_LENGTH_DECREASED'],
  [{ multipleOf: 1 }, { multipleOf: 0.5 }, 'MULTIPLE_OF_EXPANDED'],
  [{ multipleOf: 4 }, { multipleOf: 2.5 }, ''],
  ['{"enum":[1.0]}', '{"enum":[1]}', 'ENUM_ARRAY_CHANGED'],
  ['{"const":1.50}', '{"const":1.5}', 'ENUM_ARRAY_CHANGED'],
  [holding(STRING, MODERN), requiring({ ...STRING, default: null }), 'REQUIRED_ATTRIBUTE_ADDED'],
  [holding(STRING, MODERN), requiring({ ...ref('B'), default: '' }), 'REQUIRED_ATTRIBUTE_ADDED'],
  [{}, { allOf: [{}, {}] }, 'TYPE_CHANGED'],
  [formats('uuid', 'int64'), formats('uuid'), ''],
  [formats('date', 'time'), formats('date'), 'SUM_TYPE_NARROWED'],
  [{ ...MODERN, ...formats('date', 'time') }, { ...MODERN, ...formats('date') }, ''],
])('%j to %j gives "%s"', (old, now, expected) => {
  const problems = parse(now).findIncompatibilities(parse(old), { reader: 'new', writer: 'old' });
  expect(problems.map(({ errorType }) => errorType).join()).toBe(expected);
});
