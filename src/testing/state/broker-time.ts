/**
 * How far `advanceTime` has moved the wall time of the brokers.
 *
 * Clients still write the real time into their records, so a new record would look old. To find its
 * true age, a broker adds how far its clock was ahead when the record was written.
 */
import type { Offset } from '../../base/ids';
import { wallMs } from '../../base/times';
import type { Clock, LogId, TimeShift } from '../../platform/platform';

/** The records that a partition got between two jumps of the clock. */
interface Period {
  /** The offset after the last of these records. */
  readonly endOffset: Offset;
  /** How far the brokers were ahead of the real time during the period. */
  readonly aheadMs: number;
  /** The wall time of the brokers just before the jump that ended the period. */
  readonly endedAtMs: number;
}

/** The state of the clock. It is immutable, so a snapshot needs no copy. */
export interface TimeState {
  /** How far the brokers are ahead of the real time now. */
  readonly aheadMs: number;
  /** The periods of each partition, oldest first, by `toPartitionKey`. */
  readonly periodsByPartition: ReadonlyMap<string, readonly Period[]>;
}

export const REAL_TIME: TimeState = { aheadMs: 0, periodsByPartition: new Map() };

type LogOffsets = LogId & { readonly startOffset: Offset; readonly endOffset: Offset };

/** The wall time that all nodes of a cluster share, and the history of its jumps. */
export class BrokerTime implements TimeShift {
  /** The clock for the nodes. Its timers and its monotonic time are the real ones. */
  readonly clock: Clock;
  #state = REAL_TIME;

  constructor(realClock: Clock) {
    this.clock = {
      ...realClock,
      wallMs: () => wallMs(realClock.wallMs() + this.aheadMs),
      shift: this,
    };
  }

  get aheadMs(): number {
    return this.#state.aheadMs;
  }

  save(): TimeState {
    return this.#state;
  }

  restore(state: TimeState): void {
    this.#state = state;
  }

  listPeriods(partition: LogId): readonly Period[] {
    return this.#state.periodsByPartition.get(toPartitionKey(partition)) ?? [];
  }

  /** Converts the timestamp of the record at `offset` to the time of the brokers. */
  toBrokerTime(partition: LogId, offset: Offset, timestamp: number): number {
    const period = this.#findPeriod(partition, offset);
    const shiftedTimestamp = timestamp + (period?.aheadMs ?? this.aheadMs);
    const periodEndMs = period?.endedAtMs ?? this.clock.wallMs();
    // If the result is in the future, the record already had the time of the brokers.
    return shiftedTimestamp > periodEndMs ? timestamp : shiftedTimestamp;
  }

  /** Returns the latest time of the brokers at which the record can have been appended. */
  getLatestAppendTime(partition: LogId, offset: Offset): number {
    const period = this.#findPeriod(partition, offset);
    // The append came before the jump, so a jump by exactly the retention must delete the record.
    return period === undefined ? this.clock.wallMs() : period.endedAtMs - 1;
  }

  /** Returns undefined if the record was appended after the last jump. */
  #findPeriod(partition: LogId, offset: Offset): Period | undefined {
    return this.listPeriods(partition).find(({ endOffset }) => offset < endOffset);
  }

  /**
   * Moves the clock forward, and ends the current period. A partition that is missing from
   * `leaderLogs` loses its periods.
   */
  jump(durationMs: number, leaderLogs: Iterable<LogOffsets>): void {
    const { aheadMs } = this;
    const endedAtMs = this.clock.wallMs();
    const periodsByPartition = new Map<string, readonly Period[]>();
    for (const log of leaderLogs) {
      const { startOffset, endOffset } = log;
      // A period that ends at the start offset stays, or an emptied log would seem to have grown.
      const periods = this.listPeriods(log).filter((period) => period.endOffset >= startOffset);
      const hasNewRecords = endOffset > (periods.at(-1)?.endOffset ?? 0);
      if (hasNewRecords) periods.push({ endOffset, aheadMs, endedAtMs });
      periodsByPartition.set(toPartitionKey(log), periods);
    }
    this.#state = { aheadMs: aheadMs + durationMs, periodsByPartition };
  }
}

/** Identifies a partition in a map. It uses the topic's id, because a name can be used again. */
export function toPartitionKey({ topicId, partition }: LogId): string {
  return `${topicId}-${partition}`;
}
