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
  const fixed = (size: number) => ({ type: 'fixed', name: 'F', size });

  test.each([
    [['string', 'null'], null],
    [{ type: 'map', values: 'double' }, {}],
    [{ type: 'enum', name: 'E', symbols: ['A', 'B'] }, 'A'],
    [fixed(3), { $base64: 'AAAA' }],
    [{ type: 'long', logicalType: 'timestamp-millis' }, 1],
    [{ type: 'string', logicalType: 'uuid' }, '123e4567-e89b-12d3-a456-426614174000'],
    [[record('A', { id: 'int' }), record('B', { id: 'int' })], { A: { id: 1 } }],
    [['R', 'boolean'], { boolean: true }],
    [{ type: 'array', items: 'R' }, []],
  ])('for a field of the type %j is %j', (type, value) => {
    expect(sampleOf(sourceOf('AVRO', record('R', { value: type })))).toEqual({ value });
  });

  test('follows references', () => {
    const Money = JSON.stringify(record('Money', { cents: 'long' }));
    const source = sourceOf('AVRO', record('R', { net: 'Money', gross: 'Money' }), { Money });
    expect(sampleOf(source)).toEqual({ net: { cents: 1 }, gross: { cents: 1 } });
  });

  test('leaves out the fields that have a default', () => {
    const fields = [{ name: 'count', type: 'int', default: 0 }];
    expect(sampleOf(sourceOf('AVRO', { type: 'record', name: 'R', fields }))).toEqual({});
  });

  const doubling = (levels: number): object =>
    record(`L${levels}`, levels === 0 ? {} : { a: doubling(levels - 1), b: `L${levels - 1}` });

  test.each([
    ['no finite value', record('R', { self: 'R' })],
    ['too large', doubling(40)],
    ['too large', fixed(2 ** 30)],
  ])('is empty if the schema has %s', (problem, schema) => {
    expect(JOBS.sample(sourceOf('AVRO', schema), undefined)).toEqual({
      json: '',
      problem: expect.stringContaining(problem),
    });
  });
});

describe('a sample of Protobuf', () => {
  test('has the fields of proto3 that every record has', () => {
    const schema = `syntax = "proto3"; message Other {}
      message Order {
        enum State { OPEN = 0; }
        int64 id = 1; State state = 2; repeated Order parts = 3; map<int32, bool> flags = 4;
        optional string note = 5; Order parent = 6; oneof payment { string card = 7; }
      }`;
    const source = sourceOf('PROTOBUF', schema);
    expect(sampleOf(source)).toEqual({});
    expect(sampleOf(source, 'Order')).toEqual({ id: 1, state: 'OPEN', parts: [], flags: {} });
  });

  test('has the required fields of proto2', () => {
    const schema = `import "google/protobuf/wrappers.proto";
      message Order { required string id = 1; optional int32 count = 2;
        required google.protobuf.BoolValue flag = 3; }`;
    expect(sampleOf(sourceOf('PROTOBUF', schema))).toEqual({ id: 'text', flag: true });
  });

  test('has null for a required Value', () => {
    const schema = `import "google/protobuf/struct.proto";
      message Order { required google.protobuf.Value extra = 1; }`;
    expect(sampleOf(sourceOf('PROTOBUF', schema))).toEqual({ extra: null });
  });
});

describe('a sample of JSON Schema', () => {
  const string = (more: object) => ({ type: 'string', ...more });
  const object = (properties: object, more = {}) => ({ type: 'object', properties, ...more });

  test.each([
    [{ type: 'integer' }, 1],
    [{ type: 'string' }, 'text'],
    [{ type: ['integer', 'null'] }, null],
    [{ enum: ['a', 2] }, 'a'],
    [{ const: 7 }, 7],
    [{ allOf: [{ required: ['a'] }, { required: ['b'] }] }, { a: 'text', b: 'text' }],
    [{ type: 'object', oneOf: [{ required: ['a'] }, { required: ['b'] }] }, { a: 'text' }],
    [object({ a: { type: 'boolean' }, optional: {} }, { required: ['a'] }), { a: true }],
    [{ anyOf: [{ $ref: '#' }, { type: 'integer' }] }, 1],
    [{ oneOf: [{ $ref: '#' }, { type: 'null' }] }, null],
    [{ type: 'array', items: { $ref: '#' } }, []],
  ])('for a field of the type %j is %j', (type, value) => {
    const schema = object({ value: type }, { required: ['value'], additionalProperties: false });
    expect(sampleOf(sourceOf('JSON', schema))).toEqual({ value });
  });

  test('follows references', () => {
    const schema = object({ price: { $ref: 'money.json' } }, { required: ['price'] });
    const source = sourceOf('JSON', schema, { 'money.json': '{"type": "integer"}' });
    expect(sampleOf(source)).toEqual({ price: 1 });
  });

  test('names the field that the user must correct', () => {
    const schema = object({ code: string({ pattern: '^[A-Z]+$' }) }, { required: ['code'] });
    expect(JOBS.sample(sourceOf('JSON', schema), undefined)).toEqual({
      json: '{"code":"text"}',
      problem: expect.stringContaining('The field code must be'),
    });
  });

  test('is empty if the required properties double with each level', () => {
    const levels = Array.from({ length: 40 }, (_, level) => {
      const next = { $ref: `#/levels/${level + 1}` };
      return object({ a: next, b: next }, { required: ['a', 'b'] });
    });
    const schema = { $ref: '#/levels/0', levels: [...levels, {}] };
    expect(JOBS.sample(sourceOf('JSON', schema), undefined).problem).toContain('too large');
  });
});
