module.exports = {
  preset: 'ottla/jest',
  globals: { ottla: { topics: ['orders'] } },
  testMatch: ['**/jest.test.js'],
  testTimeout: 120_000,
  transform: {},
};
