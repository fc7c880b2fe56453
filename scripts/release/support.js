/**
 * What the release scripts share. They use only Node.js's own modules, so that no npm package runs
 * in a job that may publish.
 */
const { spawnSync } = require('node:child_process');
const fs = require('node:fs');
const { join, resolve } = require('node:path');
const manifest = require('../../package.json');

const POLL_INTERVAL_MS = 3000;

const root = resolve(__dirname, '../..');
const read = (path) => fs.readFileSync(join(root, path), 'utf8');
const write = (path, text) => fs.writeFileSync(join(root, path), text);

/** Returns `owner/name`, or undefined if the URL is not that of a repository on GitHub. */
function repositoryOf(url = '') {
  return /[/@]github\.com[/:]([\w-]+\/[\w.-]+?)(\.git)?\/?$/.exec(url)?.[1];
}

/** What package.json says. It has no repository before the first release. */
const current = { version: manifest.version, repository: repositoryOf(manifest.repository?.url) };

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
  throw new Error(`${name} is not set. See "Release" in CONTRIBUTING.md.`);
}

/** Returns the response if it reports success, and otherwise throws its text. */
async function successful(response, advice = '') {
  if (response.ok) return response;
  const text = await response.text();
  throw new Error(`${response.url} answered ${response.status}: ${text}\n${advice}`.trim());
}

/** Calls `main` with the command's arguments, and prints its error without a stack trace. */
async function runScript(main) {
  try {
    await main(...process.argv.slice(2));
  } catch (error) {
    console.error(error.cause ? `${error.message}: ${error.cause}` : error.message);
    process.exitCode = 1;
  }
}

module.exports = {
  current,
  git,
  POLL_INTERVAL_MS,
  read,
  repositoryOf,
  root,
  run,
  runScript,
  successful,
  variable,
  write,
};
