import { connect as connectSocket, createServer, type Socket } from 'node:net';
import { Worker } from 'node:worker_threads';
import { nodeClock } from '../../../src/platform/clock/node-clock';
import { createLogger, silentLogger } from '../../../src/platform/logging/logger';
import { READ_BUDGET_BYTES } from '../../../src/platform/network/node-link';
import { nodeNetwork } from '../../../src/platform/network/node-network';
import type { Link, LinkOwner } from '../../../src/platform/platform';
import { FileDescriptors } from '../../../src/platform/process/file-descriptors';
import { AUTHORITY, CLIENT, SERVER } from '../../support/certificates';
import { eventually } from '../../support/eventually';
import { Recorder } from './network-contract';

const network = nodeNetwork({ log: silentLogger, keepsProcessAlive: true });
const HOST = '127.0.0.1';

const rawSocket = (port: number): Promise<Socket> =>
  new Promise((resolve, reject) => {
    const socket = connectSocket({ host: HOST, port }, () => resolve(socket));
    socket.on('error', reject);
  });

const FLOOD = `
  const { connect } = require('node:net');
  const { workerData } = require('node:worker_threads');
  const bytes = Buffer.alloc(4 * 1024 * 1024);
  const socket = connect(workerData, () => pour());
  socket.on('error', () => undefined);
  socket.on('close', () => process.exit());
  const pour = () => socket.write(bytes, pour);
`;

test('a socket with much data does not block other sockets', async () => {
  let bytesOfTurn = 0;
  let mostBytesOfTurn = 0;
  let bytesOfAll = 0;
  let flooded: Link | undefined;
  const listening = await network.listen({ host: HOST, port: 0 }, (link) => {
    flooded = link;
    const memory = Buffer.alloc(256 * 1024);
    return {
      buffer: () => memory,
      received: (length) => {
        if (bytesOfTurn === 0) setImmediate(endTurn);
        bytesOfTurn += length;
        bytesOfAll += length;
      },
      ended: () => undefined,
      closed: () => undefined,
    };
  });
  const endTurn = (): void => {
    mostBytesOfTurn = Math.max(mostBytesOfTurn, bytesOfTurn);
    bytesOfTurn = 0;
  };
  const workerData = { host: HOST, port: listening.port };
  const flood = new Worker(FLOOD, { eval: true, workerData });
  await eventually(() => bytesOfAll > 1024 * 1024 * 1024);
  flooded?.destroy();
  await listening.close();
  await flood.terminate();
  expect(mostBytesOfTurn).toBeLessThan(READ_BUDGET_BYTES + 256 * 1024);
});

test('the network is accepting from the turn after a new connection until none follows', async () => {
  const states: (boolean | undefined)[] = [];
  const recordThreeTurns = (): void => {
    states.push(network.isAccepting);
    if (states.length < 3) setImmediate(recordThreeTurns);
  };
  // CPU time could end the burst earlier.
  const cpuUsage = jest.spyOn(process, 'cpuUsage').mockReturnValue({ user: 0, system: 0 });
  const listening = await network.listen({ host: HOST, port: 0 }, () => {
    recordThreeTurns();
    return new Recorder();
  });
  const socket = await rawSocket(listening.port);
  await eventually(() => states.length === 3);
  socket.resetAndDestroy();
  await listening.close();
  cpuUsage.mockRestore();
  expect(states).toEqual([false, true, false]);
});

test('a connection reset is reported to the owner and not thrown', async () => {
  const owner = new Recorder();
  const listening = await network.listen({ host: HOST, port: 0 }, (link) => {
    owner.link = link;
    return owner;
  });
  const socket = await rawSocket(listening.port);
  socket.write('x');
  await eventually(() => owner.receivedBytes === 1);
  owner.link?.write(Buffer.alloc(1024 * 1024));
  socket.resetAndDestroy();
  await eventually(() => owner.isClosed);
  expect((owner.error as NodeJS.ErrnoException).code).toMatch(/ECONNRESET|EPIPE/);
  await listening.close();
});

test('with mutual TLS, the name of the peer is the subject of its certificate', async () => {
  const names: (string | undefined)[] = [];
  const tls = { key: SERVER.key, cert: SERVER.cert, ca: AUTHORITY };
  const settings = { ...tls, requestCert: true, rejectUnauthorized: false };
  const listening = await network.listen({ host: HOST, port: 0, tls: () => settings }, () => {
    const owner = new Recorder();
    return Object.assign(owner, { opened: (link: Link) => void names.push(link.peerName) });
  });
  const target = { host: HOST, port: listening.port };
  for (const identity of [CLIENT, {}]) {
    const owner = new Recorder();
    const before = names.length;
    owner.link = network.connect({ ...target, tls: { ...identity, ca: AUTHORITY } }, owner);
    await eventually(() => names.length > before);
    owner.link.destroy();
    await eventually(() => owner.isClosed);
  }
  await listening.close();
  expect(names).toEqual(['CN=client,OU=one\\, two,O=ottla tests,C=DE', undefined]);
});

test('an untrusted server certificate closes the connection with an error', async () => {
  const tls = { key: SERVER.key, cert: SERVER.cert };
  const listening = await network.listen(
    { host: HOST, port: 0, tls: () => tls },
    () => new Recorder(),
  );
  const owner = new Recorder();
  network.connect({ host: HOST, port: listening.port, tls: {} }, owner);
  await eventually(() => owner.isClosed);
  expect(owner.calls).toEqual(['closed']);
  expect(owner.error?.message).toMatch(/self-signed|unable to verify/);
  await listening.close();
});

test('a plaintext connection to a TLS port gets an error and disturbs no other connection', async () => {
  const accepted: Recorder[] = [];
  const tls = { key: SERVER.key, cert: SERVER.cert, ca: AUTHORITY };
  const listening = await network.listen({ host: HOST, port: 0, tls: () => tls }, () => {
    accepted.push(new Recorder());
    return accepted.at(-1) as Recorder;
  });
  const socket = await rawSocket(listening.port);
  socket.removeAllListeners('error').on('error', () => undefined);
  socket.write('GET / HTTP/1.1\r\n\r\n');
  await eventually(() => accepted[0]?.isClosed === true);
  expect(accepted[0]?.calls).toEqual(['closed']);
  expect(accepted[0]?.error).toMatchObject({ code: 'ERR_SSL_HTTP_REQUEST' });
  const owner = new Recorder();
  owner.link = network.connect({ host: HOST, port: listening.port, tls: { ca: AUTHORITY } }, owner);
  await eventually(() => owner.calls.includes('opened'));
  owner.link.destroy();
  await eventually(() => accepted[1]?.isClosed === true);
  await listening.close();
});

test.each([
  ['the owner', (link: Link | undefined) => link?.destroy(), undefined],
  [
    'the client',
    // The beginning of a TLS handshake.
    (_: unknown, socket: Socket) => socket.end(Buffer.from('1603010200', 'hex')),
    'ECONNRESET',
  ],
  // Load balancers do this.
  ['a client that only checks the port', (_: unknown, socket: Socket) => socket.end(), undefined],
])('%s can end a TLS handshake', async (_who, end, code) => {
  const owner = new Recorder();
  const tls = { key: SERVER.key, cert: SERVER.cert };
  const listening = await network.listen({ host: HOST, port: 0, tls: () => tls }, (link) => {
    owner.link = link;
    return owner;
  });
  const socket = await rawSocket(listening.port);
  await eventually(() => owner.link !== undefined);
  end(owner.link, socket);
  await eventually(() => owner.isClosed);
  expect(owner.calls).toEqual(['closed']);
  expect((owner.error as NodeJS.ErrnoException | undefined)?.code).toBe(code);
  socket.destroy();
  await listening.close();
});

test('new TLS settings apply to new connections', async () => {
  let tls = { key: SERVER.key, cert: SERVER.cert };
  const listening = await network.listen({ host: HOST, port: 0, tls: () => tls }, () => {
    return new Recorder();
  });
  const connect = async (): Promise<Recorder> => {
    const owner = new Recorder();
    const target = { host: HOST, port: listening.port };
    owner.link = network.connect({ ...target, tls: { ca: AUTHORITY } }, owner);
    await eventually(() => owner.calls.length > 0);
    return owner;
  };
  const before = await connect();
  // This certificate is only valid for clients.
  tls = CLIENT;
  const after = await connect();
  expect(before.calls).toEqual(['opened']);
  expect(after.error).toMatchObject({ code: 'INVALID_PURPOSE' });
  before.link?.destroy();
  await listening.close();
});

test.each(['plain', 'TLS'])('%s connections leave descriptors for files', async (kind) => {
  const lines: string[] = [];
  const crowded = nodeNetwork({
    log: createLogger((_level, event) => lines.push(event), nodeClock()),
    keepsProcessAlive: true,
    // This limit leaves no descriptors for connections.
    descriptors: new FileDescriptors(3),
  });
  const tls = kind === 'TLS' ? { key: SERVER.key, cert: SERVER.cert } : undefined;
  const where = { host: HOST, port: 0, tls: tls && (() => tls) };
  const listening = await crowded.listen(where, () => {
    throw new Error('it was accepted');
  });
  for (let count = 0; count < 2; count++) {
    const owner = new Recorder();
    const trust = tls === undefined ? {} : { tls: { rejectUnauthorized: false } };
    network.connect({ host: HOST, port: listening.port, ...trust }, owner);
    await eventually(() => owner.isClosed);
  }
  await listening.close();
  expect(lines).toEqual(['new connections are rejected: too many are open, raise ulimit -n']);
});

test('an unknown host closes the connection with an error', async () => {
  const owner = new Recorder();
  network.connect({ host: 'no.such.host.invalid', port: 1 }, owner);
  await eventually(() => owner.isClosed);
  expect((owner.error as NodeJS.ErrnoException).code).toMatch(/ENOTFOUND|EAI_AGAIN/);
});

test('a connection can be destroyed while it is being established', async () => {
  const silent = createServer(() => undefined);
  await new Promise<void>((resolve) => silent.listen(0, HOST, resolve));
  const { port } = silent.address() as { port: number };
  const owner = new Recorder();
  const link = network.connect({ host: HOST, port, tls: {} }, owner);
  link.destroy();
  await eventually(() => owner.isClosed);
  expect(owner.calls).toEqual(['closed']);
  silent.close();
});

describe.each(['TLSv1.2', 'TLSv1.3'] as const)('with %s', (maxVersion) => {
  test.each([
    ['server', 'opened'],
    ['server', 'received'],
    ['client', 'opened'],
    ['client', 'received'],
  ])('the %s can destroy its link in `%s`, and gets no more callbacks', async (side, moment) => {
    const calls: Record<string, string[]> = { server: [], client: [] };
    const ownerOf = (name: string, linkOf: () => Link): LinkOwner => {
      const note = (call: string): void => {
        calls[name]?.push(call);
        if (name === side && call === moment) linkOf().destroy();
        else if (call === 'opened') linkOf().write(Buffer.alloc(100_000));
      };
      return {
        opened: () => note('opened'),
        buffer: () => Buffer.alloc(1000),
        received: () => note('received'),
        ended: () => linkOf().destroy(),
        closed: () => note('closed'),
      };
    };
    const tls = { ...SERVER, maxVersion };
    const listening = await network.listen({ host: HOST, port: 0, tls: () => tls }, (accepted) =>
      ownerOf('server', () => accepted),
    );
    const link: Link = network.connect(
      { host: HOST, port: listening.port, tls: { ca: AUTHORITY } },
      ownerOf('client', () => link),
    );
    await eventually(() => Object.values(calls).every((one) => one.includes('closed')));
    await listening.close();
    expect(calls[side]).toEqual([...new Set(['opened', moment]), 'closed']);
  });
});
