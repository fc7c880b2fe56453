import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { connectBroker, type RunningBroker, startBroker } from '../../../src';
import { METHODS } from '../../../src/testing/method-table';

let broker: RunningBroker;

beforeAll(async () => {
  broker = await startBroker({ control: true, topics: ['guarded'] });
});
afterAll(() => broker.stop());

function sendText(path: string, body: unknown, changed = {}, method = 'POST') {
  const headers = { authorization: `Bearer ${broker.controlToken}`, ...changed };
  return new Promise<[number | undefined, string]>((resolve, reject) => {
    request(`${broker.controlUrl}${path}`, { method, headers, agent: false }, (response) => {
      readText(response).then((text) => resolve([response.statusCode, text]), reject);
    })
      .on('error', reject)
      .end(typeof body === 'string' || Buffer.isBuffer(body) ? body : JSON.stringify(body));
  });
}

async function send(...values: Parameters<typeof sendText>) {
  const [status, text] = await sendText(...values);
  return [status, JSON.parse(text)];
}

describe('numbers', () => {
  const MAX = '9223372036854775807';

  test.each([
    MAX,
    '-9223372036854775808',
    `{"id":${MAX},"all":[18446744073709551615,1.0,-0,1E+400,0.12345678901234567890]}`,
    `{"a\\"1":"2 \\\\","__proto__":{"3":${MAX}},"text":"${MAX}"}`,
  ])('stay as they are in %s', async (json) => {
    await broker.reset();
    const message = `{"key": ${json}, "value": ${json}, "headers": {"h": [${json}, 1.50]}, "partition": 0.0}`;
    await send('/produce', `{"topic": "exact", "messages": [{"value": null}, ${message}]}`);
    expect(await broker.messages('exact', { as: 'string' })).toMatchObject([
      { value: null },
      { key: json, value: json, headers: { h: [json, '1.50'] } },
    ]);
    for (const [path, more] of [['/messages'], ['/waitForMessages', { count: 2 }]] as const) {
      const [, text] = await sendText(path, { topic: 'exact', as: 'json', ...more });
      expect(text).toContain(`"value":${json},`);
      expect(JSON.parse(text)[0].value).toBeNull();
    }
  });

  test('in where match only the same number, also as a bigint in JavaScript', async () => {
    const ids = ['9223372036854775806', MAX, `"${MAX}"`, '7'];
    await broker.produce(
      'ids',
      ids.map((id) => ({ key: id, value: `{"id": ${id}}` })),
    );
    for (const where of [`{"value": {"id": ${MAX}}}`, `{"key": ${MAX}}`]) {
      const [, found] = await send(
        '/messages',
        `{"topic": "ids", "as": "json", "where": ${where}}`,
      );
      expect(found).toMatchObject([{ offset: 1 }]);
    }
    const withId = (id: bigint) => broker.messages('ids', { where: { value: { id } } });
    expect(await withId(BigInt(MAX))).toMatchObject([{ offset: 1 }]);
    expect(await withId(7n)).toMatchObject([{ offset: 3 }]);
  });

  test('in the settings of a topic can have 64 bits', async () => {
    const topic = `{"topic": "forever", "settings": {"retention.ms": ${MAX}}}`;
    expect(await send('/createTopics', `{"topics": [${topic}]}`)).toEqual([200, null]);
  });
});

test.each([new TypeError('x is undefined'), new RangeError('x'), new Error('x')])(
  'a bug that throws %p gets 500, and no wait goes on after it',
  async (bug) => {
    const remote = await connectBroker(broker.controlUrl, { token: broker.controlToken });
    const broken = jest.spyOn(broker, 'messages').mockRejectedValue(bug);
    expect(await send('/messages', { topic: 'guarded' })).toEqual([
      500,
      { error: `ottla has a bug: ${bug.message}` },
    ]);
    await expect(remote.waitForMessages('guarded', 1)).rejects.toThrow(/^ottla has a bug/);
    broken.mockRestore();
  },
);

test('no method counts a wrong argument or a stopped node as a bug', async () => {
  const own = await startBroker({ control: true, registry: true, topics: ['a'] });
  const call = async (name: string, fields: object) => {
    const response = await fetch(`${own.controlUrl}/${name}`, {
      method: 'POST',
      headers: { authorization: `Bearer ${own.controlToken}` },
      body: JSON.stringify(fields),
    });
    return `${response.status} ${name} ${JSON.stringify(fields)} ${await response.text()}`;
  };
  const valid: Record<string, unknown> = {
    ...{ topic: 'a', topics: ['b'], messages: [{ value: 'a' }], count: 1, group: 'g' },
    ...{ duration: 1, snapshot: await own.snapshot(), id: 1, subject: 's', call: 'f()' },
  };
  const fieldsOf = (names: string[]) => Object.fromEntries(names.map((one) => [one, valid[one]]));
  for (const [name, { parameters: names }] of Object.entries(METHODS)) {
    for (const field of [...names, 'unknownField']) {
      for (const wrong of [-1.5, [[]], { a: {} }, true]) {
        expect(await call(name, { ...fieldsOf(names), [field]: wrong })).toMatch(/^400/);
      }
    }
  }
  for (const [name, { parameters: names, hasTimeout }] of Object.entries(METHODS)) {
    await own.kill();
    const fields = { ...fieldsOf(names), ...(hasTimeout && { timeout: 0 }) };
    expect(await call(name, fields)).not.toMatch(/^500/);
  }
  await own.stop();
});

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

test('binary data never has replacement characters, also not in an error', async () => {
  const [topic, bytes] = ['binary', { $base64: 'AP8=' }];
  const first = { key: bytes, value: { n: 1 }, headers: { text: 'ä', both: ['a', bytes] } };
  // This value would be JSON if its byte 0xff were replaced.
  await send('/produce', { topic, messages: [first, { value: { $base64: 'Iv8i' } }] });
  expect(await broker.messages(topic)).toMatchObject([{ key: Buffer.from([0, 255]) }, {}]);
  const found = await send('/messages', { topic, as: 'json', where: { key: bytes } });
  expect(found).toMatchObject([200, [first]]);
  expect(await send('/messages', { topic })).toMatchObject([
    200,
    [{}, { value: { $base64: 'Iv8i' } }],
  ]);
  for (const fields of [
    { as: 'json' },
    { where: { key: 'a', value: 'b', headers: { both: ['a'] } } },
    { where: { key: 1, value: { n: 2 }, headers: { both: 'b' } } },
  ]) {
    const [, { error }] = await send('/waitForMessages', {
      topic,
      count: 3,
      timeout: 0,
      ...fields,
    });
    expect(error).toContain('<Buffer 22 ff 22>');
    expect(error).not.toContain('\ufffd');
  }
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
  ['/wait_for_idle', '', 404, 'Did you mean /waitForIdle?'],
  ['/checkGuarantee', { group: 'g' }, 404, 'Call /startCheck'],
  ['/constructor', '', 404, 'There is no'],
  ['/stop', '', 404, 'There is no'],
  ['/groups', '{', 400, 'not JSON'],
  ['/groups', '[]', 400, 'must be an object'],
  ['/groups', '{"__proto__": 1}', 400, 'is unknown'],
  ['/removeFaults', { fault: 1 }, 400, 'It takes id'],
  ['/createTopics', { topics: 'a' }, 400, 'must be an array'],
  ['/createTopics', { topics: ['a b'] }, 400, 'a b'],
  ['/createTopics', { topics: [{ topic: 'a', settings: { nope: 1 } }] }, 400, 'nope'],
  ['/createTopics', { topics: ['guarded'] }, 409, 'exists'],
  ['/produce', { topic: 'a', as: 'base64', messages: [{ value: 'tea?' }] }, 400, 'must be base64'],
  ['/produce', { topic: 'a', messages: [{ key: 'a' }] }, 400, 'value must be'],
  ['/produce', Buffer.from('{"topic": "ä"}', 'latin1'), 400, 'not UTF-8'],
  ['/kill', { node: 7 }, 400, 'no node 7'],
])('%s with %j gets %d and an explanation', async (path, body, status, text) => {
  expect(await send(path, body)).toEqual([status, { error: expect.stringContaining(text) }]);
});

test('an error about a state has the parts of its message as fields', async () => {
  expect(await send('/messages', { topic: 'missing' })).toEqual([
    409,
    {
      error: expect.stringMatching(/does not exist.*\n/),
      lastState: expect.stringMatching(/^.*does not exist.*$/),
    },
  ]);
  expect(await send('/waitForMessages', { topic: 'guarded', count: 2, timeout: 0 })).toEqual([
    504,
    {
      error: expect.stringMatching(/^waitForMessages\('guarded', 2\) timed out after 0 ms: /),
      call: "waitForMessages('guarded', 2)",
      outcome: expect.stringMatching(/^timed out after 0 ms: .*0 of 2 messages/),
      lastState: expect.stringContaining('0 of 2 messages'),
    },
  ]);
});

test('only POST is allowed', async () => {
  expect(await send('/groups', '', {}, 'GET')).toEqual([
    405,
    { error: 'Use POST. With curl, add -X POST.' },
  ]);
});

test('the reference has each method with its arguments', () => {
  const lines = readFileSync(
    join(__dirname, '../../../docs/reference/control-api.md'),
    'utf8',
  ).split('\n');
  for (const [name, { parameters }] of Object.entries(METHODS)) {
    const row = lines.find((line) => line.split('|')[1]?.includes(`\`/${name}\``));
    for (const field of [name, ...parameters]) expect(row).toContain(field);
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

test('connectBroker rejects another version of the control API', async () => {
  const other = createServer((_, response) => response.end('{"apiVersion":2,"version":"9.0.0"}'));
  await once(other.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(other.address() as AddressInfo).port}`;
  await expect(connectBroker(url, { token: 'a' })).rejects.toThrow(/ottla 9.0.0 .* has version 2/);
  other.close();
});
