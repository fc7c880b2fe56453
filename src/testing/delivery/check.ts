/**
 * The check of a guarantee runs in phases. Each has its own input and at most one fault. Read
 * `#run` first. docs/decisions/lost-and-repeated-messages.md has the reasons.
 */
import { ArgumentError } from '../../base/argument-error';
import { OperatorError } from '../../base/operator-error';
import type { Clock } from '../../platform/platform';
import { printWarning } from '../../platform/process/host-process';
import type { TestCluster } from '../cluster';
import type { GroupReader } from '../helpers/groups';
import { noneIfUnavailable } from '../helpers/messages';
import type { Group } from '../helpers/types';
import { formatList, groupSummary, pluralize, TimeoutError } from '../helpers/wait';
import { Callbacks } from './callbacks';
import { CheckPhase } from './check-phase';
import { InputTopics, type Offsets } from './input-topics';
import type { Redeliveries } from './redelivery';
import { type Baseline, type CheckedSink, type Failure, TopicSink, UserSink } from './sinks';
import { clientOf } from './suggested-fixes';
import type { CheckSettings, GuaranteeReport } from './types';
import { total, Verdicts } from './verdicts';

/** The default of `failFor`. */
export const OUTAGE_MS = 30_000;
/** After this time without a write or a commit, the service is idle. Producers can linger. */
const QUIET_MS = { withOutputs: 1000, withoutOutputs: 250 };
/** The minimum duration of a block. Many clients also commit in the background, every 5 s. */
const HOLD_MS = { withoutCommitTimer: 2000, withCommitTimer: 6000 };
const HOLD_MARGIN_MS = 2000;
/** KafkaJS sends no heartbeats during a handler. Two holds must fit into its session of 30 s. */
const MAX_KAFKAJS_HOLD_MS = 10_000;
/** How long the check waits for a retry or a restart: the minimum, and the limit in total. */
const RETRY_MS = { least: 12_000, total: 120_000 };
/** The number of messages in one partition that lets a parallel handler commit out of order. */
const BATCH_SIZE = 3;
/** The user's `produce` chooses the partition. The check tries this often to reach one. */
const MAX_INPUTS = 10;
const POLL_MS = 50;

type Condition = () => boolean | Promise<boolean>;

export class Check {
  readonly callbacks = new Callbacks();
  /** Rejects with the verdict unless the guarantee has held. */
  readonly result: Promise<{ report: GuaranteeReport }>;
  readonly #clock: Clock;
  readonly #input: InputTopics;
  readonly #sinks: CheckedSink[];
  readonly #quietMs: number;
  readonly #baseline: Baseline = {
    client: 'other',
    writes: [],
    inputSize: 1,
    usualTopics: new Set(),
  };
  /** The lines of the summary. Warnings are also printed. */
  readonly #passed: string[] = [];
  readonly #untested = new Set<string>();
  readonly #warnings: string[] = [];
  #phase!: CheckPhase;
  #verdicts!: Verdicts;
  #group!: Group;
  #lastInput = 0;
  #holdMs = 0;
  #msPerInput = 0;
  /** Several inputs together have fewer effects than one by one, as in an aggregation. */
  #mergesInputs = false;
  #isEnded = false;

  constructor(
    readonly options: CheckSettings,
    private readonly cluster: TestCluster,
    started: Promise<Group>,
    private readonly groups: GroupReader,
    private readonly redeliveries: Redeliveries,
  ) {
    const { group, outputs, sink, timeout } = options;
    this.#clock = cluster.platform.clock;
    this.#input = new InputTopics(cluster, timeout);
    this.#sinks = outputs.map((topic) => new TopicSink(topic));
    if (sink !== undefined) this.#sinks.unshift(new UserSink(this.callbacks, sink.canFail));
    this.#quietMs = outputs.length > 0 ? QUIET_MS.withOutputs : QUIET_MS.withoutOutputs;
    redeliveries.checked.add(group);
    cluster.traffic.addStage(this.#input);
    this.#createPhase(new Map());
    this.result = this.#run(started);
  }

  end(): void {
    this.#isEnded = true;
    this.#endPhase();
    this.cluster.traffic.removeStage(this.#input);
    this.redeliveries.checked.delete(this.options.group);
    this.redeliveries.selected.delete(this.options.group);
  }

  async #run(started: Promise<Group>): Promise<{ report: GuaranteeReport }> {
    const startMs = this.#clock.monotonicMs();
    await this.#prepare(started);
    await this.#observeOneInput();
    await this.#observeBatch();
    for (const sink of this.#sinks) await this.#blockWrites(sink);

    // A correct service may stop after a failed write or a rejected transaction. So a lost commit
    // comes first only if the verdict depends on it.
    const isExactlyOnce = this.options.guarantee === 'exactly-once';
    const isAtomic = this.#outputWrites.every((write) => write.isAtomic);
    const needsRedelivery = isExactlyOnce && (!isAtomic || this.options.sink !== undefined);
    if (needsRedelivery) await this.#redeliver(isAtomic);
    await this.#tryFailures();
    if (isExactlyOnce && !needsRedelivery && (await this.#canTest('a lost commit'))) {
      await this.#loseCommit();
    }
    const durationMs = Math.round(this.#clock.monotonicMs() - startMs);
    return { report: { summary: this.#summarize(), durationMs } };
  }

  #summarize(): string {
    const { group, guarantee } = this.options;
    // Few tests print the summary.
    for (const warning of this.#warnings)
      printWarning(`ottla: ${group} passed the check. ${warning}`);
    return [
      `${group} kept its guarantee (${guarantee}):`,
      ...this.#passed.map((line) => `- ${line}`),
      ...[...this.#untested].map((what) => `- Not tested: ${what}.`),
      ...this.#warnings.map((warning) => `- Warning: ${warning}`),
    ].join('\n');
  }

  async #prepare(started: Promise<Group>): Promise<void> {
    const { group, outputs, sink } = this.options;
    this.#group = await started.catch((error) => {
      throw error instanceof TimeoutError ? this.#verdicts.inconclusive(error.message) : error;
    });
    if (this.#group.type === 'share') {
      throw new ArgumentError(`checkGuarantee: ${group} is a share group, which has no commits.`);
    }
    if (!(await this.#until(async () => this.#input.select(await this.#describe())))) {
      const state = groupSummary(this.#group);
      throw this.#verdicts.inconclusive(`it has not committed its earlier input: ${state}`);
    }
    const input = this.#input.names.find((topic) => outputs.includes(topic));
    if (input !== undefined) {
      throw new ArgumentError(`checkGuarantee: ${group} reads ${input}, so it is not an output.`);
    }
    if (!(await this.#untilQuiet())) {
      throw this.#verdicts.inconclusive(
        `${formatList(outputs)} received messages without any input. If another client writes ` +
          "them, set the option clientId to that of the service's producer",
      );
    }
    if (sink !== undefined && (await this.callbacks.call('count', 1)) > 0) {
      throw this.#verdicts.inconclusive(
        'sink.count(1) finds an effect before input 1 exists. Empty the sink before the check, ' +
          'and count only the effects of the given input',
      );
    }
    const client = clientOf(this.cluster, group);
    const mayHaveTimer = client !== 'kafkajs' && client !== 'java';
    this.#baseline.client = client;
    this.#holdMs = mayHaveTimer ? HOLD_MS.withCommitTimer : HOLD_MS.withoutCommitTimer;
  }

  /** Measures the number of effects of one input. */
  async #observeOneInput(): Promise<void> {
    const phase = await this.#startPhase();
    await this.#produce();
    await this.#untilCommitted([]);
    await this.#untilEffects();
    for (const sink of this.#sinks) sink.perInput = await sink.count(phase);
    this.#baseline.writes = phase.writes;
    const counts = this.#sinks.map(
      ({ name, perInput }) => `${pluralize(perInput, 'effect')} in ${name}`,
    );
    this.#passed.push(`An input has ${formatList(counts)}.`);
    if (this.#outputWrites.some(({ acks }) => acks === 1)) {
      this.#warnings.push('It writes with acks=1, so Kafka can lose a write when a leader fails.');
    }
    const claimsTransactions =
      this.options.guarantee === 'exactly-once' && this.#outputWrites.length > 0;
    if (claimsTransactions && phase.readsUncommitted) {
      this.#warnings.push(
        'It reads with isolation.level=read_uncommitted, so it would also process the input of ' +
          'an aborted transaction.',
      );
    }
  }

  /** Confirms the number of effects per input with several inputs at once. */
  async #observeBatch(): Promise<void> {
    const phase = await this.#startPhase();
    // If `produce` is slow, the service gets its input and commits before the batch is complete.
    phase.delaysCommits = this.options.sink !== undefined;
    const messages = total(await this.#produceBatch());
    const inputs = phase.inputs.length;
    this.#baseline.inputSize = messages / inputs;
    // A topic's missing effects mean nothing until we know whether the service merges inputs.
    await this.#untilCommitted(this.#sinks.filter((sink) => sink.countsByInput));
    phase.stopDelayingCommits();
    this.#msPerInput = (phase.nowMs - phase.startMs) / inputs;
    await this.#untilEffects();
    for (const sink of this.#sinks) {
      const expected = inputs * sink.perInput;
      await this.#until(async () => (await sink.count(phase)) >= expected, RETRY_MS.least);
      const count = await sink.count(phase);
      this.#mergesInputs ||= count < expected;
      if (count >= sink.perInput && count <= expected) continue;
      throw this.#verdicts.inconclusive(
        `input 1 had ${pluralize(sink.perInput, 'effect')} in ${sink.name}, but the next ` +
          `${pluralize(inputs, 'input')} had ${count}. Each input must have the same number`,
      );
    }
    if (!this.#mergesInputs) return await this.#verdicts.checkNewCommits(this.#sinks);
    this.#warnings.push(
      'Several inputs at once had fewer effects than one by one, which is only right if it ' +
        'merges them. So the order of its commits was not tested.',
    );
  }

  /** Ends a phase without faults. A broken service has its effects only after the commit. */
  async #untilEffects(): Promise<void> {
    const phase = this.#phase;
    for (const sink of this.#sinks) {
      if (await this.#until(async () => (await sink.count(phase)) > 0)) continue;
      const { clientId } = this.options;
      const others = phase.otherTopics(phase);
      throw this.#verdicts.inconclusive(
        `it committed input ${this.#lastInput} without an effect in ${sink.name}` +
          (clientId === undefined ? '' : ` from the client ${clientId}`) +
          (others.length === 0 ? '' : `. Clients wrote to ${formatList(others)}`),
      );
    }
    if (!(await this.#untilQuiet())) {
      throw this.#verdicts.inconclusive('messages kept arriving in its output topics');
    }
    for (const topic of phase.otherTopics(phase)) this.#baseline.usualTopics.add(topic);
    // A block must outlast the service's interval between commits.
    const latencyMs = (phase.commits[0]?.atMs ?? phase.startMs) - phase.startMs;
    this.#holdMs = Math.max(this.#holdMs, 1.5 * latencyMs + HOLD_MARGIN_MS);
    if (this.#baseline.client === 'kafkajs')
      this.#holdMs = Math.min(this.#holdMs, MAX_KAFKAJS_HOLD_MS);
  }

  async #blockWrites(sink: CheckedSink): Promise<void> {
    const phase = await this.#startPhase();
    phase.deadLetterFault = 'hold';
    await sink.block(phase);
    await this.#produce();
    await this.#watch(() => this.#isCommitted(), this.#holdMs / 2);
    await this.#addBacklog(sink);
    await this.#watch(() => this.#isCommitted(), this.#holdMs / 2);
    await sink.restore(phase);
    await this.#untilCommitted(this.#sinks, 2 * this.#holdMs);
    await this.#verdicts.checkPartialInput(this.#sinks);
    await this.#verdicts.checkNothingRepeated(this.#sinks, `${sink.name} was blocked`);
    // The relay of an outbox may not have run before.
    for (const topic of phase.otherTopics(phase)) this.#baseline.usualTopics.add(topic);
    this.#passed.push(
      `It lost nothing while ${sink.name} was blocked for up to ${seconds(this.#holdMs)}.`,
    );
  }

  async #redeliver(isAtomic: boolean): Promise<void> {
    const isRedelivered = await this.#loseCommit();
    if (!isAtomic) {
      throw this.#verdicts.inconclusive(
        'its writes and offsets are not in one transaction, but a lost commit repeated no ' +
          'output. The broker cannot see whether that also holds after a crash',
      );
    }
    if (!isRedelivered) {
      throw this.#verdicts.inconclusive(
        'it did not process its input again after a lost commit. It has stopped, or keeps its ' +
          "offsets outside Kafka. Only 'at-least-once' can be checked for such a service",
      );
    }
    this.#untested.add('a restart, after which a service forgets the ids that it keeps in memory');
  }

  /** Returns whether the service has processed the input twice. */
  async #loseCommit(): Promise<boolean> {
    const { group, timeout } = this.options;
    const phase = await this.#startPhase();
    const before = this.redeliveries.repeated(group);
    this.redeliveries.selected.add(group);
    phase.log(`ottla will lose the next commit of ${group}, as in a crash`);
    await this.#produce();
    await this.redeliveries.catchUp(await this.#describe(), timeout).catch((error) => {
      throw error instanceof OperatorError ? this.#verdicts.inconclusive(error.message) : error;
    });
    this.redeliveries.selected.delete(group);
    phase.activeMs = phase.nowMs;
    await this.#watch(() => phase.isQuiet(this.#quietMs));
    await this.#verdicts.checkNothingRepeated(this.#sinks, 'its commit was lost');
    const outcome = (await this.#isCommitted())
      ? 'repeated no effect'
      : 'did not commit that input';
    this.#passed.push(`After a commit was lost, it ${outcome}.`);
    return this.redeliveries.repeated(group) > before;
  }

  async #tryFailures(): Promise<void> {
    let causesDeadLetter: [CheckedSink, Failure] | undefined;
    for (const sink of this.#sinks) {
      const { failures, untested } = sink.failures(this.#baseline);
      if (failures.length > 0 && !(await this.#watch(() => this.#isReady()))) {
        throw this.#verdicts.inconclusive(
          `it has stopped, so no write to ${sink.name} could be made to fail. If the service ` +
            'ends after a failed write, restart it, or check one output at a time',
        );
      }
      for (const failure of failures) {
        if (!(await this.#canTest(`a failure of ${failure.name}`))) continue;
        await this.#failWrites(sink, failure, 'hold');
        if (this.#hasDeadLetters) causesDeadLetter ??= [sink, failure];
      }
      for (const what of untested) this.#untested.add(what);
    }
    if (causesDeadLetter !== undefined && (await this.#canTest('a failure of a dead letter'))) {
      await this.#failWrites(...causesDeadLetter, 'fail');
    }
  }

  async #failWrites(sink: CheckedSink, failure: Failure, deadLetterFault: 'hold' | 'fail') {
    const phase = await this.#startPhase();
    let cause = `${failure.name} had failed`;
    phase.deadLetterFault = deadLetterFault;
    await failure.start(phase);
    if (failure.type === 'outage') {
      cause += ` for ${seconds(await this.#runOutage(sink, failure))}`;
    } else if (failure.type === 'first write' && !this.#mergesInputs) {
      await this.#testCommitOrder(sink);
    } else {
      await this.#produce();
    }
    await this.#untilSettled();
    if (!failure.mayHaveOccurred(phase)) {
      throw this.#verdicts.inconclusive(
        `it wrote too few messages to ${sink.name}, so none failed`,
      );
    }
    if (deadLetterFault === 'fail') cause += ', and then a dead letter';
    phase.end();
    const wasRunning = this.#isRunning;
    await this.#produceAfterFailure();
    await this.#watch(() => phase.isQuiet(this.#quietMs));
    await this.#verdicts.checkPartialInput(this.#sinks);
    await this.#verdicts.checkNothingRepeated(this.#sinks, cause);
    const outcome = (await this.#isCommitted())
      ? `committed only after ${this.#hasDeadLetters ? 'a dead letter' : 'a successful write'}`
      : `did not commit that input within ${seconds(this.#retryMs)}`;
    this.#passed.push(`After ${cause}, it ${outcome}.`);
    if (sink instanceof UserSink && wasRunning && this.#isRunning && phase.commits.length === 0) {
      this.#warnings.push(
        'It stayed in its group, but did not resume after sink.fail() was undone. If its write ' +
          'is waiting for an open transaction of the test, no failure was tested.',
      );
    }
  }

  /** Lets later inputs overtake one whose write fails. */
  async #testCommitOrder(sink: CheckedSink): Promise<void> {
    const sizes = await this.#produceBatch();
    await this.#untilSettled();
    const { failing, writes } = this.#phase;
    const firstBatch = writes.find(({ topic }) => topic === sink.name)?.count ?? 0;
    const failed = Math.max(firstBatch, failing.get(sink.name)?.failedRecords.size ?? 0);
    if (sizes.includes(1)) {
      this.#untested.add('the order of commits, because produce wrote to different partitions');
    } else if (failed > sink.perInput / this.#baseline.inputSize) {
      this.#untested.add(
        'the order of commits, because the writes of several inputs failed together',
      );
    }
  }

  /** Waits until the service commits or stops, or for `failFor`. Returns the duration. */
  async #runOutage(sink: CheckedSink, failure: Failure): Promise<number> {
    const { failFor } = this.options;
    const phase = this.#phase;
    await this.#produce();
    await this.#watch(() => failure.mayHaveOccurred(phase));
    const startMs = phase.nowMs;
    await this.#watch(() => this.#isCommitted(), Math.min(this.#holdMs, failFor) / 2);
    await this.#addBacklog(sink);
    let runningMs = startMs;
    const hasEnded = await this.#watch(
      () => {
        if (this.#isRunning) runningMs = phase.nowMs;
        return phase.nowMs - runningMs >= RETRY_MS.least || this.#isCommitted();
      },
      startMs + failFor - phase.nowMs,
    );
    const durationMs = hasEnded ? phase.nowMs - startMs : failFor;
    await sink.restore(phase);
    if (hasEnded) return durationMs;
    if (failFor < OUTAGE_MS) {
      this.#untested.add(
        `an outage of more than ${seconds(failFor)}, because of the option failFor`,
      );
    }
    phase.activeMs = phase.nowMs;
    // A parallel handler may commit this input while the first one waits for its next attempt.
    if (!this.#mergesInputs) await this.#produce();
    return durationMs;
  }

  /** More input arrives during a fault. For a topic, `#testCommitOrder` sends several inputs. */
  async #addBacklog(sink: CheckedSink): Promise<void> {
    if (!sink.countsByInput || this.#mergesInputs) return;
    await this.#produceBatch();
    this.#phase.delaysCommits = true;
  }

  /** Some services skip the commit of the failed message, but commit the next one. */
  async #produceAfterFailure(): Promise<void> {
    const phase = this.#phase;
    const limit = phase.inputs.length + MAX_INPUTS;
    const failures = () => phase.writes.filter(({ state }) => state === 'failed').length;
    while (!(await this.#isCommitted()) && this.#isRunning) {
      const before = failures();
      const stuck = await this.#input.unread(phase.committed);
      const ends = await this.#input.endOffsets();
      let isReached = false;
      while (!isReached && !(await this.#isCommitted())) {
        if (phase.inputs.length >= limit) {
          throw this.#verdicts.inconclusive(
            'no later input reached the partition of the failed message and succeeded. Make ' +
              'produce use the same key each time',
          );
        }
        await this.#produce();
        // The input may have to pass through the service to reach one of the group's own topics.
        await this.#watch(() => phase.isQuiet(this.#quietMs));
        isReached = [...(await this.#input.unread(ends)).keys()].some((name) => stuck.has(name));
      }
      await this.#untilSettled();
      // After an error, librdkafka's next write can fail too, because it skips a sequence number.
      if (failures() === before) return;
    }
  }

  async #produce(): Promise<void> {
    const phase = this.#phase;
    const before = await this.#input.endOffsets();
    const input = ++this.#lastInput;
    phase.inputs.push(input);
    phase.log(`the test produced input ${input}`);
    await this.callbacks.call('produce', input);
    phase.activeMs = phase.nowMs;
    if (await this.#until(async () => (await this.#input.unread(before)).size > 0)) return;
    const topics = formatList(this.#input.names);
    throw this.#verdicts.inconclusive(`produce(${input}) wrote nothing to its input, ${topics}`);
  }

  /** Returns the number of messages in each partition that has received any. */
  async #produceBatch(): Promise<number[]> {
    const before = await this.#input.endOffsets();
    return await this.#input.deliverTogether(async () => {
      for (let inputs = 1; ; inputs++) {
        await this.#produce();
        const sizes = [...(await this.#input.unread(before)).values()];
        if (Math.max(...sizes) >= BATCH_SIZE || inputs >= MAX_INPUTS) return sizes;
      }
    });
  }

  async #startPhase(): Promise<CheckPhase> {
    const offsets = await this.#input.endOffsets();
    if (this.#isEnded) throw cancelled();
    this.#endPhase();
    this.#createPhase(offsets);
    return this.#phase;
  }

  #createPhase(offsets: Offsets): void {
    const isKafkaJs = this.#baseline.client === 'kafkajs';
    const options = {
      ...this.options,
      inputTopics: this.#input.names,
      holdMs: this.#holdMs,
      isKafkaJs,
    };
    const until = (condition: Condition) => this.#until(condition);
    this.#phase = new CheckPhase(options, this.#clock, offsets);
    this.#verdicts = new Verdicts(options, this.#baseline, this.#input, this.#phase, until);
    this.cluster.traffic.addStage(this.#phase);
  }

  #endPhase(): void {
    this.#phase.end();
    this.cluster.traffic.removeStage(this.#phase);
  }

  /** Polls until the condition holds. Returns false after the timeout. */
  async #until(condition: Condition, timeoutMs = this.options.timeout): Promise<boolean> {
    const deadlineMs = this.#clock.monotonicMs() + timeoutMs;
    for (;;) {
      if (this.#isEnded) throw cancelled();
      if (await condition()) return true;
      if (this.#clock.monotonicMs() >= deadlineMs) return false;
      await this.#clock.sleep(POLL_MS);
    }
  }

  /** Like `#until`, but throws as soon as a commit lacks its effects in one of the sinks. */
  #watch(condition: Condition, timeoutMs?: number, sinks = this.#sinks): Promise<boolean> {
    return this.#until(async () => {
      const isMet = await condition();
      await this.#verdicts.checkNewCommits(sinks);
      return isMet;
    }, timeoutMs);
  }

  #untilQuiet(): Promise<boolean> {
    return this.#until(
      () => this.#phase.isQuiet(this.#quietMs),
      this.options.timeout + this.#quietMs,
    );
  }

  /** Waits until the service has committed its input, or has stopped retrying. */
  async #untilSettled(): Promise<void> {
    const isSettled = () => this.#phase.isQuiet(this.#retryMs) || this.#isCommitted();
    await this.#watch(isSettled, this.#holdMs + RETRY_MS.total);
  }

  async #untilCommitted(sinks: CheckedSink[], extraMs = 0): Promise<void> {
    const timeoutMs = this.options.timeout * this.#phase.inputs.length + extraMs;
    if (await this.#watch(() => this.#isCommitted(), timeoutMs, sinks)) return;
    const before = this.#group.partitions;
    const group = await this.#describe();
    const isOneShort = group.partitions.some(
      ({ committedOffset, endOffset }, index) =>
        committedOffset === endOffset - 1 && committedOffset !== before[index]?.committedOffset,
    );
    const hint = '. A commit must contain the offset after the last processed record';
    throw this.#verdicts.inconclusive(
      `it did not commit input ${this.#lastInput}: ${groupSummary(group)}` +
        (isOneShort && this.#lastInput === 1 ? hint : ''),
    );
  }

  /** Whether the next phase can start. If not, the summary says so. */
  async #canTest(what: string): Promise<boolean> {
    const isReady = await this.#isReady();
    if (!isReady) this.#untested.add(`${what}, because the service did not resume`);
    return isReady;
  }

  async #isReady(): Promise<boolean> {
    return this.#isRunning && (await this.#isCommitted());
  }

  async #isCommitted(): Promise<boolean> {
    // A copy, because a later commit could follow a write of the group to its own input.
    return (await this.#input.unread(new Map(this.#phase.committed))).size === 0;
  }

  async #describe(): Promise<Group> {
    const [group] = await this.groups.describe(this.options.group).catch(noneIfUnavailable);
    this.#group = group ?? this.#group;
    return this.#group;
  }

  /** Clients roughly double their backoff with each attempt, and may commit a backlog at once. */
  get #retryMs(): number {
    const backlogMs = 1.5 * this.#msPerInput * this.#phase.inputs.length;
    return Math.max(this.#holdMs, backlogMs, RETRY_MS.least, 3 * this.#phase.backoffMs);
  }

  get #isRunning(): boolean {
    return this.redeliveries.isRunning(this.options.group);
  }

  get #hasDeadLetters(): boolean {
    return this.#verdicts.deadLetters(this.#phase.writes) > 0;
  }

  /** The acknowledged writes to the output topics for the first input. */
  get #outputWrites() {
    const { outputs } = this.options;
    return this.#baseline.writes.filter(
      ({ topic, state }) => outputs.includes(topic) && state === 'done',
    );
  }
}

const cancelled = () =>
  new OperatorError('The check was cancelled by a reset, the end of the test or stop().');

const seconds = (ms: number): string => `${Math.round(ms / 100) / 10} s`;
