/**
 * Compares the commits of a phase with the effects in the sinks, and builds the errors of a check.
 * There are three verdicts: the service loses messages, it repeats them, or the check is
 * inconclusive.
 */
import { formatText, type Text } from '../../../base/language';
import { OperatorError } from '../../../base/operator-error';
import { pluralize } from '../../../base/pluralize';
import { sum } from '../../../base/sum';
import { formatPositions } from '../group-requests';
import type { Baseline } from './baseline';
import type { CheckPhase, Commit } from './check-phase';
import type { InputTopics } from './input-topics';
import type { CheckSettings } from './settings';
import type { CheckedSink, Explanation } from './sink';
import { type Defect, suggestFix } from './suggested-fixes';
import { countSuccessfulRecords, isUnfinished, type Write } from './writes';

const BATCH_NOTE =
  'A commit covers all earlier messages, also those that are handled in parallel. In most ' +
  'clients, a commit without offsets covers the whole last poll.';

class GuaranteeError extends OperatorError {
  override readonly name = 'GuaranteeError';
}

/** The parts of a check that outlive a phase. */
interface CheckContext {
  readonly settings: CheckSettings;
  readonly baseline: Baseline;
  readonly inputTopics: InputTopics;
  /** Polls until the condition holds. Returns false after the timeout. */
  waitUntil(condition: () => Promise<boolean>): Promise<boolean>;
}

/** Judges one phase. The `check…` methods throw their verdict as a GuaranteeError. */
export class Verdicts {
  /** The number of commits that `checkNewCommits` has compared with each sink. */
  readonly #checkedCommitCounts = new Map<CheckedSink, number>();

  constructor(
    private readonly phase: CheckPhase,
    private readonly context: CheckContext,
  ) {}

  /** Whether the service has written a dead letter in this phase. */
  get hasDeadLetters(): boolean {
    return this.#countDeadLetters(this.phase.writes) > 0;
  }

  /**
   * Applies the rule behind "loses messages": at each commit, each input has had its effects, is
   * still unread, or is a dead letter. Releases the delayed responses of the commits that pass.
   */
  async checkNewCommits(sinks: readonly CheckedSink[]): Promise<void> {
    // Commits that arrive during the counts are left for the next call.
    const commits = [...this.phase.commits];
    for (const sink of sinks) {
      const newCommits = commits.slice(this.#checkedCommitCounts.get(sink) ?? 0);
      for (const commit of newCommits) await this.#checkCommit(commit, sink);
      this.#checkedCommitCounts.set(sink, commits.length);
    }
    for (const commit of commits) commit.release();
  }

  /**
   * Checks the last commit if an input has several messages. The broker cannot know which of them
   * have effects, but a service must not pass if it has finished a larger share of the messages
   * than of the effects.
   */
  async checkPartialInput(sinks: readonly CheckedSink[]): Promise<void> {
    const { phase } = this;
    const { messagesPerInput } = this.context.baseline;
    const commit = phase.commits.at(-1);
    if (commit === undefined || messagesPerInput === 1) return;

    const exemptMessageCount = await this.#countExemptMessages(commit);
    const finishedInputs = phase.inputs.length - exemptMessageCount / messagesPerInput;
    for (const sink of sinks) {
      const effectCount = await sink.countEffectsBefore(commit, phase);
      if (effectCount >= Math.floor(finishedInputs * sink.effectsPerInput)) continue;
      throw this.createInconclusiveError(
        `it committed ${formatPositions(commit.positions)} with fewer effects in ${sink.name} ` +
          'than usual, so it may have lost one. Make produce write only one message',
      );
    }
  }

  /**
   * Checks that a service which claims exactly-once has not repeated an effect. `cause` says what
   * the phase has done, such as "its commit was lost".
   */
  async checkNothingRepeated(sinks: readonly CheckedSink[], cause: string): Promise<void> {
    const { group, guarantee } = this.context.settings;
    if (guarantee !== 'exactly-once') return;

    for (const sink of sinks) {
      const repeatCount = await sink.countRepeats(this.phase);
      if (repeatCount === 0) continue;
      throw this.#createError(
        `${group} repeats messages: after ${cause}, it repeated ` +
          `${pluralize(repeatCount, 'effect')} in ${sink.name}`,
        sink.repeatDefect,
      );
    }
    if (this.phase.hasRejectedOffsets) this.#checkTransactionAborted();
  }

  /** Creates the error of a check that can neither pass nor fail the service. */
  createInconclusiveError(reason: Text): Error {
    const { group } = this.context.settings;
    return this.#createError(
      (language) => `The check of ${group} is inconclusive: ${formatText(reason, language)}`,
    );
  }

  async #checkCommit(commit: Commit, sink: CheckedSink): Promise<void> {
    const { phase } = this;
    const exemptMessageCount = await this.#countExemptMessages(commit);
    // Each exempt message may belong to a different input, and then exempts all of its effects.
    const minFinishedInputs = phase.inputs.length - exemptMessageCount;
    const requiredEffects = minFinishedInputs * sink.effectsPerInput;
    if (requiredEffects <= 0) return;
    const effectCount = await sink.countEffectsBefore(commit, phase);
    if (effectCount >= requiredEffects) return;
    throw await this.#judgeMissingEffects(commit, sink, requiredEffects);
  }

  /**
   * A transaction whose offsets were rejected must not commit its writes without them. The phase
   * does not record which one that was, so any output without offsets counts.
   */
  #checkTransactionAborted(): void {
    const { group, outputs } = this.context.settings;
    const writeWithoutOffsets = this.phase.writes.find(
      ({ topic, state, isAtomic }) => outputs.includes(topic) && state === 'done' && !isAtomic,
    );
    if (writeWithoutOffsets === undefined) return;
    throw this.#createError(
      `${group} repeats messages: it committed its write to ${writeWithoutOffsets.topic} ` +
        'although the offsets of that transaction were rejected. The next owner of the ' +
        'partition would write it again',
      'ignoredRejection',
    );
  }

  /**
   * Counts the messages that need no effect at a commit, because they are unread or dead letters.
   * A message that the group has sent to itself counts as unread.
   */
  async #countExemptMessages({ groupOffsets, writes }: Commit): Promise<number> {
    const unreadCounts = await this.context.inputTopics.countMessagesAfter(groupOffsets);
    return sum(unreadCounts.values()) + this.#countDeadLetters(writes);
  }

  #countDeadLetters(writes: readonly Write[]): number {
    const { settings, baseline } = this.context;
    let count = 0;
    for (const topic of settings.deadLetters) {
      // Such a topic may also get messages when nothing fails.
      const usualCount = this.phase.inputs.length * countSuccessfulRecords(baseline.writes, topic);
      count += Math.max(0, countSuccessfulRecords(writes, topic) - usualCount);
    }
    return count;
  }

  /**
   * Returns the verdict for a commit that lacks effects. It is a loss only if the check has seen
   * the cause, because a service may also filter or merge its input.
   */
  async #judgeMissingEffects(
    commit: Commit,
    sink: CheckedSink,
    requiredEffects: number,
  ): Promise<Error> {
    const { settings, baseline } = this.context;
    const offsets = formatPositions(commit.positions);
    const undeclaredTopics = this.phase.findUndeclaredTopics(commit.writes);
    const unusualTopic = undeclaredTopics.find((topic) => !baseline.isUsualTopic(topic));
    if (unusualTopic !== undefined) {
      return this.createInconclusiveError(
        (language) =>
          `it committed ${offsets} without its write to ${sink.name}, but may have kept the ` +
          `message in ${unusualTopic}. If so, add that topic to the ` +
          `${language.formatName('deadLetters')} option`,
      );
    }

    const deadLetters = commit.writes.filter(({ topic }) => settings.deadLetters.includes(topic));
    if (deadLetters.some(isUnfinished)) {
      return this.#createError(
        `${settings.group} loses messages: it committed ${offsets} while its dead letter was ` +
          'not acknowledged',
        'earlyCommit',
      );
    }

    const explain = () => sink.restoreIfNeededAndExplain(commit, this.phase, requiredEffects);
    // The first call may undo the user's fault, which must not use up the timeout.
    let explanation = await explain();
    // The service must continue, because a late write is the evidence of an early commit. Before
    // the first count, however, the effects of its next inputs could have hidden the missing one.
    this.phase.stopDelayingCommits();
    await this.context.waitUntil(async () => {
      explanation ??= await explain();
      return explanation !== undefined;
    });
    if (explanation !== undefined) return this.#toVerdict(explanation);
    return this.createInconclusiveError(
      `it committed ${offsets} with fewer effects in ${sink.name} than for input 1. Either it ` +
        'has lost a message, or produce does not write a new one each time',
    );
  }

  #toVerdict({ observation, defect, note }: Explanation): Error {
    if (defect === undefined) return this.createInconclusiveError(observation);

    const notes: string[] = [];
    if (this.phase.inputs.length > 1) notes.push(BATCH_NOTE);
    if (note !== undefined) notes.push(note);
    const { group } = this.context.settings;
    return this.#createError(`${group} loses messages: ${observation}`, defect, notes);
  }

  #createError(verdict: Text, defect?: Defect, notes: readonly string[] = []): Error {
    const lines: string[] = [];
    const timeline = this.phase.timeline.format();
    if (timeline !== '') lines.push(timeline);
    lines.push(...notes);
    if (defect !== undefined) {
      lines.push(`Suggested fix: ${suggestFix(defect, this.context.baseline.client)}.`);
    }
    return new GuaranteeError((language) => {
      const sentence = formatText(verdict, language);
      // A verdict that quotes another error may already end with a period.
      const heading = sentence.endsWith('.') ? sentence : `${sentence}.`;
      return [heading, ...lines].join('\n');
    });
  }
}
