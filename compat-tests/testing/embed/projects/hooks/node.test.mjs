import { after, afterEach, before, beforeEach, describe, test } from 'node:test';
import { useBroker } from 'ottla/node-test';
import defineCases from './cases.cjs';

const otherBroker = await useBroker({ topics: ['orders'] });
const broker = await useBroker({ topics: ['orders'] });
const concurrently = (suite, tests) =>
  describe(suite, { concurrency: 2 }, () => {
    // Before Node.js 24, the timeout of a test does not keep the process alive.
    const timer = setInterval(() => {}, 1000);
    after(() => clearInterval(timer));
    for (const [name, run] of Object.entries(tests)) {
      test(name, { timeout: name.includes('hangs') ? 100 : undefined }, run);
    }
  });
const hooks = { beforeAll: before, afterAll: after, beforeEach, afterEach };
const runner = { describe, test, concurrently, ...hooks, isNodeTest: true };
const { produce, hasMessages } = defineCases(broker, runner);

test('has subtests', async (context) => {
  context.after(produce);
  await produce();
  await otherBroker.produce('orders', [{ value: 'tea' }]);
  await context.test('a subtest finds the message of its test', () => hasMessages(1));
});
describe('after subtests', () => {
  test('each broker of the file is reset', async () => {
    await hasMessages(0);
    await otherBroker.expectMessages('orders', 0, { during: 0, groups: [] });
  });
});
