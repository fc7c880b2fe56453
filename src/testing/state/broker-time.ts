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
  readonly endOffset: Offset;
  readonly aheadMs: number;
  /** In the time of the brokers. */
  readonly endedAtMs: number;
}

export interface TimeState {
  readonly aheadMs: number;
  /** By partition, oldest first. */
  readonly periods: ReadonlyMap<string, readonly Period[]>;
}

export const REAL_TIME: TimeState = { aheadMs: 0, periods: new Map() };

type OffsetRange = LogId & { readonly startOffset: Offset; readonly endOffset: Offset };

export class BrokerTime implements TimeShift {
  /** The clock for the nodes. Its timers and its monotonic time are the real ones. */
  readonly clock: Clock;
  state = REAL_TIME;

  constructor(real: Clock) {
    this.clock = { ...real, wallMs: () => wallMs(real.wallMs() + this.aheadMs), shift: this };
  }

  get aheadMs(): number {
    return this.state.aheadMs;
  }

  periodsOf(partition: LogId): readonly Period[] {
    return this.state.periods.get(partitionKey(partition)) ?? [];
  }

  brokerTimeOf(partition: LogId, offset: Offset, timestamp: number): number {
    const period = this.#periodOf(partition, offset);
    const shifted = timestamp + (period ?? this).aheadMs;
    // If the result is in the future, the record already had the time of the brokers.
    return shifted > (period?.endedAtMs ?? this.clock.wallMs()) ? timestamp : shifted;
  }

  latestAppendTimeOf(partition: LogId, offset: Offset): number {
    const period = this.#periodOf(partition, offset);
    // The append came before the jump, so a jump by exactly the retention must delete the record.
    return period === undefined ? this.clock.wallMs() : period.endedAtMs - 1;
  }

  /** Undefined if the record was appended after the last jump. */
  #periodOf(partition: LogId, offset: Offset): Period | undefined {
    return this.periodsOf(partition).find(({ endOffset }) => offset < endOffset);
  }

  /** `logs` are those of the leaders of all partitions. */
  jump(durationMs: number, logs: Iterable<OffsetRange>): void {
    const { aheadMs } = this;
    const endedAtMs = this.clock.wallMs();
    const periods = new Map<string, readonly Period[]>();
    for (const log of logs) {
      const { startOffset, endOffset } = log;
      const kept = this.periodsOf(log).filter((period) => period.endOffset >= startOffset);
      if (endOffset > (kept.at(-1)?.endOffset ?? 0)) kept.push({ endOffset, aheadMs, endedAtMs });
      periods.set(partitionKey(log), kept);
    }
    this.state = { aheadMs: aheadMs + durationMs, periods };
  }
}

export const partitionKey = ({ topicId, partition }: LogId): string => `${topicId}-${partition}`;
