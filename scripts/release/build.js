/** Builds the npm package and the wheel of a tagged commit, and the files that go into the jar. */
const { withAbsoluteLinks } = require('./documents');
const { current, read, run, runScript, variable, write } = require('./support');

/** npm and PyPI show these without the files around them. */
const FIRST_PAGES = ['README.md', 'packages/python/README.md'];

/** npm rejects a package whose repository differs from the workflow's, even in capital letters. */
function checkTag() {
  const actual = `${variable('GITHUB_REF_NAME')} of ${variable('GITHUB_REPOSITORY')}`;
  const expected = `v${current.version} of ${current.repository ?? 'no repository'}`;
  if (actual === expected) return;
  throw new Error(
    `This is ${actual}, but package.json describes ${expected}. ` +
      'Check the git remote "origin", and create the tag with `npm run release`.',
  );
}

void runScript(() => {
  checkTag();
  const originals = FIRST_PAGES.map((path) => [path, read(path)]);
  try {
    for (const [path, text] of originals) write(path, withAbsoluteLinks(text, path, current));
    run(process.execPath, ['scripts/package.js', 'npm', 'wheel']);
  } finally {
    for (const [path, text] of originals) write(path, text);
  }
});
