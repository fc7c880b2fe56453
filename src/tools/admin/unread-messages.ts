/**
 * Counts a group's unread messages for callers that see its fetches and wait until none is left. A
 * count of 0 must be certain, so any uncertainty makes the count unknown.
 */
import type { Offset, TopicPartition } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { eachInTurns } from '../../base/steps';
import { compilePattern } from '../../protocol/patterns';
import { type ClusterClient, partitionName } from './cluster-client';
import type { GroupOffset } from './group-offsets';
import { ProgressReader } from './group-progress';
import { type GroupDescription, SETTLED_STATES, subscriptionOf } from './groups';
import { lagOfAll, type Range, unreadIn, unreadRange } from './lag';
import { pendingOffsets } from './offsets';
import { byPartition, type LeaderPartitionState, logEndOffsets, partitionsOf } from './partitions';
import { EXACT_ZERO_BUDGET, RecordCounter } from './record-counter';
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

/**
 * The unread and the skipped messages of a group. `offsets` is from `offsetsOfGroup`.
 *
 * The order matters: the caller reads the committed offsets first, and this function then reads the
 * ends. So it also counts what a consumer has written before its commit, such as a retry. Messages
 * count even if consumers cannot see them yet because of a slow follower.
 *
 * `readsAborted` says that the group also gets the messages of open and aborted transactions.
 */
export async function unreadOf(
  client: ClusterClient,
  group: GroupDescription & { readonly readsAborted?: boolean },
  offsets: ReadonlyMap<string, GroupOffset>,
  starts: readonly ReadStart[],
) {
  const startsByName = new Map(starts.map((start) => [partitionName(start), start]));
  const patterns = [...new Set(group.members.flatMap((member) => member.subscribedPattern ?? []))];
  const subscribed = [...subscriptionOf(group), ...(await matchingTopics(client, patterns))];
  const known = [...offsets.values(), ...starts].map(({ topic }) => topic);
  const wanted = new Set(subscribed.length > 0 ? subscribed : known);
  const reader = new ProgressReader(client);
  const [progress] = await reader.of([
    { description: group, offsets: offsets.values(), topics: wanted },
  ]);
  if (reader.failure !== undefined) throw reader.failure;
  const all = (progress?.partitions ?? []).filter(
    (place) => place.leader !== null && (wanted.has(place.topic) || place.committed !== null),
  );
  const states = all.map((place) => ({ ...place, leader: place.leader ?? -1 }));
  const logEnds = await logEndOffsets(client, states);
  const isShare = group.type === 'share';
  const pending = isShare ? new Set() : await pendingOffsets(client, group.group, all);
  const assigned = new Set(group.members.flatMap((member) => member.assignment.map(partitionName)));

  const partitions: PartitionProgress[] = [];
  for (const state of states.sort(byPartition)) {
    const { topic, partition, start, lag } = state;
    const name = partitionName(state);
    const committed = state.committed === null ? null : Number(state.committed);
    const row = { topic, partition, committed, end: state.end ?? 0, lag };
    // A topic that only earlier members have read would stay unread forever.
    if (!wanted.has(topic)) {
      partitions.push({ ...row, unread: 0, skipped: 0 });
      continue;
    }
    const logEnd = logEnds.get(name) ?? 0;
    let skipped = 0;
    for (const { from, to } of startsByName.get(name)?.skipped ?? []) {
      // A share group can still get everything from its start offset on.
      const range = {
        from: Math.max(from, start ?? 0),
        to: Math.min(to, isShare ? (committed ?? 0) : logEnd),
      };
      skipped += await countMessages(client, state, range, logEnd, group.readsAborted);
    }
    const unknown = (unknownReason: string) =>
      partitions.push({ ...row, unread: null, unknownReason, skipped });
    const from = committed ?? startsByName.get(name)?.offset;
    const shareLag = isShare && lag !== null ? lag + logEnd - row.end : undefined;
    const place = { committed: from ?? null, start, end: logEnd, shareLag };
    const range = unreadRange(place);
    if (pending.has(name)) unknown('its offset is in an open transaction');
    else if (from === undefined)
      unknown(assigned.has(name) ? 'not fetched yet' : 'not assigned yet');
    else if (range === null) unknown(`the offset ${from} is beyond the end`);
    else {
      const contents = await contentsOf(client, state, range, logEnd);
      const unread = unreadIn(place, contents, group.readsAborted)?.count ?? null;
      partitions.push({ ...row, unread, skipped });
    }
  }
  const isKnown =
    SETTLED_STATES.includes(group.state) &&
    all.some(({ topic }) => wanted.has(topic)) &&
    partitions.every(({ unread }) => unread !== null);
  const total = (field: 'unread' | 'skipped') =>
    partitions.reduce((sum, row) => sum + (row[field] ?? 0), 0);
  const unread = isKnown ? total('unread') : null;
  return { lag: lagOfAll(partitions), unread, skipped: total('skipped'), partitions };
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
  const place = { committed: range.from, start: range.from, end: range.to };
  return unreadIn(place, await contentsOf(client, led, range, logEnd), countsAborted)?.count ?? 0;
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

async function contentsOf(
  client: ClusterClient,
  led: LeaderPartitionState,
  range: Range,
  logEnd: Offset,
) {
  const counter = new RecordCounter(client, EXACT_ZERO_BUDGET);
  const [contents] = await counter.count([{ ...led, ...range, logEnd }]);
  if (counter.failure !== undefined) throw counter.failure;
  return contents;
}
