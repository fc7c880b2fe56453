/** The helper `waitForMessages`, and the explanation that it gives when it times out. */
import { ArgumentError } from '../../base/argument-error';
import { describeCall } from '../../base/language';
import { pluralize } from '../../base/pluralize';
import { inTurns, mapping, type Steps } from '../../base/steps';
import { createMatcher } from '../idle/scope';
import { check, integer } from './arguments';
import type { ReadMessage } from './decoded';
import {
  checkMessagesOptions,
  filterMessages,
  type MessageSource,
  toReadOptions,
} from './messages';
import { TopicReader, type TopicUpdate, toPositionKey } from './topic-reader';
import type { Decoding, Group, Message, MessagesOptions } from './types';
import {
  formatList,
  ignoreUnavailable,
  NotReadyError,
  onOwnLine,
  summarizeGroup,
  waitFor,
} from './wait';
import { describeClosestMessages } from './where/closest-messages';
import { diagnoseFilter, findUndecodable } from './where/mistakes';

/** Lets `expectMessages`, which builds on this wait, adjust the errors. */
interface ReportingOptions {
  /** The helper that the errors name. */
  readonly method?: string;
  /** False saves the work of explaining a timeout that the caller expects. */
  readonly explainsTimeout?: boolean;
  /** The groups that the call names. A timeout reports those that do not exist. */
  readonly namedGroups?: readonly string[] | undefined;
}

/** Polls until at least `count` messages match, and returns them. Rejects with TimeoutError. */
export async function waitForMessages(
  source: MessageSource,
  topic: string,
  count: number,
  options: MessagesOptions = {},
  { method = 'waitForMessages', explainsTimeout = true, namedGroups = [] }: ReportingOptions = {},
): Promise<Message<Decoding>[]> {
  if (count === 0) {
    throw new ArgumentError(
      (language) =>
        `${language.formatName('waitForMessages')}: a count of 0 is always reached. ` +
        `To show that nothing was sent, call ${language.formatName('expectMessages')}().`,
    );
  }
  check(method, 'count', count, integer(1));
  checkMessagesOptions(method, topic, options);

  const collector = new MessageCollector(source, topic, count, options);
  const wait = {
    call: describeCall(method, topic, count),
    timeout: options.timeout ?? source.waitTimeout,
    clock: source.clock,
    explain: async () => (explainsTimeout ? collector.explainTimeout(namedGroups) : []),
  };
  return await waitFor(wait, () => collector.poll());
}

/** Holds what one wait has read and matched so far. */
class MessageCollector {
  readonly #reader: TopicReader;
  #messages: ReadMessage[] = [];
  #matches: Message<Decoding>[] = [];

  constructor(
    private readonly source: MessageSource,
    private readonly topic: string,
    private readonly count: number,
    private readonly options: MessagesOptions,
  ) {
    this.#reader = new TopicReader(source, topic, toReadOptions(options));
  }

  /** Reads the new messages, and returns all matches. Throws NotReadyError if they are too few. */
  async poll(): Promise<Message<Decoding>[]> {
    const { messages, wasRewritten } = await this.#readNew();
    if (wasRewritten) {
      this.#messages = [];
      this.#matches = [];
    }
    if (messages.length > 0) {
      const matches = await this.#runInTurns(filterMessages(this.topic, messages, this.options));
      this.#messages = this.#messages.concat(messages);
      this.#matches = this.#matches.concat(matches);
    }

    if (this.#matches.length < this.count) throw new NotReadyError(this.#describeProgress());
    // The sort is stable, so the offsets of each partition stay in order.
    return this.#matches.sort((left, right) => left.partition - right.partition);
  }

  /** Lists the facts that may explain why messages are missing. */
  async explainTimeout(namedGroups: readonly string[]): Promise<string[]> {
    const { source, topic, options } = this;
    const [uncommittedMessages, groups, diagnosis] = await Promise.all([
      this.#reader.listUncommitted().catch(ignoreUnavailable),
      source.groups({ timeout: 0 }).catch(ignoreUnavailable),
      source.diagnose(),
    ]);
    const unmatched = await this.#runInTurns(this.#listUnmatched());

    const facts = describeGroups(groups, namedGroups);
    if (uncommittedMessages.length > 0) {
      facts.push(`${uncommittedMessages.length} more in or behind an open or aborted transaction`);
    }
    facts.push(...(await this.#runInTurns(this.#describeFilterProblems(unmatched))));
    facts.push(...diagnosis.map(onOwnLine));
    if (unmatched.length > 0) {
      facts.push(await this.#runInTurns(describeClosestMessages(topic, unmatched, options)));
    }
    return facts;
  }

  async #readNew(): Promise<TopicUpdate> {
    try {
      return await this.#reader.readNew();
    } catch (error) {
      if (!(error instanceof NotReadyError)) throw error;
      throw new NotReadyError(`${this.#describeProgress()}; ${error.message}`);
    }
  }

  #describeProgress(): string {
    return `${this.#matches.length} of ${pluralize(this.count, 'message')}`;
  }

  *#listUnmatched(): Steps<ReadMessage[]> {
    const matchedKeys = new Set(yield* mapping(this.#matches, toPositionKey));
    const unmatched: ReadMessage[] = [];
    for (const message of this.#messages) {
      if (!matchedKeys.has(toPositionKey(message))) unmatched.push(message);
      yield;
    }
    return unmatched;
  }

  *#describeFilterProblems(unmatched: readonly ReadMessage[]): Steps<readonly string[]> {
    const undecodable = yield* findUndecodable(this.topic, unmatched, this.options);
    // One match proves that the filter has no mistake.
    if (this.#matches.length > 0) return undecodable === undefined ? [] : [undecodable];

    const { mistake, warnings } = yield* diagnoseFilter(this.topic, unmatched, this.options);
    const problem = undecodable ?? mistake;
    return problem === undefined ? warnings : [problem, ...warnings];
  }

  #runInTurns<Result>(steps: Steps<Result>): Promise<Result> {
    return inTurns(this.source.clock, steps);
  }
}

function describeGroups(groups: readonly Group[], namedGroups: readonly string[]): string[] {
  const groupIds = groups.map(({ groupId }) => groupId);
  const facts = namedGroups
    .filter((name) => !groupIds.some(createMatcher([name])))
    .map((name) => `group ${name} was not found`);
  if (groups.length > 0) facts.push(formatList(groups.map(summarizeGroup), '; '));
  return facts;
}
