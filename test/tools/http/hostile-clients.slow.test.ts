/** No client of an HTTP port may keep the event loop to itself, or fill the memory. */
import { once } from 'node:events';
import { IncomingMessage } from 'node:http';
import { connect, Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { deferred } from '../../../src/base/deferred';
import { silentLogger } from '../../../src/platform/logging/logger';
import type { ListeningSocket } from '../../../src/platform/platform';
import { startHttpServer } from '../../../src/tools/http/server';
import { createJsonResponse, type Route } from '../../../src/tools/http/types';
import { eventually } from '../../support/eventually';

const MIB = 1024 * 1024;
/** More than the buffers of the operating system take. */
const LARGE = Buffer.alloc(16 * MIB);

let release = deferred();
let started = 0;
let left = 0;
async function* pieces() {
  yield 'piece';
}
const ROUTES: Route[] = [
  { method: 'GET', path: '/small', handle: () => createJsonResponse('1') },
  { method: 'GET', path: '/large', handle: () => ({ status: 200, headers: {}, body: LARGE }) },
  { method: 'PUT', path: '/body', maxBodyBytes: 16 * MIB, handle: () => createJsonResponse('1') },
  {
    method: 'PUT',
    path: '/slow',
    maxBodyBytes: 8 * MIB,
    async handle({ signal }) {
      started++;
      signal.addEventListener('abort', () => left++);
      await release.promise;
      return createJsonResponse('1');
    },
  },
  {
    method: 'GET',
    path: '/shared',
    async handle() {
      started++;
      await release.promise;
      return { status: 200, headers: {}, body: pieces() };
    },
  },
];

let server: ListeningSocket;
const sockets: Socket[] = [];
beforeEach(async () => {
  [release, started, left] = [deferred(), 0, 0];
  const mounts = [{ prefix: '', guards: [], routes: ROUTES }];
  const options = { host: '127.0.0.1', port: 0, mounts, log: silentLogger, maxHeldBytes: MIB };
  server = await startHttpServer(options);
});
afterEach(async () => {
  jest.restoreAllMocks();
  for (const socket of sockets.splice(0)) socket.destroy();
  await server.close();
});

const head = (line: string, headers = '') => `${line} HTTP/1.1\r\nHost: a\r\n${headers}\r\n`;

/** Resolves when the server has accepted all of them. It may reset them later. */
async function open(count: number): Promise<Socket[]> {
  const opened = Array.from({ length: count }, () =>
    connect(server.port, '127.0.0.1').on('error', () => undefined),
  );
  sockets.push(...opened);
  for (const socket of opened) socket.write(head('GET /small'));
  await Promise.all(opened.map((socket) => once(socket, 'data').then(() => socket.pause())));
  return opened;
}

/** Resolves with all that the server sends until it closes the connection. */
const rest = (socket: Socket) =>
  new Promise<string>((resolve) => {
    let text = '';
    socket.on('close', () => resolve(text)).setEncoding('latin1');
    socket.on('data', (piece) => (text += piece)).resume();
  });

/** By how much `count` grows in one turn of the event loop at most, until `work` is done. */
async function mostPerTurn(count: () => number, work: Promise<unknown>): Promise<number> {
  let isDone = false;
  void work.then(() => (isDone = true));
  let most = 0;
  for (let before = count(); !isDone; before = count()) {
    await nextTurn();
    most = Math.max(most, count() - before);
  }
  return most;
}

const CHUNKED = 'Transfer-Encoding: chunked\r\nConnection: close\r\n';
const CHUNKS = `${'1\r\na\r\n'.repeat(2000)}0\r\n\r\n`;

test.each([
  ['pipelined requests', head('GET /small').repeat(1000)],
  ['pipelined requests for no route', head('GET /').repeat(1000)],
  [
    'requests behind a body',
    head('PUT /body', 'Content-Length: 5000\r\n') + 'a'.repeat(5000) + head('GET /').repeat(1000),
  ],
  ['tiny chunks', head('PUT /body', CHUNKED) + CHUNKS],
])('a turn parses only a few of the %s of many connections', async (_, text) => {
  const clients = await open(8);
  // The parser calls this for each chunk, and at the end of each request.
  const { mock } = jest.spyOn(IncomingMessage.prototype, 'push');
  for (const client of clients) client.write(text);
  const most = await mostPerTurn(() => mock.calls.length, Promise.all(clients.map(rest)));
  expect(most).toBeGreaterThan(0);
  expect(most).toBeLessThan(3000);
});

test('requests that have waited for the same result get their responses over several turns', async () => {
  const clients = await open(50);
  for (const client of clients) client.write(head('GET /shared', 'Connection: close\r\n'));
  while (started < clients.length) await nextTurn();
  const { mock } = jest.spyOn(Socket.prototype, 'write');
  const answered = () => new Set(mock.contexts).size;
  const most = mostPerTurn(answered, Promise.all(clients.map(rest)));
  release.resolve();
  expect(await most).toBeLessThanOrEqual(16);
});

test('connections that are reset together are closed over several turns', async () => {
  const clients = await open(50);
  for (const client of clients) client.write(head('GET /shared'));
  while (started < clients.length) await nextTurn();
  const { mock } = jest.spyOn(AbortController.prototype, 'abort');
  for (const client of clients) client.resetAndDestroy();
  const count = () => mock.calls.length;
  const closed = eventually(() => count() === clients.length);
  expect(await mostPerTurn(count, closed)).toBeLessThanOrEqual(16);
});

test.each([
  ['no Host', 'GET /small HTTP/1.1\r\n\r\n'],
  ['an unknown Expect', head('GET /small', 'Expect: x\r\n')],
])('requests with %s count as pipelined requests too', async (_, text) => {
  const [client] = (await open(1)) as [Socket];
  expect(await rest(client.end(text.repeat(17)))).toBe('');
});

/** Resolves when the server has accepted all of them. They have sent nothing. */
async function openSilent(count: number) {
  const opened: { socket: Socket; answer: Promise<string> }[] = [];
  while (opened.length < count) {
    const socket = connect(server.port, '127.0.0.1').on('error', () => undefined);
    sockets.push(socket);
    opened.push({ socket, answer: rest(socket) });
    await once(socket, 'connect');
  }
  await open(1);
  return opened;
}

test('the oldest of 601 idle connections is closed', async () => {
  const closed = (await open(1)).map(rest);
  await openSilent(599);
  expect(await Promise.all(closed)).toEqual(['']);
});

test('500 clients that connect at once get their responses, and learn not to stay idle', async () => {
  const clients = await openSilent(500);
  for (const { socket } of clients) socket.end(head('GET /small'));
  const answers = await Promise.all(clients.map(({ answer }) => answer));
  expect(answers.filter((text) => text.includes('200 OK')).length).toBe(500);
  expect(answers[0]).toMatch(/connection: close/i);
});

test('the server does not parse far beyond a request that waits', async () => {
  const [client] = (await open(1)) as [Socket];
  const { mock } = jest.spyOn(IncomingMessage.prototype, 'push');
  const long = head('GET /small', `Long: ${'a'.repeat(10_000)}\r\n`);
  client.write(head('GET /shared') + long.repeat(10) + head('GET /small', 'Connection: close\r\n'));
  for (let turn = 0; turn < 200 || started === 0; turn++) await nextTurn();
  expect(mock.calls.length).toBeLessThanOrEqual(3);
  release.resolve();
  expect((await rest(client)).match(/200 OK/g)).toHaveLength(12);
});

test('of the clients that do not read large responses, only one keeps its connection', async () => {
  const clients = await open(3);
  for (const client of clients) client.write(head('GET /large', 'Connection: close\r\n'));
  await Promise.all(clients.map((client) => once(client, 'readable')));
  const texts = await Promise.all(clients.map(rest));
  expect(texts.filter(({ length }) => length > LARGE.length)).toHaveLength(1);
});

test('of the clients that never finish large bodies, only one keeps its connection', async () => {
  const clients = await open(2);
  const start = head('PUT /body', `Content-Length: ${4 * MIB}\r\nConnection: close\r\n`);
  for (const client of clients) client.write(start + 'a'.repeat(4 * MIB - 1));
  const texts = clients.map(rest);
  await Promise.race(texts);
  for (const client of clients) client.write('a');
  expect((await Promise.all(texts)).filter((text) => text.includes('200 OK'))).toHaveLength(1);
});

const put = (path: string, length: number, headers = '') =>
  head(`PUT ${path}`, `Content-Length: ${length}\r\nConnection: close\r\n${headers}`);

async function responseTo(text: string): Promise<string> {
  const [client] = (await open(1)) as [Socket];
  client.write(text);
  return rest(client);
}

test('large bodies count until their routes end, and leave memory for small ones and for others', async () => {
  for (const count of [1, 2]) {
    const [client] = (await open(1)) as [Socket];
    client.write(put('/slow', 4 * MIB) + 'a'.repeat(4 * MIB));
    await eventually(() => started === count);
    client.destroy();
    await eventually(() => left === count);
  }
  const large = put('/body', MIB) + 'a'.repeat(MIB);
  const chunked = `${head('PUT /body', CHUNKED)}100000\r\n${'a'.repeat(MIB)}\r\n0\r\n\r\n`;
  for (const text of [large, chunked, put('/body', MIB)]) {
    expect(await responseTo(text)).toContain('HTTP/1.1 429');
  }
  expect(await responseTo(`${put('/body', 1)}a`)).toContain('200 OK');
  // Only Linux has more than one loopback address by default.
  if (process.platform === 'linux') {
    const other = connect({ port: server.port, host: '127.0.0.1', localAddress: '127.0.0.2' });
    other.write(large);
    expect(await rest(other)).toContain('200 OK');
  }
  release.resolve();
  expect(await responseTo(large)).toContain('200 OK');
});

test('a client that is rejected can finish its body, so it does not lose the response', async () => {
  const socket = connect({ port: server.port, host: '127.0.0.1', allowHalfOpen: true });
  sockets.push(socket.on('error', () => undefined));
  socket.write(put('/missing', LARGE.length));
  expect(String(await once(socket, 'data'))).toContain('HTTP/1.1 404');
  expect(await new Promise((resolve) => socket.write(LARGE, resolve))).toBeFalsy();
});

test('with many connections, the server responds to a rejected request but reads no body', async () => {
  await openSilent(200);
  const { mock } = jest.spyOn(IncomingMessage.prototype, 'push');
  const socket = connect({ port: server.port, host: '127.0.0.1', allowHalfOpen: true });
  sockets.push(socket.on('error', () => undefined));
  socket.write(put('/missing', LARGE.length));
  expect(String(await once(socket, 'data'))).toContain('HTTP/1.1 404');
  expect(await new Promise((resolve) => socket.write(LARGE, resolve))).toBeTruthy();
  expect(mock.calls.length).toBeLessThan(10);
});

test('a client is asked for its body only if a route takes it', async () => {
  const expecting = 'Expect: 100-continue\r\n';
  expect(await responseTo(put('/missing', 1, expecting))).toMatch(/^HTTP.1.1 404/);
  expect(await responseTo(`${put('/body', 1, expecting)}a`)).toMatch(/^HTTP.1.1 100.*200 OK/s);
});

test.each([
  ['100 headers', head('GET /small', 'a:\r\n'.repeat(99)), ['200']],
  ['101 headers', head('GET /small', 'a:\r\n'.repeat(100)), ['431']],
  ['100 parameters', head(`GET /small?a${'&a'.repeat(99)}`), ['200']],
  ['101 parameters', head(`GET /small?a${'&a'.repeat(100)}`), ['414']],
  ['3,000 headers', head('GET /small', 'a:\r\n'.repeat(3000)), ['431']],
  ['no Host', 'GET /small HTTP/1.1\r\n\r\n', ['400']],
  ['something else than HTTP', 'hello\r\n\r\n', ['400']],
  ['three requests', head('GET /small').repeat(3), ['200', '200', '200']],
])('a client that sends %s and then half-closes gets its response', async (_, text, statuses) => {
  const [client] = (await open(1)) as [Socket];
  expect((await rest(client.end(text))).match(/(?<=HTTP\/1.1 )\d+/g)).toEqual(statuses);
});
