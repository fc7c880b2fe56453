/** A replica manager with two log directories, and the metadata records that drive it. */
import type { Uuid } from '../../src/base/ids';
import type { MetadataDelta } from '../../src/metadata/image/delta';
import { MetadataImage } from '../../src/metadata/image/image';
import { ImageBuilder } from '../../src/metadata/image/image-builder';
import { type MetadataRecord, metadataRecord } from '../../src/metadata/records/metadata-record';
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import type { Disk } from '../../src/platform/platform';
import type { AnyApi, RequestDraft, RequestOf, ResponseOf } from '../../src/protocol/api';
import { AlterPartition } from '../../src/protocol/apis/alter-partition';
import type { AssignReplicasToDirs } from '../../src/protocol/apis/assign-replicas-to-dirs';
import { withDefaults } from '../../src/protocol/codec/codec';
import { buildBatch } from '../../src/protocol/records/builder';
import type { Partition } from '../../src/replication/partition/partition';
import { partitionSettings } from '../../src/replication/partition/settings';
import { Purgatory } from '../../src/replication/purgatory';
import { ReplicationQuotaManager } from '../../src/replication/quota-manager';
import { ReplicaManager } from '../../src/replication/replica-manager';
import type { Log } from '../../src/storage/log/log';
import type { LogDir } from '../../src/storage/log-dir/log-dir';
import { writeMetaProperties } from '../../src/storage/log-dir/meta-properties';
import { LogManager } from '../../src/storage/log-manager';
import { topicSettings } from '../support/settings';
import { type TestMachine, TestWorld } from '../support/world';

export const SELF = 1;
const DIRS = ['/a', '/b'] as const;
export const [A, B] = ['AAAAAAAAAAAAAAAAAAAAZA', 'AAAAAAAAAAAAAAAAAAAAZQ'] as const;
export const [OLD, NEW] = ['AAAAAAAAAAAAAAAAAAAABQ', 'AAAAAAAAAAAAAAAAAAAABg'] as const;
const DAY_MS = 86_400_000;

/** A single broker that can restart on the same disk. The test creates the metadata images. */
export class TwoDirs {
  readonly world = new TestWorld();
  readonly machine: TestMachine;
  logs!: LogManager;
  replicas!: ReplicaManager;
  /** The controller accepts all requests, but only the test changes the metadata. */
  readonly isrChanges: RequestOf<typeof AlterPartition>[] = [];
  readonly reportedDirs: Uuid[] = [];
  /** The limit of all replication quotas. */
  bytesPerSecond = Number.POSITIVE_INFINITY;
  /** The settings of all topics. They take effect with the next ConfigRecord. */
  settings: Readonly<Record<string, string>> = {};
  image = MetadataImage.empty;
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
      settingsOf: () => partitionSettings(topicSettings(this.settings)),
      cluster: {
        controller: { sendAsNode: async (api, draft) => this.#accept(api, draft) },
        brokerEpoch: () => 10,
        leaderQuota: this.newQuota(),
        moveQuota: this.newQuota(),
      },
    });
    this.image = MetadataImage.empty;
  }

  #accept<Api extends AnyApi>(api: Api, draft: RequestDraft<Api>): ResponseOf<Api> {
    if (api.name === AlterPartition.name) {
      this.isrChanges.push(draft as RequestOf<typeof AlterPartition>);
    } else {
      const { directories } = draft as RequestOf<typeof AssignReplicasToDirs>;
      this.reportedDirs.push(...directories.map(({ id }) => id));
    }
    // Both responses list the partitions in the same structure as their requests.
    return withDefaults(api.response, draft as never) as ResponseOf<Api>;
  }

  newQuota(): ReplicationQuotaManager {
    const { clock } = this.machine;
    const bytesPerSecond = () => this.bytesPerSecond;
    return new ReplicationQuotaManager({ clock, windowCount: 11, windowMs: 1000, bytesPerSecond });
  }

  /** Collects what listeners learn from now on. */
  recordEvents(): string[] {
    const events: string[] = [];
    this.replicas.addListener({
      changed: ({ topic, index }) => events.push(`changed ${topic}-${index}`),
      removed: ({ topic, index }) => events.push(`removed ${topic}-${index}`),
    });
    return events;
  }

  async restart(): Promise<void> {
    this.replicas.close();
    await this.world.outcome(this.logs.close(1));
    await this.open();
  }

  async publish(records: readonly MetadataRecord[]): Promise<void> {
    this.apply(records);
    await this.world.settle();
  }

  /** Publishes the records without ending the turn. */
  apply(records: readonly MetadataRecord[]): MetadataDelta {
    const builder = new ImageBuilder(this.image);
    for (const record of records) builder.apply(record);
    this.#offset += records.length;
    const built = builder.build({ offset: this.#offset, epoch: 1, timestampMs: 0 });
    this.image = built.image;
    this.replicas.apply(built.image, built.delta);
    return built.delta;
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

  get log(): Log {
    const { log } = this.partition;
    if (log === undefined) throw new Error('t-0 is offline');
    return log;
  }

  append(): unknown {
    return this.partition.appendAsLeader(buildBatch([{ timestamp: 1, value: 'v' }]), true);
  }
}

interface Assignment {
  readonly topicId?: Uuid;
  readonly partitionId?: number;
  readonly replicas?: readonly number[];
  readonly isr?: readonly number[];
  readonly leader?: number;
  readonly directories?: readonly Uuid[];
}

export const topicRecord = (topicId: Uuid = OLD, name = 't') =>
  metadataRecord('TopicRecord', 0, { name, topicId });

/** By default, the first replica leads, and all are in sync and in the directory A. */
export const partitionRecord = ({ replicas = [SELF], ...more }: Assignment = {}) =>
  metadataRecord('PartitionRecord', 1, {
    partitionId: 0,
    topicId: OLD,
    replicas,
    isr: replicas,
    removingReplicas: [],
    addingReplicas: [],
    leader: replicas[0] ?? -1,
    leaderEpoch: 0,
    partitionEpoch: 0,
    directories: replicas.map(() => A),
    ...more,
  });

export const changeRecord = (change: Assignment) =>
  metadataRecord('PartitionChangeRecord', 1, { topicId: OLD, partitionId: 0, ...change });

export const versionRecord = (featureLevel: number) =>
  metadataRecord('FeatureLevelRecord', 0, { name: 'metadata.version', featureLevel });

export const brokerRecord = (
  brokerId: number,
  brokerEpoch: number,
  state: { readonly fenced?: boolean; readonly inControlledShutdown?: boolean } = {},
) =>
  metadataRecord('RegisterBrokerRecord', 3, {
    brokerId,
    brokerEpoch,
    incarnationId: A,
    endPoints: [],
    features: [],
    rack: null,
    logDirs: [A],
    fenced: false,
    ...state,
  });

/** Announces that the settings of a topic or broker have changed. */
export const configRecord = (type: 'topic' | 'broker', resourceName: string) =>
  metadataRecord('ConfigRecord', 0, {
    resourceType: type === 'topic' ? 2 : 4,
    resourceName,
    name: 'compression.type',
    value: 'producer',
  });

export const created = (topicId: Uuid, directory: Uuid): MetadataRecord[] => [
  topicRecord(topicId),
  partitionRecord({ topicId, directories: [directory] }),
];

export const deleted = (topicId: Uuid) => [metadataRecord('RemoveTopicRecord', 0, { topicId })];
