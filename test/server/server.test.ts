/** When the server admits, pauses and closes a connection. */
import type { SaslListener } from '../../src/security/sasl/sasl-listener';
import { RequestMemoryPool } from '../../src/server/connection/memory-pool';
import type { ListenerOptions } from '../../src/server/server';
import { heartbeat, heartbeatBytes, setUp, sync } from './connection/test-server';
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

  test('with SASL, the certificate neither names the user nor needs a rule', async () => {
    const { world, server, connect } = await listen({ ...TLS, ...SASL, protocol: 'SASL_SSL' });
    const [known, unknown] = [await connect(), await connect()];
    const [first, second] = server.connections;
    first?.opened({ ...known.link, peerName: 'CN=alice' });
    second?.opened({ ...unknown.link, peerName: 'CN=mallory' });
    await world.advance(10);
    expect([first?.session.principal.name, unknown.isClosed]).toEqual(['ANONYMOUS', false]);
  });

  test('the log explains an error of TLS, but after the handshake only a misuse', async () => {
    const { server, connect, reasons } = await listen(TLS);
    const { link } = await connect();
    await connect();
    await connect();
    const [handshaking, reset, misused] = server.connections;
    const errorWith = (code: string) => Object.assign(new Error('failed'), { code });
    handshaking?.closed(errorWith('ECONNRESET'));
    for (const open of [reset, misused]) open?.opened({ ...link, peerName: 'CN=alice' });
    reset?.closed(errorWith('ECONNRESET'));
    misused?.closed(errorWith('TOO_MANY_KEY_UPDATES'));
    expect(reasons().filter(Boolean)).toEqual([
      expect.stringMatching('during the TLS handshake'),
      expect.stringMatching('changes its TLS keys too often'),
    ]);
  });
});

describe('clients that do not read', () => {
  const MIB = 1024 * 1024;

  test('have their responses counted until they read them', async () => {
    const { world, server, connect } = await setUp();
    const clients = [await connect(), await connect()];
    for (const client of clients) {
      client.link.pause();
      sync(client, 'large');
    }
    await world.advance(10);
    const [first] = server.connections;
    expect(first?.unsentBytes).toBeGreaterThan(0);
    expect(server.unsentBytes).toBe(2 * (first?.unsentBytes ?? 0));
    for (const client of clients) client.link.resume();
    await world.advance(100);
    expect(server.unsentBytes).toBe(0);
  });

  test('are closed after 2 s, the largest first, until the others hold 128 MiB', async () => {
    const { world, server, connect } = await setUp();
    const sizes = [60, 90, 68, 70, 200];
    const clients: RawClient[] = [];
    while (clients.length < sizes.length) clients.push(await connect());
    for (const [at, connection] of [...server.connections].entries()) {
      jest.spyOn(connection, 'unsentBytes', 'get').mockReturnValue((sizes[at] ?? 0) * MIB);
    }
    const closed = () => sizes.filter((_, at) => clients[at]?.isClosed);
    await world.advance(1800);
    expect(closed()).toEqual([]);
    heartbeat(clients.at(-1) as RawClient, 'active');
    await world.advance(1500);
    expect(closed()).toEqual([90, 70]);
  });
});

test('idle connections are still closed after the server has had none', async () => {
  const { world, connect } = await setUp({ maxIdleMs: 3000 });
  for (let round = 0; round < 2; round++) {
    const client = await connect();
    await world.advance(8000);
    expect(client.isClosed).toBe(true);
  }
});

test('two calls that close the server both wait for its connections', async () => {
  const { world, server, connect } = await setUp();
  await connect();
  const counts = [server.close(), server.close()].map(async (closing) => {
    await closing;
    return server.connectionCount;
  });
  expect(await world.outcome(Promise.all(counts))).toEqual([0, 0]);
});

describe('a throttled connection', () => {
  async function throttled() {
    const context = await setUp();
    const client = await context.connect();
    const [connection] = context.server.connections;
    connection?.throttle(500);
    return { ...context, client, connection };
  }

  test('waits for the latest throttle time', async () => {
    const { world, executed, client, connection } = await throttled();
    connection?.throttle(900);
    heartbeat(client, 'g');
    await world.advance(800);
    expect(executed).toEqual([]);
    await world.advance(200);
    expect(executed).toEqual(['g']);
  });

  test.each([0, 1])('whose client ends after %i requests is served and closed', async (count) => {
    const { world, client } = await throttled();
    if (count > 0) heartbeat(client, 'g');
    client.link.end();
    await world.advance(600);
    expect([client.responses().length, client.isClosed]).toEqual([count, true]);
  });
});

test('a connection has at most 1000 requests in flight', async () => {
  const { world, pending, executed, connect } = await setUp();
  const client = await connect();
  sync(client, 'released');
  client.link.write(Buffer.concat(Array(1010).fill(heartbeatBytes('g', 1))));
  await world.advance(100);
  expect(executed).toHaveLength(1000);
  pending[0]?.respond();
  await world.advance(100);
  expect(client.responses()).toHaveLength(1011);
});

test('a connection reads nothing while it has to wait for memory, and then continues', async () => {
  const { world, server, executed, connect } = await setUp();
  const client = await connect();
  const [connection] = server.connections;
  const mustWait = jest.spyOn(RequestMemoryPool.prototype, 'mustWait').mockReturnValue(true);
  connection?.onMemoryChanged();
  mustWait.mockRestore();
  heartbeat(client, 'g');
  await world.advance(100);
  expect([executed, connection?.session.isReadingPaused]).toEqual([[], true]);
  connection?.onMemoryChanged();
  await world.advance(100);
  expect([executed, connection?.session.isReadingPaused]).toEqual([['g'], false]);
});
