/** The helpers and records with a schema id, in this process and over the control port. */
import { createHash } from 'node:crypto';
import {
  connectBroker,
  type MessagePattern,
  type RunningBroker,
  startBroker,
  startCluster,
  type TestHelpers,
} from '../../../src';
import { postLocally } from '../../../src/platform/network/local-post';
import { WorkerCrashError, WorkerLostError } from '../../../src/platform/workers/worker-lost-error';
import { schemaTask } from '../../../src/tools/schemas/schema-worker';
import '../../../src/testing/runners/jest/matchers';
import { LONG_TIMEOUT, ONCE } from './support';

const NOW = { during: 0 };
const BIG = 9007199254740993n;
const AT = new Date('2026-12-27T10:00:00.120Z');
const ORDER = {
  type: 'record',
  name: 'Order',
  fields: [
    { name: 'id', type: 'long' },
    { name: 'total', type: { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 } },
    { name: 'at', type: { type: 'long', logicalType: 'timestamp-micros' } },
    { name: 'photo', type: 'bytes' },
    { name: 'zip_code', type: ['null', 'string'], default: null },
    { name: 'items', type: { type: 'array', items: 'int' }, default: [] },
  ],
};
const photo = Buffer.from([0, 255]);
const order = { id: BIG, total: 12.5, at: AT, photo, zip_code: '10115', items: [1] };
const decodedOrder = { ...order, total: '12.50', at: '2026-12-27T10:00:00.120000Z' };
const UNKNOWN_ID = Buffer.from([0, 0, 0, 3, 231, 2]);

let local: RunningBroker;
let bare: RunningBroker;
let orderBytes: Buffer;
const start = (options: object) =>
  startBroker({ control: true, waitTimeout: LONG_TIMEOUT.timeout, ...options });
const remoteOf = ({ controlUrl, controlToken }: RunningBroker) =>
  connectBroker(controlUrl, { token: controlToken });

beforeAll(async () => {
  [local, bare] = await Promise.all([start({ registry: true }), start({})]);
  await local.registerSchema('orders-value', ORDER);
  await local.registerSchema('orders-key', '"string"');
  await local.produce('orders', [{ key: 'alice', value: order }], {
    schema: true,
    keySchema: true,
  });
  orderBytes = (await local.messages('orders'))[0]?.value as Buffer;
  await bare.produce('orders', [{ value: orderBytes }]);
});
afterAll(() => Promise.all([local.stop(), bare.stop()]));

describe.each(['local', 'remote'])('%s helpers', (kind) => {
  let broker: TestHelpers;
  const count = async (where: MessagePattern, topic = 'orders') =>
    (await broker.messages(topic, { where })).length;
  const ofOrders = { schema: { subject: 'orders-value' } };
  beforeAll(async () => {
    broker = kind === 'local' ? local : await remoteOf(local);
  });

  test('produce encodes bigints, Dates and Buffers, and as json returns them exactly', async () => {
    const topic = `copy-${kind}`;
    const keySchema = { subject: 'orders-key', version: 1 };
    const messages = [{ key: '15', value: order, headers: { trace: 'x' } }, { value: null }];
    await broker.produce(topic, messages, { ...ofOrders, keySchema });
    const position = { partition: 0, timestamp: expect.any(Number) };
    expect(await broker.waitForMessages(topic, 2, { as: 'json' })).toEqual([
      { ...position, offset: 0, key: '15', value: decodedOrder, headers: { trace: 'x' } },
      { ...position, offset: 1, key: null, value: null, headers: {} },
    ]);
    expect((await broker.messages(topic))[0]?.value).toEqual(orderBytes);
    await broker.produce(topic, [{ key: '16', value: order }], { ...ofOrders, keySchema });
    expect(await count({ value: order }, topic)).toBe(2);
  });

  test('where compares the fields exactly', async () => {
    const matching = [
      order,
      decodedOrder,
      { id: expect.any(Number), total: expect.closeTo(12.501) },
      { id: /993$/ },
      { total: '12.5', at: '2026-12-27T11:00:00.12+01:00' },
      /"total":"12.50"/,
    ];
    for (const value of matching) expect([value, await count({ value })]).toEqual([value, 1]);
    const others = [
      { id: BIG - 1n },
      { id: 5 },
      { total: 12.51 },
      { total: '12.51' },
      { at: new Date(+AT + 1) },
      { at: '2026-12-27T10:00:00.120001Z' },
      { photo: Buffer.from([0]) },
      { zip_code: null },
      null,
    ];
    for (const value of others) expect([value, await count({ value })]).toEqual([value, 0]);
    expect(await count({ key: 'alice', value: orderBytes })).toBe(1);
    expect(await count({ key: 'alic' })).toBe(0);
  });

  test.each([
    [{ id: String(BIG) }, `value.id is an integer in the schema, and never '${BIG}'`],
    [expect.objectContaining({ total: 12.505 }), 'at most 2 digits after the point'],
    [{ zipCode: '10115' }, "no message has value.zipCode, and the schema has 'zip_code'"],
  ])('a pattern that can never match is a mistake: %#', async (value, text) => {
    await expect(expect(broker).not.toHaveMessage('orders', { value }, NOW)).rejects.toThrow(text);
  });

  test('a predicate that reads fields gets a hint to use as: json', async () => {
    const where = ({ value }: { value: unknown }) => (value as typeof order).id === BIG;
    await expect(broker.messages('orders', { where })).rejects.toThrow("{ as: 'json' }");
    expect(await broker.messages('orders', { where, as: 'json' })).toHaveLength(1);
  });

  test('failures show the fields', async () => {
    await expect(
      expect(broker).toHaveMessage('orders', { value: { total: 13 } }, ONCE),
    ).rejects.toThrow(/key 'alice', value { id: 9007199254740993n.*\n.*: 13\n.*total: '12.50'/);
    await expect(expect(broker).not.toHaveMessage('orders', {}, NOW)).rejects.toThrow(
      `value <Buffer with {"id":${BIG},`,
    );
  });

  test('a search fails with the reason if a message cannot be decoded', async () => {
    const cases = [
      [UNKNOWN_ID, 'no schema with the id 999'],
      [orderBytes.subarray(0, -3), 'cannot be decoded'],
    ] as const;
    for (const [index, [bytes, reason]] of cases.entries()) {
      const topic = `broken-${kind}-${index}`;
      await broker.produce(topic, [
        { key: 'a', value: bytes },
        { key: 'b', value: orderBytes },
      ]);
      const none = expect(broker).not.toHaveMessage(topic, { value: { id: 1 } }, NOW);
      await expect(none).rejects.toThrow(reason);
      await expect(count({ value: order }, topic)).rejects.toThrow(`offset 0 of ${topic}-0`);
      await expect(broker.messages(topic, { as: 'json' })).rejects.toThrow(reason);
      const where = { value: order };
      await expect(broker.waitForMessages(topic, 2, { where, ...ONCE })).rejects.toThrow(reason);
      await expect(broker).toHaveMessage(topic, where);
      expect(await count({ key: 'b', value: order }, topic)).toBe(1);
      expect(await count({ value: bytes }, topic)).toBe(1);
    }
  });

  test('without a registry, a search by fields says how to get one', async () => {
    const other = kind === 'local' ? bare : await remoteOf(bare);
    for (const value of [{ id: 1 }, 'tea', /^tea/]) {
      const none = expect(other).not.toHaveMessage('orders', { value }, NOW);
      await expect(none).rejects.toThrow('--registry');
    }
    const where = ({ value }: { value: unknown }) => (value as typeof order).id === BIG;
    await expect(other.messages('orders', { where })).rejects.toThrow('--registry');
    expect(await other.messages('orders', { where: ({ value }) => value?.[0] === 1 })).toEqual([]);
    await expect(other.produce('orders', [], { schema: true })).rejects.toThrow('--registry');
    await expect(other.registerSchema('a', ORDER)).rejects.toThrow('--registry');
    expect(await other.messages('orders')).toHaveLength(1);
  });

  test('a binary key that only starts with a zero breaks nothing', async () => {
    const topic = `keys-${kind}`;
    const keys = [UNKNOWN_ID, Buffer.from([0, 0, 0, 0, 1, 255]), Buffer.alloc(8)];
    await broker.produce(
      topic,
      keys.map((key) => ({ key, value: { a: 1 } })),
    );
    expect(await broker.messages(topic, { as: 'json', where: { value: { a: 1 } } })).toHaveLength(
      3,
    );
    for (const key of keys) expect(await count({ key }, topic)).toBe(1);
    // So far, they could all be keys with a schema.
    await expect(count({ key: { id: 1 } }, topic)).rejects.toThrow('the key at offset 0');
    const where = ({ key }: { key: { id?: number } }) => key.id === 1;
    await expect(broker.messages(topic, { as: 'json', where })).rejects.toThrow('id 999');
    await broker.produce(topic, [{ key: 'alice', value: null }]);
    expect([await count({ key: 'alice' }, topic), await count({ key: 'bob' }, topic)]).toEqual([
      1, 0,
    ]);
  });

  test('produce names the message and the field that do not fit, and writes nothing', async () => {
    const attempt = (value: object, options: object = ofOrders) =>
      broker.produce('orders', [{ value: null }, { value: order }, { value }], options);
    await expect(attempt({ ...order, items: ['a'] })).rejects.toThrow(
      /messages\[2\]\.value does not fit the schema of orders-value.*items\[0\]/,
    );
    await expect(attempt({ ...order, extra: 1 })).rejects.toMatchObject({ name: 'TypeError' });
    await expect(attempt({ ...order, at: new Date('x') })).rejects.toThrow('messages[2].value.at');
    await expect(attempt(order, { schema: { subject: 'order' } })).rejects.toThrow('of order.');
    await expect(attempt(order, { schema: { subjct: 'a' } })).rejects.toThrow("'subject'");
    expect(await count({})).toBe(1);
  });

  test('Protobuf works with references and with a chosen message', async () => {
    const type = 'PROTOBUF';
    const money = 'syntax = "proto3"; message Money { int64 cents = 1; }';
    await broker.registerSchema('money', money, { type });
    const text =
      'syntax = "proto3"; import "money.proto"; message A {} message B { Money sum = 1; }';
    const references = [{ name: 'money.proto', subject: 'money' }];
    const topic = `bills-${kind}`;
    expect(await broker.registerSchema(`${topic}-value`, text, { type, references })).toEqual({
      id: expect.any(Number),
      version: 1,
    });
    const value = { sum: { cents: -BIG } };
    await broker.produce(topic, [{ value }], { schema: { message: 'B' } });
    expect(await broker.messages(topic, { as: 'json' })).toMatchObject([{ value }]);
    await expect(broker.registerSchema('other', money)).rejects.toThrow('the option type');
  });

  test('a Date stands for a date and a local time, and large numbers are exact', async () => {
    const topic = `days-${kind}`;
    const fields = [
      { name: 'day', type: { type: 'int', logicalType: 'date' } },
      { name: 'local', type: { type: 'long', logicalType: 'local-timestamp-millis' } },
      { name: 'mass', type: 'double' },
      { name: 'count', type: 'long' },
    ];
    await broker.registerSchema(`${topic}-value`, { type: 'record', name: 'Day', fields });
    const dates = { day: new Date('2026-12-27'), local: AT };
    const value = { ...dates, mass: 2 ** 62, count: 2 ** 60 };
    await broker.produce(topic, [{ value }], { schema: true });
    expect(await broker.messages(topic, { as: 'json', where: { value: dates } })).toMatchObject([
      {
        value: {
          day: '2026-12-27',
          local: '2026-12-27T10:00:00.120',
          mass: 2 ** 62,
          count: 2n ** 60n,
        },
      },
    ]);
  });

  test('registerSchema names the field of an incompatible change', async () => {
    const fields = [...ORDER.fields, { name: 'tax', type: 'int' }];
    await expect(broker.registerSchema('orders-value', { ...ORDER, fields })).rejects.toThrow(
      'tax',
    );
  });
});

test('the id can be a GUID in a header', async () => {
  const guid = createHash('md5').update('"string"').digest();
  const headers = { __value_schema_id: Buffer.concat([Buffer.from([1]), guid]) };
  await local.produce('headed', [{ value: Buffer.from('\x06tea'), headers }]);
  await expect(local).toHaveMessage('headed', { value: 'tea' });
  // This byte is 25 in Avro, but 2 in JSON.
  await bare.produce('headed', [{ value: '2', headers }]);
  await expect(bare.messages('headed', { where: { value: 2 } })).rejects.toThrow('--registry');
  await bare.produce('plain', [{ value: { a: 1 }, headers }]);
  await expect(bare).toHaveMessage('plain', { value: { a: 1 } });
});

test('the control API takes and returns the fields as exact JSON', async () => {
  const post = async (method: string, body: string) =>
    (await postLocally(`${local.controlUrl}/${method}`, String(local.controlToken), body)).text;
  const fields = `[{"name":"id","type":"long","default":${BIG}},{"name":"raw","type":"bytes"}]`;
  const schema = `{"type":"record","name":"A","fields":${fields}}`;
  const registered = await post('registerSchema', `{"subject":"api-value","schema":${schema}}`);
  expect(JSON.parse(registered)).toMatchObject({ version: 1 });
  const value = `{"id":${BIG},"raw":{"$base64":"AP8="}}`;
  const keySchema = '{"subject":"orders-key","version":null}';
  const messages = `[{"key":"a b","value":${value}}]`;
  const options = `"as":"base64","schema":true,"keySchema":${keySchema}`;
  await post('produce', `{"topic":"api",${options},"messages":${messages}}`);
  const read = (where: string) => post('messages', `{"topic":"api","as":"json","where":${where}}`);
  expect(await read(`{"value":${value}}`)).toContain(`"key":"a b","value":${value}`);
  expect(await read('{}')).not.toContain('decoded');
  expect(await read(`{"value":{"id":${BIG - 1n}}}`)).toBe('[]\n');
});

test('a cluster decodes with an external registry, and says when that is gone', async () => {
  const owner = await start({ registry: true });
  const registryUrl = String(owner.registryUrl);
  await using cluster = await startCluster({ registryUrl, waitTimeout: LONG_TIMEOUT.timeout });
  await cluster.registerSchema('orders-value', ORDER);
  await cluster.produce('orders', [{ value: order }], { schema: true });
  await expect(cluster).toHaveMessage('orders', { value: order });
  await owner.stop();
  await cluster.produce('orders', [{ value: UNKNOWN_ID }]);
  const none = expect(cluster).not.toHaveMessage('orders', { value: { id: 1 } }, NOW);
  await expect(none).rejects.toThrow('Cannot reach the schema registry');
});

test('after a reset, an imported id is read with its new schema', async () => {
  const broker = await startBroker({ registry: true });
  const send = (method: string, path: string, body: object) =>
    fetch(broker.registryUrl + path, {
      method,
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    });
  const read = [];
  for (const schema of ['"int"', '"boolean"']) {
    await send('PUT', '/mode', { mode: 'IMPORT' });
    await send('POST', '/subjects/s/versions', { id: 1, schema });
    await broker.produce('t', [{ value: Buffer.of(0, 0, 0, 0, 1, 0) }]);
    read.push((await broker.messages('t', { as: 'json' }))[0]?.value);
    await broker.reset({ deleteSubjects: true });
  }
  await broker.stop();
  expect(read).toEqual([0, false]);
});

test('a large number keeps its digits', async () => {
  await local.registerSchema('ids-value', '"long"');
  await local.produce('ids', [{ value: 2 ** 62 }], { schema: true });
  expect(await local.messages('ids', { where: { value: 2n ** 62n } })).toHaveLength(1);
});

describe.each([
  ['hangs', new WorkerLostError('the worker process did not respond for 10 seconds')],
  ['is killed', new WorkerCrashError('the worker process exited with SIGKILL')],
])('if the worker process %s', (_what, error) => {
  // In these tests the task runs in this process, so its error stands for that of the worker.
  beforeEach(() => {
    jest.spyOn(schemaTask, 'work').mockImplementation(() => {
      throw error;
    });
  });
  afterEach(() => jest.restoreAllMocks());

  const calls: Record<string, (broker: TestHelpers) => Promise<unknown>> = {
    produce: (broker) => broker.produce('orders', [{ value: order }], { schema: true }),
    messages: (broker) => broker.messages('orders', { as: 'json' }),
  };

  test.each(Object.entries(calls))('%s says so, and reports no bug', async (_name, call) => {
    const message = expect.stringContaining(error.message);
    await expect(call(local)).rejects.toMatchObject({ name: 'OperatorError', message });
    const remote = await remoteOf(local);
    await expect(call(remote)).rejects.toThrow(error.message);
    await expect(call(remote)).rejects.not.toThrow('bug');
  });
});
