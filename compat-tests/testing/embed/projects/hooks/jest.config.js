module.exports = {
  preset: 'ottla/jest',
  testMatch: ['**/jest*.test.js'],
  maxConcurrency: 2,
  transform: {},
  globals: { ottla: { topics: ['orders'] } },
};
