/**
 * A node for tests of Produce, Fetch and similar APIs: the real server, handlers, replicas and logs
 * on a disk in memory. The test publishes the metadata images.
 */

import type { TopicPartition, Uuid } from '../../../src/base/ids';
import { MetadataImage } from '../../../src/metadata/image/image';
import { ImageBuilder } from '../../../src/metadata/image/image-builder';
import { MetadataCache } from '../../../src/metadata/metadata-cache';
import { type MetadataRecord, metadataRecord } from '../../../src/metadata/records/metadata-record';
import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import type { Disk } from '../../../src/platform/platform';
import type { AnyApi, RequestDraft, ResponseOf } from '../../../src/protocol/api';
import { type ErrorCode, Errors } from '../../../src/protocol/errors';
import { FetchSessionCache } from '../../../src/replication/fetch-session-cache';
import { partitionSettings } from '../../../src/replication/partition/settings';
import { Purgatory } from '../../../src/replication/purgatory';
import { ReplicaManager } from '../../../src/replication/replica-manager';
import { Counters } from '../../../src/server/counters';
import { handlers } from '../../../src/server/handlers';
import { LeniencyWarnings } from '../../../src/server/leniency-warnings';
import { ClientQuotas } from '../../../src/server/quotas/client-quotas';
import { Registry } from '../../../src/server/registry';
import { Server } from '../../../src/server/server';
import type {
  Services,
  TransactionalProducer,
  TransactionVerifier,
} from '../../../src/server/services';
import { writeMetaProperties } from '../../../src/storage/log-dir/meta-properties';
import { LogManager } from '../../../src/storage/log-manager';
import { testSettings, topicSettings } from '../../support/settings';
import { type TestMachine, TestWorld } from '../../support/world';
import { zeroCopy } from '../../support/zero-copy';
import { RawClient } from './raw-client';

export const NODE_ID = 1;
const PORT = 9092;
const DAY_MS = 86_400_000;

export interface TopicSpec {
  readonly name: string;
  readonly partitions?: number;
  readonly id?: Uuid;
  readonly replicas?: readonly number[];
  readonly isr?: readonly number[];
  readonly leader?: number;
  readonly settings?: Readonly<Record<string, string>>;
}

interface VerifierCall {
  readonly how: 'add' | 'verify';
  readonly producer: TransactionalProducer;
  readonly partitions: readonly string[];
}

/** Returns the error codes that the test chooses, when the test wants. */
class ScriptedCoordinator implements TransactionVerifier {
  /** All calls, oldest first. */
  readonly calls: VerifierCall[] = [];
  /** The error code for each partition of a call. */
  says: (call: VerifierCall, partition: string) => ErrorCode = () => Errors.NONE;
  /** Responses wait for this. */
  waitsFor: Promise<void> = Promise.resolve();

  async addOrVerify(
    how: 'add' | 'verify',
    producer: TransactionalProducer,
    partitions: readonly TopicPartition[],
  ): Promise<readonly ErrorCode[]> {
    const names = partitions.map(({ topic, partition }) => `${topic}-${partition}`);
    const call = { how, producer, partitions: names };
    this.calls.push(call);
    const codes = names.map((name) => this.says(call, name));
    await this.waitsFor;
    return codes;
  }
}

export class DataBroker {
  readonly server: Server;
  readonly replicas: ReplicaManager;
  readonly services: Services;
  readonly publisher: MetadataCache;
  /** A stub of the transaction coordinator. */
  readonly coordinator = new ScriptedCoordinator();
  readonly #settings = new Map<string, Readonly<Record<string, string>>>();
  #offset = 0;

  private constructor(
    readonly world: TestWorld,
    readonly machine: TestMachine,
    readonly logs: LogManager,
    private readonly clients: TestMachine,
  ) {
    const { clock, log: logger, random, network, offload } = machine;
    const purgatory = new Purgatory(clock);
    this.publisher = new MetadataCache((run) => clock.afterTurn(run));
    this.replicas = new ReplicaManager({
      nodeId: NODE_ID,
      logs,
      clock,
      logger,
      purgatory,
      replicaLagTimeMaxMs: 30_000,
      settingsOf: (topic) => partitionSettings(topicSettings(this.#settings.get(topic))),
    });
    this.publisher.subscribe((image, delta) => this.replicas.apply(image, delta));
    const quotas = new ClientQuotas(clock, testSettings());
    this.publisher.subscribe((image, delta) => quotas.onMetadataUpdate(image, delta));
    const registry = new Registry(handlers);
    this.services = {
      clock,
      logger,
      warnings: new LeniencyWarnings('log'),
      offload,
      disk: machine.disk,
      nodeId: NODE_ID,
      clusterId: 'test-cluster',
      settings: testSettings(),
      get quotas() {
        return quotas.isActive ? quotas : undefined;
      },
      transactions: { verifier: this.coordinator },
      image: () => this.publisher.image,
      quorum: { kraftVersion: 1 },
      replicas: this.replicas,
      counters: new Counters(() => this.publisher.image),
      purgatory,
      fetchSessions: new FetchSessionCache(
        { maxSessions: 1000, maxPartitions: 100_000, evictionMs: 120_000 },
        random,
        purgatory,
      ),
      apiVersionManager: {
        apis: (kind: 'broker' | 'controller') => registry.advertised(kind),
        supportedFeatures: [],
      },
    } as unknown as Services;
    this.server = new Server({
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
    this.server.start(this.services);
  }

  static async start(topics: readonly TopicSpec[] = [], disk: Disk = memoryDisk()) {
    const world = new TestWorld();
    const machine = world.machine('node', disk);
    disk.makeDir('/data');
    const properties = { clusterId: 'test-cluster', nodeId: NODE_ID, directoryId: idOf(99) };
    await world.outcome(writeMetaProperties(disk, '/data', properties));
    const logs = new LogManager(machine, {
      dirs: ['/data'],
      settingsOf: () => partitionSettings(topicSettings()).log,
      producerIdExpirationMs: DAY_MS,
      retentionCheckIntervalMs: DAY_MS,
      recoveryPointCheckpointIntervalMs: DAY_MS,
      startOffsetCheckpointIntervalMs: DAY_MS,
      highWatermarkCheckpointIntervalMs: DAY_MS,
      producerIdExpirationCheckIntervalMs: DAY_MS,
    });
    logs.lock();
    await world.outcome(logs.open());
    const broker = new DataBroker(world, machine, logs, world.machine('client'));
    const listener = {
      name: 'PLAINTEXT',
      type: 'broker',
      host: 'node',
      port: PORT,
      protocol: 'PLAINTEXT',
    } as const;
    await world.outcome(broker.server.listen(listener));
    // One image for all, because logs that are not in the first image are set aside.
    const brokers = [registered(NODE_ID, 'node'), registered(2, 'other')];
    await broker.publishImage([...brokers, ...broker.recordsOf(topics)]);
    return broker;
  }

  /** Publishes the next image and waits until it is applied. */
  async publishImage(records: readonly MetadataRecord[]): Promise<void> {
    this.publish(records);
    await this.world.settle();
  }

  /** Publishes the next image without waiting, and returns its offset. */
  publish(records: readonly MetadataRecord[]): number {
    const builder = new ImageBuilder(this.publisher.image ?? MetadataImage.empty);
    for (const record of records) builder.apply(record);
    this.#offset += records.length;
    const { image, delta } = builder.build({ offset: this.#offset, epoch: 1, timestampMs: 0 });
    this.publisher.publish(image, delta);
    return this.#offset;
  }

  async createTopics(topics: readonly TopicSpec[]): Promise<void> {
    await this.publishImage(this.recordsOf(topics));
  }

  /** Returns the records that create these topics, and stores the topics' settings. */
  recordsOf(topics: readonly TopicSpec[]): MetadataRecord[] {
    for (const plan of topics) this.#settings.set(plan.name, plan.settings ?? {});
    return topics.flatMap((plan, index) => topicRecords(plan, this.#offset + index));
  }

  idOf(topic: string): Uuid {
    return this.publisher.image.topicByName(topic)?.id ?? '';
  }

  /** Connects a client. */
  async connect(): Promise<RawClient> {
    const client = new RawClient(this.clients.network, 'node', PORT);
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

/** Returns a UUID that ends with this number. */
export function idOf(number: number): Uuid {
  const bytes = Buffer.alloc(16, 1);
  bytes.writeInt32BE(number, 12);
  return bytes.toString('base64url');
}

function topicRecords(plan: TopicSpec, number: number): MetadataRecord[] {
  const topicId = plan.id ?? idOf(1000 + number);
  const replicas = plan.replicas ?? [NODE_ID];
  const partitions = Array.from({ length: plan.partitions ?? 1 }, (_, partitionId) =>
    metadataRecord('PartitionRecord', 1, {
      partitionId,
      topicId,
      replicas,
      isr: plan.isr ?? replicas,
      removingReplicas: [],
      addingReplicas: [],
      leader: plan.leader ?? NODE_ID,
      leaderEpoch: 0,
      partitionEpoch: 0,
      directories: replicas.map(() => idOf(99)),
    }),
  );
  return [metadataRecord('TopicRecord', 0, { name: plan.name, topicId }), ...partitions];
}

function registered(brokerId: number, host: string): MetadataRecord {
  return metadataRecord('RegisterBrokerRecord', 3, {
    brokerId,
    brokerEpoch: 10 + brokerId,
    incarnationId: idOf(brokerId),
    endPoints: [{ name: 'PLAINTEXT', host, port: PORT, securityProtocol: 0 }],
    features: [],
    rack: null,
    fenced: false,
    logDirs: [idOf(99)],
  });
}
