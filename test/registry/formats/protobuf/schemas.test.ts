/** What the cases of the reference do not show. compat-tests/registry/protobuf.ts asks protoc. */
import { create, fromBinary, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import { FileDescriptorProtoSchema as Descriptor } from '@bufbuild/protobuf/wkt';
import { DataError, type Schema, SchemaError } from '../../../../src/registry/formats/format';
import { parseProtobuf } from '../../../../src/registry/formats/protobuf';

const PROTO3 = 'syntax = "proto3"; package p;';
const ROLES = { reader: 'the new schema', writer: 'the old schema' };

function parse(text: string, files: Record<string, string> = {}): Schema {
  const references = Object.entries(files).map(([name, text]) => ({ name, text }));
  return parseProtobuf({ type: 'PROTOBUF', text, references });
}
const descriptorOf = (schema: Schema) =>
  fromBinary(Descriptor, Buffer.from(schema.print('serialized'), 'base64'));
const base64 = (init: MessageInitShape<typeof Descriptor>) =>
  Buffer.from(toBinary(Descriptor, create(Descriptor, init))).toString('base64');

describe('text and descriptor', () => {
  test('have the same stored text if all fields are scalar', () => {
    const schema = parse(`${PROTO3} message M { string a_b = 1; optional int32 c = 2; }`);
    expect(parse(schema.print('serialized')).print('stored')).toBe(schema.print('stored'));
  });

  test('have the same normalized text with maps, groups, defaults and custom options', () => {
    const schema = parse(`package p; import "google/protobuf/descriptor.proto";
      message Rule { optional Rule inner = 1; repeated string tags = 2; optional int32 n = 3; }
      extend google.protobuf.FieldOptions { optional Rule rule = 5000; }
      message M {
        map<string, M> children = 4 [(rule).inner.n = 0x10, (rule).inner.tags = "a"];
        oneof o { group G = 2 { required bytes b = 1 [default = "\\xff'"]; } }
        reserved 9 to max, 7;
      }`);
    const normalized = schema.print('normalized');
    expect(normalized).toContain(`required bytes b = 1 [default = "\\377\\'"];`);
    expect(normalized.replace(/\s+/g, ' ')).toContain('(p.rule) = { inner: { n: 16, tags: "a" } }');
    expect(parse(schema.print('serialized')).print('normalized')).toBe(normalized);
  });

  test('count nested messages as serializers do, whatever maps come first', () => {
    const ofText = parse(`${PROTO3} message M { map<string, bool> m = 1; message I {} }`);
    const namesIn = (schema: Schema) =>
      descriptorOf(schema).messageType[0]?.nestedType.map(({ name }) => name);
    expect(namesIn(ofText)).toEqual(['I', 'MEntry']);
    const proto = descriptorOf(ofText);
    proto.messageType[0]?.nestedType.reverse();
    expect(namesIn(parse(parse(base64(proto)).print('stored')))).toEqual(['MEntry', 'I']);
  });

  test('keep the default of an enum when normalizing has moved it', () => {
    const text = `${PROTO3} message M { E e = 1; } enum E { ZERO = 0; LESS = -1; }`;
    expect(descriptorOf(parse(parse(text).print('normalized'))).enumType[0]?.value[0]?.name).toBe(
      'ZERO',
    );
  });
});

test('a descriptor imports the files that exist and that it needs', () => {
  const schema = parse(
    `${PROTO3} import "missing.proto"; import public "b.proto";
    message M { q.A a = 1; confluent.type.Decimal d = 2; }`,
    { 'a.proto': 'package q; message A {}', 'b.proto': 'import public "a.proto";' },
  );
  expect(descriptorOf(schema)).toMatchObject({
    dependency: ['b.proto', 'confluent/type/decimal.proto'],
    publicDependency: [0],
  });
});

test('a reference takes the place of a built-in file', () => {
  const schema = parse(
    `${PROTO3} import "google/type/date.proto"; message M { google.type.Date d = 1; }`,
    {
      'google/type/date.proto': 'package google.type; message Date { optional int32 days = 1; }',
    },
  );
  expect(schema.decode(Buffer.from([0, 10, 2, 8, 5]))).toBe('{"d":{"days":5}}');
});

test('ignore_extensions keeps no extensions, and only the custom options of Confluent', () => {
  const schema = parse(`option (mine) = 1; extend M { optional int32 x = 5; }
    message M { extensions 5;
      optional int32 a = 1 [(mine) = 1, (confluent.field_meta).doc = "d"]; }`);
  expect(schema.print('ignore_extensions')).toBe(
    '\nmessage M {\n  optional int32 a = 1 [(confluent.field_meta).doc = "d"];\n}\n',
  );
});

test('a schema whose fields share a number has no descriptor, and decodes nothing', () => {
  const schema = parse(`${PROTO3} message M { int32 a = 1; int32 b = 1; }`);
  expect(() => schema.print('serialized')).toThrow(/field M\.b needs .* a number of its own/);
  expect(() => schema.decode(Buffer.from([0, 8, 1]))).toThrow(DataError);
});

test.each([
  ['a missing semicolon', `${PROTO3}\nmessage M { int32 a = 1 }`, /line 2, column 25.* "[;]"/],
  ['a missing brace', 'message M {', /its end instead of "}"/],
  ['an open comment', 'message M {} /* a', /column 14/],
  ['an open string', 'import "a;', /instead of a string/],
  ['an invalid escape', 'import "\\UFFFFFFFF";', /escape sequence/],
  ['a huge number', 'enum E { A = 2147483648; }', /32 bits/],
  ['a float as a key', 'message M { map<float, M> m = 1; }', /a type that a key can have/],
  ['a type that is defined twice', 'message M {} enum M { A = 0; }', /M is defined twice/],
  ['an unknown type in a map', 'message M { map<bool, X> m = 1; }', /uses the type X/],
  ['deep messages', 'message M {'.repeat(20_000), /100 levels/],
  ['deep options', `option a = ${'{ a: '.repeat(20_000)}`, /100 levels/],
  ['deep lists', `option a = ${'['.repeat(20_000)}`, /instead of a value/],
  ['a long name', `option a = { ${'a/'.repeat(20_000)}b: 1 };`, /over 1024 characters/],
  ['a word', 'invalid', /neither a .proto file nor a valid descriptor/],
  [
    'a descriptor with text in a name',
    base64({ messageType: [{ name: 'A {} message B' }] }),
    /invalid name/,
  ],
  ['a descriptor of an edition', base64({ name: 'a', syntax: 'editions' }), /"proto2" or "proto3"/],
])('a schema with %s is refused with the reason', (_, text, reason) => {
  expect(() => parse(text)).toThrow(SchemaError);
  expect(() => parse(text)).toThrow(reason);
});

test('an invalid reference is named', () => {
  expect(() => parse(PROTO3, { 'a.proto': 'message {' })).toThrow(/reference a.proto .* line 1/);
});

test.each([
  ['FIELD_SCALAR_KIND_CHANGED', '#/M/1', 'optional int32 id = 1;', 'optional string id = 1;'],
  ['FIELD_KIND_CHANGED', '#/M/1', 'map<bool, M> id = 1;', 'repeated M id = 1;'],
  ['FIELD_NAMED_TYPE_CHANGED', '#/M/1', 'optional M id = 1;', 'optional N id = 1; message N {}'],
  ['FIELD_NUMERIC_LABEL_CHANGED', '#/M/1', 'optional bool id = 1;', 'repeated bool id = 1;'],
  ['REQUIRED_FIELD_ADDED', '#/M/2', '', 'required bool id = 2;'],
  ['REQUIRED_FIELD_REMOVED', '#/M/2', 'required bool id = 2;', ''],
  ['MESSAGE_REMOVED', '#/M/id', 'message id {}', ''],
  ['ONEOF_FIELD_REMOVED', '#/M/o/2', 'oneof o { M a = 1; M id = 2; }', 'oneof o { M a = 1; }'],
  [
    'MULTIPLE_FIELDS_MOVED_TO_ONEOF',
    '#/M/o',
    'optional M a = 1; optional M id = 2;',
    'oneof o { M a = 1; M id = 2; }',
  ],
  [
    'FIELD_MOVED_TO_EXISTING_ONEOF',
    '#/M/o',
    'oneof o { M a = 1; } optional M id = 2;',
    'oneof o { M a = 1; M id = 2; }',
  ],
])('%s has its path, and names the field', (errorType, path, older, newer) => {
  const [writer, reader] = [parse(`message M { ${older} }`), parse(`message M { ${newer} }`)];
  expect(reader.problemsReading(writer, ROLES)).toEqual([
    { errorType, path, reason: expect.stringMatching(/\bid\b.* the (new|old) schema/) },
  ]);
});

test('a change in an imported message breaks all fields that lead to it, also in a circle', () => {
  const withId = (type: string) =>
    parse(`${PROTO3} import "a.proto"; message M { q.A a = 1; q.Other other = 2; }`, {
      'a.proto': `syntax = "proto3"; package q; message A { B b = 1; } message Other {}
        message B { A a = 1; ${type} id = 2; }`,
    });
  expect(withId('int64').problemsReading(withId('int32'), ROLES)).toEqual([]);
  const problems = withId('string').problemsReading(withId('int32'), ROLES);
  expect(problems.map(({ path }) => path)).toEqual(['#/B/2', '#/A/1', '#/M/1', '#/B/1']);
  expect(problems[0]?.reason).toBe(
    'The field B.id (number 2) is string in the new schema, but int32 in the old schema.',
  );
});

test('a descriptor has the end of a message set and a negative NaN as protoc has them', () => {
  const text = `import "google/protobuf/descriptor.proto";
    extend google.protobuf.MessageOptions { optional float f = 5000; }
    message M { option message_set_wire_format = true; option (f) = -nan; extensions 4 to max; }`;
  const parse = (source: string) =>
    parseProtobuf({ type: 'PROTOBUF', text: source, references: [] });
  const again = parse(parse(text).print('serialized')).print('stored');
  expect(again).toContain('extensions 4 to 2147483646;');
  expect(again).toContain('option (f) = nan;');
});
