/**
 * Builds the archive for this system: Node.js, ottla's files with their add-ons, and a launcher.
 */
const { parse } = require('dot-properties');
const { createHash } = require('node:crypto');
const fs = require('node:fs');
const { join, resolve } = require('node:path');
const { version } = require('../package.json');
const { writeFiles } = require('./package-files');

const root = resolve(__dirname, '..');
const downloads = join(root, 'build/downloads');
const isWindows = process.platform === 'win32';
const SYSTEM = `${process.platform}-${process.arch}`;
const NODE = parse(fs.readFileSync(join(root, 'packages/node.properties'), 'utf8'));

const DIR = `ottla-${version}-${isWindows ? 'windows' : process.platform}-${process.arch}`;
const ARCHIVE = `${DIR}.${isWindows ? 'zip' : 'tar.gz'}`;
/** The tar of Windows writes zip files. That of Git, which may come first in the PATH, does not. */
const TAR = isWindows ? join(process.env.SystemRoot, 'System32', 'tar.exe') : 'tar';
/** If root unpacks the archive, the files must not belong to whoever has the builder's user id. */
const TAR_OPTIONS = {
  linux: ['--gzip', '--owner=0', '--group=0', '--numeric-owner', '--sort=name'],
  darwin: ['--gzip', '--uid=0', '--gid=0', '--numeric-owner', '--no-xattrs', '--no-mac-metadata'],
  win32: ['--format=zip'],
};

/** Returns the path of the npm package that has Node.js for `system`, after checking its hash. */
function nodePackage(system, run) {
  const name = NODE[`${system}.package`];
  if (name === undefined) throw new Error(`packages/node.properties has no Node.js for ${system}.`);
  const path = join(downloads, `${name}-${NODE.version}.tgz`);
  const isIntact = () => {
    const hash = createHash('sha512').update(fs.readFileSync(path)).digest('base64');
    return `sha512-${hash}` === NODE[`${system}.integrity`];
  };
  if (fs.existsSync(path) && isIntact()) return path;
  fs.mkdirSync(downloads, { recursive: true });
  // npm knows the user's mirror and proxy, and has a cache that outlasts this clone.
  const options = ['--prefer-offline', '--loglevel=error', '--pack-destination', downloads];
  run('npm', ['pack', `${name}@${NODE.version}`, ...options]);
  if (isIntact()) return path;
  throw new Error(`${path} does not have the hash that packages/node.properties names.`);
}

/** Writes the archive into release/. `run(command, args)` must throw if the command fails. */
function buildArchive(run) {
  const dir = join(root, 'build', DIR);
  writeFiles(dir, { hasAddOns: true });

  // Node.js is not next to the launcher, whose directory people add to their PATH.
  const runtime = join(dir, 'runtime');
  fs.mkdirSync(runtime);
  const extract = (archive, path) => {
    const strip = `--strip-components=${path.split('/').length - 1}`;
    run(TAR, ['-xzf', archive, '-C', runtime, strip, path]);
  };
  const node = nodePackage(SYSTEM, run);
  extract(node, `package/bin/${isWindows ? 'node.exe' : 'node'}`);
  // The package for Windows has no license. The text is the same for all systems.
  extract(isWindows ? nodePackage('linux-x64', run) : node, 'package/LICENSE');

  const launcher = isWindows ? 'ottla.cmd' : 'ottla';
  const script = fs.readFileSync(join(root, 'packages/archive', launcher), 'utf8');
  const lines = script.replace(/\r?\n/g, isWindows ? '\r\n' : '\n');
  fs.writeFileSync(join(dir, launcher), lines, { mode: 0o755 });

  const archive = join(root, 'release', ARCHIVE);
  run(TAR, ['-cf', archive, ...TAR_OPTIONS[process.platform], '-C', join(root, 'build'), DIR]);
  fs.rmSync(dir, { recursive: true });
}

module.exports = { ARCHIVE, buildArchive, TAR };
