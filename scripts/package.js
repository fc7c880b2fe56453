/**
 * `npm run package [-- TARGET…]` builds what a release publishes into release/, with the version of
 * package.json and a file of checksums. The target `files` only writes build/ottla/.
 */
const { spawnSync } = require('node:child_process');
const fs = require('node:fs');
const { join, resolve } = require('node:path');
const { version } = require('../package.json');
const { ARCHIVE, buildArchive, TAR } = require('./package-archive');
const { writeChecksums } = require('./package-checksums');
const { writeFiles } = require('./package-files');

const root = resolve(__dirname, '..');
const release = join(root, 'release');
const PYTHON = process.platform === 'win32' ? 'python' : 'python3';
/** Python writes 1.0.0-rc.1 as 1.0.0rc1, and 1.0.0-beta.1 as 1.0.0b1. */
const pythonVersion = version.replace(/-(?:(a)lpha|(b)eta|(rc))\./, '$1$2$3');

/**
 * `tool` is a command that succeeds if the target can be built here. `files` are the names that
 * `build` must write into release/. dist/ and build/ottla/ are up to date when it runs.
 */
const TARGETS = {
  npm: {
    tool: ['npm', '--version'],
    files: [`ottla-${version}.tgz`],
    build() {
      run(process.execPath, ['scripts/build-types.js']);
      run('npm', ['pack', '--ignore-scripts', '--silent', '--pack-destination', 'release']);
    },
  },
  wheel: {
    tool: [PYTHON, '-m', 'pip', '--version'],
    files: [`ottla-${pythonVersion}-py3-none-any.whl`],
    build() {
      const options = [
        '--quiet',
        '--disable-pip-version-check',
        '--no-deps',
        '--wheel-dir=release',
      ];
      // pyproject.toml may only name license files in its own directory.
      for (const name of ['LICENSE', 'NOTICE', 'THIRD-PARTY-LICENSES.txt']) {
        fs.copyFileSync(join(root, 'build/ottla', name), join(root, 'packages/python', name));
      }
      run(PYTHON, ['-m', 'pip', 'wheel', ...options, './packages/python']);
    },
  },
  jar: {
    tool: ['mvn', '--version'],
    files: [`ottla-${version}.jar`, `ottla-${version}.pom`],
    build() {
      const cwd = join(root, 'packages/java');
      // Classes of an earlier build would get into the jar.
      fs.rmSync(join(cwd, 'target'), { recursive: true, force: true });
      run('mvn', ['-B', '-q', `-Drevision=${version}`, '-Dmaven.test.skip', 'package'], { cwd });
      const [jar, pom] = this.files;
      fs.copyFileSync(join(cwd, 'target', jar), join(release, jar));
      fs.copyFileSync(join(cwd, 'target/ottla.pom'), join(release, pom));
    },
  },
  archive: { tool: [TAR, '--version'], files: [ARCHIVE], build: () => buildArchive(run) },
};

/** On Windows, npm and mvn are scripts, which `child_process` cannot start without a shell. */
const start = process.platform === 'win32' ? require('cross-spawn').sync : spawnSync;

/** Runs a command in the root of the project, and shows its output. Throws if it fails. */
function run(command, args, options = {}) {
  const { error, status, signal } = start(command, args, {
    cwd: root,
    stdio: 'inherit',
    ...options,
  });
  if (status === 0) return;
  const reason = error?.message ?? signal ?? `exit code ${status}`;
  throw new Error(`\`${[command, ...args].join(' ')}\` failed: ${reason}`);
}

function hasTool({ tool: [command, ...args] }) {
  return start(command, args, { cwd: root, stdio: 'ignore' }).status === 0;
}

/** Removes all but `kept`, so that nobody publishes or tests a file of an earlier version. */
function clearRelease(kept) {
  fs.mkdirSync(release, { recursive: true });
  for (const name of fs.readdirSync(release)) {
    if (!kept.includes(name)) fs.rmSync(join(release, name), { recursive: true });
  }
}

async function main(named) {
  const known = [...Object.keys(TARGETS), 'files'];
  const unknown = named.find((name) => !known.includes(name));
  if (unknown !== undefined) {
    throw new Error(`There is no target "${unknown}". Choose from: ${known.join(', ')}.`);
  }
  const isWanted = (name) => named.length === 0 || named.includes(name);
  const wanted = Object.keys(TARGETS).filter(isWanted);
  const possible = wanted.filter((name) => {
    if (hasTool(TARGETS[name])) return true;
    const reason = `it needs \`${TARGETS[name].tool.join(' ')}\` to work`;
    if (named.includes(name)) throw new Error(`Cannot build ${name}: ${reason}.`);
    console.log(`Skipped ${name}: ${reason}.`);
    return false;
  });

  run(process.execPath, ['scripts/build.js']);
  writeFiles(join(root, 'build/ottla'), { hasAddOns: false });
  if (wanted.length === 0) return;

  const others = Object.keys(TARGETS).filter((name) => !isWanted(name));
  clearRelease(others.flatMap((name) => TARGETS[name].files));
  for (const name of possible) {
    await TARGETS[name].build();
    for (const file of TARGETS[name].files) {
      const { size } = fs.statSync(join(release, file));
      console.log(`Built release/${file} (${(size / 1e6).toFixed(1)} MB)`);
    }
  }
  writeChecksums(release);
}

main(process.argv.slice(2)).catch((error) => {
  console.error(error.message);
  process.exitCode = 1;
});
