/**
 * Estimates when a group has finished a redelivery, from the time that its first delivery took. The
 * second commit alone does not prove that, because some services resend their old offsets before
 * they have done the work.
 */
import type { Clock } from '../../../platform/platform';
import type { CoordinatedGroup } from '../../state/coordinated-groups';
import type { LostRange } from './lost-ranges';

/** Most clients commit every 5 s, and this allows for two such intervals. */
const COMMIT_TIMEOUT_MS = 10_000;
/** Kafka Streams commits every 30 s, and this adds a margin. */
const STREAMS_COMMIT_TIMEOUT_MS = 35_000;
/** A redelivery may take this multiple of the first delivery's time, up to the commit timeout. */
const SLOWDOWN_FACTOR = 1.5;
/** The time for a redelivery if the first delivery came before the call of `redeliver()`. */
const REWOUND_REDELIVERY_MS = 1000;

/** Times on the monotonic clock. */
interface GroupTimes {
  /** When the first delivery of the current records began. Undefined if none is being measured. */
  firstDeliveryStartMs?: number | undefined;
  /** When the group last committed a record, if it ever has. */
  lastCommitMs?: number;
  /** When all redeliveries so far should be complete. Undefined before the first one. */
  redeliveryEndMs?: number;
}

/** Measures the deliveries of each group. */
export class DeliveryTimes {
  readonly #timesByGroup = new Map<string, GroupTimes>();

  constructor(private readonly clock: Clock) {}

  /** Starts to measure a first delivery, unless one is being measured already. */
  onFirstDelivery(groupId: string): void {
    this.#getOrCreate(groupId).firstDeliveryStartMs ??= this.clock.monotonicMs();
  }

  onRecordsCommitted(groupId: string): void {
    this.#getOrCreate(groupId).lastCommitMs = this.clock.monotonicMs();
  }

  /** Allows the group time, at most `limitMs`, for a range that it has just fetched again. */
  onRedelivery(groupId: string, range: LostRange, limitMs: number): void {
    const times = this.#getOrCreate(groupId);
    const expectedMs = range.isRewound ? REWOUND_REDELIVERY_MS : estimateRedeliveryMs(times);
    const endMs = this.clock.monotonicMs() + Math.min(expectedMs, limitMs);

    times.redeliveryEndMs = Math.max(times.redeliveryEndMs ?? endMs, endMs);
    times.firstDeliveryStartMs = undefined;
  }

  /** Returns when the group last committed a record, or undefined if it never has. */
  getLastCommitMs(groupId: string): number | undefined {
    return this.#timesByGroup.get(groupId)?.lastCommitMs;
  }

  isRedeliveryTimeOver(groupId: string): boolean {
    const endMs = this.#timesByGroup.get(groupId)?.redeliveryEndMs;
    return endMs === undefined || this.clock.monotonicMs() >= endMs;
  }

  clear(): void {
    this.#timesByGroup.clear();
  }

  #getOrCreate(groupId: string): GroupTimes {
    let times = this.#timesByGroup.get(groupId);
    if (times === undefined) {
      times = {};
      this.#timesByGroup.set(groupId, times);
    }
    return times;
  }
}

function estimateRedeliveryMs({ firstDeliveryStartMs, lastCommitMs }: GroupTimes): number {
  // The first range of a redelivery uses up the measurement, so the others add no time.
  if (firstDeliveryStartMs === undefined || lastCommitMs === undefined) return 0;
  return SLOWDOWN_FACTOR * Math.max(0, lastCommitMs - firstDeliveryStartMs);
}

/** Returns how long a group with default settings may take for its next commit. */
export function getCommitTimeoutMs(group: CoordinatedGroup | undefined): number {
  return group?.isKafkaStreams ? STREAMS_COMMIT_TIMEOUT_MS : COMMIT_TIMEOUT_MS;
}
