/** What a test learns if it creates a topic that a client has kept or has created again. */
import { CreateTopics, Fetch, Metadata } from '../../../src/protocol/apis';
import { PLUMBING } from '../../../src/testing/plumbing';
import { channelTo, fetchOf } from '../helpers/support';
import {
  adminOf,
  consumerOf,
  LONG_TIMEOUT,
  messages,
  oneBroker,
  producerOf,
  TARGETS,
  type Target,
} from './support';

const EXISTS = "Topic 't' already exists.";
const DELETE = { deleteTopics: true };
const NO_TOPICS = { topics: [] };

let stderr: jest.SpyInstance;
beforeEach(() => {
  stderr = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
});
afterAll(() => stderr.mockRestore());
afterEach(() => stderr.mockClear());
const warnings = () => stderr.mock.calls.flat().filter((line) => `${line}`.includes(EXISTS));

/** Its client id is `raw`. */
const clientOf = ({ brokers }: Target, index = 0) =>
  channelTo({ port: Number(brokers.at(index)?.split(':').at(-1)) });

/** Returns the error message that an admin client gets. */
async function createAsClient(target: Target, index = 0) {
  const topic = { name: 't', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
  const request = { topics: [topic], timeoutMs: LONG_TIMEOUT.timeout };
  const { topics } = await (await clientOf(target, index)).request(CreateTopics, 7, request);
  return topics[0]?.errorMessage;
}

async function askForTopic(target: Target, allowAutoTopicCreation = true): Promise<void> {
  const client = await clientOf(target, -1);
  await client.request(Metadata, 9, { topics: [{ name: 't' }], allowAutoTopicCreation });
}

async function expectReason(target: Target, reason: string): Promise<void> {
  await expect(target.createTopics(['other', 't'])).rejects.toThrow(reason);
  for (const index of target.brokers.keys()) {
    expect(await createAsClient(target, index)).toContain(reason);
  }
  expect(warnings()).toEqual([expect.stringContaining(reason)]);
}

async function expectNoReason(target: Target): Promise<void> {
  await expect(target.createTopics(['t'])).rejects.toThrow('ifNotExists');
  expect(await createAsClient(target)).toBe(EXISTS);
  expect(warnings()).toEqual([]);
}

async function openConsumer(target: Target) {
  await target.produce('t', messages('a'), LONG_TIMEOUT);
  const { consumer } = await consumerOf(target);
  await target.waitForIdle(LONG_TIMEOUT);
  return consumer;
}

describe.each(TARGETS)('on %s', (_name, start) => {
  test('the consumer that has kept a topic is named, even if it has closed since', async () => {
    const target = await start(NO_TOPICS);
    const consumer = await openConsumer(target);
    await target.reset(DELETE);
    await consumer.disconnect();
    await target.reset();
    await expectReason(target, 'still open (client "kafkajs", group "g"). Close');
  });

  test('a topic that a consumer has kept is deleted after the test that closes it', async () => {
    const target = await start(NO_TOPICS);
    await target[PLUMBING].startTest();
    const consumer = await openConsumer(target);
    await target.reset({ deleteTopics: 'new' });
    await target[PLUMBING].startTest();
    await target.reset({ deleteTopics: 'new' });
    await expect(target.createTopics(['t'])).rejects.toThrow('still open');

    await target[PLUMBING].startTest();
    await consumer.disconnect();
    await target.reset({ deleteTopics: 'new' });
    await target.createTopics(['t']);
  });

  test('the client that has created a deleted topic again is named', async () => {
    const target = await start();
    await (await adminOf(target)).deleteTopics({ topics: ['t'], ...LONG_TIMEOUT });
    await askForTopic(target);
    await expectReason(target, 'the client "raw" asked for it');
  });
});

test('a consumer without a group is named, also after a restore', async () => {
  const broker = await oneBroker(NO_TOPICS);
  const snapshot = await broker.snapshot();
  await broker.produce('t', messages('a'), LONG_TIMEOUT);
  await (await clientOf(broker)).request(Fetch, 11, fetchOf('t'));
  await broker.restore(snapshot);
  await expectReason(broker, 'still open (client "raw")');
});

test("with strict, clients get Kafka's message, and the reason is only printed", async () => {
  const broker = await oneBroker({ ...NO_TOPICS, strict: true });
  await broker.createTopics(['t']);
  await broker.reset(DELETE);
  await askForTopic(broker);
  expect(await createAsClient(broker)).toBe(EXISTS);
  expect(warnings()).toEqual([expect.stringContaining('"raw"')]);
});

describe('no client is named', () => {
  test.each([
    ['is an initial one', { topics: ['t'] }, DELETE],
    ['is kept by a plain reset', NO_TOPICS, {}],
  ])('if the topic %s', async (_name, options, reset) => {
    const broker = await oneBroker(options);
    await openConsumer(broker);
    await broker.reset(reset);
    await expectNoReason(broker);
  });

  test('if the topic was never deleted', async () => {
    const broker = await oneBroker(NO_TOPICS);
    await askForTopic(broker);
    await expectNoReason(broker);
  });

  test('if it has only created and kept an earlier topic with that name', async () => {
    const broker = await oneBroker(NO_TOPICS);
    await askForTopic(broker);
    const consumer = await openConsumer(broker);
    await broker.reset(DELETE);
    await consumer.disconnect();
    await broker.reset(DELETE);
    await askForTopic(broker, false);
    await broker.createTopics(['t']);
    await expectNoReason(broker);
  });

  test('if its request has failed to create the topic', async () => {
    const broker = await oneBroker({ ...NO_TOPICS, settings: { 'default.replication.factor': 2 } });
    const topics = [{ topic: 't', replicationFactor: 1 }];
    await broker.createTopics(topics);
    await broker.reset(DELETE);
    await askForTopic(broker);
    await broker.createTopics(topics);
    await expectNoReason(broker);
  });
});

test('without auto-creation, only a new KafkaJS producer works after its topic is deleted', async () => {
  const target = await oneBroker({
    ...NO_TOPICS,
    settings: { 'auto.create.topics.enable': false },
  });
  const connectProducer = async () => {
    const producer = await producerOf(target, { idempotent: false, retry: { retries: 0 } });
    return (topic: string) => producer.send({ topic, messages: [{ value: 'a' }] });
  };
  const sendShared = await connectProducer();
  await target.createTopics(['first']);
  await sendShared('first');

  await target.reset(DELETE);
  await target.createTopics(['second']);
  await expect(sendShared('second')).rejects.toThrow('does not host this topic-partition');
  const sendNew = await connectProducer();
  await expect(sendNew('second')).resolves.toMatchObject([{ errorCode: 0 }]);
});
