const { availableParallelism, totalmem } = require('node:os');

const BYTES_PER_WORKER = 750 * 2 ** 20;
// A container can see many cores but have little memory. Without a limit, Node.js reports 0 or a
// huge number. Free memory would be the wrong measure, because macOS fills it with caches.
const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY);
const workersThatFit = Math.max(1, Math.floor(memoryBytes / BYTES_PER_WORKER));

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
  // Slow tests often wait for processes, timers and clients. `npm test` has fewer workers.
  maxWorkers: Math.min(Math.ceil(availableParallelism() * 1.5), workersThatFit),
  // For `npm run test:coverage`. With all of src/, each worker needs 2 GB of memory.
  collectCoverageFrom: [
    'src/{storage,replication,raft,controller,group,transaction,testing/idle}/**/*.ts',
    'src/{server,broker,share,security,testing/state}/**/*.ts',
  ],
  coverageReporters: ['text-summary', 'html'],
  reporters: ['default', '<rootDir>/test/support/reporter.js'],
};
