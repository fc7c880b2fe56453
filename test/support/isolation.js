/**
 * Keeps tests independent of where and by whom they are run. A clone can contain the data of
 * `npm start`, and a developer's shell can have variables that ottla reads.
 */
const { mkdtempSync, realpathSync, rmSync } = require('node:fs');
const { tmpdir } = require('node:os');
const { join } = require('node:path');

/** Tests and their child processes see no other variables. */
const KEPT_VARIABLES = new Set([
  // For starting programs, and for temporary files.
  ...['PATH', 'PATHEXT', 'COMSPEC', 'SYSTEMROOT', 'LD_LIBRARY_PATH', 'TMPDIR', 'TEMP', 'TMP'],
  // Jest sets this.
  'JEST_WORKER_ID',
  // The options of our tests.
  ...['CI', 'FC_SEED', 'SEED', 'RAFT_SEEDS', 'SEQUENCE_SEEDS', 'STORIES', 'TEST_SAMPLE'],
  ...['CHROMIUM', 'BROWSER_TIMEOUT_MS', 'SCREENSHOTS'],
]);

/**
 * Gives this process an empty working directory and home directory, and removes all other
 * variables from its environment. The returned function undoes that.
 */
function isolate() {
  const original = { cwd: process.cwd(), variables: { ...process.env } };
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'ottla-test-')));
  // Windows ignores the case of variable names.
  const kept = Object.entries(process.env).filter(([name]) =>
    KEPT_VARIABLES.has(name.toUpperCase()),
  );
  replaceVariables({
    ...Object.fromEntries(kept),
    // Jest sets this only if the shell has not. KafkaJS, for example, retries differently with it.
    NODE_ENV: 'test',
    HOME: directory,
    USERPROFILE: directory,
    // Otherwise ts-node in a child process would look for this file in the working directory.
    TS_NODE_PROJECT: join(__dirname, '../../tsconfig.json'),
  });
  process.chdir(directory);
  return () => {
    process.chdir(original.cwd);
    replaceVariables(original.variables);
    rmSync(directory, { recursive: true, force: true });
  };
}

function replaceVariables(variables) {
  for (const name of Object.keys(process.env)) delete process.env[name];
  Object.assign(process.env, variables);
}

module.exports = { isolate };
