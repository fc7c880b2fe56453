/** How the main process of Vitest lends its brokers to the workers. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { freePort } from '../../../compat-tests/support/free-port';
import type * as BrokerPool from '../../../src/testing/runners/broker-pool';
import type { Sandbox } from '../../cli/command';
import { eventually } from '../../support/eventually';
import { ROOT } from '../../support/root';
import { sampleVariants } from '../../support/variants';
import { configureVitest, newProject, runIn, VITEST } from './project';

const ONE_WORKER = '--no-file-parallelism';

let place: Sandbox;
beforeEach(() => {
  place = newProject();
});
afterEach(() => place.end());

/** Writes test files that note the id of their cluster, and then run `body`. */
function writeFiles(names: string, body = ''): void {
  const text = `import { appendFileSync, readFileSync } from 'node:fs';
    import { Kafka } from 'kafkajs';
    import { test } from 'ottla/vitest';
    test('passes', async ({ broker, expect }) => {
      appendFileSync('clusters', broker.clusterId + '\\n');
      ${body}
    }, 120_000);`;
  for (const name of names) place.write(`${name}.test.mjs`, text);
}

/** Resolves with the number of brokers that the tests have seen. */
async function runAndCountBrokers(...args: string[]): Promise<number> {
  const { exitCode, stdout, stderr } = await runIn(place, [...VITEST, ...args]);
  if (exitCode !== 0) throw new Error(stdout + stderr);
  return new Set(readFileSync(place.path('clusters'), 'utf8').trim().split('\n')).size;
}

test.each(sampleVariants(['forks', 'threads', 'vmThreads'], 1))(
  'in the pool %s, the next file gets the same broker without topics, faults or data',
  async (pool) => {
    configureVitest(place, { resetBeforeEach: false, topics: ['orders'] }, { pool });
    writeFiles(
      'ab',
      `expect(await broker.messages('orders')).toEqual([]);
      await broker.createTopics([{ topic: 'own', ifNotExists: false }]);
      await broker.produce('orders', [{ value: 'tea' }]);
      await broker.kill();`,
    );
    expect(await runAndCountBrokers(ONE_WORKER)).toBe(1);
  },
);

test('a consumer that a file leaves running does not keep its partitions', async () => {
  configureVitest(place, { topics: ['orders'] }, {});
  writeFiles(
    'ab',
    `const kafka = new Kafka({ brokers: broker.brokers, logLevel: 0 });
    const consumer = kafka.consumer({ groupId: 'billing', sessionTimeout: 600_000 });
    expect(await kafka.admin().listGroups()).toEqual({ groups: [] });
    await consumer.subscribe({ topic: 'orders', fromBeginning: true });
    await consumer.run({ eachMessage: async () => {} });
    await broker.produce('orders', [{ value: 'tea' }]);
    await broker.waitForIdle('billing');`,
  );
  expect(await runAndCountBrokers(ONE_WORKER)).toBe(1);
});

test('files that run at the same time have different brokers, also in different pools', async () => {
  // Both pools give their first worker the same VITEST_POOL_ID.
  const poolMatchGlobs = [['**/a.test.mjs', 'threads']];
  configureVitest(place, {}, { poolMatchGlobs });
  writeFiles(
    'ab',
    `const countFiles = () => readFileSync('clusters', 'utf8').trim().split('\\n').length;
    await expect.poll(countFiles, { timeout: 100_000 }).toBe(2);`,
  );
  expect(await runAndCountBrokers()).toBe(2);
});

test('with one worker, projects can use the same fixed port', async () => {
  const port = await freePort();
  const projects = ['one', 'two'].map((name) => ({ extends: true, test: { name } }));
  configureVitest(place, { port }, { projects });
  writeFiles('ab', `expect(broker.bootstrapServers).toContain(':${port}');`);
  expect(await runAndCountBrokers(ONE_WORKER)).toBeGreaterThan(1);
});

test('the broker gets the variables that the configuration sets for the workers', async () => {
  configureVitest(place, {}, { env: { OTTLA_WAIT_TIMEOUT: '60001' } });
  writeFiles(
    'a',
    `const headers = { authorization: 'Bearer ' + broker.env.OTTLA_TOKEN };
    const response = await fetch(broker.env.OTTLA_URL + '/info', { method: 'POST', headers });
    expect(await response.json()).toMatchObject({ waitTimeout: 60_001 });`,
  );
  expect(await runAndCountBrokers()).toBe(1);
});

describe('the pool', () => {
  const path = join(ROOT, 'dist/testing/runners/broker-pool.js');
  const { borrowCommand, openPool }: typeof BrokerPool = require(path);
  let pool: Awaited<ReturnType<typeof openPool>>;
  beforeEach(async () => {
    pool = await openPool({}, { runner: 'vitest', id: 'secret' });
  });
  afterEach(() => pool.close());

  test('lends no broker to a process that does not know the id of the run', async () => {
    await expect(borrowCommand(pool.port, 'guess')).rejects.toThrow('not a worker of the run');
  });

  test('gives a worker the same broker again, and a new one after a crash', async () => {
    const borrow = () => borrowCommand(pool.port, 'secret');
    const { readyLine } = await borrow();
    expect(await borrow()).toEqual({ readyLine, isReused: true });
    process.kill(readyLine.pid, 'SIGKILL');
    await eventually(async () => (await borrow()).readyLine.pid !== readyLine.pid);
  });

  test.each([
    ['a stranger', '', 1024],
    ['a worker', 'secret\n', 17 * 1024 * 1024],
  ])('disconnects %s whose line does not end, and serves the next', async (_, start, bytes) => {
    const socket = connect(pool.port, '127.0.0.1');
    socket.write(start + 'x'.repeat(bytes));
    await new Promise((resolve) => socket.on('error', resolve).on('close', resolve).resume());
    expect(await borrowCommand(pool.port, 'secret')).toHaveProperty('readyLine');
  });

  test('survives a worker that resets its connection', async () => {
    const socket = connect(pool.port, '127.0.0.1');
    socket.write('secret\n{}\n');
    await once(socket, 'data');
    socket.resetAndDestroy();
    expect(await borrowCommand(pool.port, 'secret')).toHaveProperty('readyLine');
  });
});
