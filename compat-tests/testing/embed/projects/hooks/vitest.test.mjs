import { connectBroker } from 'ottla';
import * as vitest from 'vitest';
import defineCases from './cases.cjs';

const { beforeAll, describe, expect, test } = vitest;
const broker = await connectBroker();
const concurrently = (suite, tests) =>
  describe.concurrent(suite, () => {
    for (const [name, run] of Object.entries(tests)) {
      test(name, run, name.includes('hangs') ? 100 : undefined);
    }
  });
const runner = { ...vitest, concurrently, isVitest: true };
const { produce, hasMessages, SETUP_ERROR } = defineCases(broker, runner);

test('the setup files of the user find the address', () => {
  expect(globalThis.addressAtSetup).toBe(broker.bootstrapServers);
});
test('a retry starts clean', { retry: 1 }, async ({ task }) => {
  await hasMessages(0).then(produce);
  expect(task.result.retryCount).toBe(1);
});
describe('a setup with retries', () => {
  beforeAll(produce);
  test(`the retry ${SETUP_ERROR}`, { retry: 1 }, () => {});
});
describe('an automatic fixture', () => {
  // biome-ignore lint/correctness/noEmptyPattern: Vitest finds a fixture's dependencies here.
  const seed = ({}, use) => produce().then(use);
  const seededTest = test.extend({ seed: [seed, { auto: true }] });
  seededTest('runs after the reset', () => hasMessages(1));
});
describe.concurrent('a concurrent suite', () => {
  beforeAll(produce);
  test('keeps the messages of its setup', () => hasMessages(1));
});
