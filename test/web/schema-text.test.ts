import { reasonsIn } from '../../src/base/incompatibility-reasons';
import { listMessages, readMessagePath } from '../../web/views/messages/produce/protobuf';
import { diffLines } from '../../web/views/schemas/diff';
import { formatSchemaLines } from '../../web/views/schemas/text';

test('a schema in JSON gets one line for each field, and keeps its digits', () => {
  const fields = '[{"name":"a","type":["null","long"]},{"name":"b","default":9223372036854775807}]';
  expect(formatSchemaLines(`{"name":"R","fields":${fields},"1":{}}`)).toEqual([
    '{',
    '  "name": "R",',
    '  "fields": [',
    '    {"name": "a", "type": ["null", "long"]},',
    '    {"name": "b", "default": 9223372036854775807}',
    '  ],',
    '  "1": {}',
    '}',
  ]);
  expect(formatSchemaLines('"string"')).toEqual(['"string"']);
  expect(formatSchemaLines('message M {\n}\n')).toEqual(['message M {', '}']);
});

test('a difference leads from any text to any other with the fewest changes', () => {
  const texts = [''];
  for (const text of texts) if (text.length < 4) texts.push(`${text}a`, `${text}b`);
  const common = (first: string, second: string): number => {
    if (first === '' || second === '') return 0;
    if (first[0] === second[0]) return 1 + common(first.slice(1), second.slice(1));
    return Math.max(common(first.slice(1), second), common(first, second.slice(1)));
  };
  const wrong = texts.flatMap((before) =>
    texts
      .filter((after) => {
        const lines = diffLines([...before], [...after]);
        const without = (...kinds: string[]) =>
          lines.flatMap(({ kind, text }) => (kinds.includes(kind) ? [] : text)).join('');
        const isShortest = without('added', 'removed').length === common(before, after);
        return without('added') !== before || without('removed') !== after || !isShortest;
      })
      .map((after) => [before, after]),
  );
  expect(wrong).toEqual([]);
  expect(diffLines(['a', 'x'], ['a,', 'y']).map(({ kind }) => kind)).toEqual([
    'same',
    'removed',
    'added',
  ]);
});

test('the reasons of a check lose their wrappers, and name their versions', () => {
  expect(
    reasonsIn([
      "{errorType:'TYPE_MISMATCH', description:'The field 'a' differs.', additionalInfo:'a'}",
      '{oldSchemaVersion: 2}',
      "{oldSchema: '{}'}",
      "{validateFields: 'false', compatibility: 'BACKWARD'}",
      'Something else.',
    ]),
  ).toEqual(["Version 2: The field 'a' differs.", 'Something else.']);
});

test('the messages of a Protobuf schema have the indexes that records have for them', () => {
  const schema = `package a.b; option x = "message No {"; // message Nor {
    message A { map<string, int32> m = 1; oneof o { int32 message = 2; } enum E { X = 0; }
      message B {} }
    message C {}`;
  expect(listMessages(schema)).toEqual([
    { name: 'a.b.A', path: [0] },
    { name: 'a.b.A.B', path: [0, 0] },
    { name: 'a.b.C', path: [1] },
  ]);
  expect(readMessagePath(Uint8Array.of(0, 8, 1))).toEqual([0]);
  expect(readMessagePath(Uint8Array.of(4, 2, 0x80, 1, 8))).toEqual([1, 64]);
});
