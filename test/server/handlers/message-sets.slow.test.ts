/** Produce 0–2 and Fetch 0–3, whose records have the formats before Kafka 0.11. */
import { Fetch } from '../../../src/protocol/apis/fetch';
import { Produce } from '../../../src/protocol/apis/produce';
import { WriteTxnMarkers } from '../../../src/protocol/apis/write-txn-markers';
import { Errors } from '../../../src/protocol/errors';
import * as batch from '../../../src/protocol/records/batch';
import { buildBatch } from '../../../src/protocol/records/builder';
import { downConvertTask } from '../../../src/protocol/records/message-set';
import { readAllRecords } from '../../../src/protocol/records/record';
import {
  compressed,
  field,
  framed,
  int,
  message,
  messages,
  TIME,
  VALUES,
} from '../../support/message-sets';
import { RawClient } from '../support/raw-client';
import { WholeNode } from '../support/whole-node';

const batchOf = (compression: batch.CompressionType = 'none') =>
  buildBatch(
    VALUES.map((value) => ({ timestamp: TIME, key: 'k', value, headers: [{ key: 'h', value }] })),
    { compression },
  );

let node: WholeNode;
let topicCount = 0;
beforeAll(async () => {
  node = await WholeNode.start({ 'log.retention.ms': '-1' });
});

async function newTopic(settings: Readonly<Record<string, string>> = {}) {
  const name = `t${topicCount++}`;
  expect(await node.createTopic(name, settings)).toBe(Errors.NONE);
  return {
    name,
    async produce(version: number, records: Buffer) {
      const topicData = [{ name, partitionData: [{ index: 0, records }] }];
      const { responses } = await node.ask(Produce, version, { acks: 1, timeoutMs: 1, topicData });
      return responses[0]?.partitionResponses[0]?.errorCode;
    },
    fetch: async (version: number, offset = 0, maxBytes = 1_000_000) =>
      (await fetchAll([name], version, offset, maxBytes))[0],
  };
}

/** Returns the records or the error code of each topic. */
async function fetchAll(
  names: string[],
  version: number,
  offset: number,
  partitionMaxBytes: number,
  maxBytes = 1_000_000,
) {
  const partitions = [{ partition: 0, fetchOffset: BigInt(offset), partitionMaxBytes }];
  const topics = names.map((topic) => ({ topic, partitions }));
  const { responses } = await node.ask(Fetch, version, {
    maxWaitMs: 500,
    minBytes: 1,
    maxBytes,
    topics,
  });
  return responses.map(({ partitions: [first] }) => first?.errorCode || first?.records);
}

describe.each(['none', 'gzip', 'snappy', 'lz4'] as const)('with compression %s', (type) => {
  test.each([0, 1, 2])('Produce %i stores one record batch', async (version) => {
    const topic = await newTopic();
    const magic = version < 2 ? 0 : 1;
    expect(await topic.produce(version, compressed(magic, type, messages(magic, 7)))).toBe(0);
    const stored = (await topic.fetch(11)) as Buffer;
    expect(batch.compression(stored, 0)).toBe(type);
    expect(
      readAllRecords(stored).map((one) => [one.offset, one.timestamp, `${one.key} ${one.value}`]),
    ).toEqual(VALUES.map((value, offset) => [offset, magic === 0 ? -1 : TIME, `k ${value}`]));
  });

  test('Fetch 0 to 3 return messages from the fetch offset on', async () => {
    const topic = await newTopic();
    await topic.produce(7, batchOf(type));
    for (const [version, magic] of [0, 0, 1, 1].entries()) {
      expect(await topic.fetch(version)).toEqual(messages(magic));
      expect(await topic.fetch(version, 2)).toEqual(message(magic, 2, 'c'));
    }
  });
});

test('invalid messages are rejected with an error that old clients know', async () => {
  const topic = await newTopic({ 'cleanup.policy': 'compact' });
  const body = (...parts: Buffer[]) => framed(0, Buffer.concat([Buffer.of(0, 0), ...parts]));
  const invalid = {
    checksum: Buffer.concat([messages(1).subarray(0, -1), Buffer.of(0)]),
    nested: compressed(1, 'gzip', compressed(1, 'gzip', messages(1))),
    olderInside: compressed(1, 'gzip', messages(0)),
    newerInside: compressed(0, 'gzip', messages(1)),
    empty: compressed(1, 'gzip', Buffer.alloc(0)),
    notGzip: message(1, 0, 'text', 1),
    noValue: message(1, 0, null, 1),
    shortLz4: message(0, 0, 'x', 3),
    zstd: message(1, 0, 'text', 4),
    longKey: body(int(4, 2 ** 31 - 1), field('v')),
    noKey: body(field(null), field('v')),
    withBatch: Buffer.concat([messages(1), batchOf()]),
  };
  for (const [name, records] of Object.entries(invalid)) {
    expect([name, await topic.produce(2, records)]).toEqual([name, Errors.CORRUPT_MESSAGE]);
  }
  expect(await topic.produce(3, messages(1))).toBe(Errors.INVALID_RECORD);
  expect(await topic.fetch(11)).toHaveLength(0);
});

test('compressed messages have a limit together', async () => {
  const topic = await newTopic();
  const large = compressed(0, 'gzip', message(0, 0, Buffer.alloc(2_000_000)));
  expect(await topic.produce(0, large)).toBe(Errors.NONE);
  expect(await topic.produce(0, Buffer.concat(Array(17).fill(large)))).toBe(
    Errors.MESSAGE_TOO_LARGE,
  );
});

test('a message is not mistaken for a transactional batch', async () => {
  const body = Buffer.concat([Buffer.of(0, 0), field(null), field('v'.repeat(100))]);
  const withKey = Buffer.concat([Buffer.of(0, 0), field('\x10'), field('v'.repeat(100))]);
  const topic = await newTopic();
  for (const each of [body, withKey]) expect(await topic.produce(0, framed(0, each))).toBe(0);
});

test('each partition gets a message despite its limit, but version 3 limits the sum', async () => {
  const topics = [await newTopic(), await newTopic()];
  for (const topic of topics) await topic.produce(7, batchOf());
  const names = topics.map(({ name }) => name);
  const first = message(1, 0, 'a');
  expect(await fetchAll(names, 2, 0, 1)).toEqual([first, first]);
  expect(await fetchAll(names, 3, 0, 1000, 1)).toEqual([first, Buffer.alloc(0)]);
});

test('a consumer gets past transaction markers that fill its limit, also next to a busy partition', async () => {
  const topic = await newTopic();
  const topics = [{ name: topic.name, partitionIndexes: [0] }];
  const marker = {
    producerId: 1,
    producerEpoch: 0,
    transactionResult: true,
    coordinatorEpoch: 0,
    topics,
  };
  await node.ask(WriteTxnMarkers, 0, { markers: [marker, { ...marker, producerId: 2 }] });
  expect(await topic.fetch(2)).toHaveLength(0);
  await topic.produce(7, batchOf());
  expect(await topic.fetch(2, 0, 1)).toEqual(message(1, 2, 'a'));
  const busy = await newTopic();
  await busy.produce(7, batchOf());
  for (const version of [2, 3]) {
    expect(await fetchAll([busy.name, topic.name], version, 0, 140)).toEqual([
      messages(1),
      messages(1, 2),
    ]);
  }
});

test('a consumer gets the records before a batch with zstd, and then an error', async () => {
  const topic = await newTopic();
  for (const type of ['none', 'zstd'] as const) await topic.produce(7, batchOf(type));
  expect(await topic.fetch(2)).toEqual(messages(1));
  expect(await topic.fetch(2, 3)).toBe(Errors.CORRUPT_MESSAGE);
  expect(node.machine.lines.at(-1)?.fields.reason).toMatch('zstd');
});

test('message.downconversion.enable=false rejects only old consumers', async () => {
  const topic = await newTopic({ 'message.downconversion.enable': 'false' });
  expect(await topic.fetch(3)).toBe(Errors.UNSUPPORTED_VERSION);
  expect(await topic.fetch(4)).toHaveLength(0);
});

test('old consumers that do not read get no more messages than the memory allows', async () => {
  const topic = await newTopic();
  const value = Buffer.alloc(15 * 2 ** 20);
  await topic.produce(7, buildBatch([{ timestamp: TIME, value }], { compression: 'gzip' }));
  const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1 }];
  const request = { maxWaitMs: 0, minBytes: 1, topics: [{ topic: topic.name, partitions }] };
  const { network } = node.world.machine('stuck');
  const clients = Array.from({ length: 12 }, () => new RawClient(network, 'one', 9092));
  await node.world.advance(10);
  for (const client of clients) {
    client.link.pause();
    client.send(Fetch, 2, request);
  }
  await node.world.advance(1000);
  const sizes = Array.from(node.node.connections, ({ unsentBytes }) => unsentBytes);
  expect(sizes.filter((size) => size > value.length / 2)).toHaveLength(9);
  for (const client of clients) client.link.destroy();
  await node.world.advance(1000);
  expect((await topic.fetch(2, 0, 1)) as Buffer).toHaveProperty('length', value.length + 34);
});

describe('the conversion of a log', () => {
  const convert = (batches: Buffer, magic: 0 | 1) =>
    downConvertTask.work({ batches, magic, fetchOffset: 0, maxBytes: 1000 });

  test('reads the compressed messages of an old Kafka', () => {
    expect(convert(compressed(1, 'gzip', messages(1), 12), 0).messageSet).toEqual(messages(0, 10));
  });

  test('keeps the log append time', () => {
    const stored = buildBatch([{ timestamp: 5, key: 'k', value: 'a' }], { logAppendTimeMs: TIME });
    expect(convert(stored, 1).messageSet).toEqual(message(1, 0, 'a', batch.LOG_APPEND_TIME_FLAG));
  });

  test('gives no new checksum to a corrupt batch', () => {
    const damaged = Buffer.concat([batchOf().subarray(0, -1), Buffer.from('x')]);
    expect(convert(damaged, 1)).toMatchObject({
      nextOffset: 0,
      problem: 'a record batch is corrupt',
    });
  });
});
