/** Fails the retries of one write until the client passes an error to the service. */
import { Errors } from '../../protocol/errors';

/** KafkaJS gives up after five retries. Others retry for minutes, so a fatal error follows. */
const RETRIABLE_ERRORS = 6;
/** With NODE_ENV=test, KafkaJS tries more often. INVALID_RECORD would stop its consumer. */
const IN_TESTS = { errors: 16, maxPauseMs: 5000 };
/** KafkaJS's minimum backoff, and a backoff that is measurable even on a busy machine. */
const PAUSE_MS = { least: 40, clear: 200 };

export class FailingWrite {
  /** The time between the last two attempts. 0 when no error is left. */
  pauseMs = 0;
  #errors = 0;
  #lastMs: number | undefined;
  #isOver = false;
  /** The backoffs fit a single send. The attempts of concurrent sends interleave. */
  #isAlone = true;

  constructor(
    readonly partition: number,
    private readonly isKafkaJs: boolean,
  ) {}

  /** The error for an attempt that arrives now. */
  nextError(nowMs: number): number {
    if (this.#isOver) return Errors.NONE;
    const before = this.pauseMs;
    this.pauseMs = nowMs - (this.#lastMs ?? nowMs);
    this.#lastMs = nowMs;
    this.#errors += 1;
    // The client has given up, and this is the next send. Its error would hide the first one.
    const isNextSend =
      this.isKafkaJs && this.#isAlone && before > PAUSE_MS.clear && this.pauseMs < before / 10;
    this.#isAlone &&= this.#errors === 1 || this.pauseMs >= Math.max(PAUSE_MS.least, before / 2);
    const allowsMoreRetries = this.isKafkaJs && this.pauseMs < IN_TESTS.maxPauseMs;
    const continues = this.#errors <= (allowsMoreRetries ? IN_TESTS.errors : RETRIABLE_ERRORS);
    if (continues && !isNextSend) return Errors.NOT_ENOUGH_REPLICAS;
    this.end();
    return isNextSend ? Errors.NONE : Errors.INVALID_RECORD;
  }

  end(): void {
    this.#isOver = true;
    this.pauseMs = 0;
  }
}
