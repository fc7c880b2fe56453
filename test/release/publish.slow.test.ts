/** `scripts/release/publish.js` with services that fail, and with steps that run again. */
import { execFile, execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { delimiter, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { ROOT } from '../support/root';
import { sampleVariants } from '../support/variants';

const TARBALL = 'the package';
let cwd: string;

const git = (...args: string[]) =>
  execFileSync('git', args, { cwd, encoding: 'utf8', stdio: 'pipe' });
const write = (path: string, text: string) =>
  fs.writeFileSync(join(cwd, path), text, { mode: 0o755 });

async function runStep(step: string, variables: object = {}): Promise<string> {
  const PATH = [join(cwd, 'bin'), join(__dirname, 'bin'), process.env.PATH].join(delimiter);
  const env = { PATH, RELEASES_DIR: cwd, IMAGE_ARCHITECTURES: '["amd64", "arm64"]', ...variables };
  const args = ['scripts/release/publish.js', step];
  return (await promisify(execFile)(process.execPath, args, { cwd, env })).stdout;
}

beforeEach(() => {
  cwd = resolve(fs.mkdtempSync('repository-'));
  for (const path of ['scripts', 'packages/node.properties']) {
    fs.cpSync(join(ROOT, path), join(cwd, path), { recursive: true });
  }
  write('scripts/release/latest.json', '{ "version": "0.9.0", "repository": "Ann/ottla" }');
  for (const dir of ['release', 'bin']) fs.mkdirSync(join(cwd, dir));
  write('release/ottla-0.9.0.tgz', TARBALL);
  for (const program of ['npm', 'docker']) write(`bin/${program}`, '#!/bin/sh\necho "$@"');
  git('init');
  git('remote', 'add', 'origin', '.');
  git('config', 'user.name', 'test');
  git('config', 'user.email', 'test@example.com');
  git('commit', '--allow-empty', '-m', 'Release');
  git('tag', 'v0.9.0');
});

describe('npm', () => {
  /** npm lacks the version, then sends `duringScan`, and then has these contents. */
  async function publish(contents: string, duringScan: number | 'reset'): Promise<number> {
    const integrity = `sha512-${createHash('sha512').update(contents).digest('base64')}`;
    let requestCount = 0;
    const server = createServer((_request, response) => {
      const status = [404, duringScan][requestCount++] ?? 200;
      response.setHeader('connection', 'close');
      if (status === 'reset') response.socket?.resetAndDestroy();
      else response.writeHead(status).end(JSON.stringify({ dist: { integrity } }));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const NPM_URL = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    await runStep('npm', { NPM_URL }).finally(() => server.close());
    return requestCount;
  }

  test.each(sampleVariants([404, 429, 503, 'reset'] as const, 2))(
    'the wait continues after a %s',
    async (status) => {
      expect(await publish(TARBALL, status)).toBe(3);
    },
  );

  test('the step fails if npm shows other contents', async () => {
    await expect(publish('another package', 200)).rejects.toThrow('different contents');
  });

  test('the wait ends with an error that waiting does not fix', async () => {
    await expect(publish(TARBALL, 403)).rejects.toThrow('answered 403');
  });
});

describe('GitHub', () => {
  const download = () => fs.readFileSync(join(cwd, 'v0.9.0/ottla-0.9.0.tgz'), 'utf8');

  describe('with archives', () => {
    const ARCHIVES = [
      'linux-x64.tar.gz',
      'linux-arm64.tar.gz',
      'darwin-x64.tar.gz',
      'darwin-arm64.tar.gz',
      'windows-x64.zip',
    ].map((ending) => `ottla-0.9.0-${ending}`);
    const read = (path: string) => fs.readFileSync(join(cwd, path), 'utf8');

    test('the notes and the checksums follow what has passed its tests', async () => {
      const passed = ARCHIVES.filter((name) => /linux-x64|darwin-arm64/.test(name));
      for (const name of passed) write(`release/${name}`, name);
      await runStep('github', { IMAGE_ARCHITECTURES: '["amd64"]' });
      expect(read('v0.9.0.md').match(/^- .*/gm)).toEqual([
        '- the archive for `linux-arm64`',
        '- the archive for `darwin-x64`',
        '- the archive for `windows-x64`',
        '- the image for `arm64`',
      ]);
      expect(read('v0.9.0/SHA256SUMS').match(/\S+(gz|zip)$/gm)).toEqual(
        [...passed, 'ottla-0.9.0.tgz'].sort(),
      );
    });

    test('the notes of a complete release list nothing as missing', async () => {
      for (const name of ARCHIVES) write(`release/${name}`, name);
      await runStep('github');
      expect(read('v0.9.0.md')).not.toContain('Missing from this release');
    });
  });

  test.each([[['amd64']], [['amd64', 'arm64']]])('the image can consist of %j', async (built) => {
    const output = await runStep('image-tags', { IMAGE_ARCHITECTURES: JSON.stringify(built) });
    expect(output.match(/(?<=:0\.9\.0-)\w+/g)).toEqual(built);
  });

  test('a rerun replaces the draft of a failed attempt', async () => {
    fs.mkdirSync(join(cwd, 'v0.9.0.draft'));
    write('v0.9.0.draft/ottla-0.9.0.tgz', 'the pa');
    await runStep('github');
    expect(download()).toBe(TARBALL);
  });

  test('a rerun does not replace a published file', async () => {
    await runStep('github');
    write('release/ottla-0.9.0.tgz', 'another build');
    await runStep('github');
    expect(download()).toBe(TARBALL);
  });

  test('an outage is not taken for a missing release', async () => {
    write('bin/gh', '#!/bin/sh\necho HTTP 502 >&2; exit 1');
    await expect(runStep('github')).rejects.toThrow('Cannot read the release v0.9.0: HTTP 502');
  });

  test.each([
    ['v0.8.0', true, true],
    ['v0.10.0-draft', true, true],
    ['v0.10.0', false, false],
    ['v1.0.0', true, false],
  ])('beside %s, 0.9.0 gets v0: %s, and latest: %s', async (other, getsMajorTag, isLatest) => {
    git('tag', other);
    await runStep('action-tag');
    expect(git('tag', '--list', 'v0') !== '').toBe(getsMajorTag);
    const dockerArguments = await runStep('image-tags');
    expect(dockerArguments).toContain('--tag ghcr.io/ann/ottla:80.9.0');
    expect(dockerArguments.includes(':latest')).toBe(isLatest);
  });
});
