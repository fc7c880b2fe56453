/** Checks that the release artifacts have one version, all licenses, and every file ottla loads. */
import { deepEqual, doesNotMatch, equal, match, ok, throws } from 'node:assert';
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, join } from 'node:path';
import { runOrThrow, Server } from '../../support/process';
import { launcher, READY_LINE } from './archive';
import {
  built,
  type Case,
  inProject,
  missingPip,
  needs,
  part,
  ROOT,
  type Target,
  VERSION,
} from './support';

const { mavenGroup } = require('../../../scripts/release/latest.json');

const read = (...path: string[]): string => readFileSync(join(...path), 'utf8');
const filesIn = (dir: string): string[] => readdirSync(dir, { recursive: true, encoding: 'utf8' });
const FILES = join(ROOT, 'build/ottla');

/** Checks a directory with ottla's files. */
function checkVersionAndLicenses(dir: string): void {
  equal(JSON.parse(read(dir, 'package.json')).version, VERSION);
  equal(read(dir, 'LICENSE'), read(ROOT, 'LICENSE'));
  equal(read(dir, 'NOTICE'), read(ROOT, 'NOTICE'));
  const licenses = read(dir, 'THIRD-PARTY-LICENSES.txt');
  // The placeholder of an add-on has only a package.json, and needs no license.
  const installed = filesIn(dir)
    .filter((path) => basename(path) !== 'package.json')
    .flatMap((path) => path.match(/.*node_modules\/((?:@[^/]+\/)?[^@/]+)\//)?.[1] ?? []);
  ok(installed.includes('yargs'), `${dir} has no packages`);
  const missing = [...new Set(installed), 'compress-utils', 'jose', 'unbash', 'preact'].filter(
    (name) => !RegExp(`^${name}( \\d.*)?$`, 'm').test(licenses),
  );
  deepEqual(missing, []);
  match(licenses, /^## Zstandard.*^## LZ4/ms);
  const unwanted = filesIn(dir).filter((path) => /\.(map|cache)$/.test(path));
  deepEqual(unwanted, []);
}

const unpacked = (target: Target, name: string, check: (dir: string) => unknown): Case => ({
  name,
  run: () =>
    inProject(undefined, async ({ dir, runOrThrow }) => {
      const file = await built(target);
      if (/gz$/.test(file)) await runOrThrow('tar', ['-xzf', file, '--strip-components=1']);
      else await runOrThrow('unzip', ['-q', file]);
      await runOrThrow('sh', ['-c', `grep -F ${basename(file)} SHA256SUMS | shasum -a 256 -c`], {
        cwd: dirname(file),
      });
      await check(dir);
    }),
});

const SCHEMAS = {
  AVRO: '{"type":"record","name":"Order","fields":[{"name":"item","type":"string"}]}',
  PROTOBUF: 'syntax = "proto3"; message Order { string item = 1; }',
  JSON: '{"type":"object","properties":{"item":{"type":"string","pattern":"^t"}}}',
};
const COMPOSE = `services:
  kafka:
    image: apache/kafka:4.0.0
    ports: ["9092:9092"]
`;

/**
 * Another user can do this in /tmp. Node.js looks there for each package that is missing in a
 * directory below it, such as the cache of the jar. These packages print their names if they load.
 */
function plantPackages(dir: string): void {
  const { packages } = JSON.parse(read(ROOT, 'package-lock.json'));
  for (const path of Object.keys(packages)) {
    if (path === '' || packages[path].dev) continue;
    mkdirSync(join(dir, path), { recursive: true });
    writeFileSync(join(dir, path, 'index.js'), `console.error('loaded the foreign ${path}');`);
  }
}

/** Uses each part of ottla that loads a package or a file of its own. */
function useEverything(node: string, files: string): Promise<void> {
  return inProject(undefined, async ({ dir, env, run, runOrThrow }) => {
    // The copy cannot find the packages of the repository.
    cpSync(files, join(dir, 'app'), { recursive: true });
    plantPackages(dir);
    // A broker with a control port never asks for this add-on, but `ottla start` does.
    throws(() => createRequire(join(dir, 'app/dist/ottla.js')).resolve('ffi-rs'));
    const command = (line: string): string[] => ['app/dist/ottla.js', ...line.split(' ')];
    const start = 'start --data data --port 0 --control --json --http-port 0 --console';
    const broker = new Server(node, command(`${start} --registry-port 0`), env, dir);
    try {
      const ready = JSON.parse((await broker.until(READY_LINE))[0]);
      const call = async (method: string, body: object): Promise<string> => {
        const response = await fetch(`${ready.controlUrl}/${method}`, {
          method: 'POST',
          headers: { authorization: `Bearer ${ready.controlToken}` },
          body: JSON.stringify(body),
        });
        const text = await response.text();
        equal(response.status, 200, text);
        return text;
      };
      // The worker thread compresses a batch of this size.
      const value = 'tea '.repeat(200_000);
      for (const topic of ['gzip', 'snappy', 'lz4', 'zstd']) {
        await call('createTopics', {
          topics: [{ topic, settings: { 'compression.type': topic } }],
        });
        await call('produce', { topic, messages: [{ value }] });
        ok((await call('messages', { topic })).includes(value), topic);
        const stored = read(dir, `data/${topic}-0/00000000000000000000.log`);
        ok(!stored.includes(value), `${topic} has not compressed the batch`);
      }
      for (const [type, schema] of Object.entries(SCHEMAS)) {
        await call('createTopics', { topics: [type] });
        await call('registerSchema', { subject: `${type}-value`, type, schema });
        await call('produce', {
          topic: type,
          schema: true,
          messages: [{ value: { item: 'tea' } }],
        });
        match(await call('messages', { topic: type, as: 'json' }), /\{"item":"tea"\}/);
      }
      match(await (await fetch(ready.consoleUrl)).text(), /main\.js/);
      match(
        (await runOrThrow(node, command(`topics list -b ${ready.bootstrapServers}`))).stdout,
        /zstd/,
      );
      match((await run(node, command(start))).stderr, /is in use by another process/);
      equal(broker.stderr, '');
    } finally {
      await broker.stop();
    }
    writeFileSync(join(dir, 'compose.yml'), COMPOSE);
    for (const options of ['--tls --user ada', '--file compose.yml --port 0']) {
      doesNotMatch((await runOrThrow(node, command(`exec ${options} -- true`))).stderr, /warn/i);
    }
  });
}

export const parts = [
  part(
    needs('tar', 'npm', 'shasum'),
    unpacked('npm', 'the npm package has the version and licenses, and no other package', (at) => {
      equal(JSON.parse(read(at, 'package.json')).version, VERSION);
      match(read(at, 'LICENSE'), /Apache License/);
      match(read(at, 'NOTICE'), /trademarks/);
      match(read(at, 'dist/compress-utils-license.txt'), /MIT/);
      match(read(at, 'dist/compress-utils-notices.txt'), /^## Zstandard.*^## LZ4.*^## snappy/ms);
      match(read(at, 'dist/jose-license.txt'), /MIT/);
      match(read(at, 'dist/unbash-license.txt'), /Permission to use, copy, modify/);
      match(read(at, 'dist/console/licenses.txt'), /^preact$/m);
      const dirs = readdirSync(at, { withFileTypes: true }).filter((one) => one.isDirectory());
      deepEqual(dirs.map(({ name }) => name).sort(), ['dist', 'docs']);
    }),
    unpacked('archive', 'the archive has the version, all licenses and add-ons', async (cwd) => {
      checkVersionAndLicenses(cwd);
      match(read(cwd, 'runtime/LICENSE'), /^Node\.js is licensed.*OpenSSL/s);
      for (const library of ['libffi', 'mimalloc']) {
        ok(read(cwd, 'THIRD-PARTY-LICENSES.txt').includes(`${library}/LICENSE:`), library);
      }
      // ottla would silently use JavaScript instead of an add-on that does not load.
      const script = "['@node-rs/crc32', 'ffi-rs'].map(require); process.version";
      const { stdout } = await runOrThrow(join(cwd, 'runtime/node'), ['-p', script], { cwd });
      ok(read(ROOT, 'packages/node.properties').includes(`\nversion=${stdout.slice(1)}`), stdout);
    }),
    {
      name: 'codecs, schemas, the console, the lock, TLS and compose files work without add-ons',
      async run() {
        const node = join(dirname(await launcher()), 'runtime/node');
        await useEverything(node, FILES);
      },
    },
    {
      name: "ottla's files also work with the Node.js that runs this suite",
      isLong: true,
      async run() {
        await built('archive');
        await useEverything(process.execPath, FILES);
      },
    },
  ),
  part(
    needs('unzip', 'shasum', 'mvn'),
    unpacked('jar', 'the jar has the version and all licenses', async (cwd) => {
      const properties = read(cwd, `META-INF/maven/${mavenGroup}/ottla/pom.properties`);
      ok(properties.split('\n').includes(`version=${VERSION}`), properties);
      await runOrThrow('unzip', ['-q', 'dev/ottla/ottla.zip', '-d', 'app'], { cwd });
      checkVersionAndLicenses(join(cwd, 'app'));
    }),
  ),
  part(
    async () => (await needs('unzip', 'shasum')()) ?? missingPip(),
    unpacked('wheel', 'the wheel has the version and all licenses', (at) => {
      ok(read(at, `ottla-${VERSION}.dist-info/METADATA`).includes(`\nVersion: ${VERSION}\n`));
      checkVersionAndLicenses(join(at, 'ottla.libs'));
      const info = join(at, `ottla-${VERSION}.dist-info`);
      for (const name of ['LICENSE', 'NOTICE', 'THIRD-PARTY-LICENSES.txt']) {
        ok(read(info, 'METADATA').includes(`\nLicense-File: ${name}\n`), name);
        equal(read(info, 'licenses', name), read(FILES, name));
      }
    }),
  ),
];
