/** What happens to a connection before its first ordinary request. */
import type { SaslListener } from '../../src/security/sasl/sasl-listener';
import { ClientAddresses } from '../../src/server/client-addresses';
import type { ListenerOptions } from '../../src/server/server';
import { testSettings } from '../support/settings';
import { TestWorld } from '../support/world';
import { heartbeatBytes, setUp } from './connection/test-server';
import { RawClient } from './support/raw-client';

const PORT = 9094;
const SASL = {
  protocol: 'SASL_PLAINTEXT',
  sasl: { maxReceiveBytes: 50_000 } as SaslListener,
} as const;

async function listen(security: Pick<ListenerOptions, 'protocol' | 'sasl' | 'tls'>) {
  const { world, node, server } = await setUp();
  const listener = { name: 'SECURE', type: 'broker', host: 'node', port: PORT } as const;
  await world.outcome(server.listen({ ...listener, ...security }));
  const { network } = world.machine('stranger');
  return {
    world,
    server,
    async connect(): Promise<RawClient> {
      const client = new RawClient(network, 'node', PORT);
      await world.advance(10);
      return client;
    },
    reasons: () => node.lines.map(({ fields }) => fields.reason),
  };
}

test('a client that does not authenticate within 30 s is closed', async () => {
  const { world, connect, reasons } = await listen(SASL);
  const client = await connect();
  await world.advance(29_000);
  expect(client.isClosed).toBe(false);
  await world.advance(2000);
  expect([client.isClosed, reasons()]).toEqual([true, ['the client did not authenticate in time']]);
});

test('if clients hold too much memory before they authenticate, the oldest is closed', async () => {
  const { world, connect, reasons } = await listen(SASL);
  const clients = [await connect(), await connect(), await connect()];
  for (const client of clients) {
    client.link.write(heartbeatBytes('g'.repeat(32_000), 1).subarray(0, 30_000));
    await world.advance(10);
  }
  expect(clients.map(({ isClosed }) => isClosed)).toEqual([true, false, false]);
  expect(reasons()).toEqual(['clients that have not authenticated use too much memory']);
});

describe('with TLS', () => {
  const alice = { type: 'User', name: 'alice' };
  const principalOf = (name: string | undefined) => (name === 'CN=alice' ? alice : undefined);
  const TLS = { protocol: 'SSL', tls: { server: {}, principalOf } } as const;

  test('a client that does not finish the handshake within 30 s is closed', async () => {
    const { world, connect, reasons } = await listen(TLS);
    const client = await connect();
    await world.advance(29_000);
    expect(client.isClosed).toBe(false);
    await world.advance(2000);
    expect(client.isClosed).toBe(true);
    expect(reasons()).toEqual(['the client did not finish the TLS handshake']);
  });

  test('the certificate names the user, and a name without a rule is closed', async () => {
    const { world, server, connect } = await listen(TLS);
    const [known, unknown] = [await connect(), await connect()];
    const [first, second] = server.connections;
    first?.opened({ ...known.link, peerName: 'CN=alice' });
    second?.opened({ ...unknown.link, peerName: 'CN=mallory' });
    await world.advance(10);
    expect(unknown.isClosed).toBe(true);
    await world.advance(60_000);
    expect([known.isClosed, first?.session.principal]).toEqual([false, alice]);
  });
});

describe('the address of a broker in a container', () => {
  const OWN = { host: '172.18.0.2', port: 9092 };
  const [GATEWAY, NEIGHBOUR] = ['172.18.0.1', '172.18.0.3'];
  const ROUTES = 'eth0\t00000000\t010012AC\t0003\t0\t0\t0\t00000000\t0\t0\t0';
  const AUTO = { 'ottla.advertised.listeners.auto': true, 'ottla.published.ports': '19092' };
  const WILDCARD = { host: '0.0.0.0', protocol: 'PLAINTEXT' } as const;

  test.each([
    ['on the host', GATEWAY, WILDCARD, AUTO, { host: 'localhost', port: 19_092 }],
    ['in the same container', '127.0.0.1', WILDCARD, AUTO, { host: 'localhost', port: 9092 }],
    ['in another container', NEIGHBOUR, WILDCARD, AUTO, OWN],
    ['with TLS', NEIGHBOUR, { ...WILDCARD, protocol: 'SSL' }, AUTO, undefined],
    ['of a listener with a name', NEIGHBOUR, { ...WILDCARD, host: 'kafka' }, AUTO, undefined],
    ['without the setting', GATEWAY, WILDCARD, {}, undefined],
  ] as const)('suits a client %s', (_, client, listener, settings, expected) => {
    const machine = new TestWorld().machine('one');
    const files = { ...machine.files, readFile: () => Buffer.from(ROUTES) };
    const addresses = new ClientAddresses({ ...machine, files }, testSettings(settings));
    const address = addresses.ownAddress(listener, client, OWN);
    expect(address).toEqual(expected && { nodeId: 1, ...expected });
  });
});
