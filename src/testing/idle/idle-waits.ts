/**
 * Waits until the user's services are idle, as `pending-work.ts` defines it. `waitForIdle()`,
 * assertions, resets and snapshots all wait here, and differ in what they do if a service stays
 * busy.
 */
import { BoundedMap } from '../../base/bounded-map';
import type { IdleHelper, Text } from '../../base/language';
import { printWarning } from '../../platform/process/host-process';
import type { TestCluster } from '../cluster';
import type { Diagnostics } from '../helpers/diagnostics';
import type { IdleOptions, WaitForIdleOptions } from '../helpers/types';
import { NotReadyError, onOwnLine, type Wait, waitFor } from '../helpers/wait';
import { RunningNodes } from '../state/running-nodes';
import { describeSlowCommit, suggestRemedies } from './descriptions';
import { describeMissingInput, warnAboutSimilarTopics } from './missing-input';
import { listBusyGroups, type PendingRecords } from './pending-work';
import { MAX_ROUNDS, Progress } from './progress';
import {
  isTurnedOff,
  listExactGroups,
  resolveScope,
  type Scope,
  type ScopeDefaults,
} from './scope';
import { StallTimer } from './stall-timer';

/** The error of a timeout has a diagnosis for at most this many groups. */
const MAX_DIAGNOSED_GROUPS = 3;
/** A shared broker can warn about any number of groups. Beyond this, old warnings may repeat. */
const MAX_REMEMBERED_WARNINGS = 1000;
const TURNED_OFF_WARNING: Text = (language) =>
  `ottla: ${language.formatName('waitForIdle')}() did not wait, because the option groups ` +
  'leaves no group to wait for. Remove that option, or pass the groups to this call.';

/** What the waits need from the other helpers. */
interface IdleDependencies {
  /** The default timeout of waits, in milliseconds. */
  readonly waitTimeout: number;
  /** Whether a hold, a fault or an outage of the test can keep a service from finishing. */
  isServiceBlocked(): boolean;
  /** Runs `read` when no redelivery is pending. */
  afterRedeliveries<T>(read: () => Promise<T>): Promise<T>;
  readonly diagnostics: Pick<Diagnostics, 'diagnoseGroups' | 'diagnoseAll' | 'saveFailures'>;
}

/** The settings of the broker that apply to all waits. */
export interface IdleDefaults extends ScopeDefaults {
  /** Resets and snapshots give up after this time without a commit or a write. 0 means no wait. */
  readonly quietPeriodMs: number;
}

/** The waits of one cluster. It outlives tests, so that it can print a warning only once. */
export class IdleWaits {
  readonly #printedWarnings = new BoundedMap<string, true>(MAX_REMEMBERED_WARNINGS);

  constructor(
    private readonly cluster: TestCluster,
    private readonly defaults: IdleDefaults,
    private readonly helpers: IdleDependencies,
  ) {}

  /** The ids in the broker's option `groups`, without patterns and ignored groups. */
  get namedGroups(): readonly string[] {
    return listExactGroups(resolveScope(this.defaults));
  }

  /** Waits for idle. Times out if a service stays busy, or if none gets the test's messages. */
  async waitForIdle(wait: Wait & WaitForIdleOptions): Promise<void> {
    const scope = resolveScope(this.defaults, wait);
    if (isTurnedOff(scope)) {
      // A call that passes `groups` itself has turned the wait off on purpose.
      if (wait.groups === undefined) this.#warnOnce('off', TURNED_OFF_WARNING);
      return;
    }

    const progress = this.#createProgress(scope);
    const explain = () => this.#explainTimeout('waitForIdle', progress);
    await waitFor({ ...wait, explain }, async () => {
      await this.helpers.afterRedeliveries(() => progress.update());
      const inputProblem = wait.allowNoInput ? undefined : describeMissingInput(progress);
      // A service may still join or pass the test's messages on, and then needs all rounds.
      if (inputProblem !== undefined) progress.resetRoundCount();
      progress.throwIfBusy();
      if (inputProblem !== undefined) throw new NotReadyError(inputProblem);
    });

    this.#warnIfOutOfRounds(progress);
    if (!wait.allowNoInput) warnAboutSimilarTopics(progress);
  }

  /** Waits for idle, unless the test itself blocks a service. Times out if one stays busy. */
  async beforeAssertion(wait: Wait & IdleOptions): Promise<void> {
    const scope = resolveScope(this.defaults, wait);
    if (isTurnedOff(scope)) return;

    const progress = this.#createProgress(scope);
    const explain = () => this.#explainTimeout('expectMessages', progress);
    await waitFor({ ...wait, explain }, async () => {
      if (this.helpers.isServiceBlocked()) return;
      await this.helpers.afterRedeliveries(() => progress.update());
      progress.throwIfBusy();
    });
    this.#warnIfOutOfRounds(progress);
  }

  /** Waits for idle, and then saves the failures of clients, which the reset would erase. */
  async beforeReset(quietPeriodMs = this.defaults.quietPeriodMs): Promise<void> {
    const busyReason = await this.#waitWhileProgressing(quietPeriodMs, () => false);
    if (busyReason !== undefined) this.#warnAboutBusyReset(busyReason);
    await this.helpers.diagnostics.saveFailures();
  }

  /** Waits for idle as a reset does, unless the test itself blocks a service. */
  async beforeSnapshot(): Promise<void> {
    const isBlocked = () => this.helpers.isServiceBlocked();
    const busyReason = await this.#waitWhileProgressing(this.defaults.quietPeriodMs, isBlocked);
    if (busyReason !== undefined) this.#warnAboutBusySnapshot(busyReason);
  }

  /**
   * Waits for idle as long as the services make progress, or until `shouldStop` is true. If it
   * gives up, it returns what is still pending, because an error would fail a test that is not at
   * fault.
   */
  async #waitWhileProgressing(
    quietPeriodMs: number,
    shouldStop: () => boolean,
  ): Promise<string | undefined> {
    const scope = { ...resolveScope(this.defaults), isReset: true };
    if (quietPeriodMs === 0 || isTurnedOff(scope)) return undefined;

    const { clock } = this.cluster.platform;
    const progress = this.#createProgress(scope);
    const stallTimer = new StallTimer(clock);
    const wait = { call: 'reset()', clock, timeout: this.helpers.waitTimeout };
    return waitFor(wait, async (isLastAttempt) => {
      if (shouldStop()) return undefined;
      // A poll can miss what happens while it runs, so only the time before it counts as quiet.
      const pollStartMs = clock.monotonicMs();
      try {
        await progress.update();
        // Without a group, no service can react to a pending write or transaction.
        if (progress.state.groups.length > 0) progress.throwIfBusy();
        return undefined;
      } catch (error) {
        if (!(error instanceof NotReadyError)) throw error;
        stallTimer.observe(this.#fingerprintActivity(progress));
        const isStalled = pollStartMs - stallTimer.lastChangeMs >= quietPeriodMs;
        if (!isLastAttempt && !isStalled) throw error;
        return error.message;
      }
    });
  }

  #createProgress(scope: Scope): Progress {
    return new Progress(this.cluster, scope, (records) =>
      this.#warnAboutSlowCommit(records, scope),
    );
  }

  /** Returns a string that changes with each commit that makes progress, and with each write. */
  #fingerprintActivity({ state, scope }: Progress): string {
    const { runningBrokers, platform } = this.cluster;
    const nodes = new RunningNodes(() => runningBrokers, platform.clock);
    const endOffsets = nodes.usedTopicLogs
      .filter(({ topic }) => !scope.ignoresTopic(topic))
      .map(({ endOffset }) => endOffset);
    const pendingRecords = state.work.filter((item) => 'from' in item);
    const positions = pendingRecords.map(({ from }) => from);
    return JSON.stringify({ positions, endOffsets });
  }

  async #explainTimeout(helper: IdleHelper, { state, scope }: Progress): Promise<Text[]> {
    const { work, completedRounds, groups, hasNewRecords } = state;
    const facts: Text[] = [];
    if (work.length > 0) {
      // One round for each stage of a pipeline is normal.
      const hasExtraRounds = completedRounds > 0 && completedRounds >= groups.length;
      if (hasExtraRounds && hasNewRecords) {
        facts.push(onOwnLine('New records arrived during the wait.'));
      }
      facts.push((language) => suggestRemedies(work, helper, language).map(onOwnLine).join(''));
    }

    const { diagnostics } = this.helpers;
    const busyGroupIds = listBusyGroups(work);
    const groupIds = new Set(busyGroupIds.length > 0 ? busyGroupIds : listExactGroups(scope));
    const diagnosis =
      groupIds.size > 0
        ? await diagnostics.diagnoseGroups([...groupIds].slice(0, MAX_DIAGNOSED_GROUPS))
        : await diagnostics.diagnoseAll([]);
    return [...facts, ...diagnosis.map(onOwnLine)];
  }

  #warnAboutSlowCommit(records: PendingRecords, scope: Scope): void {
    const { groupId, isConnected } = records.group;
    // The warning about a disconnected group states its time to rejoin. Named groups and resets
    // have no such time limit.
    const hasRejoinTimeout = scope.groups === undefined && !scope.isReset;
    if (!isConnected && !hasRejoinTimeout) return;

    const warning = describeSlowCommit(records);
    const key = isConnected ? `slow ${groupId}` : `disconnected ${groupId}`;
    if (warning !== undefined) this.#warnOnce(key, warning);
  }

  #warnAboutBusyReset(reason: string): void {
    this.#warnOnce(
      'reset',
      (language) =>
        `ottla: a reset gave up waiting, so output may reach later tests: ${reason}. ` +
        `If this is your service, call ${language.formatName('waitForIdle')}() at the end of the ` +
        `test, or raise the option ${language.formatName('resetQuietPeriod')}. ` +
        `Otherwise add its group to the option ${language.formatName('ignoreGroups')}. ` +
        "For a client that commits on a timer, see ottla's docs/guides/clients.md.",
    );
  }

  #warnAboutBusySnapshot(reason: string): void {
    this.#warnOnce(
      'snapshot',
      (language) =>
        `ottla: a snapshot gave up waiting, so each restore may repeat output: ${reason}. ` +
        `If this is your service, call ${language.formatName('waitForIdle')}() before the ` +
        `snapshot. Otherwise add its group to the option ${language.formatName('ignoreGroups')}.`,
    );
  }

  #warnIfOutOfRounds({ state }: Progress): void {
    if (state.completedRounds < MAX_ROUNDS) return;
    this.#warnOnce(
      'rounds',
      (language) =>
        'ottla: records kept arriving, so a wait for idle ended after the groups had caught up ' +
        `${MAX_ROUNDS} times. Add the topics of periodic producers to the option ` +
        `${language.formatName('ignoreTopics')}.`,
    );
  }

  #warnOnce(key: string, warning: Text): void {
    if (this.#printedWarnings.has(key)) return;
    this.#printedWarnings.set(key, true);
    printWarning(warning);
  }
}
