/**
 * Converts between the offset ranges in the requests of share groups (KIP-932) and the single
 * messages that a `ShareConsumer` hands to its caller.
 */
import { groupBy } from '../../base/group-by';
import type { NodeId, Offset, TopicPartition, Uuid } from '../../base/ids';
import type { ResponseOf } from '../../protocol/api';
import type { ShareFetch } from '../../protocol/apis/share-fetch';
import { fetchedRecords } from '../../protocol/records/fetched';
import type { BatchRecord } from '../../protocol/records/record';
import { NO_BYTES } from '../../protocol/schema';
import { checkResult, toPartitionName } from './cluster-client';
import type { Message } from './messages';

export interface AssignedPartition extends TopicPartition {
  readonly topicId: Uuid;
  /** The broker that keeps the locks on the partition's records. */
  readonly leader: NodeId;
}

/** A message that is locked for this consumer. */
export interface Delivery extends Message, AssignedPartition {
  /** The first delivery has the count 1. */
  readonly deliveryCount: number;
  readonly record: BatchRecord;
}

/** Consecutive offsets that are locked for this consumer. Both ends are inclusive. */
export interface AcquiredRange extends AssignedPartition {
  readonly firstOffset: Offset;
  /** `mergeIntoRanges` extends a range in place. */
  lastOffset: Offset;
}

/** What a fetch has locked in one partition. */
export interface Acquisition {
  readonly deliveries: readonly Delivery[];
  /** The offsets without a message: transaction markers, and what compaction has removed. */
  readonly gaps: readonly AcquiredRange[];
}

type ShareFetchResult = ResponseOf<typeof ShareFetch>['responses'][number]['partitions'][number];

/**
 * Extracts what belongs to this consumer. A response has whole batches, which can extend beyond
 * the acquired ranges. Throws a ResponseError if the partition has an error code.
 */
export function readAcquisition(result: ShareFetchResult, source: AssignedPartition): Acquisition {
  checkResult(result, `partition ${toPartitionName(source)}`);
  // The acquired ranges select the records, so decode them from offset 0 with none aborted.
  const { records } = fetchedRecords(result.records ?? NO_BYTES, 0, []);
  const deliveries: Delivery[] = [];
  const gaps: AcquiredRange[] = [];

  // Records and ranges are both in ascending order, so one pass over the records is enough.
  let recordIndex = 0;
  for (const { firstOffset, lastOffset, deliveryCount } of result.acquiredRecords) {
    let nextOffset = firstOffset;
    for (;;) {
      const record = records[recordIndex];
      if (record === undefined || record.offset > lastOffset) break;
      recordIndex += 1;
      if (record.offset < firstOffset) continue;

      const { offset, timestamp, key, value, headers } = record;
      if (offset > nextOffset) {
        gaps.push({ ...source, firstOffset: nextOffset, lastOffset: offset - 1 });
      }
      deliveries.push({ ...source, offset, timestamp, key, value, headers, deliveryCount, record });
      nextOffset = offset + 1;
    }
    if (nextOffset <= lastOffset) gaps.push({ ...source, firstOffset: nextOffset, lastOffset });
  }
  return { deliveries, gaps };
}

/**
 * Merges deliveries with consecutive offsets. The ranges of each partition are ascending, and each
 * has the leader of its first delivery.
 */
export function mergeIntoRanges(deliveries: readonly Delivery[]): AcquiredRange[] {
  const ranges: AcquiredRange[] = [];
  for (const partitionDeliveries of groupBy(deliveries, toPartitionName).values()) {
    partitionDeliveries.sort((left, right) => left.offset - right.offset);
    let range: AcquiredRange | undefined;
    for (const { topic, topicId, partition, leader, offset } of partitionDeliveries) {
      if (range?.lastOffset === offset - 1) {
        range.lastOffset = offset;
      } else {
        range = { topic, topicId, partition, leader, firstOffset: offset, lastOffset: offset };
        ranges.push(range);
      }
    }
  }
  return ranges;
}
