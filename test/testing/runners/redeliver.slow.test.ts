/** Whole runs that deliver records twice: with `ottla exec`, with the presets, and with both. */

import { join } from 'node:path';
import { COMMAND, type Sandbox } from '../../cli/command';
import { ROOT } from '../../support/root';
import { configureVitest, JEST, NODE, newProject, runIn, VITEST } from './project';

const ONE_RECORD = 'ottla: delivered 1 record twice: billing 1.';
const NO_RECORD = expect.stringMatching(/^ottla: delivered no record twice/);

/** Sends one order to a service that writes an invoice for it, and calls `check` meanwhile. */
const SERVICE = `
  const { Kafka } = require('kafkajs');
  exports.withOrder = async (broker, check = () => broker.expectMessages('invoices', 2)) => {
    await broker.createTopics(['orders', 'invoices']);
    const kafka = new Kafka({ brokers: broker.brokers, logLevel: 0 });
    const consumer = kafka.consumer({ groupId: 'billing', heartbeatInterval: 50, maxWaitTimeInMs: 50 });
    const producer = kafka.producer();
    await producer.connect();
    await consumer.subscribe({ topic: 'orders', fromBeginning: true });
    await consumer.run({
      eachMessage: () => producer.send({ topic: 'invoices', messages: [{ value: 'a' }] }),
    });
    await broker.produce('orders', [{ value: 'a' }]);
    await check().finally(() => Promise.all([consumer.disconnect(), producer.disconnect()]));
  };
`;
/** Starts a broker as the packages for Python and Java do, and calls `use` with it. */
const withChild = (use: string) => `
  const args = [${JSON.stringify(COMMAND)}, 'start', '--test'];
  const child = require('node:child_process').spawn(process.execPath, args);
  child.stdout.once('data', async (line) => {
    const { controlUrl, controlToken: token } = JSON.parse(line);
    const broker = await require('ottla').connectBroker(controlUrl, { token });
    ${use}
  });
`;

let place: Sandbox;
beforeEach(() => {
  place = newProject();
  place.write('service.cjs', SERVICE);
});
afterEach(() => place.end());

const exec = (...options: string[]) => [NODE, COMMAND, 'exec', ...options, '--'];

/** `lines` are those that judge the run. */
async function outcome(command: readonly string[]) {
  const env = { OTTLA_WAIT_TIMEOUT: '30000' };
  const { exitCode, stdout, stderr } = await runIn(place, command, env);
  const output = stdout + stderr;
  const lines = output.match(/ottla: (delivered|the) .*/g) ?? [];
  return { exitCode, lines, output };
}

describe('ottla exec', () => {
  test('repeats records on a cluster, and fails for a chosen group that got none', async () => {
    const script = "require('ottla').connectBroker().then(require('./service.cjs').withOrder)";
    const options = ['--nodes', '2', '--redeliver-groups', 'billing,typo'];
    expect(await outcome([...exec(...options), NODE, '-e', script])).toMatchObject({
      exitCode: 1,
      lines: [expect.stringContaining(`${ONE_RECORD} No record was redelivered to typo.`)],
    });
  });

  test.each([
    [0, 1],
    [7, 7],
  ])('turns exit code %i into %i if nothing was repeated, and says so last', async (own, code) => {
    const ended = await outcome([...exec('--redeliver'), NODE, '-e', `process.exit(${own})`]);
    expect(ended.exitCode).toBe(code);
    expect(ended.output.trimEnd().split('\n').at(-1)).toEqual(NO_RECORD);
  });

  test.each([
    [['--redeliver-groups=,'], 2, '--redeliver-groups needs names'],
    [['--redeliver=billing'], 2, 'Use --redeliver-groups'],
    [['--redeliver', 'billing'], 127, 'If it is a group, use --redeliver-groups'],
  ])('says how to choose groups after %j', async (options, exitCode, advice) => {
    expect(await place.run('exec', ...options, '--', NODE, '-v')).toMatchObject({
      exitCode,
      stderr: expect.stringContaining(advice),
    });
  });

  test('counts a broker of the command that ends only after the command', async () => {
    const script = withChild("await require('./service.cjs').withOrder(broker); process.exit();");
    expect(await outcome([...exec('--redeliver'), NODE, '-e', script])).toMatchObject({
      exitCode: 0,
      lines: [ONE_RECORD],
    });
  });

  test('fails if a broker of the command is killed before it can report', async () => {
    const script = withChild("child.kill('SIGKILL');");
    expect(await outcome([...exec('--redeliver'), NODE, '-e', script])).toMatchObject({
      exitCode: 1,
      lines: [expect.stringMatching(/the broker in process \d+ has not reported/)],
    });
  });
});

test('ottla start --test --redeliver fails at its end if nothing was repeated', async () => {
  const server = await place.start('--test', '--redeliver');
  await server.stop();
  expect(server).toMatchObject({ exitCode: 1, stderr: NO_RECORD });
});

test('a second delivery that does not come fails the run, whatever is reported later', async () => {
  const script = `
    const { beginRun, endRun, report } = require(${JSON.stringify(join(ROOT, 'dist/testing/runners/redelivery-run'))});
    const run = beginRun(true);
    const broker = (redeliveries) => ({ env: { OTTLA_TOKEN: 'same' }, [Symbol.for('ottla.plumbing')]: { redeliveries } });
    report(run, broker(() => Promise.reject(new Error('the group is stuck.'))))
      .then(() => endRun(run, broker(async () => [{ group: 'g', repeated: 1, aborted: 0 }])));
  `;
  expect(await outcome([NODE, '-e', script])).toMatchObject({
    exitCode: 1,
    lines: ['ottla: the group is stuck.'],
  });
});

describe('Jest', () => {
  const configure = (config: object) =>
    place.write(
      'jest.config.json',
      JSON.stringify({ preset: 'ottla/jest', transform: {}, ...config }),
    );
  const globals = { ottla: { redeliver: true } };
  /** It has no consumer. Jest keeps the value of `jest.setTimeout` in this global. */
  const idleTest = (timeout: number | undefined) =>
    `test('idle', () => expect(globalThis[Symbol.for('TEST_TIMEOUT_SYMBOL')]).toBe(${timeout}));`;

  test('adds up its workers under ottla exec, and gives the tests more time', async () => {
    configure({});
    place.write('idle.test.js', idleTest(120_000));
    place.write(
      'orders.test.js',
      `const { broker } = require('ottla/jest');
      test('twice', () => require('./service.cjs').withOrder(broker, async () => {
        await expect(broker).toHaveMessage('invoices');
        await expect(broker).toHaveMessageCount('invoices', 2, {}, { timeout: 0, during: 0 });
      }));`,
    );
    expect(await outcome([...exec('--redeliver'), ...JEST, '--maxWorkers=2'])).toMatchObject({
      exitCode: 0,
      lines: [ONE_RECORD],
      output: expect.stringContaining('2 passed'),
    });
  });

  test("fails if nothing was repeated, also with --forceExit, and keeps the user's timeout", async () => {
    configure({ globals, testTimeout: 99_000 });
    place.write('idle.test.js', idleTest(undefined));
    expect(await outcome([...JEST, '--runInBand', '--forceExit'])).toMatchObject({
      exitCode: 1,
      lines: [NO_RECORD],
      output: expect.stringMatching(/Tests: +1 passed/),
    });
  });

  test("fails if the user's globalTeardown keeps ottla from judging the run", async () => {
    configure({ globals, globalTeardown: './teardown.js' });
    place.write('teardown.js', 'module.exports = () => {};');
    place.write('idle.test.js', idleTest(120_000));
    expect(await outcome([...JEST, '--runInBand'])).toMatchObject({
      exitCode: 1,
      lines: [expect.stringContaining("must call 'ottla/jest/global-teardown'")],
    });
  });
});

describe('Vitest', () => {
  const configure = (redeliver: unknown, test: object) =>
    configureVitest(place, { redeliver }, test);
  const write = (name: string, body: string) =>
    place.write(
      `${name}.test.mjs`,
      `import { test } from 'ottla/vitest';
      import { withOrder } from './service.cjs';
      test('${name}', ({ broker, expect, task }) => ${body});`,
    );

  test('adds up its workers, and gives the tests more time', async () => {
    configure(true, {});
    write('idle', 'expect(task.timeout).toBe(120_000)');
    write('orders', 'withOrder(broker)');
    expect(await outcome(VITEST)).toMatchObject({
      exitCode: 0,
      lines: [ONE_RECORD],
      output: expect.stringMatching(/Tests +2 passed/),
    });
  });

  test("fails if a chosen group got nothing, and keeps the user's timeout", async () => {
    configure(['billing'], { testTimeout: 99_000 });
    write('idle', 'expect(task.timeout).toBe(99_000)');
    expect(await outcome(VITEST)).toMatchObject({
      exitCode: 1,
      lines: [expect.stringContaining('No record was redelivered to billing.')],
      output: expect.stringMatching(/Tests +1 passed/),
    });
  });
});

describe('node:test', () => {
  const write = (name: string, options: string, body: string) =>
    place.write(
      `${name}.test.cjs`,
      `const starting = require('ottla/node-test').useBroker(${options});
      require('node:test').test('${name}', () => starting.then(${body}));`,
    );

  test('adds up its files under ottla exec', async () => {
    write('idle', '{ redeliver: true }', '() => {}');
    write('orders', '', "require('./service.cjs').withOrder");
    expect(await outcome([...exec('--redeliver'), NODE, '--test'])).toMatchObject({
      exitCode: 0,
      lines: [ONE_RECORD],
    });
  });

  test('fails only the test in which redeliver() repeats nothing', async () => {
    const script = `
      const { withOrder } = require('./service.cjs');
      const options = { resetBeforeEach: { deleteTopics: true } };
      const starting = require('ottla/node-test').useBroker(options);
      const redeliverAfter = (name, prepare) => require('node:test').test(name, async () => {
        const broker = await starting;
        await withOrder(broker, async () => {
          await broker.waitForIdle('billing');
          await prepare(broker);
          await broker.redeliver('billing');
        });
      });
      redeliverAfter('own record', () => {});
      redeliverAfter('record of an earlier test', (broker) => broker[Symbol.for('ottla.plumbing')].startTest());
    `;
    const { output } = await outcome([NODE, '--test-reporter=tap', '-e', script]);
    expect(output).toMatch(
      /^ok 1 - own record.*^not ok 2 .*no record was redelivered to billing/ms,
    );
  });

  test.each([
    ['repeats nothing', '{ redeliver: true }', '', /no record twice.*exec --redeliver -- node/s],
    ['has an unused fault', '', 'await broker.inject({ latency: 1 });', /never hit a request/],
  ])("fails a file that %s, and still runs the user's hook", async (_, options, setUp, message) => {
    place.write(
      'idle.test.mjs',
      `import { after, test } from 'node:test';
      import { useBroker } from 'ottla/node-test';
      const broker = await useBroker(${options});
      ${setUp}
      after(() => console.log('The service has stopped.'));
      test('idle', () => {});`,
    );
    const { exitCode, output } = await outcome([NODE, '--test']);
    expect(output).toMatch(message);
    expect(output).toContain('The service has stopped.');
    expect(exitCode).toBe(1);
  });
});
