/**
 * `npm run release -- 1.2.3` writes the version, the repository and the settings of release.json
 * into the packages and the documents, and creates a commit and its tag. It neither pushes nor
 * publishes.
 */
const { USER_FILES, updateForRelease } = require('./documents');
const { getOwner } = require('./installation');
const { git, latest, read, runScript, write } = require('./support');

const REGISTRIES = ['npm', 'pypi', 'maven'];

function checkVersion(version) {
  if (!/^(0|[1-9]\d*)(\.(0|[1-9]\d*)){2}$/.test(version)) {
    throw new Error('Name a version with three numbers: npm run release -- 1.2.3');
  }
  if (version.localeCompare(latest.version, 'en', { numeric: true }) < 0) {
    throw new Error(`Choose a version that is not lower than ${latest.version}.`);
  }
  if (git('tag', '--list', `v${version}`) !== '') {
    throw new Error(`The tag v${version} exists already. Choose a higher version.`);
  }
}

function repositoryOfRemote() {
  const url = git('config', '--default', '', '--get', 'remote.origin.url');
  const repository = /[/@]github\.com[/:]([\w-]+\/[\w.-]+?)(\.git)?\/?$/.exec(url)?.[1];
  if (repository !== undefined) return repository;
  throw new Error(
    'Set the git remote "origin" to the repository on github.com. The packages link to it.',
  );
}

function readSettings(repository) {
  const { registries = {}, mavenGroup = '', ...unknown } = JSON.parse(read('release.json'));
  const [unknownName] = Object.keys(unknown);
  if (unknownName !== undefined) throw new Error(`Remove "${unknownName}" from release.json.`);
  const hasEachRegistry = REGISTRIES.every((name) => typeof registries[name] === 'boolean');
  if (!hasEachRegistry || Object.keys(registries).length > REGISTRIES.length) {
    const names = REGISTRIES.join(', ');
    throw new Error(`In release.json, set exactly these registries to true or false: ${names}.`);
  }
  if (!/^[\w-]+(\.[\w-]+)+$/.test(mavenGroup)) {
    throw new Error('In release.json, set mavenGroup to a group such as io.github.OWNER.');
  }
  return { registries, mavenGroup: mavenGroup.replace('OWNER', getOwner(repository)) };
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
const writeJson = (path, content) => write(path, `${JSON.stringify(content, null, 2)}\n`);

function editJson(path, change) {
  const content = JSON.parse(read(path));
  change(content);
  writeJson(path, content);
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
  const repository = repositoryOfRemote();
  const next = { version, repository, ...readSettings(repository) };
  write('CHANGELOG.md', datedChangelog(version));
  for (const path of git('ls-files', '-z').split('\0')) {
    if (USER_FILES.test(path)) edit(path, (text) => updateForRelease(text, latest, next));
  }
  writeJson('scripts/release/latest.json', next);
  writeMetadata(next);
  // checks.yml looks for the last line, so that the push of the branch and the tag runs it once.
  const message = `Release ${version}\n\n[tested by its tag]`;
  git('commit', '--all', '--allow-empty', '--message', message);
  git('tag', '--annotate', '--message', `ottla ${version}`, `v${version}`);
  const targets = ['GitHub', ...REGISTRIES.filter((name) => next.registries[name])];
  console.log(`Created the commit and the tag v${version} for ${repository}.`);
  console.log(`To publish it on ${targets.join(', ')}:`);
  console.log(`  git push --atomic origin HEAD v${version}`);
});
