/** Finds the sources to mutate and their tests. Results are relative to the project, with `/`. */
const { existsSync, readdirSync, statSync } = require('node:fs');
const { join, relative, resolve, sep } = require('node:path');

const ROOT = join(__dirname, '../..');
const SOURCE = /^src\/.+(?<!\.d)\.ts$/;
const FAST_TEST = /(?<!\.slow|\.browser|tidy)\.test\.ts$/;
/** The modules are the directories in `src/`, `src/testing/` and `src/tools/`. */
const MODULE = /^src\/((?:testing\/|tools\/)?[^/]+)\//;

const findSources = (paths) => findFiles(paths, SOURCE, 'TypeScript file of src/');
const findFastTests = (paths) => findFiles(paths, FAST_TEST, 'fast test');

/** Returns the fast tests of the modules of these source files. Throws if one has none. */
function findOwnTests(sources) {
  const dirs = new Set();
  for (const source of sources) {
    const moduleName = MODULE.exec(source)?.[1];
    if (moduleName === undefined || !existsSync(join(ROOT, 'test', moduleName))) {
      throw new Error(`${source} has no directory in test/. Name its tests with --tests.`);
    }
    dirs.add(`test/${moduleName}`);
  }
  return findFastTests([...dirs]);
}

/** Returns the matching files in a fixed order, which a seed needs. Throws if a path has none. */
function findFiles(paths, pattern, description) {
  const files = paths.flatMap((path) => {
    const matches = listFiles(resolve(ROOT, path)).filter((file) => pattern.test(file));
    if (matches.length === 0) throw new Error(`There is no ${description} at ${path}.`);
    return matches;
  });
  return [...new Set(files)].sort();
}

function listFiles(path) {
  if (!existsSync(path)) return [];
  if (!statSync(path).isDirectory()) return [relative(ROOT, path).replaceAll(sep, '/')];
  return readdirSync(path).flatMap((name) => listFiles(join(path, name)));
}

module.exports = { FAST_TEST, findFastTests, findOwnTests, findSources };
