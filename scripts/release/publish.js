/**
 * `node scripts/release/publish.js STEP` runs a step of the release workflow or of its rehearsal.
 * Each step can be repeated. The registries' addresses have no defaults, so that a rehearsal cannot
 * reach a real one by mistake.
 */
const { createHash } = require('node:crypto');
const { readFileSync } = require('node:fs');
const { basename, join } = require('node:path');
const { publishJar } = require('./central');
const { createRelease, moveActionTag, tagImage } = require('./github');
const { latest, poll, root, run, runScript, successful, variable } = require('./support');

const { version } = latest;
const TARBALL = join(root, `release/ottla-${version}.tgz`);
const WHEEL = join(root, `release/ottla-${version}-py3-none-any.whl`);

/** Returns undefined if there is no such page. */
async function pageAt(url) {
  const response = await fetch(url);
  return response.status === 404 ? undefined : (await successful(response)).text();
}

/** Throws if npm has other contents, because the registries would then get different code. */
async function isOnNpm() {
  const page = await pageAt(`${variable('NPM_URL')}/ottla/${version}`);
  if (page === undefined) return false;
  const hash = createHash('sha512').update(readFileSync(TARBALL)).digest('base64');
  if (JSON.parse(page).dist.integrity === `sha512-${hash}`) return true;
  throw new Error(`npm has ${version} with different contents. Release a higher version.`);
}

async function publishTarball() {
  if (await isOnNpm()) return console.log(`npm has ${version} already.`);
  // On GitHub, npm uses trusted publishing and adds the provenance by itself. Only its verbose log
  // says why the registry does not trust a workflow.
  run('npm', ['publish', TARBALL, '--registry', variable('NPM_URL'), '--loglevel', 'verbose']);
  // npm scans a new version, and may hold or block it. Until then, it answers 404.
  console.log(`Waiting for ${version} to appear on npm. If it never does, release a higher one.`);
  await poll(isOnNpm);
}

/** Exchanges the job's identity for a token: https://docs.pypi.org/trusted-publishers/. */
async function pypiToken() {
  const url = `${variable('ACTIONS_ID_TOKEN_REQUEST_URL')}&audience=pypi`;
  const headers = { authorization: `Bearer ${variable('ACTIONS_ID_TOKEN_REQUEST_TOKEN')}` };
  const identity = await successful(await fetch(url, { headers }));
  const response = await fetch(`${variable('PYPI_URL')}/_/oidc/mint-token`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ token: (await identity.json()).value }),
  });
  await successful(response, 'Add the trusted publisher on PyPI, as RELEASING.md describes.');
  return (await response.json()).token;
}

async function publishWheel() {
  const files = await pageAt(`${variable('PYPI_URL')}/simple/ottla/`);
  if (files?.includes(basename(WHEEL))) {
    // Each link on that page ends with the hash of its file (PEP 503).
    const hash = createHash('sha256').update(readFileSync(WHEEL)).digest('hex');
    if (files.includes(hash)) return console.log(`PyPI has ${version} already.`);
    throw new Error(`PyPI has ${version} with different contents. Release a higher version.`);
  }
  run('twine', ['check', '--strict', WHEEL]);
  const env = { ...process.env, TWINE_USERNAME: '__token__', TWINE_PASSWORD: await pypiToken() };
  const options = ['--non-interactive', '--disable-progress-bar', '--verbose'];
  const repository = ['--repository-url', variable('PYPI_UPLOAD_URL')];
  run('twine', ['upload', ...options, ...repository, WHEEL], { env });
}

const STEPS = {
  github: createRelease,
  'action-tag': moveActionTag,
  'image-tags': tagImage,
  npm: publishTarball,
  pypi: publishWheel,
  maven: publishJar,
};

void runScript((step) => {
  if (Object.hasOwn(STEPS, step)) return STEPS[step]();
  throw new Error(`Name one of these steps: ${Object.keys(STEPS).join(', ')}.`);
});
