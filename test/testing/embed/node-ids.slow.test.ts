import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { connectBroker, startCluster } from '../../../src';

jest.setTimeout(120_000);

test('the ids of a cluster also count up from broker.id, the old name of node.id', async () => {
  const cluster = await startCluster({ nodes: 2, settings: { 'broker.id': 7 } });
  await cluster.stop();
  expect(cluster.nodes.map(({ nodeId }) => nodeId)).toEqual([7, 8]);
});

test.each([
  [{ 'node.id': -1 }, /node.id must be a number from 0/],
  [{ 'node.id': 2 ** 31 - 2 }, /node.id must be a number from 0 to 2147483645/],
  [{ 'node.id': 'first' }, /node.id/],
  [{ 'node.id': 0, 'broker.id': 1 }, /remove broker.id/],
])('a cluster rejects %j', async (settings, message) => {
  await expect(startCluster({ settings })).rejects.toThrow(message);
});

test('the helpers do not take the node id 0 for a missing one', async () => {
  const settings = { 'node.id': 0 };
  const options = { settings, topics: ['orders:1'], control: true, waitTimeout: 60_000 };
  const cluster = await startCluster(options);
  const kafka = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  const send = () => producer.send({ topic: 'orders', messages: [{ value: 'tea' }] });
  const states = () => cluster.nodes.map(({ nodeId, state }) => `${nodeId} ${state}`);
  try {
    const remote = await connectBroker(cluster.controlUrl, { token: cluster.controlToken });
    await remote.moveLeader('orders', 0, { to: 1 });
    await remote.inject({ api: 'Produce', node: 0, latency: 1 });
    await producer.connect();
    await send();
    expect(await remote.requests({ api: 'Produce', node: 0 })).toEqual([]);
    expect((await remote.requests({ api: 'Produce' })).filter(({ fault }) => fault)).toEqual([]);

    expect(await remote.moveLeader('orders', 0, { to: 0 })).toBe(0);
    await send();
    const [request] = await remote.requests({ api: 'Produce', node: 0 });
    expect(request).toMatchObject({ node: 0, fault: expect.any(String) });
    expect(await remote.moveCoordinator({ group: 'billing', to: 0 })).toBe(0);

    await remote.pause(0);
    expect(cluster.node(0).state).toBe('paused');
    await remote.resume(0);
    await remote.kill(0);
    expect(states()).toEqual(['0 stopped', '1 running', '2 running']);
    await remote.reset();
    expect(states()).toEqual(['0 running', '1 running', '2 running']);
    expect(await remote.messages('orders')).toEqual([]);
  } finally {
    await producer.disconnect();
    await cluster.stop();
  }
});
