/**
 * Collects the files that the command loads at run time, for everything that is not installed with
 * npm. It reads dist/ and node_modules, and changes neither.
 */
const { buildSync } = require('esbuild');
const fs = require('node:fs');
const { dirname, join, posix, resolve } = require('node:path');
const lockFile = require('../package-lock.json');
const manifest = require('../package.json');
const { thirdPartyLicenses } = require('./package-licenses');

const root = resolve(__dirname, '..');

/** These only make ottla faster. Each loads a second package, which is built for one system. */
const ADD_ONS = ['@node-rs/crc32', 'ffi-rs'];
/**
 * The package.json for an add-on that is left out. Without it, Node.js would search the parent
 * directories, and could load what another user has put into /tmp/node_modules.
 */
const PLACEHOLDER = { description: 'ottla runs without this package.', exports: {} };
const THIS_SYSTEM = `${process.platform}-${process.arch}`;
const ALL_SYSTEMS = ['darwin', 'linux', 'win32'].flatMap((name) => [
  `${name}-arm64`,
  `${name}-x64`,
]);
/** Files that a package reads without `require`. */
const ASSETS = ['yargs/locales/en.json'];

const exists = (path) => fs.existsSync(join(root, path));
const filesIn = (dir) => fs.readdirSync(join(root, dir)).map((name) => `${dir}/${name}`);
const manifestOf = (name) => `node_modules/${name}/package.json`;
const lockFor = (system) =>
  `node_modules/fs-native-extensions/prebuilds/${system}/fs-native-extensions.node`;

/** The given files, and all that they require or import, directly or not. */
function withImports(paths, external) {
  const { metafile } = buildSync({
    absWorkingDir: root,
    stdin: { contents: paths.map((path) => `require('./${path}');`).join(''), resolveDir: root },
    bundle: true,
    write: false,
    metafile: true,
    external,
    loader: { '.node': 'empty' },
    logLevel: 'error',
    // With these options, esbuild finds the same files as Node.js.
    platform: 'node',
    conditions: [],
    mainFields: ['main'],
    ignoreAnnotations: true,
    preserveSymlinks: true,
    tsconfigRaw: {},
  });
  return Object.keys(metafile.inputs).filter((path) => path !== '<stdin>');
}

/** The main files of the add-ons, and of their builds for this system. */
function installedAddOns() {
  const mainOf = (name) => {
    const { main } = require(join(root, 'node_modules', name, 'package.json'));
    return posix.join('node_modules', name, main);
  };
  const isInstalled = (name) => exists(`node_modules/${name}`);
  return ADD_ONS.filter(isInstalled).flatMap((name) => {
    const { optionalDependencies } = require(join(root, 'node_modules', name, 'package.json'));
    return [name, ...Object.keys(optionalDependencies).filter(isInstalled)].map(mainOf);
  });
}

/** Node.js reads these to find a file, and to see whether it is an ES module. */
function manifestsAbove(path) {
  const dir = posix.dirname(path);
  if (dir === '.') return [];
  return [`${dir}/package.json`, ...manifestsAbove(dir)].filter(exists);
}

/** Throws if an installed package differs from the lock file, which has the tested versions. */
function requireLockedVersions() {
  for (const [dir, { version }] of Object.entries(lockFile.packages)) {
    // The lock file also lists ottla itself, and the builds for other systems.
    if (dir === '' || !exists(`${dir}/package.json`)) continue;
    const installed = require(join(root, dir, 'package.json')).version;
    if (installed !== version) {
      throw new Error(`${dir} is ${installed}, but the lock file has ${version}. Run \`npm ci\`.`);
    }
  }
}

/**
 * Replaces `dir`. Without `hasAddOns`, the result is the same on all systems and runs on all.
 * With it, the result is for this system only.
 */
function writeFiles(dir, { hasAddOns }) {
  requireLockedVersions();
  const bundles = filesIn('dist').filter((path) =>
    /^dist\/(ottla|(command|offload-worker)(\..+)?)\.js$/.test(path),
  );
  const code = hasAddOns
    ? withImports([...bundles, ...installedAddOns()], [])
    : withImports(bundles, ADD_ONS);
  const loaded = [
    // npm may install the builds for musl too, but the Node.js that goes with these needs glibc.
    ...code.filter((path) => !path.includes('-musl/')),
    ...(hasAddOns ? [THIS_SYSTEM] : ALL_SYSTEMS).map(lockFor),
    ...ASSETS.map((path) => `node_modules/${path}`),
    ...filesIn('dist').filter((path) => path.endsWith('.wasm')),
    ...filesIn('dist/console'),
  ];
  const paths = new Set([...loaded, ...loaded.flatMap(manifestsAbove), 'LICENSE', 'NOTICE']);
  const licenses = thirdPartyLicenses(root, [...paths]);

  fs.rmSync(dir, { recursive: true, force: true });
  const write = (path, content) => {
    fs.mkdirSync(dirname(join(dir, path)), { recursive: true });
    fs.writeFileSync(join(dir, path), content, {
      mode: path === manifest.bin.ottla ? 0o755 : 0o644,
    });
  };
  for (const path of paths) write(path, fs.readFileSync(join(root, path)));
  for (const name of ADD_ONS.filter((addOn) => !paths.has(manifestOf(addOn)))) {
    write(manifestOf(name), `${JSON.stringify(PLACEHOLDER, null, 2)}\n`);
  }
  const { name, version, description, license, type, bin, engines } = manifest;
  const reduced = { name, version, description, license, type, bin, engines };
  write('package.json', `${JSON.stringify(reduced, null, 2)}\n`);
  write('THIRD-PARTY-LICENSES.txt', licenses);
}

module.exports = { writeFiles };
