import { type ApiName, connectBroker, type RunningCluster, startCluster } from '../../../src';
import { consume, LONG_TIMEOUT, producerOf, valuesOf, withValues } from './support';

let cluster: RunningCluster;

beforeAll(async () => {
  cluster = await startCluster({
    control: true,
    users: ['alice'],
    settings: {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:alice',
      'offsets.topic.num.partitions': 2,
      'transaction.state.log.num.partitions': 1,
    },
  });
});
afterAll(() => cluster.stop());

test('requests between nodes bypass faults and are not in the journal', async () => {
  await cluster.inject({ resetConnection: true });
  await cluster.produce('replicated', withValues('a'), LONG_TIMEOUT);
  expect(await cluster.requests()).toEqual([]);
  expect(await cluster.faults()).toEqual([]);
  await cluster.removeFaults();
});

test('clients follow a moved leader and moved coordinators', async () => {
  const topic = 'moved';
  const producer = await producerOf(cluster, { transactionalId: 'pay' });
  const send = async (value: string) => {
    const transaction = await producer.transaction();
    await transaction.send({ topic, messages: [{ value }] });
    await transaction.commit();
  };
  await send('a');
  const { values } = await consume(cluster, 'billing', topic);
  await cluster.waitForMessages(topic, 1, LONG_TIMEOUT);
  await cluster.waitForIdle('billing', LONG_TIMEOUT);
  const moves = {
    Produce: await cluster.moveLeader(topic, 0, LONG_TIMEOUT),
    OffsetCommit: await cluster.moveCoordinator({ group: 'billing', ...LONG_TIMEOUT }),
  };
  await send('b');
  await cluster.waitForMessages(topic, 2, LONG_TIMEOUT);
  await cluster.waitForIdle('billing', LONG_TIMEOUT);
  expect([...new Set(values)]).toEqual(['a', 'b']);
  const InitProducerId = await cluster.moveCoordinator({ transactionalId: 'pay', ...LONG_TIMEOUT });
  await (await producerOf(cluster, { transactionalId: 'pay' })).transaction();
  for (const [api, node] of Object.entries({ ...moves, InitProducerId })) {
    const requests = await cluster.requests({ api: api as ApiName });
    expect(requests[0]?.node).not.toBe(node);
    expect(requests.at(-1)).toMatchObject({ node, error: null });
  }
  expect([...new Set((await cluster.requests()).map(({ clientId }) => clientId))]).toEqual([
    'shop',
  ]);
});

test('helpers wait for a new leader after a kill, and use the node after its restart', async () => {
  const remote = await connectBroker(cluster.controlUrl, { token: cluster.controlToken });
  const to = cluster.activeController?.nodeId === 1 ? 2 : 1;
  await cluster.produce('killed', withValues('a'), LONG_TIMEOUT);
  await remote.moveLeader('killed', 0, { to, ...LONG_TIMEOUT });
  const waiting = remote.waitForMessages('killed', 3, LONG_TIMEOUT);
  await expect(remote.kill()).rejects.toThrow('the id of a node');
  await remote.kill(to);
  await cluster.produce('killed', withValues('b'), LONG_TIMEOUT);
  await remote.restart(to);
  await cluster.moveLeader('killed', 0, { to, ...LONG_TIMEOUT });
  expect(valuesOf(await cluster.messages('killed', LONG_TIMEOUT))).toEqual(['a', 'b']);
  await cluster.produce('killed', withValues('c'), LONG_TIMEOUT);
  expect(valuesOf(await waiting)).toEqual(['a', 'b', 'c']);
});
