/**
 * The matchers for Jest and Vitest. Each one calls a helper of the broker, and converts its error
 * to a failed assertion. They also notice a missing `await`, with which a test would always pass.
 */
import { inspect } from 'node:util';
import { formatText } from '../../base/language';
import type {
  ExpectOptions,
  Message,
  MessagePattern,
  MessagesOptions,
  TestHelpers,
} from '../../index';
import type { TimeoutError } from '../helpers/wait';

type Decoding = NonNullable<MessagesOptions['as']>;
type Where<As extends Decoding> = MessagePattern | ((message: Message<As>) => unknown);
type JsonWhere<Value> = MessagePattern | ((message: Message<'json', Value>) => unknown);
type JsonOptions = MatcherOptions<'json'> & {
  /** Parses the values, and decodes those that have a schema id. */
  readonly as: 'json';
};

/** The last argument of a matcher: the options of `expectMessages()`, except `where`. */
export interface MatcherOptions<As extends Decoding = Decoding>
  extends Omit<ExpectOptions<As>, 'where'> {
  /**
   * For how many milliseconds no further message may arrive, after `.not` or when the count is
   * reached. By default 500.
   */
  readonly during?: number;
}

/** The matchers of `expect(broker)`. Always await them. */
export interface BrokerMatchers {
  /**
   * Waits for a matching message. After `.not`, the topic must exist and must not get one. Without
   * `.not`, the options `during`, `groups`, `ignoreGroups` and `ignoreTopics` are refused.
   *
   * @param where The fields that the message must have, or a predicate, as in `messages()`.
   * @example
   * await expect(broker).toHaveMessage('invoices', { key: 'alice', value: { cents: 250 } });
   * await expect(broker).not.toHaveMessage('dead-letters');
   */
  toHaveMessage<As extends Decoding = 'buffer'>(
    topic: string,
    where?: Where<As>,
    options?: MatcherOptions<As>,
  ): Promise<void>;
  /**
   * Waits for a matching message whose value is JSON. The type `Value` is not checked at run time.
   *
   * @example
   * await expect(broker).toHaveMessage<Order>('orders', ({ value }) => value.cents > 100, {
   *   as: 'json',
   * });
   */
  toHaveMessage<Value>(topic: string, where: JsonWhere<Value>, options: JsonOptions): Promise<void>;
  /**
   * Waits for `count` matching messages, and fails if there are more. It does not allow `.not`.
   *
   * @param where The fields that the messages must have, or a predicate, as in `messages()`.
   * @example
   * await expect(broker).toHaveMessageCount('invoices', 2, { key: 'alice' });
   */
  toHaveMessageCount<As extends Decoding = 'buffer'>(
    topic: string,
    count: number,
    where?: Where<As>,
    options?: MatcherOptions<As>,
  ): Promise<void>;
  /** Waits for exactly `count` matching JSON messages. `Value` is not checked at run time. */
  toHaveMessageCount<Value>(
    topic: string,
    count: number,
    where: JsonWhere<Value>,
    options: JsonOptions,
  ): Promise<void>;
}

/** What Jest and Vitest pass to a matcher as `this`. */
interface MatcherState {
  readonly isNot?: boolean;
  /** Tells concurrent tests apart. Only Jest provides it. */
  readonly currentConcurrentTestName?: () => string | undefined;
}

type MessageHelpers = Pick<TestHelpers, 'expectMessages' | 'waitForMessages'>;

/** These are rest arguments, so that an omitted `where` differs from one that is undefined. */
type OptionalArguments = [where?: Where<Decoding>, options?: MatcherOptions];

interface MatcherResult {
  readonly pass: boolean;
  message(): string;
}

interface PendingCall {
  /** The call as errors show it, such as `expect(broker).toHaveMessage('orders')`. */
  readonly callText: string;
  readonly concurrentTestName: string | undefined;
}

/** Matches the start of a helper's error, such as `expectMessages('orders', 2)`. */
const HELPER_PREFIX = /^(expectMessages|waitForMessages)(\('.*?', \d+\))?:? ?/;

/** The matchers that are running, and that `checkAllAwaited` has not reported. */
const pendingCalls = new Set<PendingCall>();

/** The options that say how to rule out further messages. */
const ABSENCE_OPTIONS = ['during', 'groups', 'ignoreGroups', 'ignoreTopics'];

/** The implementation of `BrokerMatchers`, for `expect.extend`. */
export const matchers = {
  toHaveMessage(
    this: MatcherState,
    broker: unknown,
    topic: string,
    ...rest: OptionalArguments
  ): Promise<MatcherResult> {
    const matcherName = this.isNot ? 'not.toHaveMessage' : 'toHaveMessage';
    const callText = `expect(broker).${matcherName}(${inspect(topic)})`;
    checkBroker(callText, broker);
    const options = toHelperOptions(callText, rest);
    if (this.isNot) {
      return runMatcher(this, callText, () => broker.expectMessages(topic, 0, options));
    }

    const unusedOption = ABSENCE_OPTIONS.find((name) => name in options);
    if (unusedOption !== undefined) {
      throw new TypeError(
        `${callText} passes at the first match, so the option '${unusedOption}' does not apply. ` +
          'Remove it, or use toHaveMessageCount.',
      );
    }
    return runMatcher(this, callText, () => broker.waitForMessages(topic, 1, options));
  },

  toHaveMessageCount(
    this: MatcherState,
    broker: unknown,
    topic: string,
    count: number,
    ...rest: OptionalArguments
  ): Promise<MatcherResult> {
    const callText = `expect(broker).toHaveMessageCount(${inspect(topic)}, ${inspect(count)})`;
    checkBroker(callText, broker);
    if (this.isNot) {
      throw new TypeError(
        `${callText}: with .not it would pass too early. Assert the exact count.`,
      );
    }
    const options = toHelperOptions(callText, rest);
    return runMatcher(this, callText, () => broker.expectMessages(topic, count, options));
  },
};

/** What a runner knows about a test that has just ended. */
interface EndedTest extends Pick<MatcherState, 'currentConcurrentTestName'> {
  readonly hasFailed?: boolean;
}

/**
 * Throws if a matcher of `test` is still running, because it could no longer fail that test. Each
 * call is reported only once. At the end of a file, omit `test` to check the calls of all tests.
 */
export function checkAllAwaited(test?: EndedTest): void {
  const testName = test?.currentConcurrentTestName?.();
  const abandonedCalls = [...pendingCalls].filter(
    (call) => test === undefined || call.concurrentTestName === testName,
  );
  if (abandonedCalls.length === 0) return;
  for (const call of abandonedCalls) pendingCalls.delete(call);

  const callList = abandonedCalls.map(({ callText }) => callText).join(' and ');
  // A failed test may have timed out while it correctly awaited the matcher.
  const advice = test?.hasFailed
    ? 'To see why it failed, give the test a longer timeout than the matcher.'
    : "Is an 'await' missing?";
  throw new Error(`The test ended before ${callList}. ${advice}`);
}

/** Awaits `callHelper`, which must reject if the assertion, including any `.not`, fails. */
async function runMatcher(
  state: MatcherState,
  callText: string,
  callHelper: () => Promise<unknown>,
): Promise<MatcherResult> {
  const call = { callText, concurrentTestName: state.currentConcurrentTestName?.() };
  pendingCalls.add(call);

  let failure: string | undefined;
  try {
    await callHelper();
  } catch (error) {
    // If the call is gone, its test has already failed. A second failure would hit the next test.
    if (pendingCalls.has(call)) {
      failure = describeFailedAssertion(error as Error);
      if (failure === undefined) throw error;
    }
  } finally {
    pendingCalls.delete(call);
  }

  const hasSucceeded = failure === undefined;
  // The runner inverts `pass` after `.not`, which the helper has already taken into account.
  const pass = state.isNot ? !hasSucceeded : hasSucceeded;
  // The runner asks for the message only after a failure.
  return { pass, message: () => `${callText}\n\n${failure}` };
}

/**
 * Also describes mistakes, such as a missing topic or an invalid option, because the runner shows
 * the line of the test only for a failed assertion. Returns undefined for a bug, for example in a
 * predicate, whose own stack says more.
 */
function describeFailedAssertion(error: Error): string | undefined {
  // The helpers are bundled separately, so their error classes are recognized by name.
  if (error.name === 'TimeoutError' && 'parts' in error) {
    const outcome = formatText((error as TimeoutError).parts.outcome);
    return outcome.charAt(0).toUpperCase() + outcome.slice(1);
  }
  if (HELPER_PREFIX.test(error.message)) return error.message.replace(HELPER_PREFIX, '');

  // LocalizedError and ArgumentError have subclasses with many names, but all inherit `text`.
  const isLocalized = 'text' in Object.getPrototypeOf(error);
  return isLocalized || error.name === 'NoResponseError' ? error.message : undefined;
}

function checkBroker(callText: string, broker: unknown): asserts broker is MessageHelpers {
  const helpers = broker as Partial<MessageHelpers> | undefined;
  if (typeof helpers?.waitForMessages === 'function') return;
  throw new TypeError(
    `${callText}: expect() needs a broker, not ${inspect(broker, { depth: 0 })}.`,
  );
}

function toHelperOptions(callText: string, args: OptionalArguments): ExpectOptions {
  // A variable that is undefined by mistake would match every message.
  if (args.length > 0 && args[0] === undefined) {
    throw new TypeError(`${callText}: the fields are undefined. To match any message, pass {}.`);
  }
  const [where = {}, options = {}] = args;
  if (typeof options !== 'object' || options === null || 'where' in options) {
    throw new TypeError(
      `${callText}: pass the fields first, and then options like { timeout: 1000 }.`,
    );
  }
  return { ...options, where };
}
