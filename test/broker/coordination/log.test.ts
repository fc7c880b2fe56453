import { CoordinatorLog, loadSteps } from '../../../src/broker/coordination/log';
import { CoordinatorRuntime } from '../../../src/broker/coordination/runtime';
import { TimeSlicedScheduler } from '../../../src/broker/coordination/task-scheduler';
import { groupTombstone } from '../../../src/group/classic/record';
import { GROUP_RECORDS, type GroupRecord } from '../../../src/group/records';
import { MetadataImage } from '../../../src/metadata/image/image';
import { buildBatch } from '../../../src/protocol/records/builder';
import type { LoadStep } from '../../../src/state-machine/machine';
import { recordCodec } from '../../../src/state-machine/record-codec';
import { buildBatchInIsolation, failNextCodecRead } from '../../protocol/records/support';
import { DataBroker, type TopicSpec } from '../../server/support/data-broker';
import { FaultyDisk } from '../../storage/faulty-disk';

const TOPIC = '__consumer_offsets';
const codec = recordCodec(GROUP_RECORDS);

async function start(plan: Partial<TopicSpec> = {}) {
  const broker = await DataBroker.start([{ name: TOPIC, ...plan }]);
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

const REFUSED: readonly [string, Partial<TopicSpec>][] = [
  ['too-large', { settings: { 'max.message.bytes': '100' } }],
  ['not-enough-replicas', { replicas: [1, 2], isr: [1], settings: { 'min.insync.replicas': '2' } }],
];

test.each(REFUSED)('an append is rejected: %s', async (rejection, plan) => {
  const { log, partition } = await start(plan);
  expect(() => log.append([offset(0), offset(1)])).toThrow(expect.objectContaining({ rejection }));
  expect(partition.endOffset).toBe(0);
});

test('an append to an offline partition is rejected: storage', async () => {
  const { log, partition } = await start();
  partition.goOffline();
  expect(() => log.append([offset(0)])).toThrow(expect.objectContaining({ rejection: 'storage' }));
});

/** Starts a coordinator that collects the records which it replays. */
function startCoordinator({ replicas, machine }: DataBroker) {
  const { clock, log: logger } = machine;
  const replayed: GroupRecord[] = [];
  const nothing = () => ({ records: [], soft: [], effects: [] });
  const coordinators = new CoordinatorRuntime({
    context: {
      clock,
      logger,
      replicas,
      scheduler: new TimeSlicedScheduler(clock),
      image: () => MetadataImage.empty,
      failed: (error) => {
        throw error;
      },
    },
    topic: { name: TOPIC, numPartitions: 1, replicationFactor: 1, configs: [] },
    table: GROUP_RECORDS,
    machine: () => ({
      state: { replay: (record: GroupRecord) => replayed.push(record), replayMarker: () => {} },
      soft: { apply: () => {} },
      decider: { onLoaded: nothing, onTimer: nothing, onResponse: nothing },
    }),
    now: (now) => now,
    sender: { send: () => {} },
    commitTimeoutMs: 1000,
  });
  return { coordinators, replayed };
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
