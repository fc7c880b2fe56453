/**
 * Finds and describes the records that a group has not committed. Offsets alone cannot show that a
 * record is waiting, because transaction markers and aborted records have offsets too. So these
 * functions read the log, and call a record that an application would receive a "message".
 */
import { groupBy } from '../../base/group-by';
import type { Offset } from '../../base/ids';
import { Fetch } from '../../protocol/apis/fetch';
import * as batch from '../../protocol/records/batch';
import { CorruptRecordError } from '../../protocol/records/corrupt-record-error';
import { deliveredBatches } from '../../protocol/records/fetched';
import { readRecords } from '../../protocol/records/record';
import { NO_BYTES } from '../../protocol/schema';
import { type ClusterClient, catchRequestError, isRequestError } from '../admin/cluster-client';
import type { FetchResult } from '../admin/fetcher';
import { inspect } from '../admin/inspect';
import { ISOLATION_LEVELS } from '../admin/partitions';
import { countMessages } from '../admin/unread-messages';
import type { FetchTrace, Trace } from '../observer/reports/consumer-traces';
import { getLastSeenAgoMs, isOpen, isSameClient } from './connections';
import type { Facts } from './facts';
import { getFirstUnfinishedOffset, type PartitionFacts } from './partition-facts';
import {
  formatCode,
  formatDuration,
  formatPartition,
  msg,
  type Named,
  type Phrase,
} from './sentence';

/** How many partitions one check may read from. */
export const MAX_READ_PARTITIONS = 50;
/** A longer range is assumed to have a message, and is not read. */
const MAX_READ_OFFSETS = 1000;
/** Only one record is needed, and a broker returns the first batch even if it is larger. */
const FIRST_FETCH_BYTES = 1024;
/** A Fetch can return only markers and aborted records, and then larger ones continue. */
const LATER_FETCH_BYTES = 1024 * 1024;
const MAX_FETCHES_PER_RECORD = 10;
/** A longer key is cut, so that the sentence stays readable. */
const MAX_KEY_BYTES = 60;
/** A control character, or the replacement for bytes that are not UTF-8. */
const BINARY_CHARACTER = /[\p{Cc}\uFFFD]/u;

/** A connection has received the record at `offset`, and the group has not committed it. */
interface UncommittedFetch {
  readonly partition: PartitionFacts;
  readonly offset: Offset;
  readonly trace: Trace;
  readonly fetch: FetchTrace;
}

interface RecordSummary {
  readonly offset: Offset;
  /** The record's key, or why it is not shown. */
  readonly detail?: Phrase;
}

/** Whether there is a message from offset `from` to before `to`. True also if that is unknown. */
export async function mayHaveMessages(
  { client }: Facts,
  partition: PartitionFacts,
  from: Offset,
  to: Offset = partition.stableOffset,
): Promise<boolean> {
  if (from >= to) return false;
  if (to - from > MAX_READ_OFFSETS) return true;
  const range = { ...partition, from, to, logEnd: to };
  const count = await catchRequestError(() => countMessages(client, range));
  return isRequestError(count) || count > 0;
}

/** Finds the first partition that has, or may have, a message from `getOffset(partition)` on. */
export async function findPartitionWithMessages(
  facts: Facts,
  partitions: readonly PartitionFacts[],
  getOffset = getFirstUnfinishedOffset,
): Promise<PartitionFacts | undefined> {
  const candidates = partitions.filter(
    (partition) => getOffset(partition) < partition.stableOffset,
  );
  for (const partition of candidates.slice(0, MAX_READ_PARTITIONS)) {
    if (await mayHaveMessages(facts, partition, getOffset(partition))) return partition;
  }
  // A partition beyond the limit is not read, so it may have messages.
  return candidates[MAX_READ_PARTITIONS];
}

/** Whether the group has, or may have, a message left to process. */
export async function mayHaveUnfinishedMessages(facts: Facts): Promise<boolean> {
  return (await findPartitionWithMessages(facts, facts.partitions)) !== undefined;
}

/** Selects the partitions with unfinished offsets, but no more than one check may read. */
export function selectUnfinishedPartitions(
  partitions: readonly PartitionFacts[],
): PartitionFacts[] {
  return partitions
    .filter((partition) => getFirstUnfinishedOffset(partition) < partition.stableOffset)
    .slice(0, MAX_READ_PARTITIONS);
}

/** Finds a message that a current or former member has received, but has not committed. */
export async function findUncommittedFetch(
  facts: Facts,
  partitions = facts.partitions,
): Promise<UncommittedFetch | undefined> {
  for (const partition of selectUnfinishedPartitions(partitions)) {
    // Each candidate costs a read of the log, so only the first one is checked.
    const [candidate] = listUncommittedFetches(facts, partition);
    if (candidate === undefined) continue;
    const endOffset = Math.min(candidate.fetch.receivedUpTo, partition.stableOffset);
    if (await mayHaveMessages(facts, partition, candidate.offset, endOffset)) return candidate;
  }
  return undefined;
}

/**
 * Lists the fetches of current and former members that reached the partition's first uncommitted
 * offset. A Fetch names no group, so a connection counts only if it can belong to no other group.
 * Open connections come first, and then the newest.
 */
export function listUncommittedFetches(
  { connections, description }: Facts,
  partition: PartitionFacts,
): UncommittedFetch[] {
  const memberTraces = connections.traces.filter(({ memberId }) => memberId !== null);
  const fetches: UncommittedFetch[] = [];
  for (const trace of connections.traces) {
    const fetch = connections.findPartitionTrace(trace, partition)?.fetch;
    if (!fetch) continue;
    const offset = Math.max(partition.startOffset, partition.committedOffset ?? fetch.firstOffset);
    if (offset < fetch.firstOffset || offset >= fetch.receivedUpTo) continue;

    const owners = listPossibleOwners(trace, fetch, memberTraces);
    if (owners.length > 0 && owners.every((owner) => owner.consumerGroup === description.group)) {
      fetches.push({ partition, offset, trace, fetch });
    }
  }
  return fetches;
}

/**
 * Lists the members for which a connection may have fetched. It assumes that a consumer closes all
 * its connections together, so an open and a closed one belong to different runs.
 */
function listPossibleOwners(trace: Trace, fetch: FetchTrace, members: readonly Trace[]): Trace[] {
  if (trace.memberId !== null) return [trace];
  return members.filter((member) => {
    const wasConnectedAtFirstFetch =
      member.ageMs >= fetch.firstFetchAgoMs && getLastSeenAgoMs(member) <= fetch.firstFetchAgoMs;
    return (
      wasConnectedAtFirstFetch && isSameClient(member, trace) && isOpen(member) === isOpen(trace)
    );
  });
}

/**
 * Names the first record at or after an offset, as in "the record at offset 1 in partition 0 of
 * orders (key k1)". It sends a normal Fetch, so the key needs the ACL to read the topic. It skips
 * aborted records if the consumer is known to do so, and names `fromOffset` if it finds no record.
 */
export async function describeRecord(
  facts: Facts,
  partition: PartitionFacts,
  fromOffset: Offset,
): Promise<Phrase> {
  return formatRecord(partition, await findFirstRecord(facts, partition, fromOffset));
}

/** Like `describeRecord`, with a sentence that says how long that record has been waiting. */
export async function describeRecordAndAge(
  facts: Facts,
  partition: PartitionFacts,
  fromOffset: Offset,
): Promise<{ record: Phrase; age: Phrase }> {
  const summary = await findFirstRecord(facts, partition, fromOffset);
  const agesMs = await fetchRecordAgesMs(facts, [partition], () => summary.offset);
  return { record: formatRecord(partition, summary), age: describeAge(agesMs.get(partition)) };
}

function formatRecord(partition: PartitionFacts, { offset, detail }: RecordSummary): Phrase {
  const record = msg`the record at offset ${offset} in ${formatPartition(partition)}`;
  return detail === undefined ? record : msg`${record} (${detail})`;
}

async function findFirstRecord(
  facts: Facts,
  partition: PartitionFacts,
  fromOffset: Offset,
): Promise<RecordSummary> {
  const reader = partition.fetch ?? listUncommittedFetches(facts, partition)[0];
  const isolationLevel =
    ISOLATION_LEVELS[reader?.trace.isReadCommitted ? 'committed' : 'uncommitted'];
  let offset = fromOffset;
  for (let fetchCount = 0; fetchCount < MAX_FETCHES_PER_RECORD; fetchCount++) {
    const maxBytes = fetchCount === 0 ? FIRST_FETCH_BYTES : LATER_FETCH_BYTES;
    const options = { isolationLevel, maxBytes };
    const result = await fetchPartition(facts.client, partition, offset, options);
    const batches = result?.records ?? NO_BYTES;
    const aborted = result?.abortedTransactions ?? [];
    try {
      const { positions, nextOffset } = deliveredBatches(batches, offset, aborted);
      if (positions[0] !== undefined) return summarizeFirstRecord(batches, positions[0], offset);
      if (nextOffset <= offset) break;
      offset = nextOffset;
    } catch (error) {
      if (!(error instanceof CorruptRecordError)) throw error;
      return { offset, detail: msg`a transaction marker near it is corrupt` };
    }
  }
  return { offset: fromOffset };
}

/** Returns undefined if the Fetch fails, because a record can be named without its key. */
async function fetchPartition(
  client: ClusterClient,
  { topic, partition, leader }: PartitionFacts,
  offset: Offset,
  { isolationLevel, maxBytes }: { isolationLevel: number; maxBytes: number },
): Promise<Pick<FetchResult, 'records' | 'abortedTransactions'> | undefined> {
  const partitions = [{ partition, fetchOffset: BigInt(offset), partitionMaxBytes: maxBytes }];
  const request = { maxWaitMs: 0, minBytes: 1, isolationLevel, topics: [{ topic, partitions }] };
  const response = await catchRequestError(() => client.sendToBroker(leader, Fetch, request));
  return isRequestError(response) ? undefined : response.responses[0]?.partitions[0];
}

function summarizeFirstRecord(
  batches: Uint8Array,
  position: number,
  fromOffset: Offset,
): RecordSummary {
  const firstOffset = Math.max(fromOffset, batch.baseOffset(batches, position));
  const codec = batch.COMPRESSION_TYPES[batch.compressionId(batches, position)];
  // Decompressing a batch could delay other clients.
  if (codec !== 'none') return { offset: firstOffset, detail: [`compressed with ${codec}`] };

  try {
    for (const { offset, key } of readRecords(batches, position)) {
      if (offset < fromOffset) continue;
      return key === null ? { offset } : { offset, detail: msg`key ${formatKey(key)}` };
    }
  } catch (error) {
    if (!(error instanceof CorruptRecordError)) throw error;
    return { offset: firstOffset, detail: msg`it is corrupt` };
  }
  return { offset: firstOffset };
}

/** Formats the start of a key as text, or in hexadecimal if it is binary. */
function formatKey(key: Buffer): Named {
  const isTruncated = key.length > MAX_KEY_BYTES;
  const prefix = key.subarray(0, MAX_KEY_BYTES);
  const text = prefix.toString();
  // The cut can split the last character, which does not make the key binary.
  const isBinary = BINARY_CHARACTER.test(isTruncated ? text.slice(0, -1) : text);
  const printable = isBinary ? `0x${prefix.toString('hex')}` : text;
  return formatCode(isTruncated ? `${printable}…` : printable);
}

/**
 * Fetches the age of the record at `getOffset(partition)` in the first `MAX_READ_PARTITIONS`
 * partitions. The result has no entry for the others, or where the leader reports no age.
 */
export async function fetchRecordAgesMs(
  { client }: Facts,
  partitions: readonly PartitionFacts[],
  getOffset = getFirstUnfinishedOffset,
): Promise<Map<PartitionFacts, number>> {
  const agesMs = new Map<PartitionFacts, number>();
  const byLeader = groupBy(partitions.slice(0, MAX_READ_PARTITIONS), ({ leader }) => leader);
  for (const [leader, leaderPartitions] of byLeader) {
    const positions = leaderPartitions.map((partition) => ({
      topic: partition.topic,
      partition: partition.partition,
      offset: getOffset(partition),
    }));
    const report = await catchRequestError(() =>
      inspect(client, leader, { kind: 'recordAges', positions }),
    );
    if (report === undefined || isRequestError(report)) continue;

    for (const [index, partition] of leaderPartitions.entries()) {
      const ageMs = report.agesMs[index];
      if (typeof ageMs === 'number') agesMs.set(partition, ageMs);
    }
  }
  return agesMs;
}

function describeAge(ageMs: number | undefined): Phrase {
  if (ageMs === undefined) return msg`How long the record has been waiting is unknown.`;
  return msg`By its timestamp, the record has been waiting for ${formatDuration(ageMs)}.`;
}
