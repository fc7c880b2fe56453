import { once } from 'node:events';
import { connect } from 'node:net';
import { deferred } from '../../../src/base/deferred';
import { nodeClock } from '../../../src/platform/clock/node-clock';
import { silentLogger } from '../../../src/platform/logging/logger';
import type { ListeningSocket } from '../../../src/platform/platform';
import { WorkerLostError } from '../../../src/platform/workers/worker-lost-error';
import { ApiError, Errors } from '../../../src/protocol/errors';
import {
  readFlag,
  readInteger,
  readList,
  readOptional,
  readString,
} from '../../../src/tools/console/arguments';
import type { ConsoleContext } from '../../../src/tools/console/context';
import { defineAction, defineRead, defineStream } from '../../../src/tools/console/endpoint';
import { createConsoleMounts } from '../../../src/tools/console/mount';
import { startHttpServer } from '../../../src/tools/http/server';
import { eventually } from '../../support/eventually';
import { bearer, sendRequest, statusOf } from '../endpoints/requests';

const MAX_CONNECTIONS = 20;
const missing = new ApiError(Errors.UNKNOWN_TOPIC_OR_PARTITION, 'topic a does not exist');
let openStreams = 0;
let floodPieces = 0;

const LIST = {
  'a "name"': { rows: Array.from({ length: 100 }, (_, id) => ({ id })) },
  gap: [undefined],
  absent: undefined,
  none: null,
  empty: {},
};
const printed: unknown[] = [];
const bothArrived = deferred();
let arrivals = 0;

const ENDPOINTS = [
  defineRead('/rows', async (_, { query }) => {
    const name = query.get('name');
    if (++arrivals === 2) bothArrived.resolve();
    await bothArrived.promise;
    return new Array(100).fill({ toJSON: () => printed.push(name) });
  }),
  defineRead('/list', () => ({ ...LIST, offset: 2n ** 63n })),
  defineRead('/echo', (_, { query }) => ({
    names: readList(query, 'name', readString),
    limit: readOptional(query, 'limit', readInteger, 1, 5),
    isOn: readFlag(query, 'on'),
    big: 2n ** 63n - 1n,
  })),
  defineAction('/echo', (_, body) => readString(body, 'name'), { maxBodyBytes: 30 }),
  defineStream('/fails', async function* (_, { query }) {
    if (readFlag(query, 'late')) yield 1;
    throw missing;
  }),
  defineRead('/lost', () => Promise.reject(new WorkerLostError('offloading was closed'))),
  defineStream('/live', async function* (_, { query, signal }) {
    const left = deferred();
    signal.addEventListener('abort', () => left.resolve());
    openStreams++;
    try {
      yield 'first';
      for (; readFlag(query, 'flood'); floodPieces++) yield 'x'.repeat(1024 * 1024);
      await left.promise;
    } finally {
      openStreams--;
    }
  }),
];

let server: ListeningSocket;
let link: string;
beforeEach(async () => {
  const context = { isReadOnly: false, platform: { clock: nodeClock() } } as ConsoleContext;
  const mounts = createConsoleMounts(context, { token: 't' }, ENDPOINTS);
  const limits = { log: silentLogger, maxConnections: MAX_CONNECTIONS };
  server = await startHttpServer({ host: '127.0.0.1', port: 0, mounts, ...limits });
  link = `http://127.0.0.1:${server.port}/#token=t`;
});
afterEach(async () => {
  await server.close();
  await eventually(() => openStreams === 0);
});

const get = (path: string) =>
  `GET /api${path} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer t\r\n\r\n`;

/** The server resets some of these connections, which the tests see as their end. */
async function sendRaw(bytes: string) {
  const socket = connect(server.port, '127.0.0.1').on('error', () => undefined);
  const closed = new Promise((resolve) => socket.once('close', resolve));
  await once(socket, 'connect');
  socket.write(bytes);
  return Object.assign(socket, { whenClosed: closed });
}

test('arguments are checked, and 64-bit numbers stay exact', async () => {
  const { body } = await sendRequest(link, '/api/echo?name=..&name=a%3Fb&limit=5&on=true');
  const big = '9223372036854775807';
  expect(JSON.parse(body)).toEqual({ names: ['..', 'a?b'], limit: 5, isOn: true, big });
  for (const query of ['limit=6', 'limit=', 'limit=1e0', 'on=1']) {
    expect(await statusOf(link, `/api/echo?${query}`)).toBe(400);
  }
});

test.each([
  [200, '{"name":"a"}'],
  [400, '{"name":1}'],
  [400, '{"secret'],
  [400, '[]'],
  [400, Buffer.from('{"name":"\xff"}', 'latin1')],
  [413, JSON.stringify({ name: 'a'.repeat(30) })],
])('an action responds with %d to %s', async (status, body) => {
  const answer = await sendRequest(link, '/api/echo', { method: 'POST', body });
  expect(answer).toMatchObject({ status, body: expect.not.stringContaining('secret') });
});

test("an error has Kafka's name and a remedy; after the first line of a stream it is the last", async () => {
  const error = 'Topic a does not exist. Check the name, or create the topic.';
  const line = `${JSON.stringify({ error, kafkaError: 'UNKNOWN_TOPIC_OR_PARTITION' })}\n`;
  expect(await sendRequest(link, '/api/fails')).toMatchObject({ status: 404, body: line });
  const late = await fetch(new URL('/api/fails?late=true', link), { headers: bearer('t') });
  expect(await late.text()).toBe(`1\n${line}`);
});

test('long responses are built one at a time, so that they do not fill the memory', async () => {
  const rows = (name: string) => statusOf(link, `/api/rows?name=${name}`);
  expect(await Promise.all([rows('first'), rows('second')])).toEqual([200, 200]);
  expect(new Set(printed.slice(0, 100)).size).toBe(1);
});

test('a request that loses its worker thread is not reported as a bug', async () => {
  expect(await statusOf(link, '/api/lost')).toBe(503);
});

test('streams are limited, and one whose client disconnects makes room', async () => {
  const sockets = await Promise.all(Array.from({ length: 16 }, () => sendRaw(get('/live'))));
  await eventually(() => openStreams === 16);
  expect(await statusOf(link, '/api/live')).toBe(429);
  expect(await statusOf(link, '/api/echo')).toBe(200);
  for (const socket of sockets) socket.destroy();
  await eventually(() => openStreams === 0);
  expect(await statusOf(link, '/api/live', { method: 'HEAD' })).toBe(200);
});

test('a stream waits for a client that does not read', async () => {
  const socket = await sendRaw(get('/live?flood=true'));
  await eventually(() => openStreams === 1);
  expect(await statusOf(link, '/api/echo')).toBe(200);
  // The buffers of the operating system hold a few chunks.
  expect(floodPieces).toBeLessThan(64);
  socket.destroy();
});

test('clients that never finish their requests lose their connections to new ones', async () => {
  const live = await sendRaw(get('/live'));
  await eventually(() => openStreams === 1);
  const slow = [];
  while (slow.length < MAX_CONNECTIONS) slow.push((await sendRaw('GET / HT')).resume());
  await slow[0]?.whenClosed;
  expect(await statusOf(link, '/api/echo')).toBe(200);
  expect(openStreams).toBe(1);
  live.destroy();
});

test('a client that does not read its response loses its connection to a new one', async () => {
  await sendRaw(get('/live?flood=true'));
  await eventually(() => openStreams === 1);
  await eventually(async () => {
    await sendRaw('');
    return openStreams === 0;
  });
});

test.each([
  ['POST /api/echo', 401, ''],
  ['GET /api/echo', 400, 'Authorization: Bearer t\r\n'],
])('the endless body of %s is not read after status %i', async (line, status, header) => {
  const head = `${line} HTTP/1.1\r\nHost: localhost\r\n${header}Transfer-Encoding: chunked\r\n\r\n`;
  const socket = await sendRaw(`${head}1\r\na\r\n`);
  expect(`${await once(socket, 'data')}`).toContain(`HTTP/1.1 ${status}`);
  await socket.whenClosed;
});

test('requests on one connection run one after another, and only a few may wait', async () => {
  let received = '';
  const socket = await sendRaw(get('/echo').repeat(3) + get('/live').repeat(2));
  socket.on('data', (piece) => {
    received += piece;
  });
  await eventually(() => received.includes('first'));
  expect([received.match(/200 OK/g)?.length, openStreams]).toEqual([4, 1]);
  socket.write(get('/echo').repeat(16));
  await socket.whenClosed;
});

test('a long response, which is written over several turns, is the same JSON as a short one', async () => {
  const response = await fetch(new URL('/api/list', link), {
    headers: { authorization: 'Bearer t' },
  });
  const expected = JSON.stringify({ ...LIST, offset: '9223372036854775808' });
  expect(await response.text()).toBe(`${expected}\n`);
});
