/** Small requests that demand much work. The tests count that work; `npm run bench` times it. */

import { MarkerWriter } from '../../../src/broker/coordination/marker-writer';
import { Groups } from '../../../src/group/groups';
import { AddPartitionsToTxn } from '../../../src/protocol/apis/add-partitions-to-txn';
import { CreateAcls } from '../../../src/protocol/apis/create-acls';
import { CreateTopics } from '../../../src/protocol/apis/create-topics';
import { DeleteAcls } from '../../../src/protocol/apis/delete-acls';
import { DeleteRecords } from '../../../src/protocol/apis/delete-records';
import { DeleteTopics } from '../../../src/protocol/apis/delete-topics';
import { EndTxn } from '../../../src/protocol/apis/end-txn';
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { GetTelemetrySubscriptions } from '../../../src/protocol/apis/get-telemetry-subscriptions';
import { IncrementalAlterConfigs } from '../../../src/protocol/apis/incremental-alter-configs';
import { InitProducerId } from '../../../src/protocol/apis/init-producer-id';
import { ListOffsets } from '../../../src/protocol/apis/list-offsets';
import { ListTransactions } from '../../../src/protocol/apis/list-transactions';
import { Metadata } from '../../../src/protocol/apis/metadata';
import { OffsetCommit } from '../../../src/protocol/apis/offset-commit';
import { Produce } from '../../../src/protocol/apis/produce';
import { encodeBytes } from '../../../src/protocol/codec/codec';
import { Errors } from '../../../src/protocol/errors';
import { writeRequestFrame } from '../../../src/protocol/header';
import type { CompressionType } from '../../../src/protocol/records/batch';
import { buildBatch } from '../../../src/protocol/records/builder';
import { compress, decompress } from '../../../src/protocol/records/compression/compression';
import { DecompressionLimitError } from '../../../src/protocol/records/corrupt-record-error';
import { Session } from '../../../src/server/session';
import { WholeNode } from '../support/whole-node';

const MIB = 1024 * 1024;
const TOPIC = 2;
const BROKER = 4;
const CLIENT_METRICS = 16;
const GROUP = 32;

const times = <T>(length: number, make: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => make(index));

let node: WholeNode;
/** The tasks for the worker thread, and the most that waited for it at the same time. */
let tasks: { names: string[]; waiting: number; mostWaiting: number };

async function start(settings: Readonly<Record<string, string>> = {}): Promise<void> {
  node = await WholeNode.start(settings);
  tasks = { names: [], waiting: 0, mostWaiting: 0 };
  const { offload } = node.machine;
  const run = offload.run.bind(offload);
  offload.run = (task, input) => {
    tasks.names.push(task.name);
    tasks.mostWaiting = Math.max(tasks.mostWaiting, ++tasks.waiting);
    return run(task, input).finally(() => tasks.waiting--);
  };
}

afterEach(() => node.world.outcome(node.node.stop()));

const creation = (name: string, numPartitions: number) => ({
  topics: [{ name, numPartitions, replicationFactor: 1, assignments: [], configs: [] }],
});

async function produce(batches: readonly Buffer[], name = 'a') {
  const partitionData = batches.map((records, index) => ({ index, records }));
  const request = { acks: 1, timeoutMs: 1000, topicData: [{ name, partitionData }] };
  return (await node.ask(Produce, 9, request)).responses[0]?.partitionResponses ?? [];
}

const errorsOf = (results: readonly { errorCode: number }[]) => results.map((r) => r.errorCode);

async function alter(resourceType: number, names: readonly string[], name: string, value: string) {
  const configs = [{ name, value, configOperation: 0 }];
  const resources = names.map((resourceName) => ({ resourceType, resourceName, configs }));
  return errorsOf((await node.ask(IncrementalAlterConfigs, 1, { resources })).responses);
}

async function offsetsAt(timestamp: bigint, count = 1) {
  const partitions = times(count, (partitionIndex) => ({ partitionIndex, timestamp }));
  const request = { replicaId: -1, topics: [{ name: 'a', partitions }] };
  return (await node.ask(ListOffsets, 7, request)).topics[0]?.partitions ?? [];
}

const zeros = (bytes: number, compression: CompressionType = 'gzip', count = 1): Buffer =>
  buildBatch(
    times(count, (index) => ({ timestamp: 10 + index, key: 'k', value: Buffer.alloc(bytes) })),
    { compression },
  );

describe('compressed batches', () => {
  beforeEach(async () => {
    await start();
    await node.ask(CreateTopics, 5, creation('a', 5));
  });

  test('a request has one task at a time on the worker thread', async () => {
    const batch = zeros(MIB, 'gzip', 2);
    expect(errorsOf(await produce(times(5, () => batch)))).toEqual([0, 0, 0, 0, 0]);
    expect(await offsetsAt(11n, 5)).toMatchObject(times(5, () => ({ offset: 1, timestamp: 11n })));
    expect(tasks.names).toEqual([
      ...times(5, () => 'validate-append'),
      ...times(5, () => 'find-record'),
    ]);
    expect(tasks.mostWaiting).toBe(1);
  });

  test('a small batch does not overtake a large one for the same partition', async () => {
    const batches = [zeros(1), zeros(2 * MIB), zeros(1), zeros(2 * MIB)];
    const partitionData = batches.map((records) => ({ index: 0, records }));
    const request = { acks: 1, timeoutMs: 1000, topicData: [{ name: 'a', partitionData }] };
    const [topic] = (await node.ask(Produce, 9, request)).responses;
    expect(topic?.partitionResponses.map(({ baseOffset }) => baseOffset)).toEqual([0, 1, 2, 3]);
  });

  test('the log append time is that of the append, however long the worker takes', async () => {
    await alter(TOPIC, ['a'], 'message.timestamp.type', 'LogAppendTime');
    const { offload, clock } = node.machine;
    const run = offload.run.bind(offload);
    offload.run = (task, input) => clock.sleep(500).then(() => run(task, input));
    const sentMs = clock.wallMs();
    const [response] = await produce([zeros(2 * MIB)]);
    expect(response?.logAppendTimeMs).toBeGreaterThanOrEqual(sentMs + 500);
  });

  test('a search by timestamp continues after a large batch without a match', async () => {
    const records = [20, 5].map((timestamp) => ({ timestamp, value: Buffer.alloc(MIB) }));
    await produce([buildBatch(records, { compression: 'lz4' })]);
    await produce([zeros(1)]);
    const topics = [{ name: 'a', partitions: [{ partitionIndex: 0, offset: 1n }] }];
    await node.ask(DeleteRecords, 2, { topics, timeoutMs: 1000 });
    expect(await offsetsAt(7n)).toMatchObject([{ offset: 2, timestamp: 10n }]);
  });

  test('the event loop does not read a batch with very many records', async () => {
    const records = times(70_000, () => ({ timestamp: 1, value: null }));
    expect(errorsOf(await produce([buildBatch(records, { compression: 'lz4' })]))).toEqual([0]);
    expect(tasks.names).toEqual(['validate-append']);
  });

  test.each([
    ['records', 270_000, { timestamp: 1 }],
    ['timestamps of 64 bits', 70_000, { timestamp: -(2n ** 60n) }],
    ['headers', 1000, { timestamp: 1, headers: times(1100, () => ({ key: '', value: null })) }],
  ])('the worker also reads an uncompressed batch with very many %s', async (_, count, fields) => {
    await alter(TOPIC, ['a'], 'max.message.bytes', String(8 * MIB));
    const batch = buildBatch(times(count, () => ({ ...fields, value: null })));
    expect(errorsOf(await produce([batch]))).toEqual([0]);
    expect(tasks.names).toEqual(['validate-append']);
  });

  test('a batch decompresses to at most 16 MiB, unless the topic allows large records', async () => {
    const bomb = zeros(17 * MIB);
    expect(errorsOf(await produce([bomb]))).toEqual([Errors.MESSAGE_TOO_LARGE]);
    await alter(TOPIC, ['a'], 'max.decompressed.message.bytes', String(18 * MIB));
    expect(errorsOf(await produce([bomb]))).toEqual([Errors.NONE]);
  });

  test.each([
    ['snappy', 16, 0],
    ['lz4', 7, 4],
    ['zstd', 0, 0],
  ] as const)('thousands of tiny %s blocks count as large', (codec, headBytes, tailBytes) => {
    const one = compress(codec, Buffer.from('x'));
    const block = one.subarray(headBytes, one.length - tailBytes);
    const withBlocks = (count: number) =>
      Buffer.concat([
        one.subarray(0, headBytes),
        ...times(count, () => block),
        Buffer.alloc(tailBytes),
      ]);
    expect(decompress(codec, withBlocks(100), MIB)).toHaveLength(100);
    expect(() => decompress(codec, withBlocks(5000), MIB)).toThrow(DecompressionLimitError);
  });

  test('compaction stops at a record above max.decompressed.message.bytes', async () => {
    await alter(TOPIC, ['a'], 'segment.ms', '1');
    await alter(TOPIC, ['a'], 'retention.ms', '-1');
    await produce([zeros(2000)]);
    await produce([zeros(1, 'gzip', 5)]);
    await alter(TOPIC, ['a'], 'max.decompressed.message.bytes', '1000');
    await alter(TOPIC, ['a'], 'cleanup.policy', 'compact');
    await node.world.advance(60_000);
    const errors = node.machine.lines.map(({ fields }) => String(fields.error));
    expect(errors).toContainEqual(expect.stringContaining('max.decompressed.message.bytes'));
  });

  test('a response lists 1,000 invalid records in all, not for each partition', async () => {
    await alter(TOPIC, ['a'], 'cleanup.policy', 'compact');
    const records = times(2000, () => ({ timestamp: 1, value: null }));
    const results = await produce(times(5, () => buildBatch(records, { compression: 'gzip' })));
    expect(results.map(({ recordErrors }) => recordErrors.length)).toEqual(times(5, () => 200));
  });

  test.each([
    ['topic', TOPIC, 'a'],
    ['broker', BROKER, ''],
  ])(
    'max.decompressed.message.bytes of the %s limits compressed records',
    async (_, type, name) => {
      await produce([zeros(2000)]);
      await alter(type, [name], 'max.decompressed.message.bytes', '1000');
      expect(await offsetsAt(0n)).toMatchObject([{ errorCode: Errors.INVALID_RECORD }]);
      const codecs = ['gzip', 'snappy', 'lz4', 'zstd', 'none'] as const;
      const invalid = times(4, () => Errors.INVALID_RECORD);
      // The other fields of these records take 8 bytes.
      expect(errorsOf(await produce(codecs.map((codec) => zeros(993, codec))))).toEqual([
        ...invalid,
        0,
      ]);
      expect(errorsOf(await produce(codecs.map((codec) => zeros(992, codec, 3))))).toEqual([
        0, 0, 0, 0, 0,
      ]);
    },
  );
});

describe('regular expressions', () => {
  beforeEach(() => start());

  test('ListTransactions matches on the worker thread, and rejects too much work', async () => {
    await node.ask(FindCoordinator, 4, { keyType: 1, coordinatorKeys: ['any'] });
    const transactionalId = `e${'a'.repeat(30_000)}`;
    await node.ask(InitProducerId, 4, { transactionalId, transactionTimeoutMs: 10_000 });
    const list = (transactionalIdPattern: string) =>
      node.ask(ListTransactions, 2, { transactionalIdPattern });
    expect((await list('e.(.*a){600}b')).errorCode).toBe(Errors.INVALID_REGULAR_EXPRESSION);
    expect(tasks.names).toEqual([]);
    expect((await list('e.*')).transactionStates).toMatchObject([{ transactionalId }]);
    expect(tasks.names).toEqual(['match-pattern']);
  });

  test('the patterns of client metrics do not backtrack', async () => {
    await alter(CLIENT_METRICS, ['s'], 'metrics', '*');
    expect(await alter(CLIENT_METRICS, ['s'], 'match', 'client_id=(a+)+')).toEqual([0]);
    const metricsOf = async (clientId: string) => {
      const request = { clientInstanceId: 'AAAAAAAAAAAAAAAAAAAAAA' };
      node.client.link.write(
        encodeBytes((writer) =>
          writeRequestFrame(writer, GetTelemetrySubscriptions, 0, 1, clientId, request),
        ),
      );
      await node.world.advance(10);
      return node.client.response(GetTelemetrySubscriptions, 0).requestedMetrics;
    };
    expect(await metricsOf('aaa')).toEqual(['*']);
    expect(await metricsOf(`${'a'.repeat(100)}!`)).toEqual([]);
  });

  test('one request cannot make the controller compile any number of patterns', async () => {
    const errors = await alter(CLIENT_METRICS, times(50, String), 'match', 'client_id=(.*a){200}');
    expect(errors[0]).toBe(Errors.NONE);
    expect(errors.filter((code) => code === Errors.NONE).length).toBeLessThan(10);
  });

  test('the syntax of a setting is checked without backtracking', async () => {
    const errors = await alter(
      BROKER,
      [''],
      'max.connections.per.ip.overrides',
      `${' , '.repeat(100)}x`,
    );
    expect(errors).not.toEqual([Errors.NONE]);
  });
});

describe('large numbers', () => {
  const logCount = () =>
    node.machine.disk.list('/data').filter(({ name }) => /^a-\d+$/.test(name)).length;

  /** The most by which `count` changes from one turn to the next, while the request is handled. */
  async function largestStep(count: () => number, request: Promise<unknown>): Promise<number> {
    let [last, largest] = [count(), 0];
    const { clock } = node.machine;
    const nextTurn = clock.nextTurn.bind(clock);
    const look = (): void => {
      largest = Math.max(largest, Math.abs(count() - last));
      last = count();
    };
    clock.nextTurn = (run) =>
      nextTurn(() => {
        look();
        run();
      });
    await request;
    look();
    return largest;
  }

  test('the logs of a large topic are created and deleted over several turns', async () => {
    await start();
    expect(await largestStep(logCount, node.ask(CreateTopics, 5, creation('a', 350)))).toBe(100);
    expect(logCount()).toBe(350);
    const deletion = node.ask(DeleteTopics, 5, { topicNames: ['a'], timeoutMs: 1000 });
    expect(await largestStep(logCount, deletion)).toBe(100);
    expect(logCount()).toBe(0);
  });

  test('partitions work at once, and logs are not set aside, while that work still waits', async () => {
    await start();
    await node.ask(CreateTopics, 5, creation('a', 150));
    await produce(times(150, () => zeros(1)));
    const { clock } = node.machine;
    const nextTurn = clock.nextTurn.bind(clock);
    clock.nextTurn = (run) => void clock.setTimer(60_000, run);
    await node.ask(DeleteTopics, 5, { topicNames: ['a'], timeoutMs: 1000 });
    await node.ask(CreateTopics, 5, creation('a', 150));
    clock.nextTurn = nextTurn;
    const results = await produce(times(150, () => zeros(1)));
    expect(results).toMatchObject(times(150, () => ({ errorCode: 0, baseOffset: 0 })));
    expect(node.machine.disk.list('/data').filter(({ name }) => name.endsWith('stray'))).toEqual(
      [],
    );
  });

  test('many topics are created in parts, unless the request is too large as a whole', async () => {
    await start();
    const create = async (names: readonly string[], partitions: number) => {
      const topics = names.flatMap((name) => creation(name, partitions).topics);
      return errorsOf((await node.ask(CreateTopics, 5, { topics })).topics);
    };
    const names = times(300, (index) => `t${index}`);
    expect(await create(names, 33)).toEqual(times(300, () => Errors.POLICY_VIOLATION));
    const created: number[] = [];
    node.node.quorum.metadata.subscribe((_, delta) => void created.push(delta.topics.size));
    const errors = await create([...names, 't0'], 1);
    expect(errors).toEqual([...times(299, () => Errors.NONE), Errors.INVALID_REQUEST]);
    expect(created.filter((count) => count > 0)).toEqual([250, 49]);
  });

  test('the controller gets the settings of many resources in parts', async () => {
    await start();
    const changed: number[] = [];
    node.node.quorum.metadata.subscribe(
      (image) => void changed.push(image.overridesByResource.size),
    );
    const before = node.node.quorum.metadata.image.overridesByResource.size;
    const errors = await alter(GROUP, times(600, String), 'consumer.session.timeout.ms', '50000');
    expect(errors).toEqual(times(600, () => Errors.NONE));
    expect(new Set(changed.filter((count) => count > before))).toEqual(
      new Set([before + 500, before + 600]),
    );
  });

  test.each([true, false])(
    'Metadata checks many topics over several turns (creation: %s)',
    async (allowAutoTopicCreation) => {
      await start();
      const checks = jest.spyOn(Session.prototype, 'isAllowed');
      const topics = times(2500, (index) => ({ name: `invalid ${index}` }));
      const asked = node.ask(Metadata, 9, { topics, allowAutoTopicCreation } as never);
      const largest = await largestStep(() => checks.mock.calls.length, asked);
      checks.mockRestore();
      expect((await asked).topics.map(({ name }) => ({ name }))).toEqual(topics);
      expect(largest).toBe(1000);
    },
  );

  test('a transaction with many partitions gets its markers over several turns', async () => {
    await start();
    await node.ask(CreateTopics, 5, creation('a', 600));
    await node.ask(FindCoordinator, 3, { key: 'x', keyType: 1 } as never);
    const id = { transactionalId: 'x', transactionTimeoutMs: 60_000 };
    const { producerId, producerEpoch } = await node.ask(InitProducerId, 1, id);
    await node.ask(AddPartitionsToTxn, 3, {
      v3AndBelowTransactionalId: 'x',
      v3AndBelowProducerId: BigInt(producerId),
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: [{ name: 'a', partitions: times(600, (index) => index) }],
    } as never);
    const writes = jest.spyOn(MarkerWriter.prototype, 'write');
    const end = { ...id, producerId: BigInt(producerId), producerEpoch, committed: true };
    const ended = node.ask(EndTxn, 3, end).then(() => node.world.advance(100));
    expect(await largestStep(() => writes.mock.calls.length, ended)).toBe(500);
    expect(writes).toHaveBeenCalledTimes(600);
    writes.mockRestore();
  });

  test('coordinators take turns to remove the offsets of a deleted topic', async () => {
    await start({ 'offsets.topic.num.partitions': '2' });
    await node.ask(CreateTopics, 5, creation('a', 1));
    await node.ask(FindCoordinator, 3, { key: '0' } as never);
    const topics = [{ name: 'a', partitions: [{ partitionIndex: 0, committedOffset: 1n }] }];
    for (const groupId of ['0', '1']) await node.ask(OffsetCommit, 8, { groupId, topics } as never);
    const removals = jest.spyOn(Groups.prototype, 'onTopicsDeleted');
    const count = () => removals.mock.calls.length;
    // Each removal seems to take a whole turn.
    const { clock } = node.machine;
    clock.preciseMs = () => 10 * count();
    const deletion = node.ask(DeleteTopics, 5, { topicNames: ['a'], timeoutMs: 1000 });
    expect(await largestStep(count, deletion)).toBe(1);
    expect(count()).toBe(2);
    removals.mockRestore();
  });

  test('one Metadata request creates at most 1,000 topics', async () => {
    await start();
    const request = { topics: times(1001, (index) => ({ name: `t${index}` })) };
    const { topics } = await node.ask(Metadata, 6, request as never);
    expect(errorsOf(topics).slice(999)).toEqual([0, Errors.UNKNOWN_TOPIC_OR_PARTITION]);
  });

  test('DeleteAcls rejects many broad filters, but not a filter for each ACL', async () => {
    await start({
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS',
    });
    const names = times(1500, (index) => `t${index}`);
    const entry = { operation: 3, permissionType: 3 };
    const creations = names.map((resourceName) => ({
      ...{ resourceType: 2, resourceName, resourcePatternType: 3, principal: 'User:a', host: '*' },
      ...entry,
    }));
    await node.ask(CreateAcls, 3, { creations });
    const remove = async (nameOf: (name: string) => string | null, principalFilter: string) => {
      const filters = names.map((name) => ({
        ...{ resourceTypeFilter: 2, resourceNameFilter: nameOf(name), patternTypeFilter: 3 },
        ...{ principalFilter, hostFilter: null, ...entry },
      }));
      return (await node.ask(DeleteAcls, 3, { filters })).filterResults[0]?.errorCode;
    };
    expect(await remove(() => null, 'User:nobody')).toBe(Errors.INVALID_REQUEST);
    expect(await remove(() => null, 'User:a')).toBe(Errors.INVALID_REQUEST);
    expect(await remove((name) => name, 'User:a')).toBe(Errors.NONE);
    expect(node.node.quorum.metadata.image.aclsById.size).toBe(0);
  });
});
