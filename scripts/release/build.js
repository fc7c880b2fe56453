/** Builds the npm package, the wheel and the jar of a tagged commit, and sets the job's outputs. */
const { appendFileSync } = require('node:fs');
const { withAbsoluteLinks } = require('./documents');
const { getImage } = require('./installation');
const { latest, read, run, runScript, variable, write } = require('./support');

/** npm and PyPI show these without the files around them. */
const FIRST_PAGES = ['README.md', 'packages/python/README.md'];

/** npm rejects a package whose repository differs from the workflow's, even in capital letters. */
function checkTag() {
  const actual = `${variable('GITHUB_REF_NAME')} of ${variable('GITHUB_REPOSITORY')}`;
  const expected = `v${latest.version} of ${latest.repository ?? 'no repository'}`;
  if (actual === expected) return;
  throw new Error(
    `This is ${actual}, but the commit describes ${expected}. ` +
      'Check the git remote "origin", and create the tag with `npm run release`.',
  );
}

void runScript(() => {
  checkTag();
  const originals = FIRST_PAGES.map((path) => [path, read(path)]);
  try {
    for (const [path, text] of originals) write(path, withAbsoluteLinks(text, path, latest));
    run(process.execPath, ['scripts/package.js', 'npm', 'wheel', 'jar']);
  } finally {
    for (const [path, text] of originals) write(path, text);
  }
  const outputs = { version: latest.version, image: getImage(latest), ...latest.registries };
  for (const [name, value] of Object.entries(outputs)) {
    appendFileSync(variable('GITHUB_OUTPUT'), `${name}=${value}\n`);
  }
});
