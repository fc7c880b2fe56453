/** The events of one phase of a check, which a verdict shows as its evidence. */
import type { Clock } from '../../../platform/platform';

/** A longer timeline keeps its start and its end. */
const MAX_LINES = 12;
const TIME_COLUMN_WIDTH = 8;

interface TimelineEvent {
  /** The time from the start of the phase to the first occurrence. */
  readonly elapsedMs: number;
  readonly text: string;
  occurrences: number;
}

/** Records events with their time since `startMs`, which is on the monotonic clock. */
export class Timeline {
  readonly #events: TimelineEvent[] = [];

  constructor(
    private readonly clock: Clock,
    private readonly startMs: number,
  ) {}

  /** Adds an event. Equal events in a row, such as retries, share one line. */
  add(text: string): void {
    const lastEvent = this.#events.at(-1);
    if (lastEvent?.text === text) {
      lastEvent.occurrences += 1;
      return;
    }
    this.#events.push({ elapsedMs: this.clock.monotonicMs() - this.startMs, text, occurrences: 1 });
  }

  /** Returns one line for each event, or an empty string if nothing has happened. */
  format(): string {
    const lines = this.#events.map(formatEvent);
    if (lines.length > MAX_LINES) {
      // The ellipsis needs a line too.
      const omittedCount = lines.length - MAX_LINES + 1;
      lines.splice(MAX_LINES / 2, omittedCount, `  … ${omittedCount} more`);
    }
    return lines.join('\n');
  }
}

function formatEvent({ elapsedMs, text, occurrences }: TimelineEvent): string {
  const seconds = (elapsedMs / 1000).toFixed(2).padStart(TIME_COLUMN_WIDTH);
  const line = `${seconds} s  ${text}`;
  return occurrences > 1 ? `${line} (${occurrences} times)` : line;
}
