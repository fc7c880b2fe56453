/** A registry with oversized records, too many requests, and slow compatibility checks. */
import { type RunningBroker, startBroker } from '../../../src';
import { deferred } from '../../../src/base/deferred';
import { Produce } from '../../../src/protocol/apis/produce';
import { buildBatch } from '../../../src/protocol/records/builder';
import { createTopics } from '../../../src/tools/admin/topics';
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

const A = avro('A');
const COMPACT = new Map([['cleanup.policy', 'compact']]);
const LARGE = new Map([...COMPACT, ['max.message.bytes', '9000000']]);
const MIB = 1024 * 1024;
const create = (partitions = 1, settings = COMPACT) =>
  createTopics(first.client, [{ topic, partitions, settings }]);

describe('the replay', () => {
  async function appendCompressed([key, value]: Entry, compression: 'gzip' | 'zstd' = 'gzip') {
    const record = { key: textOf(key), value: textOf(value), timestamp: 1 };
    const records = buildBatch([record], { compression });
    const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }];
    const sent = await first.client.sendToAny(Produce, { acks: -1, timeoutMs: 30_000, topicData });
    expect(sent.responses[0]?.partitionResponses[0]).toMatchObject({ errorCode: 0 });
  }

  test.each([
    ['is too large', () => `{"schema":"\\"id\\":99,${' '.repeat(4 * MIB)}","id": 41}`],
    ['has too many values', () => `{"id":41,"schema":"","metadata":[${Array(20_000).fill(0)}]}`],
    ['has its id between two chunks', () => `${'{'.padEnd(64 * 1024 - 6)}"id":41,`],
  ])('skips a record that %s, and does not give out its id', async (_, value) => {
    await create();
    await appendCompressed([schemaEntry('skipped', 41)[0], value()]);
    expect(await first.ask('GET /subjects')).toEqual([]);
    expect(await first.ask('POST /subjects/s/versions', A)).toMatchObject({ id: 42 });
    expect(first.lines).toMatchObject([{ offset: 0 }]);
  });

  test('does not decompress a huge batch', async () => {
    await create(1, LARGE);
    await appendCompressed(['{}', ' '.repeat(32 * MIB)]);
    expect(await first.ask('GET /subjects')).toEqual([]);
    expect(first.lines).toMatchObject([{ reason: expect.stringContaining('decompress to more') }]);
  });

  test('does not decompress a tiny batch to megabytes', async () => {
    await create();
    await appendCompressed(schemaEntry('s', 1, { schema: ' '.repeat(MIB) }), 'zstd');
    expect(await first.ask('GET /subjects')).toEqual([]);
    expect(first.lines).toMatchObject([{ reason: expect.stringContaining('decompress to more') }]);
  });

  test('skips a batch with a flood of records as a whole', async () => {
    await create(1, LARGE);
    const records = buildBatch(Array(100_001).fill({ key: '{}', timestamp: 1 }));
    const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }];
    await first.client.sendToAny(Produce, { acks: -1, timeoutMs: 30_000, topicData });
    expect(await first.ask('GET /subjects')).toEqual([]);
    expect(first.lines).toMatchObject([{ reason: expect.stringContaining('100000 records') }]);
  });

  test('never writes a record that is too large to replay', async () => {
    await create(1, LARGE);
    jest
      .spyOn(first.platform.offload, 'run')
      .mockResolvedValue({ output: { text: '€'.repeat(1.5 * MIB) } });
    expect(await first.ask('POST /subjects/s/versions', A)).toBe(42209);
    expect(await broker.messages(topic)).toEqual([]);
  });
});

test('one client gets half of the 2,000 waiting requests, and they fail at the end', async () => {
  const statusOf = async (path: string) => (await first.send('GET', path)).status;
  expect(await statusOf('/')).toBe(200);
  jest.spyOn(first.client, 'fetchMetadata').mockReturnValue(new Promise(() => {}));
  const waiting = Array.from({ length: 1000 }, () => statusOf('/subjects'));
  expect(await statusOf('/')).toBe(429);
  expect((await fetch(first.url)).status).toBe(200);
  await first.close();
  expect(new Set(await Promise.all(waiting))).toEqual(new Set([503]));
});

describe('a registration whose check is slow', () => {
  const [OLD, NEW] = [avro('Slow'), avro('Slow', 'a=0')];

  /** Holds each comparison of the schema `Slow` until `release` is called after its start. */
  function holdChecks() {
    const { offload } = first.platform;
    const run = offload.run.bind(offload);
    const held: (() => void)[] = [];
    let started = deferred<void>();
    const spy = jest.spyOn(offload, 'run').mockImplementation(async (task, input) => {
      if (/findIncompatibilities.*Slow/.test(JSON.stringify(input))) {
        await new Promise<void>((resolve) => held.push(resolve) && started.resolve());
      }
      return run(task, input);
    });
    return {
      started: () => started.promise,
      release() {
        started = deferred<void>();
        for (const resolve of held.splice(0)) resolve();
      },
      end() {
        spy.mockRestore();
        this.release();
      },
    };
  }

  beforeEach(() => first.ask('POST /subjects/slow/versions', OLD));

  test('is checked once, and delays no change of another subject', async () => {
    const checks = holdChecks();
    const slow = first.ask('POST /subjects/slow/versions', NEW);
    await checks.started();
    expect(await first.ask('POST /subjects/a/versions', A)).toMatchObject({ id: 2 });
    checks.release();
    expect(await Promise.race([slow, checks.started()])).toMatchObject({ id: 3, version: 2 });
  });

  test('is checked again if the subject gets a version, and then delays no change', async () => {
    const checks = holdChecks();
    const slow = first.ask('POST /subjects/slow/versions', NEW);
    await checks.started();
    const fields = [{ name: 'a', type: 'string', default: '' }];
    const schema = JSON.stringify({ type: 'record', name: 'Slow', fields });
    await second.ask('POST /subjects/slow/versions', { schema });
    checks.release();
    await checks.started();
    expect(await first.ask('POST /subjects/a/versions', A)).toMatchObject({ id: 3 });
    checks.end();
    expect(await slow).toBe(40901);
  });

  test.each([
    ['PUT /mode/slow', { mode: 'READONLY' }, 42205],
    ['PUT /mode', { mode: 'READONLY' }, 42205],
    ['PUT /config', { compatibility: 'FULL' }, 40901],
    ['PUT /config/slow', { compatibility: 'FULL' }, 40901],
    ['DELETE /subjects/a', undefined, 42201],
  ])('takes %s during the check into account', async (request, body, code) => {
    await first.ask('POST /subjects/a/versions', A);
    await first.ask('PUT /config/slow', { compatibility: 'NONE' });
    await first.ask('POST /subjects/slow/versions', avro('Slow', 'required'));
    await first.ask('DELETE /config/slow');
    const checks = holdChecks();
    const references = [{ name: 'A', subject: 'a', version: 1 }];
    const slow = first.ask('POST /subjects/slow/versions', { ...NEW, references });
    await checks.started();
    await second.ask(request, body);
    checks.end();
    expect(await slow).toBe(code);
  });
});
