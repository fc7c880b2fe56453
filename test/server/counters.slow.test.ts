import type { KafkaNode } from '../../src/broker/node';
import { ApiVersions } from '../../src/protocol/apis/api-versions';
import { DeleteTopics } from '../../src/protocol/apis/delete-topics';
import { Metadata } from '../../src/protocol/apis/metadata';
import { Errors } from '../../src/protocol/errors';
import { ApiCounters, DURATION_BOUNDS_MS } from '../../src/server/counters';
import { countConnections } from '../../src/tools/metrics/node-series';
import { batchOf, startObservedNode } from '../tools/observer/support';

const apiOf = ({ counters }: KafkaNode, api: string) =>
  counters.apis.find(({ name }) => name === api);

test('a topic counts records and bytes, and its sum outlives it', async () => {
  const { node, admin, createTopic } = await startObservedNode();
  const { counters } = node;
  const batch = batchOf('a', 'b', 'c');
  await admin.produce('orders', batch);
  await admin.fetch('orders');
  await admin.fetch('orders', 1);
  const expected = { messagesIn: 3, bytesIn: batch.length, bytesOut: batch.length };
  expect(counters.topics.get('orders')).toEqual({
    ...expected,
    replicationBytesOut: 0,
    produceRequests: 1,
    failedProduceRequests: 0,
    fetchRequests: 2,
    failedFetchRequests: 0,
  });
  expect((await admin.inspect({ kind: 'rates' })).topics).toEqual([
    { topic: 'orders', ...expected },
  ]);

  await admin.ask(DeleteTopics, 5, { topicNames: ['orders'], timeoutMs: 1000 });
  await createTopic('orders');
  expect(counters.topics.size).toBe(0);
  expect(counters.allTopics()).toMatchObject(expected);
  counters.reset();
  expect(counters.allTopics().bytesIn).toBe(0);
  expect(counters.apis).toEqual([]);
});

test('an invalid record is a failed Produce request, but a batch that is too large is not', async () => {
  const { node, admin, createTopic } = await startObservedNode();
  await createTopic('compacted', [
    { name: 'cleanup.policy', value: 'compact' },
    { name: 'max.message.bytes', value: '200' },
  ]);
  await admin.produce('compacted', batchOf('without a key'));
  await admin.produce('compacted', batchOf('x'.repeat(300)));
  expect(node.counters.topics.get('compacted')).toMatchObject({
    produceRequests: 2,
    failedProduceRequests: 1,
    messagesIn: 0,
  });
});

test('unknown topics get no counters, but their errors count, also in a large response', async () => {
  const { node, admin } = await startObservedNode();
  await admin.produce('missing', batchOf('a'));
  await admin.fetch('missing');
  const topics = Array.from({ length: 3000 }, (_, index) => ({ name: `missing-${index}` }));
  await admin.ask(Metadata, 9, { topics, allowAutoTopicCreation: false });
  expect(node.counters.topics.size).toBe(0);
  const unknown = (api: string) => apiOf(node, api)?.errors.get(Errors.UNKNOWN_TOPIC_OR_PARTITION);
  expect(['Produce', 'Fetch', 'Metadata'].map(unknown)).toEqual([1, 1, 3000]);
});

test('the duration of a request includes its wait', async () => {
  const { node, admin } = await startObservedNode();
  await admin.fetch('orders', 0, { maxWaitMs: 200 });
  expect(apiOf(node, 'Fetch')?.buckets[DURATION_BOUNDS_MS.indexOf(256)]).toBe(1);
});

test('a duration is in the first bucket whose bound it does not exceed', () => {
  for (const durationMs of [0, 1, 2, 3, 4, 5, 32_768, 32_769, 2 ** 31]) {
    const counters = new ApiCounters('Fetch');
    counters.add(durationMs);
    const bucket = [...DURATION_BOUNDS_MS, Infinity].findIndex((bound) => durationMs <= bound);
    expect(counters.buckets.indexOf(1)).toBe(bucket);
  }
});

test('clients cannot create any number of software names, or long ones', async () => {
  const { world, node, connect } = await startObservedNode();
  for (let index = 0; index < 110; index++) {
    const software = {
      clientSoftwareName: `${index}`.padEnd(500, 'x'),
      clientSoftwareVersion: '1',
    };
    (await connect()).send(ApiVersions, 3, software);
  }
  await world.advance(10);
  const { byListener, bySoftware } = countConnections(node);
  expect(byListener.get('PLAINTEXT')).toBe(111);
  expect(bySoftware).toHaveLength(101);
  expect(bySoftware.at(-1)).toEqual({ name: 'other', version: 'other', count: 11 });
  expect(Math.max(...bySoftware.map(({ name }) => name.length))).toBe(64);
});
