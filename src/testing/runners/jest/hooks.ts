/** The hooks around each test. When `setup-file.ts` runs, Jest's hooks do not exist yet. */
import type { RemoteBroker, RunnerOptions } from '../../../index';
import { currentBroker, prepareTest, RESET_TIMEOUT_MS, runnerTimeout } from '../test-broker';
import { testChecks } from '../test-checks';
import { hasDefaultTimeout, JEST_TIMEOUT_MS } from './state';

const { ottla: options } = globalThis as { readonly ottla?: RunnerOptions };
// Jest itself provides this module. Unlike the globals, it also exists with `injectGlobals: false`.
const { afterAll, afterEach, beforeEach, jest: jestObject } = require('@jest/globals');
const broker = currentBroker() as RemoteBroker;
const checks = testChecks();

if (hasDefaultTimeout()) jestObject.setTimeout(runnerTimeout(JEST_TIMEOUT_MS, broker.waitTimeout));

beforeEach(checks.beforeEach);
beforeEach(() => prepareTest(broker, options), RESET_TIMEOUT_MS);
afterEach(checks.afterEach, RESET_TIMEOUT_MS);
afterAll(checks.afterAll, RESET_TIMEOUT_MS);
