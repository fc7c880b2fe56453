/** Publishes the jar with https://central.sonatype.org/publish/publish-portal-api/. */
const { createHash } = require('node:crypto');
const fs = require('node:fs');
const { join } = require('node:path');
const { latest, poll, root, run, successful, variable } = require('./support');

const { mavenGroup, version } = latest;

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
    `published?namespace=${mavenGroup}&name=ottla&version=${version}`,
  );
  const { published } = await response.json();
  return published;
}

async function isDeploymentPublished(id) {
  const response = await portal('POST', `status?id=${id}`);
  const { deploymentState, errors } = await response.json();
  if (deploymentState === 'FAILED') {
    throw new Error(`Maven Central rejects the jar: ${JSON.stringify(errors, null, 2)}`);
  }
  return deploymentState === 'PUBLISHED';
}

/** Returns a zip file with the signed files and their checksums, laid out as a Maven repository. */
function buildBundle() {
  const cwd = join(root, 'packages/java');
  const options = ['-B', '-ntp', '-Prelease', '-Dmaven.test.skip', `-Drevision=${version}`];
  run('mvn', [...options, 'verify'], { cwd });

  const bundle = join(cwd, 'target/bundle');
  const dir = join(bundle, ...mavenGroup.split('.'), 'ottla', version);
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

async function publishJar() {
  if (await isPublished()) return console.log(`Maven Central has ${version} already.`);
  const form = new FormData();
  form.set('bundle', buildBundle(), `ottla-${version}.zip`);
  const response = await portal('POST', 'upload?publishingType=AUTOMATIC', form);
  const id = (await response.text()).trim();
  console.log(`Waiting for Maven Central to publish the deployment ${id}.`);
  await poll(() => isDeploymentPublished(id));
}

module.exports = { publishJar };
