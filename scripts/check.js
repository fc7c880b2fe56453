/**
 * `npm run check` runs lint and the fast tests that are related to the changed files. With `--all`,
 * it runs all fast tests, and the slow tests and suites that `check-table.js` names for the files.
 */
const { execFileSync, spawnSync } = require('node:child_process');
const { existsSync, readFileSync } = require('node:fs');
const { parseArgs } = require('node:util');
const TABLE = require('./check-table');
const { FAST_TEST } = require('./mutation/files');
const { print, Run, script, STEPS } = require('./steps');

const USAGE = `npm run check -- [PATH …] [--all] [--base COMMIT] [--dry-run]

  PATH       checks these files or directories instead of the changed files
  --all      adds the layer check, all fast tests, and the slow tests and suites for the files
  --base     the changes are those since this commit; by default, since the upstream branch
  --dry-run  prints what it would run, and why`;
const ALWAYS = ['lint', 'layers', 'tests'];
/** A new branch has no upstream yet. */
const DEFAULT_BASES = ['@{upstream}', 'origin/HEAD', 'main'];
const SLOW_TEST = /\.slow\.test\.ts$/;
/** `test/` has the same tree as `src/`, and also has directories for `web/` and `bench/`. */
const MODULE = /^(?:src\/|test\/)?((?:tools\/)?[^/]+)\//;
/** If such a file belongs to no module, any test can depend on it. */
const SHARED_FILE = /^(src\/|test\/|jest(\.fast)?\.config\.js$|package(-lock)?\.json$)/;

const git = (cwd, ...args) =>
  execFileSync('git', args, { cwd, encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });
const gitPaths = (cwd, command, ...args) =>
  git(cwd, command, '-z', ...args)
    .split('\0')
    .slice(0, -1);
const untracked = ['ls-files', '--others', '--exclude-standard'];

function defaultBase(cwd) {
  const exists = (name) => spawnSync('git', ['rev-parse', '--verify', name], { cwd }).status === 0;
  const base = DEFAULT_BASES.find(exists);
  if (base === undefined) throw new Error('This branch has no upstream. Use --base.');
  return base;
}

/** All files that differ from the last commit that the branch shares with `base`, or are new. */
function changedFiles(cwd, base) {
  const fork = git(cwd, 'merge-base', base, 'HEAD').trim();
  // A file that has moved counts for both of its directories.
  const changed = gitPaths(cwd, 'diff', '--name-only', '--no-renames', fork, '--');
  return [...changed, ...gitPaths(cwd, ...untracked)];
}

/**
 * Returns the fast tests of the file's module, and those that import the file directly. Most files
 * are indirectly imported by every test that starts a node, which would take too long. For a
 * document, it returns the tests that name any document.
 * `fastTests` maps the path of each fast test to its text.
 */
function findRelatedTests(file, fastTests) {
  if (fastTests.has(file)) return [file];
  const paths = [...fastTests.keys()];
  if (file.endsWith('.md')) return paths.filter((path) => /\.md\b/.test(fastTests.get(path)));
  const ownTests = paths.filter((path) => path.startsWith(`test/${MODULE.exec(file)?.[1]}/`));
  if (ownTests.length === 0 && SHARED_FILE.test(file)) return paths;
  const endOfImport = `/${file.replace(/^test\/|\.[jt]sx?$/g, '')}'`;
  const importers = paths.filter((path) => fastTests.get(path).includes(endOfImport));
  return [...ownTests, ...importers];
}

/** Returns the rows that the files match, with their words and files. Throws if a file has none. */
function rowsOf(files) {
  const paths = Object.keys(TABLE).sort((first, second) => second.length - first.length);
  const rows = new Map();
  const add = (path, words, file) => {
    if (!rows.has(path)) rows.set(path, { path, words: new Set(), files: [] });
    for (const word of words) rows.get(path).words.add(word);
    rows.get(path).files.push(file);
  };
  const unknown = [];
  for (const file of files) {
    const path = paths.find((each) => (each.endsWith('/') ? file.startsWith(each) : file === each));
    const ownDir =
      /^(test\/(?:tools\/)?[^/]+|compat-tests\/clients\/kafkajs)(?=\/)/.exec(file)?.slice(1) ?? [];
    if (file.endsWith('.md') && path !== file) add('*.md', ['tests'], file);
    else if (path === undefined) unknown.push(file);
    else add(path, [...TABLE[path].split(' '), ...ownDir], file);
  }
  if (unknown.length > 0) {
    throw new Error(`Add a row to scripts/check-table.js for:\n  ${unknown.join('\n  ')}`);
  }
  return [...rows.values()];
}

const isSuite = (word) => !(word in STEPS) && !word.includes('/');

/** The steps for these rows, the quick ones first. `slowTests` are the paths of all slow tests. */
function stepsOf(rows, slowTests) {
  const wordsOf = (some) => [...new Set(some.flatMap(({ words }) => [...words]))];
  const words = [...ALWAYS, ...wordsOf(rows)];
  const dirs = words
    .filter((word) => word.includes('/') && !words.includes('slow'))
    .map((word) => `${word}/`)
    .filter((dir) => slowTests.some((path) => path.startsWith(dir)));
  const whole = wordsOf(rows.filter(({ path }) => /^(compat-tests|examples)\//.test(path))).filter(
    isSuite,
  );
  const short = words.filter((word) => isSuite(word) && !whole.includes(word));
  const ifAny = (args, ...step) => (args.length > 0 ? [script(...step, ...args)] : []);
  return [
    ...Object.keys(STEPS).flatMap((name) => (words.includes(name) ? [STEPS[name]] : [])),
    ...ifAny(dirs, 'slow tests', 'printed', 'test:slow'),
    ...ifAny(short, 'clients', 'printed', 'compat', '--short'),
    ...ifAny(whole, 'changed suites', 'printed', 'compat'),
  ];
}

function filesToCheck(paths, givenBase) {
  if (paths.length > 0) {
    return gitPaths('.', ...untracked, '--cached', '--error-unmatch', '--', ...paths);
  }
  const base = givenBase ?? defaultBase('.');
  print(`Comparing with ${base}.`);
  return changedFiles('.', base);
}

/** Prints and returns the steps without `--all`. `existing` are all files of the project. */
function planQuickCheck(files, existing) {
  const paths = existing.filter((path) => FAST_TEST.test(path));
  const fastTests = new Map(paths.map((path) => [path, readFileSync(path, 'utf8')]));
  const related = [...new Set(files.flatMap((file) => findRelatedTests(file, fastTests)))];
  print(`Running lint and ${related.length} of the ${paths.length} files of fast tests.`);
  print('`npm run check -- --all` adds the others, and the slow tests and suites for this change.');
  if (related.length === 0) return [STEPS.lint];
  const selection = related.length === paths.length ? [] : ['--runTestsByPath', ...related];
  return [STEPS.lint, script('tests', 'printed', 'test', ...selection)];
}

/** Prints and returns the steps with `--all`. */
function planWholeCheck(files, existing) {
  const rows = rowsOf(files);
  for (const { path, words, files: matches } of rows) {
    const more = matches.length > 1 ? ` and ${matches.length - 1} more` : '';
    print(`${matches[0]}${more}, by the row ${path}\n  ${[...words].join(' ')}`);
  }
  const slowTests = existing.filter((path) => SLOW_TEST.test(path));
  return stepsOf(rows, slowTests);
}

async function main() {
  const flag = { type: 'boolean' };
  const options = { all: flag, base: { type: 'string' }, 'dry-run': flag, help: flag };
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  if (values.help) return print(USAGE);
  const files = filesToCheck(positionals, values.base);
  if (files.length === 0) return print('No file has changed, so nothing was checked.');
  const existing = gitPaths('.', ...untracked, '--cached').filter((path) => existsSync(path));
  const steps = values.all ? planWholeCheck(files, existing) : planQuickCheck(files, existing);
  if (values['dry-run']) {
    return print(`\nThe steps are:\n${steps.map(({ command }) => command.join(' ')).join('\n')}`);
  }
  const run = new Run();
  await (values.all ? run.inOrder(steps) : run.inParallel(steps));
  process.exitCode = run.end();
}

if (require.main === module) {
  main().catch((error) => {
    process.stderr.write(`${error.message}\n\n${USAGE}\n`);
    process.exitCode = 2;
  });
}

module.exports = { changedFiles, defaultBase, findRelatedTests, isSuite, rowsOf, stepsOf };
