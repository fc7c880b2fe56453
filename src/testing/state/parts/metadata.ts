/**
 * The part of the state that is in the metadata: topics, settings, features, quotas, ACLs, users
 * and tokens. The registrations of brokers and the leaders of system topics are not restored.
 */
import { isSystemTopic, type NodeId, type Offset, type Uuid } from '../../../base/ids';
import { invariant } from '../../../base/invariant';
import type { QuorumController } from '../../../controller/controller';
import { partitionChangeRecord } from '../../../controller/partitions/partition-change';
import { removeExpiredTokens } from '../../../controller/requests/delegation-tokens';
import { METADATA_VERSION } from '../../../metadata/features';
import { RESOURCE_TYPES, resourceOfKey } from '../../../metadata/image/config-resources';
import { isSame } from '../../../metadata/image/diff';
import type { MetadataImage } from '../../../metadata/image/image';
import type { ShardedMap } from '../../../metadata/image/sharded-map';
import { NO_LEADER, type Topic } from '../../../metadata/image/topics';
import {
  aclRecord,
  partitionRecord,
  scramRecord,
  tokenRecord,
} from '../../../metadata/records/conversion';
import { type MetadataRecord, metadataRecord } from '../../../metadata/records/metadata-record';
import { OutdatedProducers } from '../../clients/outdated-producers';
import type { SavedMetadata, TestCluster } from '../../cluster';
import { toPartitionKey } from '../broker-time';
import { findReadersByTopic } from '../coordinated-groups';
import type { StatePart, TopicFilter } from '../part';
import type { Blocker, RunningNodes } from '../running-nodes';

type Entries<Value> = ReadonlyMap<string, Value> | ShardedMap<Value>;

/** An entry that has changed since it was saved. A value is undefined where it is absent. */
interface Difference<Value> {
  readonly key: string;
  readonly currentValue: Value | undefined;
  readonly savedValue: Value | undefined;
}

interface TopicChoice {
  /** The topics that must exist after the restore. */
  readonly topics: readonly Topic[];
  /** By topic id, the readers of the topics that would be deleted if nobody read them. */
  readonly leftoverReaders: ReadonlyMap<Uuid, ReadonlySet<string>>;
}

type BuildRecords = (image: MetadataImage) => readonly MetadataRecord[];

/** The schema version of the metadata records that this file builds itself. */
const RECORD_VERSION = 0;
const DISABLED_FEATURE_LEVEL = 0;

/** Restores the metadata by letting the controller write records that undo the changes. */
export class MetadataPart implements StatePart<SavedMetadata> {
  readonly #outdatedProducers: OutdatedProducers;
  readonly initial: SavedMetadata;

  constructor(
    private readonly nodes: RunningNodes,
    private readonly cluster: TestCluster,
  ) {
    this.initial = cluster.initialMetadata;
    this.#outdatedProducers = new OutdatedProducers(cluster);
  }

  findBlocker(): Blocker {
    const { brokers, image } = this.nodes;
    const node = brokers.find(({ quorum }) => quorum.metadata.image.offset !== image.offset);
    return node && `node ${node.nodeId} has not caught up with the metadata`;
  }

  save(): SavedMetadata {
    const { image } = this.nodes;
    return { image, topics: listUserTopics(image) };
  }

  async prepare(saved: SavedMetadata, shouldKeepTopic: TopicFilter): Promise<void> {
    const { topics, leftoverReaders } = this.#chooseTopics(saved, shouldKeepTopic);
    for (const [topicId, readers] of leftoverReaders) {
      this.cluster.leftoverTopics.onKept(topicId, [...readers]);
    }

    const topicIds = new Set(topics.map(({ id }) => id));
    for (const { topic, topicId, log } of this.nodes.replicas) {
      if (topicIds.has(topicId) || isSystemTopic(topic)) continue;
      // By default, the files of a deleted topic stay for a minute. They would fill the memory.
      log?.updateSettings({ ...log.settings, fileDeleteDelayMs: 0 });
    }

    // A re-created topic keeps its id. In a single write, the brokers would miss its deletion.
    await this.#write((image) => buildDeletionRecords(image, topics));
    await this.#write((image) => [
      ...buildFeatureRecords(image, saved.image),
      ...buildTopicRecords(image, topics),
      ...buildConfigRecords(image, saved),
      ...buildQuotaRecords(image, saved.image),
      ...buildSecurityRecords(image, saved.image),
    ]);
    await this.#restoreLeaders(saved);
  }

  restore(): void {
    // The records need several turns to reach all nodes, so `prepare` has done the work.
  }

  async runDueTasks(): Promise<void> {
    if (this.nodes.image.tokensById.size === 0) return;
    const { clock } = this.cluster.time;
    await this.#write((image) => removeExpiredTokens(image, clock.wallMs()).records);
  }

  /** A topic with readers stays as it is, as clients take minutes to notice a re-created one. */
  #chooseTopics(saved: SavedMetadata, shouldKeepTopic: TopicFilter): TopicChoice {
    // `save` always returns a new object, so only a reset passes this one.
    const isReset = saved === this.initial;
    const readersByTopic = findReadersByTopic(this.nodes, this.cluster);
    const topicsByName = new Map(saved.topics.map((topic) => [topic.name, topic]));
    const leftoverReaders = new Map<Uuid, ReadonlySet<string>>();
    for (const topic of this.nodes.image.topics()) {
      const readers = readersByTopic.get(topic.name);
      const savedTopic = topicsByName.get(topic.name);
      if (savedTopic !== undefined) {
        // The id matters only to a snapshot, because its records are saved by topic id.
        const canStay = isReset || topic.id === savedTopic.id;
        if (canStay && readers !== undefined) topicsByName.set(topic.name, topic);
        continue;
      }

      if (isSystemTopic(topic.name)) continue;
      if (shouldKeepTopic(topic.name)) {
        topicsByName.set(topic.name, topic);
      } else if (readers !== undefined) {
        topicsByName.set(topic.name, topic);
        leftoverReaders.set(topic.id, readers);
      }
    }
    return { topics: [...topicsByName.values()], leftoverReaders };
  }

  async #restoreLeaders(saved: SavedMetadata): Promise<void> {
    const movedPartitions = [...this.#findMovedPartitions(this.nodes.image, saved)];
    if (movedPartitions.length === 0) return;
    await this.nodes.waitUntilReady(() => this.#tryToRestoreLeaders(saved));

    for (const { topic, index, key, formerLeader } of movedPartitions) {
      const partition = this.nodes.image.topicById(topic.id)?.partitions.get(index);
      if (partition === undefined) continue;
      this.cluster.resetElections.set(key, { formerLeader, leaderEpoch: partition.leaderEpoch });
    }
    this.cluster.traffic.addStage(this.#outdatedProducers);
  }

  /** A restarted node can lead only when it is in sync again, so this may take several calls. */
  #tryToRestoreLeaders(saved: SavedMetadata): Blocker {
    const [firstMoved] = this.#findMovedPartitions(this.nodes.image, saved);
    if (firstMoved === undefined) return undefined;

    const controller = this.#findActiveController();
    if (controller?.machine === undefined) return 'there is no active controller';
    const { context } = controller.machine;
    const records = [...this.#findMovedPartitions(context.image, saved)]
      .map(({ topic, index, replicas }) =>
        partitionChangeRecord(context, topic, index, { replicas, election: 'preferred' }),
      )
      .filter((record) => record !== undefined);
    if (records.length > 0) controller.write(records);
    return `a preferred leader of ${firstMoved.topic.name} has not been elected`;
  }

  /** Yields the partitions to change, each with the order that its replicas must get. */
  *#findMovedPartitions(image: MetadataImage, saved: SavedMetadata) {
    for (const topic of listUserTopics(image)) {
      const savedPartitions = saved.image.topicById(topic.id)?.partitions;
      for (const [index, current] of topic.partitions.entries()) {
        const key = toPartitionKey({ topicId: topic.id, partition: index });
        const savedOrder =
          savedPartitions?.get(index)?.replicas ?? this.cluster.replicasBeforeMove.get(key) ?? [];
        // A reassignment to other nodes can outlast a reset, and has its own preferred leader.
        const hasSameNodes = formatReplicas(savedOrder) === formatReplicas(current.replicas);
        const replicas = hasSameNodes ? savedOrder : current.replicas;
        const hasMoved = current.leader !== replicas[0] || !isSame(current.replicas, replicas);
        if (hasMoved) yield { topic, index, key, replicas, formerLeader: current.leader };
      }
    }
  }

  /** Lets the active controller write the records, and waits until all nodes have applied them. */
  #write(buildRecords: BuildRecords): Promise<void> {
    // A controller gets a new state machine in each election. The records may be lost by then, so
    // each state machine writes what is still missing.
    const lastOffsetByMachine = new Map<QuorumController['machine'], Offset>();
    const tryToFinishWrite = (): Blocker => {
      const { brokers } = this.nodes;
      const controller = this.#findActiveController();
      if (controller?.machine === undefined) return 'there is no active controller';
      const { machine } = controller;

      let lastOffset = lastOffsetByMachine.get(machine);
      if (lastOffset === undefined) {
        const isAppended = tryAppend(controller, buildRecords);
        if (!isAppended) return 'the metadata log rejects records';
        lastOffset = machine.state.image.offset;
        lastOffsetByMachine.set(machine, lastOffset);
      }
      return describeLaggingNode(brokers, lastOffset);
    };
    return this.nodes.waitUntilReady(tryToFinishWrite);
  }

  #findActiveController(): QuorumController | undefined {
    const controllers = this.cluster.runningQuorums
      .map(({ controller }) => controller)
      .filter((controller) => controller?.isActive);
    // If there are two, one of them has not noticed yet that it was replaced.
    return controllers.length === 1 ? controllers[0] : undefined;
  }
}

/** Appends records to the metadata log. Returns false if the log has rejected them. */
function tryAppend(controller: QuorumController, buildRecords: BuildRecords): boolean {
  const { machine } = controller;
  invariant(machine !== undefined, 'only a controller with a state machine writes records');
  const oldImage = machine.state.image;
  const records = buildRecords(oldImage);
  if (records.length > 0) controller.write(records);
  // The controller applies each accepted record to its image at once, before it is committed.
  return machine.state.image.offset >= oldImage.offset + records.length;
}

function describeLaggingNode(brokers: RunningNodes['brokers'], offset: Offset): Blocker {
  const node = brokers.find(({ quorum }) => quorum.metadata.appliedOffset < offset);
  return node && `node ${node.nodeId} does not have the newest metadata`;
}

function listUserTopics(image: MetadataImage): Topic[] {
  return [...image.topics()].filter(({ name }) => !isSystemTopic(name));
}

/** Deletes each topic that is not in `topics`, or has other partitions or replicas there. */
function buildDeletionRecords(current: MetadataImage, topics: readonly Topic[]): MetadataRecord[] {
  const assignmentsById = new Map(topics.map((topic) => [topic.id, formatAssignment(topic)]));
  return listUserTopics(current)
    .filter((topic) => assignmentsById.get(topic.id) !== formatAssignment(topic))
    .map(({ id }) => metadataRecord('RemoveTopicRecord', RECORD_VERSION, { topicId: id }));
}

/** Returns a string such as `1,2 2,3`, which does not depend on the order of the replicas. */
function formatAssignment({ partitions }: Topic): string {
  return Array.from(partitions.entries(), ([, { replicas }]) => formatReplicas(replicas)).join(' ');
}

function formatReplicas(replicas: readonly NodeId[]): string {
  return [...replicas].sort((a, b) => a - b).join(',');
}

function* buildFeatureRecords(
  current: MetadataImage,
  saved: MetadataImage,
): Iterable<MetadataRecord> {
  for (const { key: name, savedValue } of findDifferences(current.features, saved.features)) {
    // This version cannot be downgraded, because the log may have records that need the newer one.
    if (name === METADATA_VERSION) continue;
    const featureLevel = savedValue ?? DISABLED_FEATURE_LEVEL;
    yield metadataRecord('FeatureLevelRecord', RECORD_VERSION, { name, featureLevel });
  }
}

/** Creates those of `topics` that are missing, with all their replicas in sync. */
function* buildTopicRecords(
  current: MetadataImage,
  topics: readonly Topic[],
): Iterable<MetadataRecord> {
  for (const { name, id: topicId, partitions } of topics) {
    const existingTopic = current.topicByName(name);
    if (existingTopic?.id === topicId) continue;
    if (existingTopic !== undefined) {
      // A client has created it automatically since the deletion.
      yield metadataRecord('RemoveTopicRecord', RECORD_VERSION, { topicId: existingTopic.id });
    }

    yield metadataRecord('TopicRecord', RECORD_VERSION, { name, topicId });
    for (const [index, partition] of partitions.entries()) {
      const registration = {
        ...partition,
        isr: partition.replicas,
        addingReplicas: [],
        removingReplicas: [],
        elr: [],
        lastKnownElr: [],
        leader: partition.replicas[0] ?? NO_LEADER,
        // Clients ignore an epoch that is lower than one they have seen. The offset of the metadata
        // log is always high enough, because each new epoch adds a record to that log.
        leaderEpoch: current.offset,
      };
      yield partitionRecord(topicId, index, registration, current.metadataVersion);
    }
  }
}

function* buildConfigRecords(
  current: MetadataImage,
  saved: SavedMetadata,
): Iterable<MetadataRecord> {
  const resources = findDifferences(current.overridesByResource, saved.image.overridesByResource);
  for (const resource of resources) {
    const { type, name: resourceName } = resourceOfKey(resource.key);
    // A topic that stays although it was not saved keeps its settings.
    if (type === 'topic' && !saved.topics.some(({ name }) => name === resourceName)) continue;
    for (const { key, savedValue } of findDifferences(resource.currentValue, resource.savedValue)) {
      yield metadataRecord('ConfigRecord', RECORD_VERSION, {
        resourceType: RESOURCE_TYPES[type],
        resourceName,
        name: key,
        // Null removes the setting.
        value: savedValue ?? null,
      });
    }
  }
}

function* buildQuotaRecords(
  current: MetadataImage,
  saved: MetadataImage,
): Iterable<MetadataRecord> {
  const quotas = findDifferences(current.quotasByEntity, saved.quotasByEntity);
  for (const { currentValue, savedValue } of quotas) {
    const quota = savedValue ?? currentValue;
    invariant(quota !== undefined, 'a difference has a value on at least one side');
    const entity = quota.entity.map(({ type, name }) => ({ entityType: type, entityName: name }));
    for (const limit of findDifferences(currentValue?.limits, savedValue?.limits)) {
      yield metadataRecord('ClientQuotaRecord', RECORD_VERSION, {
        entity,
        key: limit.key,
        // A removal ignores the value.
        value: limit.savedValue ?? 0,
        remove: limit.savedValue === undefined,
      });
    }
  }
}

/** Restores the ACLs, the SCRAM credentials and the delegation tokens. */
function* buildSecurityRecords(
  current: MetadataImage,
  saved: MetadataImage,
): Iterable<MetadataRecord> {
  for (const { key, savedValue } of findDifferences(current.aclsById, saved.aclsById)) {
    if (savedValue !== undefined) yield aclRecord(savedValue);
    else yield metadataRecord('RemoveAccessControlEntryRecord', RECORD_VERSION, { id: key });
  }

  const credentials = findDifferences(current.scramByKey, saved.scramByKey);
  for (const { currentValue, savedValue } of credentials) {
    if (savedValue !== undefined) {
      yield scramRecord(savedValue);
    } else if (currentValue !== undefined) {
      const { user: name, mechanism } = currentValue;
      yield metadataRecord('RemoveUserScramCredentialRecord', RECORD_VERSION, { name, mechanism });
    }
  }

  for (const { key, savedValue } of findDifferences(current.tokensById, saved.tokensById)) {
    if (savedValue !== undefined) yield tokenRecord(savedValue);
    else yield metadataRecord('RemoveDelegationTokenRecord', RECORD_VERSION, { tokenId: key });
  }
}

/** Yields the entries to remove, and then those to add or change. */
function* findDifferences<Value>(
  current: Entries<Value> = new Map(),
  saved: Entries<Value> = new Map(),
): Iterable<Difference<Value>> {
  for (const [key, currentValue] of current) {
    if (saved.get(key) === undefined) yield { key, currentValue, savedValue: undefined };
  }
  for (const [key, savedValue] of saved) {
    const currentValue = current.get(key);
    if (!isSame(currentValue, savedValue)) yield { key, currentValue, savedValue };
  }
}
