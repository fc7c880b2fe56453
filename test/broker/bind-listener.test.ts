import { warnOfUnknownHosts } from '../../src/broker/advertised-hosts';
import { bindListener } from '../../src/broker/bind-listener';
import { NodeListeners } from '../../src/broker/node-listeners';
import { MetadataImage } from '../../src/metadata/image/image';
import { NodeTls } from '../../src/security/tls/node-tls';
import type { ListenerOptions, Server } from '../../src/server/server';
import { type ListenerConfig, readListeners } from '../../src/settings/listeners';
import { testSettings } from '../support/settings';
import { startSingleNode } from '../support/single-node';
import { TestWorld } from '../support/world';

jest.mock('../../src/platform/network/host-names', () => ({
  addressesOf: async (host: string) => (host === 'known' ? ['10.0.0.1'] : []),
}));

/** The simulated network assigns its ports in this order. */
const [FIRST, SECOND] = [49_153, 49_154];

test.each([
  ['for controllers', `PLAINTEXT://one:${FIRST},OTHER://one:${SECOND},CONTROLLER://one:0`],
  ['for clients', `PLAINTEXT://one:${FIRST},OTHER://one:0,CONTROLLER://one:9093`],
])('a listener %s with port 0 does not get the port of another one', async (_, listeners) => {
  const world = new TestWorld();
  const node = await startSingleNode(world, world.machine('one'), {
    listeners,
    'advertised.listeners': listeners,
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,OTHER:PLAINTEXT,CONTROLLER:PLAINTEXT',
  });
  expect(node.listeners).toContainEqual(
    expect.objectContaining({ name: 'PLAINTEXT', port: FIRST }),
  );
  expect(new Set(node.listeners.map(({ port }) => port)).size).toBe(3);
  await world.outcome(node.stop());
});

/** A server that assigns the ports 1, 2, … and fails with the error codes for these addresses. */
function fakeServer(errors: Readonly<Record<string, string>> = {}) {
  const open = new Map<string, string>();
  let lastPort = 0;
  const server = {
    async listen({ name, host, port: wanted }: ListenerOptions) {
      const port = wanted || ++lastPort;
      const address = `${host} ${port}`;
      const code = open.has(address) ? 'EADDRINUSE' : (errors[address] ?? errors[host]);
      if (code !== undefined) throw Object.assign(new Error(code), { code });
      open.set(address, name);
      return { host, port, close: async () => void open.delete(address) };
    },
    async closeListener(name: string) {
      for (const [address, owner] of open) if (owner === name) open.delete(address);
    },
  };
  return { server: server as unknown as Server, addresses: () => [...open.keys()] };
}

const planFor = (host: string, port: number): ListenerConfig => ({
  name: 'A',
  host,
  port,
  protocol: 'PLAINTEXT',
  isForControllers: false,
  isAdvertised: true,
  advertised: { name: 'A', host, port },
});

describe('a listener', () => {
  test.each([
    ['localhost', {}, ['127.0.0.1 1', '::1 1'], 1],
    ['localhost', { '::1': 'EADDRNOTAVAIL' }, ['127.0.0.1 1'], 1],
    ['localhost', { '::1 1': 'EADDRINUSE' }, ['127.0.0.1 2', '::1 2'], 2],
    ['', {}, [':: 1'], 1],
    ['', { '::': 'EAFNOSUPPORT' }, ['0.0.0.0 2'], 2],
  ])('on %j with the errors %j opens %j', async (host, errors, expected, port) => {
    const { server, addresses } = fakeServer(errors);
    const bound = await bindListener(server, planFor(host, 0), {}, []);
    expect(addresses()).toEqual(expected);
    expect(bound).toMatchObject({ host: 'localhost', port, advertised: { host, port } });
  });

  test('releases a reserved port, and keeps an advertised one', async () => {
    const { server, addresses } = fakeServer();
    const plan = { ...planFor('one', 0), advertised: { name: 'A', host: 'proxy', port: 443 } };
    expect(await bindListener(server, plan, {}, [1])).toEqual({ ...plan, port: 2 });
    expect(addresses()).toEqual(['one 2']);
  });

  test.each([
    ['localhost', 80, { '::1': 'EADDRINUSE' }, 'because it is in use'],
    ['localhost', 0, { '::1': 'EADDRINUSE' }, 'because it is in use'],
    ['localhost', 0, { '::1 1': 'EACCES' }, 'has no permission'],
    ['', 80, { '::': 'EADDRINUSE' }, 'because it is in use'],
    ['', 80, { '::': 'EAFNOSUPPORT', '0.0.0.0': 'EACCES' }, 'permission to use every address'],
    ['far', 80, { far: 'EADDRNOTAVAIL' }, 'not an address of this machine'],
    ['far', 80, { far: 'ENOTFOUND' }, 'not an address of this machine'],
    ['far', 80, { far: 'EAI_AGAIN' }, 'not an address of this machine'],
    ['one', 80, { one: 'EMFILE' }, 'EMFILE'],
  ])('on %j and port %i with %j leaves nothing open', async (host, port, errors, message) => {
    const { server, addresses } = fakeServer(errors);
    await expect(bindListener(server, planFor(host, port), {}, [])).rejects.toThrow(message);
    expect(addresses()).toEqual([]);
  });
});

describe('dynamic listeners', () => {
  const STATIC = 'PLAINTEXT://one:9092,CONTROLLER://one:9093';
  const PROTOCOLS = 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,NEW:PLAINTEXT,NEXT:PLAINTEXT';
  const WITH_NEW = { listeners: `${STATIC},NEW://one:9094` };

  async function setUp(errors = {}) {
    const machine = new TestWorld().machine('one');
    const settings = testSettings({
      listeners: STATIC,
      'listener.security.protocol.map': PROTOCOLS,
    });
    const { server } = fakeServer(errors);
    const tls = new NodeTls(machine, settings, []);
    const image = () => MetadataImage.empty;
    const listeners = new NodeListeners(machine, settings, server, tls, image, []);
    await listeners.bind(readListeners(settings, () => 'one'));
    const change = (dynamic: Readonly<Record<string, string>>) => {
      settings.applyDynamic(new Map(Object.entries(dynamic)), new Map());
      return listeners.update();
    };
    const added = () => listeners.open.slice(2).map(({ name }) => name);
    const failures = () => machine.lines.map(({ fields }) => fields.reason);
    return { settings, listeners, tls, change, added, failures };
  }

  test('open once if updates overlap, and free their port for a successor', async () => {
    const { listeners, tls, change, added, failures } = await setUp();
    await Promise.all([change(WITH_NEW), listeners.update()]);
    expect(listeners.open.slice(2)).toMatchObject([{ name: 'NEW', isAdvertised: false }]);
    const remove = jest.spyOn(tls, 'remove');
    await change({ listeners: `${STATIC},NEXT://one:9094` });
    expect([added(), failures(), remove.mock.calls]).toEqual([['NEXT'], [], [['NEW']]]);
  });

  test('can still change after one could not open', async () => {
    const { change, added, failures } = await setUp({ 'one 9094': 'EADDRINUSE' });
    await change(WITH_NEW);
    await change({ listeners: `${STATIC},NEW://one:9095` });
    expect([added(), failures()]).toEqual([['NEW'], [expect.stringMatching('it is in use')]]);
  });

  test.each([
    ['', false],
    ['listener.name.new.', false],
    ['listener.name.next.', true],
  ])('with a rejected setting that has the prefix %j open: %s', async (prefix, isOpened) => {
    const { settings, listeners, change, added } = await setUp();
    const url = `${prefix}sasl.oauthbearer.jwks.endpoint.url`;
    const dynamic = { ...WITH_NEW, [url]: 'https://elsewhere.test' };
    const next = settings.withDynamic(new Map(Object.entries(dynamic)), new Map());
    expect(listeners.problemOf(next) === undefined).toBe(isOpened);
    await change(dynamic);
    expect(added()).toEqual(isOpened ? ['NEW'] : []);
  });

  test('need certificates that the open listeners can use', async () => {
    const { settings, listeners, tls } = await setUp();
    const check = jest.spyOn(tls, 'check');
    const next = settings.withDynamic(new Map(), new Map());
    expect(listeners.problemOf(next)).toBeUndefined();
    expect(check.mock.calls[0]?.[0]).toBe(next);
  });
});

test('only a host that is advertised to clients and does not resolve gets a warning', async () => {
  const { log, lines } = new TestWorld().machine('one');
  const listeners = [
    { ...planFor('internal', 1), isAdvertised: false },
    { ...planFor('controller', 2), isForControllers: true },
    planFor('localhost', 3),
    planFor('known', 4),
    { ...planFor('unknown', 5), host: 'known' },
  ];
  await warnOfUnknownHosts(listeners, log);
  expect(lines).toMatchObject([{ level: 'warn', fields: { listener: 'A', host: 'unknown' } }]);
});
