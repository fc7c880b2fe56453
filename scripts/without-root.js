/**
 * Lets root run a script of a project as the user nobody. Root ignores file permissions, so tests
 * can pass for root and fail for everyone else.
 */
const { execFileSync, spawn, spawnSync } = require('node:child_process');
const { once } = require('node:events');
const { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } = require('node:fs');
const { delimiter, dirname, join } = require('node:path');

const NOBODY = { uid: 65_534, gid: 65_534 };
const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'];

const isAccessible = (path) => spawnSync('test', ['-r', path], NOBODY).status === 0;
const copy = (source, target) => execFileSync('cp', ['-RPp', source, target]);

/** Some builds of Node.js, such as conda's, load shared libraries from `../lib`. */
function copyNode(home) {
  copy(process.execPath, join(home, 'bin/node'));
  const libraries = join(dirname(process.execPath), '../lib');
  if (!existsSync(libraries)) return;
  for (const name of readdirSync(libraries)) {
    if (/\.(so|dylib)\b/.test(name)) copy(join(libraries, name), join(home, 'lib'));
  }
}

/** Puts the running Node.js and npm into `home/bin`, even if they are installed only for root. */
function provideNodeAndNpm(home) {
  if (isAccessible(process.execPath)) symlinkSync(process.execPath, join(home, 'bin/node'));
  else copyNode(home);

  if (!process.env.npm_execpath) throw new Error('As root, start this script with `npm run`.');
  const npm = join(process.env.npm_execpath, '../..');
  if (isAccessible(npm)) symlinkSync(npm, join(home, 'lib/npm'));
  else copy(npm, join(home, 'lib/npm'));
  for (const name of ['npm', 'npx']) {
    symlinkSync(`../lib/npm/bin/${name}-cli.js`, join(home, 'bin', name));
  }
}

/** Root's other variables can name files that only root may read. */
function createEnvironment(home) {
  // With an inaccessible directory in the PATH, a missing program causes EACCES instead of ENOENT.
  const directories = process.env.PATH.split(delimiter).filter(isAccessible);
  return {
    PATH: [join(home, 'bin'), ...directories].join(delimiter),
    HOME: home,
    TMPDIR: join(home, 'tmp'),
    CI: process.env.CI,
    OTTLA_REPORT_SLOW_FILES: process.env.OTTLA_REPORT_SLOW_FILES,
    npm_config_update_notifier: 'false',
  };
}

/**
 * Runs `npm run SCRIPT` as nobody in a temporary copy of the directory `project`, and resolves with
 * the exit code. It changes nothing outside the copy, and also deletes that after a signal.
 */
async function runWithoutRoot(project, script) {
  let child;
  const stopChild = (signal) => process.kill(-child.pid, signal);
  // Everything up to `spawn` is synchronous, so the child exists when a listener runs.
  for (const signal of STOP_SIGNALS) process.on(signal, stopChild);
  // Root's TMPDIR can be private too.
  const home = mkdtempSync('/tmp/ottla-nobody-');
  try {
    const cwd = join(home, 'project');
    for (const name of ['bin', 'lib', 'tmp']) mkdirSync(join(home, name));
    provideNodeAndNpm(home);
    copy(project, cwd);
    execFileSync('chown', ['-RPh', `${NOBODY.uid}:${NOBODY.gid}`, home]);
    child = spawn('npm', ['run', '--silent', script], {
      ...NOBODY,
      cwd,
      env: createEnvironment(home),
      // A signal to the new process group also reaches the processes that npm starts.
      detached: true,
      // The pipes close only when those processes have ended too.
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    child.stdout.pipe(process.stdout);
    child.stderr.pipe(process.stderr);
    const [exitCode] = await once(child, 'close');
    return exitCode ?? 1;
  } finally {
    rmSync(home, { recursive: true, force: true });
    for (const signal of STOP_SIGNALS) process.off(signal, stopChild);
  }
}

module.exports = { runWithoutRoot };
