/**
 * Jest's environment for mutation tests. Stryker compiles all mutants into the source. That code
 * reads from the global `__stryker__` which of them is active, and counts there how often it runs.
 */
const { appendFileSync, writeSync } = require('node:fs');
const { relative } = require('node:path');
const { inspect } = require('node:util');
const IsolatedEnvironment = require('../../test/support/environment');

// These are not in Jest's configuration, because each change of that invalidates Jest's cache.
const { activeMutant, hitLimit, coverageFile } = JSON.parse(process.env.MUTATION_RUN);

module.exports = class MutationEnvironment extends IsolatedEnvironment {
  #stryker = { activeMutant, hitLimit, hitCount: 0 };
  #startedAtMs = performance.now();
  #path;

  constructor(config, context) {
    super(config, context);
    this.global.__stryker__ = this.#stryker;
    this.#path = relative(config.projectConfig.rootDir, context.testPath);
  }

  /** Exits at the first failed test. Jest's `bail` would run the rest of the file. */
  handleTestEvent({ name, test }) {
    if (name !== 'test_done' || test.errors.length === 0) return;
    // Jest stores either the error, or a pair of the error and the stack of the test's declaration.
    const [error] = test.errors.flat();
    writeSync(2, `FAIL ${this.#path}: ${test.name}\n${error?.stack ?? inspect(error)}\n`);
    process.exit(1);
  }

  async teardown() {
    if (coverageFile !== undefined) {
      const durationMs = Math.ceil(performance.now() - this.#startedAtMs);
      const hits = this.#stryker.mutantCoverage?.static ?? {};
      appendFileSync(coverageFile, `${JSON.stringify({ path: this.#path, durationMs, hits })}\n`);
    }
    await super.teardown();
  }
};
