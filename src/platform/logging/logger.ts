/**
 * Writes log lines to standard error: JSON, or readable text if standard error is a terminal.
 * Standard output is only for the line that says that the broker is ready. An embedded broker
 * usually logs nothing, so the logging libraries are loaded only when they are needed.
 */

import type { Clock, LogFields, Logger, LogLevel } from '../platform';
import { safeFields, safeString } from './log-fields';
import { LogLevels } from './log-levels';

export type { LogFields, Logger, LogLevel } from '../platform';

export interface NodeLoggerOptions {
  readonly level: LogLevel | 'silent';
  /** Readable text instead of JSON. By default, true if standard error is a terminal. */
  readonly isPretty?: boolean;
  /** Standard error by default. */
  readonly destination?: LogDestination;
  /** Formats and writes the lines instead. */
  readonly write?: Write | undefined;
  /** See `createLogger`. */
  readonly timers?: Timers;
}

/** Receives each line, including its newline. */
export interface LogDestination {
  write(line: string): void;
}

/** A logger that writes synchronously, so that no line is lost if the process crashes. */
export function nodeLogger(options: NodeLoggerOptions): Logger {
  const { level, write } = options;
  if (level === 'silent') return createLogger(() => undefined);
  if (write !== undefined) return createLogger(write, options.timers, new LogLevels(level));
  let root: import('pino').Logger | undefined;
  return createLogger(
    (lineLevel, event, fields) => {
      root ??= loadPino(options);
      root[lineLevel](fields, event);
    },
    options.timers,
    new LogLevels(level),
  );
}

function loadPino(options: NodeLoggerOptions): import('pino').Logger {
  const { pino, stdSerializers, stdTimeFunctions } = require('pino') as typeof import('pino');
  return pino(
    {
      // `levels` decides which lines are written.
      level: 'debug',
      base: null,
      messageKey: 'event',
      timestamp: stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
      serializers: { error: stdSerializers.err },
    },
    lineStream(options),
  );
}

/** Logs nothing. */
export const silentLogger: Logger = createLogger(() => undefined);

type Timers = Pick<Clock, 'setTimer' | 'monotonicMs'>;
export type Write = (level: LogLevel, event: string, fields: LogFields) => void;

/**
 * A logger that passes each line to `write` and ignores its errors. It limits the length of lines
 * (`safeFields`), and how many there are of one event. Without timers it cannot know when a
 * recurring problem or a flood has ended, so it logs each report.
 */
export function createLogger(
  write: Write,
  timers?: Timers,
  levels: LogLevels = new LogLevels(),
): Logger {
  return loggerWith(write, levels, timers && new RecurringProblems(timers), {});
}

function loggerWith(
  write: Write,
  levels: LogLevels,
  conditions: RecurringProblems | undefined,
  common: LogFields,
): Logger {
  const writeSafely = (level: LogLevel, event: string, fields?: LogFields): void => {
    try {
      write(level, safeString(event), safeFields({ ...common, ...fields }));
    } catch {
      // Logging must never make the caller fail, for example if the pipe is closed.
    }
  };
  const log = (level: LogLevel, event: string, fields?: LogFields): void => {
    if (!levels.allows(level, fields?.module ?? common.module)) return;
    const onSuppressed = (lines: number): void =>
      writeSafely(level, `suppressed: ${event}`, { lines });
    if (level !== 'debug' && conditions?.isFlood(event, onSuppressed) === true) return;
    writeSafely(level, event, fields);
  };
  return {
    log,
    debug: (event, fields) => log('debug', event, fields),
    info: (event, fields) => log('info', event, fields),
    warn: (event, fields) => log('warn', event, fields),
    error: (event, fields) => log('error', event, fields),
    recurring: (level, event, fields, subject = '') => {
      if (conditions?.countRepeat(event, subject) === true) return;
      // The fields stay in memory until the problem ends, so they are shortened first.
      const kept = safeFields(fields ?? {});
      conditions?.watch(event, subject, (times) => {
        log(level, `resolved: ${event}`, { ...kept, times });
      });
      log(level, event, kept);
    },
    warnOncePerMinute: (event, fields, kind = '') => {
      if (conditions?.mute(event, kind) !== false) log('warn', event, fields);
    },
    with: (fields) => loggerWith(write, levels, conditions, { ...common, ...fields }),
    levels,
  };
}

/** A problem has ended if it is not reported for this long. Every retry interval is shorter. */
const QUIET_MS = 30_000;
const MUTED_MS = 60_000;
/** Clients control the kinds, for example user names. An event gets this many lines per minute. */
const MAX_MUTED_KINDS = 100;

/** Clients control many subjects. Above this number, all new ones of an event count as one. */
const MAX_SUBJECTS = 1_000;
/** Subjects and kinds are compared only by their first characters, up to this length. */
const MAX_KEY_LENGTH = 500;

/** One request can cause a line for each of its elements. Debug lines have no limit. */
const MAX_LINES_PER_EVENT = 1_000;
const FLOOD_WINDOW_MS = 60_000;

/** `join` copies the text. With a slice alone, V8 would keep the whole subject in memory. */
const keyOf = (event: string, subject: string): string =>
  [event, subject.slice(0, MAX_KEY_LENGTH)].join('\n');

/** The recurring problems that were reported recently. */
class RecurringProblems {
  readonly #reportCounts = new Map<string, number>();
  /** By event. */
  readonly #mutedKinds = new Map<string, Set<string>>();
  /** The number of lines of each event since `#windowStartMs`. */
  #lines = new Map<string, number>();
  #windowStartMs = 0;

  constructor(private readonly timers: Timers) {}

  /** Counts a line. True if there are too many; then `onSuppressed` later gets their number. */
  isFlood(event: string, onSuppressed: (lines: number) => void): boolean {
    const nowMs = this.timers.monotonicMs();
    if (nowMs - this.#windowStartMs >= FLOOD_WINDOW_MS) {
      this.#lines = new Map();
      this.#windowStartMs = nowMs;
    }
    const lines = this.#lines;
    const count = (lines.get(event) ?? 0) + 1;
    lines.set(event, count);
    if (count === MAX_LINES_PER_EVENT + 1) {
      this.timers.setTimer(this.#windowStartMs + FLOOD_WINDOW_MS - nowMs, () =>
        onSuppressed((lines.get(event) ?? count) - MAX_LINES_PER_EVENT),
      );
    }
    return count > MAX_LINES_PER_EVENT;
  }

  /** Counts another report of a problem. Returns false if the problem is not being watched. */
  countRepeat(event: string, subject: string): boolean {
    const key = this.#keyOfProblem(event, subject);
    const times = this.#reportCounts.get(key);
    if (times !== undefined) this.#reportCounts.set(key, times + 1);
    return times !== undefined;
  }

  /** Counts the first report. Calls `ended` later, unless it was the only one. */
  watch(event: string, subject: string, ended: (times: number) => void): void {
    const key = this.#keyOfProblem(event, subject);
    this.#reportCounts.set(key, 1);
    this.#scheduleCheck(key, 1, ended);
  }

  /** Mutes this kind of the event for a minute. False if it is muted already. */
  mute(event: string, kind: string): boolean {
    const muted = this.#mutedKinds.get(event) ?? new Set();
    const key = keyOf(event, kind);
    if (muted.has(key) || muted.size >= MAX_MUTED_KINDS) return false;
    this.#mutedKinds.set(event, muted.add(key));
    this.timers.setTimer(MUTED_MS, () => muted.delete(key));
    return true;
  }

  #keyOfProblem(event: string, subject: string): string {
    const own = keyOf(event, subject);
    return this.#reportCounts.size < MAX_SUBJECTS || this.#reportCounts.has(own) ? own : event;
  }

  #scheduleCheck(key: string, timesBefore: number, ended: (times: number) => void): void {
    this.timers.setTimer(QUIET_MS, () => {
      const times = this.#reportCounts.get(key) ?? 0;
      if (times > timesBefore) {
        this.#scheduleCheck(key, times, ended);
        return;
      }
      this.#reportCounts.delete(key);
      if (times > 1) ended(times);
    });
  }
}

function lineStream(options: NodeLoggerOptions): LogDestination {
  const { destination, isPretty = process.stderr.isTTY === true } = options;
  if (isPretty) {
    const pretty = require('pino-pretty') as typeof import('pino-pretty');
    return pretty({
      sync: true,
      singleLine: true,
      messageKey: 'event',
      translateTime: 'SYS:HH:MM:ss.l',
      ignore: 'pid,hostname',
      colorize: destination === undefined,
      destination: (destination ?? 2) as number,
    });
  }
  if (destination !== undefined) return destination;
  const stream = (require('pino') as typeof import('pino')).destination({ fd: 2, sync: true });
  // If the reader of standard error exits (EPIPE), the lines are lost, but the broker continues.
  stream.on('error', () => undefined);
  return stream;
}
