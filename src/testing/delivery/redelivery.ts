/** Tracks which groups get redeliveries, counts the records, and waits for them. */
import { OperatorError } from '../../base/operator-error';
import { printWarning } from '../../platform/process/host-process';
import { partitionName } from '../../tools/admin/cluster-client';
import type { TestCluster } from '../cluster';
import type { GroupReader } from '../helpers/groups';
import { noneIfUnavailable } from '../helpers/messages';
import { Nodes } from '../helpers/nodes';
import type { Group } from '../helpers/types';
import { formatList, groupSummary } from '../helpers/wait';
import { REJOIN_TIMEOUT_MS } from '../idle/inputs';
import { type CoordinatedGroup, findGroup } from '../state/coordinated-groups';
import { ExpiredLocks } from './expired-locks';
import {
  commitTimeoutMs,
  LostCommits,
  type RedeliveryContext,
  type RepeatedRange,
} from './lost-commits';

/** The output of one group can be the input of the next. Traffic that never ends must not block. */
const MAX_ROUNDS = 5;
/** Some services replace their consumer after a rejected transaction. Others may exit. */
const RESTART_MS = 10_000;
const POLL_MS = 10;

export class Redeliveries implements RedeliveryContext {
  /** The groups whose next records must be redelivered. */
  readonly selected = new Set<string>();
  /** The groups under a check, which controls their redelivery itself. */
  readonly checked = new Set<string>();
  /** The groups with redeliveries since the test's last wait. */
  readonly unawaited = new Set<string>();
  readonly #warned = new Set<string>();
  readonly #counts = new Map<string, number>();
  readonly #commits: LostCommits;
  readonly #locks = new ExpiredLocks(this);
  /** The state in which a wait for each group last timed out. */
  readonly #stuck = new Map<string, string>();

  constructor(
    private readonly cluster: TestCluster,
    private readonly groups: GroupReader,
  ) {
    this.#commits = new LostCommits(cluster, this);
    cluster.traffic.addStage(this.#locks);
    cluster.traffic.addStage(this.#commits);
  }

  repeated(groupId: string): number {
    return this.#counts.get(groupId) ?? 0;
  }

  isSelected(groupId: string): boolean {
    return this.selected.has(groupId);
  }

  onRepeated(group: string, count: number): void {
    if (count === 0) return;
    if (!this.checked.has(group)) this.unawaited.add(group);
    this.#counts.set(group, this.repeated(group) + count);
  }

  find(groupId: string): CoordinatedGroup | undefined {
    return findGroup(this.cluster, groupId);
  }

  onReset(): void {
    for (const part of [this.selected, this.#commits, this.#locks, this.#stuck]) part.clear();
  }

  onNextTest(): void {
    this.selected.clear();
    const due = this.#commits.groupIds.filter((groupId) => this.isRunning(groupId));
    for (const groupId of [...this.unawaited, ...due]) {
      if (this.#warned.has(groupId)) continue;
      this.#warned.add(groupId);
      printWarning(
        `ottla: a test did not wait for the second delivery of ${groupId}, so its assertions may ` +
          `have come too early. Call waitForIdle('${groupId}') before them.`,
      );
    }
    this.unawaited.clear();
    this.#commits.restore();
  }

  /** Repeats `read` until no redelivery has happened in the meantime or is pending. */
  async after<T>(read: () => Promise<T>, timeout: number): Promise<T> {
    if (this.selected.size === 0) return await read();
    const running = this.#connectedGroups;
    for (let round = 1; ; round++) {
      const before = JSON.stringify([...this.#counts]);
      const result = await read();
      if (round > MAX_ROUNDS) return result;
      let hasWaited = false;
      for (const group of await this.groups.describe()) {
        if (!this.isSelected(group.groupId)) continue;
        const commitTimeout = commitTimeoutMs(this.find(group.groupId));
        if (await this.catchUp(group, timeout, commitTimeout, running.has(group.groupId))) {
          hasWaited = true;
        }
      }
      if (!hasWaited && before === JSON.stringify([...this.#counts])) return result;
    }
  }

  /**
   * Waits until the group has twice committed the records that its topics have now, or until its
   * clients are gone. Returns whether it had to wait. A second commit may take `timeout`, and a
   * first one `commitTimeout`. Both restart with each commit. `wasRunning` says that the group was
   * running when the test began to wait.
   */
  async catchUp(first: Group, timeout: number, commitTimeout = timeout, wasRunning = true) {
    const { groupId } = first;
    const { clock } = this.cluster.platform;
    const ends = new Map(first.partitions.map((one) => [partitionName(one), one.endOffset]));
    let [group, progress, progressMs] = [first, '', 0];
    for (let hasWaited = false; ; hasWaited = true) {
      const due = this.#commits
        .of(groupId)
        .filter((one) => one.from < (ends.get(partitionName(one)) ?? 0));
      const hasRead = group.partitions.every(
        (one) =>
          one.unread === 0 || (one.committedOffset ?? -1) >= (ends.get(partitionName(one)) ?? -1),
      );
      if (hasRead && due.length === 0 && this.#commits.isSettled(groupId)) return hasWaited;
      const offsets = group.partitions.map(({ committedOffset }) => committedOffset);
      const steps = due.map(({ from, phase }) => [from, phase]);
      const state = JSON.stringify([[...ends.values()], offsets, steps]);
      if (this.#stuck.get(groupId) === state) return hasWaited;
      if (state !== progress) [progress, progressMs] = [state, clock.monotonicMs()];
      const idleMs = clock.monotonicMs() - progressMs;
      // A test may stop its own consumer, but rarely during a wait, so assume that it crashed.
      const mayRestart = ({ aborts, phase }: RepeatedRange) =>
        phase === 'fetched' || (aborts > 0 && idleMs < Math.min(RESTART_MS, timeout / 2));
      if (!this.isRunning(groupId) && !(wasRunning && due.some(mayRestart))) {
        if (due.length > 0) this.#stuck.set(groupId, state);
        warnOfStop(groupId, due);
        return hasWaited;
      }
      wasRunning = true;
      if (idleMs >= (due.length > 0 ? timeout : commitTimeout)) {
        this.#stuck.set(groupId, state);
        if (due.length > 0) {
          throw new OperatorError(
            `${groupId} had to process ${listRanges(due)} a second time, but has not committed ` +
              `that within ${timeout} ms. Look for an error in its log. ` +
              `The ${groupSummary(group)}.`,
          );
        }
        printWarning(
          `ottla: ${groupId} has not committed its records within ${commitTimeout} ms, so the ` +
            'test continues without their redelivery. If it is only slow, call waitForIdle().',
        );
        return hasWaited;
      }
      await clock.sleep(POLL_MS);
      group = (await this.groups.describe(groupId).catch(noneIfUnavailable))[0] ?? group;
    }
  }

  /** Rolls back the group's commits in this test. Returns the number of records. */
  async rewind({ groupId, partitions, members }: Group, isAllowed: boolean): Promise<number> {
    const { reads, endsBeforeTest } = this.cluster.traffic;
    const ranges = [];
    for (const start of reads.of(groupId, new Nodes(this.cluster).image)) {
      const name = partitionName(start);
      const offset = partitions.find((one) => partitionName(one) === name)?.committedOffset ?? 0;
      const from = Math.max(start.offset ?? offset, endsBeforeTest.get(name) ?? 0);
      const count = await this.#commits.count(start, from, offset);
      if (count > 0) ranges.push({ ...start, offset, from, count });
    }
    // The input is still to come, but a Fetch that is already waiting may not pass our stage.
    if (ranges.length === 0) this.#commits.startFirstDelivery(groupId);
    // All at once, because a heartbeat in between would end the session twice.
    for (const { topic, partition, offset, from } of isAllowed ? ranges : []) {
      const owner = members.find(({ assignment }) => assignment[topic]?.includes(partition));
      const ids = { groupId, memberId: owner?.memberId ?? '' };
      this.#commits.lose(ids, { topic, partition, offset }, from).isRewound = true;
    }
    return ranges.reduce((total, { count }) => total + count, 0);
  }

  /** Whether a client of the group is connected, or is expected to rejoin. */
  isRunning(groupId: string): boolean {
    const { reads, connections } = this.cluster.traffic;
    if (this.#connectedGroups.has(groupId) || this.#mayRejoin(groupId)) return true;
    // Between two sessions, a client may have only its connections to the leaders.
    if (this.#commits.of(groupId).length === 0) return false;
    return [...connections.values()]
      .flatMap(({ consumer }) => [...(consumer?.topics.values() ?? [])])
      .flatMap((partitions) => [...partitions.values()])
      .some((at) => reads.groupsOf(at).join() === groupId);
  }

  /** A client whose session we have ended may close all its connections while it backs off. */
  #mayRejoin(groupId: string): boolean {
    const { traffic, platform } = this.cluster;
    if (!this.#commits.of(groupId).some(({ phase }) => phase === 'ended')) return false;
    const last = traffic.lastMemberRequests.get(groupId);
    return last !== undefined && platform.clock.monotonicMs() - last.timeMs < REJOIN_TIMEOUT_MS;
  }

  get #connectedGroups(): Set<string> {
    const { connected, reconnecting } = this.cluster.traffic.consumers.members;
    return new Set([...connected, ...reconnecting].map((key) => JSON.parse(key)[0]));
  }
}

function warnOfStop(groupId: string, due: readonly RepeatedRange[]): void {
  // Otherwise a wait for its output would time out without mentioning the rejection.
  if (due.some(({ aborts, phase }) => aborts > 0 && phase !== 'fetched')) {
    printWarning(
      `ottla: ${groupId} has stopped after ottla rejected the offsets of its transaction to ` +
        'deliver the records twice. A service must abort such a transaction, and try again.',
    );
    return;
  }
  const fetched = due.filter(({ phase }) => phase === 'fetched');
  if (fetched.length === 0) return;
  printWarning(`ottla: ${groupId} got ${listRanges(fetched)} again, and stopped without a commit.`);
}

const listRanges = (repeats: readonly RepeatedRange[]): string =>
  formatList(repeats.map((one) => `${partitionName(one)} from offset ${one.from}`));
