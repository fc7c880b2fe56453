/**
 * Counts a group's unread messages for callers that see its fetches and wait until none is left. A
 * count of 0 must be certain, so any uncertainty makes the count unknown.
 */
import { chunksOf } from '../../base/chunks-of';
import { groupBy } from '../../base/group-by';
import type { NodeId, Offset, TopicPartition } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { eachInTurns } from '../../base/steps';
import { compilePattern } from '../../protocol/patterns';
import { type ClusterClient, partitionName } from './cluster-client';
import { type GroupOffset, pendingOffsets } from './group-offsets';
import { type PartitionLag, ProgressReader } from './group-progress';
import { type GroupDescription, type GroupType, SETTLED_STATES, subscriptionOf } from './groups';
import {
  type Contents,
  type GroupPosition,
  lagOfAll,
  type Range,
  unreadIn,
  unreadRange,
} from './lag';
import { countRange, countRanges } from './overlapping-ranges';
import { byPartition, type LeaderPartitionState, logEndOffsets, partitionsOf } from './partitions';
import type { LogRange } from './record-counter';
import { listTopics } from './topics';

export interface PartitionProgress extends TopicPartition {
  readonly committed: Offset | null;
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
  /** Where the group began to read. This offset counts until the group commits one. */
  readonly offset: Offset | undefined;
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

/** What to count in one partition for one group. */
interface CountPlan {
  readonly row: Omit<PartitionProgress, 'unread' | 'skipped'>;
  /** False if only earlier members have read the topic. It would stay unread forever. */
  readonly isWanted: boolean;
  readonly skipped: readonly LogRange[];
  /** Undefined if the topic is not wanted, or if the row has an `unknownReason`. */
  readonly unread?: { readonly position: GroupPosition; readonly range: LogRange };
}

/** Few enough that a request stays short even if each group has many partitions. */
const GROUPS_PER_REQUEST = 25;

/** Splits groups into lists that fit into one request: they have the same type and coordinator. */
export function batchesOf<Group extends { readonly coordinator: NodeId }>(
  groups: readonly Group[],
  typeOf: (group: Group) => GroupType,
) {
  const similar = groupBy(groups, (group) => `${group.coordinator} ${typeOf(group)}`);
  return [...similar.values()]
    .flatMap((list) => chunksOf(list, GROUPS_PER_REQUEST))
    .map((batch) => {
      const first = batch[0] as Group;
      return { coordinator: first.coordinator, type: typeOf(first), groups: batch };
    });
}

/**
 * The unread and the skipped messages of each group, in any order.
 *
 * The caller must read the committed offsets first, and this function then reads the ends. So it
 * also counts what a consumer has written before its commit, such as a retry. Messages count even
 * if consumers cannot see them yet because of a slow follower.
 */
export async function unreadOfGroups(client: ClusterClient, groups: readonly ReadingGroup[]) {
  const { clock } = client.platform;
  const located = await readPartitions(client, groups);
  const logEnds = new Map<string, Offset>();
  const planned: { description: GroupDescription; readsAborted: boolean; plans: CountPlan[] }[] =
    [];
  for (const batch of batchesOf(located, ({ description }) => description.type)) {
    const partitions = batch.groups.flatMap((group) => group.partitions);
    await addLogEnds(client, partitions, logEnds);
    const pending =
      batch.type === 'share'
        ? undefined
        : await pendingOffsets(client, batch.coordinator, batch.groups);
    for (const group of batch.groups) {
      const { groupId, description, readsAborted } = group;
      planned.push({
        description,
        readsAborted,
        plans: planCounts(group, logEnds, pending?.get(groupId)),
      });
    }
    await nextTurn(clock);
  }
  const ranges = planned
    .flatMap(({ plans }) => plans)
    .flatMap(({ skipped, unread }) => (unread ? [...skipped, unread.range] : skipped));
  const contents = await countRanges(client, ranges);
  return eachInTurns(clock, planned, ({ description, readsAborted, plans }) => {
    const partitions = plans.map((plan) => progressOf(plan, contents, readsAborted));
    const isKnown =
      SETTLED_STATES.includes(description.state) &&
      plans.some(({ isWanted }) => isWanted) &&
      partitions.every(({ unread }) => unread !== null);
    const total = (field: 'unread' | 'skipped') =>
      partitions.reduce((sum, row) => sum + (row[field] ?? 0), 0);
    const unread = isKnown ? total('unread') : null;
    return {
      description,
      lag: lagOfAll(partitions),
      unread,
      skipped: total('skipped'),
      partitions,
    };
  });
}

interface GroupWithPartitions extends ReadingGroup {
  readonly groupId: string;
  /** The subscription or, if there is none, the topics that the group has read. */
  readonly topics: ReadonlySet<string>;
  /** Those of `topics`, and those with a commit. */
  readonly partitions: readonly (PartitionLag & LeaderPartitionState)[];
}

async function readPartitions(client: ClusterClient, groups: readonly ReadingGroup[]) {
  const reader = new ProgressReader(client);
  const located: GroupWithPartitions[] = [];
  for (const chunk of chunksOf(groups, GROUPS_PER_REQUEST)) {
    const requested = [];
    for (const group of chunk)
      requested.push({ topics: await wantedTopics(client, group), ...group });
    const progress = await reader.of(requested);
    if (reader.failure !== undefined) throw reader.failure;
    for (const [index, group] of requested.entries()) {
      const partitions = (progress[index]?.partitions ?? [])
        .filter((state): state is PartitionLag & LeaderPartitionState => state.leader !== null)
        .filter(({ topic, committed }) => group.topics.has(topic) || committed !== null)
        .sort(byPartition);
      located.push({ groupId: group.description.group, partitions, ...group });
    }
  }
  return located;
}

async function wantedTopics(client: ClusterClient, { description, offsets, starts }: ReadingGroup) {
  const patterns = new Set(description.members.flatMap((member) => member.subscribedPattern ?? []));
  const matching = await matchingTopics(client, [...patterns]);
  const subscribed = new Set([...subscriptionOf(description), ...matching]);
  if (subscribed.size > 0) return subscribed;
  return new Set([...offsets, ...starts].map(({ topic }) => topic));
}

/** Reads the ends that `logEnds` does not have yet, so that all groups count up to the same end. */
async function addLogEnds(
  client: ClusterClient,
  partitions: readonly LeaderPartitionState[],
  logEnds: Map<string, Offset>,
): Promise<void> {
  const byName = new Map(partitions.map((state) => [partitionName(state), state]));
  const missing = [...byName.values()].filter((state) => !logEnds.has(partitionName(state)));
  for (const [name, offset] of await logEndOffsets(client, missing)) logEnds.set(name, offset);
}

/** `logEnds` and `pending` are by `partitionName`. */
function planCounts(
  { description, starts, topics, partitions }: GroupWithPartitions,
  logEnds: ReadonlyMap<string, Offset>,
  pending: ReadonlySet<string> | undefined,
): CountPlan[] {
  const isShare = description.type === 'share';
  const startsByName = new Map(starts.map((start) => [partitionName(start), start]));
  const assigned = new Set(
    description.members.flatMap((member) => member.assignment.map(partitionName)),
  );
  return partitions.map((state) => {
    const { topic, partition, leader, start, lag } = state;
    const name = partitionName(state);
    const committed = state.committed === null ? null : Number(state.committed);
    const row = { topic, partition, committed, end: state.end ?? 0, lag };
    if (!topics.has(topic)) return { row, isWanted: false, skipped: [] };
    const logEnd = logEnds.get(name) ?? 0;
    const rangeOf = (from: Offset, to: Offset) => ({ topic, partition, leader, logEnd, from, to });
    // A share group can still get everything from its start offset on.
    const skippedUpTo = isShare ? (committed ?? 0) : logEnd;
    const skipped = (startsByName.get(name)?.skipped ?? []).map(({ from, to }) =>
      rangeOf(Math.max(from, start ?? 0), Math.min(to, skippedUpTo)),
    );
    const unknown = (unknownReason: string) => ({
      row: { ...row, unknownReason },
      isWanted: true,
      skipped,
    });
    if (pending?.has(name)) return unknown('its offset is in an open transaction');
    const from = committed ?? startsByName.get(name)?.offset;
    if (from === undefined)
      return unknown(assigned.has(name) ? 'not fetched yet' : 'not assigned yet');
    const shareLag = isShare && lag !== null ? lag + logEnd - row.end : undefined;
    const position = { committed: from, start, end: logEnd, shareLag };
    const range = unreadRange(position);
    if (range === null) return unknown(`the offset ${from} is beyond the end`);
    const unread = { position, range: rangeOf(range.from, range.to) };
    return { row, isWanted: true, skipped, unread };
  });
}

function progressOf(
  plan: CountPlan,
  contents: ReadonlyMap<LogRange, Contents>,
  readsAborted: boolean,
): PartitionProgress {
  let skipped = 0;
  for (const range of plan.skipped) skipped += messagesIn(range, contents.get(range), readsAborted);
  if (plan.unread === undefined) return { ...plan.row, unread: plan.isWanted ? null : 0, skipped };
  const { position, range } = plan.unread;
  const unread = unreadIn(position, contents.get(range), readsAborted)?.count ?? null;
  return { ...plan.row, unread, skipped };
}

/** A topic that was created after the last rebalance is subscribed, but not assigned yet. */
export async function matchingTopics(client: ClusterClient, patterns: readonly string[]) {
  const existing = patterns.length > 0 ? await listTopics(client) : [];
  const names = existing.map(({ topic }) => topic);
  const { clock } = client.platform;
  const matching = new Set<string>();
  // The members choose the patterns, and one match can take milliseconds.
  for (const source of patterns) {
    await nextTurn(clock);
    const { matches } = compilePattern(source);
    await eachInTurns(clock, names, (name) => matches(name) && matching.add(name));
  }
  return matching;
}

/** The messages in a range of a log. 0 is certain, and a large number can be an upper bound. */
export async function countMessages(
  client: ClusterClient,
  led: LeaderPartitionState,
  range: Range,
  logEnd: Offset,
  countsAborted = false,
): Promise<number> {
  return messagesIn(range, await countRange(client, { ...led, ...range, logEnd }), countsAborted);
}

/** Like `countMessages`, but looks up the leader. 0 if the topic has no such partition. */
export async function countMessagesIn(
  client: ClusterClient,
  { topic, partition }: TopicPartition,
  range: Range,
  logEnd: Offset,
  countsAborted = false,
): Promise<number> {
  const led = (await partitionsOf(client, topic)).find((one) => one.partition === partition);
  return led === undefined ? 0 : countMessages(client, led, range, logEnd, countsAborted);
}

function messagesIn({ from, to }: Range, contents: Contents | undefined, countsAborted: boolean) {
  return unreadIn({ committed: from, start: from, end: to }, contents, countsAborted)?.count ?? 0;
}
