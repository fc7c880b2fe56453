/** What a registry writes to its topic and reads there, and how several registries share it. */
import { once } from 'node:events';
import { type RunningBroker, startBroker } from '../../../src';
import { deferred } from '../../../src/base/deferred';
import { ChannelError } from '../../../src/client/channel';
import type { Requester } from '../../../src/platform/platform';
import { alterConfigs, describeConfigs } from '../../../src/tools/admin/configs';
import { consume } from '../../../src/tools/admin/consumer';
import { createTopics, deleteTopic } from '../../../src/tools/admin/topics';
import { eventually } from '../../support/eventually';
import { avro, type Entry, registryOn, schemaEntry, type TestRegistry, textOf } from './support';

let broker: RunningBroker;
let first: TestRegistry;
let second: TestRegistry;
let topic = '_';

beforeAll(async () => {
  broker = await startBroker();
});
beforeEach(async () => {
  topic += 's';
  first = await registryOn(broker.bootstrapServers, { topic });
  second = await registryOn(broker.bootstrapServers, { topic });
});
afterEach(() => Promise.all([first.close(), second.close()]));
afterAll(() => broker.stop());

const [A, B] = [avro('A'), avro('B')];
const COMPACT = new Map([['cleanup.policy', 'compact']]);
const create = (partitions = 1, settings = COMPACT) =>
  createTopics(first.client, [{ topic, partitions, settings }]);

const append = (...entries: Entry[]) =>
  broker.produce(
    topic,
    entries.map(([key, value]) => ({ key: textOf(key), value: textOf(value) })),
  );

/** Runs `instead` for the next Produce request of a registry. */
function onProduce(
  { client }: TestRegistry,
  instead: <Result>(send: () => Promise<Result>) => Promise<Result>,
) {
  const sendToBroker = client.sendToBroker.bind(client);
  const spy = jest.spyOn(client, 'sendToBroker').mockImplementation((id, api, body) => {
    if (api.name !== 'Produce') return sendToBroker(id, api, body);
    spy.mockRestore();
    return instead(() => sendToBroker(id, api, body));
  });
}

describe('the topic', () => {
  test('is created by the first change, and has the records of Confluent', async () => {
    expect(await first.ask('GET /subjects')).toEqual([]);
    expect((await first.client.fetchMetadata(null)).topics.map(({ name }) => name)).not.toContain(
      topic,
    );
    await first.ask('POST /subjects/s/versions', { schema: '"int"' });
    await first.ask('PUT /config', { compatibility: 'FULL' });
    await first.ask('PUT /mode/s', { mode: 'READWRITE' });
    await first.ask('DELETE /subjects/s');
    await first.ask('DELETE /subjects/s?permanent=true');
    const lines: string[] = [];
    const options = { topic, partition: 0, follows: false, isReadCommitted: false };
    const all = { ...options, from: { kind: 'earliest' }, onOffsetOutOfRange: () => {} } as const;
    for await (const messages of consume(first.client, all)) {
      lines.push(...messages.map(({ key, value }) => `${key} ${value}`));
    }
    expect(lines.filter((line) => !line.includes('NOOP'))).toEqual([
      '{"keytype":"SCHEMA","subject":"s","version":1,"magic":1} ' +
        '{"subject":"s","version":1,"id":1,"schemaType":"AVRO","schema":"\\"int\\"","deleted":false}',
      '{"keytype":"CONFIG","magic":0} {"compatibilityLevel":"FULL"}',
      '{"keytype":"MODE","subject":"s","magic":0} {"subject":"s","mode":"READWRITE"}',
      '{"keytype":"DELETE_SUBJECT","subject":"s","magic":0} {"subject":"s","version":1}',
      '{"keytype":"MODE","subject":"s","magic":0} null',
      '{"keytype":"SCHEMA","subject":"s","version":1,"magic":1} null',
    ]);
  });

  test.each([1, 3])('is repaired if it is empty, with %i partitions', async (partitions) => {
    await create(partitions, new Map());
    expect(await first.ask('POST /subjects/s/versions', A)).toMatchObject({ id: 1 });
    expect(await second.ask('GET /schemas/ids/1')).toMatchObject(A);
    const configs = await describeConfigs(first.client, { type: 'topic', name: topic });
    expect(configs.find(({ name }) => name === 'cleanup.policy')?.value).toBe('compact');
  });

  test('is rejected if it has records and no compaction, until that is changed', async () => {
    await create(1, new Map());
    await append(schemaEntry('a', 1));
    expect((await first.send('GET', '/subjects')).body).toMatch(/50001.*cleanup.policy=compact/);
    await alterConfigs(first.client, { type: 'topic', name: topic }, COMPACT);
    expect(await first.ask('POST /subjects/s/versions', A)).toMatchObject({ id: 2 });
  });

  test('is rejected if another partition than the first has records', async () => {
    await create(2);
    await broker.produce(topic, [{ key: '{}', value: '{}', partition: 1 }]);
    expect((await first.send('GET', '/subjects')).body).toMatch(/50001.*needs one partition/);
  });

  test('can be deleted and created again, and a running registry repeats no id', async () => {
    await first.ask('POST /subjects/old/versions', A);
    await second.ask('GET /subjects');
    await deleteTopic(first.client, topic);
    expect(await first.ask('GET /subjects')).toEqual([]);
    expect(await first.ask('POST /subjects/new/versions', B)).toMatchObject({ id: 2 });
    expect(await second.ask('GET /subjects')).toEqual(['new']);
  });
});

describe('the replay', () => {
  test('reads the records of Confluent, Karapace and Redpanda', async () => {
    await create();
    const spaced = { schema: '{ "type": "record", "name": "R1", "fields": [] }' };
    await append(
      schemaEntry('karapace', 1, spaced),
      schemaEntry('redpanda', 2, {}, { seq: 1, node: 0 }),
      schemaEntry('redpanda', 3, {}, { seq: 1, node: 1 }),
      [{ keytype: 'CONFIG', subject: null, magic: 0 }, { compatibilityLevel: 'FULL' }],
      schemaEntry('emptied', 4),
      [schemaEntry('emptied', 4)[0], ''],
      schemaEntry('cleared', 5, { deleted: true }),
      [{ keytype: 'CLEAR_SUBJECT', subject: 'cleared', magic: 0 }, { subject: 'cleared' }],
      [{ keytype: 'NOOP', magic: 0 }, null],
      [{ keytype: 'ASSOC', magic: 0 }, { guid: 'x' }],
      schemaEntry('ruled', 6, { ruleSet: { domainRules: [{ name: 'r' }] } }),
    );
    expect(await first.ask('GET /schemas?deleted=true')).toMatchObject([
      { subject: 'karapace', id: 1, schemaType: 'AVRO', ...spaced },
      { subject: 'redpanda', id: 2 },
      { subject: 'ruled', ruleSet: { domainRules: [{ name: 'r' }] } },
    ]);
    expect(await first.ask('GET /config')).toEqual({ compatibilityLevel: 'FULL' });
    expect(await first.ask('POST /subjects/karapace/versions', avro('R1'))).toMatchObject({
      id: 1,
    });
    expect(await first.ask('POST /subjects/ruled/versions', avro('R6', 'a=0'))).toBe(42205);
    expect(await first.ask('POST /subjects/s/versions', avro('R6'))).toMatchObject({ id: 7 });
    expect(first.lines).toEqual([]);
  });

  test('keeps an unusable schema, and says how its subject can get a new version', async () => {
    await create();
    const schema = JSON.stringify({ patternProperties: { '(': {} } });
    await append(schemaEntry('s', 1, { schemaType: 'JSON', schema }));
    const next = { schemaType: 'JSON', schema: '{"properties":{"a":{}}}' };
    const { body } = await first.send('POST', '/subjects/s/versions', JSON.stringify(next));
    expect(body).toMatch(/42201.*compared with version 1 of 's'.*Delete that version/);
    await first.ask('DELETE /subjects/s/versions/1');
    expect(await first.ask('POST /subjects/s/versions', next)).toMatchObject({ version: 2 });
  });

  test('ends a soft delete at its version, and writes one that covers all earlier ones', async () => {
    await create();
    const numbers = [1, 2, 3];
    const key = { keytype: 'DELETE_SUBJECT', subject: 's', magic: 0 };
    await append(...numbers.map((version) => schemaEntry('s', version, {}, { version })));
    await append([key, { version: 1 }]);
    await first.ask('DELETE /subjects/s/versions/3');
    expect(await first.ask('DELETE /subjects/s')).toEqual([2]);
    const deletes = await broker.messages(topic, { as: 'json', where: { key } });
    expect(deletes.at(-1)?.value).toMatchObject({ version: 3 });
  });

  test('finds a schema with a bad default that an older registry has accepted', async () => {
    await create();
    const fields = [{ name: 'a', type: 'string', default: null }];
    const old = { schema: JSON.stringify({ type: 'record', name: 'R', fields }) };
    await append(schemaEntry('s', 1, old));
    expect(await first.ask('POST /subjects/s', old)).toMatchObject({ id: 1 });
    expect(await first.ask('POST /subjects/s/versions', old)).toMatchObject({ id: 1 });
    expect(await first.ask('POST /subjects/t/versions', old)).toBe(42201);
  });

  test('skips bad records, and names them in the log', async () => {
    await create();
    await append(
      schemaEntry('a', 1),
      ['{', '{}'],
      ['null', '1'],
      [schemaEntry('b', 2)[0], '['],
      schemaEntry('b', 1, { schema: '"int"' }),
      schemaEntry('b', 2, { schema: 5 }),
      schemaEntry('b', 2, { references: [null] }),
      schemaEntry('b', 2, {}, { version: 'x' }),
      schemaEntry(':.context:b', 3),
      [{ keytype: 'CONFIG', magic: 0 }, { compatibilityLevel: 7 }],
      [{ keytype: 'DELETE_SUBJECT', subject: 'a', magic: 0 }, {}],
      schemaEntry('deep', 2, { metadata: JSON.parse('['.repeat(1000) + ']'.repeat(1000)) }),
      schemaEntry('wide', 2, { metadata: Array(20_000).fill({}) }),
      schemaEntry('tagged', 2, { metadata: { tags: { a: 'PII' } } }),
      [{ keytype: 'CONFIG', magic: 0 }, '[]'],
      schemaEntry('invalid', 4, { schema: '{' }),
      schemaEntry('thrift', 5, { schemaType: 'THRIFT' }),
      schemaEntry('z', 6),
    );
    expect(await first.ask('GET /subjects')).toEqual(['a', 'invalid', 'thrift', 'z']);
    expect(await first.ask('GET /schemas/ids/1')).toMatchObject(avro('R1'));
    expect(await first.ask('GET /schemas/ids/5?format=resolved')).toBe(42201);
    expect(await first.ask('POST /subjects/invalid/versions', A)).toBe(42201);
    expect(first.lines.map(({ offset }) => offset)).toEqual([
      1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14,
    ]);
  });

  test('limits chains of references, and terminates on a cycle', async () => {
    await create();
    const to = (id: number) => ({ references: [{ name: `R${id}`, subject: `${id}`, version: 1 }] });
    const chain = Array.from({ length: 102 }, (_, id) => schemaEntry(`${id}`, id, to(id + 1)));
    await append(...chain, schemaEntry('102', 102, to(101)));
    const register = (id: number) =>
      first.send('POST', '/subjects/s/versions', JSON.stringify({ ...A, ...to(id) }));
    expect((await register(0)).body).toMatch(/42201.*100 levels/);
    expect((await register(100)).status).toBe(200);
  });

  test('a delete of more versions than fit a batch removes them all', async () => {
    await create();
    const subject = 's'.repeat(2000);
    const numbers = Array.from({ length: 40 }, (_, at) => at + 1);
    await append(...numbers.map((version) => schemaEntry(subject, 1, {}, { version })));
    await first.ask(`DELETE /subjects/${subject}`);
    expect(await first.ask(`DELETE /subjects/${subject}?permanent=true`)).toEqual(numbers);
    expect(await second.ask('GET /subjects?deleted=true')).toEqual([]);
  });
});

describe('the limit on memory', () => {
  const large = (name: string) => ({
    schema: JSON.stringify({ type: 'fixed', name, size: 1, doc: 'x'.repeat(30_000) }),
  });

  beforeEach(async () => {
    await Promise.all([first.close(), second.close()]);
    first = await registryOn(broker.bootstrapServers, { topic, maxBytes: 100_000 });
    second = await registryOn(broker.bootstrapServers, { topic, maxBytes: 100_000 });
    await create();
  });

  test('lets other producers fill only half, and all registries skip the same', async () => {
    await append(...[1, 2, 3, 4].map((id) => schemaEntry(`s${id}`, id, large(`R${id}`))));
    await append([{ keytype: 'CONFIG', subject: 'c', magic: 0 }, { more: 'x' }]);
    expect(await first.ask('POST /subjects/own/versions', A)).toMatchObject({ id: 5 });
    await append(schemaEntry('s1', 1, { ...large('R1'), deleted: true }));
    for (const { ask, lines } of [first, second]) {
      expect(await ask('GET /subjects')).toEqual(['own', 's2']);
      expect(await ask('GET /config/c')).toBe(40408);
      expect(lines[0]).toMatchObject({ offset: 2, reason: expect.stringContaining('max.bytes') });
    }
  });

  test('rejects new schemas, configs and modes, until a subject is deleted permanently', async () => {
    for (const name of 'abcd') await first.ask(`POST /subjects/${name}/versions`, large(name));
    const { body } = await first.send('POST', '/subjects/s/versions', JSON.stringify(A));
    expect(body).toMatch(/42205.*is full.*ottla.registry.max.bytes/);
    expect(await first.ask('PUT /config/s', { compatibility: 'FULL' })).toBe(42205);
    expect(await first.ask('PUT /mode/s', { mode: 'READONLY' })).toBe(42205);
    expect(await second.ask('POST /subjects/d/versions', large('d'))).toMatchObject({ id: 4 });
    await first.ask('DELETE /subjects/a');
    await first.ask('DELETE /subjects/a?permanent=true');
    expect(await second.ask('POST /subjects/s/versions', A)).toMatchObject({ id: 5 });
  });
});

describe('several registries', () => {
  test.each([
    ['', []],
    [', also after a record of another product', [[{ keytype: 'NOOP', magic: 0 }, null]]],
  ] as [string, Entry[]][])('the slower one retries%s', async (_, between) => {
    await create();
    onProduce(first, async (send) => {
      if (between.length > 0) await append(...between);
      await second.ask('POST /subjects/s/versions', avro('R', 'a=0'));
      return send();
    });
    const slower = await first.ask('POST /subjects/s/versions', avro('R', 'b=0'));
    expect(slower).toMatchObject({ id: 2, version: 2 });
    expect(await second.ask('GET /subjects/s/versions/1')).toMatchObject(avro('R', 'a=0'));
    expect(first.lines).toEqual([]);
  });

  test('an id that another product has just taken is not used', async () => {
    await create();
    onProduce(first, (send) => append(schemaEntry('other', 1)).then(send));
    expect(await first.ask('POST /subjects/s/versions', A)).toMatchObject({ id: 2 });
    expect(await second.ask('GET /schemas/ids/1')).toMatchObject({ subject: 'other' });
  });

  test('a delete whose response was lost succeeds, and the same delete of another fails', async () => {
    await first.ask('POST /subjects/s/versions', A);
    const [isHeld, isDeleted] = [deferred(), deferred()];
    onProduce(second, (send) => {
      isHeld.resolve();
      return isDeleted.promise.then(send);
    });
    const other = second.ask('DELETE /subjects/s');
    await isHeld.promise;
    onProduce(first, async (send) => {
      await send();
      throw new ChannelError('timed-out', 'no response');
    });
    expect(await first.ask('DELETE /subjects/s')).toEqual([1]);
    isDeleted.resolve();
    expect(await other).toBe(40404);
  });

  test('a known id is served while the topic cannot be read', async () => {
    await first.ask('POST /subjects/s/versions', A);
    jest.spyOn(first.client, 'fetchMetadata').mockReturnValue(new Promise(() => {}));
    expect(await first.ask('GET /schemas/ids/1')).toMatchObject(A);
  });
});

test('a schema job names its client, and learns when the client has disconnected', async () => {
  const asked = deferred<Requester | undefined>();
  jest.spyOn(first.platform.offload, 'run').mockImplementation(async (_task, _input, requester) => {
    asked.resolve(requester);
    await once(requester?.signal as AbortSignal, 'abort');
    throw requester?.signal?.reason;
  });
  const client = new AbortController();
  const sent = fetch(`${first.url}/subjects/a/versions`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(A),
    signal: client.signal,
  });
  const requester = await asked.promise;
  expect(requester?.client).toBe('ANONYMOUS 127.0.0.1');
  client.abort();
  await expect(sent).rejects.toThrow('aborted');
  await eventually(() => requester?.signal?.aborted === true);
  expect(await first.ask('GET /subjects')).toEqual([]);
  expect(first.lines).toEqual([]);
});
