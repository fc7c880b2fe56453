/** Prints the results of node:test in the form of Jest's JSON. */
export default async function* report(events) {
  const assertionResults = [];
  for await (const { type, data } of events) {
    if (!['test:pass', 'test:fail'].includes(type) || data.details.type === 'suite') continue;
    const { error } = data.details;
    const failureMessages = error ? [String(error), error.cause?.message] : [];
    assertionResults.push({
      title: data.name,
      status: error ? 'failed' : 'passed',
      failureMessages,
    });
  }
  yield JSON.stringify({ testResults: [{ assertionResults }] });
}
