module.exports = {
  preset: 'ottla/jest',
  testMatch: ['**/*.test.js'],
  testEnvironment: 'jsdom',
  testTimeout: 60_000,
  fakeTimers: { enableGlobally: true },
  transform: {},
  globals: { ottla: JSON.parse(process.env.OPTIONS) },
};
