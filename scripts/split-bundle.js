/**
 * Bundles an entry point into two files. NAME.js has the modules that every start needs.
 * NAME.lazy.js has those that the sources load with `require()` inside a function, and is read when
 * the first of them is needed. esbuild itself can split only ES modules, which Jest cannot load.
 * See docs/decisions/startup-time.md.
 */
const { build } = require('esbuild');
const { basename, relative, resolve, sep } = require('node:path');

/**
 * As soon as one of several concurrent tests has ended, Jest refuses to load files for the others.
 * So in Jest, the library reads its lazy half at once, and lets Node.js load a package that Jest
 * refuses. Jest's `Module` extends the real one. Child processes inherit the variable, too.
 */
const IN_JEST = `
  const isInJest = 'JEST_WORKER_ID' in process.env && !(module instanceof require('node:module'));
  if (isInJest) require = new Proxy(require, {
    apply(jestRequire, _, [name]) {
      try {
        return jestRequire(name);
      } catch (error) {
        if (!String(error).includes('outside of the scope of the test code')) throw error;
        return Object.getPrototypeOf(jestRequire('node:module')).createRequire(__filename)(name);
      }
    },
  });`;

/** `entryPoints` maps names to sources. `options` are those of esbuild. Resolves with the files. */
async function splitBundles(entryPoints, options) {
  const { metafile } = await build({ ...options, entryPoints, metafile: true, sourcemap: false });
  const bundles = Object.entries(entryPoints).map(([name, entry]) =>
    split(name, entry, metafile.inputs, options),
  );
  return (await Promise.all(bundles)).flat();
}

async function split(name, entry, inputs, options) {
  const root = options.absWorkingDir;
  const { eager, required, shared } = divide(inputs, entry);

  /** Replaces each import for which `isReplaced` is true with the expression `code(path)`. */
  const replacing = (isReplaced, code) => ({
    name: 'other half',
    setup(plugin) {
      // Each call of a plug-in is slow, so the filter lets only candidates through.
      const candidates = Object.values(inputs)
        .flatMap(({ imports }) => imports)
        .filter(({ path, kind, external }) => !external && isReplaced(path, kind))
        .map(({ original }) => basename(original));
      const filter = new RegExp(`(${[...new Set(candidates)].join('|')})$`);
      plugin.onResolve({ filter }, ({ importer, path, kind }) => {
        const imports = inputs[relative(root, importer).replaceAll(sep, '/')]?.imports ?? [];
        const target = imports.find(({ original }) => original === path)?.path;
        return target && isReplaced(target, kind)
          ? { path: target, namespace: 'other' }
          : undefined;
      });
      plugin.onLoad({ filter: /./, namespace: 'other' }, ({ path }) => ({
        contents: `module.exports = ${code(path)};`,
      }));
    },
  });
  const sharedModule = (path) => `sharedModules['${path}']`;
  const half = (file, lines, more) =>
    build({
      ...options,
      outdir: undefined,
      outfile: resolve(options.outdir, file),
      stdin: { contents: lines.join('\n'), resolveDir: root },
      ...more,
    });

  const isLibrary = name === 'index';
  const start = `'use strict'; ${isLibrary ? IN_JEST : ''}`;
  const loadLazy = `(lazyModules ??= require('./${name}.lazy.js')(sharedModules))`;

  // The lazy half gets the shared modules as an argument. If it required the main file instead,
  // it would get a second copy after `jest.resetModules()`.
  const main = half(
    `${name}.js`,
    [
      `export * from './${entry}';`,
      ...shared.map(
        (path, at) => `import * as m${at} from './${path}'; ${sharedModule(path)} = m${at};`,
      ),
    ],
    {
      banner: {
        js:
          `${start}const sharedModules = {}; let lazyModules; ` +
          `const lazyModule = (path) => ${loadLazy}[path]();`,
      },
      footer: { js: isLibrary ? `if (isInJest) ${loadLazy};` : '' },
      plugins: [
        replacing(
          (_, kind) => kind === 'require-call',
          (path) => (eager.has(path) ? sharedModule(path) : `lazyModule('${path}')`),
        ),
      ],
    },
  );
  const lazy = half(
    `${name}.lazy.js`,
    required.map((path) => `lazyModules['${path}'] = () => require('./${path}');`),
    {
      // V8 compiles a function in parentheses at once. Otherwise it would parse the file twice.
      banner: {
        js: `${start}module.exports = (function (sharedModules) { const lazyModules = {};`,
      },
      footer: { js: 'return lazyModules; });' },
      plugins: [replacing((path) => shared.includes(path), sharedModule)],
    },
  );
  return (await Promise.all([main, lazy])).flatMap(({ outputFiles }) => outputFiles);
}

/**
 * `eager`: the modules of the main file. `required`: the other modules that these require.
 * `shared`: the eager modules that lazy code uses.
 */
function divide(inputs, entry) {
  const importsOf = (path) => inputs[path].imports.filter(({ external }) => !external);
  const eager = new Set([entry]);
  for (const importer of eager) {
    for (const { path, kind } of importsOf(importer)) if (kind !== 'require-call') eager.add(path);
  }
  const [required, shared] = [new Set(), new Set()];
  const reachable = new Set(eager);
  for (const importer of reachable) {
    for (const { path, kind } of importsOf(importer)) {
      reachable.add(path);
      if (eager.has(importer) && kind !== 'require-call') continue;
      if (eager.has(path)) shared.add(path);
      else if (eager.has(importer)) required.add(path);
    }
  }
  return { eager, required: [...required], shared: [...shared] };
}

module.exports = { splitBundles };
