import { startBroker, startCluster } from '../../../src';
import { PARTITIONS_PER_TURN } from '../../../src/tools/admin/partition-contents';
import { eventually } from '../../support/eventually';
import { callerOf, commitFor } from './topics-support';

test('many topics arrive in small lines, each topic once', async () => {
  const names = Array.from({ length: 2 * PARTITIONS_PER_TURN + 1 }, (_, index) => `topic-${index}`);
  await using broker = await startBroker({
    console: true,
    topics: names,
  });
  const lines = await callerOf(broker.consoleUrl).lines('/topics');
  expect(lines.map(({ topics }) => topics.length)).toEqual([
    PARTITIONS_PER_TURN,
    PARTITIONS_PER_TURN,
    1,
  ]);
  expect(
    lines
      .flatMap(({ topics }) => topics)
      .map(({ topic }) => topic)
      .sort(),
  ).toEqual(names.sort());
});

test('after a node is killed, the statistics of its partitions are unknown and the others stay', async () => {
  await using cluster = await startCluster({ console: true });
  const call = callerOf(cluster.consoleUrl);
  await call.post('/topics/create', { topic: 'single', partitions: 3, replicas: 1 });
  await call.post('/topics/create', { topic: 'copied', partitions: 3, replicas: 3 });
  await cluster.produce('copied', [{ value: 'a' }]);
  await commitFor(cluster, 'billing', 'single', 0, 0, 0);
  await cluster.node(2).kill();
  await eventually(async () => {
    const rows = (await call.lines('/topics')).flatMap(({ topics }) => topics);
    expect(Object.fromEntries(rows.map((one) => [one.topic, one]))).toMatchObject({
      single: { offline: 1, underReplicated: 0, messages: null, bytes: null },
      copied: { offline: 0, underReplicated: 3, messages: 1 },
    });
    const readers = (await call.lines('/topics/readers')).flatMap((line) => line.readers);
    expect(readers).toMatchObject([{ group: 'billing', topic: 'single', unread: null }]);
    return true;
  });
  const { body } = await call.get('/topics/detail', { topic: 'single' });
  expect(body.partitions.map(({ end }: { end: number | null }) => end).sort()).toEqual([
    0,
    0,
    null,
  ]);
});
