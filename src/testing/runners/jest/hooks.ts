/** The hooks around each test. When `setup-file.ts` runs, Jest's hooks do not exist yet. */
import type { RemoteBroker, RunnerOptions } from '../../../index';
import {
  currentBroker,
  mentions,
  prepareTest,
  RESET_TIMEOUT_MS,
  unfinishedWork,
} from '../test-broker';
import { testChecks } from '../test-checks';
import { type RunningTest, runningTest } from './running-test';

const { ottla: options } = globalThis as { readonly ottla?: RunnerOptions };
// Jest itself provides this module. Unlike the globals, it also exists with `injectGlobals: false`.
const { afterAll, afterEach, beforeEach } = require('@jest/globals');
const checks = testChecks();

beforeEach(checks.beforeEach);
beforeEach(() => prepareTest(currentBroker() as RemoteBroker, options), RESET_TIMEOUT_MS);
afterEach(checks.afterEach, RESET_TIMEOUT_MS);
afterAll(checks.afterAll, RESET_TIMEOUT_MS);

// The user's `afterEach` hooks run after ours and can still fail a test. So `unfinishedWork` is
// added at the end of the file.
const afterUnfinishedWork = new Map<RunningTest, string>();
afterEach(async () => {
  const test = runningTest();
  const sentence = await unfinishedWork();
  if (sentence !== undefined) afterUnfinishedWork.set(test, sentence);
}, RESET_TIMEOUT_MS);
afterAll(() => {
  for (const [{ errors }, sentence] of afterUnfinishedWork) {
    if (errors.length > 0 && !mentions(errors.flat(), sentence)) errors.push(new Error(sentence));
  }
});
