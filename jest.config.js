const { availableParallelism } = require('node:os');

const swc = [
  '@swc/jest',
  {
    jsc: { parser: { syntax: 'typescript' }, target: 'es2022', keepClassNames: true },
    module: { type: 'commonjs' },
    sourceMaps: true,
  },
];

const common = {
  testEnvironment: '<rootDir>/test/support/environment.js',
  roots: ['<rootDir>/test', '<rootDir>/compat-tests/clients/kafkajs'],
  // Jest tries these in order for each import. By default, `ts` comes fifth.
  moduleFileExtensions: ['ts', 'js', 'json', 'node'],
  // These packages are ES modules, which Jest cannot load unchanged.
  transform: { '^.+\\.ts$': swc, '/node_modules/(jose|unbash)/.+\\.js$': swc },
  transformIgnorePatterns: ['/node_modules/(?!(jose|unbash)/)'],
  setupFiles: ['<rootDir>/test/support/fixed-seed.ts', '<rootDir>/test/support/released-bytes.ts'],
  setupFilesAfterEnv: ['<rootDir>/test/support/equal-bytes.js'],
};

/** Configures the tests of all modules, and of kafkajs with a real broker. */
module.exports = {
  // `npm test` runs the first project, and lint the last. `npx jest PATH` runs the files of all.
  projects: [
    {
      ...common,
      displayName: 'fast',
      testMatch: ['**/*.test.ts', '!**/*{.slow,.browser,tidy}.test.ts'],
    },
    { ...common, displayName: 'slow', testMatch: ['**/*.slow.test.ts'] },
    { ...common, displayName: 'browser', testMatch: ['**/*.browser.test.ts'] },
    { ...common, displayName: 'tidy', testMatch: ['**/*tidy.test.ts'] },
  ],
  // Only for tests that hang. Tests must also pass on a machine that is ten times as busy.
  testTimeout: 300_000,
  // A worker with 700 MB needs 0.3 s to exit although nothing keeps it alive, so on a busy machine
  // it misses the default of 0.5 s. Jest still reports a socket that a test has left open.
  workerGracefulExitTimeout: 10_000,
  // Slow tests often wait for processes, timers and clients. `npm test` has one worker per core.
  maxWorkers: Math.ceil(availableParallelism() * 1.5),
  // For `npm run test:coverage`. With all of src/, each worker needs 2 GB of memory.
  collectCoverageFrom: [
    'src/{storage,replication,raft,controller,group,transaction,testing/idle}/**/*.ts',
    'src/{server,broker,share,security,testing/state}/**/*.ts',
  ],
  coverageReporters: ['text-summary', 'html'],
  reporters: ['default', '<rootDir>/test/support/reporter.js'],
};
