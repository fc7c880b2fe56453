/** Configurations of Jest that differ from the examples. */
import { readFileSync } from 'node:fs';
import { freePort } from '../../../compat-tests/support/free-port';
import { COMMAND, type Sandbox } from '../../cli/command';
import { sampleVariants } from '../../support/variants';
import { JEST, NODE, newProject, runIn } from './project';

/** Appends a line with the name of its file, the broker, and the offset of its record. */
const TEST = `
  const { broker } = require('ottla/jest');
  test('writes', async () => {
    const [{ offset }] = await broker.produce('orders', [{ value: 'a' }]);
    const file = require('node:path').basename(__filename);
    const { clusterId, waitTimeout } = broker;
    const line = JSON.stringify({ file, clusterId, waitTimeout, offset });
    require('node:fs').appendFileSync('reports', line + '\\n');
  });`;
const PASSED = { exitCode: 0 };

let place: Sandbox;
beforeEach(() => {
  place = newProject();
  for (const name of ['a', 'b']) place.write(`${name}.test.js`, TEST);
});
afterEach(() => place.end());

const configure = (ottla: object) => ({ preset: 'ottla/jest', transform: {}, globals: { ottla } });

function runJest(config: object, flags: string[], prefix: string[] = []) {
  place.write('jest.config.json', JSON.stringify(config));
  return runIn(place, [...prefix, ...JEST, ...flags]);
}

function readReports(): { clusterId: string; waitTimeout: number; offset: number }[] {
  const lines = readFileSync(place.path('reports'), 'utf8').trim().split('\n');
  return lines.sort().map((line) => JSON.parse(line));
}

test.each(
  sampleVariants(
    [
      { flag: '--runInBand', shared: false, hasFixedPort: true },
      { flag: '--maxWorkers=2', shared: true, hasFixedPort: false },
    ],
    1,
  ),
)('each project gets its own options: %j', async ({ flag, shared, hasFixedPort }) => {
  const common = { shared, port: hasFixedPort ? await freePort() : 0 };
  const projects = [
    { ...configure({ ...common, waitTimeout: 60_001 }), testMatch: ['**/a.test.js'] },
    { ...configure({ ...common, waitTimeout: 60_002 }), testMatch: ['**/b.test.js'] },
  ];
  expect(await runJest({ projects }, [flag])).toMatchObject(PASSED);
  expect(readReports()).toMatchObject([{ waitTimeout: 60_001 }, { waitTimeout: 60_002 }]);
});

test("with the user's global setup and teardown, files reuse a clean broker and leak no handle", async () => {
  place.write('hook.js', "module.exports = () => console.log('hook');");
  const config = { ...configure({}), globalSetup: './hook.js', globalTeardown: './hook.js' };
  const result = await runJest(config, ['--detectOpenHandles']);
  expect(result).toMatchObject({ ...PASSED, stdout: 'hook\nhook\n' });
  expect(result.stderr).not.toContain('open handle');
  const reports = readReports();
  const expected = { clusterId: reports[0]?.clusterId, offset: 0 };
  expect(reports).toMatchObject([expected, expected]);
});

test.each([
  [{ dataDir: 'data' }, [0, 1]],
  [{ dataDir: 'data', resetBeforeEach: true }, [0, 0]],
  [{ resetBeforeEach: false }, [0, 0]],
])('with %j, the files of a worker write at the offsets %j', async (options, offsets) => {
  expect(await runJest(configure(options), ['--runInBand'])).toMatchObject(PASSED);
  const reports = readReports();
  expect(reports.map(({ offset }) => offset).sort()).toEqual(offsets);
});

test('the broker that outlives a test file does not keep its sandbox in memory', async () => {
  expect(await runJest(configure({}), ['--runInBand', '--detectLeaks'])).toMatchObject(PASSED);
});

test.each(
  sampleVariants(
    [
      ['alone', []],
      ['under exec', [NODE, COMMAND, 'exec', '--']],
    ],
    1,
  ),
)('a consumer that a test has left running does not keep Jest alive: %s', async (_, prefix) => {
  place.write(
    'a.test.js',
    `const { Kafka } = require('kafkajs');
    const { brokers } = require('ottla/jest').broker;
    test('forgets', async () => {
      const consumer = new Kafka({ brokers, clientId: 'forgotten', logLevel: 0 }).consumer({ groupId: 'g' });
      await consumer.subscribe({ topic: 'orders' });
      await consumer.run({ eachMessage: async () => {} });
    });`,
  );
  const { stderr } = await runJest(configure({}), ['--runInBand', 'a.test.js'], prefix);
  expect(stderr).toMatch(/still connected.*forgotten/);
});

describe('a client with a fixed address under exec', () => {
  const WARNING = 'the client "billing" used the broker of exec';
  let port: number;
  beforeEach(async () => {
    port = await freePort();
    place.write(
      'a.test.js',
      `const { Kafka } = require('kafkajs');
      const admin = new Kafka({ brokers: ['localhost:${port}'], clientId: 'billing' }).admin();
      test('sees the client', async () => {
        await admin.connect().then(admin.disconnect);
        const broker = await require('ottla').connectBroker();
        expect(await broker.requests()).not.toEqual([]);
      });`,
    );
  });
  const runUnderExec = (config: object, execPort: number) =>
    runJest(config, ['a.test.js'], [NODE, COMMAND, 'exec', `--port=${execPort}`, '--']);

  test('is named if it has missed the broker of the tests', async () => {
    const { exitCode, stderr } = await runUnderExec(configure({}), port);
    expect(stderr).toContain(`${WARNING} at localhost:${port}`);
    expect(stderr).toMatch(/'shared'.*connectBroker\(\).*'port'.*the option logFile/s);
    expect(exitCode).toBe(1);
  });

  test.each([
    ['shared', () => runUnderExec(configure({ shared: true }), port)],
    ['connectBroker()', () => runUnderExec({ transform: {} }, port)],
    ['port', () => runUnderExec(configure({ port }), 0)],
  ])('reaches the broker of the tests with the advice about %s', async (_, run) => {
    expect(await run()).toMatchObject({ ...PASSED, stderr: expect.not.stringContaining(WARNING) });
  });
});

test('a password from a variable that is not set does not switch the login off', async () => {
  const ottla = '{ users: { billing: undefined } }';
  place.write(
    'jest.config.js',
    `module.exports = { preset: 'ottla/jest', transform: {}, globals: { ottla: ${ottla} } };`,
  );
  expect((await runIn(place, [...JEST, 'a.test.js'])).stderr).toContain('options.users must be');
});
