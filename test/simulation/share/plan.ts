/** The plan for a share group (KIP-932). */
import type { Uuid } from '../../../src/base/ids';
import type { RandomStream } from '../engine/random-stream';
import { SESSION_TIMEOUT_MS } from '../groups/plan';

export interface SharePlan {
  /** The group's own topic, and the output of the transactions if there are any. */
  readonly topics: readonly { readonly name: string; readonly partitions: number }[];
  /** Each slot runs one consumer at a time. */
  readonly slots: readonly ShareSlot[];
  readonly lockMs: number;
  readonly deliveryLimit: number;
  readonly isReadCommitted: boolean;
  readonly hasDeadLetters: boolean;
  /** The mean time until a consumer leaves, crashes, freezes or falls behind. */
  readonly meanFaultGapMs: number;
  /** Settings of the brokers. */
  readonly settings: Readonly<Record<string, string>>;
}

export interface ShareSlot {
  readonly name: string;
  /** 0 rounds `maxRecords` up to the end of a batch, and 1 does not (KIP-1206). */
  readonly acquireMode: 0 | 1;
  readonly maxRecords: number;
  /** The longest time that it works between two requests. */
  readonly maxPauseMs: number;
}

export const SHARE_GROUP = 'workers';
export const QUEUE_TOPIC = 'queue';
export const DEAD_LETTER_TOPIC = 'dlq.workers';
/** The number of partitions of `__share_group_state`. With few, keys share a log that is pruned. */
export const STATE_PARTITIONS = 2;

export function drawShare(rng: RandomStream, topics: SharePlan['topics']): SharePlan {
  const lockMs = rng.pick([1000, 3000, 8000]);
  const deliveryLimit = rng.pick([2, 3, 5]);
  const oneOf = (...values: number[]): string => String(rng.pick(values));
  return {
    topics: topics.map(({ name, partitions }) => ({ name, partitions })),
    slots: Array.from({ length: rng.between(2, 4) }, (_, index) => ({
      name: `s${index}`,
      acquireMode: rng.pick([0, 1] as const),
      maxRecords: rng.pick([3, 10, 100]),
      maxPauseMs: rng.pick([50, 200, 600]),
    })),
    lockMs,
    deliveryLimit,
    isReadCommitted: rng.chance(0.7),
    hasDeadLetters: rng.chance(0.5),
    meanFaultGapMs: rng.pick([1500, 5000]),
    settings: {
      'group.share.min.session.timeout.ms': '1000',
      'group.share.session.timeout.ms': String(SESSION_TIMEOUT_MS),
      'group.share.min.heartbeat.interval.ms': '500',
      'group.share.heartbeat.interval.ms': '500',
      'group.share.assignment.interval.ms': oneOf(0, 1000),
      'group.share.min.record.lock.duration.ms': '1000',
      'group.share.record.lock.duration.ms': String(lockMs),
      'group.share.delivery.count.limit': String(deliveryLimit),
      'group.share.partition.max.record.locks': oneOf(100, 2000),
      'share.coordinator.state.topic.num.partitions': String(STATE_PARTITIONS),
      'share.coordinator.snapshot.update.records.per.snapshot': oneOf(0, 5, 500),
      'share.coordinator.state.topic.prune.interval.ms': oneOf(1000, 5000),
      'share.coordinator.cold.partition.snapshot.interval.ms': oneOf(1000, 5000),
    },
  };
}

export interface QueuePartition {
  /** The topic and the index, as in `queue-0`. */
  readonly name: string;
  readonly topic: string;
  readonly topicId: Uuid;
  readonly index: number;
}
