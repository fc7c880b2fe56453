const { availableParallelism } = require('node:os');

/** `npm test` leaves out the files that have a script of their own. `npx jest` runs all. */
const FILES_OF_SCRIPT = {
  test: ['**/*.test.ts', '!**/*.{slow,browser}.test.ts'],
  'test:browser': ['**/*.browser.test.ts'],
  'test:slow': ['**/*.slow.test.ts'],
};

/** Configures the tests of all modules, and of kafkajs with a real broker. */
module.exports = {
  testEnvironment: 'node',
  roots: ['<rootDir>/test', '<rootDir>/compat-tests/kafkajs'],
  testMatch: FILES_OF_SCRIPT[process.env.npm_lifecycle_event] ?? ['**/*.test.ts'],
  // jose is an ES module, which Jest cannot load unchanged.
  transform: { '^.+\\.ts$': '@swc/jest', '/node_modules/jose/.+\\.js$': '@swc/jest' },
  transformIgnorePatterns: ['/node_modules/(?!jose/)'],
  setupFiles: ['<rootDir>/test/support/fixed-seed.ts'],
  setupFilesAfterEnv: ['<rootDir>/test/support/equal-bytes.js'],
  // Only for tests that hang. Tests must also pass on a machine that is ten times as busy.
  testTimeout: 300_000,
  // More than there are cores, because some tests wait for processes, timers and clients.
  maxWorkers: Math.ceil(availableParallelism() * 1.5),
  // Each use of a global is slow in Jest's sandbox. These become local variables of every module.
  sandboxInjectedGlobals: ['Array', 'Map', 'Math', 'Number', 'Object', 'Set', 'String'],
  reporters: ['default', '<rootDir>/test/support/reporter.js'],
};
