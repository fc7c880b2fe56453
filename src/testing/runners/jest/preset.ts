/** The settings that `preset: 'ottla/jest'` adds to the configuration of Jest. */
import { join } from 'node:path';

module.exports = {
  globalSetup: join(__dirname, 'global-setup.js'),
  globalTeardown: join(__dirname, 'global-teardown.js'),
  setupFiles: [join(__dirname, 'setup-file.js')],
  setupFilesAfterEnv: [join(__dirname, 'hooks.js'), join(__dirname, 'matchers.js')],
};
