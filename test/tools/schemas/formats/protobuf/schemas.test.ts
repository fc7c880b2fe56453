/**
 * What the cases of the reference do not show. compat-tests/tools/registry/protobuf.ts asks protoc.
 */
import { create, fromBinary, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import { FileDescriptorProtoSchema as Descriptor } from '@bufbuild/protobuf/wkt';
import {
  DataError,
  type Schema,
  SchemaError,
} from '../../../../../src/tools/schemas/formats/format';
import { JOBS } from '../../../../../src/tools/schemas/formats/jobs';
import { parseProtobuf } from '../../../../../src/tools/schemas/formats/protobuf';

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
  ['a dot before the package', 'package .a;', /start or end with a dot/],
  ['an open string', 'import "a;', /instead of a string/],
  ['an invalid escape', 'import "\\UFFFFFFFF";', /escape sequence/],
  ['a huge number', 'enum E { A = 2147483648; }', /32-bit integer/],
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
])('a schema with %s is rejected with the reason', (_, text, reason) => {
  expect(() => parse(text)).toThrow(SchemaError);
  expect(() => parse(text)).toThrow(reason);
});

describe("the parser of Confluent's registry 8.3.1", () => {
  const identify = (text: string) =>
    JOBS.identify({ type: 'PROTOBUF', text, references: [] }, 'stored');
  const inM = (body: string) => `message M { ${body} }`;
  const FIELD = 'optional int32 a = 1';

  test.each([
    ['\ufeffmessage M {}', /line 1, column 1, .*byte order mark.*UTF-8 without/],
    ['message\u00a0M {}', /U\+00A0.*space/],
    ['message M {}\n\f', /line 2, .*U\+000C/],
    [inM(`${FIELD}; /* a */`), /column 34, .*comment.*Use \/\//],
    [inM(`${FIELD}; /* a */ // b\n`), /comment/],
    [inM(`${FIELD};\t/* a */\r\n`), /comment.*CRLF/],
    [inM('oneof o { int32 a = 1; /* a\nb */ }\n'), /comment/],
    [inM('reserved 1; /* a */'), /comment/],
    ['enum E { A = 0; /* a */ B = 1;\n}', /comment/],
    ['message M {}\n//', /line break/],
    ['package a . b;', /inside a name/],
    [inM('optional .\nM m = 1;'), /inside a name/],
    ['option (a .b) = 1;', /inside a name/],
    ['option a. b = 1;', /inside a name/],
    ['option (a).b.(c) = 1;', /extension after a field/],
    ['option a = 1e+5;', /plus sign/],
    ['option a = - 1;', /minus sign/],
    ['enum E { A = - 1; }', /minus sign/],
    ['enum E { A = -0x1; }', /decimal/],
    [inM('reserved 1 to 0x10;'), /decimal/],
    ['option a = { b < c: 1 > };', /angle brackets/],
    ['option a = { b [1] };', /colon/],
    ['option a = { [example.com/p.M] {} };', /type URL/],
    [inM('oneof o { int32 a = 1;; }'), /semicolon/],
    [inM('optional group G = 1 [deprecated = true] {}'), /group/],
    [inM('optional group G = 1 { message N {} }'), /group/],
    [inM('optional group G = 1 { optional group H = 2 {} }'), /group/],
    [inM('optional bytes b = 1 [default = ""];'), /default/],
    ['message map { optional map m = 1; }', /full name/],
    [`${PROTO3} message group { group g = 1; }`, /full name/],
    ['service S { rpc A (string) returns (bool); }', /scalar/],
    ['service S {} service S {}', /second service/],
  ])('rejects %j, but a stored schema like it stays readable', (text, reason) => {
    expect(() => identify(text)).toThrow(SchemaError);
    expect(() => identify(text)).toThrow(reason);
    expect(parse(text).print('stored')).not.toBe('');
  });

  test.each([
    inM(`${FIELD}; /* a\nb */ \t\n`),
    inM(`${FIELD}; // a\r\n/* b */`),
    inM(`${FIELD} /* a */; option b = 1; /* c */ extensions 2; /* d */`),
    inM('optional bytes b = 1 [default = "a"];'),
    inM('optional group G = 1 { map<bool, M> m = 2; };'),
    'message M {} // \ufeff',
    'option (a) . b .c = "\u00a0"; option (a).(b).c = 1e-5; option d = { [e.f] { g: [] } };',
    'syntax = "proto" "\\x33";',
    'package a; package b; import c.proto;',
    'option a = "C:\\users";',
    'message 3D {}',
    inM('oneof o { map<bool, M> m = 1; }'),
  ])('accepts %j', (text) => {
    expect(identify(identify(text).text).text).toBe(identify(text).text);
  });

  test('accepts a normalized large number, and the descriptor of a file that it rejects', () => {
    expect(identify(parse('option a = 1e30;').print('normalized')).text).toContain('1e30');
    const refused = parse(inM('optional double d = 1 [default = 1e+30];'));
    expect(identify(refused.print('serialized')).text).toContain('1e+30');
  });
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
  expect(reader.findIncompatibilities(writer, ROLES)).toEqual([
    { errorType, path, reason: expect.stringMatching(/\bid\b.* the (new|old) schema/) },
  ]);
});

test('a change in an imported message breaks all fields that lead to it, also in a cycle', () => {
  const withId = (type: string) =>
    parse(`${PROTO3} import "a.proto"; message M { q.A a = 1; q.Other other = 2; }`, {
      'a.proto': `syntax = "proto3"; package q; message A { B b = 1; } message Other {}
        message B { A a = 1; ${type} id = 2; }`,
    });
  expect(withId('int64').findIncompatibilities(withId('int32'), ROLES)).toEqual([]);
  const problems = withId('string').findIncompatibilities(withId('int32'), ROLES);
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
