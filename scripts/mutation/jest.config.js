/** The fast tests, as `plugins.mjs` runs them. */
const { projects, testTimeout } = require('../../jest.config');

module.exports = {
  ...projects.find(({ displayName }) => displayName === 'fast'),
  rootDir: '../..',
  testEnvironment: require.resolve('./environment'),
  testSequencer: require.resolve('./sequencer'),
  testTimeout,
  bail: true,
  forceExit: true,
  watchman: false,
};
