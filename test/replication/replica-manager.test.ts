/** How the metadata image creates, changes and removes the partitions of a broker. */

import { SHARE_STATE_TOPIC } from '../../src/base/ids';
import { DIRECTORY_MIGRATING, DIRECTORY_UNASSIGNED } from '../../src/metadata/image/topics';
import type { MetadataRecord } from '../../src/metadata/records/metadata-record';
import type { Disk } from '../../src/platform/platform';
import { maxRecordMemoryBytes } from '../../src/platform/process/memory-limit';
import { Errors } from '../../src/protocol/errors';
import { partitionSettings } from '../../src/replication/partition/settings';
import { StorageError, TooManyOpenFilesError } from '../../src/storage/errors';
import { FaultyDisk } from '../storage/faulty-disk';
import { batchOf, namesIn } from '../storage/support';
import { topicSettings } from '../support/settings';
import { reading } from './partition/support';
import {
  A,
  B,
  brokerRecord,
  changeRecord,
  configRecord,
  created,
  deleted,
  NEW,
  OLD,
  partitionRecord,
  SELF,
  TwoDirs,
  topicRecord,
  versionRecord,
} from './two-dirs';

async function start(records: readonly MetadataRecord[] = [], disk?: Disk): Promise<TwoDirs> {
  const broker = await TwoDirs.start(disk);
  await broker.publish([versionRecord(29), ...records]);
  return broker;
}

const ELSEWHERE = { replicas: [2], isr: [2], leader: 2, directories: [A] };

test('only replicas of this broker get a log, and other partitions an error code', async () => {
  const broker = await start();
  const { replicas, logs } = broker;
  broker.apply([...created(OLD, B), partitionRecord({ partitionId: 1, replicas: [2] })]);
  expect([...logs.all()].map(({ path }) => path)).toEqual(['/b/t-0']);
  expect(replicas.get('t', 1)).toBeUndefined();
  expect(replicas.missingPartitionError('t', 1)).toBe(Errors.NOT_LEADER_OR_FOLLOWER);
  expect(replicas.missingPartitionError('t', 2)).toBe(Errors.UNKNOWN_TOPIC_OR_PARTITION);
  expect(replicas.missingPartitionError('u', 0)).toBe(Errors.UNKNOWN_TOPIC_OR_PARTITION);
});

test.each([
  ['deleted', deleted(OLD), Errors.UNKNOWN_TOPIC_OR_PARTITION, []],
  ['reassigned', [changeRecord(ELSEWHERE)], Errors.NOT_LEADER_OR_FOLLOWER, [1]],
])('a replica that is %s loses its role and its log', async (_, records, errorCode, remaining) => {
  const broker = await start([...created(OLD, A), partitionRecord({ partitionId: 1 })]);
  const { partition, replicas, logs } = broker;
  const events = broker.recordEvents();
  expect(replicas.errorAfterWait(partition, Errors.NONE)).toBe(Errors.NONE);
  broker.apply(records);
  expect(partition).toMatchObject({ isLeader: false, isOffline: true });
  expect(replicas.errorAfterWait(partition, Errors.NONE)).toBe(errorCode);
  expect(events).toContain('removed t-0');
  expect([...replicas.all()].map(({ index }) => index)).toEqual(remaining);
  expect(logs.count).toBe(remaining.length);
});

test('a listener can be removed twice without removing another one', async () => {
  const broker = await start();
  const changed = jest.fn();
  const remove = broker.replicas.addListener({ changed });
  const events = broker.recordEvents();
  remove();
  remove();
  broker.apply(created(OLD, A));
  expect(changed).not.toHaveBeenCalled();
  expect(events).toEqual(['changed t-0']);
});

test.each([
  ['topic', 't', 3],
  ['topic', 'u', 2],
  ['broker', '', 3],
  ['broker', '1', 3],
] as const)(
  'after a change of the %s "%s", a partition and its log have the value %i',
  async (type, name, value) => {
    const broker = await start([topicRecord(NEW, 'u')]);
    broker.settings = { 'min.insync.replicas': '2', 'retention.ms': '2' };
    broker.apply(created(OLD, A));
    broker.settings = { 'min.insync.replicas': '3', 'retention.ms': '3' };
    broker.apply([configRecord('topic', 'u'), configRecord(type, name)]);
    const { settings, log } = broker.partition;
    expect([settings.minInsyncReplicas, log?.settings.retentionMs]).toEqual([value, value]);
  },
);

test('a recreated replica has only the new records, and its old files go at once', async () => {
  const broker = await start(created(OLD, A));
  broker.append();
  broker.replicas.recreate(broker.partition, (log) => log.appendAsFollower(batchOf(3)));
  expect(broker.partition).toMatchObject({ isLeader: true, highWatermark: 3, topicId: OLD });
  await broker.world.advance(1000);
  expect(namesIn(broker.machine.disk, '/a').filter((name) => name.startsWith('t-'))).toEqual([
    't-0',
  ]);
  await broker.fail('/a');
  expect(() => broker.replicas.recreate(broker.partition, () => undefined)).toThrow(StorageError);
});

describe('the first image', () => {
  test.each([
    ['an unknown topic', []],
    ['an unknown partition', [topicRecord()]],
    ['a replica of another broker', [topicRecord(), partitionRecord(ELSEWHERE)]],
  ])('renames the log of %s instead of deleting it', async (_, records) => {
    const broker = await TwoDirs.start();
    broker.logs.create({ topic: 't', partition: 0 }, OLD, A);
    broker.apply([versionRecord(29), ...records]);
    expect(namesIn(broker.machine.disk, '/a')).toContainEqual(expect.stringMatching(/-stray$/));
  });

  test('keeps a log that is in another directory than it says, and reports that', async () => {
    const broker = await TwoDirs.start();
    const log = broker.logs.create({ topic: 't', partition: 0 }, OLD, A);
    await broker.publish([versionRecord(29), ...created(OLD, B)]);
    expect(broker.partition.log === log).toBe(true);
    expect(broker.reportedDirs).toEqual([A]);
  });
});

describe('the directory of a new replica', () => {
  test.each([
    ['the image has it', [changeRecord({ directories: [A] })]],
    ['the topic is deleted', deleted(OLD)],
  ])('is not reported once %s', async (_, records) => {
    const broker = await start();
    broker.apply(created(OLD, DIRECTORY_UNASSIGNED));
    await broker.publish(records);
    expect(broker.reportedDirs).toEqual([]);
  });

  test('is reported as soon as metadata.version allows it', async () => {
    const broker = await start([versionRecord(16), ...created(OLD, DIRECTORY_MIGRATING)]);
    expect(broker.reportedDirs).toEqual([]);
    await broker.publish([versionRecord(17)]);
    expect(broker.reportedDirs).toEqual([A]);
  });
});

describe('partitions that are opened in the background', () => {
  const SHARE_STATE = [
    topicRecord(OLD, SHARE_STATE_TOPIC),
    partitionRecord(),
    partitionRecord({ partitionId: 1 }),
  ];

  test('open at once when they are needed, and then follow each image at once', async () => {
    const broker = await start();
    broker.apply(SHARE_STATE);
    expect(broker.logs.count).toBe(0);
    const partition = broker.replicas.get(SHARE_STATE_TOPIC, 0);
    broker.apply([changeRecord({ leader: SELF })]);
    expect([partition?.leaderEpoch, broker.logs.count]).toEqual([1, 1]);
    expect([...broker.replicas.all()]).toHaveLength(2);
  });

  test('open at once with the first image', async () => {
    const broker = await TwoDirs.start();
    broker.apply(SHARE_STATE);
    expect(broker.logs.count).toBe(2);
  });

  test.each([
    ['the topic is deleted', (broker: TwoDirs) => broker.apply(deleted(OLD))],
    ['the broker stops', (broker: TwoDirs) => broker.replicas.close()],
  ])('never open if %s first', async (_, interrupt) => {
    const broker = await start();
    broker.apply(SHARE_STATE);
    interrupt(broker);
    await broker.world.settle();
    expect(broker.logs.count).toBe(0);
  });
});

test('logs that wait for their deletion delay no small change, and go at shutdown', async () => {
  const broker = await start([topicRecord()]);
  const { logs, replicas } = broker;
  await broker.publish(
    Array.from({ length: 102 }, (_, partitionId) => partitionRecord({ partitionId })),
  );
  broker.apply(
    Array.from({ length: 102 }, (_, partitionId) => changeRecord({ ...ELSEWHERE, partitionId })),
  );
  const old = logs.get('t', 101);
  broker.apply([changeRecord({ partitionId: 101, replicas: [2, SELF], directories: [A, A] })]);
  expect([old?.isClosed, logs.get('t', 101)?.isClosed]).toEqual([true, false]);
  broker.apply([changeRecord({ ...ELSEWHERE, partitionId: 101 })]);
  expect(logs.count).toBe(1);
  replicas.close();
  expect(logs.count).toBe(0);
});

describe.each(['moveToStray', 'create', 'delete'] as const)('if %s of a log throws', (method) => {
  async function failWith(error: Error): Promise<TwoDirs> {
    const broker = await TwoDirs.start();
    broker.logs.create({ topic: 'stray', partition: 0 }, NEW);
    broker.logs[method] = () => {
      throw error;
    };
    broker.apply(created(OLD, A));
    broker.apply(deleted(OLD));
    return broker;
  }

  test('because of the disk, the broker logs it and continues', async () => {
    const { machine } = await failWith(new StorageError('EIO'));
    expect(machine.lines.filter(({ level }) => level === 'error')).toMatchObject([
      { fields: { partition: 0 } },
    ]);
  });

  test('because of a bug, the error is not caught', async () => {
    await expect(failWith(new TypeError('a bug'))).rejects.toThrow('a bug');
  });
});

describe('while too many files are open', () => {
  async function exhaust() {
    const disk = new FaultyDisk();
    const broker = await start([], disk);
    disk.openLimit = 0;
    broker.apply(created(OLD, A));
    await broker.world.advance(250);
    expect(broker.append()).toMatchObject({ errorCode: Errors.KAFKA_STORAGE_ERROR });
    disk.openLimit = Infinity;
    return { broker, disk };
  }

  test('a new partition is retried until it opens, each time that this happens', async () => {
    const { broker, disk } = await exhaust();
    await broker.world.advance(110);
    expect(broker.append()).toMatchObject({ kind: 'appended' });
    disk.openLimit = 0;
    broker.apply([partitionRecord({ partitionId: 1 })]);
    disk.openLimit = Infinity;
    await broker.world.advance(110);
    expect(broker.replicas.get('t', 1)?.isLeader).toBe(true);
  });

  test.each([
    ['the topic is deleted', (broker: TwoDirs) => broker.apply(deleted(OLD))],
    [
      'the topic is replaced',
      (broker: TwoDirs) => broker.apply([...deleted(OLD), ...created(NEW, A)]),
    ],
    [
      'the replica is removed and added again',
      (broker: TwoDirs) => {
        broker.apply([changeRecord(ELSEWHERE)]);
        broker.apply([changeRecord({ replicas: [2, SELF], directories: [A, A] })]);
      },
    ],
    ['the broker stops', (broker: TwoDirs) => broker.replicas.close()],
  ])('the retries end when %s', async (_, interrupt) => {
    const { broker } = await exhaust();
    interrupt(broker);
    const events = broker.recordEvents();
    await broker.world.advance(250);
    expect(events).toEqual([]);
  });

  test('a partition takes its new role later', async () => {
    const broker = await start([topicRecord(), partitionRecord({ replicas: [SELF, 2] })]);
    const { partition } = broker;
    jest.spyOn(broker.log, 'truncateTo').mockImplementationOnce(() => {
      throw new TooManyOpenFilesError('EMFILE');
    });
    broker.apply([changeRecord({ leader: 2 })]);
    expect(partition).toMatchObject({ isLeader: false, followerRole: undefined });
    await broker.world.advance(110);
    expect([partition.followerRole?.leaderId, partition.lacksRole]).toEqual([2, false]);
  });
});

describe('followers', () => {
  const lead = (isr: readonly number[], records: readonly MetadataRecord[] = []) =>
    start([...records, topicRecord(), partitionRecord({ replicas: [SELF, 2], isr })]);

  const fetchAtStart = ({ partition }: TwoDirs, brokerEpoch: number) =>
    partition.readForFollower(2, { ...reading(), startOffset: 0, brokerEpoch, isFirstRead: true });

  test.each([
    [20, {}, 'NONE', 1],
    [-1, {}, 'NONE', 1],
    [19, {}, 'NOT_LEADER_OR_FOLLOWER', 0],
    [21, {}, 'NONE', 0],
    [20, { fenced: true }, 'NONE', 0],
    [20, { inControlledShutdown: true }, 'NONE', 0],
    [20, undefined, 'NONE', 0],
  ] as const)(
    'with epoch %i, registered with 20 and %j, get %s and %i ISR changes',
    async (brokerEpoch, state, error, changeCount) => {
      const broker = await lead([SELF], state && [brokerRecord(2, 20, state)]);
      expect(fetchAtStart(broker, brokerEpoch).errorCode).toBe(Errors[error]);
      await broker.world.settle();
      expect(broker.isrChanges).toHaveLength(changeCount);
    },
  );

  test('outside the ISR no longer delay commits once they have restarted', async () => {
    const broker = await lead([SELF], [brokerRecord(2, 20, { fenced: true })]);
    fetchAtStart(broker, 20);
    broker.apply([brokerRecord(2, 20)]);
    broker.append();
    expect(broker.partition.highWatermark).toBe(0);
    broker.apply([brokerRecord(2, 21)]);
    broker.append();
    expect(broker.partition.highWatermark).toBe(2);
  });

  test('delay the deletion of records only while they are registered and not fenced', async () => {
    const broker = await lead([SELF]);
    fetchAtStart(broker, 20);
    broker.append();
    broker.partition.deleteRecords(1n);
    expect(broker.partition.lowWatermark).toBe(1);
    broker.apply([brokerRecord(2, 20, { inControlledShutdown: true })]);
    expect(broker.partition.lowWatermark).toBe(0);
    broker.apply([brokerRecord(2, 20, { fenced: true })]);
    expect(broker.partition.lowWatermark).toBe(1);
  });

  test('that stop fetching leave the ISR within 1.5 times replica.lag.time.max.ms', async () => {
    const broker = await lead([SELF, 2]);
    broker.apply([partitionRecord({ partitionId: 1, replicas: [2, SELF] })]);
    fetchAtStart(broker, 20);
    await broker.world.advance(1000);
    broker.append();
    await broker.world.advance(30_000);
    expect(broker.isrChanges).toEqual([]);
    await broker.world.advance(15_000);
    const partitions = [{ partitionIndex: 0, newIsrWithEpochs: [{ brokerId: SELF }] }];
    expect(broker.isrChanges).toMatchObject([{ topics: [{ partitions }] }]);
  });

  test('cause no request to the controller after the broker has stopped', async () => {
    const broker = await lead([SELF], [brokerRecord(2, 20)]);
    fetchAtStart(broker, 20);
    broker.apply([partitionRecord({ partitionId: 1, directories: [DIRECTORY_UNASSIGNED] })]);
    broker.replicas.close();
    await broker.world.settle();
    expect([broker.isrChanges, broker.reportedDirs]).toEqual([[], []]);
  });
});

describe('the settings of a topic', () => {
  const MIB = 1024 * 1024;
  const LEVELS = {
    'compression.gzip.level': '4',
    'compression.lz4.level': '5',
    'compression.zstd.level': '6',
  };
  const TIMESTAMPS = {
    'message.timestamp.before.max.ms': '5',
    'message.timestamp.after.max.ms': '7',
  };

  test.each([
    [{ isCompacted: false, timestampType: 'CreateTime', maxDecompressedBytes: 16 * 1_048_588 }, {}],
    [{ isCompacted: true }, { 'cleanup.policy': 'compact' }],
    [{ compressionLevel: 4 }, { ...LEVELS, 'compression.type': 'gzip' }],
    [{ compressionLevel: 5 }, { ...LEVELS, 'compression.type': 'lz4' }],
    [{ compressionLevel: 6 }, { ...LEVELS, 'compression.type': 'zstd' }],
    [{ compressionLevel: undefined }, { ...LEVELS, 'compression.type': 'snappy' }],
    [{ timestampBeforeMaxMs: 2n ** 63n - 1n }, {}],
    [{ timestampBeforeMaxMs: 5n, timestampAfterMaxMs: 7n }, TIMESTAMPS],
    [
      { timestampBeforeMaxMs: 3n, timestampAfterMaxMs: 3n },
      { ...TIMESTAMPS, 'message.timestamp.difference.max.ms': '3' },
    ],
    [{ maxMessageBytes: 100, maxDecompressedBytes: 16 * MIB }, { 'max.message.bytes': '100' }],
    [{ maxDecompressedBytes: 20 * MIB }, { 'max.decompressed.message.bytes': `${10 * MIB}` }],
  ])('validate batches with %p', (validation, settings) => {
    expect(partitionSettings(topicSettings(settings)).validation).toMatchObject(validation);
  });

  test('let a batch decompress to 128 MiB at most, as far as the memory allows', () => {
    const { validation } = partitionSettings(topicSettings({ 'max.message.bytes': `${99 * MIB}` }));
    const affordableBytes = Math.max(32 * MIB, maxRecordMemoryBytes());
    expect(validation.maxDecompressedBytes).toBe(Math.min(128 * MIB, affordableBytes));
  });
});
