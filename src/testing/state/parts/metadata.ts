/**
 * The metadata: topics, settings, features, quotas, ACLs, users and tokens. To restore it, the
 * controller writes records that undo the changes. Brokers and leaders stay as they are.
 */

import { isSystemTopic } from '../../../base/ids';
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
import type { SavedMetadata, TestCluster } from '../../cluster';
import { topicsInUse } from '../coordinated-groups';
import type { StatePart } from '../part';
import type { RunningNodes } from '../running-nodes';

export const metadataPart = (
  nodes: RunningNodes,
  cluster: TestCluster,
): StatePart<SavedMetadata> => ({
  initial: cluster.initialMetadata,

  blocker() {
    const { all, image } = nodes;
    const other = all.find(({ quorum }) => quorum.metadata.image.offset !== image.offset);
    return other && `node ${other.nodeId} has not caught up with the metadata`;
  },

  save() {
    const { image } = nodes;
    return { image, topics: [...image.topics()].filter(({ name }) => !isSystemTopic(name)) };
  },

  async prepare(wanted, keepsTopic) {
    const inUse = topicsInUse(nodes, cluster);
    const savedByName = new Map(wanted.topics.map((topic) => [topic.name, topic]));
    // A topic in use is not created again, because clients take minutes to notice that.
    const staying = [...nodes.image.topics()].filter(({ name, id }) => {
      const savedId = savedByName.get(name)?.id;
      if (savedId === undefined)
        return !isSystemTopic(name) && (keepsTopic(name) || inUse.has(name));
      // The records of a snapshot belong to the id of their topic.
      return inUse.has(name) && (id === savedId || wanted === this.initial);
    });
    for (const { name, id } of staying) {
      if (savedByName.has(name) || keepsTopic(name)) continue;
      cluster.leftoverTopics.onKept(id, [...(inUse.get(name) ?? [])]);
    }
    const byName = new Map([
      ...savedByName,
      ...staying.map((topic) => [topic.name, topic] as const),
    ]);
    const topics = [...byName.values()];
    const kept = new Set(topics.map(({ id }) => id));
    for (const { topic, topicId, log } of nodes.replicas) {
      if (kept.has(topicId) || isSystemTopic(topic)) continue;
      // By default, the files of a deleted topic stay for a minute. They would fill the memory.
      log?.updateSettings({ ...log.settings, fileDeleteDelayMs: 0 });
    }
    // A re-created topic keeps its id. In a single write, the brokers would miss its deletion.
    await write(nodes, cluster, (image) => deletionRecords(image, topics));
    await write(nodes, cluster, (image) => restoringRecords(image, wanted, topics));
  },

  // The records need several turns to reach all nodes, so `prepare` has done the work.
  restore: () => undefined,

  async runDueTasks() {
    if (nodes.image.tokensById.size === 0) return;
    await write(
      nodes,
      cluster,
      (image) => removeExpiredTokens(image, cluster.time.clock.wallMs()).records,
    );
  },
});

/** Lets the active controller write the records, and waits until all nodes have applied them. */
function write(
  nodes: RunningNodes,
  cluster: TestCluster,
  recordsFor: (newest: MetadataImage) => readonly MetadataRecord[],
): Promise<void> {
  let written: { readonly by: unknown; readonly offset: number } | undefined;
  return nodes.until(() => {
    const { all } = nodes;
    const [active, former] = cluster.runningQuorums.filter(
      ({ controller }) => controller?.isActive,
    );
    const controller = active?.controller;
    const machine = controller?.machine;
    if (machine === undefined || former !== undefined) return 'there is no active controller';
    // After an election the records may be lost, so the new controller writes what is missing.
    if (written?.by !== machine) {
      const before = machine.state.image;
      const records = recordsFor(before);
      if (records.length > 0) controller?.write(records);
      const { offset } = machine.state.image;
      if (offset < before.offset + records.length) return 'the metadata log rejects records';
      written = { by: machine, offset };
    }
    const { offset } = written;
    const late = all.find(({ quorum }) => quorum.metadata.appliedOffset < offset);
    return late && `node ${late.nodeId} does not have the newest metadata`;
  });
}

/** Deletes the topics that are new, or have other partitions or replicas than before. */
function deletionRecords(current: MetadataImage, topics: readonly Topic[]): MetadataRecord[] {
  const replicasOf = ({ partitions }: Topic) =>
    Array.from(partitions.entries(), ([, { replicas }]) => [...replicas].sort().join()).join(' ');
  const wanted = new Map(topics.map((topic) => [topic.id, replicasOf(topic)]));
  return [...current.topics()]
    .filter((topic) => !isSystemTopic(topic.name) && wanted.get(topic.id) !== replicasOf(topic))
    .map(({ id }) => metadataRecord('RemoveTopicRecord', 0, { topicId: id }));
}

/** Creates the missing `topics`, and restores the rest. Unsaved topics keep their settings. */
function restoringRecords(
  current: MetadataImage,
  saved: SavedMetadata,
  topics: readonly Topic[],
): MetadataRecord[] {
  return [
    ...featureRecords(current, saved.image),
    ...topicRecords(current, topics),
    ...configRecords(current, saved),
    ...quotaRecords(current, saved.image),
    ...accessRecords(current, saved.image),
  ];
}

function* featureRecords(current: MetadataImage, saved: MetadataImage): Iterable<MetadataRecord> {
  for (const [name, featureLevel = 0] of differences(current.features, saved.features)) {
    // This version cannot be downgraded, because the log may have records that need the newer one.
    if (name === METADATA_VERSION) continue;
    yield metadataRecord('FeatureLevelRecord', 0, { name, featureLevel });
  }
}

function* topicRecords(current: MetadataImage, topics: readonly Topic[]): Iterable<MetadataRecord> {
  for (const { name, id: topicId, partitions } of topics) {
    const existing = current.topicByName(name);
    if (existing?.id === topicId) continue;
    // A client has created it automatically since the deletion.
    if (existing !== undefined)
      yield metadataRecord('RemoveTopicRecord', 0, { topicId: existing.id });
    yield metadataRecord('TopicRecord', 0, { name, topicId });
    for (const [index, partition] of partitions.entries()) {
      const { replicas } = partition;
      const registration = {
        ...partition,
        ...{ isr: replicas, addingReplicas: [], removingReplicas: [], elr: [], lastKnownElr: [] },
        leader: replicas[0] ?? NO_LEADER,
        // Clients ignore an epoch that is lower than one they have seen. The offset of the metadata
        // log is always high enough, because each new epoch adds a record to that log.
        leaderEpoch: current.offset,
      };
      yield partitionRecord(topicId, index, registration, current.metadataVersion);
    }
  }
}

function* configRecords(current: MetadataImage, saved: SavedMetadata): Iterable<MetadataRecord> {
  const changed = differences(current.overridesByResource, saved.image.overridesByResource);
  for (const [key, wanted, actual] of changed) {
    const { type, name: resourceName } = resourceOfKey(key);
    if (type === 'topic' && !saved.topics.some(({ name }) => name === resourceName)) continue;
    const resourceType = RESOURCE_TYPES[type];
    for (const [name, value = null] of differences(actual, wanted)) {
      yield metadataRecord('ConfigRecord', 0, { resourceType, resourceName, name, value });
    }
  }
}

function* quotaRecords(current: MetadataImage, saved: MetadataImage): Iterable<MetadataRecord> {
  for (const [, wanted, actual] of differences(current.quotasByEntity, saved.quotasByEntity)) {
    const parts = (wanted ?? actual)?.entity ?? [];
    const entity = parts.map(({ type, name }) => ({ entityType: type, entityName: name }));
    for (const [key, limit] of differences(actual?.limits, wanted?.limits)) {
      const remove = limit === undefined;
      yield metadataRecord('ClientQuotaRecord', 0, { entity, key, value: limit ?? 0, remove });
    }
  }
}

function* accessRecords(current: MetadataImage, saved: MetadataImage): Iterable<MetadataRecord> {
  for (const [id, acl] of differences(current.aclsById, saved.aclsById)) {
    yield acl ? aclRecord(acl) : metadataRecord('RemoveAccessControlEntryRecord', 0, { id });
  }
  for (const [, wanted, actual] of differences(current.scramByKey, saved.scramByKey)) {
    if (wanted !== undefined) yield scramRecord(wanted);
    else if (actual !== undefined) {
      const { user: name, mechanism } = actual;
      yield metadataRecord('RemoveUserScramCredentialRecord', 0, { name, mechanism });
    }
  }
  for (const [tokenId, token] of differences(current.tokensById, saved.tokensById)) {
    yield token
      ? tokenRecord(token)
      : metadataRecord('RemoveDelegationTokenRecord', 0, { tokenId });
  }
}

type Entries<Value> = ReadonlyMap<string, Value> | ShardedMap<Value> | undefined;

/** Yields the entries to remove, and then those to add or change. */
function* differences<Value>(
  actual: Entries<Value>,
  wanted: Entries<Value>,
): Iterable<[key: string, wanted: Value | undefined, actual: Value | undefined]> {
  for (const [key, value] of actual ?? []) {
    if (wanted?.get(key) === undefined) yield [key, undefined, value];
  }
  for (const [key, value] of wanted ?? []) {
    if (!isSame(actual?.get(key), value)) yield [key, value, actual?.get(key)];
  }
}
