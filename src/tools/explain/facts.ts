/** Collects the input of the checks: what is known about a group, its clients and its topics. */
import { Errors } from '../../protocol/errors';
import type { RebalanceTimeline } from '../../protocol/rebalances';
import {
  type ClusterClient,
  type ClusterMetadata,
  catchRequestError,
  isRequestError,
  toPartitionName,
} from '../admin/cluster-client';
import { describeConfigs } from '../admin/configs';
import { fetchNumericOffsets } from '../admin/group-offsets';
import { findGroup, type GroupDescription } from '../admin/groups';
import { inspect } from '../admin/inspect';
import { extractPartitions, hasLeader, type PartitionState } from '../admin/partitions';
import { type ClientFacts, collectClientFacts } from './client-facts';
import { Connections, isOpen } from './connections';
import { collectPartitionFacts, type GroupOffsets, type PartitionFacts } from './partition-facts';

/** Only this many topics of a group are checked, which keeps an explanation cheap. */
export const MAX_TOPICS = 200;
/** Only this many partitions of those topics are checked. */
const MAX_PARTITIONS = 1000;
/** Recognizing a changelog takes a request, so only this many topics are examined. */
const MAX_CHANGELOG_CANDIDATES = 20;

const MISSING_TOPIC_ERRORS = [Errors.UNKNOWN_TOPIC_OR_PARTITION, Errors.INVALID_TOPIC_EXCEPTION];

/** Everything that is known about one group. */
export interface Facts extends ClientFacts {
  /** A group that does not exist has the state `Dead`. */
  readonly description: GroupDescription;
  /** The group's recent rebalances. Only ottla reports them. */
  readonly timeline: RebalanceTimeline | undefined;
  /** The subscribed or assigned topics. Without members, those that the group has used. */
  readonly topics: readonly string[];
  /** Those of `topics` that do not exist. */
  readonly missingTopics: readonly string[];
  /** The leaders and replicas of the partitions of `topics`. */
  readonly partitionStates: readonly PartitionState[];
  /** The partitions that have a leader and known offsets, except those of `changelogs`. */
  readonly partitions: readonly PartitionFacts[];
  /** Whether the group has partitions beyond `partitionStates`, or ones with unknown offsets. */
  readonly isPartial: boolean;
  /** Compacted topics that the group neither fetches nor commits. */
  readonly changelogs: readonly string[];
  /** Why a leader did not return its offsets. If this is set, `partitions` is empty. */
  readonly offsetsError: Error | undefined;
}

interface GroupUsage {
  readonly topics: ReadonlySet<string>;
  readonly clientIds: ReadonlySet<string>;
}

/**
 * Queries the cluster about a group. The order matters on a busy cluster: it reads commits, then
 * fetch positions, and then the ends of the logs, so that no offset overtakes its upper bound.
 */
export async function collectFacts(
  client: ClusterClient,
  description: GroupDescription,
): Promise<Facts> {
  const { group } = description;
  const exists = description.state !== 'Dead';
  const offsets: GroupOffsets = exists ? await fetchNumericOffsets(client, description) : new Map();
  const usage = await findGroupUsage(client, description, offsets);
  const topics = [...usage.topics].slice(0, MAX_TOPICS);
  const clientFacts = await collectClientFacts(client, { group, topics }, [...usage.clientIds]);

  const metadata = await client.fetchMetadata(topics);
  const existingPartitions = extractPartitions(metadata);
  const partitionStates = existingPartitions.slice(0, MAX_PARTITIONS);
  const onlinePartitions = partitionStates.filter(hasLeader);
  const partitionsOrError = await catchRequestError(() =>
    collectPartitionFacts(clientFacts, description, onlinePartitions, offsets),
  );
  const hasFailed = isRequestError(partitionsOrError);
  const partitions = hasFailed ? [] : partitionsOrError;
  const offsetsError = hasFailed ? partitionsOrError : undefined;

  const changelogs = await findChangelogs(clientFacts, partitions);
  const timeline = exists ? await fetchTimeline(client, group) : undefined;
  const isPartial =
    partitions.length < onlinePartitions.length ||
    usage.topics.size > MAX_TOPICS ||
    existingPartitions.length > MAX_PARTITIONS ||
    listTopicsWithError(metadata, [Errors.TOPIC_AUTHORIZATION_FAILED]).length > 0;

  return {
    ...clientFacts,
    description,
    timeline,
    topics,
    missingTopics: listTopicsWithError(metadata, MISSING_TOPIC_ERRORS),
    partitionStates,
    partitions: partitions.filter(({ topic }) => !changelogs.includes(topic)),
    isPartial,
    changelogs,
    offsetsError,
  };
}

/** Finds the topics and client ids that a group uses. */
async function findGroupUsage(
  client: ClusterClient,
  { group, members, state }: GroupDescription,
  offsets: GroupOffsets,
): Promise<GroupUsage> {
  const topics = new Set<string>();
  const clientIds = new Set(members.map(({ clientId }) => clientId));
  for (const { subscribedTopics, assignment } of members) {
    for (const topic of subscribedTopics) topics.add(topic);
    for (const { topic } of assignment) topics.add(topic);
  }
  if (topics.size > 0 || state === 'Stable') return { topics, clientIds };

  // A classic group reports its subscriptions only while it is stable. Otherwise, its commits and
  // its connections show what it has used.
  for (const { topic } of offsets.values()) topics.add(topic);
  const { traces } = await Connections.query(client, { group, clientIds: [], topics: [] });
  const groupTraces = traces.filter(({ requestedGroup }) => requestedGroup === group);
  for (const { clientId, memberId, partitions } of groupTraces) {
    clientIds.add(clientId);
    if (memberId === null) continue;
    for (const { topic } of partitions) topics.add(topic);
  }

  const mayAssignManually = groupTraces.some((trace) => trace.memberId === null && isOpen(trace));
  if (mayAssignManually) {
    // Fetching connections name no group, so this second query asks for them by client id.
    const query = { group, clientIds: [...clientIds], topics: [] };
    const consumer = (await Connections.query(client, query)).findManualConsumer(group);
    for (const { topic } of consumer?.fetchedPartitions ?? []) topics.add(topic);
  }
  return { topics, clientIds };
}

/** Returns the names of the topics for which the metadata has one of these error codes. */
export function listTopicsWithError(metadata: ClusterMetadata, codes: readonly number[]): string[] {
  const names: string[] = [];
  for (const { name, errorCode } of metadata.topics) {
    if (name && codes.includes(errorCode)) names.push(name);
  }
  return names;
}

/**
 * Finds the compacted topics that the group does not read, whose lag means nothing. Quix Streams
 * and Faust subscribe to their changelogs, but read them only to restore state.
 */
async function findChangelogs(
  { client, connections }: ClientFacts,
  partitions: readonly PartitionFacts[],
): Promise<string[]> {
  const fetchedPartitions = connections.traces
    .flatMap((trace) => trace.partitions)
    .filter(({ fetch }) => fetch?.isInLatestFetch);
  // The start offset does not count, because a test broker's reset commits it for running groups.
  const committedPartitions = partitions.filter(
    ({ committedOffset, startOffset }) => (committedOffset ?? startOffset) > startOffset,
  );
  const inputTopics = new Set(
    [...fetchedPartitions, ...committedPartitions].map(({ topic }) => topic),
  );
  // An unread topic stands out only if the group reads others, and all its fetches are known.
  if (inputTopics.size === 0 || !connections.isComplete) return [];

  const topics = new Set(partitions.map(({ topic }) => topic));
  const unreadTopics = [...topics].filter((topic) => !inputTopics.has(topic));
  const changelogs: string[] = [];
  for (const topic of unreadTopics.slice(0, MAX_CHANGELOG_CANDIDATES)) {
    const settings = await fetchSettings(client, 'topic', topic);
    if (settings.get('cleanup.policy')?.includes('compact')) changelogs.push(topic);
  }
  return changelogs;
}

/** Fetches the settings of a topic or group. The map is empty if that fails or is denied. */
export async function fetchSettings(
  client: ClusterClient,
  type: 'topic' | 'group',
  name: string,
): Promise<Map<string, string | null>> {
  const configs = await catchRequestError(() => describeConfigs(client, { type, name }));
  if (isRequestError(configs)) return new Map();
  return new Map(configs.map((config) => [config.name, config.value]));
}

async function fetchTimeline(
  client: ClusterClient,
  group: string,
): Promise<RebalanceTimeline | undefined> {
  const coordinator = await client.findCoordinator('group', group);
  return inspect(client, coordinator.id, { kind: 'rebalances', groupId: group });
}

/**
 * Whether a member has joined or left since the group was described. The facts come from several
 * requests, so they can then contradict each other: a clean exit looks like a crash, for example.
 */
export async function hasGroupChanged(facts: Facts): Promise<boolean> {
  const { client, description, partitions } = facts;
  const newDescription = await findGroup(client, description.group);
  if (newDescription === undefined) return description.state !== 'Dead';
  if (joinMemberIds(newDescription) !== joinMemberIds(description)) return true;
  if (newDescription.members.length > 0) return false;

  // A member may have joined, committed and left again.
  const offsets = await fetchNumericOffsets(client, newDescription);
  return partitions.some(
    (partition) => partition.committedOffset !== offsets.get(toPartitionName(partition))?.offset,
  );
}

function joinMemberIds({ members }: GroupDescription): string {
  const memberIds = members.map(({ memberId }) => memberId);
  return memberIds.sort().join();
}
