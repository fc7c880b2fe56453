/** The settings that `preset: 'ottla/jest'` adds to the configuration of Jest. */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { threadId } from 'node:worker_threads';

// Jest loads this file in its main process, whose environment the workers inherit.
process.env.OTTLA_JEST_RUN = JSON.stringify({ id: randomUUID(), pid: process.pid, threadId });

module.exports = {
  setupFiles: [join(__dirname, 'setup-file.js')],
  setupFilesAfterEnv: [join(__dirname, 'hooks.js'), join(__dirname, 'matchers.js')],
  // This is for projects with `automock`.
  unmockedModulePathPatterns: ['/node_modules/ottla/'],
  globalTeardown: join(__dirname, 'global-teardown.js'),
};
