/** `npm run release:rehearse`: releases ottla to local registries, and installs it from there. */
import { doesNotMatch, equal, match, ok, rejects } from 'node:assert';
import * as fs from 'node:fs';
import { join } from 'node:path';
import type { OwnBrokersSuite } from '../../support/suite';
import { type Case, needs, VERSION } from '../packages/support';
import { followWithGo, followWithMaven, followWithNpm, followWithPip, useAction } from './guides';
import { MAVEN_PATH } from './hosted-apis';
import { installRegistries } from './registries';
import { REPOSITORY, type Rehearsal, shell, startRehearsal, TAG } from './rehearsal';

const HOME_PAGE = `https://github.com/${REPOSITORY}`;
let started: Rehearsal | undefined;
let published: Promise<Rehearsal> | undefined;

async function publish(): Promise<Rehearsal> {
  const release = await startRehearsal();
  started = release;
  for (const job of ['build', 'validate-wheel', 'validate-jar']) await release.runJob(job);
  equal((await fetch(`${release.npmUrl}/ottla`)).status, 404);
  equal((await fetch(`${release.pipIndexUrl}ottla/`)).status, 404);
  ok(!fs.existsSync(release.mavenDir), 'The validation has published the jar.');
  for (const job of ['npm', 'pypi', 'maven', 'github']) await release.runJob(job);
  return release;
}

/** The first case that runs makes the release. */
const afterRelease = (name: string, check: (release: Rehearsal) => Promise<unknown>): Case => ({
  name,
  async run() {
    published ??= publish();
    await check(await published);
  },
});

function checkFirstPage({ checkout }: Rehearsal, page: string, installation: RegExp): void {
  match(page, installation);
  doesNotMatch(page, /\]\((?!https?:|#)|before-release|OWNER/);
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
  for (const job of ['validate-jar', 'npm', 'pypi', 'maven']) match(await runJob(job), /already/);
  await runJob('github');
}

async function makeMistakes({ runJob, checkout }: Rehearsal): Promise<void> {
  await rejects(runJob('build', { GITHUB_REF_NAME: 'v0.0.1' }), /create the tag with/);
  await rejects(runJob('build', { GITHUB_REPOSITORY: 'example/ottla' }), /Check the git remote/);
  await rejects(runJob('validate-jar', { CENTRAL_PASSWORD: '' }), /CENTRAL_PASSWORD is not set/);
  await rejects(runJob('validate-jar', { CENTRAL_PASSWORD: 'wrong' }), /Check CENTRAL_USERNAME/);
  const otherWorkflow = { ACTIONS_ID_TOKEN_REQUEST_TOKEN: 'other' };
  await rejects(runJob('validate-wheel', otherWorkflow), /Add the trusted publisher/);
  fs.appendFileSync(join(checkout, `release/ottla-${VERSION}.tgz`), 'changed');
  await rejects(runJob('npm'), /different contents/);
}

const DOCUMENT_TESTS = `
  npx biome check package.json
  npx jest --no-watchman --cacheDirectory ../jest-cache -i test/tidy test/release/documents`;

export const suite: OwnBrokersSuite = {
  name: 'release',
  broker: 'own',
  missing: async () =>
    (await needs('git', 'gpg', 'python3', 'mvn', 'jar', 'go', 'curl')()) ?? installRegistries(),
  cases: [
    afterRelease('the published pages say how to install, and link to the tag', checkPages),
    afterRelease('the tagged commit passes the tests of the documents', ({ checkout }) =>
      shell(checkout, DOCUMENT_TESTS),
    ),
    afterRelease('the first tests of the README and the Node.js guide pass', followWithNpm),
    afterRelease('the first test of the pytest guide passes', followWithPip),
    afterRelease('the first test of the JUnit guide passes', (release) =>
      followWithMaven(release, 'junit'),
    ),
    afterRelease('the first test of the Spring Boot guide passes', (release) =>
      followWithMaven(release, 'spring-boot'),
    ),
    afterRelease('the first test of the Go guide passes', followWithGo),
    afterRelease('the action starts a broker from the tag that its guide names', useAction),
    afterRelease('a job that runs again skips what is published', repeatJobs),
    afterRelease('a wrong tag, account or package fails with advice', makeMistakes),
  ],
  async end() {
    await started?.stop();
  },
};
