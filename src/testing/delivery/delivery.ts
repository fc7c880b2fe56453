/**
 * The broker's entry points for the helpers that find lost and repeated messages: checks,
 * redeliveries, holds and rebalances. `types.ts` documents them for users.
 */
import { ArgumentError } from '../../base/argument-error';
import { describeCall, formatText, type Language, type Text } from '../../base/language';
import { OperatorError } from '../../base/operator-error';
import { pluralize } from '../../base/pluralize';
import { printWarning } from '../../platform/process/host-process';
import type { TestCluster } from '../cluster';
import { BOOLEAN, check, checkFields, integer, NAME, WAIT_OPTIONS } from '../helpers/arguments';
import { describeGroupTopics } from '../helpers/group-topics';
import type { GroupReader } from '../helpers/groups';
import type { Group, JournalEntry, WaitOptions } from '../helpers/types';
import { NotReadyError, onOwnLine, TimeoutError, type Wait, waitFor } from '../helpers/wait';
import { findGroup, removeMember } from '../state/coordinated-groups';
import type { Faults } from '../traffic/faults';
import { DELIVERY_TIMEOUT_MS } from '../wait-timeout';
import { type Check, startCheck } from './check/check';
import { resolveSettings } from './check/settings';
import { RedeliverHelper } from './redelivery/redeliver';
import { Redeliveries } from './redelivery/redeliveries';
import type { CheckReply, CheckRequest, CheckStep, DeliveryCalls, RebalanceOptions } from './types';

/** A missing group is reported before a test runner's usual timeout of 5 s hides the error. */
const MISSING_GROUP_WARNING_MS = 4000;
/** A rebalance waits only this long for a member's first Fetch, because a paused one sends none. */
const FIRST_FETCH_TIMEOUT_MS = 3000;

/** What this module needs from the other helpers. */
interface Helpers {
  /** The default timeout of waits, in milliseconds. */
  readonly waitTimeout: number;
  /** Waits until the group is running. The error of a timeout starts with `call`. */
  waitForGroup(
    groupId: string,
    options: WaitOptions & { members?: number },
    call: Text,
  ): Promise<Group>;
}

/** Validates the arguments of these helpers and runs them. It is created on their first use. */
export class Delivery implements DeliveryCalls {
  readonly #redeliveries: Redeliveries;
  readonly #redeliverHelper: RedeliverHelper;
  /** The running checks by id, at most one for each group. */
  readonly #checks = new Map<number, Check>();
  #lastCheckId = 0;

  constructor(
    private readonly cluster: TestCluster,
    private readonly helpers: Helpers,
    private readonly groups: GroupReader,
    private readonly faults: Faults,
  ) {
    this.#redeliveries = new Redeliveries(cluster, groups);
    this.#redeliverHelper = new RedeliverHelper(cluster, groups, this.#redeliveries);
  }

  onReset(): void {
    this.onNextTest();
    this.#redeliveries.onReset();
  }

  /** Cancels the checks that the previous test has left running. */
  onNextTest(): void {
    this.#redeliveries.onNextTest();
    for (const id of this.#checks.keys()) this.#endCheck(id);
  }

  /** Returns a result of `read` that includes the effects of all pending redeliveries. */
  async afterRedeliveries<T>(read: () => Promise<T>): Promise<T> {
    const result = await this.#redeliveries.readWhenSettled(read, DELIVERY_TIMEOUT_MS);
    this.#redeliveries.markAllAwaited();
    return result;
  }

  /** Makes the group process its records of this test twice. */
  async redeliver(groupId: string, options: WaitOptions = {}): Promise<void> {
    check('redeliver', 'group', groupId, NAME);
    checkFields('redeliver', 'options', options, WAIT_OPTIONS);
    const { timeout = DELIVERY_TIMEOUT_MS } = options;
    const startingGroup = this.#waitForGroupOrWarn('redeliver', groupId, timeout);
    await this.#redeliverHelper.redeliver(groupId, startingGroup, timeout);
  }

  /** Rejects at the end of a test in which `redeliver` has redelivered nothing. */
  async checkRedelivered(groupId?: string): Promise<void> {
    if (groupId !== undefined) check('checkRedelivered', 'group', groupId, NAME);
    await this.#redeliverHelper.checkRedelivered(groupId);
  }

  /** Waits until a hold has `count` requests. Users call it as `Hold.waitForRequests`. */
  async waitForHeld(id: number, count = 1, options: WaitOptions = {}): Promise<JournalEntry[]> {
    check('waitForRequests', 'count', count, integer(1));
    checkFields('waitForRequests', 'options', options, WAIT_OPTIONS);
    const { options: fault, heldRequests } = this.#getHold('waitForRequests', id);
    const { timeout = this.helpers.waitTimeout } = options;

    const call = describeCall('waitForRequests', count);
    const explain = async () => describeGroupTopics(this.cluster).map(onOwnLine);
    const wait = { timeout, clock: this.cluster.platform.clock, call, explain };
    return await waitFor(wait, () => {
      if (heldRequests.length >= count) return heldRequests.map((entry) => ({ ...entry }));
      const requests = pluralize(heldRequests.length, 'request');
      const formatState = (language: Language) =>
        `the hold ${language.formatFault(fault)} has held ${requests}`;
      if (heldRequests.length === 0) throw new NotReadyError(formatState);
      throw new NotReadyError(
        (language) =>
          `${formatState(language)}. Only the first request of each connection can be held`,
      );
    });
  }

  /** Ends a hold. Its requests take effect, or with `drop`, their connections are closed. */
  async release(id: number, options: { readonly drop?: boolean } = {}): Promise<void> {
    checkFields('release', 'options', options, { drop: BOOLEAN });
    const hold = this.#getHold('release', id);
    if (options.drop) hold.dropOnRemove();
    this.faults.remove(id);
  }

  /** Ends the sessions of all members of the group, and by default waits until they are back. */
  async rebalance(groupId: string, options: RebalanceOptions = {}): Promise<Group> {
    check('rebalance', 'group', groupId, NAME);
    checkFields('rebalance', 'options', options, { wait: BOOLEAN, ...WAIT_OPTIONS });
    const { timeout = DELIVERY_TIMEOUT_MS, wait: waitsForRejoin = true } = options;
    // The timeout applies to each of the waits below, not to their sum.
    const wait = { timeout, clock: this.cluster.platform.clock, call: `rebalance('${groupId}')` };

    await this.#waitForFirstFetches(groupId, wait);
    const memberCount = await this.#removeMembers(groupId, wait);
    if (!waitsForRejoin) {
      const [group] = await waitFor(wait, () => this.groups.describe(groupId));
      // A group outlives its members, unless a client deletes it at this very moment.
      if (group === undefined) throw new OperatorError(`${wait.call}: the group was deleted.`);
      return group;
    }

    try {
      return await this.helpers.waitForGroup(groupId, { members: memberCount, timeout }, wait.call);
    } catch (error) {
      if (!(error instanceof TimeoutError && this.faults.isHolding)) throw error;
      const { parts } = error;
      const advice = 'If a hold blocks a member, set the option wait to false.';
      throw new TimeoutError({
        ...parts,
        outcome: (language) => `${formatText(parts.outcome, language)}\n${advice}`,
      });
    }
  }

  /** Starts a check, and runs it until it first needs one of the user's functions. */
  async startCheck(options: CheckRequest): Promise<CheckStep> {
    const settings = resolveSettings(options);
    // The client of an earlier check may have exited without cancelling it.
    for (const [id, { groupId }] of this.#checks) {
      if (groupId === settings.group) this.#endCheck(id);
    }
    if (this.#redeliveries.isEnabled(settings.group)) {
      throw new OperatorError(
        (language) =>
          `${language.formatName('checkGuarantee')}: remove the call of redeliver(). ` +
          'The check redelivers by itself.',
      );
    }

    const { cluster, groups } = this;
    const environment = { cluster, groups, redeliveries: this.#redeliveries };
    const startingGroup = this.#waitForGroupOrWarn(
      'checkGuarantee',
      settings.group,
      settings.timeout,
    );
    const runningCheck = startCheck(settings, environment, startingGroup);
    this.#lastCheckId += 1;
    this.#checks.set(this.#lastCheckId, runningCheck);
    return await this.#runToNextStep(this.#lastCheckId, runningCheck);
  }

  /** Passes the result of the user's function to a check, and runs it until its next step. */
  async continueCheck(id: number, options: CheckReply = {}): Promise<CheckStep> {
    check('continueCheck', 'id', id, integer(1));
    // `Callbacks.complete` validates `count`, because only some steps need it.
    checkFields('continueCheck', 'options', options, { count: true, cancel: BOOLEAN });
    if (options.cancel) {
      this.#endCheck(id);
      return { id };
    }

    const runningCheck = this.#checks.get(id);
    if (runningCheck === undefined) {
      throw new OperatorError(`Check ${id} is not running. A reset or the next test ends it.`);
    }
    return await this.#runToNextStep(id, runningCheck, options);
  }

  /** Resumes a check with `reply`, which its first step lacks. A report or any error ends it. */
  async #runToNextStep(
    id: number,
    { callbacks, report }: Check,
    reply?: CheckReply,
  ): Promise<CheckStep> {
    try {
      if (reply !== undefined) callbacks.complete(reply.count);
      const callOrReport = await Promise.race([callbacks.nextCall, report]);
      if ('action' in callOrReport) return { id, ...callOrReport };
      this.#endCheck(id);
      return { id, report: callOrReport };
    } catch (error) {
      this.#endCheck(id);
      throw error;
    }
  }

  #endCheck(id: number): void {
    this.#checks.get(id)?.end();
    this.#checks.delete(id);
  }

  async #waitForGroupOrWarn(method: string, groupId: string, timeoutMs: number): Promise<Group> {
    const warningTimer = this.cluster.platform.clock.setTimer(MISSING_GROUP_WARNING_MS, () => {
      if (findGroup(this.cluster, groupId) !== undefined) return;
      printWarning(
        (language) =>
          `ottla: ${language.formatName(method)}() is still waiting, ` +
          `because there is no group ${groupId}.`,
      );
    });
    try {
      const call = describeCall(method, groupId);
      return await this.helpers.waitForGroup(groupId, { timeout: timeoutMs }, call);
    } finally {
      warningTimer.cancel();
    }
  }

  #getHold(method: string, id: number) {
    check(method, 'id', id, integer(1));
    const hold = this.faults.findHold(id);
    if (hold !== undefined) return hold;
    throw new ArgumentError(
      (language) => `${language.formatName(method)}: there is no hold ${id}.`,
    );
  }

  /** If a member's first Fetch came after its removal, we could not attribute it to its group. */
  async #waitForFirstFetches(groupId: string, wait: Wait): Promise<void> {
    const { reads } = this.cluster.traffic;
    const timeout = Math.min(wait.timeout, FIRST_FETCH_TIMEOUT_MS);
    await waitFor({ ...wait, timeout }, (isLastAttempt) => {
      if (isLastAttempt || reads.haveAllFetched(groupId, { acceptsAmbiguousFetch: true })) return;
      throw new NotReadyError();
    });
  }

  /** Waits for a running member, and removes all members. Returns how many were running. */
  async #removeMembers(groupId: string, wait: Wait): Promise<number> {
    const { coordinator, runningMemberIds, disconnectedMemberIds } = await waitFor(wait, () => {
      const group = findGroup(this.cluster, groupId);
      if (group !== undefined && group.runningMemberIds.length > 0) return group;
      throw new NotReadyError(`group ${groupId} has no running member`);
    });
    const memberIds = [...runningMemberIds, ...disconnectedMemberIds];
    await Promise.all(
      memberIds.map((memberId) => removeMember(coordinator, { groupId, memberId })),
    );
    return runningMemberIds.length;
  }
}
