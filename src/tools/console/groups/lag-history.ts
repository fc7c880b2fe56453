/** Samples the unread records of all groups, so that a page has a history when it opens. */
import { invariant } from '../../../base/invariant';
import type { Platform, Timer } from '../../../platform/platform';
import { type ClusterClient, catchRequestError, isRequestError } from '../../admin/cluster-client';
import type { Count } from '../../admin/lag';
import { POLLING_BUDGET } from '../../admin/record-counter';
import { listAllGroups, readProgressInBatches } from './progress';
import { sumUnread } from './summary';

/** A time in milliseconds since 1970, and the number of unread records then, if it is known. */
export type LagPoint = readonly [timeMs: number, count: number | null];

const WINDOW_MS = 15 * 60_000;
/** The pause between two rounds. A round takes one sample of each group. */
const MIN_PAUSE_MS = 5_000;
/**
 * A round with more work than this is followed by a proportionally longer pause. That limits the
 * CPU time and the memory: the window holds about 180 rounds of 400 groups, or fewer larger rounds.
 */
const MAX_WORK_PER_MIN_PAUSE = 4_000;
/** The cost of sampling a group, where each partition costs 1. */
const WORK_PER_GROUP = 10;
/** Sampling also runs while no page is open, so it reads less than a page does. */
const SAMPLING_BUDGET = { ...POLLING_BUDGET, bytes: POLLING_BUDGET.rangeBytes, requests: 32 };
/** If a sample is this much later than planned, the chart shows a gap before it. */
const MAX_DELAY_MS = 60_000;

/** A group's samples, oldest first. Two arrays of numbers take less memory than many objects. */
interface GroupHistory {
  readonly timesMs: number[];
  /**
   * The unread records at each time. NaN means unknown, and leaves a gap in the chart. Unlike null,
   * it lets V8 store the array as plain numbers.
   */
  readonly counts: number[];
  /** The time of the latest count that was only an upper bound. Missing if all were exact. */
  lastInexactMs?: number;
}

/** Keeps the number of unread records of each group for the last 15 minutes, in memory. */
export class LagHistory {
  readonly #groups = new Map<string, GroupHistory>();
  /** Aborting it discards the results of the round of sampling that is in progress. */
  #roundController = new AbortController();
  #pauseMs = MIN_PAUSE_MS;
  #timer: Timer | undefined;

  constructor(
    private readonly platform: Pick<Platform, 'clock' | 'log'>,
    private readonly getTimeMs: () => number,
  ) {}

  /**
   * Samples periodically until `stop` is called, and skips a round if `getClient` returns no
   * client. The timer does not keep the process alive.
   */
  start(getClient: () => ClusterClient | undefined): void {
    this.#timer = this.platform.clock.setTimer(this.#pauseMs, async () => {
      try {
        const client = getClient();
        if (client !== undefined) await this.sample(client);
      } catch (error) {
        this.platform.log.error('the console could not sample the lag', { error });
      }
      const wasStopped = this.#timer === undefined;
      if (!wasStopped) this.start(getClient);
    });
  }

  /** Stops sampling for good, and drops all samples. */
  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.clear();
  }

  /** Drops all samples, including those of the round in progress. */
  clear(): void {
    this.#roundController.abort();
    this.#roundController = new AbortController();
    this.#groups.clear();
  }

  /** Drops the samples of a deleted group. A round in progress can still add one more. */
  forget(group: string): void {
    this.#groups.delete(group);
  }

  /**
   * Returns the history of a group, oldest first, thinned out to at most `maxPoints`. `isExact` is
   * false if some counts are upper bounds. Thinning can leave out a gap.
   */
  get(group: string, maxPoints = Infinity): { points: LagPoint[]; isExact: boolean } {
    const history = this.#groups.get(group);
    if (history === undefined) return { points: [], isExact: true };

    const { timesMs, counts, lastInexactMs } = history;
    const windowStartMs = this.getTimeMs() - WINDOW_MS;
    const stride = Math.max(1, Math.ceil(timesMs.length / maxPoints));
    const points: LagPoint[] = [];
    // Going backwards ensures that the newest sample is among the points.
    for (let index = timesMs.length - 1; index >= 0; index -= stride) {
      const timeMs = timesMs[index];
      const count = counts[index];
      invariant(timeMs !== undefined && count !== undefined, 'A sample has a time and a count.');
      if (timeMs < windowStartMs) break;
      points.push([timeMs, Number.isNaN(count) ? null : count]);
    }
    const isExact = lastInexactMs === undefined || lastInexactMs < windowStartMs;
    return { points: points.reverse(), isExact };
  }

  /** Runs one round, which samples each group. A group that it cannot read gets a gap. */
  async sample(client: ClusterClient): Promise<void> {
    const { signal } = this.#roundController;
    const missedGroups = new Set(this.#groups.keys());
    let work = 0;
    let hasSeenAllGroups = false;

    // A failed request only ends the round early. The remaining groups then count as missed.
    await catchRequestError(async () => {
      const { listings, failures } = await listAllGroups(client);
      work = WORK_PER_GROUP * listings.length;
      for await (const batch of readProgressInBatches(client, listings, signal, SAMPLING_BUDGET)) {
        if (signal.aborted) return;
        for (const { group, progress } of batch) {
          const partitions = progress && !isRequestError(progress) ? progress.partitions : [];
          work += partitions.length;
          missedGroups.delete(group);
          this.#addSample(group, sumUnread(partitions));
        }
      }
      hasSeenAllGroups = failures.length === 0;
    });

    if (!signal.aborted) this.#updateMissedGroups(missedGroups, hasSeenAllGroups);
    this.#pauseMs = MIN_PAUSE_MS * Math.max(1, work / MAX_WORK_PER_MIN_PAUSE);
  }

  /** A group that may still exist gets a gap, until its history has nothing but gaps. */
  #updateMissedGroups(groups: Iterable<string>, hasSeenAllGroups: boolean): void {
    for (const group of groups) {
      if (hasSeenAllGroups || !this.#hasKnownCounts(group)) this.forget(group);
      else this.#addSample(group, null);
    }
  }

  #hasKnownCounts(group: string): boolean {
    return this.#groups.get(group)?.counts.some((count) => !Number.isNaN(count)) ?? false;
  }

  #addSample(group: string, unread: Count | null): void {
    const nowMs = this.getTimeMs();
    const history = this.#groups.get(group) ?? { timesMs: [], counts: [] };
    this.#groups.set(group, history);
    const { timesMs, counts } = history;

    const previousMs = timesMs.at(-1) ?? nowMs;
    const needsGap = nowMs - previousMs > this.#pauseMs + MAX_DELAY_MS;
    if (needsGap) {
      timesMs.push(previousMs);
      counts.push(Number.NaN);
    }

    timesMs.push(nowMs);
    counts.push(unread?.count ?? Number.NaN);
    if (unread?.isExact === false) history.lastInexactMs = nowMs;

    // The new sample is within the window, so the search always succeeds.
    const expiredCount = timesMs.findIndex((timeMs) => timeMs >= nowMs - WINDOW_MS);
    timesMs.splice(0, expiredCount);
    counts.splice(0, expiredCount);
  }
}
