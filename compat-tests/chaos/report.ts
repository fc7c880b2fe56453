/** The report of a run, as text and as JSON. */
import type { StormOptions } from './options';

export interface Report {
  readonly seed: string;
  readonly nodes: number;
  readonly down: number;
  readonly stormMs: number;
  /**
   * The number of faults of each kind. `of the active controller` counts those that affected it.
   */
  readonly faults: Readonly<Record<string, number>>;
  readonly sent: number;
  readonly acknowledged: number;
  /** Records whose outcome is unknown. They may exist, but not twice. */
  readonly givenUp: number;
  readonly groups: readonly {
    readonly name: string;
    readonly consumed: number;
    readonly rebalances: number;
  }[];
  /** The longest time without any acknowledgement, in milliseconds. */
  readonly longestWritePauseMs: number;
  /** The longest time that one record took, in milliseconds. */
  readonly longestWaitMs: number;
  /**
   * The longest time that the cluster needed to recover after a round of faults, in milliseconds.
   */
  readonly longestUntilWholeMs: number;
  readonly rounds: number;
  /** The greatest resident memory of each node, in MiB. */
  readonly memoryMiB: readonly number[];
  /** For each kind of violation, the first one and the number of all. */
  readonly violations: readonly string[];
  readonly violationCount: number;
}

export const replayCommand = ({ stormMs, down, seed, nodes }: StormOptions): string =>
  `npm run torture -- --minutes ${stormMs / 60_000} --down ${down} --seed ${seed} --nodes ${nodes}`;

export function printed(report: Report): string {
  const { groups, faults, violations, violationCount } = report;
  const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
  return [
    `seed ${report.seed}, ${report.nodes} nodes, at most ${report.down} down, ${seconds(report.stormMs)}`,
    `faults: ${Object.entries(faults)
      .map(([kind, count]) => `${kind} ${count}`)
      .join(', ')}`,
    `records: ${report.acknowledged} acknowledged of ${report.sent}, ${report.givenUp} given up by kafkajs`,
    ...groups.map(
      ({ name, consumed, rebalances }) =>
        `group ${name}: ${consumed} records consumed, ${rebalances} times joined`,
    ),
    `writes: longest pause ${seconds(report.longestWritePauseMs)}, longest wait of a record ` +
      seconds(report.longestWaitMs),
    `whole again ${report.rounds} times, at the latest after ${seconds(report.longestUntilWholeMs)}`,
    `memory: at most ${report.memoryMiB.join(', ')} MiB`,
    violationCount === 0 ? 'nothing is violated' : `VIOLATED, ${violationCount} times:`,
    ...violations.map((sentence) => `  ${sentence}`),
  ].join('\n');
}
