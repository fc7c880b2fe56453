/**
 * `npm run release -- 1.2.3` writes the version and the repository into the packages and the
 * documents, and creates a commit and its tag. It neither pushes nor publishes.
 */
const { describesInstallation, forRelease } = require('./documents');
const { current, git, read, repositoryOf, runScript, write } = require('./support');

function checkVersion(version) {
  if (!/^(0|[1-9]\d*)(\.(0|[1-9]\d*)){2}$/.test(version)) {
    throw new Error('Name a version with three numbers: npm run release -- 1.2.3');
  }
  if (version.localeCompare(current.version, 'en', { numeric: true }) < 0) {
    throw new Error(`Choose a version that is not lower than ${current.version}.`);
  }
  if (git('tag', '--list', `v${version}`) !== '') {
    throw new Error(`The tag v${version} exists already. Choose a higher version.`);
  }
}

function repositoryOfRemote() {
  const repository = repositoryOf(git('config', '--default', '', '--get', 'remote.origin.url'));
  if (repository !== undefined) return repository;
  throw new Error(
    'Set the git remote "origin" to the repository on github.com. The packages link to it.',
  );
}

/** The heading has the version already if an attempt to release it has failed. */
function datedChangelog(version) {
  const text = read('CHANGELOG.md');
  const [heading = ''] = /^## .*/m.exec(text) ?? [];
  if (!/unreleased/i.test(heading) && !heading.startsWith(`## ${version} `)) {
    throw new Error('Describe the changes under "## Unreleased" at the top of CHANGELOG.md.');
  }
  return text.replace(heading, `## ${version} (${new Date().toISOString().slice(0, 10)})`);
}

const edit = (path, change) => write(path, change(read(path)));

function editJson(path, change) {
  const content = JSON.parse(read(path));
  change(content);
  write(path, `${JSON.stringify(content, null, 2)}\n`);
}

/** The wheel and the jar take their version from package.json when they are built. */
function writeMetadata({ version, repository }) {
  const url = `https://github.com/${repository}`;
  editJson('package.json', (manifest) => {
    manifest.version = version;
    manifest.homepage = `${url}#readme`;
    manifest.bugs = { url: `${url}/issues` };
    manifest.repository = { type: 'git', url: `git+${url}.git` };
  });
  editJson('package-lock.json', (lock) => {
    lock.version = version;
    lock.packages[''].version = version;
  });
  edit('packages/java/pom.xml', (text) => text.replace(/(?<=<repository\.url>)[^<]+/, url));
  const table = `
[project.urls]
Source = "${url}"
Documentation = "${url}/blob/v${version}/docs/guides/pytest.md"
Changelog = "${url}/blob/v${version}/CHANGELOG.md"
Issues = "${url}/issues"
`;
  edit(
    'packages/python/pyproject.toml',
    (text) => text.replace(/\n\[project\.urls\]\n(.+\n)*/, '') + table,
  );
}

void runScript((version = '') => {
  checkVersion(version);
  if (git('status', '--porcelain') !== '') {
    throw new Error('Commit or remove your changes first. `git status` lists them.');
  }
  const next = { version, repository: repositoryOfRemote() };
  write('CHANGELOG.md', datedChangelog(version));
  for (const path of git('ls-files', '-z').split('\0').filter(describesInstallation)) {
    edit(path, (text) => forRelease(text, current, next));
  }
  writeMetadata(next);
  git('commit', '--all', '--allow-empty', '--message', `Release ${version}`);
  git('tag', '--annotate', '--message', `ottla ${version}`, `v${version}`);
  console.log(`Created the commit and the tag v${version} for ${next.repository}. To publish it:`);
  console.log(`  git push --atomic origin HEAD v${version}`);
});
