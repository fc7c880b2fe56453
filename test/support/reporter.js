/**
 * A Jest reporter. At the end, it says why tests were skipped, and prints
 * `N passed, N failed, N skipped`. In `.ci/run`, it also names the files that took more than their
 * share of the time. Those do not fail the run, because the machine may be busy.
 */
const { relative } = require('node:path');

const SHARE_MS = 6_000;
const SLOW_SHARE_MS = 60_000;

/** One line for each file that exceeds its share, the longest first. */
function longFiles(testResults) {
  return testResults
    .map(({ testFilePath, perfStats }) => ({
      path: relative(process.cwd(), testFilePath),
      ms: perfStats.runtime,
      isSlow: /\.(slow|browser)\.test\.ts$/.test(testFilePath),
    }))
    .filter(({ ms, isSlow }) => ms > (isSlow ? SLOW_SHARE_MS : SHARE_MS))
    .sort((one, other) => other.ms - one.ms)
    .map(({ path, ms, isSlow }) => {
      const took = `${path} took ${(ms / 1000).toFixed(1)} s`;
      return isSlow
        ? `${took}, and its share is ${SLOW_SHARE_MS / 1000} s. Split it.`
        : `${took}, and its share is ${SHARE_MS / 1000} s. Make it faster, or name it *.slow.test.ts.`;
    });
}

/** One line for each file and reason. skip.ts puts the reasons into the names of the tests. */
function skipReasons(files) {
  const lines = files.flatMap(({ testFilePath, testResults }) =>
    testResults
      .flatMap(({ fullName }) => /\[skipped: (.+?)\]/.exec(fullName)?.[1] ?? [])
      .map((reason) => `Skipped in ${relative(process.cwd(), testFilePath)}: ${reason}`),
  );
  return [...new Set(lines)].sort();
}

module.exports = class Reporter {
  static longFiles = longFiles;
  static skipReasons = skipReasons;

  onRunComplete(_contexts, results) {
    const broken = results.testResults.filter((file) => file.testExecError).length;
    const passed = results.numPassedTests;
    const failed = results.numFailedTests + broken;
    const skipped = results.numPendingTests + results.numTodoTests;
    const complaints = process.env.OTTLA_REPORT_SLOW_FILES ? longFiles(results.testResults) : [];
    // Let the other reporters print first.
    process.once('exit', () => {
      const lines = [...complaints, ...skipReasons(results.testResults)];
      for (const line of lines) process.stdout.write(`${line}\n`);
      process.stdout.write(`${passed} passed, ${failed} failed, ${skipped} skipped\n`);
    });
  }
};
