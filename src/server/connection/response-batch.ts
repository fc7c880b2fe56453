/**
 * Lets small responses wait for the end of the turn while several connections are busy. A write
 * costs more if it has to wake up the client's process. When the writes follow each other closely,
 * only the first one has to do that.
 */
import type { Clock } from '../../platform/platform';

/** A larger response is written at once. Sending it costs more than waking the client. */
const MAX_BYTES = 4096;

export interface BatchedConnection {
  /** Writes its responses. It may be called in the middle of another connection's work. */
  flush(): void;
  /** Resumes the work that waited for these writes. */
  onFlushed(): void;
}

/** All connections of a server share one. */
export class ResponseBatch {
  #waiting: BatchedConnection[] = [];
  #flushedCount = 0;
  #last: BatchedConnection | undefined;
  #lastMs = -1;

  constructor(private readonly clock: Pick<Clock, 'nextTurn'>) {}

  /**
   * A connection calls this after it has handled requests, with the size of their responses. If it
   * returns false, the connection must write them itself. It returns true if another connection
   * has had small responses in the same millisecond, so a single busy connection never waits.
   */
  takes(connection: BatchedConnection, bytes: number, preciseMs: number): boolean {
    const nowMs = Math.floor(preciseMs);
    const isSmall = bytes <= MAX_BYTES;
    const isBusy = isSmall && nowMs === this.#lastMs;
    // Do not let responses wait for a long turn: write them when a new millisecond has begun.
    if (!isBusy) this.flush();
    if (bytes === 0) return false;
    const isCrowded = isBusy && connection !== this.#last;
    this.#last = connection;
    this.#lastMs = isSmall ? nowMs : -1;
    if (!isCrowded) return false;
    if (this.#waiting.push(connection) === 1) this.clock.nextTurn(() => this.#endTurn());
    return true;
  }

  /** Writes the responses that wait. */
  flush(): void {
    while (this.#flushedCount < this.#waiting.length) this.#waiting[this.#flushedCount++]?.flush();
  }

  #endTurn(): void {
    this.flush();
    const flushed = this.#waiting;
    this.#waiting = [];
    this.#flushedCount = 0;
    for (const connection of flushed) connection.onFlushed();
  }
}
