/**
 * Publishes the jar in two steps, with https://central.sonatype.org/publish/publish-portal-api/.
 * Sonatype's Maven plugin cannot publish what an earlier run has uploaded.
 */
const { createHash } = require('node:crypto');
const fs = require('node:fs');
const { join } = require('node:path');
const { current, poll, read, root, run, successful, variable } = require('./support');

const { version } = current;
const [, group] = /<groupId>(.+?)</.exec(read('packages/java/pom.xml'));

async function portal(method, path, body) {
  const token = btoa(`${variable('CENTRAL_USERNAME')}:${variable('CENTRAL_PASSWORD')}`);
  const url = `${variable('CENTRAL_URL')}/api/v1/publisher/${path}`;
  // Maven runs between two requests, and the server may close an idle connection meanwhile.
  const headers = { authorization: `Bearer ${token}`, connection: 'close' };
  const response = await fetch(url, { method, headers, body });
  return successful(
    response,
    response.status === 401 ? 'Check CENTRAL_USERNAME and CENTRAL_PASSWORD.' : '',
  );
}

async function isPublished() {
  const response = await portal(
    'GET',
    `published?namespace=${group}&name=ottla&version=${version}`,
  );
  const { published } = await response.json();
  if (published) console.log(`Maven Central has ${version} already.`);
  return published;
}

/** Returns a deployment's state once it is one of `states`. */
function waitForState(id, states) {
  return poll(async () => {
    const response = await portal('POST', `status?id=${id}`);
    const { deploymentState, errors } = await response.json();
    if (deploymentState === 'FAILED') {
      throw new Error(`Maven Central rejects the jar: ${JSON.stringify(errors, null, 2)}`);
    }
    return states.includes(deploymentState) ? deploymentState : undefined;
  });
}

/** Returns a zip file with the signed files and their checksums, laid out as a Maven repository. */
function buildBundle() {
  const cwd = join(root, 'packages/java');
  const options = ['-B', '-ntp', '-Prelease', '-Dmaven.test.skip', `-Drevision=${version}`];
  run('mvn', [...options, 'verify'], { cwd });

  const bundle = join(cwd, 'target/bundle');
  const dir = join(bundle, ...group.split('.'), 'ottla', version);
  for (const ending of ['.pom', '.jar', '-sources.jar', '-javadoc.jar']) {
    const name = `ottla-${version}${ending}`;
    for (const file of [name, `${name}.asc`]) fs.cpSync(join(cwd, 'target', file), join(dir, file));
    for (const algorithm of ['md5', 'sha1']) {
      const hash = createHash(algorithm).update(fs.readFileSync(join(dir, name)));
      fs.writeFileSync(join(dir, `${name}.${algorithm}`), hash.digest('hex'));
    }
  }
  run('jar', ['--create', '--no-manifest', '--file', `${bundle}.zip`, '-C', bundle, '.']);
  return new Blob([fs.readFileSync(`${bundle}.zip`)]);
}

/** Uploads the jar without publishing it. The step's output `deployment` identifies the upload. */
async function validateJar() {
  if (await isPublished()) return;
  const form = new FormData();
  form.set('bundle', buildBundle(), `ottla-${version}.zip`);
  const response = await portal('POST', 'upload?publishingType=USER_MANAGED', form);
  const id = (await response.text()).trim();
  await waitForState(id, ['VALIDATED']);
  fs.appendFileSync(variable('GITHUB_OUTPUT'), `deployment=${id}\n`);
  console.log(`Maven Central has validated the deployment ${id}.`);
}

async function publishJar() {
  if (await isPublished()) return;
  const id = variable('CENTRAL_DEPLOYMENT');
  const state = await waitForState(id, ['VALIDATED', 'PUBLISHING', 'PUBLISHED']);
  if (state === 'VALIDATED') await portal('POST', `deployment/${id}`);
  await waitForState(id, ['PUBLISHED']);
}

module.exports = { publishJar, validateJar };
