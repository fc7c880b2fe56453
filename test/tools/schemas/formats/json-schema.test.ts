import { DataError } from '../../../../src/tools/schemas/formats/format';
import { parseJson } from '../../../../src/tools/schemas/formats/json';
import { parseJsonSchema } from '../../../../src/tools/schemas/formats/json-schema';
import { Pattern } from '../../../../src/tools/schemas/formats/json-schema/pattern';

const ROLES = { reader: 'the new schema', writer: 'the old schema' };

const textOf = (value: unknown) => (typeof value === 'string' ? value : JSON.stringify(value));
const parse = (schema: unknown, references: Record<string, unknown> = {}) =>
  parseJsonSchema({
    type: 'JSON',
    text: textOf(schema),
    references: Object.entries(references).map(([name, text]) => ({ name, text: textOf(text) })),
  });
const problems = (old: unknown, now: unknown) =>
  parse(now).findIncompatibilities(parse(old), ROLES);

const MODERN = { $schema: 'https://json-schema.org/draft/2020-12/schema' };
const DRAFT_4 = { $schema: 'http://json-schema.org/draft-04/schema#' };
const [STRING, INTEGER, NUMBER] = [{ type: 'string' }, { type: 'integer' }, { type: 'number' }];
const object = (properties: object, more = {}) => ({ type: 'object', properties, ...more });
const CLOSED = { additionalProperties: false };

test.each([
  ['{"if":{"type":"string"},"then":{"enum":["a"]}}', 'any'],
  ['{"if":{"type":"string"},"then":{"minLength":1},"else":{"enum":[5]}}', 'any'],
  ['{"if":{"type":"string"},"then":{"enum":["a"]},"else":{"enum":[5]}}', 'union'],
])('the value type of the conditional schema %s is %s', (schema, kind) => {
  const { table, row } = parse(schema).getValueType(Buffer.from('5'));
  expect(table[row]?.kind).toBe(kind);
});

describe('valid schemas', () => {
  test.each([
    [object({ a: { minimum: '1' } }), 'The value at #/properties/a/minimum must be a number.'],
    [{ multipleOf: 0 }, 'must be more than 0'],
    [{ ...DRAFT_4, exclusiveMaximum: 1 }, 'must be true or false'],
    [{ ...MODERN, items: [{}] }, 'must be an object, true or false'],
    [{ ...MODERN, $defs: { a: { type: 'x' } } }, '#/$defs/a/type must be one of'],
    [{ $ref: 'http://127.0.0.1:1/a.json' }, 'which is not in the schema or its references'],
    ['['.repeat(500), 'The schema is not JSON'],
  ])('%j is rejected', (schema, message) => {
    expect(() => parse(schema).identify('stored')).toThrow(message);
  });

  test('numbers and escapes are stored as Java prints them, because the GUID depends on it', () => {
    expect(parse('{"a":[1e2,100e-2,-0.0000001,"\\u001f\\\\u001f"]}').print('stored')).toBe(
      '{"a":[1E+2,1.00,-1E-7,"\\u001F\\\\u001f"]}',
    );
  });

  test.each([
    [{ $ref: 'a.json' }, { 'a.json': STRING }],
    [{ $ref: './a.json#/$defs/s' }, { 'a.json': { definitions: { s: STRING } } }],
    [{ $id: 'https://x/b/c', $ref: '../a' }, { 'https://x/a': STRING }],
    [
      { $id: 'urn:b', $ref: 'a' },
      { c: STRING, a: { $ref: 'c' } },
    ],
    [{ $ref: '#/x/a~1b%20c/0', x: { 'a/b c': [STRING] } }, {}],
    [{ ...MODERN, $ref: '#s', $defs: { enum: { $anchor: 's', ...STRING } } }, {}],
  ])('%j finds its target', (schema, references) => {
    expect(() => parse(schema, references).encode(true)).toThrow('must be of the type string');
  });
});

describe('incompatible changes', () => {
  const tuple = (items: object[], additionalItems?: unknown) => ({ items, additionalItems });
  test.each([
    [
      object({}),
      object({ a: STRING }),
      'OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL #/properties/a',
    ],
    [
      object({ a: {} }),
      object({ a: {} }, { required: ['a'] }),
      'REQUIRED_ATTRIBUTE_ADDED #/required/a',
    ],
    [
      object({ a: {} }),
      object({ a: { $ref: '#/x', default: 1 } }, { required: ['a'], x: {} }),
      'REQUIRED_ATTRIBUTE_ADDED #/required/a',
    ],
    [object({}), object({}, CLOSED), 'ADDITIONAL_PROPERTIES_REMOVED #/additionalProperties'],
    [
      { exclusiveMaximum: 5 },
      { exclusiveMaximum: 4 },
      'EXCLUSIVE_MAXIMUM_DECREASED #/exclusiveMaximum',
    ],
    [{ minimum: 1, maximum: 5 }, { minimum: 1, maximum: 5, title: 't' }, ''],
    [{ multipleOf: 0.1 }, { multipleOf: 0.3 }, 'MULTIPLE_OF_EXPANDED #/multipleOf'],
    ['{"minimum":9007199254740992}', '{"minimum":9007199254740994}', 'MINIMUM_INCREASED #/minimum'],
    [
      { dependencies: { a: ['b'] } },
      { dependencies: { a: ['c'] } },
      'DEPENDENCY_ARRAY_CHANGED #/dependencies/a',
    ],
    [
      tuple([STRING, STRING], false),
      tuple([STRING], false),
      'ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL #/items/1',
    ],
    [
      tuple([], NUMBER),
      tuple([INTEGER], NUMBER),
      'ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL #/items/0,TYPE_NARROWED #/items/0',
    ],
    [
      { anyOf: [INTEGER, NUMBER] },
      { anyOf: [NUMBER, STRING] },
      'COMBINED_TYPE_SUBSCHEMAS_CHANGED #/',
    ],
    [{ anyOf: [INTEGER, NUMBER] }, { anyOf: [{}, { ...INTEGER, title: 't' }] }, ''],
    [object({}, { ...MODERN, unevaluatedProperties: false }), object({ a: STRING }, MODERN), ''],
    // The rest are oddities of Confluent's registry, with its verdicts.
    [tuple([]), { ...tuple([]), minContains: 2 }, 'MIN_CONTAINS_ADDED #/minContains'],
    [{ items: STRING }, { items: STRING, additionalItems: false }, ''],
    [
      object({}, MODERN),
      object({}, { ...MODERN, unevaluatedProperties: true }),
      'UNEVALUATED_PROPERTIES_NARROWED #/unevaluatedProperties',
    ],
    [
      object({}, { ...MODERN, unevaluatedProperties: false, $defs: { s: STRING } }),
      object({ a: STRING }, MODERN),
      'OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL #/properties/a',
    ],
    [
      { ...MODERN, type: ['string', 'null'], maxLength: 9 },
      { ...MODERN, type: ['string', 'null'], maxLength: 9, format: 'date' },
      'COMBINED_TYPE_CHANGED #/',
    ],
    [
      { ...MODERN, anyOf: [{ ...STRING, enum: ['a'] }, INTEGER] },
      { ...MODERN, anyOf: [STRING, INTEGER] },
      'SUM_TYPE_NARROWED #/',
    ],
  ])('%j to %j gives %s', (old, now, expected) => {
    expect(
      problems(old, now)
        .map(({ errorType, path }) => `${errorType} ${path}`)
        .join(),
    ).toBe(expected);
  });

  test('the sentence names the property, also inside a combination', () => {
    const order = (values: string[]) =>
      object({ lines: { items: object({ state: { ...STRING, enum: values } }) } });
    expect(problems(order(['A', 'B']), order(['A']))[0]?.reason).toContain(
      'The property lines[].state cannot be "B" in the new schema, but can be in the old schema.',
    );
  });

  test('a change in a reference counts', () => {
    const [old, now] = [parse({ $ref: 'a' }, { a: NUMBER }), parse({ $ref: 'a' }, { a: INTEGER })];
    expect(now.findIncompatibilities(old, ROLES)).toMatchObject([{ errorType: 'TYPE_NARROWED' }]);
  });

  const choices = (value: (index: number) => number, title = '') => ({
    oneOf: Array.from({ length: 1000 }, (_, index) => ({ const: value(index), title })),
  });

  test('a change of all branches of a large combination gets a verdict', () => {
    const old = choices((index) => index);
    const [renamed, other] = [choices((index) => index, 'new'), choices((index) => -1 - index)];
    expect(problems(old, renamed)).toEqual([]);
    expect(problems(old, other)).toMatchObject([{ errorType: 'COMBINED_TYPE_SUBSCHEMAS_CHANGED' }]);
  });

  test('a chain of references does not fill the stack', () => {
    const links = Array.from({ length: 3000 }, (_, index) => ({
      items: { $ref: `#/links/${index + 1}` },
    }));
    const chain = (last: object) => ({ $ref: '#/links/0', links: [...links, last] });
    expect(problems(chain(NUMBER), chain(INTEGER))).toMatchObject([{ errorType: 'TYPE_NARROWED' }]);
  });

  test('a long cycle with two ways through each link neither hangs nor hides its last link', () => {
    const cycle = (last: object) => {
      const links = Array.from({ length: 100 }, (_, index) => {
        const next = { $ref: `#/links/${(index + 1) % 100}` };
        return object({ a: next, b: { oneOf: [STRING, next] }, c: index === 99 ? last : {} });
      });
      return { $ref: '#/links/0', links };
    };
    expect(problems(cycle(INTEGER), cycle(NUMBER))).toEqual([]);
    expect(problems(cycle(NUMBER), cycle(INTEGER))).not.toEqual([]);
  });
});

describe('records', () => {
  test.each([
    [
      object({ a: { items: INTEGER } }),
      '{"a":[1.0]}',
      '{"a":[1,1.5]}',
      'The field a[1] must be of the type integer, but is 1.5.',
    ],
    [{ required: ['constructor'] }, '{"constructor":1}', '{}', 'The field constructor is missing'],
    [{ patternProperties: { '^x': {} }, ...CLOSED }, '{"x1":1}', '{"y":1}', 'y is not allowed'],
    ['{"maximum":9223372036854775807}', '9223372036854775807', '9223372036854775808', 'at most'],
    [{ ...DRAFT_4, minimum: 1, exclusiveMinimum: true }, '2', '1', 'must be more than 1, but is 1'],
    [{ multipleOf: 0.01 }, '19.99', '1.00000001', 'a multiple of 0.01'],
    [{ maxLength: 1 }, '"😀"', '"ab"', 'must have at most 1 characters, but has 2'],
    [{ enum: [{ a: 100, b: 2 }] }, '{"b":2,"a":1e2}', '{}', 'must be one of {"a":100,"b":2}'],
    [{ uniqueItems: true }, '[1,"1"]', '[1,1.0]', '[1] repeats an earlier item'],
    [{ pattern: '^(a+)+$' }, '"aa"', '"aa!"', 'with the pattern'],
    [{ pattern: '^(?=a)[\\w-.]+$' }, '"a-b"', '"b"', 'with the pattern'],
    [
      { oneOf: [STRING, object({ a: STRING })] },
      '""',
      '{"a":1}',
      'The field a must be of the type',
    ],
    [{ oneOf: [INTEGER, NUMBER] }, '1.5', '1', 'fits 2 branches of oneOf'],
    [{ if: STRING, else: { not: INTEGER } }, '""', '1', 'fits the schema under "not"'],
    [{ dependencies: { a: ['b'] } }, '{"b":1}', '{"a":1}', 'b is missing, but a requires it'],
    [{ ...MODERN, prefixItems: [STRING], items: false }, '[""]', '["",1]', '[1] is not allowed'],
    [{ ...MODERN, contains: STRING }, '[1,""]', '[1]', 'at least 1 items that fit "contains"'],
    [
      { ...MODERN, allOf: [object({ a: {} })], unevaluatedProperties: false },
      '{"a":1}',
      '{"b":1}',
      'b is not allowed',
    ],
  ])('%j accepts %s and rejects %s', (schema, good, bad, message) => {
    expect(parse(schema).encode(parseJson(good)).toString()).toBe(good);
    expect(() => parse(schema).encode(parseJson(bad))).toThrow(message);
  });

  test.each([
    [{ allOf: [{ $ref: '#' }] }, 'refers to itself'],
    [{ pattern: '\\p{InGreek}' }, 'cannot run as a JavaScript regular expression'],
    [{ ...MODERN, $dynamicRef: '#' }, 'cannot be checked against $dynamicRef'],
  ])('%j cannot check a value, and says so', (schema, message) => {
    expect(() => parse(schema).encode('a')).toThrow(message);
  });

  /** Each level refers twice to the next one, so there are 2^60 ways to the last. */
  const doubling = (keyword: string) => {
    const links = Array.from({ length: 60 }, (_, index) => ({
      [keyword]: [0, 1].map(() => ({ $ref: `#/links/${index + 1}` })),
    }));
    return { $ref: '#/links/0', links: [...links, { pattern: '^a' }] };
  };

  test.each(['allOf', 'anyOf'])(
    'a schema with many ways through %s is not tried on each',
    (key) => {
      const { isFoundIn } = Pattern.prototype;
      let count = 0;
      jest.spyOn(Pattern.prototype, 'isFoundIn').mockImplementation(function (this: Pattern, text) {
        if (++count > 1000) throw new Error('too many checks');
        return isFoundIn.call(this, text);
      });
      expect(parse(doubling(key)).encode('a').toString()).toBe('"a"');
      expect(() => parse(doubling(key)).encode('b')).toThrow(DataError);
      jest.restoreAllMocks();
    },
  );

  test('a cached failure names its own field, also if another has the same value', () => {
    const all = { $ref: '#/links/56' };
    const schema = object({ a: { not: all }, b: all }, { links: doubling('anyOf').links });
    expect(() => parse(schema).encode(parseJson('{"a":"x","b":"x"}'))).toThrow(/^The field b/);
  });

  test('decoding keeps the digits, needs no valid schema, and rejects what is not JSON', () => {
    const decode = (text: string) =>
      parse({ $ref: 'https://x' }).decode(Buffer.from(text, 'latin1'));
    expect(decode('{ "a": 9223372036854775807 }')).toBe('{"a":9223372036854775807}');
    for (const text of ['', '{}x', '"\xff"']) expect(() => decode(text)).toThrow(DataError);
  });
});
