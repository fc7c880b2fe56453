/** `npm run release`, in a small repository. */
import { execFileSync, spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join, resolve } from 'node:path';
import { ROOT } from '../support/root';

const [POM, PYPROJECT] = ['packages/java/pom.xml', 'packages/python/pyproject.toml'];
const LATEST = 'scripts/release/latest.json';
let cwd: string;

const git = (...args: string[]) =>
  execFileSync('git', args, { cwd, encoding: 'utf8', stdio: 'pipe' });
const read = (path: string) => fs.readFileSync(join(cwd, path), 'utf8');
const write = (path: string, text: string) => fs.writeFileSync(join(cwd, path), text);
const release = (version: string) =>
  spawnSync(process.execPath, ['scripts/release/version.js', version], { cwd, encoding: 'utf8' });
const NO_REGISTRIES = { npm: false, pypi: false, maven: false };
const SETTINGS = { registries: NO_REGISTRIES, mavenGroup: 'io.github.OWNER' };

function commitSettings(changes: object): void {
  write('release.json', JSON.stringify({ ...SETTINGS, ...changes }));
  git('commit', '-am', 'Change the settings');
}

beforeEach(() => {
  cwd = resolve(fs.mkdtempSync('repository-'));
  for (const path of ['scripts/release', 'package-lock.json', POM, PYPROJECT]) {
    fs.cpSync(join(ROOT, path), join(cwd, path), { recursive: true });
  }
  write('package.json', '{ "version": "0.1.0" }');
  write('CHANGELOG.md', '## 0.1.0 (unreleased)\n');
  write('README.md', '<!-- install: pip -->\n<!-- /install -->\n');
  write('release.json', JSON.stringify(SETTINGS));
  write(LATEST, JSON.stringify({ ...JSON.parse(read(LATEST)), version: '0.1.0' }));
  git('init');
  git('config', 'user.name', 'test');
  git('config', 'user.email', 'test@example.com');
  git('remote', 'add', 'origin', 'https://ann:secret@github.com/Ann/ottla.git');
  git('add', '.');
  git('commit', '-m', 'Begin');
});

test('the first release keeps the version of package.json, and a later one changes it', () => {
  expect(release('0.1.0')).toMatchObject({ status: 0, stderr: '' });
  write('CHANGELOG.md', `## Unreleased\n${read('CHANGELOG.md')}`);
  git('commit', '-am', 'Change');
  expect(release('0.10.0').stdout).toContain('git push --atomic origin HEAD v0.10.0');

  expect(git('describe', '--dirty')).toBe('v0.10.0\n');
  expect(read('CHANGELOG.md')).toMatch(/^## 0\.10\.0 \([\d-]+\)\n## 0\.1\.0 \([\d-]+\)\n$/);
  expect(read('README.md')).toContain('Ann/ottla/releases/download/v0.10.0/ottla-0.10.0-py3');
  expect(read(POM)).toContain('<groupId>io.github.ann<');
  expect(JSON.parse(read('package-lock.json')).packages[''].version).toBe('0.10.0');
  expect(JSON.parse(read('package.json'))).toMatchObject({
    version: '0.10.0',
    repository: { url: 'git+https://github.com/Ann/ottla.git' },
  });
  expect(read(POM)).toContain('<repository.url>https://github.com/Ann/ottla<');
  expect(read(PYPROJECT).match(/^Source = .*/gm)).toEqual([
    'Source = "https://github.com/Ann/ottla"',
  ]);
});

test('a change of release.json takes effect with the next release', () => {
  release('0.1.0');
  write('CHANGELOG.md', '## Unreleased\n');
  const settings = { registries: { ...NO_REGISTRIES, pypi: true }, mavenGroup: 'org.example' };
  commitSettings(settings);
  expect(release('0.2.0').stdout).toContain('To publish it on GitHub, pypi:');
  expect(read('README.md')).toContain('pip install ottla\n');
  expect(read(POM)).toContain('<groupId>org.example<');
  expect(JSON.parse(read(LATEST))).toMatchObject(settings);
});

test('a version can be released again after its tag is deleted', () => {
  release('0.1.0');
  git('tag', '--delete', 'v0.1.0');
  expect(release('0.1.0')).toMatchObject({ status: 0, stderr: '' });
});

test.each<[string, string, () => unknown]>([
  ['v0.1.0', 'three numbers', () => undefined],
  ['0.9.0', 'not lower than 0.10.0', () => release('0.10.0')],
  ['0.1.0', 'exists already', () => release('0.1.0')],
  ['0.2.0', '## Unreleased', () => release('0.1.0')],
  ['0.1.0', 'Commit or remove', () => write('notes.txt', '')],
  ['0.1.0', 'Set the git remote', () => git('remote', 'remove', 'origin')],
  ['0.1.0', 'Remove "npm"', () => commitSettings({ npm: true })],
  ['0.1.0', 'true or false', () => commitSettings({ registries: { ...NO_REGISTRIES, npm: 'no' } })],
  ['0.1.0', 'exactly these', () => commitSettings({ registries: { ...NO_REGISTRIES, pip: true } })],
  ['0.1.0', 'set mavenGroup', () => commitSettings({ mavenGroup: 'dev.ottla:ottla' })],
])('releasing %s fails with "%s", and changes nothing', (version, advice, prepare) => {
  prepare();
  const state = () => git('show-ref') + git('status', '--porcelain');
  const before = state();
  expect(release(version)).toMatchObject({ status: 1, stderr: expect.stringContaining(advice) });
  expect(state()).toBe(before);
});
