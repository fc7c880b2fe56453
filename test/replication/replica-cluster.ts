/**
 * Several brokers with the real server, handlers, logs, replica managers and fetchers, on disks in
 * memory and a simulated network. There is no controller: the test creates the metadata, and ISR
 * changes are made after a moment unless the test decides otherwise.
 */

import type { LeaderEpoch, NodeId, Uuid } from '../../src/base/ids';
import { InterBrokerClient } from '../../src/broker/connections/inter-broker-client';
import { channelBuffers } from '../../src/client/channel';
import { NetworkClient } from '../../src/client/network-client';
import { MetadataImage } from '../../src/metadata/image/image';
import { ImageBuilder } from '../../src/metadata/image/image-builder';
import { MetadataCache } from '../../src/metadata/metadata-cache';
import { type MetadataRecord, metadataRecord } from '../../src/metadata/records/metadata-record';
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import type { Disk } from '../../src/platform/platform';
import type { AnyApi, RequestDraft, RequestOf, ResponseOf } from '../../src/protocol/api';
import { AlterPartition } from '../../src/protocol/apis/alter-partition';
import { withDefaults } from '../../src/protocol/codec/codec';
import { Errors } from '../../src/protocol/errors';
import { FetchSessionCache } from '../../src/replication/fetch-session-cache';
import { ReplicaFetcherManager } from '../../src/replication/fetching/replica-fetcher-manager';
import type { Partition } from '../../src/replication/partition/partition';
import { partitionSettings } from '../../src/replication/partition/settings';
import { Purgatory } from '../../src/replication/purgatory';
import { ReplicationQuotaManager } from '../../src/replication/quota-manager';
import { ReplicaManager } from '../../src/replication/replica-manager';
import { Counters } from '../../src/server/counters';
import { handlers } from '../../src/server/handlers';
import { Registry } from '../../src/server/registry';
import { Server } from '../../src/server/server';
import type { Services } from '../../src/server/services';
import { writeMetaProperties } from '../../src/storage/log-dir/meta-properties';
import { LogManager } from '../../src/storage/log-manager';
import { RawClient } from '../server/support/raw-client';
import { testSettings, topicSettings } from '../support/settings';
import { type TestMachine, TestWorld } from '../support/world';
import { zeroCopy } from '../support/zero-copy';

const PORT = 9092;
const DAY_MS = 86_400_000;
const CLUSTER = 'test-cluster';
/** How long the controller takes to respond. */
const CONTROLLER_DELAY_MS = 2;

export interface ClusterSettings {
  readonly replicaLagTimeMaxMs: number;
  /** The test may change it. It takes effect with the next broker setting in the metadata. */
  fetchersPerLeader: number;
  readonly maxFetchSessions: number;
  readonly waitMaxMs: number;
  readonly sendsHighWatermark: boolean;
  /** Broker settings that the handlers read. */
  readonly properties: Readonly<Record<string, string>>;
  readonly quotaBytesPerSecond: number;
}

const USUAL: ClusterSettings = {
  replicaLagTimeMaxMs: 30_000,
  fetchersPerLeader: 1,
  maxFetchSessions: 1000,
  waitMaxMs: 500,
  sendsHighWatermark: false,
  properties: {},
  quotaBytesPerSecond: Number.POSITIVE_INFINITY,
};

export interface PartitionPlan {
  readonly replicas: readonly NodeId[];
  readonly isr?: readonly NodeId[];
  readonly leader?: NodeId;
}

/** A uuid that ends with this number. */
function idOf(number: number): Uuid {
  const bytes = Buffer.alloc(16, 1);
  bytes.writeInt32BE(number, 12);
  return bytes.toString('base64url');
}

export class ReplicaNode {
  /** The broker's current epoch. */
  brokerEpoch = 0;
  replicas!: ReplicaManager;
  services!: Services;
  #server!: Server;
  #logs!: LogManager;
  #fetchers!: ReplicaFetcherManager;
  #metadataCache!: MetadataCache;
  /** The metadata image that was published last. */
  #published = MetadataImage.empty;
  #isUp = false;

  constructor(
    readonly cluster: ReplicaCluster,
    readonly id: NodeId,
    readonly disk: Disk,
  ) {}

  machine!: TestMachine;

  get isUp(): boolean {
    return this.#isUp;
  }

  partition(topic: string, index = 0): Partition {
    const partition = this.replicas.get(topic, index);
    if (partition === undefined) throw new Error(`${topic}-${index} is not on ${this.id}`);
    return partition;
  }

  /** The broker's metadata image. */
  get image(): MetadataImage {
    return this.#metadataCache.image;
  }

  /** Starts the broker, or restarts it on the same disk. */
  async start(brokerEpoch: number, withFetchers = true): Promise<void> {
    this.brokerEpoch = brokerEpoch;
    const { world } = this.cluster;
    this.machine = world.machine(`node-${this.id}`, this.disk);
    if (!this.disk.exists('/data')) {
      this.disk.makeDir('/data');
      const properties = { clusterId: CLUSTER, nodeId: this.id, directoryId: idOf(100 + this.id) };
      await world.outcome(writeMetaProperties(this.disk, '/data', properties));
    }
    this.#metadataCache = new MetadataCache((run) => this.machine.clock.afterTurn(run));
    await this.#openLogs();
    this.#makeReplicas();
    await this.#serve();
    this.#isUp = true;
    if (this.cluster.image.offset >= 0) this.publishWhole();
    if (withFetchers) this.#fetchers.start();
  }

  startFetching(): void {
    this.#fetchers.start();
  }

  async #openLogs(): Promise<void> {
    this.#logs = new LogManager(this.machine, {
      dirs: ['/data'],
      settingsOf: (topic) => this.cluster.settingsOf(topic).log,
      producerIdExpirationMs: DAY_MS,
      retentionCheckIntervalMs: DAY_MS,
      recoveryPointCheckpointIntervalMs: DAY_MS,
      startOffsetCheckpointIntervalMs: DAY_MS,
      highWatermarkCheckpointIntervalMs: 5000,
      producerIdExpirationCheckIntervalMs: DAY_MS,
    });
    this.#logs.lock();
    await this.cluster.world.outcome(this.#logs.open());
  }

  #makeReplicas(): void {
    const { clock, log: logger } = this.machine;
    const { settings } = this.cluster;
    const purgatory = new Purgatory(clock);
    const quota = () =>
      new ReplicationQuotaManager({
        clock,
        windowCount: 11,
        windowMs: 1000,
        bytesPerSecond: () => settings.quotaBytesPerSecond,
      });
    this.replicas = new ReplicaManager({
      nodeId: this.id,
      logs: this.#logs,
      clock,
      logger,
      purgatory,
      replicaLagTimeMaxMs: settings.replicaLagTimeMaxMs,
      settingsOf: (topic) => this.cluster.settingsOf(topic),
      cluster: {
        controller: {
          sendAsNode: (api, draft) => this.cluster.controller(this, api, draft),
        },
        brokerEpoch: () => this.brokerEpoch,
        leaderQuota: quota(),
        moveQuota: quota(),
      },
    });
    this.#fetchers = this.#makeFetchers(quota());
    this.#metadataCache.subscribe((image, delta) => this.replicas.apply(image, delta));
    this.#metadataCache.subscribe((image, delta) => this.#fetchers.apply(image, delta));
    this.services = this.#makeServices(purgatory);
  }

  #makeFetchers(quota: ReplicationQuotaManager): ReplicaFetcherManager {
    const { clock, log: logger } = this.machine;
    const { settings } = this.cluster;
    const context = { ...this.machine, buffers: channelBuffers() };
    const image = () => this.#metadataCache.image;
    return new ReplicaFetcherManager({
      nodeId: this.id,
      brokerEpoch: () => this.brokerEpoch,
      replicaManager: this.replicas,
      clock,
      logger,
      newClient: (clientId) => {
        const client = new NetworkClient(context, {
          clientId,
          connectTimeoutMs: 1000,
          requestTimeoutMs: 30_000,
          reconnectBackoffMs: 50,
          reconnectBackoffMaxMs: 1000,
        });
        return new InterBrokerClient(client, 'PLAINTEXT', image);
      },
      fetchersPerLeader: () => settings.fetchersPerLeader,
      settings: {
        waitMaxMs: settings.waitMaxMs,
        minBytes: 1,
        responseMaxBytes: 10 * 1024 * 1024,
        partitionMaxBytes: 1024 * 1024,
        backoffMs: 1000,
        socketTimeoutMs: 30_000,
      },
      image,
      quota,
      sendsHighWatermark: settings.sendsHighWatermark,
      failed: (error) => {
        throw error;
      },
    });
  }

  #makeServices(purgatory: Purgatory): Services {
    const { clock, disk, log: logger, random, offload } = this.machine;
    const { settings } = this.cluster;
    return {
      clock,
      disk,
      logger,
      offload,
      nodeId: this.id,
      clusterId: CLUSTER,
      quorum: { kraftVersion: 1 },
      settings: testSettings(settings.properties),
      image: () => this.#metadataCache.image,
      replicas: this.replicas,
      counters: new Counters(() => this.#metadataCache.image),
      purgatory,
      fetchSessions: new FetchSessionCache(
        { maxSessions: settings.maxFetchSessions, maxPartitions: 100_000, evictionMs: 120_000 },
        random,
        purgatory,
      ),
    } as unknown as Services;
  }

  async #serve(): Promise<void> {
    const { clock, log: logger, network } = this.machine;
    const registry = new Registry(handlers);
    const advertised = {
      apis: (kind: 'broker' | 'controller') => registry.advertised(kind),
      supportedFeatures: [],
    };
    this.#server = new Server({
      clock,
      network,
      logger,
      registry,
      limits: {
        maxFrameBytes: 104_857_600,
        maxQueuedBytes: 256 * 1024 * 1024,
        maxIdleMs: 600_000,
        minZeroCopyBytes: zeroCopy.minBytes,
      },
    });
    this.#server.start({ ...this.services, apiVersionManager: advertised });
    const listener = {
      name: 'PLAINTEXT',
      type: 'broker' as const,
      protocol: 'PLAINTEXT' as const,
      host: `node-${this.id}`,
      port: PORT,
    };
    await this.cluster.world.outcome(this.#server.listen(listener));
  }

  /** Publishes the whole metadata image at once, as after a start. */
  publishWhole(): void {
    const { image } = this.cluster;
    const builder = new ImageBuilder(MetadataImage.empty);
    for (const record of this.cluster.records) builder.apply(record);
    const { offset, epoch, provenance } = image;
    const built = builder.build({ offset, epoch, timestampMs: provenance.timestampMs });
    this.#published = built.image;
    this.#metadataCache.publish(built.image, built.delta);
  }

  publish(records: readonly MetadataRecord[], offset: number): void {
    if (!this.#isUp) return;
    const builder = new ImageBuilder(this.#published);
    for (const record of records) builder.apply(record);
    const { image, delta } = builder.build({ offset, epoch: 1, timestampMs: 0 });
    this.#published = image;
    this.#metadataCache.publish(image, delta);
  }

  /** The process crashes. Written data stays on its disk, and nothing more is sent. */
  async kill(): Promise<void> {
    this.#isUp = false;
    const closed = this.#server.close();
    const stopped = this.#fetchers.stop();
    this.replicas.close();
    await this.cluster.world.outcome(Promise.all([closed, stopped]));
    // A process loses its locks when it ends. The logs stay as they are.
    this.#logs.unlock();
    for (const partition of this.replicas.all()) partition.log?.closeWithoutFlush();
  }
}

export class ReplicaCluster {
  readonly world = new TestWorld();
  readonly nodes: ReplicaNode[];
  readonly settings: ClusterSettings;
  /** All metadata records, in order. */
  readonly records: MetadataRecord[] = [];
  image = MetadataImage.empty;
  /** All ISR changes that leaders have sent. */
  readonly isrChanges: RequestOf<typeof AlterPartition>[] = [];
  /** Decides the response to an ISR change. If it returns undefined, the change is made. */
  rejectIsrChange: ((partition: { readonly topicId: Uuid }) => number | undefined) | undefined;
  readonly #topicSettings = new Map<string, Readonly<Record<string, string>>>();
  #offset = -1;
  #client: TestMachine;

  private constructor(count: number, settings: Partial<ClusterSettings>) {
    this.settings = { ...USUAL, ...settings };
    this.nodes = Array.from(
      { length: count },
      (_, index) => new ReplicaNode(this, index + 1, memoryDisk()),
    );
    this.#client = this.world.machine('client');
  }

  static async start(count: number, settings: Partial<ClusterSettings> = {}) {
    const cluster = new ReplicaCluster(count, settings);
    cluster.publish([
      metadataRecord('FeatureLevelRecord', 0, { name: 'metadata.version', featureLevel: 29 }),
      ...cluster.nodes.map(({ id }) => registered(id, 10 + id)),
    ]);
    for (const node of cluster.nodes) await node.start(10 + node.id);
    return cluster;
  }

  node(id: NodeId): ReplicaNode {
    const node = this.nodes[id - 1];
    if (node === undefined) throw new Error(`there is no node ${id}`);
    return node;
  }

  settingsOf(topic: string) {
    return partitionSettings(topicSettings(this.#topicSettings.get(topic)));
  }

  /** Publishes the records to all brokers, or for now only to `only`. */
  publish(records: readonly MetadataRecord[], only?: readonly NodeId[]): void {
    const builder = new ImageBuilder(this.image);
    for (const record of records) builder.apply(record);
    this.#offset += records.length;
    this.records.push(...records);
    this.image = builder.build({ offset: this.#offset, epoch: 1, timestampMs: 0 }).image;
    for (const node of this.nodes) {
      if (only === undefined || only.includes(node.id)) node.publish(records, this.#offset);
    }
  }

  /** Creates a topic without advancing the clock. */
  createTopic(
    name: string,
    partitions: readonly PartitionPlan[],
    settings: Readonly<Record<string, string>> = {},
  ): void {
    this.#topicSettings.set(name, settings);
    const topicId = idOf(1000 + this.#offset);
    this.publish([
      metadataRecord('TopicRecord', 0, { name, topicId }),
      ...partitions.map((plan, index) => partitionRecord(topicId, index, plan)),
    ]);
  }

  /** Adds a partition to a topic, for all brokers or for now only for `only`. */
  addPartition(topic: string, plan: PartitionPlan, only?: readonly NodeId[]): void {
    const known = this.image.topicByName(topic);
    if (known === undefined) throw new Error(`there is no topic ${topic}`);
    this.publish([partitionRecord(known.id, known.partitions.length, plan)], only);
  }

  /** Changes a partition's registration, for all brokers or for now only for `only`. */
  change(
    topic: string,
    change: {
      readonly leader?: NodeId;
      readonly isr?: readonly NodeId[];
      readonly replicas?: readonly NodeId[];
    },
    index = 0,
    only?: readonly NodeId[],
  ): void {
    const topicId = this.image.topicByName(topic)?.id ?? '';
    const { replicas, ...rest } = change;
    const directories = replicas?.map((id) => idOf(100 + id));
    const all = replicas === undefined ? rest : { ...rest, replicas, directories };
    this.publish(
      [metadataRecord('PartitionChangeRecord', 1, { topicId, partitionId: index, ...all })],
      only,
    );
  }

  /** Registers a broker with its current epoch, fenced or not. */
  register(id: NodeId, brokerEpoch: number, isFenced = false): void {
    this.publish([registered(id, brokerEpoch, isFenced)]);
  }

  /** The leader according to the metadata. */
  leaderOf(topic: string, index = 0): ReplicaNode {
    return this.node(this.image.topicByName(topic)?.partitions.get(index)?.leader ?? -1);
  }

  isrOf(topic: string, index = 0): readonly NodeId[] {
    return this.image.topicByName(topic)?.partitions.get(index)?.isr ?? [];
  }

  epochOf(topic: string, index = 0): LeaderEpoch {
    return this.image.topicByName(topic)?.partitions.get(index)?.leaderEpoch ?? -1;
  }

  /** The response of the active controller. */
  async controller<A extends AnyApi>(
    leader: ReplicaNode,
    api: A,
    draft: RequestDraft<A>,
  ): Promise<ResponseOf<A>> {
    if ((api as AnyApi) !== AlterPartition) throw new Error(`${api.name} is not requested here`);
    const request = withDefaults(api.request, draft) as RequestOf<typeof AlterPartition>;
    this.isrChanges.push(request);
    await this.#client.clock.sleep(CONTROLLER_DELAY_MS);
    const topics = request.topics.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map((requested) => ({
        partitionIndex: requested.partitionIndex,
        leaderId: leader.id,
        leaderEpoch: requested.leaderEpoch,
        isr: requested.newIsrWithEpochs.map(({ brokerId }) => brokerId),
        ...this.#decide(topicId, requested),
      })),
    }));
    return withDefaults(api.response, { errorCode: 0, topics } as never) as ResponseOf<A>;
  }

  #decide(
    topicId: Uuid,
    requested: RequestOf<typeof AlterPartition>['topics'][number]['partitions'][number],
  ): { errorCode: number; partitionEpoch: number } {
    const now = this.image.topicById(topicId)?.partitions.get(requested.partitionIndex);
    if (now === undefined) return { errorCode: Errors.UNKNOWN_TOPIC_ID, partitionEpoch: 0 };
    const errorCode = this.rejectIsrChange?.({ topicId });
    if (errorCode !== undefined)
      return { errorCode: errorCode, partitionEpoch: now.partitionEpoch };
    if (requested.leaderEpoch < now.leaderEpoch) {
      return { errorCode: Errors.FENCED_LEADER_EPOCH, partitionEpoch: 0 };
    }
    if (requested.partitionEpoch < now.partitionEpoch) {
      return { errorCode: Errors.INVALID_UPDATE_VERSION, partitionEpoch: 0 };
    }
    const isr = requested.newIsrWithEpochs.map(({ brokerId }) => brokerId);
    this.publish([
      metadataRecord('PartitionChangeRecord', 1, {
        topicId,
        partitionId: requested.partitionIndex,
        isr,
      }),
    ]);
    return { errorCode: Errors.NONE, partitionEpoch: now.partitionEpoch + 1 };
  }

  /** A client with a connection to that broker. */
  async connect(id: NodeId): Promise<RawClient> {
    const client = new RawClient(this.#client.network, `node-${id}`, PORT);
    await this.world.advance(1);
    return client;
  }

  /** Sends a request and returns the response, which must arrive within `ms`. */
  async ask<A extends AnyApi>(
    client: RawClient,
    api: A,
    version: number,
    request: RequestDraft<A>,
    ms = 100,
  ): Promise<ResponseOf<A>> {
    client.send(api, version, request);
    await this.world.advance(ms);
    return client.response(api, version);
  }
}

const partitionRecord = (
  topicId: Uuid,
  partitionId: number,
  { replicas, isr, leader }: PartitionPlan,
): MetadataRecord =>
  metadataRecord('PartitionRecord', 1, {
    partitionId,
    topicId,
    replicas,
    isr: isr ?? replicas,
    removingReplicas: [],
    addingReplicas: [],
    leader: leader ?? replicas[0] ?? -1,
    leaderEpoch: 0,
    partitionEpoch: 0,
    directories: replicas.map((id) => idOf(100 + id)),
  });

function registered(brokerId: NodeId, brokerEpoch: number, fenced = false): MetadataRecord {
  return metadataRecord('RegisterBrokerRecord', 3, {
    brokerId,
    brokerEpoch,
    incarnationId: idOf(brokerEpoch),
    endPoints: [{ name: 'PLAINTEXT', host: `node-${brokerId}`, port: PORT, securityProtocol: 0 }],
    features: [],
    rack: `rack-${brokerId}`,
    fenced,
    logDirs: [idOf(100 + brokerId)],
  });
}
