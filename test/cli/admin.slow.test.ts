/**
 * The admin commands without yargs. `compat-tests/tools/commands` runs them from the command line.
 */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { CompressionTypes, Kafka, logLevel, Partitioners } from 'kafkajs';
import { type RunningCluster, startBroker, startCluster } from '../../src';
import type { AdminCommand } from '../../src/cli/admin/command';
import { CONFIGS } from '../../src/cli/admin/configs';
import { CONSUME } from '../../src/cli/admin/consume';
import { GROUPS } from '../../src/cli/admin/groups';
import { PRODUCE } from '../../src/cli/admin/produce';
import { runAdmin } from '../../src/cli/admin/run';
import { TOPICS } from '../../src/cli/admin/topics';
import { TRANSACTIONS } from '../../src/cli/admin/transactions';
import type { CommonArgs } from '../../src/cli/shared/connect';
import { Sandbox } from './command';

const place = new Sandbox();
let cluster: RunningCluster;
let kafka: Kafka;
const TRUST = `ssl.ca.location=${place.path('ca.pem')}`;
const LOGIN = 'sasl.mechanism=PLAIN\nsasl.username=alice\nsasl.password=secret';
const SECURE = `security.protocol=SASL_SSL\n${TRUST}\n${LOGIN}`;

beforeAll(async () => {
  const settings = { 'offsets.topic.num.partitions': 3, 'transaction.state.log.num.partitions': 3 };
  cluster = await startCluster({ users: { alice: 'secret' }, tls: true, settings });
  const { brokers, security } = cluster;
  kafka = new Kafka({ brokers, ...security.kafkajs, clientId: 'shop', logLevel: logLevel.NOTHING });
  place.write('ca.pem', security.ca ?? '');
  place.write('client.properties', SECURE);
});
afterAll(async () => {
  await cluster.stop();
  await place.end();
});

interface Streams {
  readonly input?: readonly string[];
  readonly onOutput?: (text: string) => unknown;
}

async function run<Args>(
  command: AdminCommand<Args>,
  args: NoInfer<Args> & CommonArgs,
  { input = [], onOutput }: Streams = {},
): Promise<string> {
  let output = '';
  const commandConfig = place.path('client.properties');
  await runAdmin(
    command,
    { bootstrapServer: cluster.bootstrapServers, commandConfig, timeout: '60', ...args },
    {
      input: () => Readable.from(input.map((chunk) => Buffer.from(chunk))),
      write: async (data) => {
        output += data;
        await onOutput?.(String(data));
      },
    },
  );
  return output;
}

const json = async <Args>(command: AdminCommand<Args>, args: NoInfer<Args>) =>
  JSON.parse(await run(command, { ...args, json: true }));

test('topics can be created, described, extended and deleted', async () => {
  await run(TOPICS.create, { topics: ['life:2'], set: ['retention.ms=5000000'] });
  await expect(run(TOPICS.create, { topics: ['life'] })).rejects.toThrow('TOPIC_ALREADY_EXISTS');
  expect(await run(TOPICS.create, { topics: ['life'], ifNotExists: true })).toMatch('already');
  await run(TOPICS.alter, { topic: 'life', partitions: '3' });
  await run(PRODUCE, { topic: 'life', partition: '1', values: ['a', 'b'] });
  expect(await json(TOPICS.describe, { topic: 'life' })).toMatchObject({
    partitions: [{ end: 0 }, { partition: 1, start: 0, end: 2 }, { end: 0 }],
    settings: { 'retention.ms': '5000000' },
  });
  expect(await run(TOPICS.list, {})).toMatch(/^TOPIC +PARTITIONS +REPLICATION-.*\nlife +3 +3 /);
  await run(TOPICS.delete, { topics: ['life'] });
  await expect(run(TOPICS.delete, { topics: ['life'] })).rejects.toThrow('does not exist');
  await expect(run(CONSUME, { topic: 'life' })).rejects.toThrow('does not exist');
});

test('a setting of a broker changes only there, until it is deleted', async () => {
  const broker = { type: 'broker', name: '2' };
  await run(CONFIGS.set, { ...broker, settings: ['log.retention.ms=7000000'] });
  expect(await run(CONFIGS.describe, broker)).toMatch(/^log\.retention\.ms +broker +7000000$/m);
  expect(await run(CONFIGS.describe, { ...broker, name: '3' })).not.toMatch('7000000');
  await run(CONFIGS.delete, { ...broker, keys: ['log.retention.ms'] });
  expect(await run(CONFIGS.describe, broker)).not.toMatch('7000000');
});

test('produce writes each line once and in order, despite lost responses and a size limit', async () => {
  await run(TOPICS.create, { topics: ['lines:3'], set: ['max.message.bytes=100'] });
  await cluster.inject({ api: 'Produce', topic: 'lines', nth: 1, loseResponse: true });
  const many = Array.from({ length: 20 }, (_, index) => `line ${index}\n`).join('');
  await run(PRODUCE, { topic: 'lines' }, { input: ['a\r\nb', 'b', `\n\n${many}last`] });
  expect(await run(CONSUME, { topic: 'lines' })).toBe(`a\nbb\n\n${many}last\n`);
  expect(await run(CONSUME, { topic: 'lines', from: '-2', max: '1' })).toBe('line 19\n');
});

test('JSON keeps bytes, tombstones, repeated headers and timestamps', async () => {
  const message = {
    key: 'ff00',
    value: null,
    headers: { a: ['01', null], b: '02' },
    timestamp: Date.now(),
  };
  const args = { topic: 'json', encoding: 'hex' } as const;
  await run(PRODUCE, { ...args, input: 'json' }, { input: [JSON.stringify(message)] });
  const line = await json(CONSUME, args);
  expect(line).toEqual({ ...args, partition: 0, offset: 0, ...message });
  // The line names its encoding, so an import needs no option.
  await run(PRODUCE, { topic: 'json-copy', input: 'json' }, { input: [JSON.stringify(line)] });
  expect(await json(CONSUME, { ...args, topic: 'json-copy' })).toMatchObject(message);
  await expect(run(PRODUCE, { ...args, input: 'json', values: ['{}'] })).rejects.toThrow('line 1');
});

test('consume --follow continues at the new leader', async () => {
  await run(PRODUCE, { topic: 'moving', values: ['first'] });
  const onOutput = async (text: string) => {
    if (text !== 'first\n') return;
    await cluster.moveLeader('moving', 0, { timeout: 60_000 });
    await run(PRODUCE, { topic: 'moving', values: ['second'] });
  };
  const output = await run(CONSUME, { topic: 'moving', follow: true, max: '2' }, { onOutput });
  expect(output).toBe('first\nsecond\n');
});

test('consume ends at an open transaction, although compaction has removed the offsets before it', async () => {
  const topic = 'gap';
  await using broker = await startBroker({
    topics: [{ topic, settings: { 'cleanup.policy': 'compact', 'delete.retention.ms': 1000 } }],
  });
  await broker.produce(topic, [{ key: 'a', value: 'kept' }]);
  await broker.produce(topic, [{ key: 'b', value: null }]);
  await broker.advanceTime(0);
  const producer = new Kafka({ brokers: broker.brokers, logLevel: logLevel.NOTHING }).producer({
    transactionalId: 'open',
    transactionTimeout: 900_000,
  });
  await producer.connect();
  await (await producer.transaction()).send({ topic, messages: [{ key: 'c', value: 'open' }] });
  await producer.disconnect();
  await broker.advanceTime('1m');
  expect(await broker.messages(topic)).toHaveLength(1);
  place.write('empty.properties', '');
  const commandConfig = place.path('empty.properties');
  const args = { topic, bootstrapServer: broker.bootstrapServers, commandConfig };
  expect(await run(CONSUME, args)).toBe('kept\n');
});

test('a reset changes offsets only with --execute, and stays within the partition', async () => {
  await run(PRODUCE, { topic: 'bills', values: ['a', 'b', 'c'] });
  const group = 'billing';
  await run(GROUPS.reset, { group, topic: ['bills:0'], to: '2', execute: true });
  const expected = { earliest: 0, latest: 3, 99: 3, '-1': 1, '-9': 0, '1h': 0, '2999-01-01': 3 };
  for (const [to, newOffset] of Object.entries(expected)) {
    const { offsets } = await json(GROUPS.reset, { group, to });
    expect({ to, offsets }).toMatchObject({ to, offsets: [{ committed: 2, newOffset }] });
  }
  expect(await json(GROUPS.describe, { group })).toMatchObject({ state: 'Empty', lag: 1 });
  expect(await run(GROUPS.list, {})).toMatch(/^billing +classic/m);
  await run(GROUPS.delete, { groups: [group] });
  await expect(run(GROUPS.describe, { group })).rejects.toThrow('no group billing');
});

test('a reset without --topic also moves the partitions without a commit, unless it is a shift', async () => {
  await cluster.createTopics([{ topic: 'halves', partitions: 2 }]);
  await cluster.produce('halves', [{ value: 'a', partition: 1 }]);
  const group = 'half';
  await run(GROUPS.reset, { group, topic: ['halves:0'], to: '0', execute: true });
  expect((await json(GROUPS.reset, { group, to: '+1' })).offsets).toMatchObject([{ partition: 0 }]);
  await run(GROUPS.reset, { group, to: 'latest', execute: true });
  expect((await json(GROUPS.reset, { group, to: '+0' })).offsets).toMatchObject([
    { partition: 0, committed: 0 },
    { partition: 1, committed: 1 },
  ]);
  await run(GROUPS.delete, { groups: [group] });
});

test('a group with members is described and explained, but neither reset nor deleted', async () => {
  await run(TOPICS.create, { topics: ['work:2'] });
  const group = 'workers';
  const consumer = kafka.consumer({ groupId: group });
  await consumer.subscribe({ topic: 'work' });
  await consumer.run({ eachMessage: async () => undefined });
  expect(await run(GROUPS.describe, { group })).toMatch(/^shop .* work:0,1$/m);
  expect(await run(GROUPS.explain, { group })).toMatch(/Last rebalance .* Caused by shop at /);
  const reset = { group, topic: ['work'], to: 'latest', execute: true };
  await expect(run(GROUPS.reset, reset)).rejects.toThrow('stop its consumers');
  await expect(run(GROUPS.delete, { groups: [group] })).rejects.toThrow('stop its consumers');
  const onOutput = async (text: string) => {
    await consumer.disconnect();
    if (text.includes('is gone')) throw new Error(text);
  };
  await expect(run(GROUPS.explain, { group, follow: true }, { onOutput })).rejects.toThrow(
    /shop at .* is gone/,
  );
});

test('an open transaction hides later messages until it is aborted', async () => {
  const topic = 'payments';
  await run(TOPICS.create, { topics: [topic] });
  const createPartitioner = Partitioners.DefaultPartitioner;
  const producer = kafka.producer({ transactionalId: 'pay', createPartitioner });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({
    topic,
    messages: [{ value: 'open' }],
    compression: CompressionTypes.GZIP,
  });
  await producer.disconnect();
  await run(PRODUCE, { topic, values: ['later'] });
  expect(await run(CONSUME, { topic })).toBe('');
  expect(await run(CONSUME, { topic, uncommitted: true })).toBe('open\nlater\n');
  expect(await run(TRANSACTIONS.describe, { id: 'pay' })).toMatch(/^pay +Ongoing .* payments-0$/m);
  await run(TRANSACTIONS.abort, { id: 'pay' });
  expect(await json(TRANSACTIONS.list, { open: true })).toEqual([]);
  expect(await run(CONSUME, { topic })).toBe('later\n');
});

test('a bootstrap server that does not run is skipped', async () => {
  const bootstrapServer = `localhost:1,${cluster.bootstrapServers}`;
  expect(await run(TOPICS.list, { bootstrapServer })).toMatch(/^TOPIC/);
  await expect(run(TOPICS.list, { bootstrapServer: 'localhost:1' })).rejects.toThrow(
    'start a broker',
  );
});

test.each([
  ['no TLS', '', /check that security\.protocol/],
  ['no login', `security.protocol=SSL\n${TRUST}`, /check that security\.protocol/],
  ['no trust store', `security.protocol=SASL_SSL\n${LOGIN}`, /check the ssl\.\* settings/],
  ['a wrong password', `${SECURE}!`, /the login failed/],
  ['an unknown mechanism', `${SECURE}\nsasl.mechanism=GSSAPI`, /sasl\.mechanism must be/],
])('a client with %s is told what to change', async (_what, properties, message) => {
  place.write('wrong.properties', properties);
  const commandConfig = place.path('wrong.properties');
  await expect(run(TOPICS.list, { commandConfig })).rejects.toThrow(message);
});

test('a client without --command-config is told to add it', async () => {
  await expect(run(TOPICS.list, { commandConfig: '' })).rejects.toThrow('add --command-config');
});

test('OAUTHBEARER gets its token with client credentials', async () => {
  const broker = await startBroker({
    settings: {
      listeners: 'SASL_PLAINTEXT://localhost:0',
      'sasl.enabled.mechanisms': 'OAUTHBEARER',
      'sasl.jaas.config': 'OAuthBearerLoginModule required;',
    },
  });
  const parts = [{ alg: 'none' }, { sub: 'alice', exp: Date.now() / 1000 + 3600 }];
  const token = parts.map((part) => `${Buffer.from(JSON.stringify(part)).toString('base64url')}.`);
  const issuer = createServer(({ headers }, response) => {
    response.writeHead(headers.authorization === `Basic ${btoa('app:secret')}` ? 200 : 401);
    response.end(JSON.stringify({ access_token: token.join('') }));
  });
  await new Promise<void>((resolve) => issuer.listen(0, '127.0.0.1', resolve));
  const list = (secret: string) => {
    const { port } = issuer.address() as AddressInfo;
    const lines = [
      'security.protocol=SASL_PLAINTEXT',
      'sasl.mechanism=OAUTHBEARER',
      `sasl.oauthbearer.token.endpoint.url=http://127.0.0.1:${port}`,
      `sasl.jaas.config=OAuthBearerLoginModule required clientId="app" clientSecret="${secret}";`,
    ];
    place.write('oauth.properties', lines.join('\n'));
    const commandConfig = place.path('oauth.properties');
    return run(TOPICS.list, { bootstrapServer: broker.bootstrapServers, commandConfig });
  };
  try {
    expect(await list('secret')).toMatch(/^TOPIC/);
    await expect(list('wrong')).rejects.toThrow(
      'sent no token: the server responded with status 401',
    );
  } finally {
    issuer.close();
    await broker.stop();
  }
});
