/**
 * Counts the messages that a group still has to process. A count of 0 must be certain, so whatever
 * leaves a doubt makes the count unknown.
 */
import type { Offset, ProducerId, TopicPartition } from '../base/ids';
import { Fetch } from '../protocol/apis/fetch';
import { compilePattern } from '../protocol/patterns';
import * as batch from '../protocol/records/batch';
import { batchPositions } from '../protocol/records/batches';
import { transactionMarkerOf } from '../protocol/records/control';
import { readRecords } from '../protocol/records/record';
import { NO_BYTES } from '../protocol/schema';
import { type ClusterClient, checked, partitionName } from './cluster-client';
import { type GroupDescription, type Member, SETTLED_STATES } from './groups';
import type { PartitionLag } from './lag';
import { pendingOffsets } from './offsets';
import { logEndOffsets, offsetRanges, type PartitionState, partitionsOfAll } from './partitions';
import { listTopics } from './topics';

export interface PartitionProgress extends Omit<PartitionLag, 'end' | 'clientId'> {
  readonly end: Offset;
  readonly unread: number | null;
  /** Why `unread` is null. */
  readonly unknownBecause?: string;
  /** The messages that the group has passed over without receiving them. */
  readonly skipped: number;
}

/** `to` is the first offset after the range. */
interface Range {
  readonly from: Offset;
  readonly to: Offset;
}

/** What only an observer of the group's fetches can know about a partition. */
export interface ReadStart extends TopicPartition {
  /** Where the group began to read. This offset counts until the group commits one. */
  readonly offset: Offset | undefined;
  readonly skipped: readonly Range[];
}

const READ_BYTES = 256 * 1024;

/**
 * The unread and the skipped messages of a group. `lags` is from `lagOf`.
 *
 * The order matters: `lagOf` reads the committed offsets first, and this function then reads the
 * ends. So it also counts what a consumer has written before its commit, such as a retry.
 *
 * `readsAborted` says that the group also gets the messages of open and aborted transactions.
 */
export async function unreadOf(
  client: ClusterClient,
  group: GroupDescription & { readonly readsAborted?: boolean },
  lags: readonly PartitionLag[],
  starts: readonly ReadStart[],
) {
  const lagsByName = new Map(lags.map((one) => [partitionName(one), one]));
  const startsByName = new Map(starts.map((one) => [partitionName(one), one]));
  const known = [...lags, ...starts].map(({ topic }) => topic);
  const subscribed = await subscribedTopics(client, group.members);
  const wanted = new Set(subscribed.length > 0 ? subscribed : known);
  const all = (await partitionsOfAll(client, [...wanted, ...known])).filter(
    (one) => wanted.has(one.topic) || lagsByName.has(partitionName(one)),
  );
  const ranges = await offsetRanges(client, all);
  const logEnds = await logEndOffsets(client, all);
  const isShare = group.type === 'share';
  const pending = isShare ? new Set() : await pendingOffsets(client, group.group, all);

  const partitions: PartitionProgress[] = [];
  for (const one of all) {
    const { topic, partition } = one;
    const name = partitionName(one);
    const { start = 0, end: highWatermark = 0 } = ranges.get(name) ?? {};
    const { committed = null, lag = null, end, clientId } = lagsByName.get(name) ?? {};
    const figures = { topic, partition, committed, end: end ?? highWatermark, lag };
    // A topic that only earlier members have read would stay unread forever.
    if (!wanted.has(topic)) {
      partitions.push({ ...figures, unread: 0, skipped: 0 });
      continue;
    }
    const logEnd = logEnds.get(name) ?? 0;
    const count = (from: Offset, to: Offset) => {
      const range = { from: Math.max(from, start), to: Math.min(to, logEnd) };
      return countMessages(client, one, range, logEnd, group.readsAborted);
    };
    let skipped = 0;
    for (const { from, to } of startsByName.get(name)?.skipped ?? []) {
      // A share group can still get everything from its start offset on.
      skipped += await count(from, isShare ? Math.min(to, committed ?? 0) : to);
    }
    // A share group may have finished some records after its start offset, but never the first.
    const atMost = isShare && lag !== null ? Math.max(lag + logEnd - figures.end, 1) : Infinity;
    const unknown = (unknownBecause: string) =>
      partitions.push({ ...figures, unread: null, unknownBecause, skipped });
    const from = committed ?? startsByName.get(name)?.offset;
    if (pending.has(name)) unknown('its offset is in an open transaction');
    else if (from === undefined) unknown(clientId == null ? 'not assigned yet' : 'not fetched yet');
    else if (from > logEnd) unknown(`the offset ${from} is beyond the end`);
    else
      partitions.push({ ...figures, unread: Math.min(await count(from, logEnd), atMost), skipped });
  }
  const isKnown =
    SETTLED_STATES.includes(group.state) &&
    all.some(({ topic }) => wanted.has(topic)) &&
    partitions.every(({ unread }) => unread !== null);
  const unread = isKnown ? partitions.reduce((sum, one) => sum + (one.unread ?? 0), 0) : null;
  const skipped = partitions.reduce((sum, one) => sum + one.skipped, 0);
  return { unread, skipped, partitions };
}

/** A topic that was created after the last rebalance is subscribed, but not assigned yet. */
async function subscribedTopics(client: ClusterClient, members: readonly Member[]) {
  const patterns = [...new Set(members.flatMap((one) => one.subscribedPattern ?? []))];
  const existing = patterns.length > 0 ? await listTopics(client) : [];
  const names = existing.map(({ topic }) => topic);
  return [
    ...patterns.flatMap((pattern) => names.filter(compilePattern(pattern).matches)),
    ...members.flatMap((member) => member.subscribedTopics),
    ...members.flatMap(({ assignment }) => assignment.map(({ topic }) => topic)),
  ];
}

/**
 * Markers and aborted records have offsets too, but most consumers never commit past them. So this
 * reads the log until it finds messages. It counts each offset that it has not read as a message.
 * The messages of a transaction count from its commit on. Other messages count at once, even if
 * consumers cannot see them yet because of an open transaction or a slow follower.
 */
export async function countMessages(
  client: ClusterClient,
  { topic, partition, leader }: PartitionState,
  range: Range,
  logEnd: Offset,
  countsAborted = false,
): Promise<number> {
  const inTransaction = new Map<ProducerId, number>();
  let count = 0;
  let next = range.from;
  // The marker that ends a transaction can come after the end of the range.
  while (count === 0 && next < (inTransaction.size > 0 ? logEnd : range.to)) {
    const partitions = [{ partition, fetchOffset: BigInt(next), partitionMaxBytes: READ_BYTES }];
    const request = { maxWaitMs: 0, minBytes: 1, topics: [{ topic, partitions }] };
    const { responses } = await client.toBroker(leader, Fetch, request);
    const found = checked(responses[0]?.partitions[0], `partition ${topic}-${partition}`);
    const bytes = found.records ?? NO_BYTES;
    const positions = batchPositions(bytes);
    if (positions.length === 0) return Math.max(range.to - Math.max(next, found.highWatermark), 0);
    for (const at of positions) {
      const producerId = batch.producerId(bytes, at);
      const earlier = inTransaction.get(producerId) ?? 0;
      if (batch.isControl(bytes, at)) {
        if (transactionMarkerOf(bytes, at)?.type === 'commit') count += earlier;
        inTransaction.delete(producerId);
      } else if (countsAborted || !batch.isTransactional(bytes, at))
        count += messagesIn(bytes, at, range);
      else if (next < range.to)
        inTransaction.set(producerId, earlier + messagesIn(bytes, at, range));
      next = batch.lastOffset(bytes, at) + 1;
    }
  }
  if (next >= range.to) return count;
  // The transactions that are open here may end in the rest of the log.
  return [...inTransaction.values()].reduce((sum, one) => sum + one, count + range.to - next);
}

/** The messages of a batch that are in the range. Only a batch at its edge must be decoded. */
function messagesIn(bytes: Uint8Array, at: number, { from, to }: Range): number {
  if (batch.baseOffset(bytes, at) >= to) return 0;
  const isInside = batch.baseOffset(bytes, at) >= from && batch.lastOffset(bytes, at) < to;
  if (isInside) return batch.recordCount(bytes, at);
  return [...readRecords(bytes, at)].filter(({ offset }) => offset >= from && offset < to).length;
}
