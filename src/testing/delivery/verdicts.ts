/** Compares the commits of a phase with the effects in the sinks, and builds the check's errors. */
import { OperatorError } from '../../base/operator-error';
import { pluralize } from '../helpers/wait';
import {
  type CheckPhase,
  type Commit,
  countWritten,
  formatPositions,
  isUnfinished,
  type Write,
} from './check-phase';
import type { InputTopics } from './input-topics';
import type { Baseline, CheckedSink } from './sinks';
import { BATCH_NOTE, type Defect, suggestFix } from './suggested-fixes';
import type { CheckSettings } from './types';

class GuaranteeError extends OperatorError {
  override readonly name = 'GuaranteeError';
}

/** Polls until the condition holds. Returns false after the timeout. */
type Until = (condition: () => Promise<boolean>) => Promise<boolean>;

/** The methods whose names start with `check` throw a GuaranteeError. */
export class Verdicts {
  /** The number of commits that `checkNewCommits` has compared with each sink. */
  readonly #checked = new Map<CheckedSink, number>();

  constructor(
    private readonly options: CheckSettings,
    private readonly baseline: Baseline,
    private readonly input: InputTopics,
    private readonly phase: CheckPhase,
    private readonly until: Until,
  ) {}

  /**
   * The rule behind "loses messages": at each commit, each input has had its effects, is still
   * unread, or is a dead letter. A message that the group has sent to itself counts as unread.
   */
  async checkNewCommits(sinks: readonly CheckedSink[]): Promise<void> {
    const { phase } = this;
    const commits = [...phase.commits];
    for (const sink of sinks) {
      for (const commit of commits.slice(this.#checked.get(sink))) {
        const required =
          (phase.inputs.length - (await this.#unreadOrDeadLettered(commit))) * sink.perInput;
        if (required <= 0 || (await sink.countAt(commit, phase)) >= required) continue;
        phase.stopDelayingCommits();
        throw await this.#loss(commit, sink, required);
      }
      this.#checked.set(sink, commits.length);
    }
    for (const commit of commits) commit.release();
  }

  /**
   * If an input has several messages, the broker cannot know which of them have effects. But a
   * service that has finished a larger share of the messages than of the effects must not pass.
   */
  async checkPartialInput(sinks: readonly CheckedSink[]): Promise<void> {
    const { phase, baseline } = this;
    const commit = phase.commits.at(-1);
    if (commit === undefined || baseline.inputSize === 1) return;
    const inputs =
      phase.inputs.length - (await this.#unreadOrDeadLettered(commit)) / baseline.inputSize;
    for (const sink of sinks) {
      if ((await sink.countAt(commit, phase)) >= Math.floor(inputs * sink.perInput)) continue;
      throw this.inconclusive(
        `it committed ${formatPositions(commit.positions)} with fewer effects in ${sink.name} ` +
          'than usual, so it may have lost one. Make produce write only one message',
      );
    }
  }

  async checkNothingRepeated(sinks: readonly CheckedSink[], cause: string): Promise<void> {
    const { phase, options } = this;
    if (options.guarantee !== 'exactly-once') return;
    for (const sink of sinks) {
      const repeats = await sink.countRepeats(phase);
      if (repeats === 0) continue;
      throw this.#error(
        `${options.group} repeats messages: after ${cause}, it repeated ` +
          `${pluralize(repeats, 'effect')} in ${sink.name}`,
        sink.repeatDefect,
      );
    }
    const nonAtomic = phase.writes.find(
      ({ topic, state, isAtomic }) =>
        options.outputs.includes(topic) && state === 'done' && !isAtomic,
    );
    if (!phase.hasRejectedOffsets || nonAtomic === undefined) return;
    throw this.#error(
      `${options.group} repeats messages: it committed its write to ${nonAtomic.topic} ` +
        'although the offsets of that transaction were rejected. The next owner of the ' +
        'partition would write it again',
      'ignoredRejection',
    );
  }

  /** The number of acknowledged dead letters among the writes. */
  deadLetters(writes: readonly Write[]): number {
    // Such a topic may also get messages when nothing fails.
    const usual = (topic: string) =>
      this.phase.inputs.length * countWritten(this.baseline.writes, topic);
    return total(
      this.options.deadLetters.map((topic) =>
        Math.max(0, countWritten(writes, topic) - usual(topic)),
      ),
    );
  }

  inconclusive(reason: string): Error {
    return this.#error(`The check of ${this.options.group} is inconclusive: ${reason}`);
  }

  async #unreadOrDeadLettered({ offsets, writes }: Commit): Promise<number> {
    return total((await this.input.unread(offsets)).values()) + this.deadLetters(writes);
  }

  /** Missing effects alone prove no loss, because a service may filter or merge its input. */
  async #loss(commit: Commit, sink: CheckedSink, required: number): Promise<Error> {
    const { phase, options, baseline } = this;
    const committed = `it committed ${formatPositions(commit.positions)}`;
    const loses = `${options.group} loses messages: ${committed}`;
    const store = phase.otherTopics(commit).find((topic) => !baseline.usualTopics.has(topic));
    if (store !== undefined) {
      return this.inconclusive(
        `${committed} without its write to ${sink.name}, but may have kept the message in ` +
          `${store}. If so, add that topic to the deadLetters option`,
      );
    }
    if (commit.writes.some((one) => options.deadLetters.includes(one.topic) && isUnfinished(one))) {
      return this.#error(`${loses} while its dead letter was not acknowledged`, 'earlyCommit');
    }
    let explanation = await sink.explain(commit, phase, required);
    await this.until(async () => {
      explanation ??= await sink.explain(commit, phase, required);
      return explanation !== undefined;
    });
    if (explanation === undefined) {
      return this.inconclusive(
        `${committed} with fewer effects in ${sink.name} than for input 1. Either it has lost a ` +
          'message, or produce does not write a new one each time',
      );
    }
    const { text, defect, note } = explanation;
    if (defect === undefined) return this.inconclusive(`${committed} ${text}`);
    const batchNote = phase.inputs.length > 1 ? BATCH_NOTE : undefined;
    return this.#error(`${loses} ${text}`, defect, [batchNote, note]);
  }

  #error(verdict: string, defect?: Defect, notes: readonly (string | undefined)[] = []): Error {
    const fix = defect && `Suggested fix: ${suggestFix(defect, this.baseline.client)}.`;
    const lines = [verdict.replace(/\.?$/, '.'), this.phase.timeline, ...notes, fix];
    return new GuaranteeError(lines.filter(Boolean).join('\n'));
  }
}

export const total = (counts: Iterable<number>): number =>
  [...counts].reduce((sum, count) => sum + count, 0);
