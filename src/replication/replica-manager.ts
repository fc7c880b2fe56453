/**
 * All partitions that have a replica on this broker. Opens their logs and makes them leader or
 * follower as the metadata image says. The work is proportional to what changed in the image.
 */

import { BoundedMap } from '../base/bounded-map';
import { type BrokerEpoch, type NodeId, SHARE_STATE_TOPIC } from '../base/ids';
import { invariant } from '../base/invariant';
import { supports } from '../metadata/features';
import { isActive } from '../metadata/image/brokers';
import { resourceKey } from '../metadata/image/config-resources';
import type { MetadataDelta } from '../metadata/image/delta';
import type { MetadataImage } from '../metadata/image/image';
import {
  DIRECTORY_UNASSIGNED,
  directoryOf,
  hasOtherCompleteReplica,
  type PartitionRegistration,
  RESERVED_DIRECTORY_IDS,
  type Topic,
} from '../metadata/image/topics';
import type { Clock, Logger, Timer } from '../platform/platform';
import { Errors } from '../protocol/errors';
import { isTooManyOpenFiles, StorageError } from '../storage/errors';
import { fitsFutureDirName } from '../storage/files/names';
import { TOO_MANY_OPEN_FILES_RETRY_MS } from '../storage/files/sync';
import type { Log } from '../storage/log/log';
import type { LogDir } from '../storage/log-dir/log-dir';
import type { LogManager } from '../storage/log-manager';
import { AlterPartitionManager } from './alter-partition-manager';
import { AssignmentsManager } from './assignments-manager';
import { Backlog } from './backlog';
import type { ControllerLink } from './controller-requests';
import type { BrokerLiveness } from './partition/leader-state';
import { Partition, type PartitionContext } from './partition/partition';
import { storageErrorCode } from './partition/reads';
import type { PartitionSettings } from './partition/settings';
import { Change, type Purgatory } from './purgatory';
import { ReplicationQuotaManager } from './quota-manager';
import { ReplicaMoves } from './replica-moves';

/** Dependencies that a broker needs only if other brokers have replicas too. */
export interface ReplicaManagerCluster {
  readonly controller: ControllerLink;
  /** The epoch of this broker's registration; -1 = not registered yet. */
  readonly brokerEpoch: () => BrokerEpoch;
  readonly leaderQuota: ReplicationQuotaManager;
  /** Limits how fast replicas move between log directories. */
  readonly moveQuota: ReplicationQuotaManager;
}

export interface ReplicaManagerOptions {
  readonly nodeId: NodeId;
  readonly logs: LogManager;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly purgatory: Purgatory;
  /** `replica.lag.time.max.ms`. */
  readonly replicaLagTimeMaxMs: number;
  /** Undefined for a broker that never shares a partition. */
  readonly cluster?: ReplicaManagerCluster;
  /** The effective settings of a topic in that metadata image. */
  settingsOf(topic: string, image: MetadataImage): PartitionSettings;
}

export interface PartitionListener {
  /** The partition was opened, or has a new role, leader or leader epoch. */
  changed?(partition: Partition): void;
  /** The partition was deleted or reassigned away from this broker, or its log directory failed. */
  removed?(partition: Partition): void;
  /** A follower's last records are flushed, so that it can fetch again. */
  readyToFetch?(partition: Partition): void;
}

/** The maximum number of preferred directories for replicas that do not exist yet. */
const MAX_PREFERRED_DIRS = 20_000;

export class ReplicaManager {
  /** By topic name, then by partition number. */
  readonly #topics = new Map<string, Map<number, Partition>>();
  /** New partitions. Each is opened in the background, or on first use. */
  readonly #toOpen: Backlog;
  /** The logs of removed partitions. */
  readonly #toDelete: Backlog;
  readonly #listeners: PartitionListener[] = [];
  readonly #context: PartitionContext;
  readonly #alterPartitionManager: AlterPartitionManager;
  readonly #assignmentsManager: AssignmentsManager;
  readonly #moves: ReplicaMoves;
  /** Where AlterReplicaLogDirs wants future replicas, by topic and partition. */
  readonly #preferredDirs = new BoundedMap<string, LogDir>(MAX_PREFERRED_DIRS);
  #image: MetadataImage | undefined;
  #isFirstImage = true;
  #isrTimer: Timer | undefined;
  /** Partitions without a log or role, because too many files were open. */
  readonly #unopened = new Set<Partition>();
  #openTimer: Timer | undefined;
  #isClosed = false;

  constructor(private readonly options: ReplicaManagerOptions) {
    const { nodeId, clock, logger, purgatory, replicaLagTimeMaxMs } = options;
    const cluster = options.cluster ?? withoutCluster(clock);
    const { controller, brokerEpoch, leaderQuota, moveQuota } = cluster;
    const requestOptions = { nodeId, clock, logger, controller, brokerEpoch };
    this.#toOpen = new Backlog(clock);
    this.#toDelete = new Backlog(clock);
    this.#alterPartitionManager = new AlterPartitionManager(requestOptions);
    this.#assignmentsManager = new AssignmentsManager(requestOptions);
    this.#moves = new ReplicaMoves({
      nodeId,
      logs: options.logs,
      clock,
      logger,
      quota: moveQuota,
      assign: ({ topicId, index }, directoryId) =>
        this.#assignmentsManager.assign(topicId, index, directoryId),
      ended: (partition) => {
        this.#reportDir(partition);
        this.#notify(partition.isOffline ? 'removed' : 'changed', partition);
      },
    });
    this.#context = {
      nodeId,
      clock,
      logger,
      purgatory,
      replicaLagTimeMaxMs,
      brokers: this.#brokerLiveness(),
      brokerEpoch,
      alterPartitionManager: this.#alterPartitionManager,
      leaderQuota,
      readyToFetch: (partition) => this.#notify('readyToFetch', partition),
    };
  }

  /** Stops all requests to the controller. */
  close(): void {
    this.#isClosed = true;
    this.#toOpen.clear();
    // The next startup would keep these logs as strays, and never free their space.
    this.#toDelete.runAll();
    this.#isrTimer?.cancel();
    this.#openTimer?.cancel();
    this.#alterPartitionManager.stop();
    this.#assignmentsManager.stop();
    this.#moves.close();
  }

  /** Returns a function that removes the listener. */
  addListener(listener: PartitionListener): () => void {
    this.#listeners.push(listener);
    return () => {
      const at = this.#listeners.indexOf(listener);
      if (at >= 0) this.#listeners.splice(at, 1);
    };
  }

  /** A partition with a replica on this broker, online or not. */
  get(topic: string, index: number): Partition | undefined {
    const partition = this.#topics.get(topic)?.get(index);
    if (partition !== undefined || !this.#toOpen.runNow(topic, index)) return partition;
    return this.#topics.get(topic)?.get(index);
  }

  /** The error code for a partition without a replica on this broker. */
  missingPartitionError(topic: string, index: number): number {
    const known = this.#image?.topicByName(topic)?.partitions.get(index);
    return known === undefined ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.NOT_LEADER_OR_FOLLOWER;
  }

  /** The error code for a request that waited for `partition`, which may be gone by now. */
  errorAfterWait(partition: Partition, errorCode: number): number {
    const { topic, index } = partition;
    if (this.get(topic, index) === partition) return errorCode;
    return this.missingPartitionError(topic, index);
  }

  /** The log directories of this broker, including offline ones. */
  get dirs(): readonly LogDir[] {
    return this.options.logs.replicaDirs;
  }

  /** Moves a replica to another log directory of this broker. Returns Kafka's error code. */
  moveToDir(topic: string, index: number, path: string): number {
    // Kafka checks this first, even if the replica is in that directory already.
    if (!fitsFutureDirName({ topic, partition: index })) return Errors.INVALID_TOPIC_EXCEPTION;
    const dir = this.dirs.find((candidate) => candidate.path === path);
    if (dir === undefined) return Errors.LOG_DIR_NOT_FOUND;
    if (dir.isOffline) return Errors.KAFKA_STORAGE_ERROR;
    if (dir.isCordoned) return Errors.INVALID_REPLICA_ASSIGNMENT;
    const partition = this.get(topic, index);
    if (partition === undefined) {
      // A later replica on this broker will be in this directory. The topic need not exist.
      this.#preferredDirs.setNewest(`${topic}-${index}`, dir);
      const errorCode = this.missingPartitionError(topic, index);
      return errorCode === Errors.NOT_LEADER_OR_FOLLOWER ? Errors.REPLICA_NOT_AVAILABLE : errorCode;
    }
    const needsCopy = partition.log?.dir !== dir;
    // A move ends only when the controller has recorded the new directory.
    if (needsCopy && !supports.directories(this.#image?.metadataVersion ?? 0)) {
      const event = 'cannot move a replica to another log directory';
      const fix = 'upgrade metadata.version to 3.7-IV2 or later';
      this.options.logger.recurring('warn', event, { topic, partition: index, fix });
      return Errors.UNSUPPORTED_VERSION;
    }
    // The partition could have another log in an offline directory.
    if (needsCopy && this.dirs.some(({ isOffline }) => isOffline))
      return Errors.KAFKA_STORAGE_ERROR;
    try {
      const isPossible = this.#moves.start(partition, dir);
      return isPossible ? Errors.NONE : Errors.INVALID_TOPIC_EXCEPTION;
    } catch (error) {
      return storageErrorCode(error);
    } finally {
      // The controller may know the directory of a move that was cancelled now.
      this.#reportDir(partition);
    }
  }

  /** The incomplete copy of a replica that is moving to another log directory. */
  futureLogOf(partition: Partition): Log | undefined {
    return this.#moves.futureOf(partition);
  }

  all(): IterableIterator<Partition> {
    this.#toOpen.runAll();
    return this.opened();
  }

  /** Without the new partitions that still wait for their turn. */
  *opened(): IterableIterator<Partition> {
    for (const partitions of this.#topics.values()) yield* partitions.values();
  }

  /** The metadata image changed. */
  apply(image: MetadataImage, delta: MetadataDelta): void {
    this.#image = image;
    this.#assignmentsManager.setMetadataVersion(image.metadataVersion);
    this.#toOpen.beginChange();
    this.#toDelete.beginChange();
    for (const topic of delta.deletedTopics.values()) this.#removeTopic(topic);
    const isFirstImage = this.#isFirstImage;
    if (isFirstImage) this.#moveStrayLogs(image);
    for (const { topic, partitions } of delta.topics.values()) {
      for (const index of partitions) {
        const isHere = topic.partitions.get(index)?.replicas.includes(this.options.nodeId);
        const isNew = isHere === true && this.#topics.get(topic.name)?.has(index) !== true;
        const apply = (): void => this.#applyCurrent(topic.name, index);
        // No client waits for a broker that is starting.
        if (!isNew || isFirstImage) apply();
        else if (topic.name !== SHARE_STATE_TOPIC) this.#toOpen.add(topic.name, index, apply);
        // The first share group waits for this topic, but needs only one of its 50 partitions.
        else this.#toOpen.addLowPriority(topic.name, index, apply);
      }
    }
    this.#isFirstImage = false;
    if (isFirstImage) this.#continueMoves();
    this.#applySettings(image, delta);
    if (delta.brokers.size > 0) this.#updateWatermarks();
    // Retention needs the topics' settings, which are unknown before the first image.
    this.options.logs.startRetention();
  }

  /**
   * A follower stops limiting the high and the low watermark when its broker is fenced, for
   * example. If it was outside the ISR, the partition does not change, and no request may follow.
   */
  #updateWatermarks(): void {
    for (const partition of this.opened()) {
      if (!partition.isLeader) continue;
      partition.advanceHighWatermark();
      partition.watchers.changed(Change.logStart);
    }
  }

  /**
   * For `reset` and `restore`: gives a replica a new log, which `fill` may append to. The topic id
   * and the leader epoch stay, so all replicas must get the same log in the same turn.
   */
  recreate(partition: Partition, fill: (log: Log) => void): void {
    const { topicId, index, registration, log } = partition;
    const topic = this.#image?.topicById(topicId);
    invariant(topic !== undefined && registration !== undefined, 'the partition is in the image');
    log?.updateSettings({ ...log.settings, fileDeleteDelayMs: 0 });
    this.#remove(partition);
    const created = this.#open(topic, index, registration).log;
    if (created === undefined) throw new StorageError(`cannot create ${topic.name}-${index}`);
    fill(created);
    this.#applyRegistration(topic, index, registration);
  }

  /** Resumes the moves that were incomplete when the broker stopped. */
  #continueMoves(): void {
    const { logs, logger } = this.options;
    for (const move of [...logs.interruptedMoves]) {
      const partition = this.get(move.topic, move.partition);
      if (partition?.isOffline === true) {
        const { path } = move;
        logger.warn('keeping the incomplete copy of a partition log that is offline', { path });
        continue;
      }
      logs.discardInterruptedMove(move);
      if (partition !== undefined) this.moveToDir(move.topic, move.partition, move.dir.path);
    }
  }

  /** A log directory failed. Its partitions respond with KAFKA_STORAGE_ERROR from now on. */
  dirFailed(path: string): void {
    for (const partition of this.opened()) {
      if (partition.log?.dir.path !== path) continue;
      partition.goOffline();
      this.#notify('removed', partition);
    }
  }

  /** If this runs in a later turn, the partition may have moved or been deleted. */
  #applyCurrent(name: string, index: number): void {
    const topic = this.#image?.topicByName(name);
    const registration = topic?.partitions.get(index);
    if (topic && registration) this.#applyRegistration(topic, index, registration);
  }

  #applyRegistration(topic: Topic, index: number, registration: PartitionRegistration): void {
    let partition = this.#topics.get(topic.name)?.get(index);
    if (partition !== undefined && partition.topicId !== topic.id) {
      this.#remove(partition);
      partition = undefined;
    }
    if (!registration.replicas.includes(this.options.nodeId)) {
      if (partition !== undefined) this.#remove(partition);
      return;
    }
    partition ??= this.#open(topic, index, registration);
    partition.applyRegistration(registration, this.options.clock.monotonicMs());
    if (partition.lacksRole) this.#openLater(partition);
    this.#reportDir(partition);
    if (registration.replicas.length > 1 && partition.isLeader) this.#scheduleIsrCheck();
    this.#notify('changed', partition);
  }

  /** Retries until the operating system lets the broker open files again. */
  #openLater(partition: Partition): void {
    this.#unopened.add(partition);
    if (this.#openTimer !== undefined || this.#isClosed) return;
    const { clock, logger } = this.options;
    const { topic, index } = partition;
    logger.warn('too many open files, opening partitions later', { topic, partition: index });
    const retry = (): void => {
      const unopened = [...this.#unopened];
      this.#unopened.clear();
      for (const each of unopened) this.#openAgain(each);
      if (this.#unopened.size > 0) {
        this.#openTimer = clock.setTimer(TOO_MANY_OPEN_FILES_RETRY_MS, retry);
        return;
      }
      this.#openTimer = undefined;
      logger.info('all partitions are open again');
    };
    this.#openTimer = clock.setTimer(TOO_MANY_OPEN_FILES_RETRY_MS, retry);
  }

  #openAgain(partition: Partition): void {
    const { topic: name, index, topicId } = partition;
    const topic = this.#image?.topicByName(name);
    const registration = topic?.partitions.get(index);
    const isCurrent = this.get(name, index) === partition && topic?.id === topicId;
    if (!isCurrent || registration === undefined) return;
    // A partition without a log is created again.
    if (partition.isOffline) this.#topics.get(name)?.delete(index);
    this.#applyRegistration(topic, index, registration);
  }

  /** The controller must know which replicas fail with a log directory (KIP-858). */
  #reportDir(partition: Partition): void {
    const { log, topicId, index, registration } = partition;
    if (log === undefined || registration === undefined) return;
    const { directoryId } = log.dir;
    const known = directoryOf(registration, this.options.nodeId);
    // The controller learns of a move before the replica is in the new directory.
    const isKnown = known === directoryId || known === this.futureLogOf(partition)?.dir.directoryId;
    const assignments = this.#assignmentsManager;
    if (isKnown || registration.directories.length === 0) assignments.cancel(topicId, index);
    else assignments.assign(topicId, index, directoryId);
  }

  /** While partitions have followers, stops waiting for lagging ones, as often as Kafka checks. */
  #scheduleIsrCheck(): void {
    if (this.#isrTimer !== undefined || this.#isClosed) return;
    const { clock, replicaLagTimeMaxMs } = this.options;
    this.#isrTimer = clock.setTimer(replicaLagTimeMaxMs / 2, () => {
      this.#isrTimer = undefined;
      const nowMs = clock.monotonicMs();
      let hasFollowers = false;
      for (const partition of this.opened()) {
        const { leaderState } = partition;
        if (leaderState === undefined || leaderState.followers.size === 0) continue;
        hasFollowers = true;
        partition.shrinkIsr(nowMs);
        // A follower outside the ISR stops limiting the high watermark once it lags too long.
        partition.advanceHighWatermark();
      }
      if (hasFollowers) this.#scheduleIsrCheck();
    });
  }

  #open(topic: Topic, index: number, registration: PartitionRegistration): Partition {
    const settings = this.#settingsOf(topic.name);
    const opened = this.#openLog(topic, index, registration);
    const log = opened === 'too-many-open-files' ? undefined : opened;
    // A log from an earlier run has the broker's default settings until now.
    log?.updateSettings(settings.log);
    const partition = new Partition(this.#context, topic.name, topic.id, index, settings, log);
    if (opened === 'too-many-open-files') this.#openLater(partition);
    const partitions = this.#topics.get(topic.name) ?? new Map<number, Partition>();
    this.#topics.set(topic.name, partitions);
    partitions.set(index, partition);
    return partition;
  }

  /** The existing log, or a new one. Undefined if its log directory is offline. */
  #openLog(
    topic: Topic,
    index: number,
    registration: PartitionRegistration,
  ): Log | 'too-many-open-files' | undefined {
    const { logs, logger, nodeId } = this.options;
    this.#toDelete.runNow(topic.name, index);
    let existing = logs.get(topic.name, index);
    // Logs of deleted topics with the same name, in directories that failed before the first image.
    while (existing !== undefined && existing.topicId !== topic.id) {
      this.#moveToStray(existing);
      existing = logs.get(topic.name, index);
    }
    if (existing !== undefined) return existing.failure === undefined ? existing : undefined;
    const directoryId = directoryOf(registration, nodeId);
    const isAssigned = directoryId !== undefined && !RESERVED_DIRECTORY_IDS.has(directoryId);
    // The directory of a replica from an earlier run is unknown with an old metadata.version. It is
    // also unknown if the broker acknowledged records and crashed before it reported the directory.
    const mayBeUnreported = logs.hasUnreadDir && !hasOtherCompleteReplica(registration, nodeId);
    const mayBeOld = directoryId !== DIRECTORY_UNASSIGNED || mayBeUnreported;
    const mayExist = isAssigned || (this.#isFirstImage && mayBeOld);
    const dir = logs.dirs.find((candidate) => candidate.directoryId === directoryId);
    const hasOfflineDir = logs.dirs.some((candidate) => candidate.isOffline);
    // The log may be in the offline directory. A second, empty log would lose its records.
    const isInDir = dir?.isOffline === false && !this.#wasMoving(topic.name, index);
    if (mayExist && hasOfflineDir && !isInDir) return undefined;
    try {
      const key = `${topic.name}-${index}`;
      const preferred = this.#preferredDirs.get(key);
      const isUsable = preferred?.isCordoned === false && !preferred.isOffline;
      const wanted = isUsable ? preferred : dir;
      const onlineId = wanted?.isOffline === false ? wanted.directoryId : undefined;
      const log = logs.create({ topic: topic.name, partition: index }, topic.id, onlineId);
      this.#preferredDirs.delete(key);
      return log;
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      if (isTooManyOpenFiles(error)) return 'too-many-open-files';
      logger.error('cannot create partition log', { topic: topic.name, partition: index, error });
      return undefined;
    }
  }

  #wasMoving(topic: string, index: number): boolean {
    const { interruptedMoves } = this.options.logs;
    return interruptedMoves.some((move) => move.topic === topic && move.partition === index);
  }

  #removeTopic(topic: Topic): void {
    for (const partition of [...(this.#topics.get(topic.name)?.values() ?? [])]) {
      if (partition.topicId === topic.id) this.#remove(partition);
    }
  }

  /** This broker no longer has a replica. Deletes the log, unless its log directory is offline. */
  #remove(partition: Partition): void {
    const { topic, index, topicId } = partition;
    const log = this.options.logs.get(topic, index);
    this.#moves.cancel(partition);
    this.#assignmentsManager.cancel(topicId, index);
    const partitions = this.#topics.get(topic);
    partitions?.delete(index);
    if (partitions?.size === 0) this.#topics.delete(topic);
    partition.goOffline();
    this.#notify('removed', partition);
    if (log?.topicId === topicId) this.#toDelete.add(topic, index, () => this.#deleteLog(log));
  }

  #deleteLog(log: Log): void {
    const { topic, partition: index } = log;
    try {
      this.options.logs.delete(log);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.options.logger.error('cannot delete partition log', { topic, partition: index, error });
    }
  }

  /** Renames logs that, according to the first metadata image, do not belong on this broker. */
  #moveStrayLogs(image: MetadataImage): void {
    const { logs, nodeId } = this.options;
    for (const log of [...logs.all()]) {
      const topic = image.topicByName(log.topic);
      const partition =
        topic?.id === log.topicId ? topic?.partitions.get(log.partition) : undefined;
      const assigned = partition && directoryOf(partition, nodeId);
      const isReplaced = logs
        .logsOf(log, log.topicId)
        .some((other) => other !== log && other.dir.directoryId === assigned);
      const belongsHere = partition?.replicas.includes(nodeId) === true && !isReplaced;
      // Renaming one can fail its log directory, and with it the next logs of this loop.
      if (!belongsHere && log.failure === undefined) this.#moveToStray(log);
    }
  }

  /** Stops using the log. Its files stay as they are if the log directory is offline. */
  #moveToStray(log: Log): void {
    const { logs, logger } = this.options;
    const { topic, partition, topicId } = log;
    const fields = { topic, partition, topicId };
    logger.warn('found a stray log that belongs to no partition of this broker', fields);
    try {
      logs.moveToStray(log);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      logger.error('cannot rename stray log', { ...fields, error });
    }
  }

  #applySettings(image: MetadataImage, delta: MetadataDelta): void {
    if (delta.configs.size === 0) return;
    const hasBrokerChange = [...delta.configs].some((key) => key.startsWith(BROKER_PREFIX));
    for (const topic of this.#topics.keys()) {
      const key = resourceKey({ type: 'topic', name: topic });
      if (hasBrokerChange || delta.configs.has(key)) this.applySettingsOf(topic, image);
    }
  }

  /** Applies the current settings of a topic to its partitions and logs. */
  applySettingsOf(topic: string, image: MetadataImage): void {
    const settings = this.options.settingsOf(topic, image);
    this.options.logs.updateSettings(topic, settings.log);
    for (const partition of this.#topics.get(topic)?.values() ?? []) {
      partition.applySettings(settings);
    }
  }

  #settingsOf(topic: string): PartitionSettings {
    const image = this.#image;
    if (image === undefined) throw new Error('there is no metadata image yet');
    return this.options.settingsOf(topic, image);
  }

  #notify(event: keyof PartitionListener, partition: Partition): void {
    for (const listener of [...this.#listeners]) listener[event]?.(partition);
  }

  #brokerLiveness(): BrokerLiveness {
    return {
      isAlive: (node) => this.#image?.broker(node)?.isFenced === false,
      isEligible: (node, brokerEpoch) => {
        const broker = this.#image?.broker(node);
        if (broker === undefined || !isActive(broker) || brokerEpoch === undefined) return false;
        return brokerEpoch === -1 || brokerEpoch === broker.epoch;
      },
      isStale: (node, brokerEpoch) => {
        const broker = this.#image?.broker(node);
        return broker !== undefined && brokerEpoch !== -1 && brokerEpoch < broker.epoch;
      },
    };
  }
}

/** For a broker that never shares a partition, and so never has a reason to call the controller. */
function withoutCluster(clock: Clock): ReplicaManagerCluster {
  const unlimited = new ReplicationQuotaManager({
    clock,
    windowCount: 1,
    windowMs: 1000,
    bytesPerSecond: () => Number.POSITIVE_INFINITY,
  });
  return {
    controller: {
      sendAsNode: () => Promise.reject(new Error('this broker has no connection to a controller')),
    },
    brokerEpoch: () => -1,
    leaderQuota: unlimited,
    moveQuota: unlimited,
  };
}

/** A broker's settings are the defaults of its topics. The keys of all brokers start like this. */
const BROKER_PREFIX = resourceKey({ type: 'broker', name: '' });
