/**
 * Controls which groups get their records twice, counts those records, and waits for them.
 * `redeliver()` and `checkGuarantee()` both use it. The work is done by two traffic stages:
 * `ExpiredLocks` for share groups, and `LostCommits` for all others.
 */
import type { Offset } from '../../../base/ids';
import { OperatorError } from '../../../base/operator-error';
import { sum } from '../../../base/sum';
import { printWarning } from '../../../platform/process/host-process';
import { toPartitionName } from '../../../tools/admin/cluster-client';
import { parseGroupIdOfMemberKey } from '../../../tools/observer/consumer-connection';
import type { TestCluster } from '../../cluster';
import type { GroupReader } from '../../helpers/groups';
import type { Group } from '../../helpers/types';
import { formatList, ignoreUnavailable, summarizeGroup } from '../../helpers/wait';
import { StallTimer } from '../../idle/stall-timer';
import { REJOIN_TIMEOUT_MS } from '../../idle/watched-groups';
import { findGroup } from '../../state/coordinated-groups';
import { isOnlyGroup } from '../group-requests';
import type { RedeliveryContext } from './context';
import { getCommitTimeoutMs } from './delivery-times';
import { ExpiredLocks } from './expired-locks';
import { LostCommits } from './lost-commits';
import { type LostRange, type OffsetRange, wasRejected } from './lost-ranges';

/** A wait has several rounds, because one group can feed the next. Endless traffic needs a cap. */
const MAX_ROUNDS = 5;
/** After a rejected transaction, a service gets this long to replace its consumer. */
const RESTART_TIMEOUT_MS = 10_000;
const POLL_INTERVAL_MS = 10;

/** Both timeouts restart whenever the group makes progress. */
interface GroupWaitOptions {
  /** The time for the second commit of a record, after which the wait fails. */
  readonly timeoutMs: number;
  /** The time for the first commit, after which the wait only warns. By default `timeoutMs`. */
  readonly firstCommitTimeoutMs?: number;
  /** Whether the group was running when the test began to wait. By default true. */
  readonly wasRunning?: boolean;
}

/** A group's progress through the records that a wait covers. */
interface GroupProgress {
  readonly isDone: boolean;
  /** The records that the group still has to commit a second time. */
  readonly dueRanges: readonly LostRange[];
  /** A string that changes with each step that the group takes. */
  readonly fingerprint: string;
}

/** The redeliveries of one cluster. The constructor adds the stages to its traffic for good. */
export class Redeliveries implements RedeliveryContext {
  readonly #lostCommits: LostCommits;
  readonly #expiredLocks = new ExpiredLocks(this);
  readonly #enabledGroups = new Set<string>();
  /** `checkGuarantee()` waits for the redeliveries of these groups, so the test need not. */
  readonly #groupsUnderCheck = new Set<string>();
  /** The groups with redeliveries since the test's last wait. */
  readonly #unawaitedGroups = new Set<string>();
  /** The groups that have had the warning about a missing wait. */
  readonly #warnedGroups = new Set<string>();
  readonly #redeliveredCounts = new Map<string, number>();
  /** By group id, the fingerprint at which a wait gave up. Later waits do not wait for it again. */
  readonly #stuckFingerprints = new Map<string, string>();

  constructor(
    private readonly cluster: TestCluster,
    private readonly groups: GroupReader,
  ) {
    this.#lostCommits = new LostCommits(cluster, this);
    cluster.traffic.addStage(this.#expiredLocks);
    cluster.traffic.addStage(this.#lostCommits);
  }

  /** Redelivers the records that the group commits from now on. */
  enable(groupId: string): void {
    this.#enabledGroups.add(groupId);
  }

  /** Starts no more redeliveries for the group. Commits that are already lost stay lost. */
  disable(groupId: string): void {
    this.#enabledGroups.delete(groupId);
  }

  isEnabled(groupId: string): boolean {
    return this.#enabledGroups.has(groupId);
  }

  /** Returns the records that the group has committed in this test. */
  findCommittedRanges(group: Group): Promise<OffsetRange[]> {
    return this.#lostCommits.findCommittedRanges(group);
  }

  /** Redelivers records that the group has already committed. */
  rewind(group: Group, ranges: readonly OffsetRange[]): void {
    this.#lostCommits.rewind(group, ranges);
  }

  /** Starts to time the first delivery to a group that has committed nothing in this test. */
  expectInput(groupId: string): void {
    this.#lostCommits.expectInput(groupId);
  }

  /** Counts the group's redelivered records since the start. A reset does not change this. */
  countRedelivered(groupId: string): number {
    return this.#redeliveredCounts.get(groupId) ?? 0;
  }

  onRedelivered(groupId: string, count: number): void {
    if (count === 0) return;
    if (!this.#groupsUnderCheck.has(groupId)) this.#unawaitedGroups.add(groupId);
    this.#redeliveredCounts.set(groupId, this.countRedelivered(groupId) + count);
  }

  /** Notes that the test has waited for the group's redeliveries, so that it gets no warning. */
  markAwaited(groupId: string): void {
    this.#unawaitedGroups.delete(groupId);
  }

  markAllAwaited(): void {
    this.#unawaitedGroups.clear();
  }

  onCheckStarted(groupId: string): void {
    this.#groupsUnderCheck.add(groupId);
  }

  onCheckEnded(groupId: string): void {
    this.#groupsUnderCheck.delete(groupId);
    this.disable(groupId);
  }

  onReset(): void {
    this.#enabledGroups.clear();
    this.#lostCommits.clear();
    this.#expiredLocks.clear();
    this.#stuckFingerprints.clear();
  }

  /** Ends the redeliveries of the last test, and warns once per group if it did not await them. */
  onNextTest(): void {
    this.#enabledGroups.clear();
    const pendingGroups = this.#lostCommits.ranges.groupIds.filter((id) => this.isRunning(id));
    for (const groupId of [...this.#unawaitedGroups, ...pendingGroups]) {
      if (this.#warnedGroups.has(groupId)) continue;
      this.#warnedGroups.add(groupId);
      printWarning(
        (language) =>
          `ottla: a test did not wait for the second delivery of ${groupId}, ` +
          'so its assertions may have come too early. ' +
          `Call ${language.formatName('waitForIdle')}('${groupId}') before them.`,
      );
    }
    this.#unawaitedGroups.clear();
    this.#lostCommits.reinstate();
  }

  /** Waits until no redelivery is pending, but for at most `MAX_ROUNDS` rounds. */
  async waitUntilSettled(timeoutMs: number): Promise<void> {
    await this.readWhenSettled(() => Promise.resolve(), timeoutMs);
  }

  /**
   * Repeats `read` until no redelivery has happened in the meantime or is pending. After
   * `MAX_ROUNDS`, it returns the next result in any case.
   */
  async readWhenSettled<T>(read: () => Promise<T>, timeoutMs: number): Promise<T> {
    if (this.#enabledGroups.size === 0) return await read();

    const connectedGroups = this.#findConnectedGroups();
    for (let round = 0; round < MAX_ROUNDS; round++) {
      const earlierTotal = this.#redeliveredTotal;
      const result = await read();
      const hasWaited = await this.#waitForEnabledGroups(connectedGroups, timeoutMs);
      if (!hasWaited && this.#redeliveredTotal === earlierTotal) return result;
    }
    return await read();
  }

  /**
   * Waits until the group has committed all records up to the end offsets in `initialGroup`, twice
   * if a commit is lost. Returns whether it had to wait. Gives up if the clients are gone or a
   * first commit times out, and throws OperatorError if a second commit times out.
   */
  async waitForGroup(initialGroup: Group, options: GroupWaitOptions): Promise<boolean> {
    const { timeoutMs, firstCommitTimeoutMs = timeoutMs, wasRunning = true } = options;
    const { groupId, partitions } = initialGroup;
    const { clock } = this.cluster.platform;
    const endOffsets = new Map(
      partitions.map((partition) => [toPartitionName(partition), partition.endOffset]),
    );
    const stallTimer = new StallTimer(clock);
    let group = initialGroup;
    let hasWaited = false;
    for (;;) {
      const { isDone, dueRanges, fingerprint } = this.#measureProgress(group, endOffsets);
      if (isDone || this.#stuckFingerprints.get(groupId) === fingerprint) return hasWaited;
      stallTimer.observe(fingerprint);
      const stalledMs = clock.monotonicMs() - stallTimer.lastChangeMs;
      const isRedelivering = dueRanges.length > 0;

      // A test may stop its own consumer, but rarely during a wait, so assume that it crashed.
      const awaitsRestart =
        (wasRunning || hasWaited) && shouldAwaitRestart(dueRanges, stalledMs, timeoutMs);
      if (!this.isRunning(groupId) && !awaitsRestart) {
        if (isRedelivering) this.#stuckFingerprints.set(groupId, fingerprint);
        warnAboutStop(groupId, dueRanges);
        return hasWaited;
      }

      const limitMs = isRedelivering ? timeoutMs : firstCommitTimeoutMs;
      if (stalledMs >= limitMs) {
        this.#stuckFingerprints.set(groupId, fingerprint);
        if (isRedelivering) throw createTimeoutError(group, dueRanges, limitMs);
        warnAboutMissingCommit(groupId, limitMs);
        return hasWaited;
      }

      await clock.sleep(POLL_INTERVAL_MS);
      hasWaited = true;
      const [latestGroup] = await this.groups.describe(groupId).catch(ignoreUnavailable);
      group = latestGroup ?? group;
    }
  }

  /** Whether a client of the group is connected, or is expected to rejoin. */
  isRunning(groupId: string): boolean {
    if (this.#findConnectedGroups().has(groupId) || this.#mayRejoin(groupId)) return true;
    // Between two sessions, a client may have only its connections to the leaders.
    return this.#lostCommits.ranges.hasGroup(groupId) && this.#hasFetchConnection(groupId);
  }

  get #redeliveredTotal(): number {
    return sum(this.#redeliveredCounts.values());
  }

  /** Waits for each group with redelivery turned on. Returns whether any was unfinished. */
  async #waitForEnabledGroups(
    connectedGroups: ReadonlySet<string>,
    timeoutMs: number,
  ): Promise<boolean> {
    let hasWaitedForAny = false;
    for (const group of await this.groups.describe()) {
      if (!this.isEnabled(group.groupId)) continue;
      const hasWaited = await this.waitForGroup(group, {
        timeoutMs,
        firstCommitTimeoutMs: getCommitTimeoutMs(findGroup(this.cluster, group.groupId)),
        wasRunning: connectedGroups.has(group.groupId),
      });
      hasWaitedForAny ||= hasWaited;
    }
    return hasWaitedForAny;
  }

  /** Ignores the records after `endOffsets`, and the partitions that are missing there. */
  #measureProgress(
    { groupId, partitions }: Group,
    endOffsets: ReadonlyMap<string, Offset>,
  ): GroupProgress {
    const dueRanges = this.#lostCommits.ranges
      .list(groupId)
      .filter((range) => range.from < (endOffsets.get(toPartitionName(range)) ?? 0));
    const hasCommittedOnce = partitions.every((partition) => {
      const endOffset = endOffsets.get(toPartitionName(partition));
      if (partition.unread === 0 || endOffset === undefined) return true;
      return partition.committedOffset !== null && partition.committedOffset >= endOffset;
    });
    return {
      isDone: hasCommittedOnce && dueRanges.length === 0 && this.#lostCommits.isSettled(groupId),
      dueRanges,
      fingerprint: JSON.stringify({
        endOffsets: [...endOffsets.values()],
        committedOffsets: partitions.map(({ committedOffset }) => committedOffset),
        dueRanges: dueRanges.map(({ from, state }) => ({ from, state })),
      }),
    };
  }

  /** A client whose session we have ended may close all its connections while it backs off. */
  #mayRejoin(groupId: string): boolean {
    const { traffic, platform } = this.cluster;
    const ranges = this.#lostCommits.ranges.list(groupId);
    if (!ranges.some(({ state }) => state === 'sessionEnded')) return false;
    const lastRequest = traffic.lastMemberRequests.get(groupId);
    if (lastRequest === undefined) return false;
    return platform.clock.monotonicMs() - lastRequest.timeMs < REJOIN_TIMEOUT_MS;
  }

  #hasFetchConnection(groupId: string): boolean {
    const { reads, connections } = this.cluster.traffic;
    for (const { consumer } of connections.values()) {
      if (consumer === undefined) continue;
      const partitions = [...consumer.topics.values()].flatMap((topic) => [...topic.values()]);
      if (partitions.some((progress) => isOnlyGroup(reads.getPossibleGroups(progress), groupId))) {
        return true;
      }
    }
    return false;
  }

  #findConnectedGroups(): Set<string> {
    const { connected, reconnecting } = this.cluster.traffic.consumers.members;
    return new Set([...connected, ...reconnecting].map(parseGroupIdOfMemberKey));
  }
}

/** Whether to keep waiting for a group that has disconnected with these records still due. */
function shouldAwaitRestart(
  dueRanges: readonly LostRange[],
  stalledMs: number,
  timeoutMs: number,
): boolean {
  // A service that crashes on a redelivered record must come back, or else fail the wait.
  if (dueRanges.some(({ state }) => state === 'refetched')) return true;
  // An exit after a rejection only gets a warning, so this limit must be below the timeout.
  const limitMs = Math.min(RESTART_TIMEOUT_MS, timeoutMs / 2);
  return stalledMs < limitMs && dueRanges.some(wasRejected);
}

function warnAboutStop(groupId: string, dueRanges: readonly LostRange[]): void {
  // Otherwise a wait for its output would time out without mentioning the rejection.
  if (dueRanges.some((range) => wasRejected(range) && range.state !== 'refetched')) {
    printWarning(
      `ottla: ${groupId} has stopped after ottla rejected the offsets of its transaction to ` +
        'deliver the records twice. A service must abort such a transaction, and try again.',
    );
    return;
  }

  const refetchedRanges = dueRanges.filter(({ state }) => state === 'refetched');
  if (refetchedRanges.length === 0) return;
  printWarning(
    `ottla: ${groupId} got ${formatRanges(refetchedRanges)} again, and stopped without a commit.`,
  );
}

function warnAboutMissingCommit(groupId: string, timeoutMs: number): void {
  printWarning(
    (language) =>
      `ottla: ${groupId} has not committed its records within ` +
      `${language.formatDuration(timeoutMs)}, so the test continues without their redelivery. ` +
      `If it is only slow, call ${language.formatName('waitForIdle')}().`,
  );
}

function createTimeoutError(
  group: Group,
  dueRanges: readonly LostRange[],
  timeoutMs: number,
): Error {
  return new OperatorError(
    (language) =>
      `${group.groupId} had to process ${formatRanges(dueRanges)} a second time, but has not ` +
      `committed that within ${language.formatDuration(timeoutMs)}. ` +
      `Look for an error in its log. The ${summarizeGroup(group)}.`,
  );
}

function formatRanges(ranges: readonly LostRange[]): string {
  return formatList(ranges.map((range) => `${toPartitionName(range)} from offset ${range.from}`));
}
