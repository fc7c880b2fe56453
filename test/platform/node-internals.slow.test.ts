/**
 * Each use of a private part of Node.js has a fallback, so other tests pass even if a version
 * removes that part. These tests fail then. `npm run compat -- node` runs them on other versions.
 */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import tls from 'node:tls';
import { nodeDisk } from '../../src/platform/disk/node-disk';
import { silentLogger } from '../../src/platform/logging/logger';
import { nodeNetwork } from '../../src/platform/network/node-network';
import * as privateNode from '../../src/platform/node-internals';
import type { FileSender, Link, TlsSettings } from '../../src/platform/platform';
import { loadWithCache } from '../../src/platform/process/cached-code';
import { AUTHORITY, CLIENT, SERVER } from '../support/certificates';
import { eventually } from '../support/eventually';
import { skipOnWindows, skipUnlessLinux } from '../support/skip';

const HOST = '127.0.0.1';
const onUnix = skipOnWindows('sockets have no descriptors on Windows').test;
const onLinux = skipUnlessLinux('ottla uses sendfile only on Linux').test;

let cleanUps: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanUp of cleanUps.reverse()) await cleanUp();
  cleanUps = [];
  jest.restoreAllMocks();
});

async function listen(settings?: TlsSettings, readsInPlace = true) {
  const links: Link[] = [];
  const seen = { text: '', errors: 0 };
  const memory = Buffer.alloc(100);
  const network = nodeNetwork({ log: silentLogger, keepsProcessAlive: true, readsInPlace });
  const options = { host: HOST, port: 0, ...(settings && { tls: () => settings }) };
  const listening = await network.listen(options, (link) => {
    links.push(link);
    cleanUps.push(() => link.destroy());
    return {
      buffer: () => memory,
      received: (length) => {
        seen.text += memory.toString('latin1', 0, length);
      },
      ended: () => link.destroy(),
      closed: (error) => {
        if (error !== undefined) seen.errors += 1;
      },
    };
  });
  cleanUps.push(() => listening.close());
  return { port: listening.port, links, seen };
}

/** Returns when the server has received `a`. The client does not read. */
async function connected(settings?: TlsSettings, readsInPlace = true) {
  const emit = jest.spyOn(tls.Server.prototype, 'emit');
  const { port, links, seen } = await listen(settings, readsInPlace);
  const client = connect(port, settings !== undefined);
  client.write('a');
  await eventually(() => seen.text === 'a' || seen.errors > 0);
  const secured = emit.mock.calls.find(([event]) => String(event) === 'secureConnection');
  return { client, link: links[0] as Link, accepted: secured?.[1] as unknown as net.Socket, seen };
}

function connect(port: number, hasTls: boolean): net.Socket {
  const client = hasTls
    ? tls.connect({ host: HOST, port, ca: AUTHORITY, ...CLIENT })
    : net.connect(port, HOST);
  cleanUps.push(() => client.destroy());
  return client.setNoDelay().on('error', () => client.destroy());
}

/** On loopback the bytes arrive during the write, so a server that reads has them a turn later. */
async function deliver(client: net.Socket, text: string): Promise<void> {
  await new Promise((resolve) => client.write(text, resolve));
  await nextTurn();
  await nextTurn();
}

function temporaryDir(): string {
  // The directory of temporary files can be a tmpfs, from which ottla copies.
  const dir = mkdtempSync(join(process.platform === 'linux' ? '/var/tmp' : tmpdir(), 'ottla-'));
  cleanUps.push(() => rmSync(dir, { recursive: true }));
  return dir;
}

onUnix.each([
  ['without TLS', undefined],
  ['with TLS', SERVER],
])('a connection %s receives bytes without the stream', async (_name, settings) => {
  const { client, seen } = await connected(settings);
  const slowWay = jest.spyOn(net.Socket.prototype, 'push');
  client.write('b');
  await eventually(() => seen.text === 'ab');
  expect(slowWay.mock.contexts.filter((socket) => socket !== client)).toEqual([]);
});

onUnix('a connection writes to its descriptor', async () => {
  const { client, link } = await connected();
  expect(link.tryWrite?.(Buffer.from('answer'), 0, 6)).toBe(6);
  expect(String(await once(client, 'data'))).toBe('answer');
});

onLinux('a connection sends a file without a copy', async () => {
  const { client, link } = await connected();
  const path = join(temporaryDir(), 'records');
  writeFileSync(path, 'some records');
  const file = nodeDisk().open(path, 'read');
  cleanUps.push(() => file.close());
  expect(link.trySendFile?.(file as FileSender, 5, 7)).toBe(7);
  expect(String(await once(client, 'data'))).toBe('records');
});

test('a TLS connection reads nothing after `destroy`', async () => {
  const { client, link, accepted } = await connected(SERVER, false);
  // The link destroys its socket a turn later, and this test needs more turns.
  jest.spyOn(accepted, 'destroy').mockReturnValueOnce(accepted);
  link.destroy();
  await deliver(client, 'b');
  expect(accepted.bytesRead).toBe(1);
});

test("a paused TLS connection with 'data' events reads only once more", async () => {
  const { client, link, accepted } = await connected(SERVER, false);
  link.pause();
  for (const text of 'bcd') await deliver(client, text);
  expect(accepted.readableLength).toBe(1);
});

test('a TLS listener trusts a certificate in its store without the root CA', async () => {
  const { seen } = await connected({ ...SERVER, ca: CLIENT.cert, requestCert: true });
  expect(seen).toEqual({ text: 'a', errors: 0 });
});

test('the handshakes of a listener share one TLS server', async () => {
  const created = jest.spyOn(tls.Server.prototype, 'setSecureContext');
  expect((await connected(SERVER)).seen.text).toBe('a');
  expect(created).toHaveBeenCalledTimes(1);
});

test("cached code runs in the context of Jest's test file", () => {
  const dir = temporaryDir();
  writeFileSync(join(dir, 'bundle.js'), `module.exports = Array;\n// ${'0'.repeat(64)}`);
  const options = { dir, name: 'test', onOutdated: () => undefined, require };
  expect(loadWithCache('./bundle.js', options)).toBe(Array);
});

describe('without the internals of Node.js', () => {
  test('a socket stays as it is', () => {
    const socket = Object.freeze({}) as net.Socket;
    const onRead = { buffer: () => Buffer.alloc(1), callback: () => true };
    expect(privateNode.reopenWithOnRead(socket, onRead)).toBeUndefined();
    expect(privateNode.descriptorOf(socket)).toBe(-1);
    privateNode.decryptInto(socket, Buffer.alloc(1), () => true);
    privateNode.stopReading(socket);
    privateNode.stopReadingAhead(socket);
  });

  test('TLS handshakes still succeed and fail', async () => {
    Object.defineProperty(tls.TLSSocket.prototype, '_parent', {
      get: () => null,
      set: () => undefined,
      configurable: true,
    });
    cleanUps.push(() => Reflect.deleteProperty(tls.TLSSocket.prototype, '_parent'));
    const created = jest.spyOn(tls.Server.prototype, 'setSecureContext');
    const { port, seen } = await listen(SERVER);
    connect(port, true).write('a');
    connect(port, false).write('This is not TLS.');
    await eventually(() => seen.text === 'a' && seen.errors === 1);
    expect(created).toHaveBeenCalledTimes(3);
  });
});
