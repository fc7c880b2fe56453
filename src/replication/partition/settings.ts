/** The topic settings that a partition uses, with those of its log and of the batch validation. */

import { MAX_INT64 } from '../../base/int64';
import { maxRecordMemoryBytes } from '../../platform/process/memory-limit';
import { DEFAULT_DECOMPRESSED_LIMIT_BYTES } from '../../protocol/records/compression/compression';
import type { ValidationSettings } from '../../protocol/records/validate';
import type { TopicSettings } from '../../settings/topic-settings';
import { type LogSettings, logSettings } from '../../storage/settings';
import { parseThrottledReplicas, type ThrottledReplicas } from '../quota-manager';

export interface PartitionSettings {
  readonly log: LogSettings;
  /** `min.insync.replicas`. */
  readonly minInsyncReplicas: number;
  /** `leader.replication.throttled.replicas` (KIP-73). */
  readonly leaderThrottledReplicas: ThrottledReplicas;
  /** `follower.replication.throttled.replicas` (KIP-73). */
  readonly followerThrottledReplicas: ThrottledReplicas;
  /** `message.downconversion.enable`. */
  readonly isDownConversionEnabled: boolean;
  /** For the batches that producers send. */
  readonly validation: ValidationSettings;
}

export function partitionSettings(topic: TopicSettings): PartitionSettings {
  const log = logSettings(topic);
  const compressionType = topic.get('compression.type') as ValidationSettings['compressionType'];
  const timestampDifference = topic.get('message.timestamp.difference.max.ms');
  const timestampType = topic.get('message.timestamp.type');
  const validation: ValidationSettings = {
    isCompacted: log.isCompacting,
    maxMessageBytes: topic.get('max.message.bytes'),
    segmentBytes: log.segmentBytes,
    compressionType,
    compressionLevel: compressionLevel(topic, compressionType),
    timestampType: timestampType === 'LogAppendTime' ? 'LogAppendTime' : 'CreateTime',
    timestampBeforeMaxMs: asLong(
      Math.min(topic.get('message.timestamp.before.max.ms'), timestampDifference),
    ),
    timestampAfterMaxMs: asLong(
      Math.min(topic.get('message.timestamp.after.max.ms'), timestampDifference),
    ),
    maxDecompressedBytes: maxDecompressedBytes(topic),
    maxRecordBytes: log.maxRecordBytes,
  };
  return {
    log,
    minInsyncReplicas: topic.get('min.insync.replicas'),
    leaderThrottledReplicas: parseThrottledReplicas(
      topic.get('leader.replication.throttled.replicas'),
    ),
    followerThrottledReplicas: parseThrottledReplicas(
      topic.get('follower.replication.throttled.replicas'),
    ),
    isDownConversionEnabled: topic.get('message.downconversion.enable'),
    validation,
  };
}

function compressionLevel(
  topic: TopicSettings,
  type: ValidationSettings['compressionType'],
): number | undefined {
  switch (type) {
    case 'gzip':
    case 'lz4':
    case 'zstd':
      return topic.get(`compression.${type}.level`);
    default:
      return undefined;
  }
}

const asLong = (value: number): bigint => (Number.isFinite(value) ? BigInt(value) : MAX_INT64);

/** The default of `max.decompressed.message.bytes`, which means no limit. */
const ANY_RECORD_BYTES = 2_147_483_639;
const MIN_DECOMPRESSED_BYTES = 16 * 1024 * 1024;
/** Any broker can decompress this much, however little memory it has. */
const AFFORDABLE_BYTES = 32 * 1024 * 1024;

/**
 * A batch is decompressed as a whole, so a tiny request could need a lot of memory. The limit grows
 * only if the topic is configured for large batches or large records, and only as far as the memory
 * allows.
 */
function maxDecompressedBytes(topic: TopicSettings): number {
  const recordBytes = topic.get('max.decompressed.message.bytes');
  const wantedBytes = Math.max(
    MIN_DECOMPRESSED_BYTES,
    16 * topic.get('max.message.bytes'),
    recordBytes === ANY_RECORD_BYTES ? 0 : 2 * recordBytes,
  );
  if (wantedBytes <= AFFORDABLE_BYTES) return wantedBytes;
  const affordableBytes = Math.max(AFFORDABLE_BYTES, maxRecordMemoryBytes());
  return Math.min(wantedBytes, affordableBytes, DEFAULT_DECOMPRESSED_LIMIT_BYTES);
}
