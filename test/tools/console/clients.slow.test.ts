import { once } from 'node:events';
import { connect } from 'node:net';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { startBroker, startCluster } from '../../../src';
import type { ClientRequests, Clients } from '../../../src/tools/admin/clients';
import { eventually } from '../../support/eventually';

async function get<T>(link: string | undefined, path: string): Promise<T> {
  const { origin, hash } = new URL(link ?? '');
  const headers = { authorization: `Bearer ${hash.replace('#token=', '')}` };
  return (await fetch(`${origin}/api${path}`, { headers })).json() as Promise<T>;
}

async function produce(brokers: readonly string[], clientId: string, acks: number) {
  const kafka = new Kafka({ brokers: [...brokers], clientId, logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  const messages = [0, 1, 2].map((partition) => ({ partition, value: 'a' }));
  await producer.send({ topic: 'orders', acks, messages });
  await producer.disconnect();
}

test('the clients of all nodes are shown, including those from before the console was opened', async () => {
  const topics = [{ topic: 'orders', partitions: 3, replicationFactor: 3 }];
  await using cluster = await startCluster({ nodes: 3, console: true, topics });
  const list = () => get<Clients>(cluster.consoleUrl, '/clients');
  // The console's own requests are left out, but its name hides nobody.
  await produce(cluster.brokers, 'ottla-console', 1);
  const path = '/clients/requests?clientId=ottla-console';
  const { requests } = await get<ClientRequests>(cluster.consoleUrl, path);
  const produced = requests.filter(({ api }) => api === 'Produce');
  expect(produced.map(({ nodeId }) => nodeId).sort()).toEqual([1, 2, 3]);
  expect(requests.map(({ api }) => api)).not.toContain('DescribeCluster');
  expect((await list()).clients.find(({ clientId }) => clientId === 'ottla-console')).toMatchObject(
    {
      errors: 0,
      principals: ['User:ANONYMOUS'],
      hints: [expect.stringContaining('acks=1'), expect.stringContaining('idempotence')],
    },
  );

  await cluster.node(3).kill();
  const { failures, clients } = await list();
  expect(failures).toEqual([{ nodeId: 3, message: 'broker 3 is not running' }]);
  expect(clients.map(({ clientId }) => clientId)).toContain('ottla-console');
});

test('a failed TLS handshake is shown until reset()', async () => {
  await using broker = await startBroker({ console: true, tls: true });
  const rejections = async () => (await get<Clients>(broker.consoleUrl, '/clients')).rejections;
  const socket = connect(broker.port, broker.host).resume();
  socket.write('GET / HTTP/1.1\r\n\r\n');
  await once(socket, 'close');
  expect(await eventually(async () => (await rejections())[0])).toMatchObject({
    kind: 'handshake',
    reason: expect.stringContaining('HTTP'),
    count: 1,
  });
  await broker.reset();
  expect(await rejections()).toEqual([]);
});
