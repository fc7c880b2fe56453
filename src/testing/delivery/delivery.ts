/** The helpers that find lost and repeated messages. `types.ts` says what each one does. */
import { ArgumentError } from '../../base/argument-error';
import { OperatorError } from '../../base/operator-error';
import { printWarning } from '../../platform/process/host-process';
import type { TestCluster } from '../cluster';
import {
  BOOLEAN,
  check,
  checkFields,
  integer,
  NAME,
  NAMES,
  OBJECT,
  oneOf,
  WAIT_OPTIONS,
} from '../helpers/arguments';
import type { GroupReader } from '../helpers/groups';
import type { Group, WaitOptions } from '../helpers/types';
import { NotReadyError, pluralize, TimeoutError, waitFor } from '../helpers/wait';
import { findGroup, removeMember } from '../state/coordinated-groups';
import type { Faults } from '../traffic/faults';
import { DELIVERY_TIMEOUT_MS } from '../wait-timeout';
import { Check, OUTAGE_MS } from './check';
import { Redeliveries } from './redelivery';
import type {
  CheckReply,
  CheckRequest,
  CheckSettings,
  CheckStep,
  DeliveryCalls,
  RebalanceOptions,
} from './types';

const HINT_MS = 4000;
/** A paused consumer sends no Fetch. */
const FIRST_FETCH_MS = 3000;
const TOPICS = (value: unknown) =>
  Array.isArray(value) && !value.length ? undefined : NAMES(value);
const CHECK_OPTIONS = {
  group: NAME,
  outputs: TOPICS,
  sink: OBJECT,
  guarantee: oneOf(['at-least-once', 'exactly-once']),
  deadLetters: TOPICS,
  failFor: integer(1, ' (milliseconds)'),
  clientId: NAME,
  ...WAIT_OPTIONS,
};

interface Helpers {
  readonly waitTimeout: number;
  /** A timeout's error starts with `call`. */
  waitForGroup(
    id: string,
    options: WaitOptions & { members?: number },
    call: string,
  ): Promise<Group>;
}

export class Delivery implements DeliveryCalls {
  readonly #redeliveries: Redeliveries;
  /** The groups for which `redeliver` came before the input, with their counts at that time. */
  readonly #expected = new Map<string, number>();
  readonly #checks = new Map<number, Check>();
  #lastCheckId = 0;

  constructor(
    private readonly cluster: TestCluster,
    private readonly helpers: Helpers,
    private readonly groups: GroupReader,
    private readonly faults: Faults,
  ) {
    this.#redeliveries = new Redeliveries(cluster, groups);
  }

  onReset(): void {
    this.onNextTest();
    this.#redeliveries.onReset();
  }

  onNextTest(): void {
    this.#redeliveries.onNextTest();
    for (const id of this.#checks.keys()) this.#endCheck(id);
  }

  async afterRedeliveries<T>(read: () => Promise<T>): Promise<T> {
    const result = await this.#redeliveries.after(read, DELIVERY_TIMEOUT_MS);
    this.#redeliveries.unawaited.clear();
    return result;
  }

  async redeliver(groupId: string, options: WaitOptions = {}) {
    check('redeliver', 'group', groupId, NAME);
    checkFields('redeliver', 'options', options, WAIT_OPTIONS);
    const { timeout = DELIVERY_TIMEOUT_MS } = options;
    const redeliveries = this.#redeliveries;
    const before = redeliveries.repeated(groupId);
    let group = await this.#waitForGroup('redeliver', groupId, timeout);
    // Otherwise an in-flight commit would be neither rolled back nor discarded.
    if (group.unread !== 0 && this.#irreversibleCommitType(group) === undefined) {
      await redeliveries.catchUp(group, timeout);
      group = (await this.groups.describe(groupId))[0] ?? group;
    }
    const kind = this.#irreversibleCommitType(group);
    redeliveries.selected.add(groupId);
    const committed = await redeliveries.rewind(group, kind === undefined);
    if (committed === 0 && group.unread === 0) {
      this.#expected.set(groupId, before);
      return;
    }
    await redeliveries.catchUp(group, timeout).finally(() => {
      redeliveries.selected.delete(groupId);
      redeliveries.unawaited.delete(groupId);
    });
    if (committed > 0 && kind !== undefined) {
      throw new OperatorError(
        `redeliver: ${groupId} has already committed records ${kind}, and Kafka would never ` +
          'deliver those again. Call redeliver() before you produce the input.',
      );
    }
    if (redeliveries.repeated(groupId) === before) throw nothingRedeliveredError(groupId);
  }

  /** How the group commits, if Kafka never rolls such a commit back. */
  #irreversibleCommitType({ groupId, type }: Group): string | undefined {
    if (type === 'share') return 'as a share group';
    const { journal } = this.cluster.traffic;
    const filter = { api: 'TxnOffsetCommit', group: groupId } as const;
    const hasTransactions = journal.find(filter).length > 0 || journal.hasDropped(filter);
    return hasTransactions ? 'in a transaction' : undefined;
  }

  /** Most test runners time out long before `timeout`, and the error would then never be shown. */
  async #waitForGroup(method: string, groupId: string, timeout: number): Promise<Group> {
    const timer = this.cluster.platform.clock.setTimer(HINT_MS, () => {
      if (findGroup(this.cluster, groupId) !== undefined) return;
      printWarning(`ottla: ${method}() is still waiting, because there is no group ${groupId}.`);
    });
    const call = `${method}('${groupId}')`;
    return await this.helpers
      .waitForGroup(groupId, { timeout }, call)
      .finally(() => timer.cancel());
  }

  /** Runs at the end of a test, which proves nothing if `redeliver` redelivered nothing. */
  async checkRedelivered(groupId?: string): Promise<void> {
    if (groupId !== undefined) check('checkRedelivered', 'group', groupId, NAME);
    const expected = [...this.#expected].filter(([id]) => id === (groupId ?? id));
    if (expected.length === 0) return;
    for (const [id] of expected) this.#expected.delete(id);
    try {
      await this.#redeliveries.after(async () => undefined, DELIVERY_TIMEOUT_MS);
    } catch (error) {
      // A test may end with its nodes down. Nothing is delivered then.
      if (!(error instanceof NotReadyError)) throw error;
    }
    for (const [id, before] of expected) {
      if (this.#redeliveries.repeated(id) > before) continue;
      this.#redeliveries.selected.delete(id);
      throw nothingRedeliveredError(id);
    }
  }

  async waitForHeld(id: number, count = 1, options: WaitOptions = {}) {
    check('waitForRequests', 'count', count, integer(1));
    checkFields('waitForRequests', 'options', options, WAIT_OPTIONS);
    const { fault, held } = this.#hold('waitForRequests', id);
    const { timeout = this.helpers.waitTimeout } = options;
    const call = `waitForRequests(${count})`;
    return await waitFor({ timeout, clock: this.cluster.platform.clock, call }, () => {
      if (held.length >= count) return held.map((entry) => ({ ...entry }));
      const reason = '. Only the first request of each connection can be held';
      const requests = pluralize(held.length, 'request');
      const state = `the hold ${JSON.stringify(fault)} has held ${requests}`;
      throw new NotReadyError(held.length > 0 ? state + reason : state);
    });
  }

  async release(id: number, options: { readonly drop?: boolean } = {}) {
    checkFields('release', 'options', options, { drop: BOOLEAN });
    this.#hold('release', id).dropsHeld ||= options.drop === true;
    this.faults.remove(id);
  }

  #hold(method: string, id: number) {
    check(method, 'id', id, integer(1));
    const hold = this.faults.hold(id);
    if (hold === undefined) throw new ArgumentError(`${method}: there is no hold ${id}.`);
    return hold;
  }

  async rebalance(groupId: string, options: RebalanceOptions = {}): Promise<Group> {
    check('rebalance', 'group', groupId, NAME);
    checkFields('rebalance', 'options', options, { wait: BOOLEAN, ...WAIT_OPTIONS });
    const { timeout = DELIVERY_TIMEOUT_MS } = options;
    const wait = { timeout, clock: this.cluster.platform.clock, call: `rebalance('${groupId}')` };
    // If a member's first Fetch came after its removal, we could not attribute the connection to
    // its group.
    await waitFor({ ...wait, timeout: Math.min(timeout, FIRST_FETCH_MS) }, (isLast) => {
      if (!isLast && !this.cluster.traffic.reads.haveAllFetched(groupId, true))
        throw new NotReadyError();
    });
    const { coordinator, running, gone } = await waitFor(wait, () => {
      const group = findGroup(this.cluster, groupId);
      if (group !== undefined && group.running.length > 0) return group;
      throw new NotReadyError(`group ${groupId} has no running member`);
    });
    const memberIds = [...running, ...gone];
    await Promise.all(
      memberIds.map((memberId) => removeMember(coordinator, { groupId, memberId })),
    );
    if (options.wait === false) {
      return (await waitFor(wait, () => this.groups.describe(groupId)))[0] as Group;
    }
    const back = this.helpers.waitForGroup(
      groupId,
      { members: running.length, timeout },
      wait.call,
    );
    return await back.catch((error: unknown) => {
      if (!(error instanceof TimeoutError && this.faults.isHolding)) throw error;
      const advice = 'If a hold blocks a member, set the option wait to false.';
      throw new TimeoutError(`${error.message}\n${advice}`);
    });
  }

  async startCheck(options: CheckRequest): Promise<CheckStep> {
    const settings = settingsOf(options);
    // The client of an earlier check may have exited without cancelling it.
    for (const [id, { options: other }] of this.#checks) {
      if (other.group === options.group) this.#endCheck(id);
    }
    if (this.#redeliveries.isSelected(options.group)) {
      throw new OperatorError(
        'checkGuarantee: remove the call of redeliver(). The check redelivers by itself.',
      );
    }
    const { cluster, groups } = this;
    const id = ++this.#lastCheckId;
    const started = this.#waitForGroup('checkGuarantee', options.group, settings.timeout);
    const running = new Check(settings, cluster, started, groups, this.#redeliveries);
    this.#checks.set(id, running);
    return await this.#nextStep(id, running);
  }

  async continueCheck(id: number, options: CheckReply = {}): Promise<CheckStep> {
    check('continueCheck', 'id', id, integer(1));
    checkFields('continueCheck', 'options', options, { count: true, cancel: BOOLEAN });
    const running = this.#checks.get(id);
    if (options.cancel) {
      this.#endCheck(id);
      return { id };
    }
    if (running === undefined) {
      throw new OperatorError(`Check ${id} is not running. A reset or the next test ends it.`);
    }
    return await this.#nextStep(id, running, options);
  }

  /** A report or an error ends the check. */
  async #nextStep(id: number, { callbacks, result }: Check, reply?: CheckReply) {
    let step: CheckStep = { id };
    try {
      if (reply !== undefined) callbacks.complete(reply.count);
      step = { id, ...(await Promise.race([callbacks.next, result])) };
      return step;
    } finally {
      if (step.action === undefined) this.#endCheck(id);
    }
  }

  #endCheck(id: number): void {
    this.#checks.get(id)?.end();
    this.#checks.delete(id);
  }
}

function settingsOf(options: CheckRequest): CheckSettings {
  checkFields('checkGuarantee', 'options', options, CHECK_OPTIONS);
  for (const name of ['group', 'guarantee'] as const) {
    check('checkGuarantee', `options.${name}`, options[name], CHECK_OPTIONS[name]);
  }
  const {
    sink,
    outputs = [],
    deadLetters = [],
    timeout = DELIVERY_TIMEOUT_MS,
    failFor = OUTAGE_MS,
  } = options;
  if (sink !== undefined) check('checkGuarantee', 'options.sink.canFail', sink.canFail, BOOLEAN);
  else if (outputs.length === 0) {
    throw new ArgumentError('checkGuarantee: set the option outputs, the option sink, or both.');
  }
  const both = outputs.find((topic) => deadLetters.includes(topic));
  if (both !== undefined) {
    throw new ArgumentError(`checkGuarantee: ${both} is in the options outputs and deadLetters.`);
  }
  return { ...options, outputs, deadLetters, timeout, failFor };
}

const nothingRedeliveredError = (groupId: string) =>
  new OperatorError(
    `redeliver: no record was redelivered to ${groupId}. The group must read records in this ` +
      'test, commit them, and keep running until they are redelivered.',
  );
