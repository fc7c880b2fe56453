/** Runs long jobs in short slices, so that the node can serve requests in between. */
import { invariant } from '../../base/invariant';
import type { Clock } from '../../platform/platform';
import type { TaskScheduler } from '../../state-machine/runner';

/** All jobs together may use this much of each turn of the event loop. */
const SLICE_MS = 10;

interface Job {
  readonly work: Iterator<unknown>;
  readonly done: (error?: unknown) => void;
}

/** A job that has used up a slice continues after all others. */
export class TimeSlicedScheduler implements TaskScheduler {
  readonly #clock: Pick<Clock, 'preciseMs' | 'nextTurn'>;
  readonly #jobs: Job[] = [];
  #isScheduled = false;

  constructor(clock: Pick<Clock, 'preciseMs' | 'nextTurn'>) {
    this.#clock = clock;
  }

  run(work: Iterator<unknown>, done: (error?: unknown) => void): { cancel(): void } {
    const job: Job = { work, done };
    this.#jobs.push(job);
    this.#schedule();
    return {
      cancel: () => {
        const at = this.#jobs.indexOf(job);
        if (at >= 0) this.#jobs.splice(at, 1);
      },
    };
  }

  #schedule(): void {
    if (this.#isScheduled || this.#jobs.length === 0) return;
    this.#isScheduled = true;
    this.#clock.nextTurn(() => {
      this.#isScheduled = false;
      this.#runSlice();
      this.#schedule();
    });
  }

  #runSlice(): void {
    const untilMs = this.#clock.preciseMs() + SLICE_MS;
    // The time is checked last, so that each slice makes progress.
    while (this.#jobs.length > 0) {
      const job = this.#jobs[0];
      invariant(job !== undefined, 'there is a job');
      if (!this.#isFinished(job, untilMs)) {
        this.#jobs.push(job);
        this.#jobs.shift();
      }
      if (this.#clock.preciseMs() >= untilMs) return;
    }
  }

  /** Continues the job until it is finished or the slice is used up. */
  #isFinished(job: Job, untilMs: number): boolean {
    let error: unknown;
    try {
      for (;;) {
        if (job.work.next().done === true || this.#jobs[0] !== job) break;
        if (this.#clock.preciseMs() >= untilMs) return false;
      }
    } catch (thrown) {
      error = thrown ?? new Error('the job failed without an error');
    }
    // The job may have cancelled itself.
    const at = this.#jobs.indexOf(job);
    if (at < 0) return true;
    this.#jobs.splice(at, 1);
    job.done(error);
    return true;
  }
}
