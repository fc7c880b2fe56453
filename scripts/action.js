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

/** What build.js reads and loads. The other development packages would triple the time. */
const SOURCES = ['src', 'web', 'scripts', 'tsconfig.json', 'package-lock.json'];
const BUILD_PACKAGES = ['esbuild', 'jose', 'unbash', 'preact', '@preact/signals'];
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
  const flags = flagsOf(JSON.parse(OTTLA_ACTION_INPUTS));
  const node = suitableNode();
  const command = build(node, env);
  const dir = fs.mkdtempSync(join(env.RUNNER_TEMP, 'ottla-broker-'));
  const logFile = join(dir, 'ottla.log');
  const args = [command, 'exec', ...flags, `--log-file=${logFile}`, `--client-files=${dir}`];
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

/** Each value is joined to its flag, so that it cannot become another flag or a command. */
function flagsOf(inputs) {
  const text = (name) => `${inputs[name] ?? ''}`.trim();
  const flags = (flag, values) =>
    values.flatMap((value) => (value.trim() === '' ? [] : `--${flag}=${value.trim()}`));
  const lines = (name) => text(name).split('\n');
  if (!['', 'true', 'false'].includes(text('tls'))) {
    throw new Error(`ottla: the input tls must be true or false, not '${text('tls')}'.`);
  }
  const settings = lines('settings').filter((line) => !line.trim().startsWith('#'));
  const namesPort = text('file') !== '' || settings.some((line) => /^\s*listeners=/.test(line));
  return [
    ...flags('port', [text('port') || (namesPort ? '' : '9092')]),
    ...['file', 'nodes', 'host', 'advertised-host'].flatMap((name) => flags(name, [text(name)])),
    ...flags('topics', lines('topics')),
    ...flags('set', settings),
    ...flags('user', text('users').split(/[,\n]/)),
    ...flags('export', lines('export')),
    ...(text('tls') === 'true' ? ['--tls'] : []),
  ];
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

main().catch((error) => {
  print(`::error::${escaped(error.message)}`);
  process.exitCode = 1;
});
