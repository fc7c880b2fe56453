/**
 * A reporter for the Jest of kafkajs. It writes a line of JSON for each event that `run-jest.ts`
 * reads. Jest's own report would be written only at the end, and be lost if the run is stopped.
 */
const { appendFileSync } = require('node:fs');

const write = (event) => appendFileSync(process.env.JEST_EVENTS, `${JSON.stringify(event)}\n`);

module.exports = class Reporter {
  onTestStart({ path }) {
    write({ type: 'start', path });
  }

  onTestResult({ path }, { testResults, failureMessage }, { numTotalTestSuites }) {
    const file = {
      name: path,
      status: failureMessage ? 'failed' : 'passed',
      message: failureMessage ?? '',
      assertionResults: testResults.map(({ fullName, status, failureMessages }) => {
        return { fullName, status, failureMessages };
      }),
    };
    write({ type: 'result', file, files: numTotalTestSuites });
  }

  onRunComplete() {
    write({ type: 'end' });
  }
};
