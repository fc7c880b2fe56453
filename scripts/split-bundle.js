/**
 * Bundles an entry point into several files. NAME.js has the modules that every start needs. Those
 * that the sources load with `require()` inside a function are in files named NAME.PART.js. Such a
 * file is read when the first of its modules is needed. esbuild itself can split only ES modules,
 * which Jest cannot load. See docs/decisions/startup-time.md.
 */
const { build } = require('esbuild');
const { createHash } = require('node:crypto');
const { readFileSync } = require('node:fs');
const { basename, relative, resolve, sep } = require('node:path');
const { bypassMocks } = require('./bypass-mocks');

/** The name of the part that has the modules which every start needs. */
const MAIN = '';

/** The library runs inside the user's tests, so it replaces its `require`. */
const BYPASS_MOCKS = `require = (${bypassMocks})(require, __filename);`;

/** A broker can run for months before it needs a part. It must not mix the code of two builds. */
const checkBuild = (hash) => `
  if (mainHash !== '${hash}') {
    throw new Error('ottla was updated while it was running: start it again');
  }`;

/** Depends only on the contents, so that a running broker survives a build of the same sources. */
function hashOfSources(paths, root) {
  const hash = createHash('sha256');
  for (const path of paths.toSorted()) hash.update(path).update(readFileSync(resolve(root, path)));
  return hash.digest('hex');
}

/** The test helpers recognize a schema id also if there is no registry. */
const IN_ADMIN_PART = ['src/tools/schemas/frame.ts', 'src/tools/schemas/messages.ts'];

/**
 * The part for a module that not every start needs. Each module of src/ has a part, because V8
 * must parse a whole file, even if only one function is needed.
 */
function lazyPartOf(path) {
  const [top, dir, below, ...rest] = path.split('/');
  if (top !== 'src') return dir ?? 'package';
  const isInSubdir = rest.length > 0;
  if (dir === 'cli') return isInSubdir ? `cli-${below}` : 'cli';
  if (IN_ADMIN_PART.includes(path)) return 'admin';
  if (isInSubdir && (dir === 'tools' || below === 'embed')) return below;
  return /\/(share|streams)\//.exec(path)?.[1] ?? dir;
}

/**
 * A broker for tests needs a few modules from each of a dozen directories. So each of these modules
 * has a part of its own, with all that it imports and that no earlier part has.
 */
const OWN_PARTS = {
  'src/cli/commands/start-test.ts': 'test-broker',
  'src/cli/start/run-embedded.ts': 'test-broker',
  'src/tools/http/server.ts': 'http',
  'src/testing/control/server.ts': 'control',
};

/** `entryPoints` maps names to sources. `options` are those of esbuild. Resolves with the files. */
async function splitBundles(entryPoints, options) {
  const analysis = { ...options, metafile: true, sourcemap: false };
  const { inputs } = (await build({ ...analysis, entryPoints })).metafile;
  const hash = hashOfSources(Object.keys(inputs), options.absWorkingDir);
  const bundles = Object.entries(entryPoints).map(([name, entry]) => ({
    name,
    entry,
    hash,
    ...divide(inputs, entry),
  }));
  const exposed = [...new Set(bundles.flatMap(({ exposed }) => [...exposed]))];
  const exportsOf = await namesOfExports(exposed, analysis);
  const built = bundles.flatMap((bundle) =>
    [MAIN, ...bundle.lazyParts].map((part) => buildPart(part, bundle, inputs, exportsOf, options)),
  );
  return (await Promise.all(built)).flatMap(({ outputFiles }) => outputFiles);
}

/** Maps each module to the names that it exports. Only `export *` needs the slow way, a bundle. */
async function namesOfExports(paths, options) {
  const hasStar = (path) =>
    /^export \*/m.test(readFileSync(resolve(options.absWorkingDir, path), 'utf8'));
  const builds = [true, false].map((bundle) => {
    const entryPoints = paths.filter((path) => hasStar(path) === bundle);
    // The code is not used, so the warnings about `require` in an ES module do not matter.
    return build({ ...options, entryPoints, bundle, format: 'esm', alias: {}, logLevel: 'error' });
  });
  const outputs = (await Promise.all(builds)).flatMap(({ metafile }) =>
    Object.values(metafile.outputs),
  );
  return new Map(outputs.map(({ entryPoint, exports }) => [entryPoint, exports]));
}

/**
 * Each part adds its exposed modules to `modules`, as functions that return their exports.
 * `moduleOf` reads from there, after it has loaded the part if necessary.
 */
function buildPart(part, bundle, inputs, exportsOf, options) {
  const { name, entry, hash, partOf, exposed, lazyParts } = bundle;
  const own = [...exposed].filter((path) => partOf.get(path) === part);
  const start = `'use strict'; ${name === 'library' && part === MAIN ? BYPASS_MOCKS : ''}`;
  const common = {
    ...options,
    outdir: undefined,
    outfile: resolve(options.outdir, part === MAIN ? `${name}.js` : `${name}.${part}.js`),
    plugins: [otherParts(part, bundle, inputs, exportsOf, options.absWorkingDir)],
  };
  const stdin = (lines) => ({ contents: lines.join('\n'), resolveDir: options.absWorkingDir });
  if (part !== MAIN) {
    // Only the library's parts use the `require` of the main file. Such a parameter hides the
    // packages that a part loads from `package-files.js`, which collects those of the command.
    const parameters = `modules, moduleOf, mainHash${name === 'library' ? ', require' : ''}`;
    return build({
      ...common,
      stdin: stdin(own.map((path) => `modules['${path}'] = () => require('./${path}');`)),
      // V8 compiles a function in parentheses at once. Otherwise it would parse the file twice.
      // If the part required the main file, it would get a second copy after `jest.resetModules()`.
      banner: {
        js: `${start}module.exports = (function (${parameters}) {${checkBuild(hash)}`,
      },
      footer: { js: '});' },
    });
  }
  const expose = (path, at) => {
    const fields = exportsOf.get(path).map((name) => `${name}: m${at}.${name}`);
    return `import * as m${at} from './${path}'; modules['${path}'] = () => ({ ${fields} });`;
  };
  const loaders = lazyParts.map((part) => `'${part}': () => require('./${name}.${part}.js')`);
  const runtime = `
    const modules = {};
    const parts = { ${loaders} };
    function moduleOf(part, path) {
      if (modules[path] === undefined) parts[part]()(modules, moduleOf, '${hash}', require);
      return modules[path]();
    }`;
  return build({
    ...common,
    stdin: stdin([`export * from './${entry}';`, ...own.map(expose)]),
    banner: { js: start + runtime },
  });
}

/** A plug-in that replaces the imports which `part` cannot resolve by itself with `moduleOf`. */
function otherParts(part, { partOf }, inputs, exportsOf, root) {
  const replaced = (importer) =>
    partOf.get(importer) === part ? importsAcross(inputs, partOf, importer) : [];
  const exported = (path) => `moduleOf('${partOf.get(path)}', '${path}')`;
  // Constants are as fast as the imports within a file, and esbuild drops the unused ones.
  const constants = (path) => [
    `const all = ${exported(path)}; const pick = (name) => all[name];`,
    ...exportsOf.get(path).map((name) => `export const ${name} = /* @__PURE__ */ pick('${name}');`),
  ];
  return {
    name: 'other parts',
    setup(plugin) {
      // Each call of a plug-in is slow, so the filter lets only candidates through.
      const names = [...partOf.keys()].flatMap(replaced).map(({ original }) => basename(original));
      if (names.length === 0) return;
      const filter = new RegExp(`(^|/)(${[...new Set(names)].join('|')})$`);
      plugin.onResolve({ filter }, ({ importer, path, kind }) => {
        const imports = replaced(relative(root, importer).replaceAll(sep, '/'));
        const found = imports.find((other) => other.original === path && other.kind === kind);
        return found && { path: found.path, namespace: kind };
      });
      plugin.onLoad({ filter: /./, namespace: 'require-call' }, ({ path }) => ({
        contents: `module.exports = ${exported(path)};`,
      }));
      plugin.onLoad({ filter: /./, namespace: 'import-statement' }, ({ path }) => ({
        contents: constants(path).join('\n'),
      }));
    },
  };
}

const importsOf = (inputs, path) => inputs[path].imports.filter(({ external }) => !external);

/**
 * The imports that go through `moduleOf`. These include each `require()` in the main part, because
 * esbuild would otherwise wrap the required module, and all that it imports, in functions.
 */
function importsAcross(inputs, partOf, importer) {
  const part = partOf.get(importer);
  return importsOf(inputs, importer).filter(
    ({ path, kind }) => partOf.get(path) !== part || (part === MAIN && kind === 'require-call'),
  );
}

/** `partOf` maps each module to its part. `exposed` has the modules that `moduleOf` returns. */
function divide(inputs, entry) {
  const all = new Set([entry]);
  for (const importer of all) for (const { path } of importsOf(inputs, importer)) all.add(path);
  const partOf = new Map();
  const addWithImports = (path, part) => {
    if (partOf.has(path) || !all.has(path)) return;
    partOf.set(path, part);
    for (const other of importsOf(inputs, path)) {
      if (other.kind !== 'require-call') addWithImports(other.path, part);
    }
  };
  addWithImports(entry, MAIN);
  for (const [path, part] of Object.entries(OWN_PARTS)) addWithImports(path, part);
  for (const path of all) if (!partOf.has(path)) partOf.set(path, lazyPartOf(path));
  const across = [...partOf.keys()].flatMap((importer) => importsAcross(inputs, partOf, importer));
  const lazyParts = [...new Set(partOf.values())].filter((part) => part !== MAIN);
  return { partOf, exposed: new Set(across.map(({ path }) => path)), lazyParts };
}

module.exports = { BYPASS_MOCKS, splitBundles };
