import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connectBroker, startBroker, startCluster } from 'ottla';
import { receive, send } from './support.mjs';

test('kafkajs writes to a broker in memory and reads from it', async (t) => {
  const broker = await startBroker({ topics: ['orders'], control: true });
  t.after(() => broker.stop());
  await send(broker, 'orders', 'one');
  assert.equal(await receive(broker, 'orders'), 'one');
  const remote = await connectBroker(broker.env.OTTLA_URL, { token: broker.env.OTTLA_TOKEN });
  assert.equal((await remote.messages('orders')).length, 1);
});

test('every compression works', async (t) => {
  const codecs = ['gzip', 'snappy', 'lz4', 'zstd'];
  const broker = await startBroker({
    topics: codecs.map((topic) => ({ topic, settings: { 'compression.type': topic } })),
  });
  t.after(() => broker.stop());
  const value = 'many words '.repeat(10_000);
  for (const topic of codecs) {
    await send(broker, topic, value);
    const [message] = await broker.messages(topic, { as: 'string', timeout: 60_000 });
    assert.equal(message.value, value);
  }
});

test('kafkajs writes to a cluster in memory and reads from it', async (t) => {
  const cluster = await startCluster({ topics: ['orders'] });
  t.after(() => cluster.stop());
  await send(cluster, 'orders', 'one');
  assert.equal(await receive(cluster, 'orders'), 'one');
});
