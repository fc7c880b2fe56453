/** Replicas on a broker with two log directories, one of which has failed. */
import type { Uuid } from '../../src/base/ids';
import { MetadataImage } from '../../src/metadata/image/image';
import { ImageBuilder } from '../../src/metadata/image/image-builder';
import { DIRECTORY_UNASSIGNED } from '../../src/metadata/image/topics';
import { type MetadataRecord, metadataRecord } from '../../src/metadata/records/metadata-record';
import { diskError } from '../../src/platform/disk/disk-error';
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import type { Disk } from '../../src/platform/platform';
import { Errors } from '../../src/protocol/errors';
import { buildBatch } from '../../src/protocol/records/builder';
import type { Partition } from '../../src/replication/partition/partition';
import { partitionSettings } from '../../src/replication/partition/settings';
import { Purgatory } from '../../src/replication/purgatory';
import { ReplicaManager } from '../../src/replication/replica-manager';
import type { LogDir } from '../../src/storage/log-dir/log-dir';
import { writeMetaProperties } from '../../src/storage/log-dir/meta-properties';
import { LogManager } from '../../src/storage/log-manager';
import { topicSettings } from '../support/settings';
import { type TestMachine, TestWorld } from '../support/world';

const SELF = 1;
const DIRS = ['/a', '/b'] as const;
const [A, B] = ['AAAAAAAAAAAAAAAAAAAAZA', 'AAAAAAAAAAAAAAAAAAAAZQ'] as const;
const [OLD, NEW] = ['AAAAAAAAAAAAAAAAAAAABQ', 'AAAAAAAAAAAAAAAAAAAABg'] as const;
const DAY_MS = 86_400_000;
const LEADING = { leaderEpoch: -1, isLeaderRequired: true };

/** A single broker that can restart on the same disk. The test creates the metadata images. */
class TwoDirs {
  readonly world = new TestWorld();
  readonly machine: TestMachine;
  logs!: LogManager;
  replicas!: ReplicaManager;
  #image = MetadataImage.empty;
  #offset = 0;

  constructor(disk: Disk = memoryDisk()) {
    this.machine = this.world.machine('node', disk);
  }

  static async start(disk?: Disk): Promise<TwoDirs> {
    const broker = new TwoDirs(disk);
    for (const [index, path] of DIRS.entries()) {
      broker.machine.disk.makeDir(path);
      const directoryId = index === 0 ? A : B;
      const properties = { clusterId: 'c', nodeId: SELF, directoryId };
      await broker.world.outcome(writeMetaProperties(broker.machine.disk, path, properties));
    }
    await broker.open();
    return broker;
  }

  async open(): Promise<void> {
    const { clock, log: logger } = this.machine;
    this.logs = new LogManager(this.machine, {
      dirs: DIRS,
      settingsOf: () => partitionSettings(topicSettings()).log,
      producerIdExpirationMs: DAY_MS,
      retentionCheckIntervalMs: DAY_MS,
      recoveryPointCheckpointIntervalMs: DAY_MS,
      startOffsetCheckpointIntervalMs: DAY_MS,
      highWatermarkCheckpointIntervalMs: DAY_MS,
      producerIdExpirationCheckIntervalMs: DAY_MS,
    });
    this.logs.onDirOffline(({ path }) => this.replicas.dirFailed(path));
    this.logs.lock();
    await this.world.outcome(this.logs.open());
    this.replicas = new ReplicaManager({
      nodeId: SELF,
      logs: this.logs,
      clock,
      logger,
      purgatory: new Purgatory(clock),
      replicaLagTimeMaxMs: 30_000,
      settingsOf: () => partitionSettings(topicSettings()),
    });
    this.#image = MetadataImage.empty;
  }

  async restart(): Promise<void> {
    this.replicas.close();
    await this.world.outcome(this.logs.close(1));
    await this.open();
  }

  async publish(records: readonly MetadataRecord[]): Promise<void> {
    const builder = new ImageBuilder(this.#image);
    for (const record of records) builder.apply(record);
    this.#offset += records.length;
    const built = builder.build({ offset: this.#offset, epoch: 1, timestampMs: 0 });
    this.#image = built.image;
    this.replicas.apply(built.image, built.delta);
    await this.world.settle();
  }

  dir(path: string): LogDir {
    const dir = this.logs.dirs.find((one) => one.path === path);
    if (dir === undefined) throw new Error(`there is no ${path}`);
    return dir;
  }

  async fail(path: string): Promise<void> {
    this.dir(path).fail('trying it out', new Error('EIO'));
    await this.world.settle();
  }

  get partition(): Partition {
    const partition = this.replicas.get('t', 0);
    if (partition === undefined) throw new Error('this broker has no replica of t-0');
    return partition;
  }

  append(): unknown {
    return this.partition.appendAsLeader(buildBatch([{ timestamp: 1, value: 'v' }]), true);
  }
}

const created = (topicId: Uuid, directory: Uuid, leaderEpoch = 0): MetadataRecord[] => [
  metadataRecord('TopicRecord', 0, { name: 't', topicId }),
  metadataRecord('PartitionRecord', 1, {
    partitionId: 0,
    topicId,
    replicas: [SELF],
    isr: [SELF],
    removingReplicas: [],
    addingReplicas: [],
    leader: SELF,
    leaderEpoch,
    partitionEpoch: 0,
    directories: [directory],
  }),
];

const deleted = (topicId: Uuid) => [metadataRecord('RemoveTopicRecord', 0, { topicId })];

const moved = (topicId: Uuid, replica: number) => [
  metadataRecord('PartitionChangeRecord', 1, {
    topicId,
    partitionId: 0,
    replicas: [replica],
    isr: [replica],
    leader: replica,
    directories: [DIRECTORY_UNASSIGNED],
  }),
];

describe('when the log directory of a partition is offline', () => {
  const setUp = async () => {
    const broker = await TwoDirs.start();
    await broker.publish(created(OLD, A));
    expect(broker.append()).toMatchObject({ kind: 'appended' });
    await broker.fail('/a');
    expect(broker.partition.checkLeaderEpoch(LEADING)).toBe(Errors.KAFKA_STORAGE_ERROR);
    return broker;
  };

  test('a topic that is created again with the same name uses the other directory', async () => {
    const broker = await setUp();
    await broker.publish(deleted(OLD));
    await broker.publish(created(NEW, DIRECTORY_UNASSIGNED));
    expect(broker.append()).toMatchObject({ kind: 'appended', baseOffset: 0 });
    expect(broker.partition.log?.path).toBe('/b/t-0');
    // The files on the failed disk are not touched.
    expect(broker.machine.disk.exists('/a/t-0')).toBe(true);
  });

  test.each([
    ['works again', false],
    ['fails again before the first image', true],
  ])(
    'the new topic is found in the other directory after a restart, even if the first %s',
    async (_, isFailing) => {
      const broker = await setUp();
      await broker.publish([...deleted(OLD), ...created(NEW, B)]);
      expect(broker.append()).toMatchObject({ kind: 'appended', baseOffset: 0 });
      await broker.restart();
      if (isFailing) await broker.fail('/a');
      await broker.publish(created(NEW, B));
      expect(broker.append()).toMatchObject({ kind: 'appended', baseOffset: 1 });
      expect(broker.partition.log?.path).toBe('/b/t-0');
    },
  );

  test('the same is true if deletion and creation are in one metadata image', async () => {
    const broker = await setUp();
    await broker.publish([...deleted(OLD), ...created(NEW, DIRECTORY_UNASSIGNED)]);
    expect(broker.append()).toMatchObject({ kind: 'appended', baseOffset: 0 });
  });

  test('a replica that is removed and added again starts empty in the other directory', async () => {
    const broker = await setUp();
    await broker.publish(moved(OLD, 2));
    expect(broker.replicas.get('t', 0)).toBeUndefined();
    await broker.publish(moved(OLD, SELF));
    expect(broker.append()).toMatchObject({ kind: 'appended', baseOffset: 0 });
    expect(broker.partition.log?.path).toBe('/b/t-0');
  });

  test('a new leader epoch does not create an empty log in the other directory', async () => {
    const broker = await setUp();
    await broker.publish([
      metadataRecord('PartitionChangeRecord', 1, { topicId: OLD, partitionId: 0, leader: SELF }),
    ]);
    expect(broker.partition.checkLeaderEpoch(LEADING)).toBe(Errors.KAFKA_STORAGE_ERROR);
  });
});

describe('a log directory that fails before the first metadata image', () => {
  const setUp = async () => {
    const broker = await TwoDirs.start();
    await broker.publish(created(OLD, A));
    await broker.restart();
    await broker.fail('/a');
    return broker;
  };

  test('leaves its partitions offline', async () => {
    const broker = await setUp();
    await broker.publish(created(OLD, A));
    expect(broker.partition.checkLeaderEpoch(LEADING)).toBe(Errors.KAFKA_STORAGE_ERROR);
  });

  test('does not prevent a new topic with the name of one of its topics', async () => {
    const broker = await setUp();
    await broker.publish(created(NEW, DIRECTORY_UNASSIGNED));
    expect(broker.append()).toMatchObject({ kind: 'appended', baseOffset: 0 });
    expect(broker.partition.log?.path).toBe('/b/t-0');
  });
});

describe('a replica in an unreadable directory, before the controller has learned its directory,', () => {
  const setUp = async () => {
    const broker = await TwoDirs.start();
    await broker.publish(created(NEW, DIRECTORY_UNASSIGNED));
    expect(broker.append()).toMatchObject({ kind: 'appended' });
    expect(broker.partition.log?.path).toBe('/a/t-0');
    const { disk } = broker.machine;
    const list = disk.list.bind(disk);
    disk.list = (path) => {
      if (path === '/a') throw diskError('EIO', 'scandir', path);
      return list(path);
    };
    await broker.restart();
    return broker;
  };

  test('does not start empty in the other directory', async () => {
    const broker = await setUp();
    await broker.publish(created(NEW, DIRECTORY_UNASSIGNED));
    expect(broker.partition.checkLeaderEpoch(LEADING)).toBe(Errors.KAFKA_STORAGE_ERROR);
  });

  test('uses the other directory if another broker has the records', async () => {
    const broker = await setUp();
    const change = { topicId: NEW, partitionId: 0, replicas: [SELF, 2], isr: [2], leader: 2 };
    const directories = [DIRECTORY_UNASSIGNED, DIRECTORY_UNASSIGNED];
    await broker.publish([
      ...created(NEW, DIRECTORY_UNASSIGNED),
      metadataRecord('PartitionChangeRecord', 1, { ...change, directories }),
    ]);
    expect(broker.partition.log?.path).toBe('/b/t-0');
  });
});

test('if a stray log cannot be renamed, its directory goes offline and the node keeps running', async () => {
  const disk = memoryDisk();
  const broker = await TwoDirs.start(disk);
  await broker.publish(created(OLD, A));
  await broker.restart();
  const { rename } = disk;
  disk.rename = (from, to) => {
    if (from === '/a/t-0') throw diskError('EIO', 'rename', from);
    rename.call(disk, from, to);
  };
  await broker.publish(created(NEW, DIRECTORY_UNASSIGNED));
  expect(broker.dir('/a').isOffline).toBe(true);
  expect(broker.append()).toMatchObject({ kind: 'appended', baseOffset: 0 });
  expect(broker.partition.log?.path).toBe('/b/t-0');
});
