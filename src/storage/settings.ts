/** The topic settings that a log uses (Kafka's LogConfig). "Never" and "unlimited" are Infinity. */
import type { TopicSettings } from '../settings/topic-settings';

export interface LogSettings {
  /** `segment.bytes` */
  readonly segmentBytes: number;
  /** `segment.ms`. For a compacted topic at most `max.compaction.lag.ms` (KIP-354). */
  readonly segmentMs: number;
  /** `segment.jitter.ms` */
  readonly segmentJitterMs: number;
  /** `segment.index.bytes` */
  readonly segmentIndexBytes: number;
  /** `index.interval.bytes` */
  readonly indexIntervalBytes: number;
  /** `retention.ms`; -1 is unlimited. */
  readonly retentionMs: number;
  /** Whether a test broker counts `retentionMs` from the append of a record. */
  readonly countsRetentionFromAppend: boolean;
  /** `retention.bytes`; -1 is unlimited. */
  readonly retentionBytes: number;
  /** `cleanup.policy` contains `delete`. */
  readonly isDeleting: boolean;
  /** `cleanup.policy` contains `compact`. */
  readonly isCompacting: boolean;
  /** `min.cleanable.dirty.ratio` */
  readonly minCleanableDirtyRatio: number;
  /** `min.compaction.lag.ms` */
  readonly minCompactionLagMs: number;
  /** `max.compaction.lag.ms` */
  readonly maxCompactionLagMs: number;
  /** `delete.retention.ms` */
  readonly deleteRetentionMs: number;
  /** `max.decompressed.message.bytes` */
  readonly maxRecordBytes: number;
  /** `flush.messages`. With 1, a replica reports only records that are flushed. */
  readonly flushMessages: number;
  /** `flush.ms` */
  readonly flushMs: number;
  /** `file.delete.delay.ms` */
  readonly fileDeleteDelayMs: number;
}

export function logSettings(topic: TopicSettings): LogSettings {
  const policies = topic.get('cleanup.policy');
  const isCompacting = policies.includes('compact');
  const maxCompactionLagMs = topic.get('max.compaction.lag.ms');
  return {
    segmentBytes: topic.get('internal.segment.bytes') ?? topic.get('segment.bytes'),
    segmentMs: Math.min(topic.get('segment.ms'), isCompacting ? maxCompactionLagMs : Infinity),
    segmentJitterMs: topic.get('segment.jitter.ms'),
    segmentIndexBytes: topic.get('segment.index.bytes'),
    indexIntervalBytes: topic.get('index.interval.bytes'),
    retentionMs: topic.get('retention.ms'),
    countsRetentionFromAppend: topic.countsRetentionFromAppend,
    retentionBytes: topic.get('retention.bytes'),
    isDeleting: policies.includes('delete'),
    isCompacting,
    minCleanableDirtyRatio: topic.get('min.cleanable.dirty.ratio'),
    minCompactionLagMs: topic.get('min.compaction.lag.ms'),
    maxCompactionLagMs,
    deleteRetentionMs: topic.get('delete.retention.ms'),
    maxRecordBytes: topic.get('max.decompressed.message.bytes'),
    flushMessages: topic.get('flush.messages'),
    flushMs: topic.get('flush.ms'),
    fileDeleteDelayMs: topic.get('file.delete.delay.ms'),
  };
}
