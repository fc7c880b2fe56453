/** Writes one file of type declarations for each export of the package. */
const { copyFileSync, existsSync, readFileSync } = require('node:fs');
const { posix, resolve } = require('node:path');

const root = resolve(__dirname, '..');
// build.js has recorded the state of the sources.
const state = resolve(root, 'dist/sources.cache');
const stamp = resolve(root, 'dist/types.cache');
if (existsSync(stamp) && readFileSync(stamp).equals(readFileSync(state))) process.exit();

const { rollup } = require('rollup');
const { dts } = require('rollup-plugin-dts');
const ts = require('typescript');
const manifest = require('../package.json');

const files = Object.values(manifest.exports).flatMap(
  ({ types }) => types?.replace('./dist/', '') ?? [],
);
const sourceOf = (file) => resolve(root, 'src', file.replace('.d.', '.'));

const { options } = ts.convertCompilerOptionsFromJson(
  require('../tsconfig.json').compilerOptions,
  root,
);
// `npm run types` checks the types.
const overrides = { noCheck: true, noEmit: false, declaration: true, types: ['node'] };
const program = ts.createProgram(files.map(sourceOf), { ...options, ...overrides });

/** As they are written, these types would bring the definitions of all APIs into the package. */
function plainUnions(source) {
  const checker = program.getTypeChecker();
  const unions = source.statements.filter(ts.isTypeAliasDeclaration).map(({ name, type }) => {
    const names = checker.getTypeFromTypeNode(type).types.map(({ value }) => `'${value}'`);
    return `export type ${name.text} = ${names.sort().join(' | ')};`;
  });
  return unions.join('\n');
}

/** Creates the declarations with one compiler. `dts` would start several, which is slower. */
const declarations = {
  name: 'declarations',
  resolveId(name, importer) {
    if (importer === undefined) return name;
    if (!name.startsWith('.')) return { id: name, external: true };
    const path = posix.join(importer, '..', name.replace(/\.m?js$/, ''));
    // The integrations of test runners refer to the library's types instead of copying them.
    if (path === 'index') return { id: manifest.name, external: true };
    const ids = [`${path}.d.ts`, `${path}.d.mts`, `${path}/index.d.ts`];
    return ids.find((id) => program.getSourceFile(sourceOf(id)));
  },
  load(file) {
    if (file === 'protocol/names.d.ts') return plainUnions(program.getSourceFile(sourceOf(file)));
    const texts = [];
    program.emit(
      program.getSourceFile(sourceOf(file)),
      (_, text) => texts.push(text),
      undefined,
      true,
    );
    return texts[0];
  },
};

void rollup({
  input: Object.fromEntries(files.map((file) => [file, file])),
  plugins: [declarations, dts()],
}).then(async (bundle) => {
  await bundle.write({
    dir: resolve(root, 'dist'),
    entryFileNames: '[name]',
    chunkFileNames: 'testing/runners/[name].ts',
  });
  copyFileSync(state, stamp);
});
