/**
 * Registers the preset's hooks, which prepare the broker before each test and check for mistakes
 * after it. `setup-file.ts` cannot do that, because it runs before Jest's hooks exist.
 */
import { chooseRunnerTimeout, prepareTest, RESET_TIMEOUT_MS } from '../test-broker';
import { installTestChecks } from '../test-checks';
import { broker } from './index';
import { hasDefaultTimeout, JEST_DEFAULT_TIMEOUT_MS, readPresetOptions } from './state';

// Jest itself provides this module. Unlike the globals, it also exists with `injectGlobals: false`.
const { afterAll, afterEach, beforeEach, jest: jestObject } = require('@jest/globals');

const options = readPresetOptions();
const checks = installTestChecks();

if (hasDefaultTimeout()) {
  jestObject.setTimeout(chooseRunnerTimeout(JEST_DEFAULT_TIMEOUT_MS, broker.waitTimeout));
}

beforeEach(checks.beforeEach);
beforeEach(() => prepareTest(broker, options), RESET_TIMEOUT_MS);
afterEach(checks.afterEach, RESET_TIMEOUT_MS);
afterAll(checks.afterAll, RESET_TIMEOUT_MS);
