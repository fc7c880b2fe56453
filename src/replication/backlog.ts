/** Spreads work for many partitions over several turns, so that clients are served meanwhile. */
import type { Clock } from '../platform/platform';

/** Creating or deleting a log takes about 0.2 ms, and one request can create 10,000. */
const JOBS_PER_TURN = 100;
const MAX_TURN_MS = 10;

/** Has at most one job for each partition. */
export class Backlog {
  /** By topic and partition. */
  readonly #jobs = new Map<string, Map<number, () => void>>();
  #immediateJobsLeft = JOBS_PER_TURN;
  /** How many jobs the next turn runs. 0 if none is scheduled. */
  #nextTurnJobs = 0;

  constructor(private readonly clock: Pick<Clock, 'preciseMs' | 'nextTurn'>) {}

  /** Call it for each metadata change. Its first jobs run at once, so small changes never wait. */
  beginChange(): void {
    this.#immediateJobsLeft = JOBS_PER_TURN;
  }

  /** Runs the job now or in a later turn. It replaces a job that waits for the same partition. */
  add(topic: string, index: number, job: () => void): void {
    this.#enqueue(topic, index, job);
    if (this.#immediateJobsLeft-- > 0) this.runNow(topic, index);
    else this.#schedule(JOBS_PER_TURN);
  }

  /** Like `add`, for a job that nobody waits for. While only such jobs wait, each turn runs one. */
  addLowPriority(topic: string, index: number, job: () => void): void {
    this.#enqueue(topic, index, job);
    this.#schedule(1);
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

  #enqueue(topic: string, index: number, job: () => void): void {
    this.#jobs.set(topic, (this.#jobs.get(topic) ?? new Map<number, () => void>()).set(index, job));
  }

  #schedule(jobs: number): void {
    const isScheduled = this.#nextTurnJobs > 0;
    this.#nextTurnJobs = Math.max(this.#nextTurnJobs, jobs);
    if (isScheduled) return;
    this.clock.nextTurn(() => {
      const maxJobs = this.#nextTurnJobs;
      this.#nextTurnJobs = 0;
      const untilMs = this.clock.preciseMs() + MAX_TURN_MS;
      let count = 0;
      this.#runWhile(() => ++count < maxJobs && this.clock.preciseMs() < untilMs);
      if (this.#jobs.size > 0) this.#schedule(maxJobs);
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
