/** Prints the results of node:test in the form of Jest's JSON. */
export default async function* report(events) {
  const assertionResults = [];
  for await (const { type, data } of events) {
    if (!['test:pass', 'test:fail'].includes(type) || data.details.type === 'suite') continue;
    const { error } = data.details;
    const failureMessages = error ? [`${error}: ${error.cause?.message}`] : [];
    const statusWithoutError = data.skip ? 'skipped' : 'passed';
    const status = error ? 'failed' : statusWithoutError;
    assertionResults.push({ title: data.name, status, failureMessages });
  }
  yield JSON.stringify({ testResults: [{ assertionResults }] });
}
