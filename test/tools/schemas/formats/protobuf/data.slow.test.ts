import { create, toBinary } from '@bufbuild/protobuf';
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt';
import { DataError } from '../../../../../src/tools/schemas/formats/format';
import { parseJson } from '../../../../../src/tools/schemas/formats/json';
import { parseProtobuf } from '../../../../../src/tools/schemas/formats/protobuf';

const IMPORTS = ['any', 'duration', 'field_mask', 'struct', 'timestamp', 'wrappers']
  .map((name) => `import "google/protobuf/${name}.proto";`)
  .join('');
const parse = (text: string) => parseProtobuf({ type: 'PROTOBUF', text, references: [] });
const withFields = (fields: string) =>
  parse(`syntax = "proto3"; package p; ${IMPORTS} import "confluent/type/decimal.proto";
    message M { ${fields} } message N { int32 n = 1; } enum E { ZERO = 0; ONE = 1; }`);
const record = (hex: string) => Buffer.from(`00${hex}`, 'hex');
const hexOf = (text: string) => Buffer.from(text).toString('hex');

describe('records in Protobuf', () => {
  test.each([
    ['int32', '-1', '08ffffffffffffffffff01'],
    ['sint64', '-9223372036854775808', '08ffffffffffffffffff01'],
    ['uint64', '18446744073709551615', '08ffffffffffffffffff01'],
    ['fixed32', '4294967295', '0dffffffff'],
    ['sfixed64', '-2', '09feffffffffffffff'],
    ['float', '0.1', '0dcdcccc3d'],
    ['float', '"-Infinity"', '0d000080ff'],
    ['double', '-0', '090000000000000080'],
    ['double', '1e+20', '09408cb5781daf1544'],
    ['bool', 'false', ''],
    ['optional bool', 'false', '0800'],
    ['string', '"é"', '0a02c3a9'],
    ['bytes', '{"$base64":"AQI="}', '0a020102'],
    ['E', '"ZERO"', ''],
    ['E', '7', '0807'],
    ['repeated E', '["ONE","ZERO"]', '0a020100'],
    ['repeated N', '[{"n":0},{"n":1}]', '0a000a020801'],
    ['map<string, N>', '{"__proto__":{"n":0}}', `0a0d0a09${hexOf('__proto__')}1200`],
    ['map<bool, E>', '{"true":"ONE"}', '0a0408011001'],
    ['google.protobuf.Timestamp', '"1970-01-01T00:00:01.000000002Z"', '0a0408011002'],
    ['google.protobuf.Timestamp', '{"seconds":0,"nanos":-1}', '0a0b10ffffffffffffffffff01'],
    ['google.protobuf.Duration', '"-0.500s"', '0a0b1080b6ca91feffffffff01'],
    ['google.protobuf.FieldMask', '"aB"', `0a050a03${hexOf('a_b')}`],
    ['google.protobuf.Int64Value', '0', '0a00'],
    ['google.protobuf.Value', 'null', '0a020800'],
    ['google.protobuf.Struct', '{"a":[true]}', '0a0d0a0b0a0161120632040a022001'],
    ['google.protobuf.Any', '{"@type":"/p.N","n":1}', `0a0a0a04${hexOf('/p.N')}12020801`],
    ['google.protobuf.Any', '{"type_url":"x","value":{"$base64":"AQ=="}}', '0a060a0178120101'],
    ['confluent.type.Decimal', '"-12.50"', '0a080a02fb1e10041802'],
  ])('%s %s has the same bytes in both directions', (type, json, hex) => {
    const schema = withFields(`${type} a = 1;`);
    expect(schema.decode(record(hex))).toBe(`{"a":${json}}`);
    expect(schema.encode(parseJson(`{"a":${json}}`))).toEqual(record(hex));
  });

  test('groups, extensions and unknown fields do not get lost', () => {
    const schema = parse(`message M { optional group G = 1 { required int32 b = 2; } extensions 5; }
      extend M { optional int32 x = 5; }`);
    const json = '{"g":{"b":1},"[x]":2,"$unknown":{"$base64":"MAM="}}';
    expect(schema.decode(record('0b10010c28023003'))).toBe(json);
    expect(schema.encode(parseJson(json))).toEqual(record('0b10010c28023003'));
    expect(() => schema.decode(record('0b0c'))).toThrow('The required field g.b is missing.');
    expect(() => schema.encode(parseJson('{"g":{}}'))).toThrow('The required field g.b is');
  });

  test('a message beside a group is rejected only if its index can mean two messages', () => {
    const schema = parse(`message M { optional group G = 1 { optional int32 g = 1; }
      message A { optional int32 a = 1; } message B { optional int32 b = 1; } }`);
    const decode = (indexes: string) => schema.decode(Buffer.from(`${indexes}0801`, 'hex'));
    expect([decode('040000'), decode('040004')]).toEqual(['{"a":1}', '{"b":1}']);
    expect(schema.encode(parseJson('{}'), 'M.A').toString('hex')).toBe('040000');
    expect(() => decode('040002')).toThrow('can be A or B because of a group');
    expect(() => schema.encode(parseJson('{}'), 'M.B')).toThrow('can be A or B');
    expect(() => schema.encode(parseJson('{}'), 'M.G')).toThrow('M.G is a group');
  });

  test('the records of a message set are rejected, because they have another encoding', () => {
    const schema = parse('message M { option message_set_wire_format = true; extensions 4; }');
    expect(() => schema.decode(record('0b10040c'))).toThrow('message_set_wire_format');
    expect(() => schema.encode(parseJson('{}'))).toThrow('message_set_wire_format');
  });

  test('of repeated occurrences, the last one counts and messages are merged', () => {
    const schema = withFields('oneof o { int32 a = 1; M m = 2; } repeated int32 r = 3;');
    expect(schema.decode(record('08011202180112031a0102'))).toBe('{"r":[],"m":{"r":[1,2]}}');
  });

  test('encode takes other forms, and writes the fields in the order of their numbers', () => {
    const schema = withFields('google.protobuf.Timestamp t = 3; int64 a_b = 1; E e = 2; N n = 4;');
    const value = '{"t":"1970-01-01T01:00:01+01:00","e":1,"aB":"1e1","n":null}';
    expect(schema.encode(parseJson(value))).toEqual(record('080a10011a020801'));
  });

  test.each([
    ['int32 a = 1;', '{"a":2147483648}', 'a must be an integer from -2147483648 to 2147483647'],
    ['repeated N a = 1;', '{"a":[{},{"n":1.5}]}', 'The field a[1].n must be an integer'],
    ['N a = 1;', '{"a":{"x":1}}', 'The field a.x is not in the message p.N.'],
    ['float a = 1;', '{"a":16777217}', 'a must be a number that a float can hold'],
    ['double a = 1;', '{"a":1e999}', 'a must be a number that a double can hold'],
    ['string a = 1;', '{"a":"\\ud800"}', 'a must be a string'],
    ['bytes a = 1;', '{"a":"AQI="}', 'a must be bytes'],
    ['E a = 1;', '{"a":"TWO"}', 'a must be one of ZERO, ONE, but is "TWO".'],
    ['int32 a_b = 1;', '{"a_b":1,"aB":2}', 'a_b is given under both of its names'],
    ['oneof o { E a = 1; E b = 2; }', '{"a":0,"b":0}', 'Only one of the fields a and b'],
    ['google.protobuf.Timestamp a = 1;', '{"a":"2026-02-30T00:00:00Z"}', 'a must be a time'],
    ['google.protobuf.Timestamp a = 1;', '{"a":"0000-01-01T00:00:00Z"}', 'a must be a time'],
    ['int32 a = 1;', '{"$unknown":{"$base64":"CAE="}}', 'fields that the schema does not have'],
  ])('%s rejects %s', (fields, json, message) => {
    expect(() => withFields(fields).encode(parseJson(json))).toThrow(message);
  });

  test.each([
    ['0a0208', 'The value is cut off'],
    ['0a01081001', 'The field a is cut off'],
    ['0801', 'The field a has a different type in the record'],
    ['1201ff', 'The field s is a string, but is not UTF-8.'],
    ['00', 'The value is cut off, or is not Protobuf.'],
  ])('the bytes %s are rejected', (hex, message) => {
    const decode = () => withFields('N a = 1; string s = 2;').decode(record(hex));
    expect(decode).toThrow(DataError);
    expect(decode).toThrow(message);
  });

  test('indexes choose the message, and count only what the schema declares', () => {
    const schema = withFields('map<string, E> m = 1; message A {} message B { bool b = 1; }');
    expect(schema.encode(new Map(), 'p.N')).toEqual(Buffer.of(2, 2));
    expect(schema.encode(new Map(), 'M.B')).toEqual(Buffer.of(4, 0, 2));
    expect(schema.decode(Buffer.of(4, 0, 2))).toBe('{"b":false}');
    expect(() => schema.decode(Buffer.of(2, 4))).toThrow('the message at index 2 of the schema');
    expect(() => schema.encode(new Map(), 'X')).toThrow('no message X. It has: p.M, p.M.A');
  });

  test('the full name of a message wins over a name without the package', () => {
    const schema = parse('package p; message p { message M {} } message M {}');
    expect(schema.encode(new Map(), 'p.M')).toEqual(Buffer.of(2, 2));
  });

  test('a record of the client for kafkajs has no indexes, and is the first message', () => {
    const schema = withFields('string a = 1;');
    expect(schema.decode(Buffer.from('0a0178', 'hex'))).toBe('{"a":"x"}');
    expect(() => schema.decode(Buffer.from('120178', 'hex'))).toThrow('the message at index');
  });

  test('the indexes of a schema that came as a descriptor count the entries of its maps', () => {
    const field = (name: string, number: number) => ({ name, number, label: 1, type: 8 });
    const entry = { name: 'MEntry', field: [field('key', 1), field('value', 2)] };
    const message = {
      name: 'M',
      field: [{ name: 'm', number: 1, label: 3, type: 11, typeName: '.M.MEntry' }],
      nestedType: [
        { ...entry, options: { mapEntry: true } },
        { name: 'A', field: [field('a', 1)] },
      ],
    };
    const file = create(FileDescriptorProtoSchema, { syntax: 'proto3', messageType: [message] });
    const base64 = Buffer.from(toBinary(FileDescriptorProtoSchema, file)).toString('base64');
    expect(parse(parse(base64).print('stored')).decode(Buffer.of(4, 0, 2))).toBe('{"a":false}');
  });

  test('a small record cannot cause a deep or large result', () => {
    const deep = parseJson(`${'{"m":'.repeat(150)}{}${'}'.repeat(150)}`);
    const schema = withFields(`M m = 1; repeated M all = 2; bool ${'x'.repeat(1000)} = 3;`);
    expect(() => schema.decode(schema.encode(deep))).toThrow('levels of messages');
    expect(() => schema.decode(record('1200'.repeat(17_000)))).toThrow('too large to decode');
  });
});

test('a redefined FieldMask without paths shows its fields', () => {
  const schema = parse(
    'syntax = "proto3"; package google.protobuf; message FieldMask { int32 n = 1; }',
  );
  expect(schema.decode(record('0801'))).toBe('{"n":1}');
});
