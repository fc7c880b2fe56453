// Uses each part of ottla that depends on the runtime: sockets, TLS, files, threads and timers.
import assert from 'node:assert';
import { Buffer } from 'node:buffer';
import { mkdtempSync } from 'node:fs';
import { test } from 'node:test';
import kafkajs from 'kafkajs';
import { connectBroker, startBroker, startCluster } from 'ottla';

const { CompressionTypes, Kafka, logLevel } = kafkajs;
const topics = ['orders'];

const clientOf = ({ brokers, security }) =>
  new Kafka({ brokers, ...security.kafkajs, logLevel: logLevel.NOTHING });

async function produce(broker, value, compression) {
  const producer = clientOf(broker).producer();
  await producer.connect();
  await producer.send({ topic: 'orders', compression, messages: [{ value }] });
  await producer.disconnect();
}

async function consume(broker) {
  const consumer = clientOf(broker).consumer({ groupId: 'readers' });
  await consumer.subscribe({ topics, fromBeginning: true });
  const value = await new Promise((resolve, reject) => {
    consumer.run({ eachMessage: async ({ message }) => resolve(message.value) }).catch(reject);
  });
  await consumer.disconnect();
  return value;
}

const LARGE = Buffer.alloc(900_000, 'abcdefg');

for (const [name, start, compression] of [
  ['a broker', () => startBroker({ topics })],
  [
    'a broker that validates on another thread',
    () => startBroker({ topics }),
    CompressionTypes.GZIP,
  ],
  ['a broker with TLS and users', () => startBroker({ topics, tls: true, users: ['alice'] })],
  ['a cluster', () => startCluster({ topics })],
  ['a broker in a child process', () => startBroker({ topics, process: true })],
]) {
  test(`${name} returns a large record unchanged`, async () => {
    const broker = await start();
    await produce(broker, LARGE, compression);
    assert.ok(LARGE.equals(await consume(broker)));
    await broker.stop();
  });
}

test('a data directory keeps its records', async () => {
  const dataDir = mkdtempSync('data-');
  const first = await startBroker({ topics, dataDir });
  await produce(first, 'one');
  await first.stop();
  const second = await startBroker({ dataDir });
  assert.strictEqual(String(await consume(second)), 'one');
  await second.stop();
});

test('the helpers work through the control port, also after a crash', async () => {
  const broker = await startBroker({ topics, control: true });
  const remote = await connectBroker(broker.controlUrl, { token: broker.controlToken });
  await remote.produce('orders', [{ value: 'old' }]);
  await remote.reset();
  await remote.produce('orders', [{ value: 'new' }]);
  await remote.kill();
  await remote.restart();
  assert.strictEqual(String(await consume(remote)), 'new');
  await broker.stop();
});

test('the worker process of the registry encodes a record', async () => {
  const broker = await startBroker({ topics, registry: true });
  const schema = { type: 'record', name: 'Order', fields: [{ name: 'id', type: 'int' }] };
  await fetch(`${broker.registryUrl}/subjects/orders-value/versions`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ schema: JSON.stringify(schema) }),
  });
  await broker.produce('orders', [{ value: { id: 1 } }], { schema: true });
  assert.strictEqual((await consume(broker)).toString('hex'), '000000000102');
  await broker.stop();
});
