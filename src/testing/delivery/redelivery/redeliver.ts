/**
 * The helper `redeliver()`. Called after the input, it rolls back the group's commits and waits for
 * the second delivery. Called before the input, it applies to the rest of the test, and
 * `checkRedelivered` fails that test if nothing was redelivered.
 */
import { OperatorError } from '../../../base/operator-error';
import type { TestCluster } from '../../cluster';
import { describeGroupTopics } from '../../helpers/group-topics';
import type { GroupReader } from '../../helpers/groups';
import type { Group } from '../../helpers/types';
import { NotReadyError } from '../../helpers/wait';
import { DELIVERY_TIMEOUT_MS } from '../../wait-timeout';
import type { Redeliveries } from './redeliveries';

/** Runs the calls of `redeliver()`, and remembers those whose input was still to come. */
export class RedeliverHelper {
  /** By group id, the number of redelivered records when a call came before the input. */
  readonly #countsAtCall = new Map<string, number>();

  constructor(
    private readonly cluster: TestCluster,
    private readonly groups: GroupReader,
    private readonly redeliveries: Redeliveries,
  ) {}

  /**
   * Redelivers the group's records of this test, once `startingGroup` has resolved. Throws
   * OperatorError if the group has had input, but does not process it again.
   */
  async redeliver(
    groupId: string,
    startingGroup: Promise<Group>,
    timeoutMs: number,
  ): Promise<void> {
    const { redeliveries } = this;
    // The count is read first, because records can be redelivered while the group starts.
    const countAtCall = redeliveries.countRedelivered(groupId);
    let group = await startingGroup;
    // Without this wait, a commit in flight would be neither rolled back nor intercepted.
    if (group.unread !== 0 && this.#canRollBack(group)) {
      await redeliveries.waitForGroup(group, { timeoutMs });
      const [latestGroup] = await this.groups.describe(groupId);
      group = latestGroup ?? group;
    }

    const canRollBack = this.#canRollBack(group);
    redeliveries.enable(groupId);
    const committedRanges = await redeliveries
      .findCommittedRanges(group)
      .catch((error: unknown) => {
        redeliveries.disable(groupId);
        throw error;
      });
    const hasCommitted = committedRanges.length > 0;
    if (!hasCommitted) redeliveries.expectInput(groupId);

    // An unknown number of unread records, which is null, counts as input.
    const hasHadInput = hasCommitted || group.unread !== 0;
    if (!hasHadInput) {
      // Redelivery stays enabled for the rest of the test.
      this.#countsAtCall.set(groupId, countAtCall);
      return;
    }

    try {
      if (canRollBack) redeliveries.rewind(group, committedRanges);
      await redeliveries.waitForGroup(group, { timeoutMs });
    } finally {
      redeliveries.disable(groupId);
      redeliveries.markAwaited(groupId);
    }
    if (hasCommitted && !canRollBack) throw createTooLateError(group);
    this.#requireRedelivery(groupId, countAtCall);
  }

  /**
   * Throws OperatorError if a call before the input has redelivered nothing, because such a test
   * proves nothing. Checks each call once, for one group or by default for all.
   */
  async checkRedelivered(onlyGroupId?: string): Promise<void> {
    const calls = [...this.#countsAtCall].filter(
      ([groupId]) => onlyGroupId === undefined || groupId === onlyGroupId,
    );
    if (calls.length === 0) return;
    for (const [groupId] of calls) this.#countsAtCall.delete(groupId);

    try {
      await this.redeliveries.waitUntilSettled(DELIVERY_TIMEOUT_MS);
    } catch (error) {
      // A test may end with its nodes down. Nothing is delivered then.
      if (!(error instanceof NotReadyError)) throw error;
    }
    for (const [groupId, countAtCall] of calls) this.#requireRedelivery(groupId, countAtCall);
  }

  /** Kafka never rolls back what a share group has acknowledged or a transaction has committed. */
  #canRollBack({ groupId, type }: Group): boolean {
    if (type === 'share') return false;
    const { journal } = this.cluster.traffic;
    const filter = { api: 'TxnOffsetCommit', group: groupId } as const;
    return journal.find(filter).length === 0 && !journal.hasDropped(filter);
  }

  /** Disables redelivery and throws OperatorError, unless the count has grown since the call. */
  #requireRedelivery(groupId: string, countAtCall: number): void {
    if (this.redeliveries.countRedelivered(groupId) > countAtCall) return;
    this.redeliveries.disable(groupId);
    const problem =
      `redeliver: no record was redelivered to ${groupId}. The group must read records in this ` +
      'test, commit them, and keep running until they are redelivered.';
    throw new OperatorError([problem, ...describeGroupTopics(this.cluster, [groupId])].join('\n'));
  }
}

function createTooLateError({ groupId, type }: Group): Error {
  const manner = type === 'share' ? 'as a share group' : 'in a transaction';
  return new OperatorError(
    `redeliver: ${groupId} has already committed records ${manner}, and Kafka would never ` +
      'deliver those again. Call redeliver() before you produce the input.',
  );
}
