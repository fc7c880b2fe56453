/** The records of `__consumer_offsets` for committed offsets. */
import { type Offset, ZERO_UUID } from '../base/ids';
import type { MessageOf } from '../protocol/api';
import type { CommittedOffset } from './committed-offsets';
import type { GROUP_RECORDS, GroupRecord } from './records';

export type OffsetCommitRecord = Extract<GroupRecord, { readonly type: 'OffsetCommit' }>;
type OffsetCommitValue = MessageOf<(typeof GROUP_RECORDS)['OffsetCommit']['value']>;

/** Uses version 1 for an offset with its own expiration time, which later versions cannot store. */
export function offsetRecord(
  group: string,
  topic: string,
  partition: number,
  offset: Omit<CommittedOffset, 'recordOffset'>,
): GroupRecord {
  const record: GroupRecord = {
    type: 'OffsetCommit',
    key: { group, topic, partition },
    value: {
      offset: offset.offset,
      leaderEpoch: offset.leaderEpoch,
      metadata: offset.metadata,
      commitTimestamp: offset.commitTimestampMs,
      expireTimestamp: offset.expireTimestampMs,
      topicId: offset.topicId,
    },
  };
  return offset.expireTimestampMs === -1n ? record : { ...record, version: 1 };
}

export const offsetTombstone = (group: string, topic: string, partition: number): GroupRecord => ({
  type: 'OffsetCommit',
  key: { group, topic, partition },
  value: null,
});

/** Converts a record of the earliest Kafka releases. */
export function currentFormat(
  record: Extract<GroupRecord, { readonly type: 'LegacyOffsetCommit' }>,
): OffsetCommitRecord {
  const { key, value } = record;
  if (value === null) return { type: 'OffsetCommit', key, value };
  return {
    type: 'OffsetCommit',
    key,
    value: {
      offset: value.offset,
      leaderEpoch: -1,
      metadata: value.metadata,
      commitTimestamp: value.commitTimestamp,
      expireTimestamp: -1n,
      topicId: ZERO_UUID,
    },
  };
}

export function offsetFromRecord(value: OffsetCommitValue, recordOffset: Offset): CommittedOffset {
  return {
    offset: value.offset,
    leaderEpoch: value.leaderEpoch,
    metadata: value.metadata,
    commitTimestampMs: value.commitTimestamp,
    expireTimestampMs: value.expireTimestamp,
    topicId: value.topicId,
    recordOffset,
  };
}
