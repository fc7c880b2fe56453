/** Bundles the command, the library, the worker, the codecs and the console's page into dist/. */
require('../src/platform/process/node-version').exitIfNodeIsTooOld();

const { build } = require('esbuild');
const { createHash } = require('node:crypto');
const {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} = require('node:fs');
const { basename, dirname, join, resolve } = require('node:path');
const { consoleFiles } = require('./build-console');
const { BYPASS_MOCKS, splitBundles } = require('./split-bundle');

const root = resolve(__dirname, '..');
const dir = join(root, 'dist');
const consoleDir = join(dir, 'console');
const common = {
  absWorkingDir: root,
  outdir: dir,
  write: false,
  platform: 'node',
  target: 'node20.19',
  logLevel: 'warning',
};
const bundled = {
  ...common,
  bundle: true,
  format: 'cjs',
  packages: 'external',
  // ES modules, which Jest cannot load. A path is not a package, so it is bundled.
  alias: { jose: require.resolve('jose'), unbash: require.resolve('unbash') },
  // Names stay as they are, so that stack traces are readable.
  minifyWhitespace: true,
  lineLimit: 200,
  sourcemap: 'linked',
  sourcesContent: false,
  legalComments: 'none',
};
/** The codecs, and the licenses of the packages that dist/ contains. */
const COPIES = {
  'lz4.wasm': 'compress-utils/dist/algorithms/lz4/lz4.wasm',
  'snappy.wasm': 'compress-utils/dist/algorithms/snappy/snappy.wasm',
  'zstd.wasm': 'compress-utils/dist/algorithms/zstd/zstd.wasm',
  'compress-utils-license.txt': 'compress-utils/LICENSE',
  'compress-utils-notices.txt': 'compress-utils/THIRD_PARTY_NOTICES.md',
  'jose-license.txt': 'jose/LICENSE.md',
  'unbash-license.txt': 'unbash/LICENSE',
};

const DEFINE_REQUIRE = `import { createRequire } from 'node:module';
const require = createRequire(import.meta.url);`;
/**
 * Lets an ES module load our CommonJS files with `require`. For an `import`, Node.js scans the file
 * for its exports. In a worker of Vitest, that takes twice the CPU time of starting Node.js.
 */
const requireCommonJs = {
  name: 'require CommonJS',
  setup(plugin) {
    plugin.onResolve({ filter: /^\..*\.js$/ }, ({ path, kind }) =>
      kind === 'require-call' ? { path, external: true } : { path, namespace: 'commonjs' },
    );
    plugin.onLoad({ filter: /./, namespace: 'commonjs' }, ({ path }) => ({
      contents: `module.exports = require('${path}');`,
    }));
  },
};

const hashOf = (text) => createHash('sha256').update(text).digest('hex');
const filesOf = async (options) => (await build(options)).outputFiles;

/** `text` can also be a Buffer. */
function write({ path, text }) {
  const name = basename(path);
  // src/platform/process/cached-code.ts compares the hash with that of its cache.
  const isCached = /^(command|library)\.(.+\.)?js$/.test(name);
  const content = isCached ? `${text}// ${hashOf(text)}` : text;
  if (isCached && /\P{ASCII}/u.test(text)) {
    throw new Error(`${name} must be ASCII: use \\u escapes in regular expressions`);
  }
  if (isCached && /\bimport\(/.test(text)) {
    throw new Error(`${name} runs as cached code, which cannot call import(): see launcher.ts`);
  }
  mkdirSync(dirname(path), { recursive: true });
  // Write to a temporary name first, so that a starting broker never reads an incomplete file.
  const temporary = join(dir, `.${name}.${process.pid}`);
  writeFileSync(temporary, content, { mode: name === 'ottla.js' ? 0o755 : 0o644 });
  renameSync(temporary, path);
}

/** Changes whenever a file changes that the build reads. */
function stateOfSources() {
  const below = (name) =>
    readdirSync(join(root, name), { recursive: true }).map((path) => join(name, path));
  const paths = ['package.json', 'tsconfig.json', ...['src', 'scripts', 'web'].flatMap(below)];
  return hashOf(paths.map((path) => `${path} ${statSync(join(root, path)).ctimeMs}`).join());
}

async function main() {
  const stamp = { path: join(dir, 'sources.cache'), text: stateOfSources() };
  if (existsSync(stamp.path) && readFileSync(stamp.path, 'utf8') === stamp.text) return;
  const files = await Promise.all([
    splitBundles(
      {
        library: 'src/index.ts',
        command: 'src/cli/main.ts',
        'offload-worker': 'src/tools/offload-worker.ts',
      },
      bundled,
    ),
    filesOf({
      ...bundled,
      entryPoints: { ottla: 'src/cli/launcher.ts', index: 'src/library-launcher.ts' },
      external: ['./command.js', './library.js'],
      // Node.js 12, which Ubuntu 22.04 installs, must get as far as the check of its version.
      supported: { 'optional-chain': false, 'nullish-coalescing': false },
    }),
    consoleFiles(root, consoleDir),
    // Every test file loads the client, so it is separate from the library, which has the broker.
    filesOf({
      ...bundled,
      entryPoints: ['src/testing/control/client.ts'],
      outbase: 'src',
      banner: { js: `'use strict'; ${BYPASS_MOCKS}` },
    }),
    // The integrations of test runners are not bundled, so that they share their modules.
    filesOf({
      ...common,
      entryPoints: [
        'src/testing/runners/**/*.ts',
        'src/base/language.ts',
        'src/platform/network/read-line.ts',
        'src/platform/process/child-isolation.ts',
        'src/platform/process/host-process.ts',
        'src/platform/process/node-version.js',
        'src/testing/options/exec-context.ts',
        'src/testing/plumbing.ts',
        'src/testing/wait-timeout.ts',
      ],
      outbase: 'src',
      format: 'cjs',
    }),
    filesOf({
      ...common,
      entryPoints: ['src/testing/runners/**/*.mts'],
      outbase: 'src',
      format: 'esm',
      outExtension: { '.js': '.mjs' },
      bundle: true,
      external: ['vitest', '*.mjs'],
      plugins: [requireCommonJs],
      banner: { js: DEFINE_REQUIRE },
    }),
  ]);
  const copies = Object.entries(COPIES).map(([name, source]) => ({
    path: join(dir, name),
    text: readFileSync(join(root, 'node_modules', source)),
  }));
  for (const file of [...files.flat(), ...copies, stamp]) write(file);
  // The names of parts and of the page's files change, so those of earlier builds would pile up.
  const written = new Set(files.flat().map(({ path }) => path));
  const pathsIn = (parent) => readdirSync(parent).map((name) => join(parent, name));
  const bundles = pathsIn(dir).filter((path) => /\.js(\.map)?$/.test(path));
  for (const path of [...bundles, ...pathsIn(consoleDir)]) {
    if (!written.has(path)) rmSync(path, { force: true });
  }
}

void main();
