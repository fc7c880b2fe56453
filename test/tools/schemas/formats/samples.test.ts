/** The values with which the console's form starts. */
import type { SchemaSource, SchemaType } from '../../../../src/tools/schemas/formats/format';
import { JOBS } from '../../../../src/tools/schemas/formats/jobs';

const sourceOf = (type: SchemaType, schema: unknown, references = {}): SchemaSource => ({
  type,
  text: typeof schema === 'string' ? schema : JSON.stringify(schema),
  references: Object.entries<string>(references).map(([name, text]) => ({ name, text })),
});

/** Also checks that the encoder takes the sample. */
function sampleOf(source: SchemaSource, message?: string): unknown {
  const { json, problem } = JOBS.sample(source, message);
  expect(problem).toBeUndefined();
  expect(JOBS.encode(source, [json], message).problem).toBeUndefined();
  return JSON.parse(json);
}

const record = (name: string, types: Record<string, unknown>) => ({
  type: 'record',
  name,
  fields: Object.entries(types).map(([field, type]) => ({ name: field, type })),
});

describe('a sample of Avro', () => {
  const fixed = (size: number, more = {}) => ({ type: 'fixed', name: 'F', size, ...more });

  test.each([
    [['null', 'string'], 'text'],
    [{ type: 'map', values: { type: 'array', items: 'double' } }, { key: [1] }],
    [{ type: 'enum', name: 'E', symbols: ['A', 'B'] }, 'A'],
    [fixed(3), { $base64: 'AAAA' }],
    [{ type: 'long', logicalType: 'timestamp-millis' }, '2026-12-27T10:00:00.000Z'],
    [{ type: 'long', logicalType: 'local-timestamp-micros' }, '2026-12-27T10:00:00.000000'],
    [{ type: 'int', logicalType: 'date' }, '2026-12-27'],
    [{ type: 'int', logicalType: 'time-millis' }, '10:00:00.000'],
    [{ type: 'string', logicalType: 'uuid' }, '123e4567-e89b-12d3-a456-426614174000'],
    [{ type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 }, '12.50'],
    [fixed(2, { logicalType: 'decimal', precision: 2, scale: 2 }), '0.00'],
    [fixed(12, { logicalType: 'duration' }), { months: 0, days: 0, milliseconds: 0 }],
    [[record('A', { id: 'int' }), record('B', { id: 'int' })], { A: { id: 1 } }],
    [['null', 'R'], null],
    [['R', 'boolean'], true],
    [{ type: 'array', items: 'R' }, []],
  ])('for a field of the type %j is %j', (type, value) => {
    expect(sampleOf(sourceOf('AVRO', record('R', { value: type })))).toEqual({ value });
  });

  test('follows references', () => {
    const Money = JSON.stringify(record('Money', { cents: 'long' }));
    const source = sourceOf('AVRO', record('R', { net: 'Money', gross: 'Money' }), { Money });
    expect(sampleOf(source)).toEqual({ net: { cents: 1 }, gross: { cents: 1 } });
  });

  const doubling = (levels: number, wrap: (type: unknown) => unknown): object =>
    record(`L${levels}`, {
      ...(levels > 0 && { a: wrap(doubling(levels - 1, wrap)), b: wrap(`L${levels - 1}`) }),
    });

  test('stays small if optional fields double with each level', () => {
    const schema = doubling(40, (type) => ['null', type]);
    expect(JSON.stringify(sampleOf(sourceOf('AVRO', schema))).length).toBeLessThan(5000);
  });

  test.each([
    ['no finite value', record('R', { self: 'R' })],
    ['too large', doubling(40, (type) => type)],
    ['too large', fixed(2 ** 30)],
  ])('is empty if the schema has %s', (problem, schema) => {
    expect(JOBS.sample(sourceOf('AVRO', schema), undefined)).toEqual({
      json: '',
      problem: expect.stringContaining(problem),
    });
  });
});

describe('a sample of Protobuf', () => {
  test('sets one field of each oneof, ends recursion, and has the short forms', () => {
    const imports = ['timestamp', 'duration', 'wrappers', 'struct', 'any'];
    const schema = `syntax = "proto3"; import "money.proto";
      ${imports.map((name) => `import "google/protobuf/${name}.proto";`).join('')}
      message Other {}
      message Order {
        enum State { UNSPECIFIED = 0; OPEN = 1; }
        oneof payment { Order parent = 1; string card = 2; bool cash = 3; }
        repeated Money prices = 4; map<int32, State> states = 5; map<bool, bytes> flags = 6;
        google.protobuf.Timestamp at = 7; google.protobuf.Duration ttl = 8;
        google.protobuf.Int64Value count = 9; google.protobuf.Struct extra = 10;
        google.protobuf.Any detail = 11;
      }`;
    const money = 'syntax = "proto3"; message Money { uint64 cents = 1; }';
    const source = sourceOf('PROTOBUF', schema, { 'money.proto': money });
    expect(sampleOf(source)).toEqual({});
    expect(sampleOf(source, 'Order')).toEqual({
      card: 'text',
      prices: [{ cents: 1 }],
      states: { 1: 'OPEN' },
      flags: { true: { $base64: 'AA==' } },
      at: '2026-12-27T10:00:00Z',
      ttl: '1.5s',
      count: 1,
      extra: { key: 'text' },
      detail: {},
    });
  });

  test('has the required fields, however many come before them', () => {
    const many = Array.from({ length: 500 }, (_, at) => `optional int32 f${at} = ${at + 2};`);
    const schema = `import "google/protobuf/any.proto"; import "google/protobuf/wrappers.proto";
      message Wide { ${many.join('')} required string id = 1;
        required google.protobuf.Any any = 998; required google.protobuf.BoolValue flag = 999; }`;
    expect(sampleOf(sourceOf('PROTOBUF', schema))).toMatchObject({ id: 'text' });
  });
});

describe('a sample of JSON Schema', () => {
  const string = (more: object) => ({ type: 'string', ...more });
  const object = (properties: object, more = {}) => ({ type: 'object', properties, ...more });

  test.each([
    [{ type: ['null', 'integer'] }, 1],
    [{ type: 'integer', minimum: 18, maximum: 18 }, 18],
    [{ type: 'number', exclusiveMinimum: 0, exclusiveMaximum: 1 }, 0.5],
    [{ type: 'number', multipleOf: 0.3, maximum: -1 }, -1.2],
    [{ enum: ['a', 2], type: 'integer' }, 2],
    [string({ examples: ['Ada'] }), 'Ada'],
    [string({ format: 'email' }), 'name@example.com'],
    [string({ minLength: 6 }), 'textxx'],
    [string({ maxLength: 2 }), 'te'],
    [string({ pattern: '^[A-Z]{3}-\\d+(\\.[b-f]{2,})?$' }), 'AAA-1.bb'],
    [string({ pattern: '^(?!x)(?:EUR|USD)\\s[0-9]+$', minLength: 5 }), 'EUR 1'],
    [string({ pattern: '^[0-9]+$', minLength: 4 }), '1111'],
    [{ type: 'array', items: { type: 'integer' }, minItems: 3, uniqueItems: true }, [1, 2, 3]],
    [{ type: 'array', items: [{ type: 'boolean' }, { const: 7 }] }, [true, 7]],
    [{ type: 'object', additionalProperties: { type: 'number' } }, { key: 1 }],
    [{ allOf: [object({ a: { const: 1 } }), object({ b: { const: 2 } })] }, { a: 1, b: 2 }],
    [
      object({ a: {}, b: {} }, { oneOf: [{ required: ['a'] }, { required: ['b'] }] }),
      { a: 'text' },
    ],
    [{ oneOf: [{ type: 'null' }, { type: 'boolean' }] }, true],
    [object({ never: false, impossible: string({ pattern: '^(?=b)a' }) }), {}],
    [{ anyOf: [{ $ref: '#' }, { type: 'integer' }] }, 1],
    [{ oneOf: [{ $ref: '#' }, { type: 'null' }] }, null],
    [{ type: 'array', items: { $ref: '#' } }, []],
  ])('for a field of the type %j is %j', (type, value) => {
    const schema = object({ value: type }, { required: ['value'], additionalProperties: false });
    expect(sampleOf(sourceOf('JSON', schema))).toEqual({ value });
  });

  test('follows references and conditions', () => {
    const schema = `{"type": "object", "properties": {"kind": {"enum": ["a", "b"]}},
      "if": {"properties": {"kind": {"const": "a"}}},
      "then": {"required": ["price"], "properties": {"price": {"$ref": "money.json"}}}}`;
    const source = sourceOf('JSON', schema, { 'money.json': '{"type": "integer", "minimum": 5}' });
    expect(sampleOf(source)).toMatchObject({ kind: 'a', price: expect.any(Number) });
  });

  test('names the field that the user must correct', () => {
    const schema = object({ code: string({ pattern: '^(?=b)\\w$' }) }, { required: ['code'] });
    expect(JOBS.sample(sourceOf('JSON', schema), undefined)).toEqual({
      json: '{"code":"a"}',
      problem: expect.stringContaining('The field code must be'),
    });
  });

  test.each([
    string({ minLength: 1e12 }),
    string({ pattern: '((a{999}){999}){999}' }),
    { type: 'array', minItems: 1e12 },
    { type: 'object', minProperties: 1e12 },
  ])('is empty for %j', (schema) => {
    expect(JOBS.sample(sourceOf('JSON', schema), undefined).problem).toContain('too large');
  });
});
