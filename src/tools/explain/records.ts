/** Finds and describes the records that a group has not committed. */
import { groupBy } from '../../base/group-by';
import type { Offset } from '../../base/ids';
import { Fetch } from '../../protocol/apis/fetch';
import * as batch from '../../protocol/records/batch';
import { batchPositions } from '../../protocol/records/batches';
import { CorruptRecordError } from '../../protocol/records/corrupt-record-error';
import { readRecords } from '../../protocol/records/record';
import { NO_BYTES } from '../../protocol/schema';
import { isRequestError, orError } from '../admin/cluster-client';
import { inspect } from '../admin/inspect';
import type { Trace } from '../observer/reports/consumer-traces';
import { isOpen, isSameClient } from './connections';
import {
  type Facts,
  hasMessages,
  MAX_READ_PARTITIONS,
  type PartitionFacts,
  processedUpTo,
} from './facts';
import * as fmt from './sentence';
import { msg, type Phrase } from './sentence';

const MAX_KEY_BYTES = 60;

/** Names a record. Its key needs the ACL to read it, because this sends a normal Fetch. */
export async function describeRecord({ client }: Facts, at: PartitionFacts, offset: Offset) {
  const { topic, partition, leader } = at;
  const partitions = [{ partition, fetchOffset: BigInt(offset), partitionMaxBytes: 1024 }];
  const request = { maxWaitMs: 0, minBytes: 1, topics: [{ topic, partitions }] };
  const response = await orError(() => client.toBroker(leader, Fetch, request));
  const fetched = isRequestError(response) ? undefined : response.responses[0]?.partitions[0];
  const bytes = fetched?.records ?? NO_BYTES;
  const first = batchPositions(bytes).find((position) => !batch.isControl(bytes, position));
  const named = (real: Offset, what: Phrase | string) =>
    msg`the record at offset ${real} in ${fmt.partition(at)}${what}`;
  if (first === undefined) return named(offset, '');
  const real = Math.max(offset, batch.baseOffset(bytes, first));
  const codec = batch.COMPRESSION_TYPES[batch.compressionId(bytes, first)];
  // Decompressing a batch could delay other clients.
  if (codec !== 'none') return named(real, ` (compressed with ${codec})`);
  try {
    for (const { offset: next, key } of readRecords(bytes, first)) {
      if (next >= offset) return named(next, key === null ? '' : msg` (key ${formatKey(key)})`);
    }
  } catch (error) {
    if (!(error instanceof CorruptRecordError)) throw error;
    return named(real, ' (it is corrupt)');
  }
  return named(real, '');
}

function formatKey(key: Buffer) {
  const start = key.subarray(0, MAX_KEY_BYTES);
  const text = start.toString();
  const isBinary = /[\p{Cc}\uFFFD]/u.test(key.length <= MAX_KEY_BYTES ? text : text.slice(0, -1));
  const more = key.length > MAX_KEY_BYTES ? '…' : '';
  return fmt.code(`${isBinary ? `0x${start.toString('hex')}` : text}${more}`);
}

/** The age of the record at `offsetOf` in each partition. Unknown ages are left out. */
export async function recordAges(
  { client }: Facts,
  all: readonly PartitionFacts[],
  offsetOf = processedUpTo,
) {
  const ages = new Map<PartitionFacts, number>();
  for (const [leader, led] of groupBy(all.slice(0, MAX_READ_PARTITIONS), (at) => at.leader)) {
    const positions = led.map((at) => ({
      topic: at.topic,
      partition: at.partition,
      offset: offsetOf(at),
    }));
    const result = await orError(() => inspect(client, leader, { kind: 'recordAges', positions }));
    for (const [index, at] of led.entries()) {
      const ageMs = isRequestError(result) ? undefined : result?.agesMs[index];
      if (ageMs != null) ages.set(at, ageMs);
    }
  }
  return ages;
}

export const describeAge = (ms: number | undefined): string =>
  ms === undefined
    ? 'How long the record has been waiting is unknown.'
    : `By its timestamp, the record has been waiting for ${fmt.duration(ms)}.`;

/**
 * The fetches of current and former members that reached the partition's first uncommitted record.
 * A Fetch names no group, so a connection counts only if it can belong to no other group.
 */
export function uncommittedFetches({ connections, description }: Facts, at: PartitionFacts) {
  const members = connections.all.filter(({ memberId }) => memberId !== null);
  return connections.all.flatMap((trace) => {
    const { fetch } = connections.partitionOf(trace, at) ?? {};
    if (!fetch) return [];
    const offset = Math.max(at.start, at.committed ?? fetch.first);
    if (offset < fetch.first || offset >= fetch.receivedUpTo) return [];
    const mayOwn = (member: Trace) =>
      isSameClient(member, trace) &&
      isOpen(member) === isOpen(trace) &&
      member.ageMs >= fetch.firstAgoMs &&
      (member.closedAgoMs === null || member.closedAgoMs <= fetch.firstAgoMs);
    const owners = trace.memberId === null ? members.filter(mayOwn) : [trace];
    const isOwn = owners.length > 0 && owners.every(({ group }) => group === description.group);
    return isOwn ? { at, offset, trace, fetch } : [];
  });
}

/** The first of those fetches whose record is neither a transaction marker nor aborted. */
export async function firstUncommittedFetch(facts: Facts, all = facts.all) {
  const open = all.filter((at) => processedUpTo(at) < at.stable);
  for (const at of open.slice(0, MAX_READ_PARTITIONS)) {
    const [latest] = uncommittedFetches(facts, at);
    if (latest === undefined) continue;
    const end = Math.min(latest.fetch.receivedUpTo, at.stable);
    if (await hasMessages(facts, at, latest.offset, end)) return latest;
  }
  return undefined;
}
