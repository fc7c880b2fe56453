/** Spreads work for many partitions over several turns, so that clients are served meanwhile. */
import type { Clock } from '../platform/platform';

/** Creating or deleting a log takes about 0.2 ms, and one request can ask for 10,000. */
const JOBS_PER_TURN = 100;
const MAX_TURN_MS = 10;

/** Has at most one job for each partition. */
export class Backlog {
  /** By topic and partition. */
  readonly #jobs = new Map<string, Map<number, () => void>>();
  #immediateJobsLeft = JOBS_PER_TURN;
  #isScheduled = false;

  constructor(private readonly clock: Pick<Clock, 'monotonicMs' | 'nextTurn'>) {}

  /** Call it for each metadata change. Its first jobs run at once, so small changes never wait. */
  beginChange(): void {
    this.#immediateJobsLeft = JOBS_PER_TURN;
  }

  /** Runs the job now or in a later turn. It replaces a job that waits for the same partition. */
  add(topic: string, index: number, job: () => void): void {
    this.#jobs.set(topic, (this.#jobs.get(topic) ?? new Map<number, () => void>()).set(index, job));
    if (this.#immediateJobsLeft-- > 0) this.runNow(topic, index);
    else this.#schedule();
  }

  /** Runs the job that waits for this partition. Returns whether there was one. */
  runNow(topic: string, index: number): boolean {
    const ofTopic = this.#jobs.get(topic);
    const job = ofTopic?.get(index);
    if (ofTopic === undefined || job === undefined) return false;
    ofTopic.delete(index);
    if (ofTopic.size === 0) this.#jobs.delete(topic);
    job();
    return true;
  }

  runAll(): void {
    this.#runWhile(() => true);
  }

  clear(): void {
    this.#jobs.clear();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.clock.nextTurn(() => {
      this.#isScheduled = false;
      const untilMs = this.clock.monotonicMs() + MAX_TURN_MS;
      let count = 0;
      this.#runWhile(() => ++count < JOBS_PER_TURN && this.clock.monotonicMs() < untilMs);
      if (this.#jobs.size > 0) this.#schedule();
    });
  }

  #runWhile(mayContinue: () => boolean): void {
    for (const [topic, ofTopic] of this.#jobs) {
      for (const index of ofTopic.keys()) {
        this.runNow(topic, index);
        if (!mayContinue()) return;
      }
    }
  }
}
