import { connect } from 'node:net';
import { connectBroker, startBroker, startCluster } from '../../../src';
import { LONG_TIMEOUT } from '../helpers/support';

const acceptsConnections = (port: number) =>
  new Promise<boolean>((resolve) => {
    const socket = connect(port, '127.0.0.1', () => resolve(Boolean(socket.destroy())));
    socket.on('error', () => resolve(false));
  });

test('restarts at the same time all resolve, whether the broker runs or not', async () => {
  await using broker = await startBroker({ control: true });
  const remote = await connectBroker(broker.controlUrl, { token: broker.controlToken });
  await broker.produce('orders', [{ value: 'tea' }], LONG_TIMEOUT);
  for (const before of ['resume', 'kill', 'pause'] as const) {
    await broker[before]();
    await Promise.all([broker.restart(), broker.restart(), remote.restart(), remote.restart()]);
    expect(await broker.messages('orders', LONG_TIMEOUT)).toHaveLength(1);
  }
  await Promise.all([broker.restart(), broker.reset(), broker.restart()]);
  await Promise.all([broker.reset(), broker.restart()]);
  expect(await broker.messages('orders', LONG_TIMEOUT)).toEqual([]);
});

test('of three overlapping calls on a node, the last one decides its state', async () => {
  await using cluster = await startCluster({ nodes: 1 });
  const node = cluster.node(1);
  const names = ['restart', 'stop', 'kill'] as const;
  const orders = names.flatMap((a) => names.flatMap((b) => names.map((c) => [a, b, c])));
  for (const order of orders) {
    if (node.state === 'stopped') await node.restart();
    const results = await Promise.allSettled(order.map((name) => node[name]()));
    // Only a restart that a later call has cancelled rejects.
    const expected = order.map((name, index) =>
      name === 'restart' && order.slice(index).some((later) => later !== 'restart')
        ? 'Node 1 was stopped before it had started.'
        : 'done',
    );
    expect([order, results.map((one) => ('reason' in one ? one.reason.message : 'done'))]).toEqual([
      order,
      expected,
    ]);
    const isRunning = order[2] === 'restart';
    expect([order, node.state]).toEqual([order, isRunning ? 'running' : 'stopped']);
    if (isRunning) expect(await acceptsConnections(node.port)).toBe(true);
  }
});

test('a kill ends a node that waits for its controlled shutdown', async () => {
  const settings = { 'broker.session.timeout.ms': 3_600_000 };
  await using cluster = await startCluster({ nodes: 2, topics: ['orders:2'], settings });
  const node = cluster.node(2);
  node.partition();
  const stopping = node.stop();
  node.kill();
  expect(await acceptsConnections(node.port)).toBe(false);
  await stopping;
  node.heal();
  expect(() => node.partition(3)).toThrow('no node 3');
});

test('all nodes of a running cluster can restart twice at the same time', async () => {
  await using cluster = await startCluster();
  await cluster.produce('orders', [{ value: 'tea' }], LONG_TIMEOUT);
  await Promise.all([...cluster.nodes, ...cluster.nodes].map((node) => node.restart()));
  expect(await cluster.waitForMessages('orders', 1, LONG_TIMEOUT)).toHaveLength(1);
});
