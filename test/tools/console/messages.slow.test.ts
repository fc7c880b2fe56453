import { startBroker, startCluster } from '../../../src';
import { nodePlatform } from '../../../src/platform/node';
import { inlineOffload } from '../../../src/platform/workers/inline-offload';
import type { ConsoleContext } from '../../../src/tools/console/context';
import { messageExport, record } from '../../../src/tools/console/messages';
import type { HttpRequest } from '../../../src/tools/http/types';
import { eventually } from '../../support/eventually';
import { sampleVariants } from '../../support/variants';
import { clientOf } from '../registry/support';
import { allPages, follow, idsOf, pageOf, writeBatch } from './messages-support';
import { callerOf } from './topics-support';

type Live = Awaited<ReturnType<typeof follow>>;
const shows = (live: Live, ...values: string[]) =>
  eventually(() => `${live.rows().map(({ value }) => value?.text)}` === `${values}`);

test('the live list follows a reset, a deleted topic and a restart', async () => {
  await using broker = await startBroker({ console: true, topics: ['kept'] });
  await broker.produce('kept', [{ value: 'a' }]);
  await using live = await follow(broker.consoleUrl);
  await shows(live, 'a');
  // The log has the same length as before.
  await broker.reset();
  await broker.produce('kept', [{ value: 'b' }]);
  await shows(live, 'b');
  await broker.produce('gone', [{ value: 'c' }]);
  await shows(live, 'c', 'b');
  await callerOf(broker.consoleUrl).post('/topics/delete', { topic: 'gone' });
  await shows(live, 'b');
  await broker.kill();
  await eventually(() => live.lines().at(-1).kind === 'failed');
  await broker.restart();
  await broker.produce('kept', [{ value: 'd' }], { timeout: 60_000 });
  await shows(live, 'd', 'b');
});

test('the live list follows new leaders, and names a partition that has none', async () => {
  await using cluster = await startCluster({
    nodes: 3,
    console: true,
    topics: [
      { topic: 'moved', replicationFactor: 3 },
      { topic: 'single', partitions: 3, replicationFactor: 1 },
    ],
  });
  const timeout = 60_000;
  await using live = await follow(cluster.consoleUrl);
  await cluster.produce('moved', [{ value: 'a' }], { timeout });
  const leader = await cluster.moveLeader('moved', 0, { timeout });
  await cluster.produce('moved', [{ value: 'b' }], { timeout });
  await shows(live, 'b', 'a');
  await cluster.node(leader).kill();
  await cluster.produce('moved', [{ value: 'c' }], { timeout });
  await shows(live, 'c', 'b', 'a');
  await eventually(() => live.lines().at(-1).problems.topic === 'single');
  const { rows, end } = await pageOf(cluster.consoleUrl, {});
  expect(rows).toHaveLength(3);
  expect(end.problems).toMatchObject({ count: 1, topic: 'single' });
});

test('pages have each record once if the partitions are too many for a cursor', async () => {
  const topic = 'a-long-name-'.repeat(10);
  await using broker = await startBroker({ console: true, topics: [`${topic}:60`] });
  const start = Date.now();
  const records = Array.from({ length: 900 }, (_, at) => ({
    value: 'x',
    partition: at % 60,
    timestamp: start + Math.floor(at / 250),
  }));
  await broker.produce(topic, records, { timeout: 60_000 });
  expect((await pageOf(broker.consoleUrl, {})).end.older).toMatch(/^row:/);
  for (const side of ['older', 'newer'] as const) {
    const ids = idsOf(await allPages(broker.consoleUrl, {}, side));
    expect([ids.length, new Set(ids).size]).toEqual([900, 900]);
  }
});

test('a search finds the same in both directions in batches of any size and compression', async () => {
  await using broker = await startBroker({ console: true, topics: ['mixed'] });
  const expected: number[] = [];
  let offset = 0;
  const codecs = sampleVariants(['gzip', 'snappy', 'lz4', 'zstd'] as const, 1);
  for (const compression of ['none', ...codecs] as const) {
    for (const [count, size] of [
      [1, 900_000],
      [3000, 10],
      [1, 1],
      [40, 20_000],
      [2, 5],
    ] as const) {
      const records = Array.from({ length: count }, () => {
        const isMatch = offset % 37 === 0 || count === 1;
        if (isMatch) expected.push(offset);
        offset += 1;
        return { timestamp: Date.now(), value: '.'.repeat(size) + (isMatch ? 'needle' : '') };
      });
      await writeBatch(broker, 'mixed', records, { compression });
    }
  }
  const found = async (side: 'older' | 'newer') =>
    (await allPages(broker.consoleUrl, { search: 'NEEDLE' }, side)).map((row) => row.offset);
  expect(await found('newer')).toEqual(expected);
  expect(await found('older')).toEqual(expected.reverse());
});

test('a batch that decompresses to too much is a row that says so, and stops an export', async () => {
  await using broker = await startBroker({ console: true });
  const call = callerOf(broker.consoleUrl);
  const timestamp = Date.now();
  const settings = [{ name: 'max.message.bytes', value: '4000000' }];
  await call.post('/topics/create', { topic: 'bomb', settings });
  await writeBatch(broker, 'bomb', [{ timestamp, value: 'before' }]);
  await writeBatch(broker, 'bomb', [{ timestamp, value: Buffer.alloc(33 * 1024 * 1024) }], {
    compression: 'zstd',
  });
  await writeBatch(broker, 'bomb', [{ timestamp, value: 'after' }]);
  const { rows } = await pageOf(broker.consoleUrl, { topic: 'bomb' });
  expect(rows.map(({ kind }) => kind)).toEqual(['record', 'unreadable', 'record']);
  expect((await call.lines('/messages/export', { topic: 'bomb' })).at(-1).error).toContain(
    'bomb-0 near offset 1',
  );
});

test('a third export at the same time is rejected, until another has ended', async () => {
  await using broker = await startBroker();
  const platform = nodePlatform();
  const createClient = () => clientOf(platform, [broker.bootstrapServers]);
  const context: Partial<ConsoleContext> = { platform, createClient, getRegistry: () => undefined };
  const request = { query: new URLSearchParams(), signal: new AbortController().signal };
  async function start() {
    const pieces = messageExport.handle(context as ConsoleContext, request as HttpRequest);
    const iterator = pieces[Symbol.asyncIterator]();
    await iterator.next();
    return () => iterator.next();
  }
  const [endFirst, endSecond] = [await start(), await start()];
  await expect(start()).rejects.toMatchObject({ status: 429 });
  await endFirst();
  await Promise.all([endSecond(), (await start())()]);
});

test('at most four large records wait for clients that do not read them', async () => {
  await using broker = await startBroker({ topics: ['t'] });
  await broker.produce('t', [{ value: 'x'.repeat(500_000) }, { value: 'small' }]);
  const real = nodePlatform();
  const platform = { ...real, offload: inlineOffload(real.clock) };
  const client = clientOf(platform, [broker.bootstrapServers]);
  const context: Partial<ConsoleContext> = { platform, client, getRegistry: () => undefined };
  const read = async (offset: number, { signal }: AbortController) => {
    const query = new URLSearchParams(`topic=t&partition=0&offset=${offset}`);
    return record.handle(context as ConsoleContext, { query, signal } as HttpRequest);
  };
  const [stuck, later] = [new AbortController(), new AbortController()];
  for (let count = 0; count < 4; count++) await read(0, stuck);
  await expect(read(0, later)).rejects.toMatchObject({ status: 429 });
  expect(await read(1, later)).toMatchObject({ offset: 1 });
  stuck.abort();
  expect(await read(0, later)).toMatchObject({ offset: 0 });
  later.abort();
  client.close();
});

test('a batch of many megabytes is searched, shown in part, and exported whole', async () => {
  const settings = { 'max.message.bytes': 8_000_000 };
  await using broker = await startBroker({ console: true, topics: [{ topic: 'huge', settings }] });
  const call = callerOf(broker.consoleUrl);
  const value = `${Array.from({ length: 700_000 }, (_, at) => at)} needle`;
  await writeBatch(broker, 'huge', [{ timestamp: Date.now(), value }]);
  expect(idsOf((await pageOf(broker.consoleUrl, { search: 'needle' })).rows)).toEqual(['huge-0@0']);
  const { body } = await call.get('/messages/record', { topic: 'huge', partition: 0, offset: 0 });
  expect(body.detail).toMatchObject({ isCut: true, value: { size: value.length } });
  const [{ lines }] = await call.lines('/messages/export');
  expect(JSON.parse(lines).value === value).toBe(true);
});
