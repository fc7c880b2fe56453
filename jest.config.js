const { availableParallelism } = require('node:os');

/** Configures `npm test`: the tests of all modules, and kafkajs with a real broker. */
module.exports = {
  testEnvironment: 'node',
  roots: ['<rootDir>/test', '<rootDir>/compat-tests/kafkajs'],
  testMatch: ['**/*.test.ts'],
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
  reporters: ['default', '<rootDir>/test/support/closing-line.js'],
};
