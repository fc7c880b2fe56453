module.exports = {
  preset: 'ottla/jest',
  globals: { ottla: JSON.parse(process.env.SUITE_OPTIONS) },
  testTimeout: 300_000,
  transform: {},
  cacheDirectory: '<rootDir>/cache',
};
