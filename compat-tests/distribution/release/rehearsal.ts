/** Does what the owner and the release workflow do, with a copy of the working tree. */
import { ok } from 'node:assert';
import * as fs from 'node:fs';
import { delimiter, join } from 'node:path';
import { parse } from 'yaml';
import { QUICK_JVM } from '../../support/apache-kafka';
import { runOrThrow } from '../../support/process';
import { copyWorkingTree } from '../../support/working-tree';
import { dirForAllCases, ROOT } from '../packages/support';
import { CREDENTIALS, HostedApis, REPOSITORY, VERSION } from './hosted-apis';
import { PYTHON_TOOLS, startPypiServer, startVerdaccio } from './registries';

export const TAG = `v${VERSION}`;
const PASSPHRASE = 'rehearsal';
const GIT = {
  // The user's configuration could sign the commit or run hooks.
  GIT_CONFIG_GLOBAL: '/dev/null',
  GIT_AUTHOR_NAME: 'test',
  GIT_AUTHOR_EMAIL: 'test@example.com',
  GIT_COMMITTER_NAME: 'test',
  GIT_COMMITTER_EMAIL: 'test@example.com',
};

/** Runs a script with bash, and returns its output. Rejects if one of its commands fails. */
export async function shell(
  cwd: string,
  script: string,
  env: NodeJS.ProcessEnv = {},
): Promise<string> {
  const options = { cwd, env, timeoutMs: 900_000 };
  const { stdout, stderr } = await runOrThrow('bash', ['-eo', 'pipefail', '-c', script], options);
  return stdout + stderr;
}

/** Leaves `origin.git` in the place of GitHub, and `checkout` with the tagged commit. */
async function pushTag(dir: string, hasRegistries: boolean): Promise<void> {
  await copyWorkingTree(join(dir, 'clone'));
  const registries = { npm: hasRegistries, pypi: hasRegistries, maven: hasRegistries };
  const settings = { registries, mavenGroup: 'io.github.OWNER' };
  fs.writeFileSync(join(dir, 'clone/release.json'), JSON.stringify(settings));
  fs.writeFileSync(join(dir, 'clone/CHANGELOG.md'), '## Unreleased\n');
  const script = `
    git init
    git add .
    git commit --quiet --message ottla
    git init --bare ../origin.git
    git remote add origin git@github.com:${REPOSITORY}.git
    npm run release -- ${VERSION}
    git push --atomic ../origin.git HEAD ${TAG}
    git clone --branch ${TAG} ../origin.git ../checkout`;
  await shell(join(dir, 'clone'), script, GIT);
  fs.symlinkSync(join(ROOT, 'node_modules'), join(dir, 'checkout/node_modules'));
}

/** Returns the secret key. */
async function createSigningKey(home: string): Promise<string> {
  fs.mkdirSync(home, { mode: 0o700 });
  const options = ['--homedir', home, '--batch', '--pinentry-mode', 'loopback'];
  const gpg = (...args: string[]) =>
    runOrThrow('gpg', [...options, '--passphrase', PASSPHRASE, ...args]);
  try {
    await gpg('--quick-generate-key', 'test@example.com');
    return (await gpg('--armor', '--export-secret-keys')).stdout;
  } finally {
    await runOrThrow('gpgconf', ['--homedir', home, '--kill', 'gpg-agent']);
  }
}

/** The steps of the workflow that run a release script, by the name of their job. */
function workflowSteps(): Map<string, { run?: string; env?: object } | undefined> {
  const { jobs } = parse(fs.readFileSync(join(ROOT, '.github/workflows/release.yml'), 'utf8'));
  return new Map(
    Object.entries<{ steps?: { run?: string }[] }>(jobs).map(([name, { steps }]) => [
      name,
      steps?.find(({ run }) => run?.startsWith('node scripts/release/')),
    ]),
  );
}

export type Rehearsal = Awaited<ReturnType<typeof startRehearsal>>;

/** Creates the tag, and starts empty registries. Without `hasRegistries`, they must stay empty. */
export async function startRehearsal({ hasRegistries }: { hasRegistries: boolean }) {
  const dir = dirForAllCases('ottla-release-');
  const checkout = join(dir, 'checkout');
  const dirs = {
    releases: join(dir, 'releases'),
    uploaded: join(dir, 'uploaded'),
    published: join(dir, 'maven'),
    keys: join(dir, 'keys'),
  };
  fs.mkdirSync(dirs.releases);
  await pushTag(dir, hasRegistries);
  const npm = await startVerdaccio(dir);
  const pypi = await startPypiServer(dir);
  const hostedUrl = await new HostedApis(dirs, { npm: npm.url, pypi: pypi.url }).listen();
  const { ACTIONS_ID_TOKEN_REQUEST_TOKEN, ...centralToken } = CREDENTIALS;
  const secrets = {
    ...centralToken,
    MAVEN_GPG_KEY: await createSigningKey(dirs.keys),
    MAVEN_GPG_PASSPHRASE: PASSPHRASE,
  };
  const env = {
    ...GIT,
    PATH: [PYTHON_TOOLS, join(ROOT, 'test/release/bin'), process.env.PATH].join(delimiter),
    RELEASES_DIR: dirs.releases,
    JAVA_TOOL_OPTIONS: QUICK_JVM.join(' '),
    GITHUB_REF_NAME: TAG,
    GITHUB_REPOSITORY: REPOSITORY,
    GITHUB_OUTPUT: join(dir, 'output'),
    // As if the tests on arm64 had failed.
    IMAGE_ARCHITECTURES: '["amd64"]',
    ACTIONS_ID_TOKEN_REQUEST_URL: `${hostedUrl}/identity?job`,
    ACTIONS_ID_TOKEN_REQUEST_TOKEN,
    NPM_URL: npm.url,
    PYPI_URL: hostedUrl,
    PYPI_UPLOAD_URL: pypi.url,
    CENTRAL_URL: hostedUrl,
    npm_config_cache: join(dir, 'publisher-cache'),
    npm_config_userconfig: join(dir, 'npmrc'),
  };
  fs.writeFileSync(env.GITHUB_OUTPUT, '');
  fs.writeFileSync(env.npm_config_userconfig, `//${new URL(npm.url).host}/:_authToken=rehearsal\n`);

  return {
    dir,
    checkout,
    hasRegistries,
    gitHubUrl: hostedUrl,
    assetsDir: join(dirs.releases, TAG),
    npmUrl: npm.url,
    npmIndexUrl: hostedUrl,
    pypiServerUrl: pypi.url,
    pipIndexUrl: `${hostedUrl}/simple/`,
    mavenDir: dirs.published,
    /** Reads a file of the tagged commit. */
    read: (path: string) => fs.readFileSync(join(checkout, path), 'utf8'),
    /** Returns the jobs for registries that the outputs of the job `build` switch on. */
    listRegistryJobs: (): string[] =>
      fs.readFileSync(env.GITHUB_OUTPUT, 'utf8').match(/^\w+(?==true$)/gm) ?? [],
    /** Runs the release script of a job, with only the secrets that the workflow gives it. */
    runJob(name: string, changes: NodeJS.ProcessEnv = {}): Promise<string> {
      const { run, env: declared = {} } = workflowSteps().get(name) ?? {};
      ok(run, `The job ${name} runs no release script.`);
      const given = Object.entries(secrets).filter(([variable]) => variable in declared);
      return shell(checkout, run, { ...env, ...Object.fromEntries(given), ...changes });
    },
    stop: () => Promise.all([npm.server.stop(), pypi.server.stop()]),
  };
}
