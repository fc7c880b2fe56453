/** What the presets do to the timeouts and the failures of a user's tests. */
import type { Sandbox } from '../../cli/command';
import { configureVitest, JEST, NODE, newProject, runIn, VITEST } from './project';

const OPTIONS = {
  topics: ['orders'],
  resetBeforeEach: true,
  resetQuietPeriod: 10,
  waitTimeout: 20_000,
};

/** Each test but the last two leaves a record that the consumer does not commit. */
const CASES = `
  const { Kafka } = require('kafkajs');
  module.exports = (test, afterEach, broker) => {
    const consumer = new Kafka({ brokers: broker.brokers, logLevel: 0 }).consumer({ groupId: 'billing' });
    const leaving = (name, run) => test(name, () => broker.produce('orders', [{ value: 'a' }]).then(run));
    let failsInHook = false;
    afterEach(() => {
      if (!failsInHook) return;
      failsInHook = false;
      throw new Error('wrong');
    });
    leaving('fails first', async () => {
      await consumer.subscribe({ topic: 'orders', fromBeginning: true });
      await consumer.run({ autoCommit: false, eachMessage: async () => {} });
      throw new Error('wrong');
    });
    leaving('fails itself', () => Promise.reject(new Error('wrong')));
    leaving('fails in a helper', () => broker.waitForMessages('orders', 2, { timeout: 0 }));
    leaving('fails in a hook', () => void (failsInHook = true));
    leaving('passes with advice from the broker', async () => {
      await broker.produce('ordres', [{ value: 'a' }]);
      const [{ offset }] = await broker.messages('orders');
      await consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: String(offset + 1) }]);
      await broker.waitForIdle();
    });
    test('fails after a clean reset', () => consumer.disconnect().then(() => Promise.reject(new Error('wrong'))));
  };
`;
const EXPECTED = [0, 1, 1, 1, 0, 0];
const ADVICE = 'ottla: the test has produced to ordres';

let place: Sandbox;
beforeEach(() => {
  place = newProject();
  place.write('cases.cjs', CASES);
});
afterEach(() => place.end());

const countSentences = (text: string) =>
  text.split('An earlier test left work unfinished').length - 1;

/** The failure messages of each test, from the JSON report of Jest or Vitest. */
function failuresIn(report: string): string[] {
  const tests: { failureMessages: string[] }[] = JSON.parse(report).testResults[0].assertionResults;
  return tests.map(({ failureMessages }) => failureMessages.join());
}

describe('Jest', () => {
  const runJest = (config: object, tests: string, ...args: string[]) => {
    const preset = { preset: 'ottla/jest', transform: {}, globals: { ottla: OPTIONS } };
    place.write('jest.config.json', JSON.stringify({ ...preset, ...config }));
    place.write('a.test.js', tests);
    return runIn(place, [...JEST, '--runInBand', '--json', ...args]);
  };
  /** Jest keeps the value of `jest.setTimeout` in this global. */
  const hasTimeout = (timeout: number | undefined) =>
    `test('timeout', () => expect(globalThis[Symbol.for('TEST_TIMEOUT_SYMBOL')]).toBe(${timeout}));`;

  test('mentions unfinished work once in each failure, shows advice, and raises the timeout', async () => {
    const cases = "require('./cases.cjs')(test, afterEach, require('ottla/jest').broker);";
    const { stdout, stderr } = await runJest({}, hasTimeout(60_000) + cases);
    const [ofTimeout, ...others] = failuresIn(stdout);
    expect([ofTimeout, others.map(countSentences)]).toEqual(['', EXPECTED]);
    expect(stderr).toContain(ADVICE);
  });

  test('keeps a timeout from the command line', async () => {
    expect(await runJest({}, hasTimeout(undefined), '--testTimeout=9000')).toMatchObject({
      exitCode: 0,
    });
  });

  test('keeps a timeout from a setup file', async () => {
    place.write('setup.js', 'jest.setTimeout(9000);');
    expect(await runJest({ setupFiles: ['./setup.js'] }, hasTimeout(9000))).toMatchObject({
      exitCode: 0,
    });
  });
});

describe('Vitest', () => {
  const runVitest = (options: object, tests: string, ...args: string[]) => {
    configureVitest(place, options, { globals: true });
    place.write('a.test.mjs', tests);
    return runIn(place, [...VITEST, '--reporter=json', ...args]);
  };
  const hasTimeouts = (testTimeout: number, hookTimeout: number) =>
    `test('timeouts', () => expect(__vitest_worker__.config).toMatchObject(${JSON.stringify({ testTimeout, hookTimeout })}));`;

  test('mentions unfinished work once in each failure, shows advice, and raises the timeouts', async () => {
    const cases =
      "require('./cases.cjs')(test, afterEach, await require('ottla').connectBroker());";
    const { stdout, stderr } = await runVitest(OPTIONS, hasTimeouts(60_000, 60_000) + cases);
    const [ofTimeouts, ...others] = failuresIn(stdout);
    expect([ofTimeouts, others.map(countSentences)]).toEqual(['', EXPECTED]);
    expect(stderr).toContain(ADVICE);
  });

  test('keeps a timeout from the command line, and never lowers a default', async () => {
    expect(
      await runVitest({ waitTimeout: 100 }, hasTimeouts(9000, 10_000), '--testTimeout=9000'),
    ).toMatchObject({ exitCode: 0 });
  });
});

test('node:test mentions unfinished work once in each failure, and shows advice', async () => {
  place.write(
    'a.test.mjs',
    `import { afterEach, test } from 'node:test';
    import { useBroker } from 'ottla/node-test';
    import cases from './cases.cjs';
    cases(test, afterEach, await useBroker(${JSON.stringify(OPTIONS)}));`,
  );
  const { stdout } = await runIn(place, [NODE, '--test', '--test-reporter=tap', 'a.test.mjs']);
  expect(stdout.split('# Subtest').slice(1).map(countSentences)).toEqual(EXPECTED);
  expect(stdout).toContain(ADVICE);
});
