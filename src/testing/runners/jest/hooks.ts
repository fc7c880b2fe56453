/** The hooks around each test. When `setup-file.ts` runs, Jest's hooks do not exist yet. */
import type { RemoteBroker, RunnerOptions } from '../../../index';
import { currentBroker, prepareTest, RESET_TIMEOUT_MS } from '../test-broker';
import { testChecks } from '../test-checks';

const { ottla: options } = globalThis as { readonly ottla?: RunnerOptions };
// Jest itself provides this module. Unlike the globals, it also exists with `injectGlobals: false`.
const { afterAll, afterEach, beforeEach } = require('@jest/globals');
const checks = testChecks();

beforeEach(checks.beforeEach);
beforeEach(() => prepareTest(currentBroker() as RemoteBroker, options), RESET_TIMEOUT_MS);
afterEach(checks.afterEach, RESET_TIMEOUT_MS);
afterAll(checks.afterAll, RESET_TIMEOUT_MS);
