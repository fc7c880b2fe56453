/** Follows the documents of the tagged commit in fresh projects, as a new user would. */
import { equal, match, ok } from 'node:assert';
import * as fs from 'node:fs';
import { homedir } from 'node:os';
import { basename, delimiter, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAction, ottla } from '../install/action';
import { GO_TEST } from '../packages/archive';
import { BATCH, passed, WITH_NODE } from '../packages/java';
import { inProject } from '../packages/support';
import { MAVEN_PATH, REPOSITORY } from './hosted-apis';
import { installNpm } from './registries';
import { type Rehearsal, shell } from './rehearsal';

/** Its downloads from GitHub lead to the simulated release. */
function readPage(release: Rehearsal, path: string): string {
  return release.read(path).replaceAll('https://github.com', release.gitHubUrl);
}

/** Returns the first code block or inline code that matches. */
function codeIn(document: string, pattern: RegExp): string {
  const code = [...document.matchAll(/^```\w*\n(.*?)^```|`([^`\n]+)`/gms)]
    .map(([, block, inline]) => block ?? inline ?? '')
    .find((text) => pattern.test(text));
  ok(code, `The document has no code that matches ${pattern}.`);
  return code;
}

/** Saves the files that a document shows from `source`. Returns the first test's name. */
function saveExamples(document: string, source: string, dir: string): string {
  const example = new RegExp(`^<!-- ${source}/(\\S+) -->\n\`{3}\\w+\n(.*?)^\`{3}`, 'gms');
  const examples = [...document.matchAll(example)];
  for (const [, path = '', code = ''] of examples) fs.writeFileSync(join(dir, path), code);
  const test = examples.map(([, path = '']) => basename(path)).find((name) => /test/i.test(name));
  ok(test, `The document shows no test from ${source}.`);
  return test;
}

/** The Node.js guide has the same installation lines as the README, so both share a project. */
export async function followWithNpm(release: Rehearsal, npmVersion: string): Promise<void> {
  const readme = readPage(release, 'README.md');
  const dir = fs.mkdtempSync(join(release.dir, 'project-'));
  saveExamples(readme, 'examples/first-test', dir);
  const localRegistry = {
    npm_config_registry: release.npmIndexUrl,
    // npm 12 refuses a tarball from another host than the registry's.
    npm_config_replace_registry_host: 'always',
  };
  const env = {
    ...(release.hasRegistries ? localRegistry : {}),
    PATH: (await installNpm(npmVersion)) + delimiter + process.env.PATH,
    // `npm run --silent` would pass on its level, and hide why an installation has failed.
    npm_config_loglevel: 'error',
    // This cache is empty when the rehearsal starts.
    npm_config_cache: join(release.dir, 'npm-cache'),
    npm_config_audit: 'false',
    npm_config_omit_lockfile_registry_resolved: 'false',
  };
  const script = `
    test "$(npm --version)" = ${npmVersion}
    npm init --yes
    ${codeIn(readme, /^npm install .*ottla/m)}
    npm ci --cache empty-cache
    ${codeIn(readme, /^npm install .*jest/)}`;
  await shell(dir, script, env);
  const { packages } = JSON.parse(fs.readFileSync(join(dir, 'package-lock.json'), 'utf8'));
  const { resolved } = packages['node_modules/ottla'];
  ok(resolved.startsWith(release.hasRegistries ? release.npmUrl : 'file:ottla-'), resolved);
  match(await shell(dir, `${codeIn(readme, /^npx jest/)} --no-watchman`, env), /Tests: +1 passed/);

  // The guide's first test needs no preset.
  fs.rmSync(join(dir, 'jest.config.js'));
  const test = saveExamples(release.read('docs/guides/node.md'), 'examples/first-test', dir);
  match(await shell(dir, `npx jest --no-watchman ${test}`, env), /Tests: +1 passed/);
}

export function followWithPip(release: Rehearsal): Promise<void> {
  const guide = readPage(release, 'docs/guides/pytest.md');
  return inProject(undefined, async ({ dir, env }) => {
    const test = saveExamples(guide, 'examples/pytest', dir);
    const pip = {
      PIP_INDEX_URL: release.pipIndexUrl,
      PIP_NO_CACHE_DIR: '1',
      PIP_REPORT: join(dir, 'report.json'),
    };
    const script = `
      python3 -m venv .venv
      source .venv/bin/activate
      ${codeIn(guide, /^pip install .*confluent-kafka/m)}
      ${codeIn(guide, /^pip install .*ottla/m)}
      pytest ${test}`;
    match(await shell(dir, script, { ...env, ...pip }), /\b1 passed/);
    const report = fs.readFileSync(pip.PIP_REPORT, 'utf8');
    const source = release.hasRegistries
      ? `${release.pypiServerUrl}/packages/ottla-`
      : `${release.gitHubUrl}/${REPOSITORY}/releases/`;
    ok(report.includes(source), 'ottla came from elsewhere.');
  });
}

/** Adds the published directory, and then the user's downloads, which Maven only reads this way. */
function mavenSettings(published: string): string {
  const repository = (id: string, dir: string, checksums: string): string => `
    <id>${id}</id>
    <url>${pathToFileURL(dir)}</url>
    <releases><checksumPolicy>${checksums}</checksumPolicy></releases>`;
  const downloads = repository('downloads', join(homedir(), '.m2/repository'), 'ignore');
  return `<settings>
    <profiles><profile>
      <id>rehearsal</id>
      <repositories>
        <repository>${repository('rehearsal', published, 'fail')}</repository>
        <repository>${downloads}</repository>
      </repositories>
      <pluginRepositories><pluginRepository>${downloads}</pluginRepository></pluginRepositories>
    </profile></profiles>
    <activeProfiles><activeProfile>rehearsal</activeProfile></activeProfiles>
  </settings>`;
}

/** The example provides the service. The dependency and the test come from the guide. */
export function followWithMaven(release: Rehearsal, name: string): Promise<void> {
  const guide = readPage(release, `docs/guides/${name}.md`);
  return inProject(`examples/${name}`, async ({ dir, runOrThrow }) => {
    const dependency = /<dependency>\s*<groupId>io\.github\.example<.*?<\/dependency>/s;
    const pom = release.read(`examples/${name}/pom.xml`);
    match(pom, dependency);
    fs.writeFileSync(join(dir, 'pom.xml'), pom.replace(dependency, codeIn(guide, dependency)));
    fs.writeFileSync(join(dir, 'settings.xml'), mavenSettings(release.mavenDir));
    const test = saveExamples(guide, `examples/${name}`, dir);
    const local = join(release.dir, 'maven-cache');
    const options = [...BATCH, '--global-settings', 'settings.xml', `-Dmaven.repo.local=${local}`];
    // Maven adds these options to the guide's own command too.
    fs.mkdirSync(join(dir, '.mvn'), { recursive: true });
    fs.writeFileSync(join(dir, '.mvn/maven.config'), options.join('\n'));
    if (!release.hasRegistries) await shell(dir, codeIn(guide, /install:install-file/), WITH_NODE);
    const { stdout } = await runOrThrow('mvn', [`-Dtest=${test}`, 'test'], { env: WITH_NODE });
    match(stdout, passed('[1-9]'));
    match(
      fs.readFileSync(join(local, MAVEN_PATH, '_remote.repositories'), 'utf8'),
      release.hasRegistries ? /\.jar>rehearsal=/ : /\.jar>=/,
    );
  });
}

export async function followWithGo(release: Rehearsal): Promise<void> {
  const guide = readPage(release, 'docs/guides/go.md');
  const system = `${process.platform}-${process.arch}`;
  const install = codeIn(guide, /releases\/download/).replaceAll('linux-x64', system);
  await inProject(undefined, async ({ dir, env }) => {
    fs.writeFileSync(join(dir, 'ottla_test.go'), release.read('examples/go/ottla_test.go'));
    saveExamples(guide, 'examples/go', dir);
    // With the options of the suite `packages`, Go reuses what it has compiled for that.
    const test = `go ${GO_TEST.map((arg) => `'${arg}'`).join(' ')}`;
    const script = [install, 'go mod init shop', codeIn(guide, /^go get /), test];
    match(await shell(dir, script.join('\n'), env), /--- PASS/);
  });
}

/** GitHub gives a job the archive of the tag, which has no dist/, node_modules or .git. */
export async function useAction(release: Rehearsal): Promise<void> {
  const guide = readPage(release, 'docs/guides/ci.md');
  const [, tag] = new RegExp(`uses: ${REPOSITORY}@(\\S+)`).exec(guide) ?? [];
  await shell(
    release.dir,
    `git --git-dir origin.git archive --prefix action/ refs/tags/${tag} | tar -x`,
  );
  await afterAction(
    { port: '0', topics: 'orders' },
    {},
    async (step) => {
      equal(step.exitCode, 0, step.stdout + step.stderr);
      match(await ottla(step, 'topics', 'list'), /orders/);
    },
    join(release.dir, 'action'),
  );
}
