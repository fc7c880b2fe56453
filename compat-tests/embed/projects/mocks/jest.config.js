module.exports = {
  preset: 'ottla/jest',
  globals: { ottla: { topics: ['orders'], resetBeforeEach: true } },
  testMatch: ['**/jest.test.js'],
  // The hook of the preset must have a timeout of its own.
  testTimeout: 1,
  transform: {},
};
