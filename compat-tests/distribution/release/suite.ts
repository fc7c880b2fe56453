/** `npm run release:rehearse`: releases ottla without and with registries, and installs it. */
import { deepEqual, doesNotMatch, equal, match, ok, rejects } from 'node:assert';
import * as fs from 'node:fs';
import { join } from 'node:path';
import type { OwnBrokersSuite, Selectable } from '../../support/suite';
import { type Case, needs } from '../packages/support';
import { followWithGo, followWithMaven, followWithNpm, followWithPip, useAction } from './guides';
import { MAVEN_PATH, REPOSITORY, VERSION } from './hosted-apis';
import { installRegistries, NPM_VERSIONS } from './registries';
import { type Rehearsal, shell, startRehearsal, TAG } from './rehearsal';

const HOME_PAGE = `https://github.com/${REPOSITORY}`;
const started: Rehearsal[] = [];

async function publishOnGitHub(): Promise<Rehearsal> {
  const release = await startRehearsal({ hasRegistries: false });
  started.push(release);
  await release.runJob('build');
  // On GitHub, system.yml builds the archives. Here it is as if all other systems had failed.
  await shell(release.checkout, 'npm run package -- archive');
  for (const job of ['github', 'action-tag']) await release.runJob(job);
  deepEqual(release.listRegistryJobs(), []);
  return release;
}

/** Two registries fail at first. That must stop neither the third one nor their own rerun. */
async function publishEverywhere(): Promise<Rehearsal> {
  const release = await startRehearsal({ hasRegistries: true });
  started.push(release);
  const { runJob } = release;
  for (const job of ['build', 'github', 'action-tag']) await runJob(job);
  deepEqual(release.listRegistryJobs(), ['npm', 'pypi', 'maven']);
  await rejects(runJob('npm', { NPM_URL: 'http://127.0.0.1:1' }), /fetch failed/);
  const otherWorkflow = { ACTIONS_ID_TOKEN_REQUEST_TOKEN: 'other' };
  await rejects(runJob('pypi', otherWorkflow), /Add the trusted publisher/);
  for (const job of ['maven', 'pypi', 'npm']) await runJob(job);
  return release;
}

interface Check extends Selectable {
  run(release: Rehearsal): Promise<unknown>;
}

/** The first case that runs makes the release. */
function createCases(
  prefix: string,
  publish: () => Promise<Rehearsal>,
  checks: readonly Check[],
): Case[] {
  let published: Promise<Rehearsal> | undefined;
  return checks.map((check) => ({
    ...check,
    name: `${prefix}: ${check.name}`,
    async run() {
      published ??= publish();
      await check.run(await published);
    },
  }));
}

async function checkAssets({ assetsDir }: Rehearsal): Promise<void> {
  const output = await shell(assetsDir, 'sha256sum --check SHA256SUMS');
  for (const ending of ['.tgz', '.whl', '.jar', '.pom', '.tar.gz']) {
    ok(output.includes(`${ending}: OK`), `The release has no ${ending} file.`);
  }
}

async function checkNotes({ assetsDir }: Rehearsal): Promise<void> {
  const notes = fs.readFileSync(`${assetsDir}.md`, 'utf8');
  match(notes, /^- the archive for `windows-x64`$/m);
  match(notes, /^- the image for `arm64`$/m);
  doesNotMatch(notes, new RegExp(`the archive for \`${process.platform}-${process.arch}\``));
}

function checkFirstPage({ checkout }: Rehearsal, page: string, installation: RegExp): void {
  match(page, installation);
  doesNotMatch(page, /\]\((?!https?:|#)|no release yet|OWNER/);
  const links = [...page.matchAll(new RegExp(`${REPOSITORY}/(?:blob/)?${TAG}/([\\w./-]+)`, 'g'))];
  ok(links.length > 0, 'The page has no link to the repository.');
  for (const [link, path = ''] of links)
    ok(fs.existsSync(join(checkout, path)), `${link} is a broken link.`);
}

async function checkPages(release: Rehearsal): Promise<void> {
  const { readme, versions } = JSON.parse(await (await fetch(`${release.npmUrl}/ottla`)).text());
  checkFirstPage(release, readme, /^npm install .* ottla\b/m);
  equal(versions[VERSION].repository.url, `git+${HOME_PAGE}.git`);

  const metadata = await shell(
    release.dir,
    'python3 -m zipfile -e pypi/*.whl wheel; cat wheel/*.dist-info/METADATA',
  );
  checkFirstPage(release, metadata, /^pip install ottla\b/m);
  match(metadata, new RegExp(`^Project-URL: Source, ${HOME_PAGE}$`, 'm'));

  const pom = fs.readFileSync(join(release.mavenDir, MAVEN_PATH, `ottla-${VERSION}.pom`), 'utf8');
  match(pom, new RegExp(`<url>${HOME_PAGE}</url>`));
  doesNotMatch(pom, /\$\{|\.invalid/);
}

async function repeatJobs({ runJob }: Rehearsal): Promise<void> {
  for (const job of ['github', 'npm', 'pypi', 'maven']) match(await runJob(job), /already/);
  await runJob('action-tag');
}

async function makeMistakes({ runJob, checkout }: Rehearsal): Promise<void> {
  await rejects(runJob('build', { GITHUB_REF_NAME: 'v0.0.1' }), /create the tag with/);
  await rejects(runJob('build', { GITHUB_REPOSITORY: 'example/ottla' }), /Check the git remote/);
  await rejects(runJob('maven', { CENTRAL_PASSWORD: '' }), /CENTRAL_PASSWORD is not set/);
  await rejects(runJob('maven', { CENTRAL_PASSWORD: 'wrong' }), /Check CENTRAL_USERNAME/);
  fs.appendFileSync(join(checkout, `release/ottla-${VERSION}-py3-none-any.whl`), 'changed');
  await rejects(runJob('pypi'), /different contents/);
  fs.appendFileSync(join(checkout, `release/ottla-${VERSION}.tgz`), 'changed');
  await rejects(runJob('npm'), /different contents/);
}

const DOCUMENT_TESTS = `
  npx biome check package.json scripts/release
  npx jest --no-watchman --cacheDirectory ../jest-cache -i test/tidy test/release/documents`;

const MAVEN_GUIDES = 'the guides for Maven';

/** Both releases have these, and a sample has each matrix in only one of them. */
const COMMON_CHECKS: readonly Check[] = [
  {
    name: 'the tagged commit passes the tests of the documents',
    isLong: true,
    matrix: 'the documents',
    run: ({ checkout }) => shell(checkout, DOCUMENT_TESTS),
  },
  ...NPM_VERSIONS.map((version) => ({
    name: `the first tests of the README and the Node.js guide pass with npm ${version}`,
    isLong: true,
    matrix: 'the guides for npm',
    run: (release: Rehearsal) => followWithNpm(release, version),
  })),
  {
    name: 'the first test of the pytest guide passes',
    isLong: true,
    matrix: 'the guide for pip',
    run: followWithPip,
  },
  {
    name: 'the first test of the JUnit guide passes',
    isLong: true,
    matrix: MAVEN_GUIDES,
    run: (release) => followWithMaven(release, 'junit'),
  },
];

export const suite: OwnBrokersSuite = {
  name: 'release',
  broker: 'own',
  missing: async () =>
    (await needs('git', 'gpg', 'python3', 'mvn', 'jar', 'go', 'curl')()) ?? installRegistries(),
  cases: [
    ...createCases('GitHub alone', publishOnGitHub, [
      { name: 'the release has each package and its checksum', run: checkAssets },
      { name: 'the notes name the systems that the release lacks', run: checkNotes },
      ...COMMON_CHECKS,
      { name: 'the first test of the Go guide passes', run: followWithGo },
      { name: 'the action starts a broker from the tag that its guide names', run: useAction },
    ]),
    ...createCases('all registries', publishEverywhere, [
      { name: 'the published pages say how to install, and link to the tag', run: checkPages },
      ...COMMON_CHECKS,
      {
        name: 'the first test of the Spring Boot guide passes',
        isLong: true,
        matrix: MAVEN_GUIDES,
        run: (release) => followWithMaven(release, 'spring-boot'),
      },
      { name: 'a job that runs again skips what is published', run: repeatJobs },
      { name: 'a wrong tag, account or package fails with advice', run: makeMistakes },
    ]),
  ],
  async end() {
    await Promise.all(started.map((release) => release.stop()));
  },
};
