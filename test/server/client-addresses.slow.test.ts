import type { AnyApi, ResponseOf } from '../../src/protocol/api';
import { DescribeCluster, ListGroups, Metadata } from '../../src/protocol/apis';
import { FindCoordinator } from '../../src/protocol/apis/find-coordinator';
import { withDefaults } from '../../src/protocol/codec/codec';
import { startSingleNode } from '../support/single-node';
import { TestWorld } from '../support/world';
import { RawClient } from './support/raw-client';

const OWN = '172.18.0.2';
const GATEWAY = '172.18.0.1';
const NEIGHBOUR = '172.18.0.3';
const FAR = '192.168.65.1';
const ROUTES = [
  'Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT',
  'eth0\t00000000\t010012AC\t0003\t0\t0\t0\t00000000\t0\t0\t0',
  'eth0\t000012AC\t00000000\t0001\t0\t0\t0\t0000FFFF\t0\t0\t0',
].join('\n');
const AUTO = { 'ottla.advertised.listeners.auto': 'true' };
const advertising = (address: string) => ({ 'advertised.listeners': `PLAINTEXT://${address}` });

interface Container {
  readonly kernel?: string;
  readonly variables?: Record<string, string>;
}

async function start(settings: Record<string, string>, container: Container = {}) {
  const { kernel = '6.1.0-amd64', variables = {} } = container;
  const world = new TestWorld();
  const machine = world.machine(OWN);
  const readFile = (path: string) => Buffer.from(path === '/proc/net/route' ? ROUTES : kernel);
  await startSingleNode(
    world,
    { ...machine, variables, files: { ...machine.files, readFile } },
    {
      listeners: 'PLAINTEXT://:9092,CONTROLLER://localhost:9093',
      'offsets.topic.num.partitions': '1',
      ...settings,
    },
  );
  const clientAt = (host: string) => {
    const { network } = host === OWN ? machine : world.machine(host);
    const ask: Ask = async (api, version, body) => {
      const client = new RawClient(network, OWN, 9092);
      client.send(api, version, withDefaults(api.request, body as never) as never);
      await world.advance(200);
      return client.response(api, version);
    };
    const bootstrap = async (times: number, name: string | null, creates = true) => {
      const topics = name === null ? null : [{ name }];
      for (let count = 0; count < times; count++) {
        await ask(Metadata, 9, { topics, allowAutoTopicCreation: creates });
      }
    };
    return { ask, bootstrap };
  };
  const hints = () => machine.lines.filter(({ event }) => event.startsWith('client bootstraps'));
  return { world, clientAt, hints };
}

type Ask = <A extends AnyApi>(api: A, version: number, body: object) => Promise<ResponseOf<A>>;

describe('without advertised.listeners', () => {
  const published = { ...AUTO, 'ottla.published.ports': '19092' };
  const desktop = { kernel: '6.10.14-linuxkit' };
  const pod = { ...desktop, variables: { KUBERNETES_SERVICE_HOST: '10.96.0.1' } };
  const named = { ...AUTO, listeners: 'PLAINTEXT://kafka:9092,CONTROLLER://localhost:9093' };

  test.each<[string, string, string, Record<string, string>, Container?]>([
    ['on the host', 'localhost:9092', GATEWAY, AUTO],
    ['on the host, with another port', 'localhost:19092', GATEWAY, published],
    ['in another container', `${OWN}:9092`, NEIGHBOUR, published],
    ['in the same container', `${OWN}:9092`, OWN, published],
    ['in a routed network', `${OWN}:9092`, FAR, published],
    ['on a Mac', 'localhost:19092', FAR, published, desktop],
    ['in another container on a Mac', `${OWN}:9092`, NEIGHBOUR, published, desktop],
    ['in Kubernetes', `${OWN}:9092`, FAR, AUTO, pod],
    ['in another container, if the listener has a name,', 'kafka:9092', NEIGHBOUR, named],
    ['on the host, if the listener has a name,', 'localhost:9092', GATEWAY, named],
    ['of a broker outside the image', 'one:9092', GATEWAY, {}],
    ['of a broker that has the setting', 'k:1', GATEWAY, { ...AUTO, ...advertising('k:1') }],
  ])('a client %s gets %s in all responses', async (_, expected, host, settings, ...[other]) => {
    const { ask } = (await start(settings, other)).clientAt(host);
    const nodes = [
      ...(await ask(Metadata, 9, { topics: [] })).brokers,
      ...(await ask(DescribeCluster, 0, {})).brokers,
      await ask(FindCoordinator, 3, { key: 'g' }),
    ];
    expect(nodes.map(({ host, port }) => `${host}:${port}`)).toEqual(Array(3).fill(expected));
  });

  test.each(['x', '0', '70000', '19092:9093', 'localhost:19092'])(
    'the published port %s is rejected with the name of the environment variable',
    async (port) => {
      await expect(start({ ...AUTO, 'ottla.published.ports': port })).rejects.toThrow(
        /OTTLA_PUBLISHED_PORT.*like 19092:9092/,
      );
    },
  );
});

describe('the hint about a wrong address', () => {
  test.each([
    ['another port', GATEWAY, AUTO, /set OTTLA_PUBLISHED_PORT/],
    ['an unreachable host', NEIGHBOUR, advertising('k.example:9092'), /advertised\.listeners/],
  ])('is logged once if a client of %s keeps bootstrapping', async (_, host, settings, fix) => {
    const { world, clientAt, hints } = await start(settings);
    const client = clientAt(host);
    await client.bootstrap(4, 'orders');
    expect(hints()).toEqual([]);
    await client.bootstrap(4, 'orders');
    await world.advance(120_000);
    await client.bootstrap(8, 'orders');
    expect(hints()).toMatchObject([
      { fields: { clientHost: host, fix: expect.stringMatching(fix) } },
    ]);
  });

  test.each([
    ['localhost:9092', NEIGHBOUR],
    ['kafka:9092', GATEWAY],
  ])('is logged if %s goes to %s, which bootstraps only once', async (advertised, host) => {
    const { world, clientAt, hints } = await start(advertising(advertised));
    await clientAt(host).bootstrap(1, null);
    await world.advance(6_000);
    expect(hints()).toMatchObject([{ level: 'warn', fields: { advertised } }]);
  });

  test('is not logged if the client connects, for example through a proxy', async () => {
    const { world, clientAt, hints } = await start(advertising('localhost:8666'));
    const client = clientAt(NEIGHBOUR);
    await client.bootstrap(1, 'orders');
    await client.ask(ListGroups, 0, {});
    await client.bootstrap(10, 'orders');
    await world.advance(60_000);
    expect(hints()).toEqual([]);
  });

  test.each([
    ['127.0.0.1', '::1', 0],
    ['::1', '127.0.0.1', 0],
    ['::1', '127.0.0.2', 1],
  ])(
    'if a client bootstraps from %s and connects from %s, it is logged %d times',
    async (first, second, times) => {
      const { clientAt, hints } = await start(advertising('k.example:9092'));
      await clientAt(second).ask(ListGroups, 0, {});
      await clientAt(first).bootstrap(10, 'orders');
      expect(hints()).toMatchObject(Array(times).fill({ fields: { clientHost: first } }));
    },
  );

  test.each([
    ['lists the topics in a loop', null],
    ['waits for a missing topic', 'missing'],
  ])('is not logged for a client that %s', async (_, topic) => {
    const { world, clientAt, hints } = await start(advertising('kafka:9092'));
    await clientAt(NEIGHBOUR).bootstrap(10, topic, false);
    await world.advance(60_000);
    expect(hints()).toEqual([]);
  });

  test.each([
    ['a health check in the container', OWN, 'localhost:19092', 0],
    ['a health check in another container', NEIGHBOUR, 'kafka:9092', 0],
    ['an admin client in another container', NEIGHBOUR, 'kafka:19092', 1],
    ['an admin client on the host', GATEWAY, 'localhost:9092', 1],
  ])('if %s (%s) asks only for %s, it is logged %d times', async (_, host, advertised, times) => {
    const { clientAt, hints } = await start(advertising(advertised));
    const { ask } = clientAt(host);
    for (let count = 0; count < 10; count++) await ask(Metadata, 9, { topics: [] });
    expect(hints()).toHaveLength(times);
  });

  test('is not logged for an idle client that refreshes its metadata', async () => {
    const { world, clientAt, hints } = await start(advertising('kafka:9092'));
    const client = clientAt(NEIGHBOUR);
    for (let count = 0; count < 6; count++) {
      await client.bootstrap(1, 'orders');
      await world.advance(30_000);
    }
    expect(hints()).toEqual([]);
  });
});
