/** The order in which `scripts/release/publish.js` uses the registries. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { ROOT } from '../support/root';

const TARBALL = 'the package';
const [NPM_PAGE, PYPI_PAGE] = ['/ottla/0.1.0', '/simple/ottla/'];

/** Runs the step `pypi`. By default, npm hides the version at first, as it does during its scan. */
async function publishWheel(contentsOnNpm: string, firstResponse: number | 'reset' = 404) {
  const cwd = resolve(fs.mkdtempSync('repository-'));
  for (const path of ['scripts/release', 'packages/java/pom.xml']) {
    fs.cpSync(join(ROOT, path), join(cwd, path), { recursive: true });
  }
  fs.writeFileSync(join(cwd, 'package.json'), '{ "version": "0.1.0" }');
  fs.mkdirSync(join(cwd, 'release'));
  fs.writeFileSync(join(cwd, 'release/ottla-0.1.0.tgz'), TARBALL);

  const integrity = `sha512-${createHash('sha512').update(contentsOnNpm).digest('base64')}`;
  const requests: string[] = [];
  const server = createServer(({ url = '' }, response) => {
    requests.push(url);
    response.setHeader('connection', 'close');
    if (url === PYPI_PAGE) response.end('ottla-0.1.0-py3-none-any.whl');
    else if (requests.length > 1) response.end(JSON.stringify({ dist: { integrity } }));
    else if (firstResponse === 'reset') response.socket?.resetAndDestroy();
    else response.writeHead(firstResponse).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const options = { cwd, env: { NPM_URL: url, PYPI_URL: url } };
  const args = ['scripts/release/publish.js', 'pypi'];
  const error = await promisify(execFile)(process.execPath, args, options).then(
    () => undefined,
    String,
  );
  server.close();
  return { requests, error };
}

test('the release continues with PyPI only when npm shows the version', async () => {
  expect(await publishWheel(TARBALL)).toEqual({ requests: [NPM_PAGE, NPM_PAGE, PYPI_PAGE] });
});

test('the release stops before PyPI if npm shows other contents', async () => {
  expect(await publishWheel('another package')).toEqual({
    requests: [NPM_PAGE, NPM_PAGE],
    error: expect.stringContaining('different contents'),
  });
});

test.each([429, 503, 'reset'] as const)('the wait for npm continues after a %s', async (first) => {
  expect(await publishWheel(TARBALL, first)).toEqual({ requests: [NPM_PAGE, NPM_PAGE, PYPI_PAGE] });
});

test('the wait for npm ends with an error that waiting does not fix', async () => {
  expect(await publishWheel(TARBALL, 403)).toEqual({
    requests: [NPM_PAGE],
    error: expect.stringContaining('answered 403'),
  });
});
