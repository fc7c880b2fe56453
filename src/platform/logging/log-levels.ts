/** Which log lines are written. The level can change at any time, for all lines or one module. */

/** From most to least verbose, with Kafka's names. Nothing is logged as trace or fatal. */
const LOG_THRESHOLDS = ['trace', 'debug', 'info', 'warn', 'error', 'fatal'] as const;
export type LogThreshold = (typeof LOG_THRESHOLDS)[number];

const rankOf = (level: LogThreshold): number => LOG_THRESHOLDS.indexOf(level);

export class LogLevels {
  readonly #moduleLevels = new Map<string, LogThreshold>();

  /** `general` applies to all modules without a level of their own. */
  constructor(public general: LogThreshold = 'trace') {}

  /** The module is the field `module` of a log line. */
  get(module: string | undefined): LogThreshold {
    return (module === undefined ? undefined : this.#moduleLevels.get(module)) ?? this.general;
  }

  /** Without a level, the general one applies again. */
  set(module: string, level: LogThreshold | undefined): void {
    if (level === undefined) this.#moduleLevels.delete(module);
    else this.#moduleLevels.set(module, level);
  }

  allows(level: LogThreshold, module: unknown): boolean {
    const threshold = this.get(typeof module === 'string' ? module : undefined);
    return rankOf(level) >= rankOf(threshold);
  }
}
