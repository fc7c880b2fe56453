/** The option `resetBeforeEach`. When `setup-file.ts` runs, Jest's hooks do not exist yet. */
import type { RunnerOptions } from '../../index';
import { currentBroker, RESET_TIMEOUT_MS } from '../test-broker';

const { ottla: options } = globalThis as { readonly ottla?: RunnerOptions };
// Jest itself provides this module. Unlike the globals, it also exists with `injectGlobals: false`.
const { beforeEach } = require('@jest/globals');

if (options?.resetBeforeEach) beforeEach(() => currentBroker()?.reset(), RESET_TIMEOUT_MS);
