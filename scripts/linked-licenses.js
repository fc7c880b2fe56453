/**
 * Writes linked-licenses.txt: the licenses of the Rust and C libraries in the native add-ons. Run it
 * after you update an add-on. It needs Cargo.
 *
 * The add-ons publish no list of these libraries. But a binary has the source path of each crate
 * that can panic, and Cargo knows what those crates depend on.
 */
const { execFileSync } = require('node:child_process');
const fs = require('node:fs');
const { tmpdir } = require('node:os');
const { join, resolve } = require('node:path');
const { cratesIn, LINKED_LICENSES, mitTerms } = require('./package-licenses');

const modules = resolve(__dirname, '../node_modules');
/** For each add-on, the crates that it uses according to its sources, but that leave no path. */
const WITHOUT_PATH = {
  '@node-rs/crc32': ['crc32fast', 'mimalloc-safe'],
  'ffi-rs': ['libc'],
};
/** The builds for the systems that have an archive. */
const SHIPPED = /-(linux-(x64|arm64)-gnu|darwin-(x64|arm64)|win32-x64-msvc)$/;
const TARGETS = ['x86_64-unknown-linux-gnu', 'aarch64-apple-darwin', 'x86_64-pc-windows-msvc'];
const APACHE = 'Licensed under the Apache License 2.0, whose text is in the file LICENSE.';
/** The licenses of the C libraries that these crates contain. */
const C_LICENSES = {
  'libffi-sys': 'libffi/LICENSE',
  'libmimalloc-sys2': 'c_src/mimalloc/LICENSE',
};
/** These crates have the MIT license, but only their repositories have the file. */
const NAPI = 'Copyright (c) 2020 LongYinan\nCopyright (c) 2018 GitHub';
const COPYRIGHTS = { napi: NAPI, 'napi-sys': NAPI };

const manifestOf = (name) => require(join(modules, name, 'package.json'));

/** Returns their paths. npm has installed only the one for this system. */
function downloadBinaries(addOn, cwd) {
  const builds = Object.entries(manifestOf(addOn).optionalDependencies)
    .filter(([name]) => SHIPPED.test(name))
    .map(([name, version]) => `${name}@${version}`);
  const packed = execFileSync('npm', ['pack', '--silent', ...builds], { cwd, encoding: 'utf8' });
  for (const file of packed.trim().split('\n')) execFileSync('tar', ['-xzf', file], { cwd });
  const files = fs.readdirSync(join(cwd, 'package')).filter((file) => file.endsWith('.node'));
  return files.sort().map((file) => join(cwd, 'package', file));
}

/** Cargo's descriptions of the crates in an add-on, without those that only its build needs. */
function cratesOf(addOn) {
  const cwd = fs.mkdtempSync(join(tmpdir(), 'ottla-crates-'));
  const cargo = (...args) =>
    execFileSync('cargo', ['--quiet', ...args], { cwd, encoding: 'utf8', maxBuffer: 2 ** 26 });
  try {
    const named = new Map(downloadBinaries(addOn, cwd).flatMap(cratesIn));
    const wanted = Array.from(named, ([name, version]) => `${name}@=${version}`);
    cargo('init', '--name=add-on', '--vcs=none');
    cargo('add', ...wanted, ...WITHOUT_PATH[addOn]);
    const targets = TARGETS.map((target) => `--target=${target}`);
    const tree = cargo('tree', '--edges=normal,no-proc-macro', '--prefix=none', ...targets);
    const platforms = TARGETS.map((target) => `--filter-platform=${target}`);
    const { packages } = JSON.parse(cargo('metadata', '--format-version=1', ...platforms));
    return packages.filter(
      ({ name, version, source }) => source !== null && tree.includes(`\n${name} v${version}`),
    );
  } finally {
    fs.rmSync(cwd, { recursive: true });
  }
}

function licenseOf({ name, license, manifest_path: manifest }) {
  const dir = join(manifest, '..');
  const read = (file) =>
    fs
      .readFileSync(join(dir, file), 'utf8')
      .replace(/[ \t\r]+$/gm, '')
      .trim();
  const files = (pattern) =>
    fs
      .readdirSync(dir)
      .filter((file) => pattern.test(file))
      .sort();
  const offersApache =
    !license.includes(' AND ') && license.split(/ OR |\//).includes('Apache-2.0');
  const texts = offersApache ? [APACHE] : files(/^(licen[sc]e|copying)/i).map(read);
  if (texts.length === 0 && name in COPYRIGHTS) texts.push(COPYRIGHTS[name], mitTerms());
  if (texts.length === 0) throw new Error(`${dir} has no license file. Add it to COPYRIGHTS.`);
  if (name in C_LICENSES) texts.push(`${C_LICENSES[name]}:`, read(C_LICENSES[name]));
  return [...texts, ...files(/^notice/i).map(read)].join('\n\n');
}

const addOns = Object.keys(WITHOUT_PATH);
const namesByLicense = new Map([[APACHE, new Set(['the standard library of Rust'])]]);
for (const crate of addOns.flatMap(cratesOf)) {
  const text = licenseOf(crate);
  namesByLicense.set(text, new Set(namesByLicense.get(text)).add(crate.name));
}
const list = (names) =>
  Array.from(names, (name) => `- ${name}`)
    .sort()
    .join('\n');
const introduction = `The libraries below are those that the binaries or sources of these add-ons name, and their
dependencies. Not every build contains all of them.

${list(addOns.map((name) => `${name} ${manifestOf(name).version}`))}`;
const sections = Array.from(namesByLicense, ([text, names]) => `${list(names)}\n\n${text}`).sort();
fs.writeFileSync(
  LINKED_LICENSES,
  `${[introduction, ...sections].join(`\n\n${'-'.repeat(100)}\n`)}\n`,
);
