module.exports = {
  ...(process.env.PRESET === 'with'
    ? { preset: 'ottla/jest' }
    : { setupFilesAfterEnv: ['ottla/jest/matchers'] }),
  testMatch: ['**/*.test.js'],
  testTimeout: 60_000,
  transform: {},
};
