/** What a reset does to topics, offsets and commits. */
import { createConnection } from 'node:net';
import {
  ApiVersions,
  DeleteRecords,
  Fetch,
  ListOffsets,
  Metadata,
} from '../../../src/protocol/apis';
import { errorName } from '../../../src/protocol/errors';
import { fetchedRecords } from '../../../src/protocol/records/fetched';
import { NO_BYTES } from '../../../src/protocol/schema';
import { requestBytes } from '../../server/support/raw-client';
import { eventually } from '../../support/eventually';
import { ask, connect } from '../embed/cluster-requests';
import { adminOf, atEnd, consumerOf, contents, LONG_TIMEOUT, messages, oneBroker } from './support';

/** A consumer without a group. It returns the values, or else the name of the error. */
async function fetcherOf(port: number, topic = 't') {
  const channel = await connect(port);
  atEnd(() => channel.close());
  return async (offset: number, wait = { maxWaitMs: 0, minBytes: 1 }) => {
    const partitions = [{ partition: 0, fetchOffset: BigInt(offset), partitionMaxBytes: 10_000 }];
    const response = await channel.request(Fetch, 11, { ...wait, topics: [{ topic, partitions }] });
    const { errorCode = -1, records } = response.responses[0]?.partitions[0] ?? {};
    if (errorCode !== 0) return errorName(errorCode);
    const fetched = fetchedRecords(records ?? NO_BYTES, offset, []).records;
    return fetched.map(({ value }) => Buffer.from(value ?? [])).join('');
  };
}

test('what a reset has removed is a gap for a consumer, but what DeleteRecords removes is not', async () => {
  const broker = await oneBroker({ settings: { 'ottla.fetch.max.wait.ms': 100_000 } });
  await broker.produce('t', messages(...'abc'));
  const fetch = await fetcherOf(broker.port);
  const waiting = fetch(1, { maxWaitMs: 100_000, minBytes: 2000 });
  await eventually(async () => (await broker.requests({ api: 'Fetch' })).length === 1);
  await broker.reset();
  await broker.produce('t', messages('d'.repeat(2000)));
  expect(await waiting).toMatch(/^d*$/);

  await broker.kill();
  await broker.reset();
  await broker.produce('t', messages(...'ef'));
  const again = await fetcherOf(broker.port);
  expect([await again(1), await contents(broker)]).toEqual(['ef', ['4:e', '5:f']]);
  const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset: 5n }] }];
  await ask(broker.port, DeleteRecords, { topics, timeoutMs: 30_000 });
  expect([await again(1), await again(4)]).toEqual(Array(2).fill('OFFSET_OUT_OF_RANGE'));
});

test('offsets continue only in the topics in which a running consumer has a position', async () => {
  const names = ['fetched', 'looked-up', 'described', 'unused'];
  const settings = { 'cleanup.policy': 'compact' };
  const broker = await oneBroker({ topics: names.map((topic) => ({ topic, settings })) });
  const produce = async () => {
    for (const name of names) await broker.produce(name, [{ key: 'k', value: 'a' }]);
  };
  await produce();
  await (await fetcherOf(broker.port, 'fetched'))(0);
  const lookUp = async (name: string, clientSoftwareName: string) => {
    const channel = await connect(broker.port);
    atEnd(() => channel.close());
    await channel.request(ApiVersions, 3, { clientSoftwareName, clientSoftwareVersion: '1' });
    const partitions = [{ partitionIndex: 0, currentLeaderEpoch: 0, timestamp: -1n }];
    await channel.request(ListOffsets, 4, { replicaId: -1, topics: [{ name, partitions }] });
  };
  await lookUp('looked-up', 'apache-kafka-java');
  await lookUp('described', 'librdkafka');
  await (await adminOf(broker)).fetchTopicOffsets('described');
  await broker.reset();
  await produce();
  const all = await Promise.all(names.map((name) => contents(broker, name)));
  expect(all).toEqual([['1:a'], ['1:a'], ['0:a'], ['0:a']]);
});

test('a consumer that closes with a request behind its waiting Fetch does not count as running', async () => {
  const broker = await oneBroker({ settings: { 'ottla.fetch.max.wait.ms': 100_000 } });
  await broker.produce('t', messages('a'));
  const partitions = [{ partition: 0, fetchOffset: 1n, partitionMaxBytes: 10_000 }];
  const fetch = { maxWaitMs: 300, minBytes: 1, topics: [{ topic: 't', partitions }] };
  const socket = createConnection(broker.port, '127.0.0.1');
  socket.write(Buffer.concat([requestBytes(Fetch, 11, fetch), requestBytes(ApiVersions, 0, {})]));
  await eventually(async () => (await broker.requests({ api: 'Fetch' })).length === 1);
  socket.destroy();
  await broker.reset();
  await broker.produce('t', messages('b'));
  expect(await contents(broker)).toEqual(['0:b']);
});

test('topics stay with their partitions and settings, unless the option deletes them', async () => {
  const broker = await oneBroker();
  const settings = { 'cleanup.policy': 'compact' };
  await broker.createTopics([{ topic: 'created', partitions: 3, settings }, 'read']);
  await broker.produce('created', [{ key: 'k', value: 'a' }]);
  await broker.produce('automatic', messages('a'));
  await (await fetcherOf(broker.port, 'read'))(0);
  const topics = async () =>
    (await ask(broker.port, Metadata, { topics: null })).topics
      .map(({ name, partitions }) => `${name}:${partitions.length}`)
      .sort();
  await broker.reset();
  expect(await topics()).toEqual(['automatic:1', 'created:3', 'read:1', 't:1']);
  expect(await contents(broker, 'created')).toEqual([]);
  // Only a compacted topic rejects this.
  await expect(broker.produce('created', messages('no key'))).rejects.toThrow('INVALID_RECORD');
  await expect(broker.createTopics(['created'])).rejects.toThrow('deleteTopics');
  await broker.reset({ deleteTopics: true });
  expect(await topics()).toEqual(['read:1', 't:1']);
  await expect(broker.reset({ delete: true } as never)).rejects.toThrow('deleteTopics');
});

test('after a reset, the commit of a member is stored even if it is beyond the end', async () => {
  const broker = await oneBroker();
  const { consumer } = await consumerOf(broker);
  await broker.reset();
  await consumer.commitOffsets([{ topic: 't', partition: 0, offset: '7' }]);
  const [group] = await broker.groups(LONG_TIMEOUT);
  expect(group?.partitions).toMatchObject([{ committedOffset: 7 }]);
});
