/** The settings that `preset: 'ottla/jest'` adds to the configuration of Jest. */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { checkNodeVersion } from '../../../platform/process/node-version';

checkNodeVersion();

// Jest loads this file in its main process, whose environment the workers inherit.
process.env.OTTLA_JEST_RUN = randomUUID();

module.exports = {
  setupFiles: [join(__dirname, 'setup-file.js')],
  setupFilesAfterEnv: [join(__dirname, 'hooks.js'), join(__dirname, 'matchers.js')],
  // In a project with `automock`, Jest would otherwise replace ottla's own modules with mocks.
  unmockedModulePathPatterns: ['/node_modules/ottla/'],
  globalTeardown: join(__dirname, 'global-teardown.js'),
};
