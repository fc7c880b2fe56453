/** Counts the messages that a group still has to process. */
import type { Offset, TopicPartition } from '../base/ids';
import { Fetch } from '../protocol/apis/fetch';
import { fetchedRecords } from '../protocol/records/fetched';
import { NO_BYTES } from '../protocol/schema';
import { type ClusterClient, checked, partitionName } from './cluster-client';
import type { GroupDescription } from './groups';
import { lagOf, type PartitionLag } from './lag';
import { offsetRanges, type PartitionState, partitionsOfAll } from './partitions';

export interface PartitionProgress extends Omit<PartitionLag, 'end' | 'clientId'> {
  readonly end: Offset;
  /** Null if the group has neither committed nor started to read. */
  readonly unread: number | null;
  /** The messages that the group has passed over without receiving them. */
  readonly skipped: number;
}

/** What only an observer of the group's fetches can know about a partition. */
export interface ReadStart extends TopicPartition {
  /** Where the group began to read. Undefined if it has not. */
  readonly offset: Offset | undefined;
  /** `to` is the first offset after a range. */
  readonly skipped: readonly { readonly from: Offset; readonly to: Offset }[];
}

const READ_BYTES = 256 * 1024;

/** The lag and the unread messages. `starts` says where the group began to read. */
export async function progressOf(
  client: ClusterClient,
  group: GroupDescription,
  starts: readonly ReadStart[],
) {
  const { lag, partitions: lags } = await lagOf(client, group);
  const lagsByName = new Map(lags.map((one) => [partitionName(one), one]));
  const startsByName = new Map(starts.map((one) => [partitionName(one), one]));
  const assigned = group.members.flatMap(({ assignment }) => assignment);
  // Topics that only earlier members have read would stay unread forever.
  const topics = (assigned.length > 0 ? assigned : [...lags, ...starts]).map(({ topic }) => topic);
  const all = await partitionsOfAll(client, topics);
  const ranges = await offsetRanges(client, all);
  const partitions: PartitionProgress[] = [];
  for (const one of all) {
    const name = partitionName(one);
    const { start = 0, end = 0 } = ranges.get(name) ?? {};
    const { committed = null, lag = null } = lagsByName.get(name) ?? {};
    const position = committed ?? startsByName.get(name)?.offset;
    const unread =
      position === undefined ? null : await countFrom(client, one, Math.max(position, start), end);
    let skipped = 0;
    for (const { from, to } of startsByName.get(name)?.skipped ?? []) {
      skipped += await countFrom(client, one, Math.max(from, start), Math.min(to, end));
    }
    const { topic, partition } = one;
    partitions.push({ topic, partition, committed, end, lag, unread, skipped });
  }
  const isKnown = partitions.length > 0 && partitions.every(({ unread }) => unread !== null);
  const unread = isKnown ? partitions.reduce((sum, one) => sum + (one.unread ?? 0), 0) : null;
  const skipped = partitions.reduce((sum, one) => sum + one.skipped, 0);
  return { lag, unread, skipped, partitions };
}

/**
 * Markers and aborted records have offsets too, but most consumers never commit past them. So this
 * counts the messages in the first part of the log that has any, and only the rest by its offsets.
 */
async function countFrom(
  client: ClusterClient,
  { topic, partition, leader }: PartitionState,
  position: Offset,
  end: Offset,
): Promise<number> {
  for (let next = position; next < end; ) {
    const partitions = [{ partition, fetchOffset: BigInt(next), partitionMaxBytes: READ_BYTES }];
    const request = {
      maxWaitMs: 0,
      minBytes: 1,
      isolationLevel: 1,
      topics: [{ topic, partitions }],
    };
    const { responses } = await client.toBroker(leader, Fetch, request);
    const found = checked(responses[0]?.partitions[0], `partition ${topic}-${partition}`);
    const { records, nextOffset } = fetchedRecords(
      found.records ?? NO_BYTES,
      next,
      found.abortedTransactions ?? [],
    );
    const count = records.filter(({ offset }) => offset < end).length;
    if (count > 0) return count + Math.max(Math.min(found.lastStableOffset, end) - nextOffset, 0);
    if (nextOffset === next) break;
    next = nextOffset;
  }
  return 0;
}
