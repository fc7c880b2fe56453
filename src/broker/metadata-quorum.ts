/**
 * This node's part in the metadata quorum. It publishes metadata images from the committed records
 * of `__cluster_metadata`, and runs the controller while this node is the quorum's leader.
 */
import { METADATA_PARTITION, type NodeId, type Offset } from '../base/ids';
import { invariant } from '../base/invariant';
import { errorMessage } from '../base/system-error';
import { ChannelCounters } from '../client/channel';
import { type ControllerLog, QuorumController } from '../controller/controller';
import { MAX_RECORDS_PER_BATCH } from '../controller/metadata-transactions';
import { MetadataVisibility } from '../controller/visibility';
import { ELIGIBLE_LEADER_REPLICAS_VERSION, unsupportedFeatures } from '../metadata/features';
import type { MetadataDelta } from '../metadata/image/delta';
import { diff } from '../metadata/image/diff';
import { MetadataImage } from '../metadata/image/image';
import { MetadataLoader } from '../metadata/loader';
import type { MetadataCache } from '../metadata/metadata-cache';
import { type MetadataRecord, metadataRecordSerde } from '../metadata/records/metadata-record';
import { snapshotBatches } from '../metadata/records/snapshot';
import type { Platform } from '../platform/platform';
import { RaftClient } from '../raft/client';
import type { FetchRequest, QuorumRequest } from '../raft/core/messages';
import type { QuorumStatus } from '../raft/core/raft';
import type { VoterSet } from '../raft/core/voter-set';
import {
  BatchTooLargeError,
  type CommittedBatch,
  type LeaderAndEpoch,
  type LoadedSnapshot,
  NotLeaderError,
  type RaftListener,
} from '../raft/listener';
import type { ServedResponse } from '../raft/pending-requests';
import { PeerNetworkChannel } from '../raft/wire/network-channel';
import type { QuorumAccess } from '../server/services';
import type { Endpoint } from '../settings/listeners';
import type { Settings } from '../settings/settings';
import { AppendRejected } from '../state-machine/machine';
import { StorageError } from '../storage/errors';
import type { LogDir } from '../storage/log-dir/log-dir';
import type { ClientFactory } from './connections/client-factory';
import { bootstrapFeatures, bootstrapRecords } from './format/bootstrap-features';
import { checkFeatures, staticVotersOf } from './format/existing-dir';
import { randomUuid } from './format/random-uuid';
import { bootstrapServers, controllerSettings, quorumSettings } from './node-settings';

export interface MetadataQuorumOptions {
  readonly platform: Platform;
  readonly settings: Settings;
  readonly clients: ClientFactory;
  readonly metadata: MetadataCache;
  readonly clusterId: string;
  /** The log directory with `__cluster_metadata-0`. */
  readonly dir: LogDir;
  /** Called with the first image before it is published. If it throws, the node does not start. */
  readonly checkFirstImage: (image: MetadataImage) => void;
  /** The advertised addresses of this node's controller. Empty without the controller role. */
  readonly endpoints: readonly Endpoint[];
  /** Called if the metadata log fails, or for a bug. This node then leaves the quorum. */
  readonly failed: (error: unknown) => void;
  /** Called if another node of the quorum does not accept requests of this node. */
  readonly denied: () => void;
}

export class MetadataQuorum implements RaftListener<MetadataRecord>, QuorumAccess {
  readonly metadata: MetadataCache;
  /** The traffic on the connections that this node opens to the quorum. */
  readonly channelCounters = new ChannelCounters();
  /** The unclean elections that were committed while this node was the active controller. */
  uncleanElections = 0;
  readonly #options: MetadataQuorumOptions;
  readonly #loader: MetadataLoader;
  readonly #visibility: MetadataVisibility;
  readonly #registrationOffsets = new Map<NodeId, Offset>();
  readonly #leaderListeners = new Set<() => void>();
  #leaderChanges = 0;
  #isCaughtUp = false;
  #raftClient: RaftClient<MetadataRecord> | undefined;
  #controller: QuorumController | undefined;

  private constructor(options: MetadataQuorumOptions) {
    const { platform, settings, metadata } = options;
    this.#options = options;
    this.metadata = metadata;
    this.#loader = new MetadataLoader((image, delta) => {
      if (!this.#isCaughtUp) return;
      checkFeatures(image, settings.nodeId, [...this.voters.keys()]);
      metadata.publish(image, delta);
    });
    this.#visibility = new MetadataVisibility({
      timeoutMs: settings.get('ottla.metadata.visible.timeout.ms'),
      timers: platform.clock,
      unfenced: () => unfencedBrokers(metadata.image),
    });
  }

  /**
   * Opens the metadata log. Its records are read after the caller has continued, so the caller can
   * subscribe to `metadata` first.
   */
  static async open(options: MetadataQuorumOptions): Promise<MetadataQuorum> {
    const { settings, clients, platform } = options;
    const quorum = new MetadataQuorum(options);
    const isController = settings.hasRole('controller');
    const [listenerName = ''] = settings.get('controller.listener.names');
    const newClient = () =>
      clients.toControllers({
        clientId: `raft-client-${settings.nodeId}`,
        requestTimeoutMs: settings.get('controller.quorum.request.timeout.ms'),
        // Short, because the quorum itself waits before it retries.
        reconnectBackoffMs: 20,
        reconnectBackoffMaxMs: 100,
        counters: quorum.channelCounters,
      });
    const raftClient = await RaftClient.open<MetadataRecord>({
      ...options,
      platform: { ...platform, log: platform.log.with({ module: 'raft' }) },
      nodeId: settings.nodeId,
      isController,
      listenerName,
      staticVoters: staticVotersOf(platform.disk, options.dir.path, settings, options.endpoints[0]),
      bootstrapServers: bootstrapServers(settings),
      settings: quorumSettings(settings),
      transport: new PeerNetworkChannel(newClient, listenerName, options.denied),
      serde: metadataRecordSerde,
      listener: quorum,
      reportsAppliedOffset: true,
    });
    quorum.#raftClient = raftClient;
    if (isController) quorum.#controller = quorum.#createController(raftClient);
    return quorum;
  }

  get raftClient(): RaftClient<MetadataRecord> {
    invariant(this.#raftClient !== undefined, 'the metadata log is open');
    return this.#raftClient;
  }

  /** Undefined without the controller role. */
  get controller(): QuorumController | undefined {
    return this.#controller;
  }

  /** The controller, if this node is the active one. */
  get activeController(): QuorumController | undefined {
    return this.#controller?.isActive === true ? this.#controller : undefined;
  }

  /** The metadata log has failed. This node learns of no new controller until it is restarted. */
  get hasFailed(): boolean {
    return this.raftClient.failure !== undefined;
  }

  get leaderId(): NodeId | undefined {
    return this.raftClient.leader.leaderId;
  }

  get kraftVersion(): number {
    return this.raftClient.kraftVersion;
  }

  get voters(): VoterSet {
    return this.raftClient.voters;
  }

  status(): QuorumStatus | undefined {
    return this.raftClient.status();
  }

  /** Calls of the `onLeaderChange` listeners so far. Compare it to notice a change. */
  get leaderChanges(): number {
    return this.#leaderChanges;
  }

  /** Calls `listener` when the leader, or the state of this node's controller, may have changed. */
  onLeaderChange(listener: () => void): () => void {
    this.#leaderListeners.add(listener);
    return () => this.#leaderListeners.delete(listener);
  }

  /**
   * Reports to the controller which metadata this node has applied. Call it after all other
   * listeners have subscribed to `metadata`, because listeners run in this order.
   */
  reportAppliedMetadata(): void {
    this.metadata.subscribe((image: MetadataImage, delta: MetadataDelta) => {
      this.#onApplied(this.#options.settings.nodeId, image.offset);
      this.raftClient.applied(image.offset + 1);
      if (delta.brokers.size > 0) this.#visibility.brokersChanged();
    });
  }

  /** Handles a request from another node or a tool. */
  request(request: QuorumRequest): Promise<ServedResponse> {
    if (request.kind === 'fetch') this.#readAppliedOffset(request);
    return this.raftClient.request(request);
  }

  handleCommit(batches: readonly CommittedBatch<MetadataRecord>[]): void {
    for (const { baseOffset, records } of batches) {
      records.forEach((record, index) => {
        if (record.type === 'RegisterBrokerRecord') {
          this.#registrationOffsets.set(record.value.brokerId, baseOffset + index);
        } else if (record.type === 'PartitionChangeRecord' && this.activeController !== undefined) {
          if (record.value.leaderRecoveryState === 1) this.uncleanElections += 1;
        }
      });
    }
    this.#loader.handleCommit(batches);
  }

  handleLoadSnapshot(snapshot: LoadedSnapshot<MetadataRecord>): void {
    this.#registrationOffsets.clear();
    this.#loader.handleLoadSnapshot(snapshot);
  }

  /**
   * Publishes the first image. Earlier ones are outdated: this node would delete partitions that
   * were created since, or lead partitions that have another leader now.
   */
  handleCaughtUp(): void {
    const { platform, settings, checkFirstImage } = this.#options;
    const { image } = this.#loader;
    checkFeatures(image, settings.nodeId, [...this.voters.keys()]);
    checkFirstImage(image);
    const features = unsupportedFeatures(image.features);
    if (features.length > 0) {
      const event = 'features are not supported: their records are kept, their APIs are not served';
      platform.log.warn(event, { features });
    }
    this.#isCaughtUp = true;
    this.metadata.publish(image, diff(MetadataImage.empty, image));
  }

  handleLeaderChange({ isSelf, epoch }: LeaderAndEpoch): void {
    this.#visibility.reset();
    this.#visibility.report(this.#options.settings.nodeId, this.metadata.appliedOffset);
    if (isSelf) {
      this.#controller?.activate(epoch, {
        image: this.#loader.image,
        hasOpenTransaction: this.#loader.hasOpenTransaction,
        registrationOffsets: this.#registrationOffsets,
        previousController: this.raftClient.previousLeader,
      });
    } else {
      this.#controller?.deactivate();
    }
    this.#leaderChanges += 1;
    for (const listener of [...this.#leaderListeners]) listener();
  }

  handleHighWatermark(): void {
    this.#controller?.onHighWatermarkUpdated();
  }

  snapshotRecords(): Iterable<readonly MetadataRecord[]> | undefined {
    const { image, hasOpenTransaction } = this.#loader;
    return hasOpenTransaction || image.metadataVersion === 0 ? undefined : snapshotBatches(image);
  }

  handleFailure(error: Error): void {
    this.#controller?.deactivate();
    this.#options.failed(error);
  }

  /** Resolves when another node is the quorum's leader, or if none can be. */
  async transferLeadership(): Promise<void> {
    await this.raftClient.transferLeadership();
  }

  async close(): Promise<void> {
    this.#controller?.deactivate();
    await this.raftClient.close();
  }

  #readAppliedOffset({ replica, epoch, fetchOffset, highWatermark }: FetchRequest): void {
    const { leader, highWatermark: ownHighWatermark } = this.raftClient;
    if (!leader.isSelf || epoch !== leader.epoch) return;
    // Fetch requests before version 18 have no high watermark. Then the node has fetched the
    // records, and will soon have applied those that are committed.
    const hasHighWatermark = highWatermark <= Number.MAX_SAFE_INTEGER;
    const endOffset = hasHighWatermark ? highWatermark : Math.min(fetchOffset, ownHighWatermark);
    this.#onApplied(replica.id, endOffset - 1);
  }

  /** A node has applied the record at `offset`. */
  #onApplied(node: NodeId, offset: Offset): void {
    this.#controller?.onMetadataApplied(node, offset);
    // This may complete responses, whose handlers then use the controller.
    this.#visibility.report(node, offset);
  }

  #createController(raftClient: RaftClient<MetadataRecord>): QuorumController {
    const { platform, settings, clusterId, dir, failed } = this.#options;
    const { clock, random, log, disk } = platform;
    return new QuorumController({
      settings: controllerSettings(settings, clusterId),
      log: controllerLog(raftClient, () => assertExists(dir, disk)),
      bootstrap: () => bootstrapRecordsOf(settings, raftClient.bootstrapRecords()),
      now: () => ({ nowMs: clock.monotonicMs(), wallMs: clock.wallMs() }),
      random: { below: (bound) => random.below(bound), uuid: () => randomUuid(random) },
      quorum: () => ({
        voters: [...raftClient.voters.keys()],
        kraftVersion: raftClient.kraftVersion,
        upgradeKraftVersion: (level, validateOnly) =>
          raftClient.upgradeKraftVersion(level, validateOnly),
      }),
      timers: clock,
      logger: log.with({ module: 'controller' }),
      visible: (offset) => this.#visibility.wait(offset),
      failed,
    });
  }
}

/** Writes to a deleted directory are silently lost, so check that it exists before each write. */
function assertExists(dir: LogDir, disk: Platform['disk']): void {
  dir.assertAvailable(disk);
  const path = `${dir.path}/${METADATA_PARTITION}`;
  if (!disk.exists(path)) throw dir.fail(`looking for ${path}`, new Error('it was deleted'));
}

function controllerLog(
  raftClient: RaftClient<MetadataRecord>,
  assertWritable: () => void,
): ControllerLog {
  return {
    append: (epoch, records) => {
      try {
        assertWritable();
        return raftClient.append(epoch, records, MAX_RECORDS_PER_BATCH).baseOffset;
      } catch (error) {
        throw asAppendRejected(error);
      }
    },
    get endOffset() {
      return raftClient.endOffset;
    },
    get highWatermark() {
      return raftClient.highWatermark;
    },
  };
}

function asAppendRejected(error: unknown): unknown {
  const message = errorMessage(error);
  if (error instanceof NotLeaderError) return new AppendRejected('not-leader', message);
  if (error instanceof BatchTooLargeError) return new AppendRejected('too-large', message);
  return error instanceof StorageError ? new AppendRejected('storage', message) : error;
}

/** The records in the bootstrap checkpoint; without one, those that formatting writes today. */
function bootstrapRecordsOf(
  settings: Settings,
  formatted: readonly MetadataRecord[] | undefined,
): readonly MetadataRecord[] {
  const choice = { releaseVersion: undefined, features: new Map<string, number>() };
  const records = formatted ?? bootstrapRecords(bootstrapFeatures({ ...choice, isDynamic: false }));
  if (settings.get('ottla.compatibility.level') === null) return records;
  // This feature sets min.insync.replicas for the whole cluster, which old versions do not.
  return records.filter(
    ({ type, value }) =>
      type !== 'FeatureLevelRecord' || value.name !== ELIGIBLE_LEADER_REPLICAS_VERSION,
  );
}

function* unfencedBrokers(image: MetadataImage): Iterable<NodeId> {
  for (const broker of image.brokers.values()) if (!broker.isFenced) yield broker.id;
}
