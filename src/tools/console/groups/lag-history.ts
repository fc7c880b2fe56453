/** Samples the unread records of all groups, so that a page has a history when it opens. */
import type { Platform, Timer } from '../../../platform/platform';
import { type ClusterClient, isRequestError, orError } from '../../admin/cluster-client';
import type { Count } from '../../admin/lag';
import { POLLING_BUDGET } from '../../admin/record-counter';
import { listAllGroups, readGroupProgress } from './progress';
import { unreadOfAll } from './summary';

/** A time in milliseconds since 1970, and the number of unread records then, if it is known. */
export type Point = readonly [ms: number, count: number | null];

const WINDOW_MS = 15 * 60_000;
const STEP_MS = 5_000;
/**
 * Each partition is one unit of work, and each group ten. A round with more work than this is
 * followed by a longer pause. That limits the CPU time, and the points to 72,000 plus a round.
 */
const MAX_WORK_PER_STEP = 4_000;
const GROUP_WORK = 10;
/** Sampling also runs while no page is open, so it reads less than a page does. */
const BUDGET = { ...POLLING_BUDGET, bytes: POLLING_BUDGET.rangeBytes, requests: 32 };
/** A line between two samples that are further apart than planned would be a guess. */
const MAX_DELAY_MS = 60_000;

interface Samples {
  readonly timesMs: number[];
  /** NaN if it is unknown. */
  readonly counts: number[];
  /** When the count was last only an upper bound. */
  boundedAtMs: number;
}

export class LagHistory {
  readonly #groups = new Map<string, Samples>();
  #round = new AbortController();
  #pauseMs = STEP_MS;
  #timer: Timer | undefined;

  constructor(
    private readonly platform: Pick<Platform, 'clock' | 'log'>,
    private readonly now: () => number,
  ) {}

  /** Skips rounds while there is no client. The timer does not keep the process alive. */
  start(clientOf: () => ClusterClient | undefined): void {
    this.#timer = this.platform.clock.setTimer(this.#pauseMs, async () => {
      try {
        const client = clientOf();
        if (client !== undefined) await this.sample(client);
      } catch (error) {
        this.platform.log.error('the console could not sample the lag', { error });
      }
      if (this.#timer !== undefined) this.start(clientOf);
    });
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.clear();
  }

  /** Also drops the round in progress. */
  clear(): void {
    this.#round.abort();
    this.#round = new AbortController();
    this.#groups.clear();
  }

  forget(group: string): void {
    this.#groups.delete(group);
  }

  /** The oldest first. `isExact` is false if some counts are upper bounds. */
  of(group: string, maxPoints = Infinity): { points: Point[]; isExact: boolean } {
    const { timesMs = [], counts = [], boundedAtMs = -Infinity } = this.#groups.get(group) ?? {};
    const fromMs = this.now() - WINDOW_MS;
    const stride = Math.max(1, Math.ceil(timesMs.length / maxPoints));
    const points: Point[] = [];
    for (let at = timesMs.length - 1; (timesMs[at] ?? -Infinity) >= fromMs; at -= stride) {
      points.push([timesMs[at] ?? 0, Number.isNaN(counts[at]) ? null : (counts[at] ?? null)]);
    }
    return { points: points.reverse(), isExact: boundedAtMs < fromMs };
  }

  /** One round. A group that it cannot read gets a gap. */
  async sample(client: ClusterClient): Promise<void> {
    const { signal } = this.#round;
    const missed = new Set(this.#groups.keys());
    let work = 0;
    const isComplete = await orError(async () => {
      const { listed, failures } = await listAllGroups(client);
      work = GROUP_WORK * listed.length;
      for await (const some of readGroupProgress(client, listed, signal, BUDGET)) {
        for (const { group, progress } of signal.aborted ? [] : some) {
          const partitions = progress && !isRequestError(progress) ? progress.partitions : [];
          work += partitions.length;
          missed.delete(group);
          this.#add(group, unreadOfAll(partitions));
        }
      }
      return failures.length === 0;
    });
    for (const group of signal.aborted ? [] : missed) {
      const hasCounts = this.#groups.get(group)?.counts.some((count) => count >= 0);
      if (isComplete !== true && hasCounts) this.#add(group, null);
      else this.forget(group);
    }
    this.#pauseMs = STEP_MS * Math.max(1, work / MAX_WORK_PER_STEP);
  }

  #add(group: string, unread: Count | null): void {
    const nowMs = this.now();
    const samples = this.#groups.get(group) ?? { timesMs: [], counts: [], boundedAtMs: -Infinity };
    this.#groups.set(group, samples);
    const { timesMs, counts } = samples;
    const lastMs = timesMs.at(-1) ?? nowMs;
    if (nowMs - lastMs > this.#pauseMs + MAX_DELAY_MS) {
      timesMs.push(lastMs);
      counts.push(Number.NaN);
    }
    timesMs.push(nowMs);
    counts.push(unread?.count ?? Number.NaN);
    if (unread?.isExact === false) samples.boundedAtMs = nowMs;
    const outdated = timesMs.findIndex((ms) => ms >= nowMs - WINDOW_MS);
    timesMs.splice(0, outdated);
    counts.splice(0, outdated);
  }
}
