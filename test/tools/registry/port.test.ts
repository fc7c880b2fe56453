/** The registry over HTTP: media types, web pages, limits, and who may do what. */
import http from 'node:http';
import { HttpError } from '../../../src/tools/http/types';
import { avro, registryOn, type TestRegistry } from './support';

const V1 = 'application/vnd.schemaregistry.v1+json';
const BODY = JSON.stringify(avro('R'));
let registry: TestRegistry;

beforeAll(async () => {
  // No request of this file gets as far as a broker.
  registry = await registryOn('nowhere:9092', {
    async authorize({ headers: { authorization } }, access) {
      if (authorization === undefined || authorization === access) {
        return { user: 'alice', mayRead: true };
      }
      throw new HttpError(401, `No ${access}.`, { headers: { 'www-authenticate': 'Basic' } });
    },
  });
});
afterAll(() => registry.close());

function request(line: string, headers = {}, body?: string | Buffer) {
  const [method, path] = line.split(' ');
  return new Promise<{ status: unknown; headers: object; json: Record<string, unknown> }>(
    (resolve, reject) => {
      http
        .request(registry.url + path, { method, headers, agent: false }, async (response) => {
          const json = JSON.parse(Buffer.concat(await response.toArray()).toString());
          resolve({ status: response.statusCode, headers: response.headers, json });
        })
        .on('error', reject)
        .end(body);
    },
  );
}
const codeOf = async (...args: Parameters<typeof request>) =>
  (await request(...args)).json.error_code ?? 200;

test('accepts the media types of all clients, and responds in one that the client accepts', async () => {
  for (const type of [V1, 'Application/JSON; charset=utf-8', 'application/octet-stream']) {
    expect(await request('POST /', { 'content-type': type }, BODY)).toMatchObject({
      headers: { 'content-type': V1 },
      json: {},
    });
  }
  expect(await request('GET /contexts/', { accept: 'application/json' })).toMatchObject({
    headers: { 'content-type': 'application/json' },
    json: ['.'],
  });
  expect(await codeOf('POST /', { 'content-type': 'text/plain' }, BODY)).toBe(415);
  expect(await codeOf('GET /', { accept: 'text/html' })).toBe(406);
  expect(await codeOf('GET /', { accept: 'text/html, *; q=.2' })).toBe(200);
});

test('reads a body in UTF-16 that has a byte order mark', async () => {
  const body = Buffer.from('\ufeff{"schemaType":"XML"}', 'utf16le');
  expect(await codeOf('POST /subjects/s/versions', {}, body)).toBe(42201);
});

test('each error has the body of Confluent', async () => {
  expect(await request('GET /nothing')).toMatchObject({
    status: 404,
    headers: { 'content-type': V1 },
    json: { error_code: 404, message: expect.any(String) },
  });
  expect(await request('PATCH /config')).toMatchObject({
    headers: { allow: 'GET, PUT, DELETE' },
    json: { error_code: 405 },
  });
  expect(await codeOf('POST /subjects/s/versions', {}, ' '.repeat(3_000_000))).toBe(413);
});

test('rejects web pages, also under a name that points to loopback', async () => {
  expect(await codeOf('GET /', { origin: registry.url })).toBe(403);
  expect(await codeOf('GET /', { 'sec-fetch-site': 'cross-site' })).toBe(403);
  for (const host of ['example.com:8081', 'localhost.example.com', 'example.com.', '1.1.com']) {
    expect([host, await codeOf('GET /', { host })]).toEqual([host, 403]);
  }
  for (const host of ['schema-registry:8081', 'host.docker.internal:1', '[::1]:1', '10.0.0.1']) {
    expect([host, await codeOf('GET /', { host })]).toEqual([host, 200]);
  }
});

test('requires write access for each change, and only for a change', async () => {
  const reader = { authorization: 'read' };
  expect(await codeOf('POST /subjects/none', reader, '{')).toBe(400);
  expect(await codeOf('POST /compatibility/subjects/s/versions', reader, '{')).toBe(400);
  for (const line of ['POST /subjects/s/versions/', 'PUT /config', 'PUT /mode/s']) {
    expect(await codeOf(line, reader, BODY)).toBe(401);
  }
  expect(await codeOf('DELETE /subjects/s', reader)).toBe(401);
  expect(await request('GET /', { authorization: 'none' })).toMatchObject({
    status: 401,
    headers: { 'www-authenticate': 'Basic' },
  });
});

test('limits the body of an in-process request in bytes, not in characters', async () => {
  expect((await registry.send('POST', '/', '€'.repeat(1024 * 1024))).status).toBe(413);
});
