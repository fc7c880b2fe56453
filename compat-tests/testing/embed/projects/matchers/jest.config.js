module.exports = {
  ...(process.env.PRESET === 'with'
    ? { preset: 'ottla/jest', globals: { ottla: { resetBeforeEach: false } } }
    : { setupFilesAfterEnv: ['ottla/jest/matchers'] }),
  testMatch: ['**/*.test.js'],
  testTimeout: 60_000,
  transform: {},
};
