/** Waits until the services are idle: for `waitForIdle()`, for assertions, and for resets. */
import { BoundedMap } from '../../base/bounded-map';
import { isTypo } from '../../base/closest';
import { printWarning } from '../../platform/process/host-process';
import type { TestCluster } from '../cluster';
import type { IdleOptions, WaitForIdleOptions } from '../helpers/types';
import { formatList, NotReadyError, type Wait, waitFor } from '../helpers/wait';
import { RunningNodes } from '../state/running-nodes';
import type { Traffic } from '../traffic/traffic';
import { describeWork, remediesFor, slowWaitWarning } from './descriptions';
import { findPendingWork, type PendingWork, type Scope, type WatchedGroup } from './pending-work';

/**
 * A round ends when the work that was pending at its start is done, so each round takes a record
 * through one more stage. With steady traffic from elsewhere, there would always be another round.
 */
const MAX_ROUNDS = 20;
const SLOW_WAIT_MS = 1000;
const MAX_EXPLAINED_GROUPS = 3;
const MAX_WARNED_GROUPS = 1000;
const TURNED_OFF_WARNING =
  'ottla: waitForIdle() did not wait, because the option groups leaves no group to wait for. ' +
  'Pass it the names of your services.';

const isTurnedOff = ({ groups }: Scope): boolean => groups?.length === 0;

interface Helpers {
  readonly waitTimeout: number;
  /** Whether a hold, a fault or an outage of the test can keep a service from finishing. */
  isServiceBlocked(): boolean;
  /** Runs `read` when no redelivery is pending. */
  afterRedeliveries<T>(read: () => Promise<T>): Promise<T>;
  /** Details for a timeout that concerns these groups. */
  diagnose(groupIds: readonly string[]): Promise<string[]>;
}

/** The settings of the broker that apply to all waits. */
export interface IdleDefaults {
  readonly groups: readonly string[] | undefined;
  readonly ignoreGroups: readonly string[];
  readonly ignoreTopics: readonly string[];
  readonly quietPeriodMs: number;
}

export class IdleWaits {
  readonly #warned = new BoundedMap<string, true>(MAX_WARNED_GROUPS);

  constructor(
    private readonly cluster: TestCluster,
    private readonly defaults: IdleDefaults,
    private readonly helpers: Helpers,
  ) {}

  /** The groups that a wait without options requires. */
  get namedGroups(): readonly string[] {
    return this.#resolveScope({}).groups ?? [];
  }

  async waitForIdle(wait: Wait & WaitForIdleOptions): Promise<void> {
    const scope = this.#resolveScope(wait);
    if (isTurnedOff(scope)) {
      if (wait.groups === undefined) this.#warnOnce('off', TURNED_OFF_WARNING);
      return;
    }
    const progress = this.#track(scope);
    await waitFor(this.#withDiagnosis(wait, progress), async () => {
      await this.helpers.afterRedeliveries(() => progress.update());
      const problem = wait.allowNoInput ? undefined : describeMissingInput(progress);
      // A service may still join or pass the test's messages on, and then needs all rounds.
      if (problem !== undefined) progress.rounds = 0;
      progress.checkDone();
      if (problem !== undefined) throw new NotReadyError(problem);
    });
    this.#warnIfStillBusy(progress);
    if (!wait.allowNoInput) warnAboutSimilarTopics(progress);
  }

  async beforeAssertion(wait: Wait & IdleOptions): Promise<void> {
    const scope = this.#resolveScope(wait);
    if (isTurnedOff(scope)) return;
    const progress = this.#track(scope);
    await waitFor(this.#withDiagnosis(wait, progress), async () => {
      if (this.helpers.isServiceBlocked()) return;
      await this.helpers.afterRedeliveries(() => progress.update());
      progress.checkDone();
    });
    this.#warnIfStillBusy(progress);
  }

  /** Does not reject if the service stays busy, but prints a warning. */
  async beforeReset(quietPeriodMs = this.defaults.quietPeriodMs): Promise<void> {
    const scope = { ...this.#resolveScope({}), isReset: true };
    if (quietPeriodMs === 0 || isTurnedOff(scope)) return;
    const { clock } = this.cluster.platform;
    const progress = this.#track(scope);
    let [activity, activityMs] = ['', clock.monotonicMs()];
    await waitFor({ call: 'reset()', clock, timeout: this.helpers.waitTimeout }, async (isLast) => {
      const nowMs = clock.monotonicMs();
      try {
        await progress.update();
        if (progress.groups.length > 0) progress.checkDone();
      } catch (error) {
        if (!(error instanceof NotReadyError)) throw error;
        const latest = this.#commitsAndWrites(progress);
        if (latest !== activity) [activity, activityMs] = [latest, clock.monotonicMs()];
        if (!isLast && nowMs - activityMs < quietPeriodMs) throw error;
        this.#warnOnce(
          'reset',
          `ottla: a reset gave up waiting, so output may reach later tests: ${error.message}. ` +
            'If this is your service, call waitForIdle() at the end of the test, or raise the ' +
            'option resetQuietPeriod. Otherwise name only your services in the option groups. ' +
            "For a client that commits on a timer, see ottla's docs/guides/clients.md.",
        );
      }
    });
  }

  /** A string that changes with each commit that makes progress, and with each write. */
  #commitsAndWrites({ work, scope }: Progress): string {
    const { running, platform } = this.cluster;
    const ends = new RunningNodes(() => running, platform.clock).usedTopicLogs
      .filter(({ topic }) => !scope.ignoresTopic(topic))
      .map(({ endOffset }) => endOffset);
    const positions = work.flatMap((one) => ('from' in one ? one.from : []));
    return `${positions} ${ends}`;
  }

  /** The `groups` of a call replace both `groups` and `ignoreGroups` of the broker. */
  #resolveScope({ groups, ignoreGroups = [], ignoreTopics = [] }: IdleOptions): Scope {
    const ignoredByBroker = groups === undefined ? this.defaults.ignoreGroups : [];
    const ignoresGroup = matcherOf([...ignoredByBroker, ...ignoreGroups]);
    return {
      groups: (groups ?? this.defaults.groups)?.filter((groupId) => !ignoresGroup(groupId)),
      isReset: false,
      ignoresGroup,
      ignoresTopic: matcherOf([...this.defaults.ignoreTopics, ...ignoreTopics]),
    };
  }

  #track(scope: Scope): Progress {
    return new Progress(this.cluster, scope, (work) => {
      // The time limit for a rejoin does not apply to a named group, or in a reset.
      if (!work.group.isConnected && (scope.groups !== undefined || scope.isReset)) return;
      const warning = slowWaitWarning(work);
      if (warning) this.#warnOnce(`${work.group.isConnected} ${work.group.groupId}`, warning);
    });
  }

  #warnOnce(key: string, warning: string): void {
    if (this.#warned.has(key)) return;
    this.#warned.set(key, true);
    printWarning(warning);
  }

  #warnIfStillBusy({ rounds }: Progress): void {
    if (rounds < MAX_ROUNDS) return;
    this.#warnOnce(
      'rounds',
      'ottla: records kept arriving, so a wait for idle ended after the groups had caught up ' +
        `${MAX_ROUNDS} times. Add the topics of periodic producers to the option ignoreTopics.`,
    );
  }

  #withDiagnosis(wait: Wait & IdleOptions, progress: Progress): Wait {
    const explain = async () => {
      const { work, rounds, groups, scope } = progress;
      // One round for each stage of a pipeline is normal.
      const hasTraffic = work.length > 0 && rounds > 0 && rounds >= groups.length;
      const busy = work.flatMap((one) => ('group' in one ? one.group.groupId : []));
      const groupIds = new Set(busy.length > 0 ? busy : scope.groups);
      const sentences = [
        ...(hasTraffic ? ['New records arrived during the wait.'] : []),
        ...remediesFor(work, groups, wait.groups !== undefined),
      ];
      return [
        ...sentences.map((sentence) => `\n${sentence}`),
        ...(await this.helpers.diagnose([...groupIds].slice(0, MAX_EXPLAINED_GROUPS))),
      ];
    };
    return { ...wait, explain };
  }
}

/** The state of one wait. */
class Progress {
  groups: readonly WatchedGroup[] = [];
  /** What was pending at the start of this round, and still is. */
  work: readonly PendingWork[] = [];
  /** The number of rounds that have ended. */
  rounds = 0;
  /** As of the start of the latest update, which may have missed later writes. */
  written: Pick<Traffic, 'producedTopics' | 'writtenTopics'>;
  #roundStartMs = 0;

  constructor(
    private readonly cluster: TestCluster,
    readonly scope: Scope,
    private readonly onSlow: (work: PendingWork & { readonly group: WatchedGroup }) => void,
  ) {
    this.written = cluster.traffic;
  }

  async update(): Promise<void> {
    const { traffic, platform } = this.cluster;
    this.written = {
      producedTopics: new Set(traffic.producedTopics),
      writtenTopics: new Set(traffic.writtenTopics),
    };
    const { groups, work } = await findPendingWork(this.cluster, this.scope, this.groups);
    this.groups = groups;
    const before = new Map(this.work.map((one) => [one.id, one]));
    this.work = work.flatMap((one) => remainderOf(before.get(one.id), one) ?? []);
    const nowMs = platform.clock.monotonicMs();
    if (this.work.length === 0) {
      if (before.size > 0) this.rounds += 1;
      this.work = this.rounds < MAX_ROUNDS ? work : [];
      this.#roundStartMs = nowMs;
    }
    if (nowMs - this.#roundStartMs < SLOW_WAIT_MS) return;
    for (const one of this.work) if (one.kind === 'uncommitted') this.onSlow(one);
  }

  checkDone(): void {
    if (this.work.length > 0) throw new NotReadyError(describeWork(this.work));
  }
}

/** The part of `now` that was already pending `before`. */
function remainderOf(before: PendingWork | undefined, now: PendingWork): PendingWork | undefined {
  if (before?.kind !== 'uncommitted' || now.kind !== 'uncommitted') return before && now;
  return now.from < before.to ? { ...now, to: before.to } : undefined;
}

/** In a pattern, `*` stands for any characters. */
function matcherOf(patterns: readonly string[]): (name: string) => boolean {
  const expressions = patterns.map((pattern) => {
    const escaped = pattern.replace(/[\\^$.+?()[\]{}|]/g, '\\$&');
    return new RegExp(`^${escaped.replace(/\*+/g, '.*')}$`, 's');
  });
  return (name) => expressions.some((expression) => expression.test(name));
}

const topicsReadBy = (groups: readonly WatchedGroup[]) => [
  ...new Set(groups.flatMap(({ topics, hasStopped }) => (hasStopped ? [] : topics))),
];

const looksMistyped = (name: string, topics: readonly string[]) =>
  !topics.includes(name) && topics.some((topic) => isTypo(name, topic));

/** Groups that received nothing are idle, so the wait would prove nothing. */
function describeMissingInput({ groups, scope, written }: Progress): string | undefined {
  const { producedTopics, writtenTopics } = written;
  const topics = topicsReadBy(groups);
  if (topics.some((name) => producedTopics.has(name) || writtenTopics.has(name))) return undefined;
  // A client may be a service that writes without any input.
  const mistyped = [...writtenTopics].filter((name) => looksMistyped(name, topics));
  const unread = [...producedTopics, ...mistyped].filter((name) => !scope.ignoresTopic(name));
  if (unread.length === 0) return undefined;
  const problem =
    topics.length === 0
      ? 'no running group reads it'
      : `nothing was written to ${formatList(topics)}`;
  return (
    `the test has produced to ${formatList(unread)}, but ${problem}. If a group should read such ` +
    'a topic, check its name, and create it before the consumer starts. Otherwise set the ' +
    'option allowNoInput'
  );
}

/** The groups had other input, so a similar name may well be intended. */
function warnAboutSimilarTopics({ groups, scope, written }: Progress): void {
  const topics = topicsReadBy(groups);
  const readers = `${formatList(groups.map(({ groupId }) => groupId))} reads ${formatList(topics)}`;
  for (const name of written.producedTopics) {
    if (scope.ignoresTopic(name) || !looksMistyped(name, topics)) continue;
    printWarning(`ottla: the test has produced to ${name}, but ${readers}.`);
  }
}
