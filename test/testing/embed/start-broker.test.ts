import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import '../../support/patch-kafkajs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type EachMessagePayload, Kafka, logLevel } from 'kafkajs';
import { freePort } from '../../../compat-tests/support/free-port';
import {
  type RunningBroker,
  type StartBrokerOptions,
  startBroker,
  startCluster,
} from '../../../src';
import { isOpen } from '../../cli/command';
import { skipOnWindows } from '../../support/skip';

const started: RunningBroker[] = [];
const stopAll = async (): Promise<void> => {
  for (const broker of started.splice(0)) await broker.stop();
};
afterEach(stopAll);

async function start(options?: StartBrokerOptions): Promise<RunningBroker> {
  const broker = await startBroker(options);
  started.push(broker);
  return broker;
}

async function errorOf(options: StartBrokerOptions): Promise<string> {
  const failure: unknown = await start(options).then(
    () => undefined,
    (error: unknown) => error,
  );
  if (failure instanceof Error) return failure.message;
  throw new Error('it started', { cause: failure });
}

const CLIENT_OPTIONS = { logLevel: logLevel.NOTHING, connectionTimeout: 30_000 };

const adminOf = async <Result>(
  { brokers }: RunningBroker,
  use: (admin: ReturnType<Kafka['admin']>) => Promise<Result>,
): Promise<Result> => {
  const admin = new Kafka({ ...CLIENT_OPTIONS, brokers }).admin();
  await admin.connect();
  try {
    return await use(admin);
  } finally {
    await admin.disconnect();
  }
};

const topicsOf = (broker: RunningBroker): Promise<string[]> =>
  adminOf(broker, (admin) => admin.listTopics());

async function produce({ brokers }: RunningBroker, topic: string, value: string): Promise<void> {
  const retry = { retries: 0 };
  const producer = new Kafka({ ...CLIENT_OPTIONS, brokers, retry }).producer();
  await producer.connect();
  await producer.send({ topic, messages: [{ value }] }).finally(() => producer.disconnect());
}

describe('a broker in this process', () => {
  test('has variables for the control port only if it is open', async () => {
    const { env, bootstrapServers: address } = await start();
    expect(env).toStrictEqual({ KAFKA_BOOTSTRAP_SERVERS: address, KAFKA_BROKERS: address });
    const open = await start({ control: true });
    expect(open.env).toMatchObject({ OTTLA_URL: open.controlUrl, OTTLA_TOKEN: open.controlToken });
  });

  test.each([
    [{}, 1],
    [{ 'offsets.topic.num.partitions': 3 }, 3],
  ])('with the settings %j has %i partitions for offsets', async (settings, count) => {
    const { topics } = await adminOf(await start({ settings }), async (admin) => {
      await admin.describeGroups(['billing']);
      return admin.fetchTopicMetadata({ topics: ['__consumer_offsets'] });
    });
    expect(topics[0]?.partitions).toHaveLength(count);
  });

  test('returns its address in the forms that clients need', async () => {
    const broker = await start();
    const { host, port, bootstrapServers, brokers } = broker;
    expect(host).toBe('localhost');
    expect(brokers).toEqual([`localhost:${port}`]);
    expect(bootstrapServers).toBe(`localhost:${port}`);
    expect(await isOpen('127.0.0.1', port)).toBe(true);
  });

  test('uses the port, the node id and the settings from the options', async () => {
    const broker = await start({
      host: '127.0.0.1',
      nodeId: 5,
      settings: { 'num.partitions': 3, 'auto.create.topics.enable': false },
      topics: ['three'],
    });
    const [partitions, cluster] = await adminOf(broker, async (admin) => {
      const { topics } = await admin.fetchTopicMetadata({ topics: ['three'] });
      return [topics[0]?.partitions.length, await admin.describeCluster()] as const;
    });
    expect(partitions).toBe(3);
    expect(cluster.brokers).toEqual([{ nodeId: 5, host: '127.0.0.1', port: broker.port }]);
    await expect(produce(broker, 'never-made', 'x')).rejects.toThrow(/does not host this topic/);
  });

  test('has its topics, with their settings, when startBroker() returns', async () => {
    const broker = await start({
      topics: [
        'plain',
        { topic: 'wide', partitions: 6, settings: { 'retention.ms': 60_000 } },
        { topic: 'compact', settings: { 'cleanup.policy': 'compact' } },
      ],
    });
    const described = await adminOf(broker, (admin) =>
      admin.describeConfigs({
        includeSynonyms: false,
        resources: [{ type: 2, name: 'wide', configNames: ['retention.ms'] }],
      }),
    );
    expect(described.resources[0]?.configEntries[0]).toMatchObject({ configValue: '60000' });
    expect((await topicsOf(broker)).sort()).toEqual(['compact', 'plain', 'wide']);
  });

  test('creates more topics with createTopics()', async () => {
    const broker = await start();
    await broker.createTopics(['later', { topic: 'latest', partitions: 2 }]);
    expect((await topicsOf(broker)).sort()).toEqual(['later', 'latest']);
    await expect(broker.createTopics(['later'])).rejects.toThrow(/later.*exists/);
  });

  test('works with kafkajs', async () => {
    const broker = await start({ topics: ['orders'] });
    await produce(broker, 'orders', 'one');
    const client = new Kafka({ ...CLIENT_OPTIONS, brokers: broker.brokers });
    const consumer = client.consumer({ groupId: 'readers', maxWaitTimeInMs: 100 });
    await consumer.connect();
    await consumer.subscribe({ topic: 'orders', fromBeginning: true });
    const value = await new Promise<string | undefined>((resolve, reject) => {
      const eachMessage = async ({ message }: EachMessagePayload): Promise<void> =>
        resolve(message.value?.toString());
      consumer.run({ eachMessage }).catch(reject);
    });
    await consumer.disconnect();
    expect(value).toBe('one');
  });

  test('can be stopped twice, and closes its port', async () => {
    const broker = await start();
    await Promise.all([broker.stop(), broker.stop()]);
    await broker.stop();
    expect(await isOpen('127.0.0.1', broker.port)).toBe(false);
  });

  test('is stopped by `await using`', async () => {
    let port = 0;
    {
      await using broker = await startBroker();
      port = broker.port;
      expect(await isOpen('127.0.0.1', port)).toBe(true);
    }
    expect(await isOpen('127.0.0.1', port)).toBe(false);
  });

  test('shares nothing with another broker', async () => {
    const brokers = await Promise.all([
      start({ topics: ['a'] }),
      start({ topics: ['b'] }),
      start(),
    ]);
    const [a, b, c] = brokers as [RunningBroker, RunningBroker, RunningBroker];
    await produce(a, 'a', 'of a');
    expect(new Set(brokers.map(({ port }) => port)).size).toBe(3);
    expect(new Set(brokers.map(({ clusterId }) => clusterId)).size).toBe(3);
    await a.stop();
    expect(await topicsOf(b)).toEqual(['b']);
    expect(await topicsOf(c)).toEqual([]);
  });

  test('installs no handlers for signals and exceptions', async () => {
    const events = ['SIGINT', 'SIGTERM', 'exit', 'uncaughtException', 'unhandledRejection'];
    const before = events.map((event) => process.listenerCount(event));
    await start();
    expect(events.map((event) => process.listenerCount(event))).toEqual(before);
  });

  test('does not reject `failed` when it stops cleanly', async () => {
    const broker = await start();
    let hasFailed = false;
    broker.failed.catch(() => {
      hasFailed = true;
    });
    await broker.stop();
    expect(hasFailed).toBe(false);
  });
});

describe('a data directory', () => {
  let dir: string;
  beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), 'ottla-embed-'));
  });
  afterEach(async () => {
    await stopAll();
    rmSync(dir, { recursive: true, force: true });
  });

  test('keeps topics and records for the next broker', async () => {
    const first = await start({ dataDir: dir, topics: ['kept'] });
    await produce(first, 'kept', 'value');
    await first.stop();
    const second = await start({ dataDir: dir });
    expect(second.clusterId).toBe(first.clusterId);
    const offsets = await adminOf(second, (admin) => admin.fetchTopicOffsets('kept'));
    expect(offsets).toMatchObject([{ partition: 0, high: '1' }]);
  });

  const testRemoval = skipOnWindows(
    'Windows may refuse to remove a directory with open files',
  ).test;
  testRemoval('can be removed before the broker stops, and is not created again', async () => {
    const broker = await start({ dataDir: dir, topics: ['old'] });
    rmSync(dir, { recursive: true });
    await expect(broker.createTopics(['new'])).rejects.toThrow();
    await expect(broker.failed).rejects.toThrow(`cannot work without ${dir}`);
    await broker.stop();
    expect(existsSync(dir)).toBe(false);
  });

  test('can only be used by one broker at a time', async () => {
    await start({ dataDir: dir });
    expect(await errorOf({ dataDir: dir })).toMatch(/is in use by another/);
  });
});

describe('startBroker() rejects with an explanation and leaves nothing open', () => {
  test('if the port is in use', async () => {
    const { port } = await start();
    expect(await errorOf({ port })).toMatch(new RegExp(`port ${port}, because it is in use`));
  });

  test('if a setting is invalid', async () => {
    expect(await errorOf({ settings: { 'num.partitions': 'many' } })).toMatch(/num\.partitions/);
  });

  test.each([
    ['num.partitons', 'num.partitions'],
    ['autoCreateTopicsEnable', 'auto.create.topics.enable'],
    // This is the name of the topic setting.
    ['flush.messages', 'log.flush.interval.messages'],
  ])('if there is no setting %s, and suggests the closest name', async (name, closest) => {
    const sentence = `Unknown broker setting '${name}'. The closest match is '${closest}'.`;
    const settings = { 'num.io.threads': 1, [name]: 1 };
    expect(await errorOf({ settings })).toBe(sentence);
    await expect(startCluster({ settings })).rejects.toThrow(sentence);
  });

  test('if a topic setting does not exist', async () => {
    const topics = [{ topic: 'odd', settings: { 'retention.sm': 1 } }];
    expect(await errorOf({ topics })).toMatch(/odd was not created: .*retention\.sm/);
  });

  test('if a topic cannot be created', async () => {
    const port = await freePort();
    const topics = [{ topic: 'odd', settings: { 'cleanup.policy': 'sometimes' } }];
    expect(await errorOf({ port, topics })).toMatch(/odd was not created: .*cleanup\.policy/);
    expect(await errorOf({ port, topics: ['no/slash'] })).toMatch(/no\/slash was not created/);
    expect(await isOpen('127.0.0.1', port)).toBe(false);
  });
});
