/**
 * The GitHub action (action.yml). It builds ottla, leaves `ottla exec` running in the background,
 * and hands the variables of `exec` to the following steps.
 *
 * The job's Node.js runs this file, and may be older than ottla needs. Version 16.7 is enough here.
 */
const { execFileSync, execSync, spawn } = require('node:child_process');
const { createHash, randomUUID } = require('node:crypto');
const fs = require('node:fs');
const { delimiter, dirname, join, resolve } = require('node:path');

const root = resolve(__dirname, '..');
const manifest = require('../package.json');
const OPTIONS = require('../packages/options.json');

/** The inputs have the names of the flags of `ottla exec`. */
const INPUT_TYPES = new Map(
  OPTIONS.filter(({ entryPoints }) => entryPoints.includes('command')).map(({ name, type }) => [
    name.replace(/[A-Z]/g, '-$&').toLowerCase(),
    type,
  ]),
);
const REPEATABLE_TYPES = ['list', 'lines', 'topics', 'users', 'settings'];
/** What build.js reads and loads. The other development packages would triple the time. */
const SOURCES = ['src', 'web', 'scripts', 'tsconfig.json', 'package-lock.json'];
const BUILD_PACKAGES = ['esbuild', 'compress-utils', 'jose', 'unbash', 'preact', '@preact/signals'];
const SECRETS = ['OTTLA_TOKEN', 'KAFKA_SASL_PASSWORD'];
const START_TIMEOUT_MS = 120_000;
/** The command of `ottla exec`. It prints its variables, and lives as long as the broker. */
const REPORTER = `
  console.log(JSON.stringify(process.env));
  const { ppid } = process;
  setInterval(() => { try { process.kill(ppid, 0); } catch { process.exit(); } }, 1000);`;

const print = (line) => process.stdout.write(`${line}\n`);
const escaped = (text) => text.replace(/[%\r\n]/g, encodeURIComponent);

async function main() {
  // The job's options are for the job's own code, and may load modules that only it has.
  const { OTTLA_ACTION_INPUTS, NODE_OPTIONS: _, ...env } = process.env;
  const inputs = readInputs(OTTLA_ACTION_INPUTS);
  const dir = fs.mkdtempSync(join(env.RUNNER_TEMP, 'ottla-broker-'));
  const logFile = resolve(inputs['log-file'] ?? join(dir, 'ottla.log'));
  const flags = toFlags({ 'client-files': dir, ...inputs, 'log-file': logFile });
  const node = suitableNode();
  const args = [build(node, env), 'exec', ...flags];
  const { pid, variables } = await start(node, [...args, '--', node, '-e', REPORTER], env, logFile);

  const added = Object.entries(variables).filter(([name, value]) => process.env[name] !== value);
  for (const name of SECRETS) if (variables[name]) print(`::add-mask::${escaped(variables[name])}`);
  // macOS gives every process a variable that starts with two underscores. The options of `exec`
  // can have passwords, and GitHub shows all variables in the log of each step.
  append(
    env.GITHUB_ENV,
    added.filter(([name]) => !name.startsWith('__') && name !== 'OTTLA_EXEC_OPTIONS'),
  );
  const servers = variables.KAFKA_BOOTSTRAP_SERVERS;
  const outputs = { 'bootstrap-servers': servers, 'log-file': logFile, pid };
  append(env.GITHUB_OUTPUT, Object.entries(outputs));
  print(`ottla ready on ${escaped(servers)}`);
}

/** Returns the inputs that the workflow has set. GitHub passes the others as empty strings. */
function readInputs(json) {
  const inputs = {};
  for (const [key, value] of Object.entries(JSON.parse(json))) {
    // GitHub ignores the case of a name, and only warns of an unknown one.
    const name = key.toLowerCase();
    if (!INPUT_TYPES.has(name)) {
      const known = [...INPUT_TYPES.keys()].join(', ');
      throw new Error(`ottla: the action has no input '${key}'. It has ${known}.`);
    }
    const text = `${value ?? ''}`.trim();
    if (text !== '') inputs[name] = text;
  }
  return inputs;
}

function toFlags(inputs) {
  const mayHaveListeners =
    'file' in inputs || inputs.env === 'true' || /^\s*listeners=/m.test(inputs.settings ?? '');
  const withPort = mayHaveListeners ? inputs : { port: '9092', ...inputs };
  return Object.entries(withPort).flatMap(([name, text]) => convertInput(name, text));
}

/** Each value is joined to its flag, so that it cannot become another flag or a command. */
function convertInput(name, text) {
  const type = INPUT_TYPES.get(name);
  if (type === 'boolean') {
    if (text === 'true') return [`--${name}`];
    if (text === 'false') return [];
    throw new Error(`ottla: the input ${name} must be true or false, not '${text}'.`);
  }
  if (!REPEATABLE_TYPES.includes(type)) return [`--${name}=${text}`];
  const lines = text.split('\n').map((line) => line.trim());
  const items = lines.filter((line) => line !== '' && !line.startsWith('#'));
  // An empty input is a missing one, so the empty list needs a spelling.
  return items.map((item) => `--${name}=${item === '[]' ? '' : item}`);
}

/** As `engines` in package.json. */
function isSuitable(version) {
  const [major, minor] = version.split('.').map(Number);
  return major > 22 || (major === 22 && minor >= 12) || (major === 20 && minor >= 19);
}

/** The job's Node.js, or else one from the runner's tool cache. The job's PATH does not change. */
function suitableNode() {
  if (isSuitable(process.versions.node)) return process.execPath;
  const cache = join(process.env.RUNNER_TOOL_CACHE ?? '', 'node');
  const program = process.platform === 'win32' ? 'node.exe' : 'bin/node';
  const found = (fs.existsSync(cache) ? fs.readdirSync(cache) : [])
    .filter(isSuitable)
    .map((version) => join(cache, version, process.arch, program))
    .find((path) => fs.existsSync(path));
  if (found !== undefined) return found;
  throw new Error(
    `ottla needs Node.js ${manifest.engines.node}, but the job has ${process.version}. ` +
      'Run actions/setup-node with a newer version before this step.',
  );
}

/**
 * Returns the path of the command. It builds in a copy, once for each job, because the action's own
 * directory can be the job's workspace.
 */
function build(node, env) {
  const hash = createHash('sha256').update(root).digest('hex').slice(0, 8);
  const cwd = join(env.RUNNER_TEMP, `ottla-${hash}`);
  const command = join(cwd, 'dist', 'ottla.js');
  if (fs.existsSync(command)) return command;
  for (const name of SOURCES) fs.cpSync(join(root, name), join(cwd, name), { recursive: true });
  const devDependencies = Object.fromEntries(
    BUILD_PACKAGES.map((name) => [name, manifest.devDependencies[name]]),
  );
  const trimmed = { ...manifest, devDependencies, peerDependencies: {}, peerDependenciesMeta: {} };
  fs.writeFileSync(join(cwd, 'package.json'), JSON.stringify(trimmed));
  // Windows calls it Path.
  const path = Object.keys(env).find((name) => /^path$/i.test(name));
  const withNode = { ...env, [path]: dirname(node) + delimiter + env[path] };
  const options = { cwd, env: withNode, stdio: 'inherit' };
  const include = '--include=dev --include=optional';
  execSync(`npm ci ${include} --ignore-scripts --prefer-offline --no-audit --no-fund`, options);
  execFileSync(node, ['scripts/build.js'], options);
  return command;
}

/** Resolves when the broker is ready. It holds no pipe of the step, which can therefore end. */
function start(node, args, env, logFile) {
  const stdio = ['ignore', 'pipe', fs.openSync(logFile, 'a')];
  const child = spawn(node, args, { env, stdio, detached: true, windowsHide: true });
  return new Promise((resolve, reject) => {
    const fail = (what) =>
      reject(new Error(`ottla ${what}. Its log:\n${fs.readFileSync(logFile, 'utf8').trim()}`));
    const timer = setTimeout(() => {
      fail(`was not ready after ${START_TIMEOUT_MS / 1000} seconds`);
      child.kill('SIGKILL');
    }, START_TIMEOUT_MS).unref();
    child.on('error', reject);
    child.on('exit', () => fail('could not start'));
    let printed = '';
    child.stdout.setEncoding('utf8').on('data', (chunk) => {
      printed += chunk;
      if (!printed.endsWith('\n')) return;
      clearTimeout(timer);
      child.stdout.destroy();
      child.unref();
      resolve({ pid: child.pid, variables: JSON.parse(printed) });
    });
  });
}

/** With a random delimiter, no value can add a variable of its own. */
function append(file, entries) {
  const end = randomUUID();
  const lines = entries.map(([name, value]) => `${name}<<${end}\n${value}\n${end}\n`);
  fs.appendFileSync(file, lines.join(''));
}

if (require.main === module) {
  main().catch((error) => {
    print(`::error::${escaped(error.message)}`);
    process.exitCode = 1;
  });
}

module.exports = { readInputs, toFlags };
