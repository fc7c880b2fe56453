import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

const PRESET = join(__dirname, '../../../dist/testing/runners/node-test.js');
const TESTS = `
  const { test } = require('node:test');
  const { useBroker } = require(${JSON.stringify(PRESET)});
  const starting = useBroker();
  const withBroker = (name, run) => test(name, async () => void (await run(await starting)));
  withBroker('unused', (broker) => broker.inject({ latency: 100 }));
  withBroker('optional', (broker) => broker.inject({ latency: 100, optional: true }));
  withBroker('forgetful', (broker) => void broker.waitForIdle('g', { timeout: 100 }));
  withBroker('awaited', (broker) => broker.waitForIdle('g', { timeout: 0 }).catch(String));
  withBroker('unused hold', (broker) => broker.hold({ api: 'Produce' }));
  withBroker('forgotten check', (broker) => void broker.checkGuarantee({
    group: 'g', outputs: ['t'], guarantee: 'at-least-once', timeout: 100, produce() {},
  }));
`;

test('with node:test, exactly the tests with an unused fault or hold, or a forgotten wait fail', () => {
  const { stdout } = spawnSync(process.execPath, ['--test-reporter=tap', '-e', TESTS], {
    encoding: 'utf8',
  });
  expect(stdout.match(/^(not )?ok .*/gm)).toEqual([
    'not ok 1 - unused',
    'ok 2 - optional',
    'not ok 3 - forgetful',
    'ok 4 - awaited',
    'not ok 5 - unused hold',
    'not ok 6 - forgotten check',
  ]);
  expect(stdout).toMatch(/never hit a request.*Is an 'await' missing/s);
}, 120_000);

test('a hold ends with the test that created it', () => {
  const tests = `
    const { test } = require('node:test');
    const { Kafka } = require(${JSON.stringify(require.resolve('kafkajs'))});
    const starting = require(${JSON.stringify(PRESET)}).useBroker();
    let admin, request;
    test('fails before its release', async () => {
      const broker = await starting;
      admin = new Kafka({ brokers: broker.brokers, retry: { retries: 0 } }).admin();
      const hold = await broker.hold({ api: 'ListGroups' });
      request = admin.connect().then(() => admin.listGroups());
      await hold.waitForRequests(1, { timeout: 60_000 });
      throw new Error('wrong');
    });
    test('gets the answer', { timeout: 30_000 }, () => request.then(admin.disconnect));
  `;
  const args = ['--test-reporter=tap', '-e', tests];
  const { stdout } = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 100_000 });
  expect(stdout).toMatch(/^not ok 1 .*error: 'wrong'.*^ok 2 /ms);
}, 120_000);
