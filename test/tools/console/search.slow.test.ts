import { type RunningBroker, startBroker } from '../../../src';
import { eventually } from '../../support/eventually';
import { allPages, follow, idsOf, openTransaction, pageOf, writeBatch } from './messages-support';
import { callerOf, commitFor } from './topics-support';

let broker: RunningBroker;
let call: ReturnType<typeof callerOf>;
const page = (query: Record<string, string>) => pageOf(broker.consoleUrl, query);
const offsetsOf = async (query: Record<string, string>) =>
  (await page(query)).rows.map(({ offset }) => offset);
const exported = async (topic: string): Promise<string[]> =>
  (await call.lines('/messages/export', { topic }))
    .map(({ lines }) => lines)
    .join('')
    .split('\n')
    .slice(0, -1);

beforeAll(async () => {
  const topics = ['paged:3', 'odd', 'copy', 'json', 'txn', 'lines:2', 'keyed:7'];
  const settings = { 'log.message.timestamp.after.max.ms': '9223372036854775807' };
  broker = await startBroker({ console: true, topics, settings });
  call = callerOf(broker.consoleUrl);
});
afterAll(() => broker.stop());

test('pages have each record once, also if timestamps are equal or out of order', async () => {
  const records = Array.from({ length: 700 }, (_, at) => ({
    value: `v${at}`,
    partition: at % 3,
    timestamp: Date.now() - ((at * 7919) % 5) * 1000,
  }));
  const positions = await broker.produce('paged', records);
  const expected = positions.map(({ partition, offset }) => `paged-${partition}@${offset}`).sort();
  for (const side of ['older', 'newer'] as const) {
    expect(idsOf(await allPages(broker.consoleUrl, { topic: 'paged' }, side)).sort()).toEqual(
      expected,
    );
  }
  const first = await page({ topic: 'paged' });
  const second = await page({ topic: 'paged', before: first.end.older });
  const back = await page({ topic: 'paged', from: second.end.newer });
  expect(idsOf(back.rows).sort()).toEqual(idsOf(first.rows).sort());
});

test('all topics are one list by time, and a page can start at an offset or a time', async () => {
  const now = Date.now() + 60_000;
  await broker.produce(
    'even',
    [0, 2, 4].map((at) => ({ value: 'seek', timestamp: now + at })),
  );
  await broker.produce(
    'uneven',
    [1, 3].map((at) => ({ value: 'seek', timestamp: now + at })),
  );
  expect(idsOf((await page({ search: 'seek' })).rows)).toEqual([
    'even-0@2',
    'uneven-0@1',
    'even-0@1',
    'uneven-0@0',
    'even-0@0',
  ]);
  expect(idsOf((await page({ from: `time:${now + 3}` })).rows)).toEqual(['uneven-0@1', 'even-0@2']);
  expect(await offsetsOf({ topic: 'even', from: 'offset:1' })).toEqual([1, 2]);
  expect(await offsetsOf({ topic: 'even', from: 'offset:99' })).toEqual([]);
});

test('a search covers keys, values and headers, ignoring case, and treats patterns literally', async () => {
  const records = [
    { key: 'Ärger', value: '{"user":{"id":9223372036854775807}}' },
    { value: '{"user":{"id":9223372036854775806},"note":"äRGER"}' },
    { value: 'a.c', headers: [{ key: 'ärger', value: null }] },
    { value: 'abc', headers: [{ key: 'h', value: 'no ÄRGER' }] },
  ].map((one) => ({ ...one, timestamp: Date.now() }));
  await writeBatch(broker, 'json', records, { compression: 'gzip' });
  const topic = 'json';
  expect(await offsetsOf({ topic, search: 'ärger' })).toEqual([3, 2, 1, 0]);
  expect(await offsetsOf({ topic, search: 'a.c' })).toEqual([2]);
  const { rows } = await page({
    topic,
    where: 'value.user.id > 9223372036854775806\nkey exists',
    columns: 'value.user\nvalue.note',
  });
  expect(rows).toMatchObject([{ offset: 0, fields: ['{"id":9223372036854775807}', null] }]);
  const nothing = await page({ topic, search: '(' });
  expect(nothing.progress).toMatchObject({ rows: [], offsetsRead: 4, offsets: 4 });
  expect(nothing.end).toMatchObject({ older: null, range: { topic, first: 0, last: 3 } });
});

test('lists have only previews, and an export and an import keep every byte', async () => {
  const headers = [
    ['b', '1'],
    ['2', null],
    ['b', ''],
    ['__proto__', 'x'],
  ] as const;
  const timestamp = Date.now();
  await writeBatch(broker, 'odd', [
    { timestamp, key: '', value: null, headers: headers.map(([key, value]) => ({ key, value })) },
    { timestamp: -1, value: 'null' },
    { timestamp: 2n ** 63n - 1n, key: 'k', value: Buffer.from([0xff, 0xfe]) },
    { timestamp, value: Buffer.from([0, 0, 0, 0, 3, 7]) },
    { timestamp, value: 'x'.repeat(1_000_000) },
  ]);
  const { rows } = await page({ topic: 'odd', from: 'earliest' });
  expect(rows).toMatchObject([
    { key: { size: 0 }, value: null },
    { key: null, value: { encoding: 'text', text: 'null' }, timestamp: '-1' },
    { value: { encoding: 'bytes', text: 'fffe' }, timestamp: '9223372036854775807' },
    { value: { encoding: 'bytes' } },
    { value: { size: 1_000_000, text: 'x'.repeat(200) } },
  ]);
  expect(JSON.stringify(rows)).not.toMatch(/schema/i);
  const lines = await exported('odd');
  expect((await call.post('/messages/produce', { topic: 'copy', lines })).body).toMatchObject({
    written: [{ messages: 5 }],
  });
  for (const offset of rows.keys()) {
    const read = async (topic: string) => {
      const { timestamp, detail } = (
        await call.get('/messages/record', { topic, partition: 0, offset })
      ).body;
      return { timestamp, ...detail, batch: undefined };
    };
    expect(await read('copy')).toEqual(await read('odd'));
  }
  expect(JSON.parse(lines[0] ?? '').headers).toEqual(headers);
});

test('an import stops at an invalid line, and says what it has written', async () => {
  const send = async (...lines: string[]) =>
    (await call.post('/messages/produce', { topic: 'lines', lines, keepsPartitions: true })).body;
  expect(
    await send('{"partition":1,"value":{"id": 9223372036854775807}}', '', '{', '{"value":1}'),
  ).toMatchObject({
    written: [{ partition: 1, messages: 1 }],
    invalid: { line: 2 },
  });
  const invalid = {
    '{"value":"a","partition":2}': 'no partition 2',
    '{"value":"a!b?","encoding":"base64"}': 'not valid base64',
    '{"value":"abc","encoding":"hex"}': 'not valid hex',
    '{"value":"a","timestamp":9223372036854775808}': 'milliseconds',
    '{"value":"a","headers":[1]}': 'list of pairs',
    null: 'needs a "value"',
  };
  for (const [line, why] of Object.entries(invalid)) {
    expect(await send(line)).toEqual({
      written: [],
      invalid: { line: 0, why: expect.stringContaining(why) },
    });
  }
  expect(await send(`{"value":"${'x'.repeat(2e6)}"}`)).toMatchObject({
    written: [],
    failure: { kafkaError: 'MESSAGE_TOO_LARGE' },
  });
  expect(await broker.messages('lines', { as: 'string' })).toMatchObject([
    { value: '{"id":9223372036854775807}' },
  ]);
});

test('rows say how their transactions ended, and the live list learns of it', async () => {
  const states = async () =>
    (await page({ topic: 'txn', from: 'earliest' })).rows.map(
      ({ kind, transaction }) => `${kind} ${transaction?.outcome}`,
    );
  await (await openTransaction(broker, 'txn', 'a'))('commit');
  await eventually(async () => (await states()).length === 2);
  const end = await openTransaction(broker, 'txn', 'b');
  await (await openTransaction(broker, 'txn', 'c'))('abort');
  await eventually(async () => (await states()).length === 5);
  expect(await states()).toEqual([
    'record committed',
    'marker committed',
    'record open',
    'record aborted',
    'marker aborted',
  ]);
  await using live = await follow(broker.consoleUrl, { topic: 'txn', search: 'b' });
  await end('abort');
  await eventually(() => live.lines().at(-1).ended[0].outcome === 'aborted');
  expect((await states())[2]).toBe('record aborted');
  expect((await exported('txn')).map((line) => JSON.parse(line).value)).toEqual(['a']);
});

test('a record names the groups that have committed in its partition', async () => {
  await broker.produce('read', [{ value: 'a' }, { value: 'b' }]);
  await commitFor(broker, 'billing', 'read', 1);
  await commitFor(broker, 'other', 'paged', 1);
  expect((await call.get('/messages/commits', { topic: 'read', partition: 0 })).body).toEqual({
    groups: [{ group: 'billing', committed: 1 }],
    uncheckedCount: 0,
  });
  const topicsOf = async (query = {}) =>
    (await page({ search: 'billing', ...query })).rows.map(({ topic }) => topic);
  expect(await topicsOf()).not.toContain('__consumer_offsets');
  expect(await topicsOf({ internal: 'true' })).toContain('__consumer_offsets');
  const where = 'key.group = billing\nvalue.offset >= 1';
  const { rows } = await page({ topic: '__consumer', where, columns: 'key.type\nkey.topic' });
  expect(rows).toMatchObject([{ fields: ['"OffsetCommit"', '"read"'] }]);
});

test('a topic is a prefix if it ends in a star, or if no topic has that name', async () => {
  for (const topic of ['shop', 'shop.dlq', 'workshop'])
    await broker.produce(topic, [{ value: 'a' }]);
  const topicsOf = async (topic: string) =>
    (await page({ topic })).rows.map((row) => row.topic).sort();
  expect(await topicsOf('shop')).toEqual(['shop']);
  expect(await topicsOf('shop*')).toEqual(['shop', 'shop.dlq']);
  expect(await topicsOf('sho')).toEqual(['shop', 'shop.dlq']);
  expect(await topicsOf('shops')).toEqual([]);
});

test('the live list and an export filter by what a format decodes', async () => {
  const query = { topic: 'count*', formats: 'counts:value=short', where: 'value > 255' };
  await using live = await follow(broker.consoleUrl, query);
  const values = ['00ff', '0100', 'ffff'].map((hex) => ({ value: Buffer.from(hex, 'hex') }));
  await broker.produce('counts', values);
  await eventually(() => live.rows().length > 0);
  expect(live.rows()).toMatchObject([{ offset: 1, value: { text: '256' } }]);
  const [{ lines }] = await call.lines('/messages/export', query);
  expect(JSON.parse(lines)).toMatchObject({ offset: 1, value: 'AQA=' });
});

test('an import chooses partitions by key, whatever the file says', async () => {
  // Kafka's own tests expect -790332482 as the murmur2 of "foobar".
  const lines = ['{"partition":1,"key":"Zm9vYmFy","value":"/w==","encoding":"base64"}'];
  const { body } = await call.post('/messages/produce', { topic: 'keyed', lines });
  expect(body.written).toMatchObject([{ partition: (-790332482 & 0x7fffffff) % 7 }]);
});

test('the live list finds a new topic, and counts what it skips of a flood', async () => {
  await using live = await follow(broker.consoleUrl, { topic: 'flood' });
  await broker.produce(
    'flood',
    Array.from({ length: 1500 }, () => ({ value: 'x' })),
  );
  await eventually(() => live.rows().length > 0);
  expect(live.rows()).toHaveLength(200);
  expect(live.rows()[0]?.offset).toBe(1499);
  expect(live.lines().at(-1).skipped).toBe(1300);
});

test.each([
  ['/messages', { before: 'offsets:a' }, 400],
  ['/messages', { where: 'amount > 1' }, 400],
  ['/messages', { where: 'key exists\n'.repeat(11) }, 400],
  ['/messages', { columns: 'value.' }, 400],
  ['/messages', { formats: 'copy:key=constructor' }, 400],
  ['/messages', { search: 'x'.repeat(201) }, 400],
  ['/messages/record', { topic: 'missing', partition: 0, offset: 0 }, 404],
  ['/messages/record', { topic: 'copy', partition: 1, offset: 0 }, 404],
  ['/messages/record', { topic: 'copy', partition: 0, offset: 99 }, 404],
])('%s with %j gives status %d', async (path, query, status) => {
  expect((await call.get(path, query)).status).toBe(status);
});
