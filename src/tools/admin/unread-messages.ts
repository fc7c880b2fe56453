/**
 * Counts the unread messages of groups for the test helpers, which wait until none is left. A count
 * of 0 must be certain, so any uncertainty makes the count unknown. Unlike `group-progress.ts`, it
 * also uses what a test broker has observed of a group's fetches.
 *
 * It first plans which ranges to count for all groups, and then reads shared offsets only once.
 */

import { chunksOf } from '../../base/chunks-of';
import { groupBy } from '../../base/group-by';
import type { NodeId, Offset, TopicPartition } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { nextTurn } from '../../base/next-turn';
import { eachInTurns } from '../../base/steps';
import { sumBy } from '../../base/sum';
import { compilePattern } from '../../protocol/patterns';
import { type ClusterClient, toPartitionName } from './cluster-client';
import { findPendingCommits, type GroupOffset } from './group-offsets';
import { type PartitionLag, ProgressReader } from './group-progress';
import {
  collectSubscribedTopics,
  type GroupDescription,
  type GroupType,
  SETTLED_STATES,
} from './groups';
import {
  type CountOptions,
  computeUnread,
  type GroupPosition,
  getUnreadRange,
  type Range,
  type RecordCounts,
  sumLags,
} from './lag';
import { countRange, countRanges } from './overlapping-ranges';
import {
  compareTopicPartitions,
  fetchLogEndOffsets,
  fetchPartitionStates,
  type LeaderPartitionState,
} from './partitions';
import type { LogRange } from './range-counter';
import { listTopics } from './topics';

/** How far a group has read one partition. */
export interface PartitionProgress extends TopicPartition {
  /** It is rounded if a client has committed more than 2^53, which is beyond any log's end. */
  readonly committed: Offset | null;
  /** The high watermark, up to which `lag` counts. `unread` counts up to the log end offset. */
  readonly end: Offset;
  readonly lag: number | null;
  /** More than 1 MiB of unread messages is not counted exactly: the number is an upper bound. */
  readonly unread: number | null;
  /** Why `unread` is null. */
  readonly unknownReason?: string;
  /** The messages that the group has skipped without receiving them. */
  readonly skipped: number;
}

/** What only an observer of the group's fetches can know about a partition. */
export interface ReadStart extends TopicPartition {
  /** Where the group began to read, if known. It stands in for a missing committed offset. */
  readonly offset: Offset | undefined;
  /** The offsets that the group has passed without fetching them. */
  readonly skipped: readonly Range[];
}

/** A group, and how far it has read. */
export interface ReadingGroup {
  readonly description: GroupDescription;
  readonly coordinator: NodeId;
  readonly offsets: readonly GroupOffset[];
  readonly starts: readonly ReadStart[];
  /** Whether the group also gets the messages of open and aborted transactions. */
  readonly readsAborted: boolean;
}

/** The progress of a group in each partition, and the sums. */
export interface GroupBacklog {
  readonly description: GroupDescription;
  readonly lag: number | null;
  /** Null if the group is rebalancing, reads no partition, or has one whose count is unknown. */
  readonly unread: number | null;
  readonly skipped: number;
  readonly partitions: PartitionProgress[];
}

/** Groups that fit into one request. */
export interface GroupBatch<Group> {
  readonly coordinator: NodeId;
  readonly type: GroupType;
  readonly groups: Group[];
}

/** Excludes partitions that only the group still refers to, whose `leader` is null. */
type ExistingPartition = PartitionLag & LeaderPartitionState;

interface GroupWithTopics extends ReadingGroup {
  /** The subscription or, if there is none, the topics that the group has read. */
  readonly topics: ReadonlySet<string>;
}

interface GroupWithPartitions extends GroupWithTopics {
  /** This is `description.group`, under the name that `findPendingCommits` expects. */
  readonly groupId: string;
  /** The partitions of `topics`, and those with a commit. */
  readonly partitions: readonly ExistingPartition[];
}

/** What decides the plan for a partition, besides the group's offsets. */
interface PartitionContext {
  readonly logEnd: Offset;
  readonly readStart: ReadStart | undefined;
  readonly isShareGroup: boolean;
  readonly isAssigned: boolean;
  readonly hasPendingCommit: boolean;
}

/** How to get the unread count of a partition. */
type UnreadPlan =
  | { readonly kind: 'count'; readonly position: GroupPosition; readonly range: LogRange }
  | { readonly kind: 'unknown'; readonly reason: string }
  /** Only earlier members have read the topic. It counts as 0, or a wait would never end. */
  | { readonly kind: 'unsubscribed' };

interface PartitionPlan {
  readonly state: ExistingPartition;
  readonly unreadPlan: UnreadPlan;
  readonly skippedRanges: readonly LogRange[];
}

interface GroupPlan {
  readonly group: ReadingGroup;
  readonly partitions: readonly PartitionPlan[];
}

/** With this limit, a request stays short even if each group has many partitions. */
const GROUPS_PER_REQUEST = 25;

/**
 * Counts the unread and the skipped messages of each group, and returns them in any order.
 *
 * The caller must read the committed offsets first, and this function then reads the ends. So it
 * also counts what a consumer has written before its commit, such as a retry. Messages count even
 * if consumers cannot see them yet because of a slow follower.
 */
export async function countGroupBacklogs(
  client: ClusterClient,
  groups: readonly ReadingGroup[],
): Promise<GroupBacklog[]> {
  const groupsWithPartitions = await readPartitions(client, groups);
  const plans = await planGroups(client, groupsWithPartitions);
  const ranges = plans.flatMap(({ partitions }) => partitions.flatMap(listRanges));
  const countsByRange = await countRanges(client, ranges);
  return eachInTurns(client.platform.clock, plans, (plan) => toBacklog(plan, countsByRange));
}

/** Splits groups into batches that fit into one request: with the same type and coordinator. */
export function batchGroups<Group extends { readonly coordinator: NodeId }>(
  groups: readonly Group[],
  getType: (group: Group) => GroupType,
): GroupBatch<Group>[] {
  const groupsByTarget = groupBy(groups, (group) => `${group.coordinator} ${getType(group)}`);
  const chunks = [...groupsByTarget.values()].flatMap((list) => chunksOf(list, GROUPS_PER_REQUEST));
  return chunks.map((chunk) => {
    const [firstGroup] = chunk;
    invariant(firstGroup !== undefined, 'a chunk is never empty');
    return { coordinator: firstGroup.coordinator, type: getType(firstGroup), groups: chunk };
  });
}

/** Finds the topics that match one of the subscription patterns, which are in RE2 syntax. */
export async function findMatchingTopics(
  client: ClusterClient,
  patterns: readonly string[],
): Promise<Set<string>> {
  if (patterns.length === 0) return new Set();

  const { clock } = client.platform;
  const topics = await listTopics(client);
  const matchingNames = new Set<string>();
  // Clients choose the patterns and one match can take milliseconds, so other work runs in between.
  for (const pattern of patterns) {
    await nextTurn(clock);
    const { matches } = compilePattern(pattern);
    await eachInTurns(clock, topics, ({ topic }) => {
      if (matches(topic)) matchingNames.add(topic);
    });
  }
  return matchingNames;
}

/** Counts the messages in a range. 0 is certain, and a large number can be an upper bound. */
export async function countMessages(
  client: ClusterClient,
  range: LogRange,
  options: CountOptions = {},
): Promise<number> {
  const counts = await countRange(client, range);
  return toMessageCount(range, counts, options);
}

/** Looks up the leader and calls `countMessages`. Returns 0 if the topic has no such partition. */
export async function countPartitionMessages(
  client: ClusterClient,
  { topic, partition }: TopicPartition,
  range: Range & { readonly logEnd: Offset },
  options: CountOptions = {},
): Promise<number> {
  const partitions = await fetchPartitionStates(client, topic);
  const state = partitions.find((candidate) => candidate.partition === partition);
  return state === undefined ? 0 : countMessages(client, { ...state, ...range }, options);
}

async function readPartitions(
  client: ClusterClient,
  groups: readonly ReadingGroup[],
): Promise<GroupWithPartitions[]> {
  const reader = new ProgressReader(client);
  const results: GroupWithPartitions[] = [];
  for (const chunk of chunksOf(groups, GROUPS_PER_REQUEST)) {
    const groupsWithTopics: GroupWithTopics[] = [];
    for (const group of chunk) {
      groupsWithTopics.push({ topics: await findTopicsToCount(client, group), ...group });
    }
    const chunkProgress = await reader.read(groupsWithTopics);
    if (reader.failure !== undefined) throw reader.failure;

    for (const [index, group] of groupsWithTopics.entries()) {
      const progress = chunkProgress[index];
      invariant(progress !== undefined, 'the reader returns the progress of each group');
      const partitions = progress.partitions
        .filter((state): state is ExistingPartition => state.leader !== null)
        .filter(({ topic, committed }) => group.topics.has(topic) || committed !== null)
        .sort(compareTopicPartitions);
      results.push({ groupId: group.description.group, partitions, ...group });
    }
  }
  return results;
}

async function findTopicsToCount(
  client: ClusterClient,
  { description, offsets, starts }: ReadingGroup,
): Promise<Set<string>> {
  // A topic that was created after the last rebalance can match a pattern without being assigned.
  const patterns = description.members
    .map((member) => member.subscribedPattern)
    .filter((pattern) => pattern !== null);
  const patternTopics = await findMatchingTopics(client, [...new Set(patterns)]);

  const subscribedTopics = new Set([...collectSubscribedTopics(description), ...patternTopics]);
  if (subscribedTopics.size > 0) return subscribedTopics;
  return new Set([...offsets, ...starts].map(({ topic }) => topic));
}

async function planGroups(
  client: ClusterClient,
  groups: readonly GroupWithPartitions[],
): Promise<GroupPlan[]> {
  const logEnds = new Map<string, Offset>();
  const plans: GroupPlan[] = [];
  for (const batch of batchGroups(groups, ({ description }) => description.type)) {
    const partitions = batch.groups.flatMap((group) => group.partitions);
    await addLogEnds(client, partitions, logEnds);

    // Share groups cannot commit in transactions.
    const pendingCommitsByGroup =
      batch.type === 'share'
        ? undefined
        : await findPendingCommits(client, batch.coordinator, batch.groups);
    for (const group of batch.groups) {
      const pendingCommits = pendingCommitsByGroup?.get(group.groupId) ?? new Set();
      plans.push(planGroup(group, logEnds, pendingCommits));
    }
    await nextTurn(client.platform.clock);
  }
  return plans;
}

/** Reads the ends that `logEnds` does not have yet, so that all groups count up to the same end. */
async function addLogEnds(
  client: ClusterClient,
  partitions: readonly LeaderPartitionState[],
  logEnds: Map<string, Offset>,
): Promise<void> {
  const newPartitions = new Map<string, LeaderPartitionState>();
  for (const partition of partitions) {
    const name = toPartitionName(partition);
    if (!logEnds.has(name)) newPartitions.set(name, partition);
  }
  const newEnds = await fetchLogEndOffsets(client, [...newPartitions.values()]);
  for (const [name, offset] of newEnds) logEnds.set(name, offset);
}

/** Plans what to count for one group. `logEnds` and `pendingCommits` use partition names. */
function planGroup(
  group: GroupWithPartitions,
  logEnds: ReadonlyMap<string, Offset>,
  pendingCommits: ReadonlySet<string>,
): GroupPlan {
  const { type, members } = group.description;
  const startsByName = new Map(group.starts.map((start) => [toPartitionName(start), start]));
  const assignedNames = new Set(
    members.flatMap((member) => member.assignment.map(toPartitionName)),
  );

  const partitions = group.partitions.map((state): PartitionPlan => {
    if (!group.topics.has(state.topic)) {
      return { state, unreadPlan: { kind: 'unsubscribed' }, skippedRanges: [] };
    }
    const name = toPartitionName(state);
    const context = {
      // A partition for which the leader reports no offset counts as empty.
      logEnd: logEnds.get(name) ?? 0,
      readStart: startsByName.get(name),
      isShareGroup: type === 'share',
      isAssigned: assignedNames.has(name),
      hasPendingCommit: pendingCommits.has(name),
    };
    return {
      state,
      unreadPlan: planUnreadCount(state, context),
      skippedRanges: planSkippedRanges(state, context),
    };
  });
  return { group, partitions };
}

function planUnreadCount(state: ExistingPartition, context: PartitionContext): UnreadPlan {
  const { topic, partition, leader, committed, start, end, lag } = state;
  const { logEnd, readStart, isShareGroup, isAssigned, hasPendingCommit } = context;
  if (hasPendingCommit) return { kind: 'unknown', reason: 'its offset is in an open transaction' };

  const offset = committed === null ? readStart?.offset : Number(committed);
  if (offset === undefined) {
    return { kind: 'unknown', reason: isAssigned ? 'not fetched yet' : 'not assigned yet' };
  }

  // The lag that a broker reports for a share group ends at the high watermark.
  const unreplicatedOffsets = logEnd - (end ?? 0);
  const shareLag = isShareGroup && lag !== null ? lag + unreplicatedOffsets : undefined;
  const position = { committed: offset, start, end: logEnd, shareLag };
  const range = getUnreadRange(position);
  if (range === null) return { kind: 'unknown', reason: `the offset ${offset} is beyond the end` };
  return { kind: 'count', position, range: { topic, partition, leader, logEnd, ...range } };
}

/** Clips the skipped ranges to the offsets that still exist and that the group will never get. */
function planSkippedRanges(
  { topic, partition, leader, committed, start }: ExistingPartition,
  { logEnd, readStart, isShareGroup }: PartitionContext,
): LogRange[] {
  if (readStart === undefined) return [];
  // A share group can still get everything from its start offset on.
  const skippedEnd = isShareGroup ? Number(committed ?? 0) : logEnd;
  return readStart.skipped.map((range) => {
    const from = Math.max(range.from, start ?? 0);
    const to = Math.min(range.to, skippedEnd);
    return { topic, partition, leader, logEnd, from, to };
  });
}

function listRanges({ skippedRanges, unreadPlan }: PartitionPlan): readonly LogRange[] {
  return unreadPlan.kind === 'count' ? [...skippedRanges, unreadPlan.range] : skippedRanges;
}

function toBacklog(
  groupPlan: GroupPlan,
  countsByRange: ReadonlyMap<LogRange, RecordCounts>,
): GroupBacklog {
  const { description, readsAborted } = groupPlan.group;
  const partitions = groupPlan.partitions.map((plan) =>
    toPartitionProgress(plan, countsByRange, { countsAbortedAndOpen: readsAborted }),
  );
  const isUnreadKnown =
    SETTLED_STATES.includes(description.state) &&
    groupPlan.partitions.some(({ unreadPlan }) => unreadPlan.kind !== 'unsubscribed') &&
    partitions.every(({ unread }) => unread !== null);
  return {
    description,
    lag: sumLags(partitions),
    unread: isUnreadKnown ? sumBy(partitions, ({ unread }) => unread ?? 0) : null,
    skipped: sumBy(partitions, ({ skipped }) => skipped),
    partitions,
  };
}

function toPartitionProgress(
  { state, unreadPlan, skippedRanges }: PartitionPlan,
  countsByRange: ReadonlyMap<LogRange, RecordCounts>,
  options: CountOptions,
): PartitionProgress {
  const { topic, partition, lag } = state;
  const committed = state.committed === null ? null : Number(state.committed);
  const row = { topic, partition, committed, end: state.end ?? 0, lag };
  const skipped = sumBy(skippedRanges, (range) =>
    toMessageCount(range, countsByRange.get(range), options),
  );

  switch (unreadPlan.kind) {
    case 'unsubscribed':
      return { ...row, unread: 0, skipped };
    case 'unknown':
      return { ...row, unknownReason: unreadPlan.reason, unread: null, skipped };
    case 'count': {
      const { position, range } = unreadPlan;
      const result = computeUnread(position, countsByRange.get(range), options);
      return { ...row, unread: result?.count ?? null, skipped };
    }
  }
}

/** Counts a range as if it were a whole log, with a group at its start. */
function toMessageCount(
  { from, to }: Range,
  counts: RecordCounts | undefined,
  options: CountOptions,
): number {
  // Clipping can leave `from` after `to`. Such a range has no count, and is empty.
  return computeUnread({ committed: from, start: from, end: to }, counts, options)?.count ?? 0;
}
