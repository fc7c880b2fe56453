/**
 * What the release scripts share. They use only Node.js's own modules, so that no npm package runs
 * in a job that may publish.
 */
const { spawnSync } = require('node:child_process');
const fs = require('node:fs');
const { join, resolve } = require('node:path');
const { setTimeout } = require('node:timers/promises');

/**
 * The newest release, as `npm run release` has recorded it: `version`, `repository` (`owner/name`,
 * or null before the first release), and the `registries` and `mavenGroup` that release.json had
 * then. The documents and the workflow follow this record, so that a change of release.json takes
 * effect in both with the next release.
 */
const latest = require('./latest.json');

const POLL_INTERVAL_MS = 3000;

const root = resolve(__dirname, '../..');
const read = (path) => fs.readFileSync(join(root, path), 'utf8');
const write = (path, text) => fs.writeFileSync(join(root, path), text);

/** Runs a command in the root of the project, and shows its output. Throws if it fails. */
function run(command, args, options = {}) {
  const result = spawnSync(command, args, { cwd: root, stdio: 'inherit', ...options });
  if (result.status === 0) return result;
  const reason = result.error?.message ?? result.signal ?? `exit code ${result.status}`;
  throw new Error(`\`${[command, ...args].join(' ')}\` failed: ${reason}`);
}

/** Returns the output. */
function git(...args) {
  const { stdout } = run('git', args, { stdio: ['inherit', 'pipe', 'inherit'] });
  return `${stdout}`.trim();
}

function variable(name) {
  if (process.env[name]) return process.env[name];
  throw new Error(`${name} is not set. See "Add a registry" in RELEASING.md.`);
}

/** Returns the response if it reports success, and otherwise throws its text and its `status`. */
async function successful(response, advice = '') {
  if (response.ok) return response;
  const text = await response.text();
  const { url, status } = response;
  throw Object.assign(new Error(`${url} answered ${status}: ${text}\n${advice}`.trim()), {
    status,
  });
}

const messageOf = (error) => (error.cause ? `${error.message}: ${error.cause}` : error.message);

/**
 * Calls `check` until it returns a truthy value, and returns that. The job's timeout ends the wait.
 * A wait can take hundreds of requests, so it continues if a registry is briefly unavailable.
 */
async function poll(check) {
  for (;;) {
    try {
      const result = await check();
      if (result) return result;
    } catch (error) {
      const isNetworkError = error instanceof TypeError && error.message === 'fetch failed';
      if (!(isNetworkError || error.status === 429 || error.status >= 500)) throw error;
      console.log(`Trying again: ${messageOf(error)}`);
    }
    await setTimeout(POLL_INTERVAL_MS);
  }
}

/** Calls `main` with the command's arguments, and prints its error without a stack trace. */
async function runScript(main) {
  try {
    await main(...process.argv.slice(2));
  } catch (error) {
    console.error(messageOf(error));
    process.exitCode = 1;
  }
}

module.exports = {
  git,
  latest,
  poll,
  read,
  root,
  run,
  runScript,
  successful,
  variable,
  write,
};
