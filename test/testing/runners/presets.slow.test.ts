/** What the presets do to the timeouts and the output of a user's tests. */
import type { Sandbox } from '../../cli/command';
import { configureVitest, JEST, NODE, newProject, runIn, VITEST } from './project';

const OPTIONS = {
  topics: ['orders'],
  resetQuietPeriod: 10,
  waitTimeout: 20_000,
};

/** Each test but the last two leaves a record that the consumer does not commit. */
const CASES = `
  const { Kafka } = require('kafkajs');
  module.exports = (test, broker) => {
    const consumer = new Kafka({ brokers: broker.brokers, logLevel: 0 }).consumer({ groupId: 'billing' });
    const leaving = (name, run) => test(name, () => broker.produce('orders', [{ value: 'a' }]).then(run));
    leaving('starts the consumer', async () => {
      await consumer.subscribe({ topic: 'orders', fromBeginning: true });
      await consumer.run({ autoCommit: false, eachMessage: async () => {} });
    });
    leaving('leaves another record', () => {});
    leaving('passes with advice from the broker', async () => {
      await broker.produce('ordres', [{ value: 'a' }]);
      const [{ offset }] = await broker.messages('orders');
      await consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: String(offset + 1) }]);
      await broker.waitForIdle();
    });
    test('stops the consumer', () => consumer.disconnect());
  };
`;
const ADVICE = 'ottla: the test has produced to ordres';

let place: Sandbox;
beforeEach(() => {
  place = newProject();
  place.write('cases.cjs', CASES);
});
afterEach(() => place.end());

const countResetWarnings = (text: string) => text.split('a reset gave up waiting').length - 1;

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

  test('warns once about resets that give up, shows advice, and raises the timeout', async () => {
    const cases = "require('./cases.cjs')(test, require('ottla/jest').broker);";
    const { stdout, stderr } = await runJest({}, hasTimeout(60_000) + cases);
    expect(failuresIn(stdout)).toEqual(['', '', '', '', '']);
    expect(countResetWarnings(stderr)).toBe(1);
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

  test('warns once about resets that give up, shows advice, and raises the timeouts', async () => {
    const cases = "require('./cases.cjs')(test, await require('ottla').connectBroker());";
    const { stdout, stderr } = await runVitest(OPTIONS, hasTimeouts(60_000, 60_000) + cases);
    expect(failuresIn(stdout)).toEqual(['', '', '', '', '']);
    expect(countResetWarnings(stderr)).toBe(1);
    expect(stderr).toContain(ADVICE);
  });

  test('keeps a timeout from the command line, and never lowers a default', async () => {
    expect(
      await runVitest({ waitTimeout: 100 }, hasTimeouts(9000, 10_000), '--testTimeout=9000'),
    ).toMatchObject({ exitCode: 0 });
  });
});

test('node:test warns once about resets that give up, and shows advice', async () => {
  place.write(
    'a.test.mjs',
    `import { test } from 'node:test';
    import { useBroker } from 'ottla/node-test';
    import cases from './cases.cjs';
    cases(test, await useBroker(${JSON.stringify(OPTIONS)}));`,
  );
  const { stdout } = await runIn(place, [NODE, '--test', '--test-reporter=tap', 'a.test.mjs']);
  expect(stdout).toContain('# pass 4');
  expect(countResetWarnings(stdout)).toBe(1);
  expect(stdout).toContain(ADVICE);
});
