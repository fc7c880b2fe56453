import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { connectBroker, type RunningBroker, startBroker } from '../../../src';
import { METHODS, OPTIONS } from '../../../src/testing/control/methods';

let broker: RunningBroker;

beforeAll(async () => {
  broker = await startBroker({ control: true, topics: ['guarded'] });
});
afterAll(() => broker.stop());

function send(path: string, body: unknown, changed = {}, method = 'POST') {
  const headers = { authorization: `Bearer ${broker.controlToken}`, ...changed };
  return new Promise((resolve, reject) => {
    request(`${broker.controlUrl}${path}`, { method, headers, agent: false }, (response) => {
      json(response).then((result) => resolve([response.statusCode, result]), reject);
    })
      .on('error', reject)
      .end(typeof body === 'string' ? body : JSON.stringify(body));
  });
}

test('messages are text by default, or JSON or base64', async () => {
  const topic = 'orders';
  await send('/produce', {
    topic,
    messages: [{ key: 'ä', value: { n: 1 }, headers: null, partition: null }],
  });
  await send('/produce', { topic, as: 'base64', messages: [{ value: 'Mg==' }] });
  expect(await send('/messages', { topic, where: null })).toMatchObject([
    200,
    [
      { key: 'ä', value: '{"n":1}' },
      { key: null, value: '2' },
    ],
  ]);
  expect(
    await send('/waitForMessages', { topic, count: 1, as: 'json', where: { value: { n: 1 } } }),
  ).toMatchObject([200, [{ value: { n: 1 } }]]);
});

test.each([
  [{ authorization: '' }, 401],
  [{ authorization: `Bearer ${'0'.repeat(48)}` }, 401],
  [{ authorization: `Bearer ${'é'.repeat(48)}` }, 401],
  [{ origin: 'http://localhost' }, 403],
  [{ origin: '' }, 403],
  [{ host: 'localhost.example.com' }, 403],
])('a request with %j gets %d and has no effect', async (headers, status) => {
  const body = { topic: 'guarded', messages: [{ value: 'a' }] };
  expect(await send('/produce', body, headers)).toEqual([status, { error: expect.any(String) }]);
  expect(await broker.messages('guarded')).toEqual([]);
});

test.each([
  ['/wait_for_lag', '', 404, 'Did you mean /waitForLag?'],
  ['/constructor', '', 404, 'There is no'],
  ['/stop', '', 404, 'There is no'],
  ['/groups', '{', 400, 'not JSON'],
  ['/groups', '[]', 400, 'must be an object'],
  ['/groups', '{"__proto__": 1}', 400, 'is unknown'],
  ['/removeFaults', { fault: 1 }, 400, 'It takes id'],
  ['/createTopics', { topics: 'a' }, 400, 'must be an array'],
  ['/messages', { topic: 'missing' }, 409, 'does not exist'],
  ['/waitForMessages', { topic: 'guarded', count: 2, timeout: 0 }, 504, '0 of 2 messages'],
])('%s with %j gets %d and an explanation', async (path, body, status, text) => {
  expect(await send(path, body)).toEqual([status, { error: expect.stringContaining(text) }]);
});

test('only POST is allowed', async () => {
  expect(await send('/groups', '', {}, 'GET')).toEqual([
    405,
    { error: 'Use POST. With curl, add -X POST.' },
  ]);
});

test('the reference has each method with its arguments', () => {
  const lines = readFileSync(join(__dirname, '../../../docs/control-api.md'), 'utf8').split('\n');
  for (const [name, fields] of Object.entries(METHODS)) {
    const row = lines.find((line) => line.split('|')[1]?.includes(`\`/${name}\``));
    for (const field of [name, ...fields]) if (field !== OPTIONS) expect(row).toContain(field);
  }
});

test('connectBroker explains a wrong address, a wrong token and a stopped broker', async () => {
  const own = await startBroker({ control: true });
  await expect(connectBroker(own.bootstrapServers)).rejects.toThrow('must be the controlUrl');
  await expect(connectBroker(own.controlUrl, { token: broker.controlToken })).rejects.toThrow(
    'OTTLA_TOKEN',
  );
  const remote = await connectBroker(own.controlUrl, { token: own.controlToken });
  expect(remote.brokers).toEqual(own.brokers);
  await own.stop();
  await expect(remote.groups()).rejects.toThrow('Is the broker still running?');
});
