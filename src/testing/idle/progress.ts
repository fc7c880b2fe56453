/**
 * Follows the pending work during one wait for idle. The wait runs in rounds. A round ends when the
 * work that was pending at its start is done, so it takes each record through one more stage of a
 * pipeline, and never ends while a group is stuck.
 */
import { invariant } from '../../base/invariant';
import type { TestCluster } from '../cluster';
import { NotReadyError } from '../helpers/wait';
import { describeWork } from './descriptions';
import { findPendingWork, type PendingRecords, type PendingWork } from './pending-work';
import type { Scope } from './scope';
import type { WatchedGroup } from './watched-groups';

/** Without a limit, steady traffic from elsewhere would always start another round. */
export const MAX_ROUNDS = 20;
/** After this time, a round reports the records that it is still waiting for. */
const SLOW_ROUND_MS = 1000;

/** What a wait knows after its latest poll. */
interface WaitState {
  readonly groups: readonly WatchedGroup[];
  /** What was pending at the start of this round, and still is. Empty after `MAX_ROUNDS`. */
  readonly work: readonly PendingWork[];
  readonly completedRounds: number;
  /** Whether a partition with pending records has grown during the wait. */
  readonly hasNewRecords: boolean;
  /** The topics to which the helper `produce()` has written in this test. */
  readonly producedTopics: ReadonlySet<string>;
  /** The topics to which clients have written in this test. */
  readonly writtenTopics: ReadonlySet<string>;
}

/** Polls for one wait, and counts its rounds. */
export class Progress {
  #state: WaitState = {
    groups: [],
    work: [],
    completedRounds: 0,
    hasNewRecords: false,
    producedTopics: new Set(),
    writtenTopics: new Set(),
  };
  #roundStartMs: number;

  constructor(
    private readonly cluster: TestCluster,
    readonly scope: Scope,
    private readonly onSlowCommit: (records: PendingRecords) => void,
  ) {
    this.#roundStartMs = cluster.platform.clock.monotonicMs();
  }

  get state(): WaitState {
    return this.#state;
  }

  /** Polls the cluster once. Throws NotReadyError if a leader or a group is unavailable. */
  async update(): Promise<void> {
    const { traffic, platform } = this.cluster;
    // The copies come first, so that they have no topic whose write this poll may have missed.
    const producedTopics = new Set(traffic.producedTopics);
    const writtenTopics = new Set(traffic.writtenTopics);
    const poll = await findPendingWork(this.cluster, this.scope, this.#state.groups);

    const nowMs = platform.clock.monotonicMs();
    let { completedRounds } = this.#state;
    let work = findRemainingWork(this.#state.work, poll.work);
    if (work.length === 0) {
      // The round is over, if there was one. The next covers all that is pending now.
      if (this.#state.work.length > 0) completedRounds += 1;
      if (completedRounds < MAX_ROUNDS) work = poll.work;
      this.#roundStartMs = nowMs;
    } else if (nowMs - this.#roundStartMs >= SLOW_ROUND_MS) {
      for (const item of work) {
        if (item.kind === 'uncommitted') this.onSlowCommit(item);
      }
    }
    const { groups } = poll;
    const hasNewRecords = this.#state.hasNewRecords || hasGrown(this.#state.work, poll.work);
    this.#state = { groups, work, completedRounds, hasNewRecords, producedTopics, writtenTopics };
  }

  /** Allows `MAX_ROUNDS` rounds again. The current round continues. */
  resetRoundCount(): void {
    this.#state = { ...this.#state, completedRounds: 0 };
  }

  /** Throws a NotReadyError that describes the pending work, if there is any. */
  throwIfBusy(): void {
    const { work } = this.#state;
    if (work.length > 0) throw new NotReadyError(describeWork(work));
  }
}

/** Returns the part of `currentWork` that was already pending in `earlierWork`. */
function findRemainingWork(
  earlierWork: readonly PendingWork[],
  currentWork: readonly PendingWork[],
): readonly PendingWork[] {
  const earlierItems = new Map(earlierWork.map((item) => [item.id, item]));
  const remainingWork: PendingWork[] = [];
  for (const item of currentWork) {
    const earlierItem = earlierItems.get(item.id);
    if (earlierItem === undefined) continue;
    if (item.kind !== 'uncommitted') {
      remainingWork.push(item);
      continue;
    }

    invariant(earlierItem.kind === 'uncommitted', 'work with the same id is of the same kind');
    // Records that have arrived since then belong to the next round.
    if (item.from < earlierItem.to) remainingWork.push({ ...item, to: earlierItem.to });
  }
  return remainingWork;
}

/** Whether a partition with pending records in both lists has grown between the two polls. */
function hasGrown(
  earlierWork: readonly PendingWork[],
  currentWork: readonly PendingWork[],
): boolean {
  const earlierRecords = earlierWork.filter((item) => 'from' in item);
  const earlierEnds = new Map(earlierRecords.map(({ id, logEnd }) => [id, logEnd]));
  return currentWork
    .filter((item) => 'from' in item)
    .some(({ id, logEnd }) => logEnd > (earlierEnds.get(id) ?? logEnd));
}
