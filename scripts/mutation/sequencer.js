/** Keeps the order of the test files on the command line. Jest would start with the slowest. */
module.exports = class Sequencer {
  sort(tests) {
    return tests;
  }

  cacheResults() {}
};
