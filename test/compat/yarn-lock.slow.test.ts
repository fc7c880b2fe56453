/** How kafkajs's dependencies are installed, with a mirror that has a path and needs a login. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { missingCheckout } from '../../compat-tests/clients/kafkajs/checkout';
import { installFromYarnLock } from '../../compat-tests/clients/kafkajs/yarn-lock';
import { temporaryDir } from '../../compat-tests/support/ottla';

const TOKEN = 'token-of-the-mirror';
/** The bodies that the mirror serves, by path. */
const files = new Map<string, string | Buffer>();
const mirror = createServer((request, response) => {
  const body = files.get(decodeURIComponent(request.url ?? ''));
  if (request.headers.authorization !== `Bearer ${TOKEN}`) response.writeHead(401).end();
  else response.writeHead(body === undefined ? 404 : 200).end(body);
});
const dir = temporaryDir();
let address: string;

const tarballPath = (name: string, version: string) => `/npm/${name}/-/${version}.tgz`;

function computeIntegrity(name: string, version: string): string {
  const tarball = files.get(tarballPath(name, version)) as Buffer;
  return `sha512-${createHash('sha512').update(tarball).digest('base64')}`;
}

function publish(name: string, versions: readonly string[]): void {
  const manifests: Record<string, object> = {};
  fs.mkdirSync(join(dir.path, 'package'), { recursive: true });
  for (const version of versions) {
    const path = tarballPath(name, version);
    fs.writeFileSync(join(dir.path, 'package/package.json'), JSON.stringify({ name, version }));
    files.set(path, execFileSync('tar', ['-czf', '-', 'package'], { cwd: dir.path }));
    manifests[version] = { name, version, dist: { tarball: `http://${address}${path}` } };
  }
  files.set(`/npm/${name}`, JSON.stringify({ name, versions: manifests }));
}

/** Both locked versions of `util` fit both ranges, so a package manager would merge them. */
function createProject(integrityOfTool = computeIntegrity('@scope/tool', '1.0.0')): string {
  const project = fs.mkdtempSync(join(dir.path, 'project-'));
  const devDependencies = { '@scope/tool': '^1.0.0', util: '^1.0.0' };
  const yarnLock = `# yarn lockfile v1

"@scope/tool@*", "@scope/tool@^1.0.0":
  version "1.0.0"
  resolved "https://yarn.invalid/@scope/tool/-/tool-1.0.0.tgz"
  integrity ${integrityOfTool}
  dependencies:
    util ">= 1.0.0 < 2"

"util@>= 1.0.0 < 2":
  version "1.0.0"
  resolved "https://yarn.invalid/util/-/util-1.0.0.tgz"
  integrity ${computeIntegrity('util', '1.0.0')}

util@^1.0.0:
  version "1.1.0"
  resolved "https://yarn.invalid/util/-/util-1.1.0.tgz"
  integrity ${computeIntegrity('util', '1.1.0')}
`;
  fs.writeFileSync(join(project, 'package.json'), JSON.stringify({ devDependencies }));
  fs.writeFileSync(join(project, 'yarn.lock'), yarnLock);
  return project;
}

beforeAll(async () => {
  await once(mirror.listen(0, '127.0.0.1'), 'listening');
  address = `127.0.0.1:${(mirror.address() as AddressInfo).port}`;
  publish('@scope/tool', ['1.0.0', '1.1.0']);
  publish('util', ['1.0.0', '1.1.0', '1.2.0']);
  const npmrc = join(dir.path, 'npmrc');
  fs.writeFileSync(npmrc, `//${address}/npm/:_authToken=${TOKEN}\n`);
  process.env.npm_config_userconfig = npmrc;
  process.env.npm_config_registry = `http://${address}/npm/`;
  process.env.npm_config_cache = join(dir.path, 'cache');
  // npm would wait for minutes to download a package with a wrong checksum again.
  process.env.npm_config_fetch_retries = '0';
});

afterAll(() => {
  mirror.close();
  dir.end();
});

test("exactly the locked versions come from npm's registry, whatever host the lock file names", async () => {
  const project = createProject();
  await installFromYarnLock(project);
  const readVersion = (path: string): string =>
    JSON.parse(fs.readFileSync(join(project, 'node_modules', path, 'package.json'), 'utf8'))
      .version;
  expect(readVersion('@scope/tool')).toBe('1.0.0');
  expect(readVersion('@scope/tool/node_modules/util')).toBe('1.0.0');
  expect(readVersion('util')).toBe('1.1.0');
});

test("preparing kafkajs's suite installs the dependencies of the clone", async () => {
  const project = createProject();
  expect(await missingCheckout(project)).toBeUndefined();
  expect(fs.readdirSync(join(project, 'node_modules'))).toContain('util');
});

test('a package with another checksum fails the installation, which leaves nothing behind', async () => {
  const project = createProject(computeIntegrity('@scope/tool', '1.1.0'));
  await expect(installFromYarnLock(project)).rejects.toThrow('EINTEGRITY');
  expect(fs.readdirSync(project).sort()).toEqual(['package.json', 'yarn.lock']);
});
