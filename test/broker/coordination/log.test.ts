import { CoordinatorLog, loadSteps } from '../../../src/broker/coordination/log';
import { MarkerWriter } from '../../../src/broker/coordination/marker-writer';
import { CoordinatorRuntime } from '../../../src/broker/coordination/runtime';
import { TimeSlicedScheduler } from '../../../src/broker/coordination/task-scheduler';
import { groupTombstone } from '../../../src/group/classic/record';
import { GROUP_RECORDS, type GroupRecord } from '../../../src/group/records';
import { metadataRecord } from '../../../src/metadata/records/metadata-record';
import { ApiError, Errors, errorCodeOf, errorName } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import type { GroupCoordinator } from '../../../src/server/coordinators';
import { type LoadStep, type Producer, respond } from '../../../src/state-machine/machine';
import { recordCodec } from '../../../src/state-machine/record-codec';
import { buildBatchInIsolation, failNextCodecRead } from '../../protocol/records/support';
import { DataBroker, type TopicSpec } from '../../server/support/data-broker';
import { FaultyDisk } from '../../storage/faulty-disk';

const TOPIC = '__consumer_offsets';
const codec = recordCodec(GROUP_RECORDS);

async function start() {
  const broker = await DataBroker.start([{ name: TOPIC }]);
  const partition = broker.replicas.get(TOPIC, 0);
  if (partition?.log === undefined) throw new Error('no partition');
  const log = new CoordinatorLog(partition, codec, broker.machine.clock);
  const { log: bytes } = partition;
  const steps = (): LoadStep<GroupRecord>[] => [...loadSteps(bytes, codec)];
  return { partition, log, steps };
}

const offset = (partition: number): GroupRecord => ({
  type: 'OffsetCommit',
  key: { group: 'g', topic: 't', partition },
  value: {
    offset: 5n,
    leaderEpoch: -1,
    metadata: '',
    commitTimestamp: 1,
    expireTimestamp: -1n,
    topicId: 'AAAAAAAAAAAAAAAAAAAAAQ',
  },
});

test('a new coordinator reads the records that were written', async () => {
  const { log, steps } = await start();
  expect(log.append([offset(0), offset(1)])).toBe(0);
  expect(log.append([groupTombstone('g')])).toBe(2);
  expect(log.highWatermark).toBe(3);
  expect(steps()).toMatchObject([
    {
      kind: 'records',
      baseOffset: 0,
      records: [
        { offsetDelta: 0, record: offset(0) },
        { offsetDelta: 1, record: offset(1) },
      ],
    },
    { kind: 'records', baseOffset: 2, records: [{ offsetDelta: 0, record: groupTombstone('g') }] },
  ]);
});

test('transactional records have their producer, and markers are read as well', async () => {
  const { log, steps } = await start();
  const producer = { producerId: 7, producerEpoch: 2 };
  log.append([offset(0)], producer);
  log.append([offset(1)], producer);
  log.appendMarker({ ...producer, outcome: 'commit', coordinatorEpoch: 3 });
  expect(steps()).toMatchObject([
    { kind: 'records', baseOffset: 0, producer },
    { kind: 'records', baseOffset: 1, producer },
    { kind: 'marker', offset: 2, marker: { ...producer, outcome: 'commit', coordinatorEpoch: 3 } },
  ]);
});

test('records of unknown types are skipped', async () => {
  const { partition, log, steps } = await start();
  const unknown = { timestamp: 1, key: Buffer.from([0, 99, 1, 2]), value: Buffer.alloc(1) };
  const known = { timestamp: 1, ...codec.encode(groupTombstone('g')) };
  partition.appendAsCoordinator(buildBatch([unknown, known]));
  log.append([groupTombstone('h')]);
  expect(steps()).toMatchObject([
    { baseOffset: 0, records: [{ offsetDelta: 1, record: groupTombstone('g') }] },
    { baseOffset: 2, records: [{ offsetDelta: 0, record: groupTombstone('h') }] },
  ]);
});

test('each batch is one step, even if a read returns several batches', async () => {
  const { log, steps } = await start();
  const value = offset(0).value;
  const long = { ...offset(0), value: { ...value, metadata: 'm'.repeat(4_000) } } as GroupRecord;
  for (let index = 0; index < 200; index++) log.append([long]);
  const offsets = steps().map((step) => (step.kind === 'records' ? step.baseOffset : -1));
  expect(offsets).toEqual(Array.from({ length: 200 }, (_, index) => index));
});

/** Starts a coordinator that collects the records which it replays. */
function startCoordinator({ replicas, machine, publisher }: DataBroker) {
  const { clock, log: logger } = machine;
  const replayed: GroupRecord[] = [];
  const terms: number[] = [];
  const nothing = () => ({ records: [], soft: [], effects: [] });
  const coordinators = new CoordinatorRuntime({
    context: {
      clock,
      logger,
      replicas,
      scheduler: new TimeSlicedScheduler(clock),
      image: () => publisher.image,
      failed: (error) => {
        throw error;
      },
    },
    topic: { name: TOPIC, numPartitions: 1, replicationFactor: 1, configs: [] },
    table: GROUP_RECORDS,
    machine: ({ leaderEpoch }) => {
      terms.push(leaderEpoch);
      return {
        state: { replay: (record: GroupRecord) => replayed.push(record), replayMarker: () => {} },
        soft: { apply: () => {} },
        decider: { onLoaded: nothing, onTimer: nothing, onResponse: nothing },
      };
    },
    now: (now) => now,
    sender: { send: () => {} },
    commitTimeoutMs: 1000,
  });
  return { coordinators, replayed, terms };
}

test('a coordinator reads its log again later if there are too many open files', async () => {
  const disk = new FaultyDisk();
  const broker = await DataBroker.start([{ name: TOPIC }], disk);
  const { replicas, world, machine } = broker;
  const partition = replicas.get(TOPIC, 0);
  if (partition === undefined) throw new Error('no partition');
  new CoordinatorLog(partition, codec, machine.clock).append([offset(0), offset(1)]);
  disk.openLimit = 0;
  // This closes the file of the log.
  expect(() => disk.assertCanOpen(1)).toThrow('EMFILE');

  const { coordinators, replayed } = startCoordinator(broker);
  await world.advance(1000);
  expect(replayed).toEqual([]);
  disk.openLimit = Number.POSITIVE_INFINITY;
  await world.advance(1000);
  expect(replayed).toMatchObject([offset(0), offset(1)]);
  const warnings = machine.lines.filter(({ level }) => level === 'warn' || level === 'error');
  expect(warnings).toHaveLength(1);
  coordinators.close();
});

test('a coordinator reads its log again later if there are too many open files for a codec', async () => {
  const broker = await DataBroker.start([{ name: TOPIC }]);
  const record = { timestamp: 1, ...codec.encode(offset(0)) };
  const compressed = buildBatchInIsolation([record], { compression: 'lz4' });
  broker.replicas.get(TOPIC, 0)?.appendAsCoordinator(compressed);
  failNextCodecRead('EMFILE');
  const { coordinators, replayed } = startCoordinator(broker);
  await broker.world.advance(2000);
  expect(replayed).toMatchObject([offset(0)]);
  coordinators.close();
});

const MARKER = {
  producerId: 7,
  producerEpoch: 5,
  outcome: 'commit',
  coordinatorEpoch: 9,
  transactionVersion: 2,
} as const;
/** Broker 2 never fetches, so a write waits until the ISR shrinks. */
const WITH_FOLLOWER = { replicas: [1, 2] };
const TOO_FEW = { replicas: [1, 2], isr: [1], settings: { 'min.insync.replicas': '2' } };

function changePartition(broker: DataBroker, topic: string, change: object): Promise<void> {
  const fields = { topicId: broker.idOf(topic), partitionId: 0, ...change };
  return broker.publishImage([metadataRecord('PartitionChangeRecord', 0, fields)]);
}

describe('a write of a coordinator', () => {
  async function setUp(plan: Partial<TopicSpec> = {}) {
    const disk = new FaultyDisk();
    const broker = await DataBroker.start([{ name: TOPIC, ...plan }], disk);
    const { coordinators, ...observed } = startCoordinator(broker);
    const resultOf = (response: Promise<unknown>) =>
      response.then(
        () => 'NONE',
        (error: unknown) => errorName(errorCodeOf(error)),
      );
    const write = (as?: Producer) =>
      resultOf(
        coordinators.request('g', (_decider, ticket) => ({
          ...respond(ticket, 'written'),
          records: [offset(0), offset(1)],
          ...(as && { as }),
        })),
      );
    const mark = (changes = {}) =>
      resultOf(coordinators.completeTransaction(0, { ...MARKER, ...changes }));
    const change = (fields: object) => changePartition(broker, TOPIC, fields);
    return { broker, disk, coordinators, write, mark, change, ...observed };
  }
  type Step = (setup: Awaited<ReturnType<typeof setUp>>) => unknown;
  const nothing: Step = () => undefined;

  test.each<[string, Partial<TopicSpec>, Step, string]>([
    ['is too large', { settings: { 'max.message.bytes': '100' } }, nothing, 'UNKNOWN_SERVER_ERROR'],
    ['has too few replicas', TOO_FEW, nothing, 'COORDINATOR_NOT_AVAILABLE'],
    ['is on a follower', { ...WITH_FOLLOWER, leader: 2 }, nothing, 'NOT_COORDINATOR'],
    [
      'finds the disk full',
      {},
      ({ disk }) => Object.assign(disk, { writableBytes: 0 }),
      'NOT_COORDINATOR',
    ],
    [
      'finds the partition offline',
      {},
      ({ broker }) => broker.replicas.get(TOPIC, 0)?.goOffline(),
      'NOT_COORDINATOR',
    ],
    ['comes after close', {}, ({ coordinators }) => coordinators.close(), 'NOT_COORDINATOR'],
  ])('that %s fails and changes no state', async (_, plan, prepare, error) => {
    const setup = await setUp(plan);
    prepare(setup);
    expect(await setup.write()).toBe(error);
    expect(setup.replayed).toEqual([]);
  });

  describe.each(['write', 'mark'] as const)('(%s) that waits for a follower', (kind) => {
    test.each<[string, Step, string]>([
      ['the high watermark passes it', ({ change }) => change({ isr: [1] }), 'NONE'],
      ['its time is up', ({ broker }) => broker.world.advance(1000), 'COORDINATOR_NOT_AVAILABLE'],
      ['another broker leads', ({ change }) => change({ leader: 2 }), 'NOT_COORDINATOR'],
      ['this broker is elected again', ({ change }) => change({ leader: 1 }), 'NOT_COORDINATOR'],
      ['the node stops', ({ coordinators }) => coordinators.close(), 'NOT_COORDINATOR'],
    ])('ends when %s', async (_, step, error) => {
      const setup = await setUp(WITH_FOLLOWER);
      const ended = jest.fn();
      void setup[kind]().then(ended);
      await setup.broker.world.advance(900);
      expect(ended).not.toHaveBeenCalled();
      await step(setup);
      await setup.broker.world.settle();
      expect(ended.mock.calls).toEqual([[error]]);
    });
  });

  test('is rejected for an old producer, an old coordinator or without a transaction', async () => {
    const { write, mark } = await setUp();
    expect(await write({ producerId: 7, producerEpoch: 4 })).toBe('NONE');
    // Since transaction.version 2, a marker must have a newer epoch than the records.
    expect(await mark({ producerEpoch: 4 })).toBe('INVALID_PRODUCER_EPOCH');
    expect(await mark()).toBe('NONE');
    expect(await write({ producerId: 7, producerEpoch: 4 })).toBe('INVALID_PRODUCER_EPOCH');
    expect(await mark({ coordinatorEpoch: 8 })).toBe('TRANSACTION_COORDINATOR_FENCED');
    const unverified = { producerId: 7, producerEpoch: 5, verification: {} };
    expect(await write(unverified)).toBe('INVALID_TXN_STATE');
  });

  test('on all partitions omits a coordinator that moved, but not one that failed', async () => {
    const { broker, coordinators, change } = await setUp(WITH_FOLLOWER);
    const writeToAll = () =>
      coordinators.requestAll((_, ticket) => ({ ...respond(ticket, 1), records: [offset(0)] }));
    const error = { code: Errors.COORDINATOR_NOT_AVAILABLE };
    await expect(broker.world.outcome(writeToAll())).rejects.toMatchObject(error);
    const responses = writeToAll();
    await change({ leader: 2 });
    expect(await responses).toEqual([]);
  });

  test('is refused, without stopping the node, if the log cannot be replayed', async () => {
    const { broker, write, change } = await setUp();
    const truncated = { timestamp: 1, key: codec.encode(offset(0)).key, value: Buffer.alloc(3) };
    broker.replicas.get(TOPIC, 0)?.appendAsCoordinator(buildBatch([truncated]));
    await change({ leader: 1 });
    expect(await broker.world.outcome(write())).toBe('NOT_COORDINATOR');
    expect(broker.machine.lines.at(-1)?.event).toBe('coordinator cannot load its log');
  });

  test('is replayed by a new machine for each leader epoch, and only then', async () => {
    const { broker, coordinators, write, change, terms, replayed } = await setUp(WITH_FOLLOWER);
    await change({ isr: [1] });
    await write();
    await change({ leader: 1 });
    await broker.world.advance(1);
    expect(replayed).toMatchObject([offset(0), offset(1), offset(0), offset(1)]);
    coordinators.close();
    await change({ leader: 1 });
    expect(terms).toEqual([0, 1]);
  });
});

describe('a transaction marker', () => {
  async function setUp(plan: Partial<TopicSpec> = {}) {
    const internal = [{ name: TOPIC, partitions: 3 }, { name: '__transaction_state' }];
    const broker = await DataBroker.start([{ name: 't', ...plan }, ...internal]);
    const groups = { topic: { name: TOPIC }, completeTransaction: jest.fn() };
    const writer = new MarkerWriter({
      clock: broker.machine.clock,
      replicas: broker.replicas,
      purgatory: broker.services.purgatory,
      groups: groups as unknown as GroupCoordinator,
      timeoutMs: 1000,
    });
    const write = async (topic = 't', partition = 0, changes = {}) =>
      errorName(await writer.write({ ...MARKER, ...changes }, { topic, partition }));
    return { broker, groups, write };
  }

  test.each([
    ['is replicated', { isr: [1] }, 'NONE'],
    ['loses its leader', { leader: 2 }, 'NOT_LEADER_OR_FOLLOWER'],
    ['is not replicated in time', {}, 'REQUEST_TIMED_OUT'],
  ])('is reported only when it %s', async (_, change, error) => {
    const { broker, write } = await setUp(WITH_FOLLOWER);
    const written = write();
    await broker.world.advance(900);
    await changePartition(broker, 't', change);
    expect(await broker.world.outcome(written, 200)).toBe(error);
  });

  test('is not reported as written if it was rejected', async () => {
    const { broker, write } = await setUp();
    expect(await write()).toBe('NONE');
    expect(await write('t', 0, { coordinatorEpoch: 8 })).toBe('TRANSACTION_COORDINATOR_FENCED');
    expect(await write('t', 0, { producerEpoch: 4 })).toBe('INVALID_PRODUCER_EPOCH');
    expect(await write('t', 0, { producerEpoch: -1 })).toBe('INVALID_REQUEST');
    expect(await write('t', 0, { producerId: -1 })).toBe('INVALID_REQUEST');
    expect(await write('t', 1)).toBe('UNKNOWN_TOPIC_OR_PARTITION');
    expect(await write('__transaction_state')).toBe('INVALID_TOPIC_EXCEPTION');
    expect(broker.replicas.get('t', 0)?.endOffset).toBe(1);
  });

  test('for offsets gets the result of the group coordinator, as that of a leader', async () => {
    const { groups, write } = await setUp();
    expect(await write(TOPIC, 2)).toBe('NONE');
    expect(groups.completeTransaction.mock.calls).toEqual([[2, MARKER]]);
    for (const [thrown, reported] of [
      ['NOT_COORDINATOR', 'NOT_LEADER_OR_FOLLOWER'],
      ['COORDINATOR_NOT_AVAILABLE', 'NOT_LEADER_OR_FOLLOWER'],
      ['COORDINATOR_LOAD_IN_PROGRESS', 'NOT_LEADER_OR_FOLLOWER'],
      ['TRANSACTION_COORDINATOR_FENCED', 'TRANSACTION_COORDINATOR_FENCED'],
    ] as const) {
      groups.completeTransaction.mockRejectedValue(new ApiError(Errors[thrown]));
      expect([thrown, await write(TOPIC, 2)]).toEqual([thrown, reported]);
    }
  });
});
