/** No number in a request to the control port or to the console may count as a bug of ottla. */
import { Kafka, logLevel } from 'kafkajs';
import { type RunningBroker, startBroker } from '../../../src';
import { METHODS } from '../../../src/testing/method-table';
import { extractToken } from '../../../src/tools/console/link';
import { sampleVariants } from '../../support/variants';
import { bearer, sendRequest } from './requests';

jest.setTimeout(120_000);

/** As JSON, because JavaScript cannot write most of them. They lie around the limits of types. */
const NUMBERS = [
  ...[2n ** 15n, 2n ** 31n - 1n, 2n ** 31n, 2n ** 32n, 2n ** 53n - 1n, 2n ** 63n - 1n, 2n ** 63n],
  ...[-1, -(2n ** 31n) - 1n, 1n - 2n ** 53n, -(2n ** 63n) - 1n, 2n ** 64n, 0.5, '1e19', '1e999'],
  `[${2n ** 63n}]`,
].map(String);

/** Each `#` stands for a number, and `@` for a name that no other request uses. */
const CONTROLS = [
  'createTopics {"topics":[{"topic":"@","partitions":#}]}',
  'createTopics {"topics":[{"topic":"@","replicationFactor":#}]}',
  'createTopics {"topics":[{"topic":"@","settings":{"retention.ms":#,"segment.bytes":#}}]}',
  'createTopics {"topics":[{"topic":#,"ifNotExists":#}, #]}',
  'createTopics {"topics":[{"topic":"@","settings":#}]}',
  'produce {"topic":"t","messages":[{"value":"a","partition":#}]}',
  'produce {"topic":"times","messages":[{"value":"a","timestamp":#},{"value":"b"}]}',
  'produce {"topic":"t","messages":[{"key":#,"value":#,"headers":{"a":#}}],"timeout":#}',
  'produce {"topic":"t","messages":[{"value":1}],"schema":{"subject":"s","version":#}}',
  'produce {"topic":"t","messages":[{"value":#}],"schema":{"subject":"s"}}',
  'registerSchema {"subject":"@","schema":"\\"int\\"","references":[{"name":"a","subject":"s","version":#}]}',
  'registerSchema {"subject":"@","schema":#}',
  'registerSchema {"subject":"@","schema":{"type":"fixed","name":"F","size":#}}',
  'expectMessages {"topic":"times","count":0,"timeout":0,"during":0}',
  'messages {"topic":"t","from":{"0":#}}',
  'messages {"topic":"t","from":{"#":0}}',
  'messages {"topic":"t","timeout":#}',
  ...['partition', 'offset', 'timestamp', 'key', 'value'].map(
    (field) => `waitForMessages {"topic":"t","count":1,"timeout":0,"where":{"${field}":#}}`,
  ),
  'waitForMessages {"topic":"t","count":#,"timeout":0}',
  'waitForMessages {"topic":"t","count":1,"timeout":#}',
  'expectMessages {"topic":"t","count":#,"timeout":0,"during":0}',
  'expectMessages {"topic":"t","count":0,"timeout":0,"during":#}',
  'groups {"timeout":#}',
  'explain {"timeout":#}',
  'waitForGroup {"group":"g","members":#,"timeout":0}',
  'waitForIdle {"groups":[#],"ignoreTopics":#,"timeout":0}',
  'requests {"node":#}',
  'inject {"clientId":"nobody","optional":true,"latency":#}',
  'inject {"clientId":"nobody","optional":true,"api":"Produce","throttle":#}',
  ...['node', 'nth', 'times', 'probability', 'seed'].map(
    (field) => `inject {"clientId":"nobody","optional":true,"latency":1,"${field}":#}`,
  ),
  'hold {"clientId":"nobody","optional":true,"api":"Produce","nth":#,"times":#}',
  'waitForHeld {"id":1,"count":#,"timeout":0}',
  'moveLeader {"topic":"t","partition":#}',
  'moveLeader {"topic":"t","to":#}',
  'moveCoordinator {"group":"g","to":#}',
  'startCheck {"group":"g","outputs":[#],"guarantee":#,"timeout":#}',
  'restore {"snapshot":{"id":#}}',
  'advanceTime {"duration":"#d"}',
];

const CONSOLE = [
  'topics/create {"topic":"@","partitions":#}',
  'topics/create {"topic":"@","replicas":#}',
  'topics/add-partitions {"topic":"wide","partitions":#}',
  'topics/change-setting {"topic":"wide","name":"retention.ms","value":"#"}',
  'topics/empty {"topic":"wide","partition":#}',
  'messages/produce {"topic":"times","lines":["{\\"value\\":\\"a\\",\\"timestamp\\":#}"]}',
  'messages/produce {"topic":"t","keepsPartitions":true,"lines":["{\\"value\\":\\"a\\",\\"partition\\":#}"]}',
  'groups/reset {"group":"g","moves":[{"topic":"t","partition":#,"newOffset":#}]}',
  'schemas/encode {"subject":"s","version":#,"json":"1"}',
  'schemas/encode {"subject":"s","json":"#"}',
  'schemas/check {"subject":"s","schema":"\\"int\\"","schemaType":"AVRO","references":[{"name":"a","subject":"s","version":#}]}',
  'cluster/transactions/abort {"transactionalId":"a","startMs":#}',
  'cluster/quotas/set {"entity":{"user":"a"},"name":"producer_byte_rate","value":#}',
  'controls/run {"method":"moveLeader","args":{"topic":"t","partition":#}}',
  'cluster/settings?node=#',
  'cluster/partition?topic=t&partition=#',
  'clients/requests?clientId=a&node=#&connection=1',
  'clients/requests?clientId=a&node=1&connection=#',
  'schemas/read?resource=version&subject=s&version=#',
  'groups/reset-preview?group=g&to=latest&topic=t&partitions=#',
  ...['offset', 'relative', 'timestampMs'].map(
    (to) => `groups/reset-preview?group=g&to=${to}&value=#`,
  ),
  'messages/record?topic=t&partition=#&offset=0',
  'messages/record?topic=t&partition=0&offset=#',
  'messages/commits?topic=t&partition=#',
  'messages?topic=t&partition=#&from=earliest',
  'messages?topic=times&from=earliest&where=timestamp>#',
  'messages/export?topic=times&where=offset<#',
  ...['offset:#', 'time:#', 'row:t:#:0:0', 'row:t:0:#:0', 'row:t:0:0:#', 'offsets:t-0:#'].flatMap(
    (cursor) => [`messages?topic=t&from=${cursor}`, `messages?topic=t&before=${cursor}`],
  ),
  // This comes last, because the group expires.
  'controls/run {"method":"advanceTime","args":{"duration":#}}',
];

let broker: RunningBroker;
let names = 0;

beforeEach(async () => {
  const topics = [
    't',
    'wide',
    { topic: 'times', settings: { 'message.timestamp.after.max.ms': `${2n ** 63n - 1n}` } },
  ];
  broker = await startBroker({ control: true, console: true, registry: true, topics });
  await broker.produce('t', [{ value: 'a' }]);
  await broker.registerSchema('s', '"long"');
  const admin = new Kafka({ brokers: [...broker.brokers], logLevel: logLevel.NOTHING }).admin();
  await admin.setOffsets({ groupId: 'g', topic: 't', partitions: [{ partition: 0, offset: '0' }] });
  await admin.disconnect();
});
afterEach(() => broker.stop());

/** The requests that have failed as a bug: with status 500, or in the middle of the response. */
async function bugsIn(base: string, token: string, templates: string[]) {
  const bugs: string[] = [];
  for (const template of templates) {
    for (const number of sampleVariants(NUMBERS, 4)) {
      const request = template.replaceAll('#', number).replace('@', `new${names++}`);
      const [, path, body] = /^(\S+) ?(.+)?$/.exec(request) ?? [];
      const init = {
        method: body ? 'POST' : 'GET',
        headers: bearer(token),
        body: body ?? null,
      };
      const [status, text] = await fetch(`${base}/${path}`, init)
        .then(async (response) => [response.status, await response.text()])
        .catch((error) => [500, error.message]);
      if (status === 500) bugs.push(`${request}: ${text}`);
    }
  }
  return bugs;
}

test('the control port accepts or rejects each number', async () => {
  const [url, token] = [String(broker.controlUrl), String(broker.controlToken)];
  const bugs = await bugsIn(url, token, CONTROLS);
  const direct = Object.entries(METHODS).flatMap(([method, { parameters }]) =>
    parameters.map((field) => `${method} {"${field}":#}`),
  );
  expect([...bugs, ...(await bugsIn(url, token, direct))]).toEqual([]);
});

test('a number that is out of range does not stand for another one', async () => {
  for (const args of ['{"topic":"t","partition":4294967296}', '{"topic":"t","partition":1e999}']) {
    const body = `{"method":"moveLeader","args":${args}}`;
    expect(
      await sendRequest(broker.consoleUrl, '/api/controls/run', { method: 'POST', body }),
    ).toMatchObject({
      status: 400,
      body: expect.stringContaining('partition must be'),
    });
  }
});

test('the console accepts or rejects each number', async () => {
  const token = extractToken(String(broker.consoleUrl));
  expect(await bugsIn(`${broker.httpUrl}/api`, token, CONSOLE)).toEqual([]);
});
