import { idOf, named, toSettings } from '../../../src/broker/plan/node-plan';
import type { StartFlags } from '../../../src/cli/commands/start-options';
import { nodeRandom } from '../../../src/platform/crypto/node-random';
import { hostAndPort } from '../../../src/settings/listeners';
import { ComposeFiles } from './files';

const place = new ComposeFiles();
afterAll(() => place.end());
afterEach(() => jest.restoreAllMocks());

async function plan(services: object, given: StartFlags = {}) {
  const clusters = await place.setups({ services }, { data: place.path('data'), ...given });
  return clusters.map((setups) => ({
    nodes: setups.map(({ plan }) => ({ nodeId: Number(idOf(plan)), properties: toSettings(plan) })),
    topics: setups.flatMap(({ plan }) => plan.topics),
    bootstrapServers: setups
      .flatMap(({ plan, mainListener }) => named(plan.listeners, mainListener) ?? [])
      .map(hostAndPort)
      .join(),
  }));
}

const broker = (name: string, port: number, environment: object = {}) => ({
  image: 'confluentinc/cp-kafka',
  ports: [`${port}:9094`],
  environment: {
    KAFKA_ZOOKEEPER_CONNECT: 'zk:2181',
    KAFKA_LISTENERS: 'PLAINTEXT://:9092,OUT://:9094',
    KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://${name}:9092,OUT://localhost:${port}`,
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'PLAINTEXT:PLAINTEXT,OUT:PLAINTEXT',
    ...environment,
  },
});

test('brokers keep their ids, settings and published ports, and stay on this machine', async () => {
  const [cluster] = await plan({
    a: broker('a', 1, { KAFKA_BROKER_ID: 7, KAFKA_BROKER_RACK: 'r' }),
    b: broker('b', 2),
  });
  const all = cluster?.nodes.map(({ properties }) => Object.fromEntries(properties));
  expect(cluster?.bootstrapServers).toBe('localhost:1,localhost:2');
  expect(all).toMatchObject([
    {
      'node.id': '7',
      'broker.rack': 'r',
      'log.dirs': place.path('data/a'),
      'offsets.topic.replication.factor': '2',
    },
    { 'node.id': '1001', 'log.dirs': place.path('data/b') },
  ]);
  const addresses = all?.flatMap(({ listeners = '' }) =>
    listeners.split(',').map((one) => one.split('://')[1]),
  );
  expect(new Set(addresses).size).toBe(5);
  expect(addresses?.filter((address) => !/^localhost:[1-9]/.test(address ?? ''))).toEqual([]);
});

test.each([
  ['bitnamilegacy/kafka:3.4', '5'],
  ['confluentinc/cp-kafka', undefined],
])("the image %s decides whether Bitnami's names count", async (image, bytes) => {
  const environment = { ALLOW_PLAINTEXT_LISTENER: 'yes', KAFKA_MAX_MESSAGE_BYTES: 5 };
  const [cluster] = await plan({
    a: { ...broker('a', 1, environment), image },
    b: broker('b', 2),
  });
  expect(cluster?.nodes[0]?.properties.get('message.max.bytes')).toBe(bytes);
});

test('--port moves the brokers', async () => {
  const [cluster] = await plan({ a: broker('a', 1), b: broker('b', 2) }, { port: '7' });
  expect(cluster?.bootstrapServers).toBe('localhost:7,localhost:8');
});

test('brokers with other ZooKeeper paths are other clusters, with their own topics', async () => {
  const clusters = await plan({
    a: broker('a', 1),
    b: broker('b', 2, { KAFKA_ZOOKEEPER_CONNECT: 'zk:2181/other' }),
    c: broker('c', 3),
    init: {
      command: 'kafka-topics --bootstrap-server b:9092 --create --topic t --replication-factor 3',
    },
  });
  expect(clusters).toMatchObject([
    { bootstrapServers: 'localhost:1,localhost:3', topics: [] },
    { bootstrapServers: 'localhost:2', topics: [{ topic: 't', replicationFactor: 1 }] },
  ]);
});

test('ZooKeeper paths with the same parent are other clusters', async () => {
  const clusters = await plan({
    a: broker('a', 1, { KAFKA_ZOOKEEPER_CONNECT: 'zk:2181/kafka/a' }),
    b: broker('b', 2, { KAFKA_ZOOKEEPER_CONNECT: 'zk:2181/kafka/b' }),
  });
  expect(clusters).toHaveLength(2);
});

test('nodes of Redpanda form a cluster with their seed', async () => {
  const node = (id: number, ...flags: string[]) => ({
    image: 'redpandadata/redpanda:v24.1.1',
    ports: [`${id + 1}:9092`],
    command: ['redpanda start', `--node-id ${id}`, ...flags],
  });
  const clusters = await plan({ a: node(0), b: node(1, '--seeds "a:33145"') });
  expect(clusters).toMatchObject([
    { bootstrapServers: 'localhost:1,localhost:2', nodes: [{ nodeId: 0 }, { nodeId: 1 }] },
  ]);
});

test.each<[object, object, StartFlags, RegExp]>([
  [
    { KAFKA_BROKER_ID: 1 },
    broker('b', 2, { KAFKA_BROKER_ID: 1 }),
    {},
    /service b: .*id 1 too.*KAFKA_BROKER_ID/,
  ],
  [{ CLUSTER_ID: 'x' }, broker('b', 2, { CLUSTER_ID: 'y' }), {}, /service b: CLUSTER_ID must be x/],
  [{}, broker('b', 1), {}, /service b: ports has 1, which a publishes too/],
  [
    { KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 3 },
    broker('b', 2),
    {},
    /service a: .*only 2 brokers/,
  ],
  [{}, broker('b', 2), { host: '0.0.0.0' }, /'host' is only for single nodes/],
])('the error in %j %j %j is named', async (ofFirst, b, options, message) => {
  await expect(plan({ a: broker('a', 1, ofFirst), b }, options)).rejects.toThrow(message);
});

test.each(['PLAINTEXT', 'SASL_PLAINTEXT'])(
  'controllers without a protocol are refused if clients use %s',
  async (protocol) => {
    const node = (id: number) =>
      broker(`n${id}`, id, {
        KAFKA_NODE_ID: id,
        KAFKA_PROCESS_ROLES: 'broker,controller',
        KAFKA_CONTROLLER_QUORUM_VOTERS: '1@n1:9093,2@n2:9093',
        KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
        KAFKA_LISTENERS: 'PLAINTEXT://:9092,OUT://:9094,CONTROLLER://:9093',
        KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: `PLAINTEXT:${protocol},OUT:${protocol}`,
      });
    await expect(plan({ n1: node(1), n2: node(2) })).rejects.toThrow('no protocol for CONTROLLER');
  },
);

test('the directory of a single node is left alone', async () => {
  place.file('', 'single/meta.properties');
  await expect(
    plan({ a: broker('a', 1), b: broker('b', 2) }, { data: place.path('single') }),
  ).rejects.toThrow('data of a single node');
});

test('nodes whose only voter has no host are separate clusters', async () => {
  const node = (name: string, port: number) =>
    broker(name, port, {
      KAFKA_NODE_ID: 0,
      KAFKA_PROCESS_ROLES: 'broker,controller',
      KAFKA_CONTROLLER_QUORUM_VOTERS: '0@:9093',
      KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
      KAFKA_LISTENERS: 'PLAINTEXT://:9092,OUT://:9094,CONTROLLER://:9093',
    });
  expect(await plan({ a: node('a', 1), b: node('b', 2) })).toHaveLength(2);
});

test('two runs of a file get different ports, even with the same random numbers', async () => {
  const planPorts = async () => {
    let nextNumber = 0;
    jest.spyOn(nodeRandom, 'below').mockImplementation((bound) => nextNumber++ % bound);
    const services = { a: broker('a', 1), b: broker('b', 2) };
    const setups = await place.setups({ services }, { port: '0' });
    return setups.flat().flatMap(({ plan }) => plan.listeners.map(({ port }) => port));
  };
  const ports = [...(await planPorts()), ...(await planPorts())];
  expect(ports).toEqual([...new Set(ports)]);
});
