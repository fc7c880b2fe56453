/**
 * The check of a guarantee: runs the phases and derives the verdict. Read `#run`
 * first. docs/decisions/lost-and-repeated-messages.md has the reasons.
 */
import { ArgumentError } from '../../base/argument-error';
import type { TopicPartition } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';
import { printWarning } from '../../platform/host-process';
import type { Clock } from '../../platform/platform';
import { partitionName } from '../../tools/admin/cluster-client';
import type { TestCluster } from '../cluster';
import type { GroupReader } from '../helpers/groups';
import { noneIfUnavailable } from '../helpers/messages';
import type { Group } from '../helpers/types';
import { formatList, groupSummary, pluralize, TimeoutError } from '../helpers/wait';
import { findGroup } from '../state/coordinated-groups';
import { CheckPhase, type FaultPlan, positionsText, sum, type Write } from './check-phase';
import type { Redeliveries } from './redelivery';
import { type Client, type Defect, suggestFix } from './suggested-fixes';
import type { GuaranteeOptions, GuaranteeReport } from './types';

/** After this time without a write or a commit, the service counts as idle. */
const QUIET_MS = 1000;
/** The minimum duration of a hold. Many clients also commit in the background, every 5 s. */
const HOLD_MS = { inForeground: 2000, inBackground: 7000 };
/** How long the check waits for a retry or a restart: the minimum, and the limit in total. */
const RETRY_MS = { least: 12_000, total: 120_000 };
/** The maximum number of extra inputs until one reaches the partition of a failed message. */
const MAX_FURTHER_INPUTS = 10;
/** Each failed write takes a phase. The last write to a topic always gets one more. */
const MAX_FAILED_WRITES = 5;
const POLL_MS = 50;

/** Yields 1, 2, 3 and so on whenever it needs input. */
type Steps<Result = void> = AsyncGenerator<number, Result>;

class GuaranteeError extends OperatorError {
  override readonly name = 'GuaranteeError';
}

export class Check {
  readonly steps = this.#run();
  readonly #clock: Clock;
  readonly #summary: string[] = [];
  /** What can break the guarantee in situations that the check does not create. */
  readonly #risks: string[] = [];
  #phase: CheckPhase;
  #group!: Group;
  #client: Client = 'other';
  #inputs = 0;
  #isEnded = false;
  /** From the baseline phases: the number of records per input, by topic. */
  #expected = new Map<string, number>();
  /** The writes of the last baseline phase, and how many messages its input had. */
  #baseline: { readonly writes: readonly Write[]; readonly size: number } = { writes: [], size: 1 };
  #holdMs = 0;
  /** The failure after which the service has written a dead letter. */
  #toDeadLetter: Omit<FaultPlan, 'holdMs'> | undefined;

  constructor(
    readonly options: GuaranteeOptions & { readonly timeout: number },
    private readonly cluster: TestCluster,
    private readonly waitForGroup: () => Promise<Group>,
    private readonly groups: GroupReader,
    private readonly redeliveries: Redeliveries,
  ) {
    this.#clock = cluster.platform.clock;
    this.#phase = new CheckPhase(options, this.#clock, []);
    redeliveries.checked.add(options.group);
  }

  end(): void {
    this.#isEnded = true;
    this.#endPhase();
    this.redeliveries.checked.delete(this.options.group);
    this.redeliveries.once.delete(this.options.group);
  }

  async *#run(): Steps<GuaranteeReport> {
    const startMs = this.#clock.monotonicMs();
    const { group, outputs, guarantee } = this.options;
    await this.#prepare();
    const isAtomic = yield* this.#measureBaseline();
    for (const topic of outputs) yield* this.#holdWrites(topic);
    if (guarantee === 'exactly-once' && !isAtomic) {
      yield* this.#loseCommit();
      throw this.#inconclusive(
        'its writes and offsets are not in one transaction, but a lost commit repeated no ' +
          'output. The broker cannot see whether that also holds after a crash',
      );
    }
    // Errors come last, because a correct service may stop permanently.
    for (const topic of outputs) {
      if (!(await this.#until(() => this.#canContinue))) {
        throw this.#inconclusive(
          `it has stopped, so no write to ${topic} could be made to fail. If the service ends ` +
            'after a failed write, restart it, or check one output at a time',
        );
      }
      yield* this.#failEachWrite(topic);
    }
    if (guarantee === 'exactly-once') {
      if (this.#canContinue) yield* this.#loseCommit();
      else this.#summary.push('Not tested: a lost commit, because the service did not resume.');
    }
    if (this.#toDeadLetter !== undefined) {
      if (this.#canContinue)
        yield* this.#failWrite({ ...this.#toDeadLetter, failsDeadLetter: true });
      else
        this.#summary.push(
          'Not tested: a failed dead-letter write, because the service did not resume.',
        );
    }
    const title = `${group} kept its guarantee (${guarantee}):`;
    // Few tests print the summary.
    for (const risk of this.#risks) printWarning(`ottla: ${group} passed the check. ${risk}`);
    const lines = [...this.#summary, ...this.#risks.map((risk) => `Warning: ${risk}`)];
    const summary = [title, ...lines.map((line) => `- ${line}`)].join('\n');
    return { summary, durationMs: Math.round(this.#clock.monotonicMs() - startMs) };
  }

  async #prepare(): Promise<void> {
    const { group, outputs, timeout } = this.options;
    this.#group = await this.waitForGroup().catch((error) => {
      throw error instanceof TimeoutError ? this.#inconclusive(error.message) : error;
    });
    if (this.#group.type === 'share') {
      throw new ArgumentError(`checkGuarantee: ${group} is a share group, which has no commits.`);
    }
    const input = this.#inputTopics.find((topic) => outputs.includes(topic));
    if (input !== undefined) {
      throw new ArgumentError(`checkGuarantee: ${group} reads ${input}, so it is not an output.`);
    }
    await this.redeliveries.catchUp(this.#group, timeout);
    this.#client = clientOf(this.cluster, group);
    this.#startPhase();
    if (!(await this.#until(() => this.#isCommitted && this.#isQuiet(QUIET_MS), QUIET_MS))) {
      throw this.#inconclusive(
        this.#isCommitted
          ? `${formatList(outputs)} received messages without any input. If another client ` +
              "writes them, set the option clientId to that of the service's producer"
          : `it has not committed its earlier input: ${groupSummary(this.#group)}`,
      );
    }
  }

  /** Two phases without faults. Returns whether each output was in the offsets' transaction. */
  async *#measureBaseline(): Steps<boolean> {
    const { outputs } = this.options;
    const isInForeground = this.#client === 'kafkajs' || this.#client === 'java';
    this.#holdMs = isInForeground ? HOLD_MS.inForeground : HOLD_MS.inBackground;
    let isAtomic = true;
    for (const isFirst of [true, false]) {
      const phase = this.#startPhase();
      yield* this.#input();
      const { writes } = phase;
      await this.#untilDone(() => this.#missing(writes) === undefined && this.#isQuiet(QUIET_MS));
      for (const topic of isFirst ? [] : outputs) {
        const [before, now] = [this.#expected.get(topic), written(writes, topic)];
        if (before === now) continue;
        throw this.#inconclusive(
          `two inputs led to ${before} and ${now} messages in ${topic}. Each call of produce ` +
            'must lead to the same number',
        );
      }
      this.#expected = new Map(writes.map(({ topic }) => [topic, written(writes, topic)]));
      const sizes = (await this.#inputOfPhase()).map(({ all }) => all);
      this.#baseline = { writes, size: sizes.length > 0 ? Math.min(...sizes) : 1 };
      // A hold must outlast the service's interval between commits.
      const latencyMs = (phase.commits.at(-1)?.atMs ?? phase.startMs) - phase.startMs;
      this.#holdMs = Math.max(this.#holdMs, 1.5 * latencyMs + HOLD_MS.inForeground);
      const done = writes.filter(({ topic, state }) => outputs.includes(topic) && state === 'done');
      isAtomic &&= done.every((write) => write.isAtomic);
    }
    const counts = outputs.map((topic) => `${this.#expected.get(topic)} in ${topic}`);
    const how = isAtomic ? ', in one transaction with the offsets' : '';
    this.#summary.push(
      `Each input led to the same number of messages: ${formatList(counts)}${how}.`,
    );
    if (this.#baseline.writes.some(({ topic, acks }) => outputs.includes(topic) && acks === 1)) {
      this.#risks.push('It writes with acks=1, so Kafka can lose a write when a leader fails.');
    }
    if (this.options.guarantee === 'exactly-once' && this.#phase.readsUncommitted) {
      this.#risks.push(
        'It reads with isolation.level=read_uncommitted, so it would also process the input of ' +
          'an aborted transaction.',
      );
    }
    return isAtomic;
  }

  async *#holdWrites(topic: string): Steps {
    const { outputs } = this.options;
    const hold = [1, this.#expected.get(topic) ?? 0];
    const { writes, commits } = this.#startPhase({ topic, holdMs: this.#holdMs, hold });
    yield* this.#input();
    const isWaiting = (write: Write) => outputs.includes(write.topic) && isUnfinished(write);
    await this.#untilDone(
      () => this.#missing(writes) === undefined || writes.some(isWaiting) || this.#deadLetters > 0,
    );
    this.#checkNothingLost();
    // The group may pass the message on to itself, as Kafka Streams does to repartition it.
    const { positions = [], writes: early = [] } = commits[0] ?? {};
    const later = this.#inputTopics.filter((name) => !positions.some((one) => one.topic === name));
    const isEarly = [...outputs, ...later].every((name) => written(early, name) === 0);
    if (isEarly && this.#deadLetters === 0) {
      throw this.#inconclusive(
        'it committed a part of its input before any write was acknowledged. That is only right ' +
          'if this part has no output. Make produce write only one message',
      );
    }
    const seconds = (this.#phase.heldMs / 1000).toFixed(1);
    this.#summary.push(`It lost nothing while writes to ${topic} were held for ${seconds} s.`);
  }

  /** Each send for a message can be a different call site, with its own error handling. */
  async *#failEachWrite(topic: string): Steps {
    const writes = this.#baseline.writes.filter((write) => write.topic === topic);
    const firsts = writes
      .map((_, index) => sum(writes.slice(0, index)) + 1)
      .filter((nth) => nth <= this.#perMessage(topic));
    const tried = new Set<number>();
    for (const fail of [...firsts.slice(0, MAX_FAILED_WRITES), this.#expected.get(topic) ?? 1]) {
      if (tried.has(fail) || (tried.size > 0 && !this.#canContinue)) continue;
      tried.add(fail);
      yield* this.#failWrite({ topic, fail });
    }
    const left = firsts.filter((nth) => !tried.has(nth)).length;
    if (left > 0)
      this.#summary.push(`Not tested: a failure of ${pluralize(left, 'other write')} to ${topic}.`);
  }

  async *#failWrite(plan: Omit<FaultPlan, 'holdMs'>): Steps {
    const { topic, fail, failsDeadLetter } = plan;
    const isKafkaJs = this.#client === 'kafkajs';
    const phase = this.#startPhase({ ...plan, holdMs: this.#holdMs, isKafkaJs });
    yield* this.#input();
    if (!(await this.#until(() => phase.hasFailedWrite))) {
      throw this.#inconclusive(`it wrote too few messages to ${topic} for input ${this.#inputs}`);
    }
    // Clients roughly double their backoff with each attempt.
    const pauseMs = () => Math.max(this.#holdMs, RETRY_MS.least, 3 * phase.backoffMs);
    const isOver = () => this.#isCommitted || this.#isQuiet(pauseMs());
    await this.#until(isOver, this.#holdMs + RETRY_MS.total);
    phase.end();
    yield* this.#produceMoreInput(isOver);
    const what = this.#expected.get(topic) === 1 ? 'a write' : `the write of message ${fail}`;
    const cause = `${what} to ${topic}${failsDeadLetter ? ' and its dead letter' : ''} had failed`;
    if (this.#deadLetters > 0) this.#toDeadLetter ??= plan;
    if (!this.#isCommitted) {
      const shares = (await this.#inputOfPhase()).map(({ all, unread }) => (all - unread) / all);
      this.#checkCommittedPart(phase.inputs * Math.min(1, ...shares));
      const part = phase.commits.length > 0 ? 'all of ' : '';
      const wait = `within ${Math.floor(pauseMs() / 1000)} s`;
      this.#summary.push(`After ${cause}, it did not commit ${part}that input ${wait}.`);
      return;
    }
    await this.#until(() => this.#isQuiet(QUIET_MS));
    this.#checkNothingLost();
    this.#checkNothingRepeated(cause);
    const outcome = this.#deadLetters > 0 ? 'a dead letter' : 'again';
    this.#summary.push(`After ${cause}, it wrote ${outcome} before it committed.`);
  }

  /** Some services skip the commit of the failed message, but commit the next one. */
  async *#produceMoreInput(isOver: () => boolean): Steps {
    const phase = this.#phase;
    const failures = () => phase.writes.filter(({ state }) => state === 'failed').length;
    while (!this.#isCommitted && this.#isRunning) {
      const before = failures();
      const stuck = this.#group.partitions.filter(({ unread }) => unread !== 0);
      while (stuck.some((one) => this.#endOf(one) === one.endOffset)) {
        if (phase.inputs > MAX_FURTHER_INPUTS) {
          throw this.#inconclusive(
            'no later input reached the partition of the failed message and succeeded. Make ' +
              'produce use the same key each time',
          );
        }
        yield* this.#input();
      }
      await this.#until(isOver, this.#holdMs);
      // After an error, librdkafka's next write can fail too, because it skips a sequence number.
      if (failures() === before) return;
    }
  }

  async *#loseCommit(): Steps {
    const { group, outputs, timeout } = this.options;
    const phase = this.#startPhase();
    this.redeliveries.once.set(group, this.redeliveries.repeated(group));
    phase.log(`ottla will lose the next commit of ${group}, as in a crash`);
    yield* this.#input();
    await this.redeliveries.catchUp(this.#group, timeout).catch((error) => {
      if (!(error instanceof OperatorError)) throw error;
      throw this.#inconclusive(error.message);
    });
    this.redeliveries.once.delete(group);
    await this.#until(() => this.#isQuiet(QUIET_MS));
    this.#checkNothingRepeated('its commit was lost');
    if (this.#isCommitted) this.#checkNothingLost();
    const bare = phase.writes.find(
      ({ topic, state, isAtomic }) => outputs.includes(topic) && state === 'done' && !isAtomic,
    );
    if (phase.hasRejectedOffsets && bare !== undefined) {
      throw this.#failure(
        `${group} repeats messages: it committed its write to ${bare.topic} although the offsets ` +
          'of that transaction were rejected. The next owner of the partition would write it again',
        'ignoredRejection',
      );
    }
    const outcome = this.#isCommitted ? 'repeated no output' : 'did not commit that input';
    this.#summary.push(`After a commit was rejected, it ${outcome}.`);
  }

  /** Call it when all input of the phase is committed. */
  #checkNothingLost(): void {
    const { group, outputs, deadLetters = [] } = this.options;
    const { writes, commits, inputs } = this.#phase;
    const commit = commits.at(-1);
    if (commit === undefined) throw this.#inconclusive('it committed nothing new');
    const topic = this.#missing(commit.writes, inputs);
    if (topic === undefined) return;
    if (this.#deadLetters > 0) {
      this.#checkCommittedPart(inputs);
      return;
    }
    const start = `it committed ${positionsText(commit.positions)}`;
    const isOwn = (write: Write) => write.topic === topic || deadLetters.includes(write.topic);
    const waiting = commit.writes.filter(isOwn).find(isUnfinished);
    const hasFailed = commit.writes.some((write) => isOwn(write) && write.state === 'failed');
    const known = [...outputs, ...deadLetters, ...this.#inputTopics];
    const others = commit.writes.filter(
      ({ topic, state }) => state === 'done' && !known.includes(topic),
    );
    // Such a topic may have the message: as a dead letter, or as state from which output follows.
    const store = others.find((one) => (hasFailed ? !this.#expected.has(one.topic) : !waiting));
    if (store !== undefined) {
      throw this.#inconclusive(
        `${start} without its output in ${topic}, but may have kept the message in ` +
          `${store.topic}${hasFailed ? '. If so, add that topic to the deadLetters option' : ''}`,
      );
    }
    const hasNoAcks = writes.some((write) => isOwn(write) && write.acks === 0);
    const loses = (how: string, defect: Defect) =>
      this.#failure(`${group} loses messages: ${start} ${how}`, hasNoAcks ? 'noAcks' : defect);
    if (waiting !== undefined) {
      const what = waiting.state === 'open' ? 'in an open transaction' : 'not acknowledged';
      throw loses(`while its write to ${waiting.topic} was ${what}`, 'earlyCommit');
    }
    if (hasFailed) throw loses(`although its write to ${topic} had failed`, 'ignoredError');
    if (writes.slice(commit.writes.length).some(isOwn)) {
      throw loses(`before its write to ${topic} had reached the broker`, 'earlyCommit');
    }
    throw this.#inconclusive(
      `${start}, but wrote fewer messages to ${topic} than for earlier input`,
    );
  }

  /**
   * The broker cannot know which output belongs to which message of an input. But if the latest
   * commit covers half of an input, then half of its outputs or dead letters should be
   * acknowledged.
   */
  #checkCommittedPart(inputs: number): void {
    const commit = this.#phase.commits.at(-1);
    if (commit === undefined) return;
    for (const topic of this.options.outputs) {
      const safe = written(commit.writes, topic) + this.#deadLetters * this.#perMessage(topic);
      if (safe >= Math.floor(inputs * (this.#expected.get(topic) ?? 0))) continue;
      throw this.#inconclusive(
        `it committed ${positionsText(commit.positions)} with fewer messages in ${topic} than ` +
          'usual, so it may have lost one. Make produce write only one message',
      );
    }
  }

  #checkNothingRepeated(cause: string): void {
    const { group, outputs, guarantee } = this.options;
    for (const topic of guarantee === 'exactly-once' ? outputs : []) {
      const count = written(this.#phase.writes, topic);
      const expected = this.#phase.inputs * (this.#expected.get(topic) ?? 0);
      if (count <= expected) continue;
      const fact = `${topic} got ${count} committed messages instead of ${expected}`;
      throw this.#failure(`${group} repeats messages: after ${cause}, ${fact}`, 'notAtomic');
    }
  }

  /** How many dead letters were acknowledged before the latest commit. */
  get #deadLetters(): number {
    const writes = this.#phase.commits.at(-1)?.writes ?? [];
    // Such a topic may also get messages when nothing fails.
    const usual = (topic: string) => this.#phase.inputs * (this.#expected.get(topic) ?? 0);
    return (this.options.deadLetters ?? [])
      .map((topic) => Math.max(0, written(writes, topic) - usual(topic)))
      .reduce((total, count) => total + count, 0);
  }

  /** How many records a topic gets for one message of an input. */
  #perMessage(topic: string): number {
    return Math.ceil((this.#expected.get(topic) ?? 0) / this.#baseline.size);
  }

  /** The first output with too few records. Before the first phase, one is enough. */
  #missing(writes: readonly Write[], inputs = 1): string | undefined {
    return this.options.outputs.find(
      (topic) => written(writes, topic) < inputs * (this.#expected.get(topic) ?? 1),
    );
  }

  /** For each topic that the group reads and that has grown, the messages of this phase. */
  async #inputOfPhase(): Promise<{ all: number; unread: number }[]> {
    const topics = new Map<string, { all: number; unread: number }>();
    for (const one of this.#group.partitions) {
      const from = this.#phase.startOf(one)?.endOffset ?? 0;
      const count = await this.redeliveries.count(one, from, one.endOffset);
      const { all = 0, unread = 0 } = topics.get(one.topic) ?? {};
      topics.set(one.topic, { all: all + count, unread: unread + (one.unread ?? count) });
    }
    return [...topics.values()].filter(({ all }) => all > 0);
  }

  #startPhase(plan?: FaultPlan): CheckPhase {
    this.#endPhase();
    if (this.#isEnded) throw cancelled();
    this.#phase = new CheckPhase(this.options, this.#clock, this.#group.partitions, plan);
    this.cluster.traffic.addStage(this.#phase);
    return this.#phase;
  }

  #endPhase(): void {
    this.#phase.end();
    this.cluster.traffic.removeStage(this.#phase);
  }

  async *#input(): Steps {
    const before = this.#inputEnd;
    this.#phase.inputs += 1;
    this.#phase.log(`the test produced input ${++this.#inputs}`);
    yield this.#inputs;
    this.#phase.activeMs = this.#clock.monotonicMs();
    if (await this.#until(() => this.#inputEnd > before)) return;
    const topics = this.#inputTopics;
    throw this.#inconclusive(
      `produce(${this.#inputs}) wrote nothing to its input, ${formatList(topics)}`,
    );
  }

  async #untilDone(hasWritten: () => boolean): Promise<void> {
    const holdsMs = this.#expected.size > 0 ? 3 * this.#holdMs : 0;
    // A write that begins while the group is described may belong to input that came later.
    let hadWritten = false;
    const isDone = () => {
      const before = hadWritten;
      hadWritten = hasWritten();
      return before && hadWritten && this.#isCommitted;
    };
    if (await this.#until(isDone, holdsMs + 2 * QUIET_MS)) return;
    const input = `input ${this.#inputs}`;
    if (!this.#isCommitted) {
      const isOneShort = this.#group.partitions.some(
        (one) =>
          one.committedOffset === one.endOffset - 1 &&
          one.committedOffset !== this.#phase.startOf(one)?.committedOffset,
      );
      const hint =
        isOneShort && this.#inputs === 1
          ? '. A commit must contain the offset after the last processed record'
          : '';
      throw this.#inconclusive(`it did not commit ${input}: ${groupSummary(this.#group)}${hint}`);
    }
    const topic = this.#missing(this.#phase.writes);
    if (topic === undefined)
      throw this.#inconclusive('messages kept arriving in its output topics');
    const { writes } = this.#phase;
    const { clientId } = this.options;
    const count = pluralize(written(writes, topic), 'message');
    const others = new Set(writes.map((write) => write.topic).filter((name) => name !== topic));
    throw this.#inconclusive(
      `it committed ${input}, but ${topic} got ${count}` +
        (clientId === undefined ? '' : ` from the client ${clientId}`) +
        (others.size === 0 ? '' : `. Clients wrote to ${formatList([...others])}`),
    );
  }

  /** Polls the group until `isDone` is true. Returns false after the timeout. */
  async #until(isDone: () => boolean, extraMs = 0): Promise<boolean> {
    const deadlineMs = this.#clock.monotonicMs() + this.options.timeout + extraMs;
    for (;;) {
      if (this.#isEnded) throw cancelled();
      const [group] = await this.groups.describe(this.options.group).catch(noneIfUnavailable);
      this.#group = group ?? this.#group;
      if (group !== undefined && isDone()) return true;
      if (this.#clock.monotonicMs() >= deadlineMs) return false;
      await this.#clock.sleep(POLL_MS);
    }
  }

  get #isCommitted(): boolean {
    const { partitions } = this.#group;
    return partitions.length > 0 && partitions.every(({ unread }) => unread === 0);
  }

  get #canContinue(): boolean {
    return this.#isCommitted && this.#isRunning;
  }

  get #inputTopics(): string[] {
    return [...new Set(this.#group.partitions.map(({ topic }) => topic))];
  }

  get #inputEnd(): number {
    return this.#group.partitions.reduce((total, one) => total + one.endOffset, 0);
  }

  #endOf(id: TopicPartition): number {
    const name = partitionName(id);
    return this.#group.partitions.find((one) => partitionName(one) === name)?.endOffset ?? 0;
  }

  get #isRunning(): boolean {
    return this.redeliveries.isRunning(this.options.group);
  }

  #isQuiet(durationMs: number): boolean {
    const { writes, activeMs } = this.#phase;
    const isSending = writes.some(({ state }) => state === 'sent');
    return !isSending && this.#clock.monotonicMs() - activeMs >= durationMs;
  }

  #inconclusive(reason: string): GuaranteeError {
    return this.#failure(`The check of ${this.options.group} is inconclusive: ${reason}`);
  }

  #failure(verdict: string, defect?: Defect): GuaranteeError {
    const fix = defect && `Suggested fix: ${suggestFix(defect, this.#client)}.`;
    return new GuaranteeError(
      [verdict.replace(/\.?$/, '.'), this.#phase.timeline, fix].filter(Boolean).join('\n'),
    );
  }
}

const cancelled = () =>
  new OperatorError('The check was cancelled by a reset, the next test or stop().');

const isUnfinished = ({ state }: Write): boolean => state === 'sent' || state === 'open';

/** The records of a topic that are acknowledged, and committed if they are in a transaction. */
const written = (writes: readonly Write[], topic: string): number =>
  sum(writes.filter((write) => write.topic === topic && write.state === 'done'));

function clientOf(cluster: TestCluster, groupId: string): Client {
  const group = findGroup(cluster, groupId);
  if (group?.isKafkaStreams) return 'streams';
  if (group?.isKafkaJs) return 'kafkajs';
  const software = [...cluster.traffic.connections.values()]
    .filter(
      ({ consumer }) =>
        consumer?.membership.groupId === groupId && consumer.membership.memberId !== null,
    )
    .map(({ session }) => session.clientSoftwareName)
    .join();
  if (/rdkafka|confluent-kafka/.test(software)) return 'librdkafka';
  return software.includes('apache-kafka-java') ? 'java' : 'other';
}
