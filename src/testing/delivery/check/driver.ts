/**
 * The state of one check, and the steps from which its phases are built: start a phase, produce
 * input, and wait for the service. `check.ts` lists the phases.
 */
import { invariant } from '../../../base/invariant';
import type { Text } from '../../../base/language';
import { OperatorError } from '../../../base/operator-error';
import type { Clock } from '../../../platform/platform';
import type { TestCluster } from '../../cluster';
import type { GroupReader } from '../../helpers/groups';
import type { Group } from '../../helpers/types';
import { formatList, ignoreUnavailable, summarizeGroup, TimeoutError } from '../../helpers/wait';
import type { Redeliveries } from '../redelivery/redeliveries';
import { Baseline } from './baseline';
import { Callbacks } from './callbacks';
import { CheckPhase } from './check-phase';
import { POLL_INTERVAL_MS, PRODUCER_QUIET_PERIOD_MS, QUIET_PERIOD_MS } from './durations';
import { InputTopics, type Offsets } from './input-topics';
import type { CheckSettings } from './settings';
import type { CheckedSink } from './sink';
import { Summary } from './summary';
import { TopicSink } from './topic-sink';
import { UserSink } from './user-sink';
import { Verdicts } from './verdicts';

/** The number of messages in one partition that lets a parallel handler commit out of order. */
const TARGET_BATCH_SIZE = 3;
/** The user's `produce` chooses the partition, so the check tries this often to reach one. */
export const MAX_PRODUCE_ATTEMPTS = 10;

/** The parts of the broker that all checks share. */
export interface CheckEnvironment {
  readonly cluster: TestCluster;
  readonly groups: GroupReader;
  readonly redeliveries: Redeliveries;
}

type Condition = () => boolean | Promise<boolean>;

/**
 * Drives the service under a check, and observes the traffic from its construction until `end`.
 * The `waitUntil…` methods only wait. The `watch…` methods and `requireCommit` also judge each new
 * commit, and throw the verdict if it lacks its effects. All of them throw after `end`.
 */
export class CheckDriver {
  readonly callbacks = new Callbacks();
  readonly clock: Clock;
  readonly inputTopics: InputTopics;
  /** The user's sink, if there is one, and then the output topics. */
  readonly sinks: readonly CheckedSink[];
  readonly baseline: Baseline;
  readonly summary: Summary;
  readonly #quietPeriodMs: number;
  #phase: CheckPhase;
  #verdicts: Verdicts;
  #group: Group | undefined;
  #lastInputNumber = 0;
  #isEnded = false;

  constructor(
    readonly settings: CheckSettings,
    readonly environment: CheckEnvironment,
  ) {
    const { cluster, redeliveries } = environment;
    this.clock = cluster.platform.clock;
    this.inputTopics = new InputTopics(cluster, settings.timeout);
    this.baseline = new Baseline(settings.outputs);
    this.sinks = createSinks(settings, this.baseline, this.callbacks, this.clock);
    this.summary = new Summary(settings);
    this.#quietPeriodMs = settings.outputs.length > 0 ? PRODUCER_QUIET_PERIOD_MS : QUIET_PERIOD_MS;

    redeliveries.onCheckStarted(settings.group);
    cluster.traffic.addStage(this.inputTopics);
    // This first phase gets no input. It shows whether the outputs are quiet without any.
    this.#phase = this.#attachPhase(new Map());
    this.#verdicts = new Verdicts(this.#phase, this);
  }

  /** The phase that is recording the traffic. */
  get phase(): CheckPhase {
    return this.#phase;
  }

  /** The verdicts about the current phase. */
  get verdicts(): Verdicts {
    return this.#verdicts;
  }

  /** The latest description of the service's group. */
  get group(): Group {
    invariant(this.#group !== undefined, 'a check waits for its group before anything else');
    return this.#group;
  }

  /** The number of the latest input. Inputs are numbered from 1 across all phases. */
  get lastInputNumber(): number {
    return this.#lastInputNumber;
  }

  get isServiceRunning(): boolean {
    return this.environment.redeliveries.isRunning(this.settings.group);
  }

  /** Releases all held requests and stops observing the traffic. */
  end(): void {
    const { cluster, redeliveries } = this.environment;
    this.#isEnded = true;
    this.#detachPhase();
    cluster.traffic.removeStage(this.inputTopics);
    redeliveries.onCheckEnded(this.settings.group);
  }

  /** Replaces the current phase with one that starts at the end of the input topics. */
  async startPhase(): Promise<CheckPhase> {
    const startOffsets = await this.inputTopics.readEndOffsets();
    this.#throwIfEnded();
    this.#detachPhase();
    this.#phase = this.#attachPhase(startOffsets);
    this.#verdicts = new Verdicts(this.#phase, this);
    return this.#phase;
  }

  /** Runs a phase if the service has survived the last one, or else lists it as not tested. */
  async runIfResumed(scenario: string, runPhase: () => Promise<unknown>): Promise<void> {
    if (await this.hasResumed()) await runPhase();
    else this.summary.addUntested(`${scenario}, because the service did not resume`);
  }

  /** Calls the user's `produce` for the next input, and waits until that is in an input topic. */
  async produceInput(): Promise<void> {
    const { phase, inputTopics } = this;
    const startOffsets = await inputTopics.readEndOffsets();
    this.#lastInputNumber += 1;
    const input = this.#lastInputNumber;
    phase.addInput(input);
    await this.callbacks.call({ action: 'produce', input });
    phase.markActive();

    const hasArrived = await this.waitUntil(() => inputTopics.hasMessagesAfter(startOffsets));
    if (!hasArrived) {
      throw this.createInconclusiveError(
        `produce(${input}) wrote nothing to its input, ${formatList(inputTopics.names)}`,
      );
    }
  }

  /**
   * Produces several inputs, which the service gets in one fetch as it would under load. Returns
   * the number of new messages in each partition that has received any.
   */
  async produceBatch(): Promise<number[]> {
    const { inputTopics } = this;
    const startOffsets = await inputTopics.readEndOffsets();
    return await inputTopics.pauseFetchesDuring(async () => {
      for (let attempt = 1; ; attempt++) {
        await this.produceInput();
        const countsByPartition = await inputTopics.countMessagesAfter(startOffsets);
        const counts = [...countsByPartition.values()];
        if (Math.max(...counts) >= TARGET_BATCH_SIZE || attempt >= MAX_PRODUCE_ATTEMPTS)
          return counts;
      }
    });
  }

  /**
   * Produces a batch during a fault of the user's sink, and from then on delays each commit until
   * it is judged. Does nothing for a topic, which gets a batch when its first write fails, or for a
   * service that merges inputs, whose batches have no predictable number of effects.
   */
  async produceBacklog(sink: CheckedSink): Promise<void> {
    if (sink.kind !== 'user' || this.baseline.mergesInputs) return;
    await this.produceBatch();
    this.phase.startDelayingCommits();
  }

  /** Waits for the first description of the group. A timeout makes the check inconclusive. */
  async waitForGroup(startingGroup: Promise<Group>): Promise<void> {
    try {
      this.#group = await startingGroup;
    } catch (error) {
      throw error instanceof TimeoutError ? this.createInconclusiveError(error.text) : error;
    }
  }

  /**
   * Describes the group again. It waits while the group is unavailable, because an old description
   * lacks the latest input. A timeout makes the check inconclusive.
   */
  async refreshGroup(): Promise<Group> {
    const { groups } = this.environment;
    const isDescribed = await this.waitUntil(async () => {
      const [group] = await groups.describe(this.settings.group).catch(ignoreUnavailable);
      if (group !== undefined) this.#group = group;
      return group !== undefined;
    });
    if (!isDescribed) throw this.createInconclusiveError('its group is deleted or unavailable');
    return this.group;
  }

  /** Polls until the condition holds. Returns false after the timeout. */
  async waitUntil(condition: Condition, timeoutMs = this.settings.timeout): Promise<boolean> {
    const deadlineMs = this.clock.monotonicMs() + timeoutMs;
    for (;;) {
      this.#throwIfEnded();
      if (await condition()) return true;
      if (this.clock.monotonicMs() >= deadlineMs) return false;
      await this.clock.sleep(POLL_INTERVAL_MS);
    }
  }

  /**
   * Waits for a pause in the service's writes and commits. Returns false if there is none. It also
   * waits for an open transaction, whose writes count as effects only after its commit.
   */
  waitUntilQuiet(): Promise<boolean> {
    const timeoutMs = this.settings.timeout + this.#quietPeriodMs;
    const isQuiet = () => !this.phase.hasOpenTransaction && this.phase.isQuiet(this.#quietPeriodMs);
    return this.waitUntil(isQuiet, timeoutMs);
  }

  /** Like `waitUntil`, but throws as soon as a commit lacks its effects in one of `sinks`. */
  watchUntil(condition: Condition, timeoutMs?: number, sinks = this.sinks): Promise<boolean> {
    return this.waitUntil(async () => {
      // In this order, the commit that fulfills the condition is also judged.
      const isFulfilled = await condition();
      await this.verdicts.checkNewCommits(sinks);
      return isFulfilled;
    }, timeoutMs);
  }

  /** Watches until the service's writes and commits pause, or until the timeout. */
  async watchUntilQuiet(): Promise<void> {
    await this.watchUntil(() => this.phase.isQuiet(this.#quietPeriodMs));
  }

  /** Gives the service this much time to commit all input, without requiring that it does. */
  async watchForCommit(durationMs: number): Promise<void> {
    await this.watchUntil(() => this.isInputCommitted(), durationMs);
  }

  /** Watches `sinks` until all input is committed. A timeout makes the check inconclusive. */
  async requireCommit(sinks: readonly CheckedSink[], extraTimeMs = 0): Promise<void> {
    const { inputs } = this.phase;
    invariant(inputs.length > 0, 'a phase produces input before it requires a commit');
    const timeoutMs = this.settings.timeout * inputs.length + extraTimeMs;
    const isCommitted = await this.watchUntil(() => this.isInputCommitted(), timeoutMs, sinks);
    if (isCommitted) return;

    const earlierGroup = this.group;
    const group = await this.refreshGroup();
    let reason = `it did not commit input ${this.#lastInputNumber}: ${summarizeGroup(group)}`;
    // A service with this mistake never gets past the first input.
    if (this.#lastInputNumber === 1 && hasCommittedOffByOne(earlierGroup, group)) {
      reason += '. A commit must contain the offset after the last processed record';
    }
    throw this.createInconclusiveError(reason);
  }

  /** Whether the service has committed all messages in its input topics. */
  async isInputCommitted(): Promise<boolean> {
    // The offsets must not advance during the count, because a later commit could follow a write
    // of the group to its own input, which the count has missed.
    const committedOffsets = new Map(this.phase.committedOffsets);
    return !(await this.inputTopics.hasMessagesAfter(committedOffsets));
  }

  /** Whether the service is running and has caught up, so that another phase can start. */
  async hasResumed(): Promise<boolean> {
    return this.isServiceRunning && (await this.isInputCommitted());
  }

  /** Creates the error of a check that can neither pass nor fail the service. */
  createInconclusiveError(reason: Text): Error {
    return this.verdicts.createInconclusiveError(reason);
  }

  #attachPhase(startOffsets: Offsets): CheckPhase {
    const { holdMs, clientTraits } = this.baseline;
    const options = { ...this.settings, inputTopics: this.inputTopics.names, holdMs, clientTraits };
    const phase = new CheckPhase(options, this.clock, startOffsets);
    this.environment.cluster.traffic.addStage(phase);
    return phase;
  }

  #detachPhase(): void {
    this.#phase.stopFaults();
    this.environment.cluster.traffic.removeStage(this.#phase);
  }

  #throwIfEnded(): void {
    if (!this.#isEnded) return;
    throw new OperatorError('The check was cancelled by a reset, the end of the test or stop().');
  }
}

function createSinks(
  { outputs, sink }: CheckSettings,
  baseline: Baseline,
  callbacks: Callbacks,
  clock: Clock,
): CheckedSink[] {
  const topicSinks = outputs.map((topic) => new TopicSink(topic, baseline));
  if (sink === undefined) return topicSinks;
  return [new UserSink(baseline, callbacks, clock, sink), ...topicSinks];
}

/** Whether the group has newly committed the offset of a last record, instead of the next one. */
function hasCommittedOffByOne(earlierGroup: Group, group: Group): boolean {
  return group.partitions.some(({ topic, partition, committedOffset, endOffset }) => {
    const earlierPartition = earlierGroup.partitions.find(
      (candidate) => candidate.topic === topic && candidate.partition === partition,
    );
    const isNewCommit = committedOffset !== earlierPartition?.committedOffset;
    return isNewCommit && committedOffset === endOffset - 1;
  });
}
