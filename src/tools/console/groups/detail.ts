/**
 * The endpoint for the page of one group: its members, the lag of its partitions, and its
 * rebalances. Clients decide how large a group is, so the lists in the response have limits.
 */
import { addTo, groupBy } from '../../../base/group-by';
import type { NodeId, TopicPartition } from '../../../base/ids';
import { sortInTurns } from '../../../base/steps';
import {
  type ClusterClient,
  catchRequestError,
  isRequestError,
  toPartitionName,
} from '../../admin/cluster-client';
import { type PartitionLag, readGroupProgress } from '../../admin/group-progress';
import {
  findGroup,
  type GroupDescription,
  type Member,
  type Subtopology,
  type Tasks,
} from '../../admin/groups';
import { inspect, inspectAll } from '../../admin/inspect';
import { type Count, explainLagDifference } from '../../admin/lag';
import { countLockedOffsets, MAX_LOCKS, type ShareLock } from '../../observer/reports/inspection';
import { readString } from '../arguments';
import type { ConsoleContext } from '../context';
import { defineRead } from '../endpoint';
import { toFailure } from '../failures';
import type { LagPoint } from './lag-history';
import { compareUnread, isHeldBackTooLong, summarizeGroup } from './summary';

const MAX_PARTITIONS = 1_000;
const MAX_MEMBERS = 500;
const MAX_SHOWN_LOCKS = 500;
const MAX_SUBTOPOLOGIES = 50;
const MAX_TASKS = 100;
/** The limit for each list of topics, such as the subscription of one member. */
const MAX_TOPICS = 20;
/** Clients choose how long their names are, so the JSON of all members also has a limit. */
const MAX_MEMBER_LIST_CHARACTERS = 1_000_000;

interface LockReport {
  /** The record locks of a share group. Those that expire first come first. */
  readonly locks: readonly ShareLock[];
  /** Whether every broker has reported all its locks. */
  readonly isComplete: boolean;
}

/** The response for a group that exists. */
export type GroupDetail = Awaited<ReturnType<typeof fetchDetail>>;

/** Describes `group`, or responds with null if there is no such group. */
export const groupDetail = defineRead('/groups/detail', async (context, { query }) => {
  const description = await findGroup(context.client, readString(query, 'group'));
  return description === undefined ? null : fetchDetail(context, description);
});

async function fetchDetail(context: ConsoleContext, description: GroupDescription) {
  const { client, now } = context;
  // The response omits `lastRebalance`, because `timeline` describes the rebalances.
  const { members, lastRebalance: _lastRebalance, topology, ...fields } = description;
  const { id: coordinator } = await client.findCoordinator('group', description.group);
  const timeline = await fetchTimeline(client, coordinator, description.group);
  const progress = await readGroupProgress(client, description);
  const memberRows = toMemberRows(members);
  const listedMembers = members.slice(0, memberRows.length);
  const lockReport = await fetchLocks(client, description);
  const partitionRows = await toPartitionRows(
    context,
    progress.partitions,
    listedMembers,
    lockReport,
  );
  const nowMs = now();
  const summary = summarizeGroup(progress, nowMs);

  return {
    ...fields,
    coordinator,
    nowMs,
    summary,
    /** A sentence that says why Kafka's lag differs from the unread records, or null. */
    lagDifference: explainLagDifference(summary.lag, summary.unread),
    /** The unread records of the last 15 minutes, up to now. */
    history: buildHistory(context, description.group, summary.unread),
    /** The time of the oldest unread record. Null unless it is known for every partition. */
    oldestMs: description.type === 'share' ? null : findOldestUnreadMs(progress.partitions),
    missingTopics: progress.missingTopics.slice(0, MAX_TOPICS),
    members: memberRows,
    /** Null unless this is a share group of ottla. */
    locks: lockReport === undefined ? null : toLockRows(lockReport.locks, listedMembers),
    /** Null if a broker has not reported all its locks. */
    lockCount: lockReport?.isComplete ? lockReport.locks.length : null,
    topology: topology && (await describeTopology(client, topology)),
    partitionCount: progress.partitions.length,
    partitions: partitionRows,
    /**
     * The recent rebalances. A `Failure` if the request failed, and null if the coordinator is not
     * ottla.
     */
    timeline,
  };
}

async function fetchTimeline(client: ClusterClient, coordinator: NodeId, groupId: string) {
  const timeline = await catchRequestError(() =>
    inspect(client, coordinator, { kind: 'rebalances', groupId }),
  );
  if (isRequestError(timeline)) return toFailure(timeline);
  return timeline ?? null;
}

function buildHistory({ lagHistory, now }: ConsoleContext, group: string, unread: Count | null) {
  const { points, isExact } = lagHistory.get(group);
  const currentPoint: LagPoint = [now(), unread?.count ?? null];
  return { points: [...points, currentPoint], isExact: isExact && unread?.isExact !== false };
}

function findOldestUnreadMs(partitions: readonly PartitionLag[]): number | null {
  let oldestMs: number | null = null;
  for (const { unread, ahead } of partitions) {
    // `ahead.open` covers records of open transactions, which the group has yet to read.
    const isCaughtUp = unread?.count === 0 && !ahead?.open;
    if (isCaughtUp) continue;
    const timestampMs = ahead?.oldestMs ?? null;
    if (timestampMs === null) return null;
    if (oldestMs === null || timestampMs < oldestMs) oldestMs = timestampMs;
  }
  return oldestMs;
}

/** Lists the partitions with the most unread records first, up to the limit. */
async function toPartitionRows(
  { platform, now }: ConsoleContext,
  partitions: readonly PartitionLag[],
  members: readonly Member[],
  lockReport: LockReport | undefined,
) {
  const locksByPartition = groupBy(lockReport?.locks ?? [], toPartitionName);
  const owners = indexOwners(members);

  const sortedPartitions = await sortInTurns(platform.clock, partitions, (a, b) =>
    compareUnread(a.unread, b.unread),
  );
  return sortedPartitions.slice(0, MAX_PARTITIONS).map((partition) => {
    const locks = locksByPartition.get(toPartitionName(partition)) ?? [];
    return {
      ...partition,
      isHeldBack: isHeldBackTooLong(partition, now()),
      /** The number of locked offsets. Null unless all locks are known. */
      locked: lockReport?.isComplete ? countLockedOffsets(locks) : null,
      /** The partition's owners, as indexes into `members`. Omits those that are not listed. */
      owners: owners.get(toOwnerKey(partition)) ?? [],
    };
  });
}

/** Maps the `toOwnerKey` of each assigned partition to its owners, as indexes into `members`. */
function indexOwners(members: readonly Member[]): Map<string, number[]> {
  const owners = new Map<string, number[]>();
  for (const [index, { assignment }] of members.entries()) {
    for (const partition of assignment) addTo(owners, toOwnerKey(partition), index);
  }
  return owners;
}

/** Clients can assign negative partitions, so the name `a--1` could belong to `a` or to `a-`. */
function toOwnerKey({ topic, partition }: TopicPartition): string {
  return `${partition} ${topic}`;
}

/** Resolves with undefined unless this is a share group, and a broker reports its locks. */
async function fetchLocks(
  client: ClusterClient,
  { group, type }: GroupDescription,
): Promise<LockReport | undefined> {
  if (type !== 'share') return undefined;
  const { reports, failures } = await inspectAll(client, { kind: 'recordLocks', groupId: group });
  if (reports.length === 0) return undefined;

  const locksPerBroker = reports.map(({ report }) => report.locks);
  return {
    locks: locksPerBroker.flat().sort((a, b) => a.remainingMs - b.remainingMs),
    isComplete: failures.length === 0 && locksPerBroker.every(({ length }) => length < MAX_LOCKS),
  };
}

function toLockRows(locks: readonly ShareLock[], members: readonly Member[]) {
  return locks.slice(0, MAX_SHOWN_LOCKS).map(({ memberId, ...lock }) => ({
    ...lock,
    /** An index into `members`, or -1 if the holder of the lock is not listed. */
    member: members.findIndex((member) => member.memberId === memberId),
  }));
}

async function describeTopology(
  client: ClusterClient,
  { epoch, subtopologies }: NonNullable<GroupDescription['topology']>,
) {
  const rows = [];
  for (const subtopology of subtopologies.slice(0, MAX_SUBTOPOLOGIES)) {
    rows.push(await describeSubtopology(client, subtopology));
  }
  return { epoch, subtopologies: rows, subtopologyCount: subtopologies.length };
}

async function describeSubtopology(client: ClusterClient, { id, ...topicsByRole }: Subtopology) {
  const names = Object.values(topicsByRole).flatMap((topics) => topics.slice(0, MAX_TOPICS));
  const metadata = await client.fetchMetadata([...new Set(names)]);
  const existingTopics = metadata.topics.filter(({ partitions }) => partitions.length > 0);
  const partitionCounts = new Map(
    existingTopics.map(({ name, partitions }) => [name, partitions.length]),
  );

  const describeTopics = (topics: readonly string[]) => ({
    topics: topics.slice(0, MAX_TOPICS).map((topic) => ({
      topic,
      /** Null if the topic does not exist. */
      partitions: partitionCounts.get(topic) ?? null,
    })),
    topicCount: topics.length,
  });
  return {
    id,
    reads: describeTopics([...topicsByRole.sources, ...topicsByRole.repartitionSources]),
    repartitionsTo: describeTopics(topicsByRole.repartitionSinks),
    changelogs: describeTopics(topicsByRole.changelogs),
  };
}

/** Converts the first members, as many as fit into the limits of the response. */
function toMemberRows(members: readonly Member[]) {
  const rows: ReturnType<typeof toMemberRow>[] = [];
  let characters = 0;
  for (const member of members.slice(0, MAX_MEMBERS)) {
    const row = toMemberRow(member);
    characters += JSON.stringify(row).length;
    if (characters > MAX_MEMBER_LIST_CHARACTERS) break;
    rows.push(row);
  }
  return rows;
}

function toMemberRow(member: Member) {
  const { assignment, targetAssignment, subscribedTopics, tasks, targetTasks, ...fields } = member;
  return {
    ...fields,
    subscribedTopics: subscribedTopics.slice(0, MAX_TOPICS),
    subscribedCount: subscribedTopics.length,
    assignment: summarizeAssignment(assignment),
    targetAssignment: targetAssignment && summarizeAssignment(targetAssignment),
    tasks: tasks && summarizeTasks(tasks),
    targetTasks: targetTasks && summarizeTasks(targetTasks),
  };
}

function summarizeTasks({ active, standby }: Tasks) {
  return {
    active: { names: active.slice(0, MAX_TASKS), count: active.length },
    standby: { names: standby.slice(0, MAX_TASKS), count: standby.length },
  };
}

function summarizeAssignment(assignment: readonly TopicPartition[]) {
  const partitionsByTopic = groupBy(assignment, ({ topic }) => topic);
  const topics = [...partitionsByTopic]
    .slice(0, MAX_TOPICS)
    .map(([topic, partitions]) => ({ topic, partitions: formatRanges(partitions) }));
  return { topics, topicCount: partitionsByTopic.size, partitionCount: assignment.length };
}

/** Formats the numbers of partitions as in `0–3, 7`. */
function formatRanges(partitions: readonly TopicPartition[]): string {
  const numbers = new Set(partitions.map(({ partition }) => partition).sort((a, b) => a - b));
  const ranges: string[] = [];
  for (const first of numbers) {
    const startsRange = !numbers.has(first - 1);
    if (!startsRange) continue;
    let last = first;
    while (numbers.has(last + 1)) last++;
    ranges.push(last === first ? `${first}` : `${first}–${last}`);
  }
  return ranges.join(', ');
}
