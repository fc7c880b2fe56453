/** The matchers for Jest and Vitest. docs/reference/test-helpers.md explains them with examples. */
import { inspect } from 'node:util';
import type {
  ExpectOptions,
  Message,
  MessagePattern,
  MessagesOptions,
  TestHelpers,
} from '../../index';

type Decoding = NonNullable<MessagesOptions['as']>;
type Where<As extends Decoding> = MessagePattern | ((message: Message<As>) => unknown);
type JsonWhere<Value> = MessagePattern | ((message: Message<'json', Value>) => unknown);
type JsonOptions = MatcherOptions<'json'> & {
  /** Parses the values, and decodes those that have a schema id. */
  readonly as: 'json';
};

export interface MatcherOptions<As extends Decoding = Decoding>
  extends Omit<ExpectOptions<As>, 'where'> {
  /**
   * For how many milliseconds no further message may arrive, after `.not` or when the count is
   * reached. By default 500.
   */
  readonly during?: number;
}

/** For `expect(broker)`. Always await them. `where` is the option of `messages()`. */
export interface BrokerMatchers {
  /** Waits for a matching message. After `.not`, the topic must exist and must not get one. */
  toHaveMessage<As extends Decoding = 'buffer'>(
    topic: string,
    where?: Where<As>,
    options?: MatcherOptions<As>,
  ): Promise<void>;
  /** The same with a type for the values, which is not checked: `toHaveMessage<Order>(…)`. */
  toHaveMessage<Value>(topic: string, where: JsonWhere<Value>, options: JsonOptions): Promise<void>;
  /** Waits for `count` matching messages, and fails if there are more. */
  toHaveMessageCount<As extends Decoding = 'buffer'>(
    topic: string,
    count: number,
    where?: Where<As>,
    options?: MatcherOptions<As>,
  ): Promise<void>;
  /** The same with a type for the values, which is not checked. */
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
  /** Only Jest has it. It distinguishes concurrent tests. */
  readonly currentConcurrentTestName?: () => string | undefined;
}

type Broker = Pick<TestHelpers, 'expectMessages' | 'waitForMessages'>;
type WhereAndOptions = [where?: Where<Decoding>, options?: MatcherOptions];
type Result = { readonly pass: boolean; message(): string };

/** How the errors of the helpers start. The user has called a matcher instead. */
const HELPER_CALL = /^(expectMessages|waitForMessages)(\('.*?', \d+\))?/;

/** The calls of matchers that have not finished. */
const running = new Set<{ readonly text: string; readonly test: string | undefined }>();

/** The argument for `expect.extend`. */
export const matchers = {
  toHaveMessage(this: MatcherState, broker: unknown, topic: string, ...rest: WhereAndOptions) {
    const text = `expect(broker).${this.isNot ? 'not.' : ''}toHaveMessage(${inspect(topic)})`;
    checkBroker(text, broker);
    const options = optionsOf(text, rest);
    if (this.isNot) return track(this, text, () => broker.expectMessages(topic, 0, options));
    // One message is enough, so this neither watches nor waits for idle.
    const { during, groups, ignoreGroups, ignoreTopics, ...others } = options;
    return track(this, text, () => broker.waitForMessages(topic, 1, others));
  },

  toHaveMessageCount(
    this: MatcherState,
    broker: unknown,
    topic: string,
    count: number,
    ...rest: WhereAndOptions
  ) {
    const text = `expect(broker).toHaveMessageCount(${inspect(topic)}, ${inspect(count)})`;
    checkBroker(text, broker);
    if (this.isNot) {
      throw new TypeError(`${text}: with .not it would pass too early. Assert the exact count.`);
    }
    const options = optionsOf(text, rest);
    return track(this, text, () => broker.expectMessages(topic, count, options));
  },
};

/**
 * Call it after each test, or without `state` after all. A matcher that still runs could not fail
 * its test, so this throws. A test that `hasFailed` may have timed out while it awaited one.
 */
export function checkAllAwaited(state?: MatcherState, hasFailed = false): void {
  const test = state?.currentConcurrentTestName?.();
  const forgotten = [...running].filter((call) => state === undefined || call.test === test);
  for (const call of forgotten) running.delete(call);
  if (forgotten.length === 0) return;
  const strings = forgotten.map(({ text }) => text).join(' and ');
  const advice = hasFailed
    ? 'To see why it failed, give the test a longer timeout than the matcher.'
    : "Is an 'await' missing?";
  throw new Error(`The test ended before ${strings}. ${advice}`);
}

/** `wait` rejects if the expectation fails. It has already taken `.not` into account. */
async function track(
  state: MatcherState,
  text: string,
  wait: () => Promise<unknown>,
): Promise<Result> {
  const call = { text, test: state.currentConcurrentTestName?.() };
  running.add(call);
  const [outcome] = await Promise.allSettled([failureMessageOf(text, wait())]);
  // If the call is gone, its test has already failed. A second failure would hit the next test.
  const isAwaited = running.delete(call);
  if (isAwaited && outcome.status === 'rejected') throw outcome.reason;
  const problem = isAwaited && outcome.status === 'fulfilled' ? outcome.value : undefined;
  const holds = problem === undefined;
  return { pass: state.isNot ? !holds : holds, message: () => `${text}\n\n${problem}` };
}

function checkBroker(text: string, broker: unknown): asserts broker is Broker {
  if (typeof (broker as Partial<Broker> | undefined)?.waitForMessages === 'function') return;
  throw new TypeError(`${text}: expect() needs a broker, not ${inspect(broker, { depth: 0 })}.`);
}

function optionsOf(text: string, given: WhereAndOptions): ExpectOptions {
  const [where = {}, options = {}] = given;
  // A variable that is undefined by mistake would match every message.
  if (given.length > 0 && given[0] === undefined) {
    throw new TypeError(`${text}: the fields are undefined. To match any message, pass {}.`);
  }
  if (typeof options !== 'object' || options === null || 'where' in options) {
    throw new TypeError(`${text}: pass the fields first, and then options like { timeout: 1000 }.`);
  }
  return { ...options, where };
}

/** Undefined if the wait succeeds. Rethrows errors that are not about the count. */
async function failureMessageOf(text: string, wait: Promise<unknown>): Promise<string | undefined> {
  try {
    await wait;
    return undefined;
  } catch (error) {
    const { name, message } = error as Error;
    if (name === 'WrongCountError') return message;
    if (name === 'TimeoutError')
      return message.replace(HELPER_CALL, '').replace(/^ timed/, 'Timed');
    if (!HELPER_CALL.test(message)) throw error;
    // The old error also has the helper's name in its stack.
    throw new (name === 'TypeError' ? TypeError : Error)(text + message.replace(HELPER_CALL, ''));
  }
}
