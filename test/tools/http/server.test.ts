import http from 'node:http';
import { connect } from 'node:net';
import { nodeClock } from '../../../src/platform/clock/node-clock';
import { nodeLogger } from '../../../src/platform/logging/logger';
import type { ListeningSocket } from '../../../src/platform/platform';
import { rejectWebPages, requireToken } from '../../../src/tools/http/guards';
import { startHttpServer } from '../../../src/tools/http/server';
import { createJsonResponse, HttpError, type Route } from '../../../src/tools/http/types';

const echo: Route['handle'] = ({ params, body }) =>
  createJsonResponse(JSON.stringify({ ...params, body: `${body}` }));
const throwing = (path: string, thrown: unknown): Route => ({
  method: 'GET',
  path,
  handle: () => {
    throw thrown;
  },
});
const BUGS = { type: new TypeError('x is undefined'), plain: new Error('boom'), text: 'boom' };

const lines: string[] = [];
let server: ListeningSocket;

beforeAll(async () => {
  const destination = { write: (line: string) => void lines.push(line) };
  server = await startHttpServer({
    host: '127.0.0.1',
    port: 0,
    log: nodeLogger({ level: 'error', timers: nodeClock(), destination, isPretty: false }),
    mounts: [
      { prefix: '/health', guards: [], routes: [{ method: 'GET', path: '', handle: echo }] },
      {
        prefix: '/api',
        guards: [rejectWebPages, requireToken('secret', 'the token')],
        routes: [
          { method: 'GET', path: '/topics/:name', handle: echo },
          { method: 'PUT', path: '/topics/:name', maxBodyBytes: 4, handle: echo },
          throwing('/busy', new HttpError(409, 'Try later.')),
          ...Object.entries(BUGS).map(([name, bug]) => throwing(`/bugs/${name}`, bug)),
        ],
      },
    ],
  });
});
afterAll(() => server.close());

async function send(path: string, init: RequestInit = {}) {
  const headers = { authorization: 'Bearer secret' };
  const response = await fetch(`http://127.0.0.1:${server.port}${path}`, { headers, ...init });
  return [response.status, await response.json()];
}

test('a route gets the decoded parts of its path, and the body', async () => {
  const name = `ä ${'a'.repeat(249)}`;
  expect(await send(`/api/topics/${name}?x=1`, { method: 'PUT', body: '1234' })).toEqual([
    200,
    { name, body: '1234' },
  ]);
});

test('a path that looks like the pattern of its route still yields the parameter', async () => {
  expect(await send('/api/topics/:name')).toEqual([200, { name: ':name', body: '' }]);
});

test('each mount has its own guards, which also hide its routes', async () => {
  const anonymous = { headers: {} };
  expect(await send('/health', anonymous)).toEqual([200, { body: '' }]);
  for (const path of ['/api/topics/a', '/api/topic', '/api', '/api/%']) {
    expect(await send(path, anonymous)).toEqual([
      401,
      { error: expect.stringContaining('Bearer') },
    ]);
  }
});

test.each([
  ['/healthy', {}, 404, 'There is no /healthy.'],
  ['/%61pi/topics/a', { headers: {} }, 404, 'There is no'],
  ['/api/bussy', {}, 404, 'Did you mean /api/busy?'],
  ['/api/topics/%E0%A4%A', {}, 404, 'There is no'],
  ['/api/topics/a', { method: 'PATCH' }, 405, 'Use GET or PUT.'],
  ['/api/topics/a', { method: 'PUT', body: '12345' }, 413, 'at most 4'],
  ['/api/busy', {}, 409, 'Try later.'],
])('%s with %j gets %d, and is not logged as a bug', async (path, init, status, text) => {
  lines.length = 0;
  expect(await send(path, init)).toEqual([status, { error: expect.stringContaining(text) }]);
  expect(lines).toEqual([]);
});

test('every unknown error gets 500, and is logged', async () => {
  for (const name of Object.keys(BUGS)) {
    expect(await send(`/api/bugs/${name}`)).toEqual([500, { error: expect.stringMatching(/bug/) }]);
  }
  expect(lines.join()).toContain('x is undefined');
});

test.each([
  'PUT /api/topics/a HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer secret\r\ncontent-length: 4\r\n\r\n1',
  'GET * HTTP/1.1\r\nhost: localhost\r\n\r\n',
  '\0\0\0\u0010not http',
])('the server keeps running after %j, and does not count it as a bug', async (bytes) => {
  lines.length = 0;
  const socket = connect(server.port, '127.0.0.1').end(bytes).resume();
  await new Promise((resolve) => socket.on('error', resolve).on('close', resolve));
  expect(await send('/health')).toEqual([200, { body: '' }]);
  expect(lines).toEqual([]);
});

test('a connection that cannot be accepted is logged', async () => {
  const written: string[] = [];
  const destination = { write: (line: string) => void written.push(line) };
  const log = nodeLogger({ level: 'warn', timers: nodeClock(), destination, isPretty: false });
  const createServer = jest.spyOn(http, 'createServer');
  const other = await startHttpServer({ host: '127.0.0.1', port: 0, log, mounts: [] });
  createServer.mock.results[0]?.value.emit('error', new Error('accept EMFILE'));
  createServer.mockRestore();
  await other.close();
  expect(written.join()).toContain('accept EMFILE');
});
