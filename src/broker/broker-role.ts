/**
 * Everything that only a node with the broker role has: the replicas of partitions, the
 * coordinators of groups and transactions, and the registration in the cluster.
 */
import {
  type BrokerEpoch,
  OFFSETS_TOPIC,
  SHARE_STATE_TOPIC,
  TRANSACTIONS_TOPIC,
  type Uuid,
} from '../base/ids';
import { supports } from '../metadata/features';
import { resourceOfKey } from '../metadata/image/config-resources';
import type { MetadataDelta } from '../metadata/image/delta';
import { diff } from '../metadata/image/diff';
import { MetadataImage } from '../metadata/image/image';
import type { Platform } from '../platform/platform';
import { ApiError } from '../protocol/errors';
import { FetchSessionCache } from '../replication/fetch-session-cache';
import type { ReplicaFetcherManager } from '../replication/fetching/replica-fetcher-manager';
import { Purgatory } from '../replication/purgatory';
import type { ReplicaManager } from '../replication/replica-manager';
import type { Counters } from '../server/counters';
import type * as Telemetry from '../server/telemetry/client-metrics-manager';
import { isCordoned } from '../settings/cordoned-dirs';
import type { ListenerConfig } from '../settings/listeners';
import type { Settings } from '../settings/settings';
import { ignoreStorageError } from '../storage/errors';
import { type LogDir, UNKNOWN_DIRECTORY_ID } from '../storage/log-dir/log-dir';
import type { LogManager } from '../storage/log-manager';
import type { ClientFactory } from './connections/client-factory';
import type { ControllerClient } from './connections/controller-client';
import type * as Groups from './coordination/groups';
import { allocateProducerIds, RpcProducerIdManager } from './coordination/producer-id-manager';
import { TimeSlicedScheduler } from './coordination/task-scheduler';
import type * as Transactions from './coordination/transactions';
import { randomUuid } from './format/random-uuid';
import { BrokerLifecycleManager } from './membership/broker-lifecycle-manager';
import type { MetadataQuorum } from './metadata-quorum';
import type { PartitionSettingsCache } from './partition-settings-cache';
import { createFetcherManager, createReplicaManager } from './replication';
import type * as Share from './share/share-service';

export interface BrokerRoleOptions {
  readonly platform: Platform;
  readonly settings: Settings;
  readonly clusterId: string;
  readonly logs: LogManager;
  readonly partitionSettings: PartitionSettingsCache;
  readonly counters: Counters;
  readonly clients: ClientFactory;
  readonly quorum: MetadataQuorum;
  readonly controller: ControllerClient;
  /** The listeners to register, with their real ports. */
  readonly listeners: readonly ListenerConfig[];
  /** Called on an unexpected error, which is a bug. */
  readonly failed: (error: unknown) => void;
}

export class BrokerRole {
  readonly purgatory: Purgatory;
  readonly replicas: ReplicaManager;
  readonly fetchSessions: FetchSessionCache;
  readonly producerIds: RpcProducerIdManager;
  readonly #options: BrokerRoleOptions;
  /** Changes with each start of the process. */
  readonly #incarnationId: Uuid;
  readonly #lifecycle: BrokerLifecycleManager;
  readonly #fetchers: ReplicaFetcherManager;
  readonly #scheduler: TimeSlicedScheduler;
  #groups: Groups.GroupCoordinatorService | undefined;
  #transactions: Transactions.TransactionCoordinatorService | undefined;
  #clientMetrics: Telemetry.ClientMetricsManager | undefined;
  #share: Share.ShareService | undefined;
  #isInImage = false;
  #hasStoppedReplication = false;
  #hasStoppedCoordinators = false;

  constructor(options: BrokerRoleOptions) {
    const { platform, settings, logs, quorum, controller } = options;
    const { clock, random } = platform;
    const { metadata } = quorum;
    const image = () => metadata.image;
    this.#options = options;
    this.#incarnationId = randomUuid(random);
    const lifecycle = createLifecycleManager(options, this.#incarnationId);
    const brokerEpoch = () => lifecycle.brokerEpoch;
    this.#lifecycle = lifecycle;

    const purgatory = new Purgatory(clock);
    const replicas = createReplicaManager({ ...options, purgatory, brokerEpoch });
    this.purgatory = purgatory;
    this.replicas = replicas;
    this.#fetchers = createFetcherManager({ ...options, replicas, image, brokerEpoch });
    const maxSessions = settings.get('max.incremental.fetch.session.cache.slots');
    // Kafka's limits.
    const sessionLimits = { maxSessions, maxPartitions: maxSessions * 1000, evictionMs: 120_000 };
    this.fetchSessions = new FetchSessionCache(sessionLimits, random, purgatory);

    this.producerIds = new RpcProducerIdManager(() =>
      allocateProducerIds(controller, settings.nodeId, brokerEpoch()),
    );
    this.#scheduler = new TimeSlicedScheduler(clock);

    logs.onDirOffline(({ path }) => {
      replicas.dirFailed(path);
      lifecycle.sendHeartbeat();
    });
    metadata.subscribe((newImage, delta) => this.#onMetadataUpdate(newImage, delta));
  }

  /** The first call loads the code of the group coordinator, and starts it. */
  ensureGroups(): Groups.GroupCoordinatorService {
    if (this.#groups !== undefined) return this.#groups;
    const { GroupCoordinatorService }: typeof Groups = require('./coordination/groups');
    this.#groups = new GroupCoordinatorService(this.#coordinatorOptions('group'));
    if (this.#hasStoppedCoordinators) this.#groups.close();
    return this.#groups;
  }

  /** The first call loads the code of the transaction coordinator, and starts it. */
  ensureTransactions(): Transactions.TransactionCoordinatorService {
    if (this.#transactions !== undefined) return this.#transactions;
    const loaded: typeof Transactions = require('./coordination/transactions');
    this.#transactions = new loaded.TransactionCoordinatorService({
      ...this.#coordinatorOptions('transaction'),
      groups: this.ensureGroups(),
      takeProducerId: () => this.producerIds.nextIfAvailable(),
    });
    if (this.#hasStoppedCoordinators) this.#transactions.close();
    return this.#transactions;
  }

  /** The first call loads the code of client metrics, which few clients send. */
  ensureClientMetrics(): Telemetry.ClientMetricsManager {
    if (this.#clientMetrics !== undefined) return this.#clientMetrics;
    const loaded: typeof Telemetry = require('../server/telemetry/client-metrics-manager');
    const { platform, settings } = this.#options;
    this.#clientMetrics = new loaded.ClientMetricsManager({
      clock: platform.clock,
      newId: () => randomUuid(platform.random),
      maxBytes: settings.get('telemetry.max.bytes'),
    });
    return this.#clientMetrics;
  }

  /** The first call loads the code of share groups, and starts their service. */
  ensureShare(): Share.ShareService {
    if (this.#share !== undefined) return this.#share;
    const { ShareService }: typeof Share = require('./share/share-service');
    const groups = this.ensureGroups();
    this.#share = new ShareService({ ...this.#coordinatorOptions('share'), groups });
    if (this.#hasStoppedCoordinators) this.#share.close();
    return this.#share;
  }

  #coordinatorOptions(module: string) {
    const { platform, quorum } = this.#options;
    const { clock, random, offload, log } = platform;
    return {
      ...this.#options,
      clock,
      random,
      offload,
      logger: log.with({ module }),
      replicas: this.replicas,
      purgatory: this.purgatory,
      scheduler: this.#scheduler,
      image: () => quorum.metadata.image,
    };
  }

  /** Undefined while nothing has used share groups on this broker. */
  get loadedShare(): Share.ShareService | undefined {
    return this.#share;
  }

  /** -1 until the broker is registered. */
  get brokerEpoch(): BrokerEpoch {
    return this.#lifecycle.brokerEpoch;
  }

  /**
   * Whether this broker's session with the controller is still valid. If the broker is partitioned,
   * its image does not show that it is fenced, and others may have taken over its partitions and
   * groups.
   */
  get hasSession(): boolean {
    const { settings, quorum } = this.#options;
    const broker = quorum.metadata.image.broker(settings.nodeId);
    if (broker?.epoch !== this.brokerEpoch || broker.isFenced) return false;
    const isOnlyVoter = quorum.voters.size === 1 && quorum.activeController !== undefined;
    return isOnlyVoter || this.#lifecycle.silentForMs < settings.get('broker.session.timeout.ms');
  }

  /** Registers the broker. Resolves when it is ready for clients. */
  async start(): Promise<void> {
    await this.#lifecycle.register();
    await this.#awaitFirstCheckpoints();
    if (!this.#hasStoppedReplication) this.#fetchers.start();
    await Promise.all([this.#lifecycle.unfence(), this.#fetchProducerIds()]);
  }

  /**
   * New directories get their checkpoints with the first image. These must be durable before the
   * broker writes records. Otherwise, after a crash, the broker would assume that the disk was
   * wiped, and would mistake lost records for compaction gaps.
   */
  async #awaitFirstCheckpoints(): Promise<void> {
    const { quorum, logs } = this.#options;
    await new Promise<void>((resolve) => quorum.metadata.whenApplied(0, resolve));
    for (const dir of logs.dirs) await dir.checkpointsCleaned().catch(ignoreStorageError);
  }

  /** Resolves when other brokers lead this broker's partitions, or after `timeoutMs`. */
  controlledShutdown(timeoutMs: number): Promise<void> {
    return this.#lifecycle.controlledShutdown(timeoutMs);
  }

  async stopReplication(): Promise<void> {
    this.#hasStoppedReplication = true;
    this.replicas.close();
    await this.#fetchers.stop();
  }

  stopCoordinators(): void {
    this.#hasStoppedCoordinators = true;
    this.#groups?.close();
    this.#transactions?.close();
    this.#share?.close();
  }

  /** Call it after the controller client is closed, or it waits for the controller's response. */
  async stop(): Promise<void> {
    await this.#lifecycle.stop();
    this.stopCoordinators();
  }

  /**
   * Ignores images until they contain this incarnation of the broker. In earlier ones it may lead
   * partitions although a power failure has deleted their last records. The controller moves the
   * leadership when it registers the new incarnation (KIP-966).
   */
  #onMetadataUpdate(image: MetadataImage, delta: MetadataDelta): void {
    const isFirst = !this.#isInImage;
    const { nodeId } = this.#options.settings;
    if (isFirst && image.broker(nodeId)?.incarnationId !== this.#incarnationId) return;
    this.#isInImage = true;
    const changes = isFirst ? diff(MetadataImage.empty, image) : delta;
    this.#updateCordons(image);
    // A coordinator must see its partitions come and go, even if no client uses it.
    const has = (topic: string): boolean => image.topicByName(topic) !== undefined;
    const groups = has(OFFSETS_TOPIC) ? this.ensureGroups() : this.#groups;
    const transactions = has(TRANSACTIONS_TOPIC) ? this.ensureTransactions() : this.#transactions;
    this.replicas.apply(image, changes);
    this.#fetchers.apply(image, changes);
    groups?.onMetadataUpdate(image, changes);
    if ([...changes.configs].some((key) => resourceOfKey(key).type === 'clientMetrics')) {
      this.ensureClientMetrics().onMetadataUpdate(image, changes);
    }
    transactions?.coordinator.onMetadataUpdate(image, changes);
    const share = has(SHARE_STATE_TOPIC) ? this.ensureShare() : this.#share;
    share?.onMetadataUpdate(image, changes);
  }

  #updateCordons({ metadataVersion }: MetadataImage): void {
    if (!supports.cordonedDirectories(metadataVersion)) return;
    const { platform, settings, logs } = this.#options;
    const dirs = logs.replicaDirs;
    const cordoned = dirs.filter(({ path }) =>
      isCordoned(settings.get('cordoned.log.dirs'), path, platform.disk),
    );
    if (dirs.every((dir) => dir.isCordoned === cordoned.includes(dir))) return;
    for (const dir of dirs) dir.isCordoned = cordoned.includes(dir);
    this.#lifecycle.reportCordoned(idsOf(cordoned));
  }

  /** Prefetches ids, so that the first producer need not wait. */
  async #fetchProducerIds(): Promise<void> {
    if (!this.#options.settings.isLenient('producer-ids-at-startup')) return;
    try {
      await this.producerIds.fetchFirstBlock();
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.#options.platform.log.warn('producer ids are not available yet', { error });
    }
  }
}

const idsOf = (dirs: readonly LogDir[]): Uuid[] =>
  dirs.map(({ directoryId }) => directoryId).filter((id) => id !== UNKNOWN_DIRECTORY_ID);

function createLifecycleManager(
  options: BrokerRoleOptions,
  incarnationId: Uuid,
): BrokerLifecycleManager {
  const { platform, settings, logs, quorum, listeners } = options;
  const directories = (isOffline: boolean) =>
    idsOf(logs.replicaDirs.filter((dir) => dir.isOffline === isOffline));
  return new BrokerLifecycleManager({
    ...options,
    clock: platform.clock,
    logger: platform.log,
    metadata: quorum.metadata,
    nodeId: settings.nodeId,
    incarnationId,
    rack: settings.get('broker.rack'),
    listeners: listeners.map(({ advertised, protocol }) => ({ ...advertised, protocol })),
    directories: () => ({ online: directories(false), offline: directories(true) }),
    leaderSilenceMs: () => quorum.raftClient.leaderSilenceMs,
    previousBrokerEpoch: logs.previousBrokerEpoch,
    heartbeatIntervalMs: settings.get('broker.heartbeat.interval.ms'),
    timeoutMs: settings.get('initial.broker.registration.timeout.ms'),
  });
}
