/**
 * The tests that CI leaves to `--all`, because they take long or differ little from another test.
 * Whole suites have `isLong` instead.
 */
import type { AnySuite } from './support/suite';

/** Patterns for the names of tests, by the name of their suite. */
const LONG_TESTS: Readonly<Record<string, readonly RegExp[]>> = {
  // CI has time for one round of 40 set-ups. These are slow, or resemble another one.
  diagnoses: [
    /\(Java\)$/,
    /max\.poll|session timeout \(|fetches ahead|session ends|killed|restarted|three members/,
    /offset is beyond|committed offset|seeks to the end|admin client has (set|moved)/,
    /only replica|have moved|KIP-848|^healthy: (a steady|a burst|the consumer commits)/,
    /TLS|password|mechanism|mistyped|comma|microseconds|aborts|minimum|reset=none|never polls/,
    /certificate|containers|never called|was deleted while|each request|has one partition/,
    /pattern|^the (user may|consumer is paused)/,
  ],
  fire: [/^java /],
  // CI tries each client with a correct and a broken service, and with a second delivery.
  guarantees: [
    /^(?!check: \w+ (awaits keeps|swallows-errors)|redeliver: \w+ awaits)/,
    /^(?!.*\(classic, one node, short)/,
  ],
  reset: [/^the Java client/],
  'reset-random': [/\((cooperative|eager, committed|KIP-848)\)/],
};

export const isLongTest = (suite: string, test: string): boolean =>
  LONG_TESTS[suite]?.some((pattern) => pattern.test(test)) ?? false;

/** The names of the tests. A client's own runner does not tell them before it runs. */
export const testsOf = (suite: AnySuite): string[] =>
  'cases' in suite ? suite.cases.map(({ name }) => name) : [...(suite.tests ?? [])];

/** Throws if a pattern matches nothing. Otherwise a renamed test would return to CI unnoticed. */
export function checkLongTests(suites: readonly AnySuite[]): void {
  for (const [name, patterns] of Object.entries(LONG_TESTS)) {
    const tests = suites.filter((suite) => suite.name === name).flatMap(testsOf);
    const unused = patterns.find((pattern) => !tests.some((test) => pattern.test(test)));
    if (unused !== undefined)
      throw new Error(`long-tests.ts: no test of ${name} matches ${unused}`);
  }
}
