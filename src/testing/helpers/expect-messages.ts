/**
 * The helper `expectMessages`. To show that no further message comes, it watches the topic for a
 * while, waits until the services are idle, and then counts once more.
 */
import { describeCall, type Text } from '../../base/language';
import { OperatorError } from '../../base/operator-error';
import { check, checkFields, IDLE_OPTIONS, integer, isValid, rule } from './arguments';
import { formatMessageLine } from './format';
import { MESSAGES_OPTIONS, type MessageSource } from './messages';
import type { Decoding, ExpectOptions, IdleOptions, Message, MessagesOptions } from './types';
import { TimeoutError } from './wait';
import { waitForMessages } from './wait-for-messages';

const METHOD = 'expectMessages';
/** An error states the number of all matches, but lists only this many. */
const MAX_SHOWN_MESSAGES = 5;
const DEFAULT_DURING_MS = 500;
/** A smaller value is probably meant as seconds, and so short that the test would always pass. */
const MIN_DURING_MS = 10;

const EXPECT_OPTIONS = {
  ...MESSAGES_OPTIONS,
  ...IDLE_OPTIONS,
  during: rule(
    `in milliseconds: 0, or at least ${MIN_DURING_MS}`,
    (value) => value === 0 || isValid(value, integer(MIN_DURING_MS)),
  ),
};

type Matches = Message<Decoding>[];

interface Expectation {
  readonly source: MessageSource;
  readonly topic: string;
  readonly count: number;
  readonly filter: MessagesOptions;
  /** The call as errors show it. */
  readonly call: Text;
}

/**
 * Returns the matching messages if there are exactly `count`. Rejects with TimeoutError if too few
 * arrive or a service stays busy, and with OperatorError if the final count differs.
 */
export async function expectMessages(
  source: MessageSource,
  topic: string,
  count: number,
  options: ExpectOptions = {},
): Promise<Matches> {
  check(METHOD, 'count', count, integer(0));
  checkFields(METHOD, 'options', options, EXPECT_OPTIONS);
  const {
    during: durationMs = DEFAULT_DURING_MS,
    groups,
    ignoreGroups,
    ignoreTopics,
    ...filter
  } = options;
  const { timeout = source.waitTimeout } = options;
  const expectation = { source, topic, count, filter, call: describeCall(METHOD, topic, count) };

  if (count > 0) {
    await waitForMessages(source, topic, count, filter, { method: METHOD, namedGroups: groups });
  }
  const excessMatches = await watchForExcess(expectation, durationMs);
  const idleOptions = { groups, ignoreGroups, ignoreTopics, timeout };
  const matches = excessMatches ?? (await readWhenIdle(expectation, idleOptions));
  if (matches.length === count) return matches;

  const heading = `Expected ${count} matching messages, but found ${matches.length}:`;
  const lines = matches
    .slice(0, MAX_SHOWN_MESSAGES)
    .map((match) => formatMessageLine(topic, match));
  throw new OperatorError([heading, ...lines].join('\n'));
}

/** Returns all matches as soon as there are too many, or undefined after `durationMs`. */
async function watchForExcess(
  { source, topic, count, filter }: Expectation,
  durationMs: number,
): Promise<Matches | undefined> {
  const options = { ...filter, timeout: durationMs };
  const reporting = { method: METHOD, explainsTimeout: false };
  try {
    return await waitForMessages(source, topic, count + 1, options, reporting);
  } catch (error) {
    if (error instanceof TimeoutError) return undefined;
    throw error;
  }
}

/** Returns the matches once the services are idle, or at the timeout if there are too many. */
async function readWhenIdle(expectation: Expectation, idleOptions: IdleOptions): Promise<Matches> {
  try {
    await expectation.source.waitBeforeAssertion(expectation.call, idleOptions);
  } catch (error) {
    if (!(error instanceof TimeoutError)) throw error;
    // An unexpected message says more than a group that is still busy.
    const matches = await watchForExcess(expectation, 0);
    if (matches === undefined) throw error;
    return matches;
  }
  return await readMatches(expectation);
}

/** Unlike `watchForExcess`, this rejects if the topic is mistyped or the broker is down. */
async function readMatches({ source, topic, filter, call }: Expectation): Promise<Matches> {
  try {
    return await source.messages(topic, filter);
  } catch (error) {
    if (!(error instanceof TimeoutError)) throw error;
    // The error must name the helper that the test has called.
    throw new TimeoutError({ ...error.parts, call });
  }
}
