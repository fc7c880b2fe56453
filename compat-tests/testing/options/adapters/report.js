/** Sends the variables of a broker to the suite, and resolves when the suite has used it. */
async function report(step, env, waitTimeout = '') {
  const url = `${process.env.SUITE_URL}/${step}?pid=${process.pid}&waitTimeout=${waitTimeout}`;
  await fetch(url, { method: 'POST', body: new URLSearchParams({ ...env }) });
}

module.exports = { report };

// As the command of `ottla exec`.
if (require.main === module) void report('probe', process.env);
