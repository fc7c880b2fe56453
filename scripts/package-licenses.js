/** Collects the licenses of other people's code, from the packages that it comes from. */
const { readdirSync, readFileSync } = require('node:fs');
const { join } = require('node:path');

const RULE = '='.repeat(100);
const LINKED_LICENSES = join(__dirname, 'linked-licenses.txt');
/** dist/ contains code of these packages. */
const BUNDLED = ['compress-utils', 'jose', 'unbash'].map((name) => `node_modules/${name}`);
/** According to its CMakeLists.txt, this add-on has only its own C code. */
const WITHOUT_LIBRARIES = 'fs-native-extensions';
/** A source path in Cargo's registry, or among the dependencies of Rust's standard library. */
const CRATE_PATH = /(?:index\.crates\.io-\w+|rust[/\\]deps)[/\\]([\w-]+?)-(\d+\.\d+\.\d+)/g;

/** The `[name, version]` of the Rust crates that a binary names. */
const cratesIn = (file) =>
  Array.from(readFileSync(file, 'latin1').matchAll(CRATE_PATH), (match) => match.slice(1));

/** The part of `text` from the first match of `start` on. */
function from(start, text) {
  const index = text.search(start);
  if (index < 0) throw new Error(`A license has moved: nothing matches ${start}.`);
  return text.slice(index);
}

/** The MIT license without a copyright line. */
function mitTerms() {
  const license = readFileSync(join(__dirname, '../node_modules/jose/LICENSE.md'), 'utf8');
  return from(/Permission is hereby granted/, license).trim();
}

const packageOf = (path) => path.match(/.*node_modules\/(@[^/]+\/)?[^/]+/)?.[0];
const firstComment = (code) => code.match(/(^\/\/.*\n)+/m)[0].replace(/^\/\/ ?/gm, '');

/**
 * The licenses of packages that have no file for it. `read` takes a path in node_modules. If a
 * package only names a standard license, the terms come from another package that has them.
 */
const WITHOUT_FILE = {
  '@bufbuild/protobuf': (read) => [
    firstComment(read('@bufbuild/protobuf/dist/esm/index.js')),
    'The full text of the Apache License is in the file LICENSE.',
    firstComment(read('@bufbuild/protobuf/dist/esm/wire/varint.js')),
  ],
  'node-rsa': (read) => [from(/^## License/m, read('node-rsa/README.md'))],
};

/**
 * Returns the text of THIRD-PARTY-LICENSES.txt for the files in `paths`, which are relative to
 * `root`, and for the packages that are bundled into dist/. Throws if a package has no license.
 */
function thirdPartyLicenses(root, paths) {
  const read = (...path) => readFileSync(join(root, ...path), 'utf8').replaceAll('\r\n', '\n');
  const manifestOf = (dir) => JSON.parse(read(dir, 'package.json'));
  const packagesOfFiles = paths.flatMap((path) => packageOf(path) ?? []);
  const dirs = [...new Set([...packagesOfFiles, ...BUNDLED])];
  const loaderOf = (dir) =>
    dirs.find((other) => manifestOf(other).optionalDependencies?.[manifestOf(dir).name]);

  function textsOf(dir) {
    const { name, os } = manifestOf(dir);
    const files = readdirSync(join(root, dir)).sort();
    const licenses = files.filter((file) => /^(licen[sc]e|copying)/i.test(file));
    const notices = files.filter((file) => /^(third.party.)?notice/i.test(file));
    if (licenses.length > 0) return [...licenses, ...notices].map((file) => read(dir, file));
    if (name in WITHOUT_FILE) return WITHOUT_FILE[name]((path) => read('node_modules', path));
    // The build of an add-on for one system has the license of the package that loads it.
    const loader = loaderOf(dir);
    if (os !== undefined && loader !== undefined) return textsOf(loader);
    throw new Error(`${dir} has no license file. Add it to scripts/package-licenses.js.`);
  }

  const section = (title, texts) =>
    [`${RULE}\n${title}\n${RULE}`, ...texts.map((text) => text.trim())].join('\n\n');
  const sections = dirs.map((dir) => {
    const { name, version } = manifestOf(dir);
    return section(`${name} ${version}`, textsOf(dir));
  });
  const all = [
    'ottla contains the following software, in node_modules/ or bundled into dist/.',
    ...[...new Set(sections)].sort(),
    section("The packages in the console's page", [read('dist/console/licenses.txt')]),
  ];
  const binaries = paths.filter(
    (path) => path.endsWith('.node') && !path.includes(WITHOUT_LIBRARIES),
  );
  const linked = binaries.flatMap((path) => {
    const dir = packageOf(path);
    const { name, version } = manifestOf(loaderOf(dir) ?? dir);
    return [`${name} ${version}`, ...cratesIn(join(root, path)).map(([crate]) => crate)];
  });
  if (linked.length > 0)
    all.push(section('The libraries in the add-ons', [linkedLicenses(linked)]));
  return `${all.join('\n\n')}\n`;
}

/** Throws unless the text covers all of these add-ons and crates. */
function linkedLicenses(names) {
  const text = readFileSync(LINKED_LICENSES, 'utf8');
  const missing = names.find((name) => !text.includes(`\n- ${name}\n`));
  if (missing === undefined) return text;
  throw new Error(
    `${LINKED_LICENSES} lacks ${missing}. Check the table in scripts/linked-licenses.js, and run it.`,
  );
}

module.exports = { cratesIn, LINKED_LICENSES, mitTerms, thirdPartyLicenses };
