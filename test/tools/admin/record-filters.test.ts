import { fieldText, parseCondition, parseField } from '../../../src/base/record-filter';
import { GROUP_RECORDS } from '../../../src/group/records';
import { buildBatch, type RecordIn } from '../../../src/protocol/records/builder';
import { recordCodec } from '../../../src/state-machine/record-codec';
import { parseFormatChoice } from '../../../src/tools/admin/browse/formats/formats';
import { type Reader, runScanTask } from '../../../src/tools/admin/browse/read';
import type { Row } from '../../../src/tools/admin/browse/rows';
import { scanTask } from '../../../src/tools/admin/browse/scan';

interface Query {
  topic?: string;
  search?: string;
  where?: string[];
  formats?: string[];
  columns?: string[];
}

function scan(records: Omit<RecordIn, 'timestamp'>[], query: Query): Row[] {
  const { topic = 't', search, where = [], formats = [], columns = [] } = query;
  return scanTask.work({
    topic,
    partition: 2,
    bytes: buildBatch(records.map((record, at) => ({ ...record, timestamp: 1000 * at }))),
    from: 0,
    to: records.length,
    aborted: [],
    filter: { text: search, conditions: where.map(parseCondition) },
    formats: formats.map(parseFormatChoice),
    columns: columns.map(parseField),
    limit: 100,
    keeps: 'first',
    hasDetail: true,
  }).rows;
}

const hex = (digits: string) => Buffer.from(digits.replaceAll(' ', ''), 'hex');
const offsetsOf = (rows: Row[]) => rows.map(({ offset }) => offset);

test('a long search ignores case, and only its start becomes a RegExp', () => {
  const search = `${'ä'.repeat(199)}b`;
  const values = ['ä'.repeat(300), `x${search.toUpperCase()}`, search.slice(1)];
  const spy = jest.spyOn(RegExp.prototype, 'test');
  const rows = scan(
    values.map((value) => ({ key: null, value: Buffer.from(value) })),
    { search },
  );
  const lengths = spy.mock.contexts.map((expression) => (expression as RegExp).source.length);
  spy.mockRestore();
  expect(offsetsOf(rows)).toEqual([1]);
  expect(Math.max(...lengths)).toBeLessThan(500);
});

describe('filters', () => {
  const records = [
    {
      key: '{"id":7}',
      value: '{"id":9223372036854775807,"state":"paid","items":[{"n":1},{"n":20}],"a.b":true}',
      headers: [
        { key: 'retry.count', value: '3' },
        { key: 'retry.count', value: '10' },
      ],
    },
    { key: '15', value: '{"id":"9223372036854775806","state":"Öffen","items":[],"note":null}' },
    { value: '{"id":15,"state":"paid" and then no JSON', headers: [{ key: 'h', value: null }] },
    { key: 'null', value: null, headers: [{ key: 'h', value: '{"a":1}' }] },
  ];

  test.each([
    ['value.id = 9223372036854775807', [0]],
    ['value.id<9223372036854775807', [1]],
    ['value.id >= 9223372036854775806', [0, 1]],
    ['value.id = "9223372036854775807"', []],
    ['value.state == paid', [0]],
    ['value.state != paid', [1]],
    ['value.state > 5', []],
    ['value.state <= paid', [0]],
    ['value.state contains öFF', [1]],
    ['value contains no json', [2]],
    ['value.items[*].n > 10', [0]],
    ['value.items[0].n > 10', []],
    ['value.items.1.n > 10', [0]],
    ['value.items[*].n != 1', []],
    ['value["a.b"] = true', [0]],
    ['value.note exists', [1]],
    ['value.note = null', [1]],
    ['value.note missing', [0, 2, 3]],
    ['value = null', [3]],
    ['key = null', [2]],
    ['key = "null"', [3]],
    ['key exists', [0, 1, 3]],
    ['key > 9', [1]],
    ['key.id = 7.0', [0]],
    ['header.retry.count > 9', [0]],
    ['header.h exists', [2, 3]],
    ['header["h"].a = 1', [3]],
    ['partition != 2', []],
    ['offset <= 1', [0, 1]],
    ['timestamp > 1970-01-01T01:00:02+01:00', [3]],
    ['partition = 2\nvalue.id exists\nkey != 15', [0]],
  ])('%j finds the offsets %j', (where, offsets) => {
    expect(offsetsOf(scan(records, { where: where.split('\n') }))).toEqual(offsets);
  });

  test.each([
    ['amount > 1', 'as in value.amount'],
    ['value.a', 'it needs one of =, !='],
    ['value.a =', 'needs a value'],
    ['value.a exists 1', 'takes no value'],
    ['value.a = 1 and value.b = 2', 'one comparison'],
    ['value.a =~ /(a+)+/', 'one comparison'],
    ["value.a = 'b'", 'double quotes'],
    ['value.a = "b" c', 'one JSON string'],
    ['header = 1', 'Name the header'],
    ['offset > ten', 'with a number'],
    ['timestamp > 2026-01-01T10:00', 'a time such as'],
    [`value${'.a'.repeat(33)} exists`, 'at most 32 levels'],
    [`key = ${'a'.repeat(1000)}`, 'at most 1000 characters'],
  ])('an invalid filter is rejected with a remedy (%#)', (text, remedy) => {
    expect(() => parseCondition(text)).toThrow(remedy);
  });

  test('the text of a field names that field, whatever its keys are', () => {
    for (const name of ['a', 'a.b', '', '*', '7', 'a b', '"]\\', 'a\nb', 'a=b', '__proto__']) {
      const fields = [
        { source: 'value', path: [name, null, name] },
        { source: 'header', name, path: [] },
        { source: 'header', name, path: [name] },
      ] as const;
      for (const field of fields) expect(parseField(fieldText(field))).toEqual(field);
    }
  });

  test('previews mark what matches, also far from the start and in headers', () => {
    const marked = (preview: Row['value'] | undefined) =>
      preview?.marks?.map(([from, to]) => preview.text.slice(from, to));
    const [early, late, inHeader] = scan(
      [
        { value: '{"a":"İ Needle","n":5,"m":5}' },
        { key: '{"n":5}', value: `{"a":"${'x'.repeat(5000)}needle","n":6}` },
        { value: 'a', headers: [{ key: 'why', value: 'a needle' }] },
      ],
      { search: 'needle', where: ['offset >= 0'] },
    );
    expect([early?.value, late?.value, inHeader?.header?.value].map(marked)).toEqual([
      ['Needle'],
      ['needle'],
      ['needle'],
    ]);
    expect(late?.detail?.value?.marks).toEqual([[5006, 5012]]);
    const [row] = scan([{ value: '{"m":7,"n":[1,7,"a7b"]}' }], {
      where: ['value.n[*] > 5', 'value.n[2] contains b'],
    });
    expect(row?.value?.marks).toEqual([
      [14, 15],
      [19, 20],
    ]);
  });
});

describe('formats', () => {
  const read = (format: string, value: Buffer) =>
    scan([{ value }], { formats: [`t:value=${format}`] })[0]?.detail?.value;

  test.each([
    ['short', 'fffe', '-2'],
    ['integer', '7fffffff', '2147483647'],
    ['long', '8000000000000001', '-9223372036854775807'],
    ['float', '3dcccccd', '0.1'],
    ['double', '8000000000000000', '-0'],
    ['uuid', '123e4567e89b12d3a456426614174000', '123e4567-e89b-12d3-a456-426614174000'],
    ['schema-id', '00 00000003 32', '{"schemaId":3,"payload":{"$hex":"32"}}'],
    ['schema-id', '00 00000003 7b7d', '{"schemaId":3,"payload":{}}'],
    [
      'messagepack',
      '83 02c0 01c3 a95f5f70726f746f5f5f c2',
      '{"2":null,"1":true,"__proto__":false}',
    ],
    [
      'messagepack',
      '92 cfffffffffffffffff d38000000000000000',
      `[${2n ** 64n - 1n},${-(2n ** 63n)}]`,
    ],
    [
      'messagepack',
      'dc0006 ff d080 d1ff00 ccff cd0100 ceffffffff',
      '[-1,-128,-256,255,256,4294967295]',
    ],
    ['messagepack', '93 ca3dcccccd cb3ff8000000000000 ca7fc00000', '[0.1,1.5,"NaN"]'],
    ['messagepack', '93 d902c3a4 a1ff c5000100', '["ä",{"$hex":"ff"},{"$hex":"00"}]'],
    ['messagepack', 'de0001 a0 d40507', '{"":{"$extension":5,"$hex":"07"}}'],
    ['messagepack', 'd7ff a1dcd7c8 5a4af6a5', '"2018-01-02T03:04:05.678901234Z"'],
    ['messagepack', 'c70cff 00000000 ffffffffffffffff', '"1969-12-31T23:59:59.000Z"'],
  ])('%s reads %s as %s', (format, digits, text) => {
    expect(read(format, hex(digits))?.decoded).toBe(text);
  });

  test.each([
    ['long', '00000001', 'needs 8 bytes, not 4'],
    ['uuid', '00', 'neither 16 bytes'],
    ['json', '7b', 'expected a key'],
    ['schema-id', '0100000003', 'does not start with a zero'],
    ['messagepack', '7b7d', 'a value ends at byte 1 of 2'],
    ['messagepack', 'ddffffffff', 'ends in the middle'],
    ['messagepack', 'dc7000'.repeat(10_000), 'more than 100 levels'],
    ['messagepack', `${'81'.repeat(90)}a0${'00'.repeat(90)}`, 'a key that JSON cannot show'],
    ['consumer-offsets', '0000', 'no key'],
  ])('%s says why bytes do not fit (%#)', (format, digits, why) => {
    const value = read(format, hex(digits));
    expect(value?.decodeError).toContain(why);
    expect(value?.decoded).toBeUndefined();
  });

  test('searches, filters and columns see what is decoded, and only in the chosen topic', () => {
    const records = [
      { key: hex('0000000000003039'), value: hex('81 a16e cd0400') },
      { key: hex('0000000000000031'), value: hex('81 a16e 01') },
    ];
    const formats = ['t:key=long', 't:value=messagepack'];
    expect(offsetsOf(scan(records, { formats, search: '12345' }))).toEqual([0]);
    expect(scan(records, { formats, where: ['value.n < 2'], columns: ['key'] })).toMatchObject([
      { offset: 1, fields: ['49'] },
    ]);
    expect(scan(records, { topic: 'other', formats, search: '12345' })).toEqual([]);
  });

  test("the headers of Spring's dead letters are numbers, unless they are text", () => {
    const records = [hex('0000000000003039'), Buffer.from('00012345')].map((value) => ({
      headers: [{ key: 'kafka_dlt-original-offset', value }],
    }));
    const texts = scan(records, { search: '12345' }).map(({ header }) => header?.value?.text);
    expect(texts).toEqual(['12345', '00012345']);
    expect(offsetsOf(scan(records.slice(0, 1), { search: '12345' }))).toEqual([0]);
  });

  test('an internal record has only the fields of its version', () => {
    const key = { group: 'g', topic: 't', partition: 1 };
    const value = { offset: 2n ** 63n - 1n, metadata: '', commitTimestamp: 5 };
    const record = { type: 'OffsetCommit', key, value, version: 2 } as const;
    const encoded = recordCodec(GROUP_RECORDS).encode(record as never);
    const [row, unknown] = scan([encoded, { key: hex('7fff') }], { topic: '__consumer_offsets' });
    expect([row?.key?.text, row?.value?.text]).toEqual([
      '{"type":"OffsetCommit","group":"g","topic":"t","partition":1}',
      '{"recordVersion":2,"offset":9223372036854775807,"metadata":"","commitTimestamp":5}',
    ]);
    expect(unknown?.key?.decodeError).toBe('the key has the unknown type 32767');
  });
});

test('all readers together use one worker thread, also after a task has failed', async () => {
  let [running, most] = [0, 0];
  const run = async () => {
    most = Math.max(most, ++running);
    await new Promise(setImmediate);
    running -= 1;
    throw new Error('the worker is lost');
  };
  const shared = { client: { platform: { clock: { nextTurn: setImmediate } } }, offload: { run } };
  const bytes = buildBatch([{ timestamp: 0, value: 'a' }], { compression: 'gzip' });
  const readers = [1, 2, 3].map(() => ({ ...shared, filter: { conditions: [] }, formats: [] }));
  const scans = readers.map((reader) =>
    runScanTask(reader as unknown as Reader, scanTask, { bytes } as never),
  );
  const results = await Promise.allSettled(scans);
  expect(results).toMatchObject(Array(3).fill({ reason: { message: 'the worker is lost' } }));
  expect(most).toBe(1);
});
