/** Where dead letters go, and when a record gets none. */
import { SHARE_VERSION } from '../../../src/metadata/features';
import { WorkerLostError } from '../../../src/platform/workers/worker-lost-error';
import { CreateTopics, Produce } from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { walkBatches } from '../../../src/protocol/records/batches';
import { buildBatch } from '../../../src/protocol/records/builder';
import { type BatchRecord, readAllRecords } from '../../../src/protocol/records/record';
import type { DeadLetterRange } from '../../../src/share/persister';
import { config, level } from '../../metadata/record-builders';
import type { TopicSpec } from '../../server/support/data-broker';
import { ShareBroker, unreachable } from '../../server/support/share-broker';

const ENABLED = { 'errors.deadletterqueue.group.enable': 'true' };
const AUTO_CREATE = { 'errors.deadletterqueue.auto.create.topics.enable': 'true' };
const TOPIC_NAME = 'errors.deadletterqueue.topic.name';
const COPY = 'errors.deadletterqueue.copy.record.enable';
const ON_BROKER_2 = { name: 'dlq.t', partitions: 3, replicas: [2, 3], leader: 2 };

const range = (firstOffset: number, lastOffset: number): DeadLetterRange => ({
  firstOffset,
  lastOffset,
  deliveryCount: 5,
  cause: 'delivery-limit',
});

function recordsIn(bytes: Uint8Array = Buffer.alloc(0)): BatchRecord[] {
  const records: BatchRecord[] = [];
  walkBatches(bytes, 0, bytes.length, (at) => records.push(...readAllRecords(bytes, at)));
  return records;
}

const valuesOf = (letters: BatchRecord[]) => letters.map(({ value }) => value && String(value));

/** A responder for Produce. */
const produced = (errorCode: number) => () => ({
  responses: [{ partitionResponses: [{ index: 1, errorCode, baseOffset: 0 }] }],
});

/** The source partition has ten records. The group copies them to `dlq.t`, which may be missing. */
async function start(destination?: TopicSpec, properties = {}) {
  const node = await ShareBroker.start(properties, []);
  const { broker, world, key, share } = node;
  const createTopic = (topic: TopicSpec) => {
    const { settings = ENABLED } = topic;
    const configs = Object.entries(settings).map(([name, value]) =>
      config(2, topic.name, name, value),
    );
    broker.publish([...broker.recordsOf([topic]), ...configs]);
  };
  if (destination !== undefined) createTopic(destination);
  await world.settle();
  await node.configureGroup({ [TOPIC_NAME]: destination?.name ?? 'dlq.t', [COPY]: 'true' });
  node.append(10);
  return {
    node,
    world,
    createTopic,
    counters: broker.services.counters.deliveries,
    write: (...ranges: DeadLetterRange[]) => share.deadLetters.write(key, ranges),
    lettersIn(index = 0, topic = 'dlq.t') {
      const log = broker.replicas.get(topic, index)?.log;
      return recordsIn(log?.readBytes(0, { maxBytes: 1e7, until: log.endOffset })?.bytes);
    },
  };
}

test('a group has dead letters if it names a topic and share.version is 2', async () => {
  const { node } = await start();
  const { deadLetters } = node.share;
  expect([deadLetters.isEnabled('g'), deadLetters.isEnabled('other')]).toEqual([true, false]);
  await node.broker.publishImage([level(SHARE_VERSION, 1)]);
  expect(deadLetters.isEnabled('g')).toBe(false);
});

describe('a topic on this broker', () => {
  test('gets each dead letter once and in order, in batches that it accepts', async () => {
    const settings = { ...ENABLED, 'max.message.bytes': '20000', 'compression.type': 'gzip' };
    const started = await start({ name: 'dlq.t', partitions: 2, settings });
    const { node, world, write, lettersIn, counters } = started;
    for (const count of [290, 300]) node.append(count);
    const writes = [write(range(0, 0)), write(range(400, 599)), write(range(1, 399), range(5, 6))];
    await world.outcome(Promise.all(writes));
    expect(valuesOf(lettersIn(1))).toEqual(Array.from({ length: 600 }, (_, at) => String(at)));
    expect(counters).toMatchObject({ deadLetters: 600, lostDeadLetters: 0 });
  });

  test('gets copies of records that need several reads, with the current time', async () => {
    const { node, world, write, lettersIn } = await start({ name: 'dlq.t' });
    for (const size of [200_001, 200_002]) {
      const records = buildBatch([{ timestamp: 0, value: Buffer.alloc(size) }]);
      node.partition().appendAsLeader(records, true);
    }
    const nowMs = node.broker.machine.clock.wallMs();
    await world.outcome(write(range(9, 11)));
    const letters = lettersIn();
    expect(letters.map(({ value }) => value?.length)).toEqual([1, 200_001, 200_002]);
    expect([letters[0]?.timestamp, node.warnings]).toEqual([nowMs, []]);
  });

  test('gets no copies unless the group wants them and the log still has them', async () => {
    const { node, world, write, lettersIn } = await start({ name: 'dlq.t' });
    node.partition().deleteRecords(10n);
    node.append(2);
    await world.outcome(write(range(9, 10)));
    await node.configureGroup({ [COPY]: 'false' });
    await world.outcome(write(range(11, 11)));
    expect(valuesOf(lettersIn())).toEqual([null, '10', null]);
    expect(node.warnings).toMatchObject([{ offset: 9, count: 1 }]);
  });

  test('gets no copies from a new topic with the name of the source', async () => {
    const { node, world, write, lettersIn } = await start({ name: 'dlq.t' });
    jest.spyOn(node.broker.machine.offload, 'run').mockRejectedValueOnce(new WorkerLostError());
    const written = write(range(3, 3));
    await world.settle();
    await node.deleteTopic('t');
    await node.broker.createTopics([{ name: 't', partitions: 2 }]);
    node.append(10);
    await world.outcome(written);
    expect(valuesOf(lettersIn())).toEqual([null]);
  });

  test('gets the dead letters although a worker thread is lost', async () => {
    const { node, world, write, lettersIn } = await start({ name: 'dlq.t' });
    jest.spyOn(node.broker.machine.offload, 'run').mockRejectedValueOnce(new WorkerLostError());
    await world.outcome(write(range(3, 4)));
    expect(valuesOf(lettersIn())).toEqual(['3', '4']);
  });

  test('must replicate them, or else the next leader gets them too', async () => {
    const { node, world, write, counters } = await start({ name: 'dlq.t', replicas: [1, 2] });
    const written = write(range(3, 4));
    await world.advance(1000);
    expect(counters.deadLetters).toBe(0);
    node.intercept(Produce, produced(Errors.NONE));
    await node.elect('dlq.t', 0, 2);
    await world.outcome(written);
    expect([node.takeApis(), counters.deadLetters]).toEqual([['Produce'], 2]);
  });

  test('gets nothing while it has too few in-sync replicas', async () => {
    const settings = { ...ENABLED, 'min.insync.replicas': '2' };
    const started = await start({ name: 'dlq.t', replicas: [1, 2], isr: [1], settings });
    await started.world.outcome(started.write(range(3, 4)), 61_000);
    expect(started.lettersIn()).toEqual([]);
    expect(started.node.warnings).toMatchObject([{ reason: 'NOT_ENOUGH_REPLICAS' }]);
  });
});

describe('a topic on another broker', () => {
  test('gets a Produce with acks=all, for the partition with the index of the source', async () => {
    const { node, world, write } = await start(ON_BROKER_2);
    let letters: BatchRecord[] = [];
    node.intercept(Produce, ({ topicData }) => {
      letters = recordsIn(topicData[0]?.partitionData[0]?.records as Buffer);
      return produced(Errors.NONE)();
    });
    await world.outcome(
      write(range(3, 3), { ...range(6, 6), deliveryCount: 2, cause: 'rejected' }),
    );
    const partitionData = [{ index: 1, records: expect.anything() }];
    const topicData = [{ name: 'dlq.t', topicId: node.broker.idOf('dlq.t'), partitionData }];
    expect(node.takeRequests()).toEqual([
      {
        to: 2,
        clientId: 'broker-1-share-letters',
        api: 'Produce',
        request: { acks: -1, timeoutMs: 12_000, topicData },
      },
    ]);
    expect(valuesOf(letters)).toEqual(['3', '6']);
    expect(letters.map(({ headers }) => headers.map(({ value }) => String(value)))).toEqual([
      ['t', '1', '3', 'g', '5', 'Offset delivery count exceeded the threshold.'],
      ['t', '1', '6', 'g', '2', 'Offset rejected by client.'],
    ]);
  });

  test('gets them again after a temporary failure, also at its next leader', async () => {
    const { node, world, write, counters } = await start(ON_BROKER_2);
    node.intercept(Produce, unreachable);
    const reject = node.hold(Produce, produced(Errors.NOT_LEADER_OR_FOLLOWER));
    node.intercept(Produce, produced(Errors.NONE));
    const written = write(range(3, 4));
    await world.advance(100);
    await node.elect('dlq.t', 1, -1);
    await reject();
    await world.advance(1000);
    await node.elect('dlq.t', 1, 3);
    await world.outcome(written);
    expect(node.takeRequests().map(({ to }) => to)).toEqual([2, 2, 3]);
    expect(counters).toMatchObject({ deadLetters: 2, lostDeadLetters: 0 });
  });

  test.each([
    ['TOPIC_AUTHORIZATION_FAILED', produced(Errors.TOPIC_AUTHORIZATION_FAILED)],
    ['UNKNOWN_SERVER_ERROR', () => ({ responses: [] })],
  ])('loses the rest after %s, and the log counts them', async (reason, respond) => {
    const { node, world, write, counters } = await start(ON_BROKER_2);
    await node.configureGroup({ [COPY]: 'false' });
    node.intercept(Produce, produced(Errors.NONE), respond);
    await world.outcome(write(range(0, 9), range(20, 512), range(600, 601)));
    expect(counters).toMatchObject({ deadLetters: 500, lostDeadLetters: 5 });
    expect(node.warnings).toEqual([
      {
        event: 'records are archived without a dead letter',
        groupId: 'g',
        topic: 't',
        partition: 1,
        offset: 510,
        deadLetterTopic: 'dlq.t',
        count: 5,
        reason,
      },
    ]);
  });

  test('gets nothing more from a broker that stops, and nothing counts as lost', async () => {
    const { node, world, write, counters } = await start(ON_BROKER_2);
    const fail = node.hold(Produce, unreachable);
    const written = Promise.all([write(range(3, 4)), write(range(5, 6))]);
    await world.advance(100);
    node.share.close();
    await fail();
    await world.outcome(written, 1);
    expect([node.takeApis(), counters.lostDeadLetters]).toEqual([['Produce'], 0]);
  });
});

test('the broker creates a missing topic if it may, and tries again if that fails', async () => {
  const { node, world, write, lettersIn, createTopic } = await start(undefined, AUTO_CREATE);
  const name = 'dlq.t';
  node.intercept(
    CreateTopics,
    () => ({ topics: [{ name, errorCode: Errors.REQUEST_TIMED_OUT, errorMessage: null }] }),
    () => {
      createTopic({ name });
      return { topics: [] };
    },
  );
  await world.outcome(write(range(2, 2)));
  expect(valuesOf(lettersIn())).toEqual(['2']);
  const configs = [
    { name: 'errors.deadletterqueue.group.enable', value: 'true' },
    { name: 'message.timestamp.type', value: 'CreateTime' },
  ];
  const topics = [{ name, numPartitions: -1, replicationFactor: -1, configs }];
  expect(node.takeRequests()[1]).toMatchObject({ to: 'controller', request: { topics } });
});

test.each([
  ['other', ENABLED, 'must start with dlq.'],
  ['__internal', ENABLED, 'not allowed'],
  ['dlq.?', undefined, 'not allowed'],
  ['', undefined, 'no longer has a dead-letter topic'],
  ['dlq.t', undefined, 'the topic is missing'],
  ['dlq.t', {}, 'needs errors.deadletterqueue.group.enable=true'],
  ['dlq.t', { ...ENABLED, 'cleanup.policy': 'compact' }, 'INVALID_RECORD'],
  ['dlq.t', { ...ENABLED, 'max.message.bytes': '100' }, 'MESSAGE_TOO_LARGE'],
])('the topic %j with %j gets no dead letters: %s', async (name, settings, reason) => {
  const { node, world, write, lettersIn, counters } = await start(settings && { name, settings });
  await node.configureGroup({ [TOPIC_NAME]: name });
  await world.outcome(write(range(0, 2), range(5, 5)), 100);
  expect([lettersIn(0, name), counters.lostDeadLetters]).toEqual([[], 4]);
  expect(node.warnings).toMatchObject([{ reason: expect.stringContaining(reason) }]);
});
