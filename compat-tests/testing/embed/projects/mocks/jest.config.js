module.exports = {
  preset: 'ottla/jest',
  globals: { ottla: { topics: ['orders'], resetBeforeEach: true } },
  testMatch: ['**/jest.test.js'],
  testTimeout: 120_000,
  transform: {},
};
